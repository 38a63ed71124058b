#include "exporter/backup/transitions.h"

#include <algorithm>
#include <vector>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/restore_record.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/backup/summary_cache.h"

namespace warden::backup {
namespace {

using diagnosis::DataMark;
using Restores = std::vector<RestoredCluster>;

// Every cluster starts at this revision, with no keys.
constexpr std::int64_t kEmptyRevision = 1;

bool IsLegacyRestore(const RestoredCluster& restore) {
  return !restore.progress.has_value();
}

// Earlier versions recorded neither whether a restore had run, nor an undo. If `may_be_undone`, the
// old cluster is expected too, because an undo may have preceded the upgrade.
Status AddLegacyProgress(Files& files, const Files::Path& directory, bool may_be_undone,
                         Restores& restores) {
  if (std::ranges::none_of(restores, IsLegacyRestore)) return {};
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary,
                          SummaryCache::Of(files, directory)->Read(Freshness::kNames));
  const auto marks = LoadRevisionMarks(files, directory)
                         .IgnoreError("FindLastMark reports it")
                         .value_or(std::vector<RevisionMark>());
  for (RestoredCluster& each : restores) {
    if (!IsLegacyRestore(each)) continue;
    RestoreProgress progress{
        .expects_start = true, .expects_undo = may_be_undone, .replaced_id = each.from};
    const auto mark = std::ranges::find(marks, each.from, &RevisionMark::cluster_id);
    if (mark != marks.end()) progress.replaced_revision = mark->revision;
    for (const Brief& backup : summary->backups) {
      if (backup.cluster_id == each.cluster_id) progress.expects_start = false;
      if (backup.cluster_id != each.from || !backup.verified()) continue;
      progress.replaced_revision =
          std::max(progress.replaced_revision, backup.revision.value_or(0));
    }
    each.progress = progress;
  }
  return {};
}

bool ExplainsAsStart(const RestoredCluster& restore, const DataMark& before,
                     const DataMark& found) {
  if (!restore.progress.value().expects_start || found.cluster_id != restore.cluster_id ||
      found.revision < restore.revision) {
    return false;
  }
  // A plan can be run again under the same ID. An adoption, which has no revision, names only an
  // ID.
  return before.cluster_id != found.cluster_id ||
         (restore.revision != 0 && found.revision > kEmptyRevision);
}

bool ExplainsAsUndo(const RestoredCluster& restore, const DataMark& before, const DataMark& found) {
  const RestoreProgress& progress = restore.progress.value();
  if (!progress.expects_undo || found.cluster_id != progress.replaced_id) return false;
  if (before.cluster_id == found.cluster_id && restore.cluster_id != found.cluster_id) return false;
  // The old ID also returns if the members are wiped, because etcd derives it from their flags.
  return found.revision > kEmptyRevision && found.revision >= progress.replaced_revision;
}

bool AnyExplains(const Restores& restores, const DataMark& before, const DataMark& found) {
  return std::ranges::any_of(restores, [&](const RestoredCluster& each) {
    return each.progress &&
           (ExplainsAsStart(each, before, found) || ExplainsAsUndo(each, before, found));
  });
}

void ConsumeExpectations(const std::optional<DataMark>& before, const DataMark& found,
                         bool is_explained, Restores& restores) {
  const bool has_changed = is_explained && before && diagnosis::FindLoss(*before, found);
  for (RestoredCluster& each : restores) {
    RestoreProgress& progress = each.progress.value();
    // Once the history has moved on, an older undo no longer describes a return from it.
    if (has_changed || progress.replaced_id == found.cluster_id) progress.expects_undo = false;
    if (!progress.expects_start || each.cluster_id != found.cluster_id) continue;
    progress.expects_start = false;
    if (has_changed) {
      progress.replaced_id = before->cluster_id;
      progress.replaced_revision = before->revision;
      progress.changed = found.at;
    } else if (progress.replaced_id == 0) {
      progress.replaced_id = each.from;
    }
  }
}

}  // namespace

Result<bool> RecordUndo(Files& files, const Files::Path& directory, std::uint64_t restored_id,
                        WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, directory));
  if (std::ranges::count(lineage.restores(), restored_id, &RestoredCluster::cluster_id) == 0) {
    return false;
  }
  const auto expect_undo = [&](Restores& restores) {
    WARDEN_RETURN_IF_ERROR(AddLegacyProgress(files, directory, false, restores));
    for (RestoredCluster& each : restores) {
      if (each.cluster_id != restored_id) continue;
      RestoreProgress& progress = each.progress.value();
      progress.changed = now;
      // If the restore was never seen here, there is no return to expect. The plan stays usable.
      if (progress.replaced_id == 0) continue;
      progress.expects_start = false;
      progress.expects_undo = true;
    }
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(ChangeRestores(files, directory, expect_undo));
  return true;
}

