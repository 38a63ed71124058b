#include "exporter/backup/loss_record.h"

#include <algorithm>
#include <vector>

#include "exporter/backup/catalogue.h"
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

std::optional<RevisionMark> FindRevisionMark(Files& files, const Files::Path& directory,
                                             std::uint64_t cluster_id) {
  const Result<std::vector<RevisionMark>> marks = LoadRevisionMarks(files, directory);
  if (!marks.ok()) return std::nullopt;
  const auto found = std::ranges::find(*marks, cluster_id, &RevisionMark::cluster_id);
  if (found == marks->end()) return std::nullopt;
  return *found;
}

}  // namespace

Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory) {
  Result<LossRecord> record = LoadRecord<LossRecord>(files, directory / kLossName);
  if (record.status().code() == Code::kNotFound) return LossRecord();
  return record;
}

Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record) {
  return SaveRecord(files, directory / kLossName, record);
}

Status UpdateLossRecord(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary,
                          SummaryCache::Of(files, directory)->Read(Freshness::kNames));
  if (!summary->newest_good) return {};
  const Manifest& newest = summary->newest_good.value();
  if (!newest.revision || newest.is_assembled()) return {};
  const diagnosis::DataMark found{
      .cluster_id = newest.cluster_id, .revision = *newest.revision, .at = newest.started};
  if (record.loss) {
    if (!IsRestoreOf(files, directory, record.loss->found, found)) return {};
    return SaveLossRecord(files, directory, {.settled = found.at});
  }
  WARDEN_ASSIGN_OR_RETURN(const auto before, FindLastMark(files, directory, record, found.at));
  if (!before || IsRestoreOf(files, directory, *before, found)) return {};
  if (found.at - before->at < kLagOfMember && 2 * found.revision > before->revision) return {};
  record.loss = diagnosis::FindLoss(*before, found);
  if (!record.loss) return {};
  // An empty database cannot be confirmed. Any other may be that of a member without a quorum.
  if (found.revision <= 1 || newest.attestation.verdict == snapshot::Verdict::kAttested) {
    return SaveLossRecord(files, directory, record);
  }
  return {Code::kFailedPrecondition,
          "retention deletes nothing this time, because the backup has an older revision than the "
          "cluster has had"};
}

Status CompareWithEarlierCopy(Files& files, const Files::Path& directory, const Manifest& newest,
                              const Manifest& copy) {
  const bool is_certain = newest.revision <= 1 || newest.attestation.voters == 1 ||
                          newest.attestation.verdict == snapshot::Verdict::kAttested;
  const bool is_earlier = copy.created + kLagOfMember < newest.started ||
                          (copy.created < newest.started && newest.revision <= 1);
  if (!is_certain || !is_earlier || copy.cluster_id != newest.cluster_id || !copy.revision ||
      !newest.revision || newest.is_assembled()) {
    return {};
  }
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  const diagnosis::DataMark before{
      .cluster_id = copy.cluster_id, .revision = *copy.revision, .at = copy.created};
  if (record.loss || !record.Counts(before)) return {};
  record.loss = diagnosis::FindLoss(
      before,
      {.cluster_id = newest.cluster_id, .revision = *newest.revision, .at = newest.started});
  return record.loss ? SaveLossRecord(files, directory, record) : Status();
}

Status CheckRetentionMayDelete(Files& files, const Files::Path& directory) {
  const Result<LossRecord> record = LoadLossRecord(files, directory);
  if (record.ok() && !record->loss) return {};
  return {Code::kFailedPrecondition,
          "retention deletes nothing, because " +
              (record.ok() ? record->loss->evidence
                           : "it is unknown whether data was lost: " + record.error().message()) +
              "; run `etcd-warden recover --dry-run`, or accept the present data with "
              "`etcd-warden backup adopt`"};
}

Result<std::optional<diagnosis::DataMark>> FindLastMark(Files& files, const Files::Path& directory,
                                                        const LossRecord& record, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary,
                          SummaryCache::Of(files, directory)->Read(Freshness::kNames));
  std::optional<diagnosis::DataMark> last;
  if (!summary->newest_good) return last;
  const Manifest& newest = summary->newest_good.value();
  const auto consider = [&](std::int64_t revision, WallTime at) {
    const diagnosis::DataMark mark{.cluster_id = newest.cluster_id, .revision = revision, .at = at};
    const bool is_current = at <= now && at > newest.created - kSetBackRemembered;
    if (is_current && record.Counts(mark) && (!last || revision > last->revision)) last = mark;
  };
  for (const Brief& backup : summary->backups) {
    // An assembled backup has the data of an earlier time than its own.
    if (backup.cluster_id == newest.cluster_id && backup.verified() && !backup.is_assembled)
      consider(backup.revision.value_or(0), backup.created);
  }
  if (const auto seen = FindRevisionMark(files, directory, newest.cluster_id))
    consider(seen->revision, seen->at);
  return last;
}

bool IsRestoreOf(Files& files, const Files::Path& directory, const diagnosis::DataMark& before,
                 const diagnosis::DataMark& found) {
  const Result<Lineage> lineage = Lineage::Load(files, directory);
  if (!lineage.ok() ||
      !lineage->CheckFollows(before.cluster_id, found.cluster_id, found.revision).ok())
    return false;
  const bool is_restored_since =
      std::ranges::any_of(lineage->restores(), [&](const RestoredCluster& each) {
        return each.cluster_id == found.cluster_id && each.at > before.at;
      });
  if (is_restored_since || found.cluster_id == before.cluster_id) return is_restored_since;
  // The old id also returns if the members of a restored cluster begin empty.
  const std::optional<RevisionMark> own = FindRevisionMark(files, directory, found.cluster_id);
  return !own || found.revision >= own->revision;
}

Result<std::optional<diagnosis::DataLoss>> AcceptLoss(Files& files, const Files::Path& directory,
                                                      bool is_preview, WallTime now) {
  const Result<LossRecord> record = LoadLossRecord(files, directory);
  if (!record.ok() && record.error().code() != Code::kDataLoss) return record.error();
  const std::optional<diagnosis::DataLoss> loss = record.ok() ? record->loss : std::nullopt;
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
