// thinned.json: when a lack of space last made etcd-warden keep less than the rules ask for, which
// raises EtcdBackupStoreLow, and whether that freed any space.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "exporter/backup/catalogue.h"
#include "exporter/base/record_store.h"

namespace warden::backup {

struct Thinning {
  std::optional<WallTime> backup_deleted = {};
  std::optional<WallTime> archive_shortened = {};
  // A deletion should have raised the free space to this many bytes, and did not, as happens on a
  // file system with snapshots. Nothing more is given up until that much is free, or for a day.
  std::optional<std::uint64_t> awaited_free_bytes = {};

  // Without a file, a lack of space never made etcd-warden keep less.
  static Result<Thinning> Load(Files& files, const Files::Path& directory) {
    WARDEN_ASSIGN_OR_RETURN(const auto record,
                            IfPresent(LoadRecord<Thinning>(files, directory / kThinnedName)));
    return record.value_or(Thinning());
  }
  std::optional<WallTime> last() const { return std::max(backup_deleted, archive_shortened); }
  void ListFields(RecordFields& fields) {
    fields("backup_deleted", backup_deleted);
    fields("archive_shortened", archive_shortened);
    fields("awaited_free_bytes", awaited_free_bytes, Presence::kOptional);
  }
};

}  // namespace warden::backup