Result<bool> IsExpected(Files& files, const Files::Path& directory, const DataMark& before,
                        const DataMark& found) {
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, directory));
  if (!lineage.AreRelated(before.cluster_id, found.cluster_id)) return false;
  Restores restores = lineage.restores();
  if (std::ranges::any_of(restores, IsLegacyRestore)) {
    // The earlier version has ruled out an undo if it recorded a loss.
    WARDEN_ASSIGN_OR_RETURN(const LossRecord record, LoadLossRecord(files, directory));
    WARDEN_RETURN_IF_ERROR(AddLegacyProgress(files, directory, !record.loss, restores));
  }
  return AnyExplains(restores, before, found);
}

bool AwaitsCluster(const Lineage& lineage, std::uint64_t cluster_id) {
  return std::ranges::any_of(lineage.restores(), [&](const RestoredCluster& each) {
    return !each.progress || (each.progress->expects_start && each.cluster_id == cluster_id) ||
           (each.progress->expects_undo && each.progress->replaced_id == cluster_id);
  });
}

Result<bool> NoteRunning(Files& files, const Files::Path& directory,
                         const std::optional<DataMark>& before, const DataMark& found) {
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, directory));
  if (!AwaitsCluster(lineage, found.cluster_id)) return false;
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  const std::optional<DataMark> origin = record.loss ? record.loss->before : before;
  bool is_explained = false;
  if (origin) {
    WARDEN_ASSIGN_OR_RETURN(is_explained, IsExpected(files, directory, *origin, found));
  } else {
    is_explained = AnyExplains(lineage.restores(), {}, found);
  }
  // The baseline is saved first, so that a crash cannot turn the restore into a loss.
  if (is_explained) {
    const std::string uncertainty = record.loss ? "" : record.uncertainty;
    // Without an earlier observation nothing is given up, so copies are still compared.
    if (origin) record = Settle(files, directory, found.at);
    record.uncertainty = uncertainty;
    record.SetBaseline(found);
    WARDEN_RETURN_IF_ERROR(SaveLossRecord(files, directory, record));
  }
  const auto consume = [&](Restores& restores) {
    WARDEN_RETURN_IF_ERROR(AddLegacyProgress(files, directory, false, restores));
    ConsumeExpectations(origin, found, is_explained, restores);
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(ChangeRestores(files, directory, consume));
  return is_explained;
}

Status NoteSnapshot(Files& files, const Files::Path& directory, const DataMark& found, WallTime now,
                    std::string_view restore_records) {
  const RestoreChain chain = FindRestoreChain(restore_records, found.cluster_id);
  WARDEN_RETURN_IF_ERROR(ImportRestoreChain(files, directory, chain, found));
  WARDEN_ASSIGN_OR_RETURN(LossRecord record, LoadLossRecord(files, directory));
  if (record.IsDatedAfter(now)) {
    record = Redate(files, directory, record, std::min(found.at, now));
    WARDEN_RETURN_IF_ERROR(SaveLossRecord(files, directory, record));
  } else if (record.settled > found.at && record.settled <= now) {
    return {};  // the snapshot began before the current history did
  }
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, directory));
  if (lineage.restores().empty()) return {};
  const LastMark last = FindLastMark(files, directory, record, found.at);
  if (!last.mark && !record.loss) WARDEN_RETURN_IF_ERROR(last.unread);
  WARDEN_ASSIGN_OR_RETURN(const bool is_explained, NoteRunning(files, directory, last.mark, found));
  if (is_explained || !last.mark || last.mark->cluster_id == found.cluster_id) return {};

  // The daemon may have seen the same restore meanwhile, and consumed its expectation.
  WARDEN_ASSIGN_OR_RETURN(record, LoadLossRecord(files, directory));
  if (record.loss || (record.baseline && record.baseline->cluster_id == found.cluster_id)) {
    return {};
  }
  record.loss = diagnosis::FindLoss(*last.mark, found);
  return SaveLossRecord(files, directory, record);
}

Status DropExpectedUndos(Files& files, const Files::Path& directory) {
  const Result<Lineage> lineage = Lineage::Load(files, directory);
  if (lineage.status().code() == Code::kDataLoss) return {};  // a damaged file excuses nothing
  WARDEN_RETURN_IF_ERROR(lineage.status());
  if (lineage->restores().empty()) return {};
  return ChangeRestores(files, directory, [&](Restores& restores) {
    WARDEN_RETURN_IF_ERROR(AddLegacyProgress(files, directory, false, restores));
    for (RestoredCluster& each : restores) each.progress.value().expects_undo = false;
    return Status();
  });
}

WallTime FindLegacyStart(Files& files, const Files::Path& directory, std::uint64_t cluster_id,
                         WallTime now) {
  const Lineage lineage = Lineage::Load(files, directory)
                              .IgnoreError("more backups are then compared")
                              .value_or(Lineage());
  const auto found =
      std::ranges::find(lineage.restores(), cluster_id, &RestoredCluster::cluster_id);
  if (found == lineage.restores().end() || found->at > now) return WallTime::min();
  return found->progress && found->progress->changed ? WallTime::min() : found->at;
}

}  // namespace warden::backup
