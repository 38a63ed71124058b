#include "exporter/backup/loss_record.h"

#include <algorithm>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/divergence.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/backup/transitions.h"
#include "exporter/base/record_store.h"

namespace warden::backup {
namespace {

// A follower can be slightly behind the member that was seen last, so its snapshot alone is no
// evidence of a loss. This only defers the verdict: the next backup is compared with the same
// higher revision.
constexpr Seconds kMemberLagMax{10};

using diagnosis::DataLoss;
using diagnosis::DataMark;

Remedy RecoverOrAdopt() {
  return Remedy("run ", {"recover", {"--dry-run"}})
      .Then({", or accept the current data with ", {"backup adopt"}});
}

// Returns revision 0 if the cluster was never seen.
Result<DataMark> ReadHighestSeen(Files& files, const Files::Path& directory,
                                 std::uint64_t cluster_id) {
  const Result<std::vector<RevisionMark>> marks = LoadRevisionMarks(files, directory);
  if (marks.status().code() == Code::kDataLoss) {
    return marks.error().WithRemedy(
        "check that the cluster has its latest writes, then delete the file");
  }
  WARDEN_RETURN_IF_ERROR(marks.status());
  const auto seen = std::ranges::find(*marks, cluster_id, &RevisionMark::cluster_id);
  if (seen == marks->end()) return DataMark{.cluster_id = cluster_id};
  return DataMark{.cluster_id = cluster_id, .revision = seen->revision, .at = seen->at};
}

// After the clock went back, the backup with the latest date is not the last one taken. The
// summary must have a good backup.
Result<Manifest> FindLastTaken(Files& files, const Files::Path& directory, const Summary& summary,
                               const LossRecord& record, WallTime now) {
  const auto found = std::ranges::find_if(summary.backups, [&](const Brief& backup) {
    return backup.quarantined.empty() && backup.started <= now &&
           std::ranges::count(record.misdated, backup.created) == 0;
  });
  const Manifest& latest = summary.newest_good.value();
  if (found == summary.backups.end() || found->id == latest.id) return latest;
  return ReadManifest(files, directory, found->id);
}

// Returns the ID of the cluster that the directory backs up, or nullopt if there is none yet.
Result<std::optional<std::uint64_t>> FindFollowedCluster(Files& files, const Files::Path& directory,
                                                         const Summary& summary,
                                                         const LossRecord& record, WallTime now) {
  if (record.baseline) return std::optional(record.baseline->cluster_id);
  if (summary.newest_good) {
    WARDEN_ASSIGN_OR_RETURN(const Manifest newest,
                            FindLastTaken(files, directory, summary, record, now));
    return std::optional(newest.cluster_id);
  }
  const auto damaged = std::ranges::find_if(summary.strangers, &Stranger::damaged);
  if (damaged == summary.strangers.end()) return std::optional<std::uint64_t>();
  return Status(Code::kUnknown, damaged->reason).WithContext(damaged->name);
}

}  // namespace

bool LossRecord::Counts(const DataMark& mark) const {
  return (!settled || mark.at > *settled) && std::ranges::count(misdated, mark.at) == 0;
}

void LossRecord::SetBaseline(const DataMark& found) {
  // Files store whole milliseconds. Like a backup, the baseline has no Raft index.
  baseline = {.cluster_id = found.cluster_id,
              .revision = found.revision,
              .at = std::chrono::floor<Milliseconds>(found.at)};
}

LossRecord Settle(Files& files, const Files::Path& directory, WallTime now) {
  LossRecord record{.settled = std::chrono::floor<Milliseconds>(now)};
  constexpr const char* kIfUnread = "a misdated observation can then only cause a false alert";
  const auto cache = SummaryCache::Of(files, directory);
  if (const auto summary = cache->Read(Freshness::kNames).IgnoreError(kIfUnread)) {
    for (const Brief& backup : (*summary)->backups) {
      if (backup.created > now) record.misdated.push_back(backup.created);
    }
  }
  if (const auto marks = LoadRevisionMarks(files, directory).IgnoreError(kIfUnread)) {
    for (const RevisionMark& mark : *marks) {
      if (mark.at > now) record.misdated.push_back(mark.at);
    }
  }
  return record;
}

LossRecord Redate(Files& files, const Files::Path& directory, const LossRecord& record,
                  WallTime now) {
  LossRecord redated = Settle(files, directory, now);
  redated.uncertainty = record.uncertainty;
  redated.baseline = record.baseline;
  return redated;
}

Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory) {
  Result<LossRecord> record = LoadRecord<LossRecord>(files, directory / kLossName);
  if (record.status().code() == Code::kNotFound) return LossRecord();
  if (record.status().code() == Code::kDataLoss) return record.error().WithRemedy(RecoverOrAdopt());
  return record;
}

Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record) {
  return SaveRecord(files, directory / kLossName, record);
}

