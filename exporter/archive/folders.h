// A destination that accepts only uploads keeps every small segment. So that a reader need not list
// them all, each day of uploads after the first day has a folder below `archive`:
//
//   <date>.<chain>.<first revision>/
//
// A folder has consecutive segments of one chain, up to the next folder of this chain, and the
// interim records of this time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/store.h"
#include "exporter/base/record.h"

namespace warden::archive {

// The folder that gets the uploads.
struct UploadFolder {
  std::string name;  // empty: the directory `archive` itself
  WallTime since{};

  // Returns the folder for this segment: this folder, or a new folder. The earlier folders have
  // the revisions up to `copied`; a merged segment can begin before that.
  UploadFolder For(const SegmentFile& segment, std::int64_t copied, WallTime now) const;
  void ListFields(RecordFields& fields) {
    fields("name", name);
    fields("since", since);
  }
  friend bool operator==(const UploadFolder&, const UploadFolder&) = default;
};

// Returns one entry for each name that is a folder, with the revisions that it should have. The
// last folder of a chain ends with the highest number.
std::vector<SegmentFile> ParseFolders(const std::vector<std::string>& names);

}  // namespace warden::archive
