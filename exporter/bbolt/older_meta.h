// Opens a database through a meta page other than its newest.
#pragma once

#include <cstdint>
#include <memory>

#include "exporter/base/open_file.h"
#include "exporter/base/result.h"
#include "exporter/bbolt/database.h"

namespace warden::bbolt {

// Returns `file` with the older meta in both meta pages, so that every reader, and bbolt itself in
// a copy, uses the older tree. Its pages may have been reused since, which only the caller can rule
// out. `file` must outlive the result. Fails with kDataLoss unless both meta pages are valid; if
// only one is, Database::Open already uses it.
Result<std::unique_ptr<ReadableFile>> WithOlderMeta(const ReadableFile& file);

// Returns `file` with a new first meta page that overrides the second. It has the page size, root
// and page count of `meta`, and no freelist. `file` must outlive the result.
std::unique_ptr<ReadableFile> WithMeta(const ReadableFile& file, const Meta& meta);

}  // namespace warden::bbolt
