#include "exporter/backup/lineage.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "exporter/backup/changes.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/mvcc/compare.h"

namespace warden::backup {

Result<Lineage> Lineage::Load(Files& files, const Files::Path& directory) {
  const Files::Path file = directory / kRestoresName;
  Result<Lineage> stored = LoadRecord<Lineage>(files, file);
  if (stored.status().code() == Code::kNotFound) return Lineage();
  if (stored.status().code() != Code::kDataLoss) return stored;
  return Status(
      Code::kDataLoss, file.string() + ": the list of restored clusters is damaged",
      {"run ", {"backup adopt", {"--cluster-id", "ID"}}, " again for each restored cluster"});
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
  const std::string id = FormatId(found);
  if (!AreRelated(newest, found)) {
    return {Code::kFailedPrecondition,
            fmt::format(
                "the endpoints belong to cluster {}, but the newest backup belongs to cluster {}",
                id, FormatId(newest)),
            {fmt::format("if cluster {} was restored from one of these backups, ", id),
             {"backup adopt", {"--cluster-id", id}},
             " lets it keep using this backup directory. Otherwise correct the endpoints, or give "
             "the new cluster its own backup directory"}};
  }
  const auto restored = std::ranges::find(restores_, found, &RestoredCluster::cluster_id);
  if (restored == restores_.end()) return {};
  const mvcc::HistorySummary start{.revision = restored->revision};
  if (mvcc::FindBreak(start, {.revision = revision}) == mvcc::Break::kNotFound) return {};
  return {
      Code::kFailedPrecondition,
      fmt::format(
          "the endpoints belong to cluster {} at revision {}, which plan {} restored to "
          "revision {}: this is another cluster with the same id. Give it its own backup directory",
          id, revision, restored->plan_id, restored->revision)};
}

Status AddRestored(Files& files, const Files::Path& directory, const RestoredCluster& restored) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn, LockChanges(files, directory));
  const Result<Lineage> known = Lineage::Load(files, directory);
  if (!known.ok() && known.error().code() != Code::kDataLoss) return known.error();
  std::vector<RestoredCluster> restores =
      known.ok() ? known->restores() : std::vector<RestoredCluster>();
  RestoredCluster added = restored;
  const auto is_same = [&](const RestoredCluster& each) {
    return each.cluster_id == restored.cluster_id && each.from == restored.from;
  };
  if (!added.progress) {
    // Each member's run records the restore again, which must not forget what it replaced.
    const auto earlier = std::ranges::find_if(restores, is_same);
    RestoreProgress progress;
    if (earlier != restores.end()) progress = earlier->progress.value_or(progress);
    added.progress = {.expects_start = true,
                      .replaced_id = progress.replaced_id,
                      .replaced_revision = progress.replaced_revision,
                      .changed = restored.at};
  }
  std::erase_if(restores, is_same);
  restores.insert(restores.begin(), std::move(added));
  if (restores.size() > kRestoresMax) restores.resize(kRestoresMax);
  return SaveRecord(files, directory / kRestoresName, Lineage(std::move(restores)));
}

Status ChangeRestores(Files& files, const Files::Path& directory,
                      const std::function<Status(std::vector<RestoredCluster>&)>& change) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn, LockChanges(files, directory));
  WARDEN_ASSIGN_OR_RETURN(const Lineage known, Lineage::Load(files, directory));
  std::vector<RestoredCluster> restores = known.restores();
  WARDEN_RETURN_IF_ERROR(change(restores));
  return SaveRecord(files, directory / kRestoresName, Lineage(std::move(restores)));
}

}  // namespace warden::backup
