// Writes a point in time as an ordinary snapshot, by applying archived changes to a base.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>

#include "exporter/archive/moment.h"
#include "exporter/base/progress.h"
#include "exporter/snapshot/verify.h"

namespace warden::archive {

// How much MVCC history the snapshot contains. etcd needs none to start.
enum class PastOfKeys {
  kAll,      // every revision since the base's last compaction
  kDropped,  // compacted to the target revision
};

// Keeps the history only if the result safely fits the quota. The archive is never compacted, so a
// 100 MB cluster can have gigabytes of changes, which would raise NOSPACE after a restore. Without
// `quota_bytes`, uses the quota recorded in the chains, or else 8 MiB.
PastOfKeys ChoosePast(const ArchiveReader& archive, const FoundMoment& moment,
                      std::optional<std::uint64_t> quota_bytes);

struct MomentOutput {
  Files& files;
  WritableFile& file;  // new and empty; it is not synced or closed
  Files::Path path;    // where the file can be read
  PastOfKeys past = PastOfKeys::kAll;
  std::stop_token stop = {};
  ProgressSink* progress = nullptr;  // may be null
  bool is_base = false;  // `file` is not new, but continues the base's database; needs kAll

  ByteProgress Measure(const std::string& task) const {
    return progress == nullptr ? ByteProgress() : progress->Measure(task);
  }
};

// Writes the database, followed by the SHA-256 trailer that `etcdctl snapshot save` adds.
Status WriteMoment(const ArchiveReader& archive, const FoundMoment& moment,
                   const MomentOutput& output);

// Also reads the file back and verifies it, with the same pass of SHA-256 that yields the trailer.
// Damage is reported in the result, as by snapshot::VerifyFile, but the result has no file state.
Result<snapshot::Verification> WriteAndVerifyMoment(const ArchiveReader& archive,
                                                    const FoundMoment& moment,
                                                    const MomentOutput& output);

// Writes a snapshot without the records of the base: it has the deletions after the base, and the
// values that they and later puts have not replaced. Read after the base, it yields the keys of the
// moment. `output.past` must be kAll.
Status WriteChanges(const ArchiveReader& archive, const FoundMoment& moment,
                    const MomentOutput& output);

}  // namespace warden::archive
