// Ordinary work on a small disk, which must neither cost history nor stop backups.
#include <fmt/core.h>

#include "exporter/backup/scratch_note.h"
#include "tests/long/simulation/year.h"

namespace warden::simulation {
namespace {

using std::chrono::hours;

// More than the `mass_deletion` setting.
constexpr int kBatchKeys = 12;

bool HasDeletionPinSince(Replica& replica, WallTime time) {
  return std::ranges::any_of(replica.inventory.Scan(), [&](const auto& each) {
    return std::ranges::any_of(each.second.manifest.holds, [&](const backup::Hold& pin) {
      return pin.by.ends_with("mass deletion") && pin.since >= time && pin.since < time + hours(25);
    });
  });
}

}  // namespace

void Year::ReadOldState() {
  report_.Count("event: a command reads an old state");
  const std::shared_ptr<Replica> replica = chosen_;
  Disk& disk = replica->host.disk();
  ScheduledStep(hours(1));
  const Bytes bytes = cluster_.database_bytes();
  LeaveForBackups(*replica, disk.used() + bytes * dice_.Between(12, 22) / 10);
  FreeDiskLater();
  std::unique_ptr<TemporaryDirectory> note;
  disk.AsOperator([&] {
    note = backup::NoteScratchFiles(disk, replica->host.directory(),
                                    static_cast<std::uint64_t>(bytes));
  });
  disk.SetReaderBytes(bytes);
  Step(std::chrono::minutes(5), [this] { Write(1); });
  ScheduledStep(hours(dice_.OneIn(3) ? 5 : 1));  // sometimes the pager stays open
  disk.SetReaderBytes(0);
  disk.AsOperator([&] { note.reset(); });
}

void Year::CleanUpDaily() {
  report_.Count("event: daily cleanup");
  Replica& replica = *chosen_;
  // What the daemon has learned ends with its process.
  const bool could_crash = std::exchange(can_crash_, dice_.OneIn(4));
  if (!can_crash_) crashing_task_.reset();
  Step(hours(1), [] {});
  const int starts = replica.host.starts();
  const std::string chain = replica.host.archived().chain;
  bool has_seen_all = !chain.empty();
  std::vector<std::string> batch;
  constexpr int kNights = 5;
  for (int night = 0; night < kNights; ++night) {
    Step(hours(24), [&] {
      const std::vector<std::string> finished = std::exchange(batch, {});
      for (int i = 0; i < kBatchKeys; ++i) {
        cluster_.Put(batch.emplace_back(fmt::format("/jobs/{}", ++keys_created_)), "done");
      }
      if (!finished.empty()) cluster_.Delete(finished);
      EnqueueScheduledBackup(replica);
    });
    const archive::Recorded archived = replica.host.archived();
    has_seen_all = has_seen_all && replica.host.starts() == starts && archived.chain == chain &&
                   archived.received == cluster_.revision();
  }
  can_crash_ = could_crash;
  if (!has_seen_all) return;
  report_.Count("check: a daily cleanup is learned");
  report_.Require(!HasDeletionPinSince(replica, clock_.Now() - hours(1)),
                  "the fourth run of a daily cleanup pins nothing", "");
}

void Year::ExpireLeases() {
  Replica& replica = *chosen_;
  if (!replica.host.config().archive) return;
  report_.Count("event: leases expire while the archive is stopped");
  std::vector<std::string> keys;
  Step(hours(1), [&] {
    for (int i = 0; i < kBatchKeys; ++i) {
      cluster_.Put(keys.emplace_back(fmt::format("/sessions/{}", i)), "alive", step_);
    }
    EnqueueScheduledBackup(replica);
  });
  const bool has_backup = replica.host.has_last_job_succeeded() && !replica.host.has_queued_job();
  const int starts = replica.host.starts();
  const WallTime start = clock_.Now();
  LeaveForBackups(replica, -2 * kMargin);
  const auto outrun_compaction = [this] {
    for (int i = 0; i < 8; ++i) cluster_.Put("/tick", std::to_string(i));
  };
  Step(hours(1), outrun_compaction);
  Step(hours(1), [&] {
    cluster_.Delete(keys);
    outrun_compaction();
  });
  // An earlier event can free the disk. A new chain then sees the deletion, but not the leases.
  const bool has_resumed = replica.host.archived().received == cluster_.revision();
  LeaveForBackups(replica, replica.usual_room);
  Step(hours(1), [&] { EnqueueScheduledBackup(replica); });
  if (!has_backup || has_resumed || replica.host.starts() != starts) return;
  report_.Count("check: expired leases are no mass deletion");
  report_.Require(!HasDeletionPinSince(replica, start), "expired leases pin nothing", "");
}

void Year::ReturnAfterOutage() {
  Replica& replica = *chosen_;
  if (replica.host.config().destinations.empty()) return;
  report_.Count("event: the destination returns to a full disk");
  bucket_.is_reachable = false;
  for (int day = 0; day < 3; ++day) ScheduledStep(hours(24));
  LeaveForBackups(replica, replica.host.disk().used() - 2 * kRecordBytes);
  // The first backup can wait for the uploads, but the second is overdue.
  if (dice_.OneIn(2)) {
    for (const int pause : {1, 4}) ScheduledStep(hours(pause));
  }
  bucket_.is_reachable = true;
  Step(hours(1), [] {});
  ScheduledStep(hours(1));
  FreeDiskLater();
}

}  // namespace warden::simulation
