#include "exporter/recovery_point/other_clusters.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "exporter/archive/copy_names.h"
#include "exporter/archive/folders.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/offsite/succession.h"

namespace warden::recovery_point {
namespace {

bool RanConcurrently(std::uint64_t one, std::uint64_t other,
                     const std::vector<archive::Chain>& chains) {
  return std::ranges::any_of(chains, [&](const archive::Chain& left) {
    return left.cluster_id == one && std::ranges::any_of(chains, [&](const archive::Chain& right) {
             return right.cluster_id == other &&
                    mvcc::RanDuring(left.lifetime(), right.lifetime(), backup::kClockSkewMax) &&
                    mvcc::RanDuring(right.lifetime(), left.lifetime(), backup::kClockSkewMax);
           });
  });
}

mvcc::Lifetime LifetimeOf(std::uint64_t id, const std::vector<backup::Brief>& copies,
                          const std::vector<archive::Chain>& chains) {
  mvcc::Lifetime lifetime;
  for (const archive::Chain& chain : chains) {
    if (chain.cluster_id == id) lifetime.Add(chain.lifetime());
  }
  for (const backup::Brief& copy : copies) {
    if (copy.cluster_id == id) lifetime.Add({copy.data_time(), copy.data_time()});
  }
  return lifetime;
}

}  // namespace

Findings ListOtherClusterRisks(std::uint64_t chosen, const offsite::DestinationRecords& records,
                               const std::vector<backup::Brief>& copies,
                               const std::vector<archive::Chain>& chains) {
  offsite::ClusterIds relatives = {chosen};
  std::map<std::uint64_t, std::string> others;  // with the id of the newest backup
  for (const offsite::ClusterIds& cluster : records.ListClusters()) {
    if (cluster.contains(chosen)) relatives = cluster;
    for (const std::uint64_t id : cluster) others.try_emplace(id);
  }
  for (const backup::Brief& copy : copies) {
    if (copy.is_copy()) others[copy.cluster_id] = std::max(others[copy.cluster_id], copy.id);
  }
  Findings risks;
  for (const auto& [id, newest] : others) {
    const bool is_related = relatives.contains(id);
    if (id == chosen || id == 0) continue;
    // A test restore on another host is related too, but the original cluster outlives it.
    const mvcc::Lifetime other = LifetimeOf(id, copies, chains);
    const bool has_outlived = mvcc::RanBeforeAndAfter(other, LifetimeOf(chosen, copies, chains));
    if (is_related && !has_outlived && !RanConcurrently(chosen, id, chains)) continue;
    const std::string when = has_outlived ? ", which ran before and after it; --at-time " +
                                                FormatTime(other.to) + " gives its last state"
                                          : ", which ran at the same time";
    risks.push_back(
        {.severity = Severity::kWarning,
         .subject = "history",
         .found = "this recovery point belongs to cluster " + FormatId(chosen) +
                  ", but the destination also has another cluster, " + FormatId(id) +
                  (is_related ? when : "") +
                  (newest.empty() ? "" : "; the newest backup of that cluster is " + newest)});
  }
  return risks;
}

std::vector<std::uint64_t> ListSuccessors(std::uint64_t cluster_id, WallTime end,
                                          const offsite::DestinationRecords& records,
                                          const std::vector<backup::Brief>& copies,
                                          const std::vector<archive::Chain>& chains) {
  std::vector<std::uint64_t> successors;
  for (const std::uint64_t id : offsite::ListLaterIds(records, cluster_id)) {
    const mvcc::Lifetime later = LifetimeOf(id, copies, chains);
    if (later.to > end && later.from >= end - backup::kClockSkewMax) successors.push_back(id);
  }
  return successors;
}

bool MayBeOfBranch(const archive::ArchiveReader& archive, const backup::Brief& copy) {
  const auto may_have = [&](const archive::CloneBranch& each) { return each.MayHave(copy); };
  return std::ranges::any_of(archive.branches(), may_have) &&
         std::ranges::count(archive.listing().chains, copy.id, &archive::Chain::proven_by) == 0;
}

Finding MakeCloneRisk(const archive::CloneBranch& branch, const std::vector<std::string>& copies) {
  return {
      .severity = Severity::kWarning,
      .subject = "history",
      .found = "a clone with the same cluster ID also wrote to the destination from " +
               FormatTime(branch.from) + " to " + FormatTime(branch.to) +
               ". This recovery point is from the original, which started first and ran at least "
               "as long" +
               (copies.empty() ? ""
                               : "; backups from that period are only used if you specify them: " +
                                     ToSingleLine(Join(copies, ", "), 200))};
}

Findings ListAdjacentArchiveRisks(Files& files, const Files::Path& file,
                                  const backup::Manifest& copy) {
  const auto entries = files.ListNames(file.parent_path() / backup::kArchiveName);
  if (entries.status().code() == Code::kNotFound || !copy.revision) return {};
  if (!entries.ok()) {
    return {{.severity = Severity::kWarning,
             .subject = "archive",
             .found = "the archive cannot be read: " + entries.error().message()}};
  }
  std::pair<std::string, std::int64_t> newest;  // a chain and its revision
  std::vector<std::string> names;
  for (const DirectoryEntry& entry : *entries) {
    names.push_back(entry.name);
    const Result<archive::SegmentFile> segment = archive::ParseCopyName(entry.name);
    if (segment.ok() && !segment->is_open)
      newest = std::max(newest, {segment->chain, segment->last});
  }
  for (const archive::SegmentFile& folder : archive::ParseFolders(names))
    newest = std::max(newest, {folder.chain, folder.first});
  if (newest.second <= *copy.revision) return {};
  return {{.severity = Severity::kWarning,
           .subject = "archive",
           .found = "the archive next to the file has later changes, at least up to revision " +
                    std::to_string(newest.second) +
                    "; to restore them, use \"latest\" and --destination " +
                    ShellWord(file.parent_path().string()) + " --key-file FILE"}};
}

}  // namespace warden::recovery_point
