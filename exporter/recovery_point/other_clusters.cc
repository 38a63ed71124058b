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

Findings ListOtherClusterRisks(std::uint64_t chosen, const offsite::DestinationRecords& records,
                               const std::vector<backup::Brief>& copies) {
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
    if (relatives.contains(id) || id == 0) continue;
    risks.push_back(
        {.severity = Severity::kWarning,
         .subject = "history",
         .found = "this recovery point belongs to cluster " + FormatId(chosen) +
                  ", but the destination also has another cluster, " + FormatId(id) +
                  (newest.empty() ? "" : "; the newest backup of that cluster is " + newest)});
  }
  return risks;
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
