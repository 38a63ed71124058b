#include "exporter/backup/loss_record.h"

#include <algorithm>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/divergence.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/record_store.h"

namespace warden::backup {
namespace {

// A cluster that has been backed up for so long since it went back has done so on purpose. This
// concerns only losses that no daemon has recorded.
constexpr std::chrono::hours kSetBackRemembered{24};
// A backup from a member that is a little behind can have a lower revision than the backup before.
constexpr Seconds kLagOfMember{10};
// A restore explains a change of the cluster ID, in either direction, for this long.
constexpr std::chrono::hours kRestoreExplains{24};

using diagnosis::DataLoss;
using diagnosis::DataMark;

Remedy RecoverOrAdopt() {
  return Remedy("run ", {"recover", {"--dry-run"}})
      .Then({", or accept the current data with ", {"backup adopt"}});
}

// Revision 0: the cluster was never seen.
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

// Whether a record was written before the clock went back. It cannot explain what happens now.
bool IsDatedAhead(WallTime recorded, WallTime now) {
  return now != WallTime() && recorded - kClockSkewMax > now;
}

// After the clock went back, the backup with the latest date is not the last one taken. The
// summary must have a good backup.
Result<Manifest> FindLastTaken(Files& files, const Files::Path& directory, const Summary& summary,
                               WallTime now) {
  const auto found = std::ranges::find_if(summary.backups, [&](const Brief& backup) {
    return backup.quarantined.empty() && backup.started <= now;
  });
  const Manifest& latest = summary.newest_good.value();
  if (found == summary.backups.end() || found->id == latest.id) return latest;
  return ReadManifest(files, directory, found->id);
}

// The highest revision that the cluster `found` had before it was replaced; 0: it was never seen.
Result<std::int64_t> FindRevisionBefore(Files& files, const Files::Path& directory,
                                        const DataMark& before, const DataMark& found) {
  WARDEN_ASSIGN_OR_RETURN(const DataMark seen, ReadHighestSeen(files, directory, found.cluster_id));
  std::int64_t highest = seen.at <= std::max(before.at, found.at) ? seen.revision : 0;
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary,
                          SummaryCache::Of(files, directory)->Read(Freshness::kNames));
  for (const Brief& backup : summary->backups) {
    if (backup.cluster_id == found.cluster_id && backup.verified() && backup.created <= before.at)
      highest = std::max(highest, backup.revision.value_or(0));
  }
  return highest;
}

// Finds the loss if the first backup after those of a restored cluster has the original ID again.
Result<std::optional<DataLoss>> FindReturnToOriginal(Files& files, const Files::Path& directory,
                                                     const Summary& summary,
                                                     const LossRecord& record,
                                                     const DataMark& found) {
  const auto previous = std::ranges::find_if(summary.backups, [&](const Brief& backup) {
    return backup.verified() && !backup.is_assembled && backup.started < found.at;
  });
  const std::optional<DataLoss> none;
  if (previous == summary.backups.end() || previous->cluster_id == found.cluster_id) return none;
  const DataMark before{.cluster_id = previous->cluster_id,
                        .revision = previous->revision.value_or(0),
                        .at = previous->created};
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, directory));
  const bool is_original =
      lineage.AreRelated(before.cluster_id, found.cluster_id) &&
      std::ranges::count(lineage.restores(), found.cluster_id, &RestoredCluster::cluster_id) == 0;
  if (!is_original || !record.Counts(before)) return none;
  WARDEN_ASSIGN_OR_RETURN(const bool is_undo, IsRestoreOf(files, directory, before, found));
  return is_undo ? none : diagnosis::FindLoss(before, found);
}

}  // namespace

Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory) {
  Result<LossRecord> record = LoadRecord<LossRecord>(files, directory / kLossName);
  if (record.status().code() == Code::kNotFound) return LossRecord();
  if (record.status().code() == Code::kDataLoss) return record.error().WithRemedy(RecoverOrAdopt());
  return record;
}

Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record) {
  return SaveRecord(files, directory / kLossName, record);
}

