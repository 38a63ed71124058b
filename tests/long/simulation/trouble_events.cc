// The episodes in which old backups matter most. Each may come with a shortage of space.
#include "exporter/backup/changes.h"
#include "exporter/backup/lineage.h"
#include "tests/long/simulation/year.h"

namespace warden::simulation {

using std::chrono::days;
using std::chrono::hours;

void Year::CorruptCluster() {
  const auto corruption =
      dice_.Any<Corruption>({Corruption::kAlarm, Corruption::kAlarm, Corruption::kFailedCheck,
                             Corruption::kOneMemberDiffers, Corruption::kAllMembersDiffer});
  report_.Count(corruption == Corruption::kAlarm ? "event: CORRUPT alarm" : "event: hash mismatch",
                std::to_string(static_cast<int>(corruption)));
  cluster_.SetCorruption(corruption);
  const hours pause(dice_.OneIn(3) ? 20 : 1);
  const int steps = dice_.Between(3, 5);
  const int shortage_at = dice_.Between(0, steps);
  for (int i = 0; i < steps; ++i) {
    if (i == shortage_at) SqueezeDisk();
    ScheduledStep(pause);
  }
  cluster_.SetCorruption(Corruption::kNone);
  if (dice_.OneIn(4)) Restore();
}

void Year::GrowOtherProgram() {
  report_.Count("event: another program grows slowly");
  const std::shared_ptr<Replica> replica = chosen_;
  const Bytes room = replica->context.Room() + replica->host.disk().used();
  const hours pause(dice_.OneIn(2) ? 1 : 14);
  constexpr int kSteps = 5;
  for (int left = kSteps; left > 0; --left) {
    LeaveForBackups(*replica, room * left / (kSteps + 1));
    ScheduledStep(pause);
  }
  FreeDiskLater();
}

void Year::LoseKey() {
  if (!bucket_.has_key()) return;
  report_.Count("event: the key is lost");
  const std::string recipient = bucket_.ReplaceKey();
  for (const auto& replica : replicas_) {
    replica->host.SetRecipient(recipient);
    for (const auto& [id, stored] : replica->inventory.Scan()) {
      if (stored.local_bytes == 0) NoteDestroyed(*replica, id);
    }
  }
  SqueezeDisk();
  ScheduledStep(hours(1));
}

void Year::PlanRestore() {
  const std::string id = PickBackup();
  if (id.empty() || chosen_->inventory.Scan().at(id).local_bytes == 0) return;
  report_.Count("event: restore plan", id);
  const bool is_abandoned = dice_.OneIn(2);
  const WallTime until = clock_.Now() + days(7);
  Operate(*chosen_, [&](Disk& disk, const Files::Path& directory) {
    const auto pin = backup::Hold::Of(backup::PinKind::kRestorePlan, clock_.Now(), until, "");
    WARDEN_ASSIGN_OR_RETURN(const auto source, backup::Pin(disk, directory, id, pin));
    return backup::AddRestored(disk, directory,
                               {.cluster_id = cluster_.id() + (is_abandoned ? 1'000 + step_ : 1),
                                .from = source.cluster_id,
                                .plan_id = "plan",
                                .at = clock_.Now()});
  });
  chosen_->data_check.NoteRestoreSource(id, until);
  if (!dice_.OneIn(3)) SqueezeDisk();
  ScheduledStep(hours(4));
  ScheduledStep(dice_.OneIn(2) ? hours(4) : days(3));
  if (!is_abandoned && chosen_->inventory.Scan().contains(id)) RestoreFrom(id);
}

void Year::RecoverRevision() {
  if (!chosen_->host.config().archive) return;
  ScheduledStep(hours(1));
  Step(hours(1), [this] { Write(2); });
  const std::int64_t revision = cluster_.revision();
  if (!chosen_->data_check.IsArchived(revision)) return;
  // The assembled backup and the old data directories take the last of the room.
  Replica& replica = *chosen_;
  LeaveForBackups(replica, replica.host.disk().used() + cluster_.database_bytes() * 3 / 2);
  FreeDiskLater();
  std::string id;
  Operate(replica, [&](Disk& /*disk*/, const Files::Path& /*directory*/) {
    WARDEN_ASSIGN_OR_RETURN(id, replica.host.AssembleRevision(revision));
    return Status();
  });
  if (id.empty()) return;
  report_.Count("event: a recovery needs space", id);
  replica.data_check.NoteRestoreSource(id, clock_.Now() + days(7) - hours(1));
  if (dice_.OneIn(2)) Step(hours(1), [this] { Write(1); });
  RestoreFrom(id);
  // The operator may need a second attempt, at a better moment.
  for (int i = 0; i < 2; ++i) ScheduledStep(hours(3));
}

void Year::SnapshotFileSystem() {
  Disk& disk = chosen_->host.disk();
  if (disk.has_snapshots()) return;
  report_.Count("event: the file system keeps snapshots");
  disk.KeepSnapshots(true);
  After(dice_.Between(3, 6), [replica = chosen_] { replica->host.disk().KeepSnapshots(false); });
  SqueezeDisk();
  for (int i = 0; i < 3; ++i) ScheduledStep(hours(1));
}

}  // namespace warden::simulation
