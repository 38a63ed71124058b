// The episodes of a year. Outages, full disks, pins and data loss last for several steps, so they
// overlap with the following episodes. Crashes can happen in any step.
#include <fmt/core.h>

#include <algorithm>

#include "exporter/backup/changes.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/loss_record.h"
#include "tests/long/simulation/year.h"

namespace warden::simulation {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::minutes;

void Year::PlayEvent() {
  // The engine can also record a loss, and an operator eventually responds to the alert.
  if (IsLossOnRecord() && dice_.OneIn(2)) return dice_.OneIn(2) ? Restore() : AcceptLoss();
  if (replicas_.size() > 1 && dice_.OneIn(7))
    return dice_.OneIn(3) ? SwitchHostOff() : ReplaceHost();
  if (bucket_.has_key() && dice_.OneIn(8)) return LoseKey();
  static const std::vector<void (Year::*)()> events = {&Year::Grow,
                                                       &Year::WriteIncompressibleData,
                                                       &Year::WriteStorm,
                                                       &Year::FlapAlert,
                                                       &Year::FlapAlert,
                                                       &Year::RestartRepeatedly,
                                                       &Year::StepClock,
                                                       &Year::InterruptBucket,
                                                       &Year::DamageCopy,
                                                       &Year::DamageCopy,
                                                       &Year::Wipe,
                                                       &Year::Restore,
                                                       &Year::Pin,
                                                       &Year::DeleteManyKeys,
                                                       &Year::DeleteManyKeys,
                                                       &Year::FillDisk,
                                                       &Year::FillDisk,
                                                       &Year::CorruptCluster,
                                                       &Year::CorruptCluster,
                                                       &Year::GrowOtherProgram,
                                                       &Year::PlanRestore,
                                                       &Year::RecoverRevision,
                                                       &Year::SnapshotFileSystem,
                                                       &Year::ReadOldState,
                                                       &Year::CleanUpDaily,
                                                       &Year::ExpireLeases,
                                                       &Year::ReturnAfterOutage};
  // Events are dealt from a shuffled deck, so that even a few years include every kind.
  if (deck_.empty()) dice_.Shuffle(deck_ = events);
  const auto event = deck_.back();
  deck_.pop_back();
  (this->*event)();
}

void Year::Grow() {
  report_.Count("event: growth");
  Step(hours(1), [this] { AddKeys(dice_.Between(4, 16)); });
}

void Year::WriteIncompressibleData() {
  report_.Count("event: incompressible data");
  is_compressible_ = false;
  After(dice_.Between(2, 20), [this] { is_compressible_ = true; });
  Step(hours(1), [this] {
    for (const std::string& key : cluster_.ListKeys()) Put(key);
  });
}

void Year::WriteStorm() {
  report_.Count("event: write storm");
  for (int i = dice_.Between(2, 3); i > 0; --i) {
    Step(minutes(20), [this] { Write(dice_.Between(20, 60)); });
    if (dice_.OneIn(2)) ScheduledStep(minutes(20));
  }
}

void Year::FlapAlert() {
  using config::RuleAction;
  report_.Count("event: flapping alert");
  const backup::Order order{
      .action = dice_.Any<RuleAction>({RuleAction::kSnapshot, RuleAction::kPinBefore,
                                       RuleAction::kPinBefore, RuleAction::kSnapshotAllMembers}),
      .backup_class = "alert",
      .hold = days(dice_.OneIn(2) ? 7 : 30)};
  const std::string name = fmt::format("EtcdIncident{}", step_);
  for (int i = dice_.OneIn(5) ? 8 : 3; i > 0; --i) {
    Step(minutes(30), [&] {
      Write(1);
      chosen_->host.Enqueue({.kind = backup::TriggerKind::kWebhook,
                             .alertname = name,
                             .starts_at = FormatTime(clock_.Now())},
                            order);
    });
  }
}

void Year::RestartRepeatedly() {
  if (!dice_.OneIn(3)) return;  // a start is expensive, because it reads every manifest
  report_.Count("event: restart loop");
  for (int i = 0; i < 7; ++i) {
    chosen_->host.Kill();
    Step(minutes(2), [this] { Write(1); });
  }
}

void Year::StepClock() {
  const Nanoseconds size = minutes(10) + dice_.UpTo(dice_.OneIn(2) ? hours(5) : days(40));
  const auto step = [this](Nanoseconds by) {
    clock_.StepWall(by);
    for (const auto& replica : replicas_) {
      replica->has_clock_stepped = true;
      replica->policy_check.ForgetThinned();
      replica->data_check.ForgetArchivedRevisions();
    }
    report_.Count("event: clock step", fmt::format("{:.0f}s", ToSeconds(by)));
  };
  const Nanoseconds by = dice_.OneIn(2) ? size : -size;
  step(by);
  // No backup has confirmed the new time yet.
  if (dice_.OneIn(4)) dice_.OneIn(2) ? PlanRestore() : CorruptCluster();
  for (int i = dice_.Between(1, 2); i > 0; --i) ScheduledStep(hours(1));
  if (!dice_.OneIn(3)) step(-by);
  if (dice_.OneIn(5)) Wipe();
}

void Year::InterruptBucket() {
  if (chosen_->host.config().destinations.empty()) return;
  report_.Count("event: bucket outage");
  bucket_.is_reachable = false;
  After(dice_.Between(2, 10), [this] { bucket_.is_reachable = true; });
  if (dice_.OneIn(2)) SqueezeDisk();
}

void Year::DamageCopy() {
  std::vector<std::string> names;
  for (const auto& [name, object] : bucket_.objects()) {
    if (!name.ends_with(".json")) names.push_back(name);
  }
  if (names.empty()) return;
  if (dice_.OneIn(4)) {
    report_.Count("event: truncated upload");
    bucket_.truncates_next_snapshot = true;
    return;
  }
  const std::string name = dice_.OneIn(2) ? names.back() : dice_.Any(names);
  if (dice_.OneIn(3)) {
    report_.Count("event: corrupt copy", name);
    bucket_.FlipByte(name);
  } else {
    report_.Count("event: truncated copy", name);
    bucket_.Truncate(name);
  }
  for (const auto& replica : replicas_) {
    for (const auto& [id, stored] : replica->inventory.Scan()) {
      if (name.starts_with(id) && stored.local_bytes == 0) NoteDestroyed(*replica, id);
    }
  }
}

void Year::NoteDestroyed(Replica& replica, const std::string& id) {
  report_.Count("event: an offloaded backup is destroyed", id);
  replica.data_check.NoteDestroyed(id);
  replica.policy_check.ForgetThinned();
}

void Year::Wipe() {
  if (IsLossOnRecord() || PickBackup().empty()) return;
  report_.Count("event: wipe");
  for (const auto& replica : replicas_) {
    // A restored cluster that is empty before its first backup is refused as foreign until adopted.
    const StoredBackups& backups = replica->inventory.Scan();
    const auto newest = std::find_if(backups.rbegin(), backups.rend(),
                                     [](const auto& each) { return each.second.is_good(); });
    if (newest != backups.rend() && newest->second.manifest.cluster_id != cluster_.id()) {
      // It names the same origin as the restore did, and so replaces that record.
      const backup::Lineage lineage =
          *backup::Lineage::Load(replica->host.disk(), replica->host.directory());
      const std::uint64_t from =
          std::ranges::find(lineage.restores(), cluster_.id(), &backup::RestoredCluster::cluster_id)
              ->from;
      Operate(*replica, [&](Disk& disk, const Files::Path& directory) {
        return backup::AddRestored(
            disk, directory,
            {.cluster_id = cluster_.id(), .from = from, .plan_id = {}, .at = clock_.Now()});
      });
    }
    replica->data_check.NoteWipe();
    replica->data_check.ForgetArchivedRevisions();
  }
  const diagnosis::DataMark before{
      .cluster_id = cluster_.id(), .revision = cluster_.revision(), .at = clock_.Now()};
  clock_.Advance(minutes(1));
  cluster_.Wipe();

  // Without scrapes, only the backups of the empty cluster show the loss.
  for (int i = dice_.OneIn(2) ? 3 : 0; i > 0 && !IsLossOnRecord(); --i) {
    Step(hours(1), [this] { EnqueueScheduledBackup(*PickReplica()); });
  }
  const bool is_revealed = IsLossOnRecord();
  for (const auto& replica : replicas_) {
    if (replica->context.IsLossOnRecord()) continue;
    // In the daemon, health::DataWatch writes this record after the next scrape.
    Operate(*replica, [&](Disk& disk, const Files::Path& directory) {
      const diagnosis::DataLoss loss{
          .before = before,
          .found = {.cluster_id = cluster_.id(), .revision = 1, .at = clock_.Now()},
          .evidence = "the cluster was wiped"};
      return backup::SaveLossRecord(disk, directory, {.loss = loss});
    });
  }
  if (is_revealed) return report_.Count("event: a backup reveals the wipe");
  ScheduledStep(hours(1));
}

void Year::Restore() {
  const std::string id = PickBackup();
  if (!id.empty()) RestoreFrom(id);
}

void Year::RestoreFrom(const std::string& id) {
  report_.Count("event: restore", id);
  for (const auto& replica : replicas_) {
    replica->data_check.NoteRestore();
    replica->data_check.ForgetArchivedRevisions();
  }
  clock_.Advance(minutes(1));
  const std::uint64_t replaced = cluster_.id();
  const std::uint64_t origin = chosen_->inventory.Scan().at(id).manifest.cluster_id;
  cluster_.Restore(*chosen_->inventory.Restore(id));
  for (const auto& replica : replicas_) {
    Operate(*replica, [&](Disk& disk, const Files::Path& directory) {
      return backup::AddRestored(disk, directory,
                                 {.cluster_id = cluster_.id(),
                                  .from = replica == chosen_ ? origin : replaced,
                                  .revision = cluster_.revision(),
                                  .plan_id = {},
                                  .at = clock_.Now()});
    });
  }
  if (IsLossOnRecord()) AcceptLoss();  // as health::DataWatch does when it sees the restore
}

void Year::AcceptLoss() {
  report_.Count("event: data loss ends");
  for (const auto& replica : replicas_) {
    replica->data_check.NoteLossEnded();
    Operate(*replica, [this](Disk& disk, const Files::Path& directory) {
      return backup::AcceptLoss(disk, directory, false, clock_.Now()).status();
    });
  }
}

void Year::DeleteManyKeys() {
  std::vector<std::string> keys = cluster_.ListKeys();
  if (keys.size() < 16) return;
  dice_.Shuffle(keys);
  keys.resize(keys.size() * 2 / 3);
  // Some writes are newer than the last backup, so only the archive has the exact state.
  Step(hours(1), [this] { Write(1); });
  // Without room, the archive stops. By the time it resumes, the deletion may be compacted.
  const bool is_archive_stopped = dice_.OneIn(2);
  if (is_archive_stopped) {
    LeaveForBackups(*chosen_, -2 * kMargin);
    Step(hours(1), [this] { Write(8); });
  }
  Step(hours(1), [&] {
    report_.Count("event: mass deletion");
    for (const auto& replica : replicas_) replica->data_check.NoteMassDeletion();
    cluster_.Delete(keys);
    const std::vector<std::string> rest = cluster_.ListKeys();
    for (int i = is_archive_stopped ? 8 : 0; i > 0; --i) Put(dice_.Any(rest));
  });
  if (is_archive_stopped || dice_.OneIn(2)) SqueezeDisk();
  ScheduledStep(hours(1));
  ScheduledStep(hours(1));
}

void Year::Pin() {
  const std::string id = PickBackup();
  if (id.empty()) return;
  report_.Count("event: pin", id);
  backup::Hold pin{.by = "manual", .since = clock_.Now(), .until = {}, .reason = {}};
  if (dice_.OneIn(2)) pin.until = pin.since + days(dice_.Between(1, 90));
  Operate(*chosen_, [&](Disk& disk, const Files::Path& directory) {
    return backup::Pin(disk, directory, id, pin).status();
  });
  chosen_->data_check.NotePin(id, pin.until.value_or(WallTime::max()));
  if (pin.until) return;
  After(dice_.Between(5, 40), [this, id, replica = chosen_] {
    const StoredBackups& backups = replica->inventory.Scan();
    if (!backups.contains(id)) return;
    // `backup unpin` removes every pin, and the operator does not want to lose these.
    for (const char* by :
         {"mass deletion", "archive, before", "assemble", "restore plan", "corruption"}) {
      if (backups.at(id).IsPinnedBy(by, clock_.Now())) return;
    }
    report_.Count("event: unpin", id);
    replica->data_check.NoteUnpin(id);
    Operate(*replica, [&](Disk& disk, const Files::Path& directory) {
      return backup::Unpin(disk, directory, id).status();
    });
  });
}

void Year::FillDisk() {
  SqueezeDisk();
  if (dice_.OneIn(3)) {
    LeaveForBackups(*chosen_, dice_.Any<Bytes>({-kMargin / 2, -2 * kMargin, -kCapacity}));
  }
  if (dice_.OneIn(2)) ScheduledStep(hours(1));
}

void Year::SqueezeDisk() {
  const Bytes room =
      cluster_.database_bytes() + chosen_->host.disk().used() * dice_.Between(45, 100) / 100;
  report_.Count("event: another program fills the disk", std::to_string(room));
  LeaveForBackups(*chosen_, room);
  FreeDiskLater();
}

void Year::FreeDiskLater() {
  chosen_->is_disk_filled = true;
  After(dice_.Between(1, 5), [this, replica = chosen_] {
    replica->is_disk_filled = false;
    LeaveForBackups(*replica, replica->usual_room);
  });
}

std::string Year::PickBackup() {
  std::vector<std::string> ids;
  for (const auto& [id, stored] : chosen_->inventory.Scan()) {
    if (stored.is_good()) ids.push_back(id);
  }
  return ids.empty() ? "" : dice_.Any(ids);
}

}  // namespace warden::simulation
