#include "tests/long/simulation/year.h"

#include <fmt/core.h>

#include <utility>

namespace warden::simulation {
namespace {

constexpr int kInitialKeys = 16;
constexpr std::size_t kValueBytes = 3'000;

// The seed itself picks the kind of installation, so that a few consecutive seeds cover all kinds.
config::BackupConfig DrawConfig(std::uint64_t seed, retention::Dice& dice) {
  config::BackupConfig config;
  config.directory = "/srv/backups";
  config.attest = config::AttestPolicy::kOff;
  config::RetentionConfig& retention = config.retention.emplace();
  retention.keep_verified_min = dice.Between(1, 2);
  retention.rules = {{.keep_last = 1}};
  if (!dice.OneIn(5)) {
    retention.rules.push_back({.backup_class = "scheduled",
                               .hourly = dice.Between(1, 3),
                               .daily = dice.Between(1, 4),
                               .monthly = dice.Between(0, 4)});
  }
  if (!dice.OneIn(5)) config.archive = config::ArchiveConfig{.mass_deletion = 8};

  const std::uint64_t kind = seed % 5;
  if (kind == 1 || kind == 2 || (kind != 3 && dice.OneIn(2))) {
    config::DestinationConfig& destination = config.destinations.emplace_back();
    destination.name = "far";
    destination.remote = kRemote;
    destination.compress = !dice.OneIn(4);
    destination.retention = retention;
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

Year::Year(std::uint64_t seed, bool is_traced)
    : dice_(seed, 0),
      report_(clock_, is_traced),
      host_(DrawConfig(seed, dice_), kCapacity, cluster_, bucket_, clock_, report_) {
  // Packing compares its deadline with the real steady clock, so this one must be ahead of that.
  constexpr std::chrono::years kLead{30};
  clock_.Advance(kLead);
  clock_.StepWall(-kLead);
  host_.disk().on_write = [this](const Files::Path& path, const Disk::File& file, Bytes added) {
    // Otherwise the backups of one job would be ordered by the random part of their IDs.
    if (path.native().ends_with(".db.partial")) clock_.Advance(Milliseconds(5));
    space_check_.CheckWrite(path, file, added);
  };
  host_.disk().on_remove = [this](const Files::Path& path) { space_check_.CheckRemoval(path); };
  host_.on_cut = [this](const Ids& bases) {
    if (!host_.disk().has_crashed()) space_check_.CheckCut(bases);
  };
  bucket_.on_delete = [this](const std::string& name) { data_check_.CheckCopyDeletion(name); };
}

const Report& Year::Play() {
  const config::DiskConfig& settings = host_.config().disk;
  if (settings == config::DiskConfig()) report_.Count("config: without the disk settings");
  AddKeys(kInitialKeys);
  cluster_.Publish();
  const int scale = settings.when_full == config::WhenFull::kRefuse ? 3 : 1;
  usual_room_ = cluster_.database_bytes() * dice_.Between(7, 16) * scale;
  LeaveForBackups(usual_room_);

  const SteadyTime end = clock_.Steady() + std::chrono::days(365);
  ScheduledStep(Seconds(1));
  while (clock_.Steady() < end) {
    PlayEvent();
    // Otherwise a disk that the protected backups have outgrown would stay full all year.
    if (refusals_ >= 4 && !is_disk_filled_) {
      report_.Count("event: the operator frees space");
      usual_room_ += 4 * cluster_.database_bytes();
      LeaveForBackups(usual_room_);
    }
    // Short gaps let the pins and the archive window of one episode reach into the next.
    const std::chrono::days gap(dice_.OneIn(3) ? 60 : 1);
    ScheduledStep(std::chrono::hours(7) + dice_.UpTo(gap));
  }
  return report_;
}

void Year::ScheduledStep(Nanoseconds pause) {
  Step(pause, [this] {
    Write(dice_.Between(1, 3));
    EnqueueScheduledBackup();
  });
}

void Year::EnqueueScheduledBackup() {
  host_.Enqueue({.kind = backup::TriggerKind::kSchedule}, {.backup_class = "scheduled"});
}

void Year::Step(Nanoseconds pause, const std::function<void()>& change) {
  ++step_;
  while (auto due = planned_.extract(step_)) due.mapped()();
  host_.disk().WriteBack();
  clock_.Advance(pause);
  report_.Count("steps");
  if (dice_.OneIn(5)) {
    crashing_task_ = dice_.Any<Task>({Task::kStart, Task::kFollow, Task::kKeepArchive,
                                      Task::kBackUp, Task::kBackUp, Task::kMaintain, Task::kCopy});
    if (crashing_task_ == Task::kStart) host_.Kill();
  }
  if (!host_.is_running()) Run(Task::kStart);
  Run(Task::kFollow);
  // The daemon has not slept through a long pause: it has renewed its pins.
  if (pause > std::chrono::hours(12)) Run(Task::kKeepArchive);

  cluster_.Compact();
  change();
  cluster_.Publish();
  Run(Task::kFollow);
  clock_.Advance(Seconds(61));  // completes the segment
  Run(Task::kFollow);
  data_check_.CheckArchive(false);
  if (!host_.has_queued_job()) Run(Task::kMaintain);
  // In the daemon, the keeper and the worker race.
  if (!host_.has_queued_job() || dice_.OneIn(4)) Run(Task::kKeepArchive);
  RunJobs();
  Run(Task::kCopy);
  data_check_.CheckArchive(dice_.OneIn(4));
}

void Year::RunJobs() {
  while (host_.has_queued_job() && Run(Task::kBackUp) && Run(Task::kMaintain)) {
    data_check_.CheckNewBackup();
    const bool has_succeeded = host_.last_job().state == backup::JobState::kSucceeded;
    refusals_ = has_succeeded ? 0 : refusals_ + 1;
    if (has_succeeded && !std::exchange(has_clock_stepped_, false)) data_check_.CheckBounds();
    Run(Task::kKeepArchive);
  }
}

bool Year::Run(Task task) {
  if (!host_.is_running() && task != Task::kStart) return false;
  clock_.Advance(Milliseconds(10));
  Disk& disk = host_.disk();
  disk.CrashAfter(crashing_task_ == task ? dice_.Between(1, dice_.OneIn(2) ? 15 : 70) : 0);
  const std::size_t violations = report_.violations.size();
  space_check_.BeforeTask(task);
  host_.Run(task);
  disk.CrashAfter(0);

  const bool has_crashed = disk.has_crashed();
  if (has_crashed) {
    Crash();
  } else {
    space_check_.AfterTask();
  }
  if (space_check_.has_cut_archive()) data_check_.ForgetArchivedRevisions();
  data_check_.CheckBackups();
  if (report_.violations.size() > violations) TraceBackups();
  return !has_crashed;
}

void Year::TraceBackups() {
  for (const auto& [id, stored] : inventory_.Scan()) {
    std::vector<std::string> pins;
    for (const backup::Hold& hold : stored.manifest.holds) {
      if (hold.IsActive(clock_.Now())) pins.push_back(hold.by);
    }
    report_.Log(LogLevel::kDebug, "stored",
                {{"backup", id},
                 {"state", stored.state},
                 {"revision", stored.manifest.revision.value_or(0)},
                 {"bytes", stored.local_bytes},
                 {"copied", bucket_.HasIntactCopy(id)},
                 {"alert", stored.manifest.trigger.alertname},
                 {"pins", Join(pins, ",")}});
  }
}

void Year::Crash() {
  crashing_task_.reset();
  host_.Kill();
  const bool is_power_cut = dice_.OneIn(2);
  report_.Count(is_power_cut ? "event: power cut" : "event: crash");
  if (!is_power_cut) return;
  const std::uint64_t survivors = dice_.Below(~std::uint64_t{0});
  host_.disk().CutPower([&](std::size_t change) { return (survivors >> change % 64) % 2 == 1; });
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

void Year::LeaveForBackups(Bytes bytes) {
  const Bytes floor = FloorOf(host_.config().disk, cluster_.database_bytes());
  host_.disk().SetForeignBytes(kCapacity - floor - kMargin - bytes);
}

void Year::Operate(const std::function<Status()>& command) {
  clock_.Advance(Seconds(1));
  host_.disk().AsOperator([&] {
    const Status status = command();
    report_.Require(status.ok(), "an operator's command succeeds", status.message());
  });
}

}  // namespace warden::simulation
