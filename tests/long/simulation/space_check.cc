#include "tests/long/simulation/space_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/backup/loss_record.h"

namespace warden::simulation {
namespace {

using config::WhenFull;

// A snapshot's trailer, or the small records that are written between a decision and its effect.
constexpr Bytes kRecordBytes = 1'024;

bool Contains(const Files::Path& path, std::string_view part) {
  return path.native().find(part) != std::string::npos;
}

bool IsSnapshotFile(const Files::Path& path) {
  return Contains(path, ".db") && !Contains(path, ".offsite");
}

bool IsScratchFile(const Files::Path& path) {
  return IsSnapshotFile(path) && (Contains(path, ".partial") || Contains(path, "/spool/"));
}

}  // namespace

bool Scene::IsLossOnRecord() const {
  const auto record = backup::LoadLossRecord(host.disk(), host.directory());
  return !record.ok() || record->loss.has_value();
}

SpaceCheck::SpaceCheck(const Scene& scene)
    : scene_(scene), disk_(scene.host.disk()), config_(scene.host.config()) {}

void SpaceCheck::BeforeTask(Task task) {
  task_ = task;
  written_.clear();
  has_snapshot_begun_ = has_cut_archive_ = has_thinned_ = false;
  if (task == Task::kStart) trusted_offset_ = ClockOffset();
}

void SpaceCheck::AfterTask() {
  Report& report = scene_.report;
  if (has_thinned_ || has_cut_archive_) {
    // Between jobs, the daemon knows the size of the database only from its newest backup.
    const Bytes needed = task_ == Task::kBackUp ? scene_.cluster.database_bytes() : 0;
    report.Require(has_snapshot_begun_ || Room() + ScratchBytes() >= needed,
                   "nothing is deleted unless it helps", fmt::format("room {}", Room()));
    report.Require(disk_.Find(config_.directory / "thinned.json") != nullptr,
                   "keeping less than the rules is reported", "");
  }
  if (task_ == Task::kStart && !scene_.host.is_running()) {
    report.Require(Room() < 0, "the daemon starts if there is space", "");
  }
  if (task_ != Task::kBackUp) return;
  const backup::Job& job = scene_.host.last_job();
  if (job.state == backup::JobState::kSucceeded) trusted_offset_ = ClockOffset();
  if (job.backup_ids.empty()) return CheckRefusal();
  report.Count("backup: taken", fmt::format("room {}", Room()));
}

void SpaceCheck::CheckWrite(const Files::Path& path, const Disk::File& file, Bytes added) {
  written_.insert(file.number);
  const auto require = [&](bool holds, std::string_view rule) {
    if (holds) return;
    scene_.report.Require(false, rule,
                          fmt::format("{} +{}, room {}", path.string(), added, Room()));
  };
  const Bytes above_floor = Room() + kMargin;
  require(above_floor < 0 || above_floor >= added, "no write crosses the floor");
  if (task_ == Task::kBackUp && path.native().ends_with(".db.partial")) {
    has_snapshot_begun_ = true;
    return require(Room() - added >= -kRecordBytes, "a snapshot leaves the floor and its margin");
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
    if (is_leftover) scene_.report.Count("room: scratch file removed", name);
    return;
  }
  const std::string id = name.substr(0, name.find('.'));
  if (path.parent_path() != config_.directory) return;
  if (disk_.Find(config_.directory / (id + ".json")) == nullptr || !backup::IsId(id)) return;
  if (name.ends_with(".json")) CheckBackupDeletion(id);
  if (IsSnapshotFile(path)) CheckSnapshotRemoval(id, name.ends_with(".db"));
}

void SpaceCheck::CheckCut(const Ids& bases) {
  scene_.report.Count("room: archive shortened");
  has_cut_archive_ = true;
  CheckSacrifice(WhenFull::kThin, "the archive", bases);
}

void SpaceCheck::CheckBackupDeletion(const std::string& id) {
  Report& report = scene_.report;
  report.Require(!scene_.IsLossOnRecord(), "nothing is deleted while data loss is on record", id);
  const StoredBackups& backups = scene_.inventory.Scan();
  if (!backups.at(id).restores) return;  // its only copy was damaged
  if (!FindRetained(backups, *config_.retention, scene_.clock.Now()).contains(id)) {
    return report.Count(has_snapshot_begun_ ? "backup: pruned" : "room: expired backup deleted",
                        id);
  }
  report.Count("room: backup thinned out", id);
  has_thinned_ = true;
  CheckSacrifice(WhenFull::kThin, id);
}

void SpaceCheck::CheckSnapshotRemoval(const std::string& id, bool is_plain) {
  Report& report = scene_.report;
  const Disk::File* other = disk_.Find(config_.directory / (id + (is_plain ? ".db.zst" : ".db")));
  if (other != nullptr) {
    report.Count("room: backup compressed", id);
    report.Require(config_.disk.compress, "nothing is renamed unless it is configured", id);
    return;
  }
  report.Count("room: backup offloaded", id);
  report.Require(scene_.bucket.is_reachable && scene_.bucket.HasIntactCopy(id) &&
                     config_.destinations.front().retention,
                 "only what a destination verifiably holds and keeps is offloaded", id);
  CheckSacrifice(WhenFull::kOffload, id);
}

void SpaceCheck::CheckSacrifice(WhenFull needed, const std::string& name, const Ids& bases) {
  Report& report = scene_.report;
  const std::string detail = fmt::format("{}, room {}", name, Room());
  report.Require(config_.disk.when_full >= needed, "only what is configured is given up", detail);
  report.Require(!scene_.IsLossOnRecord(), "nothing is deleted while data loss is on record", name);
  report.Require(Room() + disk_.used() > 0, "nothing is deleted unless it helps", detail);

  Bytes database = scene_.cluster.database_bytes();
  for (const auto& [id, stored] : scene_.inventory.Scan()) {
    database = std::max(database, static_cast<Bytes>(stored.manifest.size_bytes));
  }
  const Bytes ample = FloorOf(config_.disk, database) + kMargin + 2 * database;
  report.Require(disk_.available() < ample, "nothing is given up while there is room", detail);

  if (needed != WhenFull::kThin) return;
  for (const std::string& id : FindRemovable(WhenFull::kOffload)) {
    report.Require(bases.contains(id), "expired and copied backups go first",
                   fmt::format("{} for {}", name, id));
  }
}

void SpaceCheck::CheckRefusal() {
  Report& report = scene_.report;
  const backup::Job& job = scene_.host.last_job();
  report.Count("backup: refused", fmt::format("room {}", Room()));
  report.Require(job.state == backup::JobState::kFailed, "a refused backup is a failure", job.id);

  Bytes removable = ScratchBytes();
  if (scene_.IsLossOnRecord()) {
    report.Count("room: none, because data loss is on record");
  } else if (scene_.cluster.revision() == 1) {
    report.Count("room: none, because the cluster was just wiped");
  } else {
    const StoredBackups& backups = scene_.inventory.Scan();
    for (const std::string& id : FindRemovable(config_.disk.when_full)) {
      removable += backups.at(id).local_bytes;
    }
    if (removable > 0) report.Count("room: none, because it would not help");
  }
  const Bytes database = scene_.cluster.database_bytes();
  report.Require(Room() + removable < database + kRecordBytes, "a backup succeeds if it can fit",
                 fmt::format("room {}, removable {}, database {}: {}", Room(), removable, database,
                             Join(job.notes, "; ")));
}

Bytes SpaceCheck::Room() const {
  return disk_.available() - FloorOf(config_.disk, scene_.cluster.database_bytes()) - kMargin;
}

Ids SpaceCheck::FindRemovable(WhenFull setting) const {
  // A clock that has just jumped ahead is no reason to consider anything expired.
  const WallTime now =
      scene_.clock.Now() - std::max(Nanoseconds(0), ClockOffset() - trusted_offset_);
  const StoredBackups& backups = scene_.inventory.Scan();
  const Ids retained = FindRetained(backups, *config_.retention, now);
  const Ids exempt = FindExemptFromSpace(backups, *config_.retention, now);
  // A replica must first tell the others, so it is not certain to offload a copied backup.
  const bool can_offload = !config_.lock && setting >= WhenFull::kOffload &&
                           scene_.bucket.is_reachable && !config_.destinations.empty() &&
                           config_.destinations.front().retention;
  Ids ids;
  for (const auto& [id, stored] : backups) {
    if (exempt.contains(id) || stored.local_bytes == 0) continue;
    // A crash can leave a copy that the host does not know about yet.
    const bool is_copied = scene_.bucket.HasIntactCopy(id) &&
                           disk_.Find(config_.directory / "copies/far" / (id + ".json")) != nullptr;
    const bool is_offloadable = can_offload && is_copied && !stored.IsHeldBy("archive", now);
    if (setting == WhenFull::kThin || is_offloadable || !retained.contains(id)) ids.insert(id);
  }
  return ids;
}

Bytes SpaceCheck::ScratchBytes() const {
  Bytes bytes = 0;
  disk_.Walk(config_.directory, [&](const Files::Path& path, const Disk::File& file) {
    if (IsScratchFile(path)) bytes += file.size();
  });
  return bytes;
}

Nanoseconds SpaceCheck::ClockOffset() const {
  return scene_.clock.Now().time_since_epoch() - scene_.clock.Steady().time_since_epoch();
}

}  // namespace warden::simulation
