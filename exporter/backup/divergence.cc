#include "exporter/backup/divergence.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/last_writes.h"
#include "exporter/backup/locations.h"
#include "exporter/backup/transitions.h"
#include "exporter/mvcc/history_summary.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::backup {
namespace {

// The previous backup is not enough: a job can take one per member, or crash before it compares.
constexpr int kComparedBackupsMax = 8;

struct ComparedSnapshot {
  std::unique_ptr<ReadableFile> file;
  snapshot::Extent extent;
  mvcc::KeySpace keys;
};

Result<ComparedSnapshot> OpenForComparison(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(auto file, snapshot::OpenStoredFile(files, path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const auto extent, snapshot::ExtentOf(state.size_bytes));
  WARDEN_ASSIGN_OR_RETURN(auto keys, mvcc::KeySpace::Open(*file, extent.database_bytes));
  return ComparedSnapshot{std::move(file), extent, std::move(keys)};
}

// `sample` has the later backup's last records up to the earlier backup's revision.
Result<bool> ContradictsSample(const mvcc::KeySpace& earlier, const mvcc::KeySpace& later,
                               const std::vector<mvcc::RecordDigest>& sample) {
  const std::int64_t last = sample.back().revision.main;
  bool overlaps = false;
  bool differs = false;
  const auto compare = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    const auto same = std::ranges::find(sample, record.revision, &mvcc::RecordDigest::revision);
    if (same != sample.end()) {
      overlaps = true;
      if (same->digest != mvcc::RecordDigest::Of(record).digest) differs = true;
    }
    return record.revision.main <= last;
  };
  WARDEN_RETURN_IF_ERROR(earlier.ForEachFrom(last - std::ssize(sample), compare, {}));
  if (overlaps) return differs;

  // A record that survived a later compaction must also have survived the earlier one. Only for a
  // tombstone at the compacted revision does that depend on the etcd version.
  const std::int64_t compacted = earlier.contents().compaction().revision;
  const std::int64_t finished =
      later.contents().finished_compaction.value_or(mvcc::Revision()).main;
  return finished >= compacted && last != compacted;
}

// Compares one backup with earlier ones, from the newest to the oldest.
class BackupComparison {
 public:
  BackupComparison(Files& files, const Files::Path& directory, const std::string& id)
      : files_(files),
        directory_(directory),
        later_(OpenForComparison(files, directory / SnapshotName(id))) {}

  // kDataLoss: one of the files is damaged.
  Result<bool> Contradicts(const std::string& id, std::int64_t revision) {
    WARDEN_RETURN_IF_ERROR(later_.status());
    // After a compaction, finding a sample can be slow, but it then serves several backups.
    if (sample_.records.empty() || sample_.records.back().revision.main > revision) {
      WARDEN_ASSIGN_OR_RETURN(sample_, mvcc::SampleRecords(later_->keys, {revision}, {}));
    }
    if (sample_.records.empty()) return false;

    WARDEN_ASSIGN_OR_RETURN(const auto earlier,
                            OpenForComparison(files_, directory_ / SnapshotName(id)));
    WARDEN_ASSIGN_OR_RETURN(const bool differs,
                            ContradictsSample(earlier.keys, later_->keys, sample_.records));
    if (!differs) return false;
    // Bit rot in an old file says nothing about the cluster.
    WARDEN_RETURN_IF_ERROR(snapshot::CheckTrailer(*earlier.file, earlier.extent, {}));
    return true;
  }

  Result<bool> ContradictsCopy(const std::string& id, const DigestKeys& keys) const {
    WARDEN_RETURN_IF_ERROR(later_.status());
    WARDEN_ASSIGN_OR_RETURN(const mvcc::Answer continues,
                            ContinuesCopy(later_->keys, files_, directory_, id, keys));
    return continues == mvcc::Answer::kNo;
  }

 private:
  Files& files_;
  const Files::Path& directory_;
  const Result<ComparedSnapshot> later_;
  mvcc::Samples sample_;
};

}  // namespace

Result<std::optional<diagnosis::DataMark>> FindContradictedBackup(Files& files,
                                                                  const Files::Path& directory,
                                                                  const Summary& summary,
                                                                  const LossRecord& record,
                                                                  const DigestKeys& keys) {
  using diagnosis::DataMark;
  const Manifest& newest = summary.newest_good.value();
  const DataMark found{.cluster_id = newest.cluster_id,
                       .revision = newest.revision.value_or(0),
                       .at = newest.started};
  BackupComparison comparison(files, directory, newest.id);
  const WallTime since = FindLegacyStart(files, directory, found.cluster_id, found.at);
  int compared = 0;
  int compared_copies = 0;
  for (const Brief& backup : ListOwnBackups(files, directory, summary)) {
    if (backup.id == newest.id || !backup.verified() || backup.is_assembled) continue;
    const DataMark before{.cluster_id = backup.cluster_id,
                          .revision = backup.revision.value_or(0),
                          .at = backup.created};
    const bool is_offsite = backup.local.form == LocalForm::kOffloaded;
    if (before.cluster_id != found.cluster_id || !record.Counts(before) || before.at < since) {
      if (summary.Find(backup.id) != nullptr) break;
      compared_copies = kComparedBackupsMax;  // older local backups may still count
      continue;
    }
    // Copies have their own limit, because comparing with a file is conclusive more often.
    if (is_offsite && (before.at > newest.created || ++compared_copies > kComparedBackupsMax))
      continue;
    if (!is_offsite && ++compared > kComparedBackupsMax) break;

    const Result<bool> differs = is_offsite ? comparison.ContradictsCopy(backup.id, keys)
                                            : comparison.Contradicts(backup.id, before.revision);
    // Damaged and missing backups are reported elsewhere, and must not block retention.
    const Code code = differs.status().code();
    const bool is_no_database = code == Code::kInvalidArgument || code == Code::kUnimplemented;
    if (is_no_database || code == Code::kDataLoss || code == Code::kNotFound) continue;
    if (!differs.ok()) return differs.error().WithContext("compare with backup " + backup.id);
    if (!*differs) continue;

    WARDEN_ASSIGN_OR_RETURN(const bool is_expected, IsExpected(files, directory, before, found));
    if (is_expected) break;
    return std::optional(before);
  }
  return std::optional<DataMark>();
}

}  // namespace warden::backup