Status UpdateLossRecord(Files& files, const Files::Path& directory, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  const auto cache = SummaryCache::Of(files, directory);
  WARDEN_ASSIGN_OR_RETURN(SummaryPtr summary, cache->Read(Freshness::kNames));
  // A transient read error would hide a backup from the comparison, but not from retention.
  if (std::ranges::any_of(summary->strangers, &Stranger::damaged)) {
    WARDEN_ASSIGN_OR_RETURN(summary, cache->Read(Freshness::kNames));
  }
  if (!summary->newest_good) return {};
  WARDEN_ASSIGN_OR_RETURN(const Manifest newest, FindLastTaken(files, directory, *summary, now));
  if (!newest.revision || newest.is_assembled()) return {};
  const DataMark found{
      .cluster_id = newest.cluster_id, .revision = *newest.revision, .at = newest.started};
  if (record.loss) {
    WARDEN_ASSIGN_OR_RETURN(const bool has_ended,
                            IsRestoreOf(files, directory, record.loss->found, found));
    return has_ended ? SaveLossRecord(files, directory, {.settled = found.at}) : Status();
  }
  WARDEN_ASSIGN_OR_RETURN(record.loss,
                          FindReturnToOriginal(files, directory, *summary, record, found));
  if (record.loss) return SaveLossRecord(files, directory, record);
  WARDEN_ASSIGN_OR_RETURN(record.loss, FindOpenLoss(files, directory, found));
  if (!record.loss) {
    WARDEN_ASSIGN_OR_RETURN(const auto contradicted,
                            FindContradictedBackup(files, directory, *summary, record));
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
  WARDEN_ASSIGN_OR_RETURN(const bool is_restored, IsRestoreOf(files, directory, before, found));
  if (is_restored) return {};
  if (found.at - before.at < kLagOfMember && 2 * found.revision > before.revision) return {};
  // An empty database cannot be confirmed. Any other may be that of a member without a quorum.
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
  const bool is_earlier = copy.created + kLagOfMember < newest.started ||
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
  const std::string doubt = record.ok() ? record->doubt : record.error().cause();
  const bool has_loss = record.ok() && record->loss;
  if (!has_loss && doubt.empty()) return {};
  const std::string reason =
      has_loss ? record->loss->evidence : "it is unknown whether data was lost: " + doubt;
  return {Code::kFailedPrecondition, "retention is paused because " + reason, RecoverOrAdopt()};
}

LastMark FindLastMark(Files& files, const Files::Path& directory, const LossRecord& record,
                      WallTime now) {
  const Result<SummaryPtr> summary = SummaryCache::Of(files, directory)->Read(Freshness::kNames);
  if (summary.status().code() == Code::kNotFound) return {};
  if (!summary.ok()) return {.unread = summary.error()};
  if (!(*summary)->newest_good) {
    const auto damaged = std::ranges::find_if((*summary)->strangers, &Stranger::damaged);
    if (damaged == (*summary)->strangers.end()) return {};
    return {.unread = Status(Code::kUnknown, damaged->reason).WithContext(damaged->name)};
  }
  const Result<Manifest> last_taken = FindLastTaken(files, directory, **summary, now);
  if (!last_taken.ok()) return {.unread = last_taken.error()};
  const Manifest& newest = *last_taken;
  // The backup before that period counts too. With daily or weekly backups, or after a long
  // failure, it is the only one to compare with.
  WallTime since = newest.created - kSetBackRemembered;
  const auto previous = std::ranges::find_if((*summary)->backups, [&](const Brief& backup) {
    return backup.verified() && !backup.is_assembled && backup.created <= since;
  });
  if (previous != (*summary)->backups.end()) since = previous->created;
  std::optional<DataMark> last;
  const auto consider = [&](const DataMark& mark) {
    const bool is_current = mark.at <= now && mark.at >= since;
    const bool counts = record.Counts(mark) || IsDatedAhead(*record.settled, now);
    if (is_current && counts && (!last || mark.revision > last->revision)) last = mark;
  };
  for (const Brief& backup : (*summary)->backups) {
    // An assembled backup has the data of an earlier time than its own.
    if (backup.cluster_id != newest.cluster_id || !backup.verified() || backup.is_assembled)
      continue;
    consider({.cluster_id = backup.cluster_id,
              .revision = backup.revision.value_or(0),
              .at = backup.created});
  }
  const Result<DataMark> seen = ReadHighestSeen(files, directory, newest.cluster_id);
  if (seen.ok()) consider(*seen);
  if (record.doubt.empty()) return {.mark = last, .unread = seen.status()};
  const Remedy adopt("check that the cluster has its latest writes, then run ", {"backup adopt"});
  return {.mark = last, .unread = Status(Code::kUnknown, record.doubt, adopt)};
}

Result<bool> IsRestoreOf(Files& files, const Files::Path& directory, const DataMark& before,
                         const DataMark& found) {
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, directory));
  if (!lineage.CheckFollows(before.cluster_id, found.cluster_id, found.revision).ok()) return false;
  const bool is_restored_since =
      std::ranges::any_of(lineage.restores(), [&](const RestoredCluster& each) {
        if (found.cluster_id == before.cluster_id && IsDatedAhead(each.at, found.at)) return false;
        return each.cluster_id == found.cluster_id && each.at > before.at;
      });
  if (is_restored_since || found.cluster_id == before.cluster_id) return is_restored_since;
  // The old cluster runs on between the plan and the restore, and comes back with an undo. A
  // rollback of the hosts looks just like an undo, so only a recent record counts.
  const bool is_recent = std::ranges::any_of(lineage.restores(), [&](const RestoredCluster& each) {
    return (each.cluster_id == found.cluster_id || each.cluster_id == before.cluster_id) &&
           before.at - each.at <= kRestoreExplains;
  });
  if (!is_recent) return false;
  // The old id also returns if the members of a restored cluster begin empty.
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t had,
                          FindRevisionBefore(files, directory, before, found));
  if (had > 0) return found.revision >= had;
  return std::ranges::count(lineage.restores(), found.cluster_id, &RestoredCluster::cluster_id) > 0;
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
  const bool is_as_found = record.loss && now->cluster_id == loss->found.cluster_id;
  const DataMark& origin = is_as_found ? loss->found : loss->before;
  const Result<bool> is_restored = IsRestoreOf(files, directory, origin, *now);
  if (!is_restored.ok()) {
    loss->evidence += "; it is unknown whether it was restored: " + is_restored.error().cause();
  } else if (*is_restored) {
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
    WARDEN_RETURN_IF_ERROR(AddRestored(files, directory,
                                       {.cluster_id = loss->found.cluster_id,
                                        .from = loss->before.cluster_id,
                                        .plan_id = {},
                                        .at = now}));
  }
  WARDEN_RETURN_IF_ERROR(SaveLossRecord(files, directory, {.settled = now}));
  return loss;
}

}  // namespace warden::backup
