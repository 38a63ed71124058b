#include "exporter/backup/lineage.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "exporter/backup/changes.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"

namespace warden::backup {

Result<Lineage> Lineage::Load(Files& files, const Files::Path& directory) {
  const Files::Path file = directory / kRestoresName;
  Result<Lineage> stored = LoadRecord<Lineage>(files, file);
  if (stored.status().code() == Code::kNotFound) return Lineage();
  if (stored.status().code() != Code::kDataLoss) return stored;
  return Status(Code::kDataLoss, file.string() +
                                     ": the list of restored clusters is damaged; run "
                                     "`backup adopt` again for each restored cluster");
}

bool Lineage::AreRelated(std::uint64_t one, std::uint64_t other) const {
  std::set<std::uint64_t> family = {one};
  for (std::size_t before = 0; before < family.size();) {
    before = family.size();
    for (const RestoredCluster& each : restores_) {
      if (family.contains(each.cluster_id)) family.insert(each.from);
      if (family.contains(each.from)) family.insert(each.cluster_id);
    }
  }
  return family.contains(other);
}

Status Lineage::CheckFollows(std::uint64_t newest, std::uint64_t found,
                             std::int64_t revision) const {
  const std::string who = "the endpoints belong to cluster " + FormatId(found);
  if (!AreRelated(newest, found)) {
    return {Code::kFailedPrecondition,
            who + ", but the newest backup belongs to cluster " + FormatId(newest) +
                ". If cluster " + FormatId(found) +
                " was restored from one of these backups, `backup adopt --cluster-id " +
                FormatId(found) +
                "` lets the backups of the restored cluster continue in this directory. Otherwise "
                "correct the endpoints, or give the new cluster its own backup directory"};
  }
  const auto restored = std::ranges::find(restores_, found, &RestoredCluster::cluster_id);
  if (restored == restores_.end() || revision >= restored->revision) return {};
  return {Code::kFailedPrecondition,
          who + " at revision " + std::to_string(revision) + ", which plan " + restored->plan_id +
              " restored to revision " + std::to_string(restored->revision) +
              ": this is another cluster with the same id. Give it its own backup directory"};
}

Status AddRestored(Files& files, const Files::Path& directory, const RestoredCluster& restored) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn, LockChanges(files, directory));
  const Result<Lineage> known = Lineage::Load(files, directory);
  if (!known.ok() && known.error().code() != Code::kDataLoss) return known.error();
  std::vector<RestoredCluster> restores =
      known.ok() ? known->restores() : std::vector<RestoredCluster>();
  std::erase_if(restores, [&](const RestoredCluster& each) {
    return each.cluster_id == restored.cluster_id && each.from == restored.from;
  });
  restores.insert(restores.begin(), restored);
  if (restores.size() > kRestoresMax) restores.resize(kRestoresMax);
  return SaveRecord(files, directory / kRestoresName, Lineage(std::move(restores)));
}

}  // namespace warden::backup
