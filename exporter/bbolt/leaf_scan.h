// Finds the leaves of a damaged database without following its tree. That includes free pages,
// which hold old data.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>

#include "exporter/base/progress.h"
#include "exporter/bbolt/database.h"

namespace warden::bbolt {

// Whether these bytes are a real header at that position, rather than data in an overflow page.
bool IsHeaderOf(PageId page, const PageHeader& header);

// Opens a file that may be truncated or have no valid meta page. The root is that of the newest
// valid meta page, or 0. Fails with kDataLoss if no page reveals the page size.
Result<Database> OpenDamaged(const ReadableFile& file, const std::stop_token& stop);

// Calls `visit` for every well-formed leaf, in file order. The time is linear in the file size,
// whatever the headers claim. Fails as ReadableFile, or with kCancelled.
Status ScanLeaves(const Database& database,
                  const std::function<void(const Node& leaf, PageId page)>& visit,
                  const std::stop_token& stop, const ByteProgress& progress);
// The same for leaves and branches.
Status ScanNodes(const Database& database,
                 const std::function<void(const Node& node, PageId page)>& visit,
                 const std::stop_token& stop, const ByteProgress& progress);

}  // namespace warden::bbolt
