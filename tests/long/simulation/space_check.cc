#include "tests/long/simulation/space_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warden::simulation {

using config::WhenFull;

SpaceCheck::SpaceCheck(const HostContext& context, PolicyCheck& policy)
    : context_(context),
      policy_(policy),
      disk_(context.host.disk()),
      config_(context.host.config()) {}

void SpaceCheck::BeforeTask(Task task) {
  task_ = task;
  written_.clear();
  has_snapshot_begun_ = false;
}

void SpaceCheck::AfterTask() {
  Report& report = context_.report;
  if (policy_.has_given_up_history() && !policy_.WasInterrupted()) {
    // The records of one step can make the rest of the plan fall short, and the host then stops.
    const Bytes needed = context_.cluster.database_bytes() - 2 * kRecordBytes;
    report.Require(has_snapshot_begun_ || context_.Room() + policy_.SumRemainingSteps() >= needed,
                   "nothing is deleted unless it helps", fmt::format("room {}", context_.Room()));
  }
  if (task_ == Task::kStart && !context_.host.is_running()) {
    report.Require(context_.Room() < 0, "the daemon starts if there is space", "");
  }
  if (task_ != Task::kBackUp) return;
  const backup::Job& job = context_.host.last_job();
  if (job.backup_ids.empty()) return CheckRefusal();
  report.Count("backup: taken", fmt::format("room {}", context_.Room()));
}

void SpaceCheck::CheckWrite(const Files::Path& path, const Disk::File& file, Bytes added) {
  written_.insert(file.number);
  const auto require = [&](bool holds, std::string_view rule) {
    if (holds) return;
    context_.report.Require(false, rule,
                            fmt::format("{} +{}, room {}", path.string(), added, context_.Room()));
  };
  const Bytes above_floor = context_.Room() + kMargin;
  require(above_floor < 0 || above_floor >= added, "no write crosses the floor");
  if (task_ == Task::kBackUp && path.native().ends_with(".db.partial")) {
    has_snapshot_begun_ = true;
    return require(context_.Room() - added >= -kRecordBytes,
                   "a snapshot leaves the floor and its margin");
  }
  // The follower's other files replace its open segment, which frees space.
  const bool is_bulk = IsSnapshotFile(path) || Contains(path, ".open") ||
                       (Contains(path, ".seg") && task_ != Task::kFollow);
  if (!is_bulk || file.size() > 0) return;
  // This work may know an older size of the database, which is part of some floors.
  require(disk_.available() + kRecordBytes >= FloorOf(config_.disk, 0) + kMargin,
          "bulk work starts only above the floor and its margin");
}

void SpaceCheck::CheckRemoval(const Files::Path& path) {
  const std::string name = path.filename();
  if (IsScratchFile(path)) {
    const bool is_leftover = !written_.contains(disk_.Find(path)->number);
    if (is_leftover) context_.report.Count("room: scratch file removed", name);
    return;
  }
  const std::string id = name.substr(0, name.find('.'));
  if (path.parent_path() != config_.directory) return;
  if (disk_.Find(config_.directory / (id + ".json")) == nullptr || !backup::IsId(id)) return;
  if (name.ends_with(".json")) CheckBackupDeletion(id);
  if (IsSnapshotFile(path)) CheckSnapshotRemoval(id, name.ends_with(".db"));
}

void SpaceCheck::CheckCut() {
  CheckDestructiveStep(WhenFull::kThin, "the archive");
  policy_.CheckCut();
}

void SpaceCheck::CheckBackupDeletion(const std::string& id) {
  Report& report = context_.report;
  const StoredBackups& backups = context_.inventory.Scan();
  if (!backups.at(id).restores) return;  // its only copy was damaged
  // Nothing expires while data loss is on record.
  if (context_.IsLossOnRecord() ||
      FindRetained(backups, *config_.retention, context_.clock.Now()).contains(id)) {
    CheckDestructiveStep(WhenFull::kThin, id);
    policy_.CheckThinning(id);
  } else {
    report.Count(has_snapshot_begun_ ? "backup: pruned" : "room: expired backup deleted", id);
  }
  if (!has_snapshot_begun_) policy_.NoteRemoval(id);
}

void SpaceCheck::CheckSnapshotRemoval(const std::string& id, bool is_plain) {
  Report& report = context_.report;
  const Disk::File* other = disk_.Find(config_.directory / (id + (is_plain ? ".db.zst" : ".db")));
  if (other != nullptr) {
    report.Count("room: backup compressed", id);
    report.Require(config_.disk.compress, "nothing is renamed unless it is configured", id);
    return;
  }
  CheckDestructiveStep(WhenFull::kOffload, id);
  policy_.CheckOffload(id);
  policy_.NoteRemoval(id);
}

void SpaceCheck::CheckDestructiveStep(WhenFull needed, const std::string& name) {
  Report& report = context_.report;
  const std::string detail = fmt::format("{}, room {}", name, context_.Room());
  report.Require(config_.disk.when_full >= needed, "only what is configured is given up", detail);
  report.Require(context_.Room() + disk_.used() + disk_.reader_bytes() > 0,
                 "nothing is deleted unless it helps", detail);

  Bytes database = context_.cluster.database_bytes();
  for (const auto& [id, stored] : context_.inventory.Scan()) {
    database = std::max(database, static_cast<Bytes>(stored.manifest.size_bytes));
  }
  const Bytes ample =
      FloorOf(config_.disk, database) + kMargin + 2 * database + context_.ArchiveBytes();
  report.Require(disk_.available() < ample, "nothing is given up while there is room", detail);
}

void SpaceCheck::CheckRefusal() {
  Report& report = context_.report;
  const backup::Job& job = context_.host.last_job();
  report.Count("backup: refused", fmt::format("room {}", context_.Room()));
  report.Require(job.state == backup::JobState::kFailed, "a refused backup is a failure", job.id);
  policy_.CheckRefusal();
}

}  // namespace warden::simulation
