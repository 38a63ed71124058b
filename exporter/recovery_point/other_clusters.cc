#include "exporter/recovery_point/other_clusters.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "exporter/archive/copy_names.h"
#include "exporter/archive/folders.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden::recovery_point {
namespace {

bool HaveWorkedTogether(std::uint64_t one, std::uint64_t other,
                        const std::vector<archive::Chain>& chains) {
  return std::ranges::any_of(chains, [&](const archive::Chain& left) {
    return left.cluster_id == one && std::ranges::any_of(chains, [&](const archive::Chain& right) {
             return right.cluster_id == other &&
                    std::min(left.covered, right.covered) >
                        std::max(left.begun(), right.begun()) + backup::kClockSkewMax;
           });
  });
}

}  // namespace

Findings RemarkOnOtherClusters(std::uint64_t chosen, const offsite::DestinationRecords& records,
                               const std::vector<backup::Manifest>& copies,
                               const std::vector<archive::Chain>& chains) {
  offsite::ClusterIds relatives = {chosen};
  std::map<std::uint64_t, std::string> others;  // with the id of the newest backup
  for (const offsite::ClusterIds& cluster : records.ListClusters()) {
    if (cluster.contains(chosen)) relatives = cluster;
    for (const std::uint64_t id : cluster) others.try_emplace(id);
  }
  for (const backup::Manifest& copy : copies) {
    if (copy.stored) others[copy.cluster_id] = std::max(others[copy.cluster_id], copy.id);
  }
  Findings risks;
  for (const auto& [id, newest] : others) {
    const bool is_related = relatives.contains(id);
    if (id == chosen || id == 0 || (is_related && !HaveWorkedTogether(chosen, id, chains)))
      continue;
    risks.push_back(
        {.severity = Severity::kWarning,
         .subject = "history",
         .found = "this is a state of the cluster " + FormatId(chosen) +
                  ", but the destination also has another cluster, " + FormatId(id) +
                  (is_related ? ", which has worked at the same time" : "") +
                  (newest.empty() ? "" : "; the newest backup of that cluster is " + newest)});
  }
  return risks;
}

Findings RemarkOnArchiveBeside(Files& files, const Files::Path& file,
                               const backup::Manifest& copy) {
  const auto entries = files.ListNames(file.parent_path() / backup::kArchiveName);
  if (!entries.ok() || !copy.revision) return {};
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
                    "; to restore them, give \"latest\" and --destination " +
                    ShellWord(file.parent_path().string()) + " --key-file FILE"}};
}

}  // namespace warden::recovery_point
