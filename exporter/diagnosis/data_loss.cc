#include "exporter/diagnosis/data_loss.h"

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"

namespace warden::diagnosis {

std::optional<DataMark> MarkOf(const Verdict& verdict, WallTime time) {
  if (verdict.has_quorum != true || verdict.is_kine || !verdict.cluster_id) return std::nullopt;
  DataMark mark{.cluster_id = *verdict.cluster_id, .at = time};
  bool is_proven = false;
  for (const MemberVerdict& member : verdict.members) {
    if (!member.status || member.status->cluster_id != mark.cluster_id) continue;
    is_proven = is_proven || (member.works() && !member.status->is_learner);
    mark.revision = std::max(mark.revision, member.status->revision);
    mark.raft_index = std::max(mark.raft_index, member.status->raft_index);
  }
  if (!is_proven) return std::nullopt;
  return mark;
}

std::optional<DataLoss> FindLoss(const DataMark& before, const DataMark& found) {
  std::string evidence;
  if (found.cluster_id != before.cluster_id) {
    evidence = "the data may be lost: another cluster answers, with the id " +
               FormatId(found.cluster_id) + " and revision " + std::to_string(found.revision) +
               ", and no restore is recorded here";
  } else if (found.revision < before.revision) {
    evidence =
        "the cluster has lost data: it went back to revision " + std::to_string(found.revision);
  } else if (found.raft_index < before.raft_index) {
    evidence = "the cluster may have lost data: its raft log went back from entry " +
               std::to_string(before.raft_index) + " to " + std::to_string(found.raft_index) +
               ", as after a restore by another tool";
  } else {
    return std::nullopt;
  }
  return DataLoss{.before = before, .found = found, .evidence = std::move(evidence)};
}

Finding DescribeLoss(const DataLoss& loss, bool can_adopt) {
  return {.cause = Cause::kDataLost,
          .severity = Severity::kError,
          .found = loss.evidence + ". On " + Absolute(loss.before.at) +
                   " UTC, the cluster had revision " + std::to_string(loss.before.revision),
          .advice = can_adopt
                        ? "check the data directories and their mounts, and run `etcd-warden "
                          "recover --dry-run`. If the present data is what you want, run "
                          "`etcd-warden backup adopt`"
                        : "check the data directories and their mounts, and restore a backup. If "
                          "the present data is what you want, restart etcd-warden",
          .alert = "EtcdDataLost",
          .since = loss.found.at};
}

}  // namespace warden::diagnosis
