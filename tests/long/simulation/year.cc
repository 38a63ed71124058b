#include "tests/long/simulation/year.h"

#include <fmt/core.h>

#include <utility>

namespace warden::simulation {
namespace {

constexpr int kInitialKeys = 16;
constexpr std::size_t kValueBytes = 3'000;

// The seed itself picks the kind of installation, so that a few consecutive seeds cover all kinds.
config::BackupConfig DrawConfig(std::uint64_t seed, int hosts, retention::Dice& dice) {
  config::BackupConfig config;
  config.directory = "/srv/backups";
  config.objective = std::chrono::hours(3);
  config::RetentionConfig& retention = config.retention.emplace();
  retention.keep_verified_min = dice.Between(1, 2);
  retention.rules = {{.keep_last = 1}};
  if (!dice.OneIn(8)) {
    retention.rules.push_back({.backup_class = "scheduled",
                               .hourly = dice.Between(1, 5),
                               .daily = dice.Between(1, 6),
                               .monthly = dice.Between(0, 8)});
  }
  if (!dice.OneIn(5)) config.archive = config::ArchiveConfig{.mass_deletion = 8};

  const std::uint64_t kind = seed % 5;
  if (hosts > 1) config.lock.emplace();
  if (hosts > 1 || kind == 1 || kind == 2 || (kind != 3 && dice.OneIn(2))) {
    config::DestinationConfig& destination = config.destinations.emplace_back();
    destination.name = "far";
    destination.remote = kRemote;
    destination.compress = !dice.OneIn(4);
    destination.retention = retention;
    destination.retention->is_cluster_wide = kind != 0;
    if (dice.OneIn(2)) destination.retention->rules.resize(1);
    // When a copy is read back depends on the random part of its ID, which no seed controls.
    destination.verify_interval = std::chrono::years(200);
  }
  if (kind == 0) return config;  // an installation that was only upgraded

  retention.keep_incidents = dice.Between(1, 2);
  config.disk.min_free = dice.Any<config::MinFree>(
      {{.etcd_reserve = true}, {.etcd_reserve = true, .percent = 20}, {.bytes = 50'000'000}});
  config.disk.compress = !dice.OneIn(4);
  config.disk.when_full = kind == 2 ? config::WhenFull::kOffload : config::WhenFull::kThin;
  if (kind == 4 && dice.OneIn(3)) config.disk.when_full = config::WhenFull::kRefuse;
  return config;
}

}  // namespace

Year::Year(std::uint64_t seed, int hosts, bool is_traced)
    : dice_(seed, 0), report_(clock_, is_traced) {
  // Packing compares its deadline with the real steady clock, so this one must be ahead of that.
  constexpr std::chrono::years kLead{30};
  clock_.Advance(kLead);
  clock_.StepWall(-kLead);
  bucket_.on_delete = [this](const std::string& name) {
    running_->data_check.CheckCopyDeletion(name);
    if (replicas_.size() > 1) bucket_check_.CheckDeletion(name);
  };
  config::BackupConfig config = DrawConfig(seed, hosts, dice_);
  // Each upload then starts a process, so only some years encrypt.
  if (hosts == 1 && !config.destinations.empty() && seed % 2 == 1) {
    config.destinations.front().age_recipients = {bucket_.ReplaceKey()};
  }
  if (config.disk == config::DiskConfig()) report_.Count("config: without the disk settings");
  AddKeys(kInitialKeys);
  cluster_.Publish();
  while (std::ssize(replicas_) < hosts) replicas_.push_back(MakeReplica(config));
}

std::shared_ptr<Replica> Year::MakeReplica(const config::BackupConfig& config) {
  auto replica = std::make_shared<Replica>(config, cluster_, bucket_, clock_, report_);
  replica->number = ++hosts_created_;
  Disk& disk = replica->host.disk();
  SpaceCheck& check = replica->space_check;
  disk.on_write = [this, &check](const Files::Path& path, const Disk::File& file, Bytes added) {
    // Otherwise the backups of one job would be ordered by the random part of their IDs.
    if (path.native().ends_with(".db.partial")) clock_.Advance(Milliseconds(5));
    check.CheckWrite(path, file, added);
  };
  disk.on_remove = [&check](const Files::Path& path) { check.CheckRemoval(path); };
  replica->host.on_cut = [&disk, &check, &data = replica->data_check] {
    if (disk.has_crashed()) return;
    check.CheckCut();
    data.NoteCut();
  };
  replica->databases = dice_.Between(3, 10);
  // Nothing makes room there, so the disk must hold whatever retention keeps.
  if (config.disk.when_full == config::WhenFull::kRefuse) replica->databases *= 5;
  ResizeDisk(*replica);
  return replica;
}

void Year::ResizeDisk(Replica& replica) {
  // Otherwise a disk that the protected backups have outgrown would stay full all year.
  if (replica.refusals >= 3) {
    report_.Count("event: the operator frees space");
    replica.spare_databases += 3;
  } else if (replica.spare_databases > 0 && replica.refusals == 0) {
    --replica.spare_databases;
  }
  // The disk does not shrink with a wipe or a mass deletion.
  sized_for_ = std::max(sized_for_, cluster_.database_bytes());
  replica.usual_room = sized_for_ * (replica.databases + replica.spare_databases);
  LeaveForBackups(replica, replica.usual_room);
}

const std::shared_ptr<Replica>& Year::PickReplica() {
  return replicas_.size() == 1 ? replicas_.front() : dice_.Any(replicas_);
}

bool Year::IsLossOnRecord() const {
  return std::ranges::any_of(replicas_,
                             [](const auto& replica) { return replica->context.IsLossOnRecord(); });
}

const Report& Year::Play() {
  const SteadyTime end = clock_.Steady() + std::chrono::days(365);
  ScheduledStep(Seconds(1));
  while (clock_.Steady() < end) {
    chosen_ = PickReplica();
    PlayEvent();
    // Short gaps let the pins and the archive window of one episode reach into the next.
    const std::chrono::days gap(dice_.OneIn(3) ? 72 : 1);
    ScheduledStep(std::chrono::hours(7) + dice_.UpTo(gap));
    for (const auto& replica : replicas_) {
      if (!replica->is_disk_filled) ResizeDisk(*replica);
    }
  }
  if (replicas_.size() > 1) Settle();
  return report_;
}

void Year::ScheduledStep(Nanoseconds pause) {
  Step(pause, [this] {
    Write(dice_.Between(1, 3));
    EnqueueScheduledBackup(*PickReplica());  // the one that gets the lock
  });
}

void Year::EnqueueScheduledBackup(Replica& replica) {
  replica.host.Enqueue({.kind = backup::TriggerKind::kSchedule}, {.backup_class = "scheduled"});
}

void Year::Step(Nanoseconds pause, const std::function<void()>& change) {
  ++step_;
  while (auto due = planned_.extract(step_)) due.mapped()();
  clock_.Advance(pause);
  report_.Count("steps");
  for (const auto& replica : replicas_) replica->host.disk().WriteBack();
  if (can_crash_ && dice_.OneIn(5)) {
    crashing_task_ = dice_.Any<Task>({Task::kStart, Task::kFollow, Task::kKeepArchive,
                                      Task::kBackUp, Task::kBackUp, Task::kMaintain, Task::kCopy});
    Replica& replica = *PickReplica();
    crashing_host_ = replica.number;
    if (crashing_task_ == Task::kStart) replica.host.Kill();
  }
  dice_.Shuffle(replicas_);
  std::vector<Replica*> started;
  for (const auto& replica : replicas_) {
    if (replica->host.is_running() || replica->is_switched_off) continue;
    Run(*replica, Task::kStart);
    started.push_back(replica.get());
  }
  RunAll(Task::kFollow);
  for (Replica* replica : started) Run(*replica, Task::kKeepArchive);
  // The daemon has not slept through a long pause: it has renewed its pins.
  if (pause > std::chrono::hours(12)) RunAll(Task::kKeepArchive);

  cluster_.Compact();
  change();
  cluster_.Publish();
  RunAll(Task::kFollow);
  clock_.Advance(Seconds(61));  // completes the segment
  RunAll(Task::kFollow);
  for (const auto& replica : replicas_) {
    replica->data_check.CheckArchive(false);
    if (!replica->host.has_queued_job()) Run(*replica, Task::kMaintain);
    // In the daemon, the keeper and the worker race.
    if (!replica->host.has_queued_job() || dice_.OneIn(4)) Run(*replica, Task::kKeepArchive);
    RunJobs(*replica);
    Run(*replica, Task::kCopy);
    replica->data_check.CheckArchive(dice_.OneIn(4));
  }
}

void Year::RunJobs(Replica& replica) {
  while (replica.host.has_queued_job() && Run(replica, Task::kBackUp) &&
         Run(replica, Task::kMaintain)) {
    replica.data_check.CheckNewBackup();
    replica.refusals = replica.host.last_job().backup_ids.empty() ? replica.refusals + 1 : 0;
    if (replica.host.has_last_job_succeeded() && !std::exchange(replica.has_clock_stepped, false)) {
      replica.data_check.CheckBounds();
    }
    Run(replica, Task::kKeepArchive);
  }
}

void Year::RunAll(Task task) {
  for (const auto& replica : replicas_) Run(*replica, task);
}

bool Year::Run(Replica& replica, Task task) {
  if (!replica.host.is_running() && task != Task::kStart) return false;
  if (std::exchange(running_, &replica) != &replica) {
    report_.Log(LogLevel::kDebug, "host", {{"number", replica.number}});
  }
  clock_.Advance(Milliseconds(10));
  Disk& disk = replica.host.disk();
  const bool crashes = crashing_task_ == task && crashing_host_ == replica.number;
  disk.CrashAfter(crashes ? dice_.Between(1, dice_.OneIn(2) ? 15 : 70) : 0);
  const std::size_t violations = report_.violations.size();
  replica.space_check.BeforeTask(task);
  replica.policy_check.BeforeTask(task);
  replica.host.Run(task);
  disk.CrashAfter(0);

  const bool has_crashed = disk.has_crashed();
  if (has_crashed) {
    Crash(replica);
  } else {
    replica.space_check.AfterTask();
  }
  replica.policy_check.AfterTask(has_crashed);
  replica.data_check.CheckBackups(task);
  if (task == Task::kCopy && replicas_.size() > 1) bucket_check_.AfterCopying(replica);
  if (report_.violations.size() > violations) TraceBackups(replica);
  return !has_crashed;
}

void Year::TraceBackups(Replica& replica) {
  for (const auto& [id, stored] : replica.inventory.Scan()) {
    std::vector<std::string> pins;
    for (const backup::Hold& pin : stored.manifest.holds) {
      if (pin.IsActive(clock_.Now())) pins.push_back(pin.by);
    }
    report_.Log(LogLevel::kDebug, "stored",
                {{"backup", id},
                 {"state", stored.state},
                 {"revision", stored.manifest.revision.value_or(0)},
                 {"bytes", stored.local_bytes},
                 {"quarantined", stored.is_quarantined()},
                 {"copied", bucket_.HasIntactCopy(id)},
                 {"alert", stored.manifest.trigger.alertname},
                 {"pins", Join(pins, ",")}});
  }
}

void Year::Crash(Replica& replica) {
  crashing_task_.reset();
  replica.host.Kill();
  const bool is_power_cut = dice_.OneIn(2);
  report_.Count(is_power_cut ? "event: power cut" : "event: crash");
  if (!is_power_cut) return;
  const std::uint64_t survivors = dice_.Below(~std::uint64_t{0});
  replica.host.disk().CutPower(
      [&](std::size_t change) { return (survivors >> change % 64) % 2 == 1; });
}

void Year::After(int steps, std::function<void()> action) {
  planned_.emplace(step_ + steps + 1, std::move(action));
}

void Year::Write(int count) {
  const std::vector<std::string> keys = cluster_.ListKeys();
  if (std::ssize(keys) < kInitialKeys) return AddKeys(count);
  for (int i = 0; i < count; ++i) Put(dice_.Any(keys));
}

void Year::AddKeys(int count) {
  for (int i = 0; i < count; ++i) Put(fmt::format("/app/{}", ++keys_created_));
}

void Year::Put(const std::string& key) {
  const auto seed = static_cast<std::uint32_t>(dice_.Below(1U << 31));
  std::string value = testing::MakeDatabase(is_compressible_ ? kValueBytes / 5 : kValueBytes, seed);
  value.resize(kValueBytes, ' ');
  cluster_.Put(key, value);
}

void Year::LeaveForBackups(Replica& replica, Bytes bytes) {
  const Bytes floor = FloorOf(replica.host.config().disk, cluster_.database_bytes());
  replica.host.disk().SetForeignBytes(kCapacity - floor - kMargin - bytes);
}

void Year::Operate(Replica& replica,
                   const std::function<Status(Disk&, const Files::Path&)>& command) {
  clock_.Advance(Seconds(1));
  replica.host.disk().AsOperator([&] {
    const Status status = command(replica.host.disk(), replica.host.directory());
    report_.Require(status.ok(), "an operator's command succeeds", status.message());
  });
}

}  // namespace warden::simulation