Status UpdateLossRecord(Files& files, const Files::Path& directory, WallTime now,
                        const Files::Path& manifest_key_file) {
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  const auto cache = SummaryCache::Of(files, directory);
  WARDEN_ASSIGN_OR_RETURN(SummaryPtr summary, cache->Read(Freshness::kNames));
  // A transient read error would hide a backup from the comparison, but not from retention.
  if (std::ranges::any_of(summary->strangers, &Stranger::damaged)) {
    WARDEN_ASSIGN_OR_RETURN(summary, cache->Read(Freshness::kNames));
  }
  if (!summary->newest_good) return {};
  WARDEN_ASSIGN_OR_RETURN(const Manifest newest,
                          FindLastTaken(files, directory, *summary, record, now));
  if (!newest.revision || newest.is_assembled()) return {};
  const DataMark found{
      .cluster_id = newest.cluster_id, .revision = *newest.revision, .at = newest.started};
  if (record.loss || !record.Counts(found) || !record.Counts({.at = newest.created})) return {};
  WARDEN_ASSIGN_OR_RETURN(record.loss, FindOpenLoss(files, directory, found));
  if (!record.loss) {
    WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(manifest_key_file));
    WARDEN_ASSIGN_OR_RETURN(const auto contradicted,
                            FindContradictedBackup(files, directory, *summary, record, keys));
    if (!contradicted) return {};
    record.loss = {.before = *contradicted,
                   .found = found,
                   .evidence =
                       "the cluster has lost data, or a member has served corrupt data: the "
                       "history no longer matches an earlier backup"};
    return SaveLossRecord(files, directory, record);
  }
  const DataMark& before = record.loss->before;
  // The record is permanent, so it must not rest on a failed read.
  WARDEN_ASSIGN_OR_RETURN(const bool is_expected, IsExpected(files, directory, before, found));
  if (is_expected) return {};
  const bool may_lag = found.cluster_id == before.cluster_id &&
                       found.at - before.at < kMemberLagMax && 2 * found.revision > before.revision;
  if (may_lag) return {};
  // A lower revision counts only if a quorum attested it, because it may come from a partitioned
  // member. The exception is an empty database, which cannot be attested.
  if (found.revision <= 1 || newest.attestation.verdict == snapshot::Verdict::kAttested) {
    return SaveLossRecord(files, directory, record);
  }
  return {Code::kFailedPrecondition,
          "retention was skipped because the backup's revision is lower than one seen earlier"};
}

Status CompareWithEarlierCopy(Files& files, const Files::Path& directory, const Manifest& newest,
                              const Manifest& copy) {
  const bool is_certain = newest.revision <= 1 || newest.attestation.voters == 1 ||
                          newest.attestation.verdict == snapshot::Verdict::kAttested;
  const bool is_earlier = copy.created + kMemberLagMax < newest.started ||
                          (copy.created < newest.started && newest.revision <= 1);
  if (!is_certain || !is_earlier || !copy.revision || !newest.revision || newest.is_assembled()) {
    return {};
  }
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  const DataMark before{
      .cluster_id = copy.cluster_id, .revision = *copy.revision, .at = copy.created};
  if (record.loss || !record.Counts(before)) return {};
  record.loss = diagnosis::FindLoss(
      before,
      {.cluster_id = newest.cluster_id, .revision = *newest.revision, .at = newest.started});
  return record.loss ? SaveLossRecord(files, directory, record) : Status();
}

