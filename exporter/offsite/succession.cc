#include "exporter/offsite/succession.h"

#include <algorithm>

#include "exporter/backup/last_writes.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/loss_record.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::offsite {
namespace {

// The oldest backup that this host took after the copy. It is the least likely to be compacted.
Result<std::optional<backup::Manifest>> FindSuccessor(const Round& round,
                                                      const backup::Summary& local,
                                                      const backup::Brief& copy) {
  for (auto each = local.backups.rbegin(); each != local.backups.rend(); ++each) {
    if (each->id <= copy.id || !each->verified() || each->is_assembled) continue;
    if (each->local.form == backup::LocalForm::kOffloaded) continue;
    WARDEN_ASSIGN_OR_RETURN(const backup::Manifest manifest,
                            backup::ReadManifest(round.files(), round.directory(), each->id));
    if (!backup::IsFetched(manifest)) return std::optional(manifest);
  }
  return std::optional<backup::Manifest>();
}

Result<bool> IsContinued(const Round& round, const backup::Summary& local,
                         const backup::Brief& copy) {
  WARDEN_ASSIGN_OR_RETURN(const auto successor, FindSuccessor(round, local, copy));
  if (!successor || !copy.revision) return false;
  WARDEN_ASSIGN_OR_RETURN(const backup::Manifest manifest, round.ManifestOf(copy.id));
  const std::string& expected = manifest.stored->last_writes;
  if (expected.empty()) return false;
  WARDEN_ASSIGN_OR_RETURN(const std::string found,
                          DigestLastWrites(round.files(), round.directory() / successor->file,
                                           *copy.revision, round.destination.keys()));
  return found == expected;
}

Status CompareWithCopy(const Round& round, const backup::Manifest& first,
                       const backup::Manifest& copy) {
  Files& files = round.files();
  const Files::Path& directory = round.directory();
  if (first.cluster_id == copy.cluster_id) {
    return backup::CompareWithEarlierCopy(files, directory, first, copy);
  }

  // A restored cluster that starts empty gets its original ID back.
  const ClusterIds later = ListLaterIds(round.destination.records(), first.cluster_id);
  if (!later.contains(copy.cluster_id)) return {};
  // A host that knows about the restore has already checked whether it was undone.
  WARDEN_ASSIGN_OR_RETURN(const auto lineage, backup::Lineage::Load(files, directory));
  if (lineage.AreRelated(first.cluster_id, copy.cluster_id)) return {};

  WARDEN_RETURN_IF_ERROR(backup::CompareWithEarlierCopy(files, directory, first, copy));
  // Without this record, the backup directory would reject the copies that a recovery needs.
  return backup::AddRestored(files, directory,
                             {.cluster_id = copy.cluster_id,
                              .from = first.cluster_id,
                              .plan_id = {},
                              .at = copy.created,
                              .progress = backup::RestoreProgress{.changed = copy.created}});
}

}  // namespace

ClusterIds ListLaterIds(const DestinationRecords& records, std::uint64_t cluster_id) {
  using backup::ManifestProof;
  ClusterIds earlier;
  ClusterIds later;
  for (const Description& each : records.descriptions) {
    if (each.proof != ManifestProof::kProven && each.proof != ManifestProof::kNoKey) continue;
    const ClusterIds ids = each.Ids();
    if (!earlier.contains(cluster_id)) {
      earlier.insert(ids.begin(), ids.end());
    } else if (ids.contains(cluster_id)) {
      later.insert(ids.begin(), ids.end());
    }
  }
  std::erase_if(later, [&](std::uint64_t id) { return earlier.contains(id); });
  return later;
}

Result<std::string> DigestLastWrites(Files& files, const Files::Path& snapshot,
                                     std::int64_t revision, const DigestKeys& keys) {
  if (keys.empty()) return std::string();
  WARDEN_ASSIGN_OR_RETURN(const auto file, snapshot::OpenStoredFile(files, snapshot));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const auto extent, snapshot::ExtentOf(state.size_bytes));
  WARDEN_ASSIGN_OR_RETURN(const auto space, mvcc::KeySpace::Open(*file, extent.database_bytes));
  return backup::DigestLastWrites(space, revision, keys);
}

Result<Names> FindInheritedCopies(const Round& round, const backup::Summary& local) {
  Names inherited;
  if (!local.newest_good) return inherited;
  // Later copies come from a host that runs alongside this one, or from before a rollback.
  const std::set<std::string>& own = round.claims.uploaded;
  const std::string& first_own = own.empty() ? local.newest_good->id : *own.begin();
  const backup::Brief* newer = nullptr;
  for (auto each = round.copies.rbegin(); each != round.copies.rend(); ++each) {
    const backup::Brief& copy = each->second;
    if (copy.id >= first_own || round.claims.Has(copy.id) || copy.is_assembled) continue;
    if (newer == nullptr) {
      WARDEN_ASSIGN_OR_RETURN(const bool is_continued, IsContinued(round, local, copy));
      if (!is_continued) break;
    } else if (copy.cluster_id != newer->cluster_id || copy.revision > newer->revision) {
      break;  // the history was interrupted here, so older copies may hold lost writes
    }
    inherited.push_back(copy.id);
    newer = &copy;
  }
  return inherited;
}

Status CompareWithEarlierHost(const Round& round, const backup::Summary& local, CopyState& state) {
  if (!local.newest_good) return {};
  if (round.claims.uploaded.empty() && state.uncompared.empty()) {
    state.uncompared = local.newest_good->id;
  }
  // A destination that cannot be read must still get its copies, so the comparison stays due.
  if (state.uncompared.empty() || !round.destination.can_read()) return {};
  const auto is_not_earlier = [&](const std::string& id) {
    return id >= state.uncompared || round.claims.uploaded.contains(id);
  };
  Result<CopiesThere> remote_copies = CopiesThere();
  if (!round.destination.records().files.empty()) {
    remote_copies = AskForCopies(round.config(), round.Limit(), is_not_earlier);
  }
  if (remote_copies.ok() && remote_copies->newest) {
    // By now, newer backups may have passed the revision of the earlier copies.
    WARDEN_ASSIGN_OR_RETURN(const auto first, IfPresent(round.store.Find(state.uncompared)));
    WARDEN_RETURN_IF_ERROR(CompareWithCopy(round, first.value_or(*local.newest_good),
                                           remote_copies->newest->manifest));
  }
  const Status unread = remote_copies.ok() ? remote_copies->unread : remote_copies.error();
  if (unread.ok()) {
    state.uncompared.clear();
  } else {
    round.Warn("cannot compare the data with earlier copies yet", unread);
  }
  return {};
}

}  // namespace warden::offsite