Status CheckRetentionMayDelete(Files& files, const Files::Path& directory) {
  const Result<LossRecord> record = LoadLossRecord(files, directory);
  const std::string uncertainty = record.ok() ? record->uncertainty : record.error().cause();
  const bool has_loss = record.ok() && record->loss;
  if (!has_loss && uncertainty.empty()) return {};
  const std::string reason =
      has_loss ? record->loss->evidence : "it is unknown whether data was lost: " + uncertainty;
  return {Code::kFailedPrecondition, "retention is paused because " + reason, RecoverOrAdopt()};
}

LastMark FindLastMark(Files& files, const Files::Path& directory, const LossRecord& record,
                      WallTime now) {
  const Result<SummaryPtr> summary = SummaryCache::Of(files, directory)->Read(Freshness::kNames);
  if (summary.status().code() == Code::kNotFound) return {};
  if (!summary.ok()) return {.unread = summary.error()};
  const auto followed = FindFollowedCluster(files, directory, **summary, record, now);
  if (!followed.ok()) return {.unread = followed.error()};
  if (!*followed) return {};
  const std::uint64_t cluster_id = **followed;
  const WallTime since = FindLegacyStart(files, directory, cluster_id, now);
  std::optional<DataMark> last = record.baseline;
  // If the daemon set the baseline just after `now` was observed, only its cluster ID applies.
  if (last && last->at > now && last->at - kMemberLagMax < now) last->revision = 0;
  const auto consider = [&](const DataMark& mark) {
    const bool counts = mark.at <= now && mark.at >= since && record.Counts(mark);
    if (counts && (!last || mark.revision > last->revision)) last = mark;
  };
  for (const Brief& backup : (*summary)->backups) {
    // An assembled backup has the data of an earlier time than its own.
    if (backup.cluster_id != cluster_id || !backup.verified() || backup.is_assembled) continue;
    consider({.cluster_id = backup.cluster_id,
              .revision = backup.revision.value_or(0),
              .at = backup.created});
  }
  const Result<DataMark> seen = ReadHighestSeen(files, directory, cluster_id);
  if (seen.ok()) consider(*seen);
  if (record.uncertainty.empty()) return {.mark = last, .unread = seen.status()};
  const Remedy adopt("check that the cluster has its latest writes, then run ", {"backup adopt"});
  return {.mark = last, .unread = Status(Code::kUnknown, record.uncertainty, adopt)};
}

Result<std::optional<DataLoss>> FindOpenLoss(Files& files, const Files::Path& directory,
                                             const std::optional<DataMark>& now) {
  WARDEN_ASSIGN_OR_RETURN(const LossRecord record, LoadLossRecord(files, directory));
  std::optional<DataLoss> loss = record.loss;
  if (!now) return loss;
  if (!loss) {
    const LastMark last = FindLastMark(files, directory, record, now->at);
    if (last.mark) loss = diagnosis::FindLoss(*last.mark, *now);
    if (!loss && !last.unread.ok()) return last.unread;
    if (!loss) return loss;
  }
  // The daemon may not have seen the restore yet.
  const Result<bool> is_expected = IsExpected(files, directory, loss->before, *now);
  if (!is_expected.ok()) {
    loss->evidence += "; it is unknown whether it was restored: " + is_expected.error().cause();
  } else if (*is_expected) {
    loss.reset();
  }
  return loss;
}

Result<std::optional<DataLoss>> AcceptLoss(Files& files, const Files::Path& directory,
                                           bool is_preview, WallTime now) {
  const Result<LossRecord> record = LoadLossRecord(files, directory);
  if (!record.ok() && record.error().code() != Code::kDataLoss) return record.error();
  const std::optional<DataLoss> loss = record.ok() ? record->loss : std::nullopt;
  if (is_preview) return loss;
  if (loss && loss->found.cluster_id != loss->before.cluster_id) {
    const RestoreProgress seen{.replaced_id = loss->before.cluster_id,
                               .replaced_revision = loss->before.revision,
                               .changed = now};
    WARDEN_RETURN_IF_ERROR(AddRestored(files, directory,
                                       {.cluster_id = loss->found.cluster_id,
                                        .from = loss->before.cluster_id,
                                        .plan_id = {},
                                        .at = now,
                                        .progress = seen}));
  }
  WARDEN_RETURN_IF_ERROR(DropExpectedUndos(files, directory));
  WARDEN_RETURN_IF_ERROR(SaveLossRecord(files, directory, Settle(files, directory, now)));
  return loss;
}

}  // namespace warden::backup
