#include "exporter/doctor/backups.h"

#include <algorithm>
#include <random>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"
#include "exporter/doctor/disk_budget.h"
#include "exporter/doctor/disk_floor.h"
#include "exporter/drill/programs.h"
#include "exporter/health/assess.h"
#include "exporter/health/overview.h"
#include "exporter/machine/backup_disk.h"

namespace warden::doctor {
namespace {

using Path = Files::Path;

// The directory, or what is there of the way to it. An unreadable path is returned, so that
// its next use reports the error.
Path FindExisting(Files& files, Path path) {
  while (files.Stat(path).status().code() == Code::kNotFound && path.has_relative_path())
    path = path.parent_path();
  return path;
}

Status TryToWrite(Files& files, const Path& directory) {
  // Cleared away at the next start of the daemon, should this process be killed in between.
  const Path probe = directory / (".doctor-" + std::to_string(std::random_device{}()) +
                                  std::string(kPartialSuffix));
  WARDEN_RETURN_IF_ERROR(files.Create(probe).status());
  return files.Remove(probe);
}

Finding CheckDirectory(const config::ClusterConfig& cluster, Files& files) {
  const Path& directory = cluster.backup->directory;
  Finding check{.subject = "backup directory", .blocks_installation = true};
  const Path existing = FindExisting(files, directory);
  const Status written = TryToWrite(files, existing);
  if (!written.ok()) {
    check.severity = Severity::kError;
    check.found = written.message();
    check.advice = "run `doctor` as the daemon's user, and make sure that user owns the directory";
    return check;
  }
  const auto in_use =
      files.IsLocked(directory / backup::kLockName).IgnoreError("it only changes the wording");
  check.found = directory.string() + (existing != directory    ? ", which the daemon will create"
                                      : in_use.value_or(false) ? ", which a daemon is using"
                                                               : " is writable");
  return check;
}

Findings CheckRoom(const config::BackupConfig& config, DiskUse use, Files& files) {
  const auto space = disk::MeasureSpace(files, FindExisting(files, config.directory));
  if (!space.ok()) {
    return {{.severity = Severity::kNotChecked,
             .subject = "room for backups",
             .found = space.error().message()}};
  }
  if (use.database_bytes == 0) return {};  // the checks of the endpoints say why
  use.space = *space;
  Findings checks = {CheckRoomForBackup(config, use)};
  std::ranges::move(CheckDiskFloor(config, files), std::back_inserter(checks));
  // CheckBackupPolicy reports a missing retention policy.
  if (!config.retention) return checks;
  checks.push_back(CheckProjectedUse(config, use));
  std::ranges::move(SuggestDiskSettings(config, machine::SuggestMinFree(files, config.directory)),
                    std::back_inserter(checks));
  return checks;
}

}  // namespace

bool HasRecentManualBackup(const backup::Subject& catalog) {
  const backup::SummaryPtr& listing = catalog.listing;
  if (!listing || !listing->newest_good ||
      listing->newest_good->trigger.kind != backup::TriggerKind::kManual) {
    return false;
  }
  const std::optional<WallTime> saved = backup::LastSaved(*listing, catalog.jobs, catalog.now);
  return saved && catalog.now - *saved <= health::BackupAgeLimit(catalog);
}

Findings CheckBackupPolicy(const config::ClusterConfig& cluster, bool has_trigger) {
  const auto note = [&](std::string found, Remedy advice) {
    return Finding{.severity = Severity::kNote,
                   .subject = "backup policy",
                   .found = std::move(found),
                   .advice = std::move(advice)};
  };
  if (!cluster.backup)
    return {note("no backups are configured", "add a `backup` section to the cluster")};
  Findings checks;
  if (cluster.backup->schedules.empty()) {
    checks.push_back(note("there is no schedule, so backups only run on alerts or on demand",
                          "add `schedules: [{every: 1h}]` to the `backup` section"));
    if (!has_trigger) checks.back().severity = Severity::kWarning;
  }
  if (!cluster.backup->retention) {
    checks.push_back(
        note("there is no retention policy, so backups are kept until the disk is full",
             "add `retention` to the `backup` section"));
  }
  if (cluster.backup->destinations.empty()) {
    checks.push_back(note("backups are stored on this host only, and are lost if its disk fails",
                          {"add a destination; ", {"help", {"destinations"}}, " has the steps"}));
  }
  if (!cluster.backup->drill) {
    checks.push_back(note("no drill is scheduled, so restores are not tested",
                          "add `drill: {every: 1d}` to the `backup` section"));
  }
  return checks;
}

Findings CheckCatalogue(const health::Sources& sources, const health::BackupFacts& facts,
                        std::uint64_t database_bytes, std::optional<std::uint64_t> quota_bytes) {
  Findings checks = {CheckDirectory(sources.config, sources.files)};
  const DiskUse use{.space = {},
                    .database_bytes = database_bytes,
                    .quota_bytes = quota_bytes,
                    .backups = facts.catalogue.listing,
                    .now = facts.catalogue.now};
  std::ranges::move(CheckRoom(*sources.config.backup, use, sources.files),
                    std::back_inserter(checks));
  std::ranges::move(health::CheckNewest(facts, sources.config.name), std::back_inserter(checks));
  return checks;
}

Findings CheckDrills(const config::ClusterConfig& cluster, const std::string& version,
                     const Deadline& deadline) {
  if (!cluster.backup || !cluster.backup->drill) return {};
  Finding check{.subject = "drills"};
  const std::vector<Files::Path>& named = cluster.backup->drill->etcd;
  const Result<datadir::Target> known = datadir::ParseTarget(version);
  const datadir::Target minimum = known.ok() ? *known : datadir::Target::k34;
  const Result<drill::EtcdProgram> etcd =
      drill::ChooseEtcd(drill::FindEtcdPrograms(named, deadline, minimum), minimum);
  if (etcd.ok()) {
    check.found = etcd->path.string() + " " + etcd->version + " will run the drills";
  } else if (named.empty()) {
    check.severity = Severity::kNotChecked;
    check.found = etcd.error().message() + ", so drills only verify the files";
    check.advice = drill::AdviseOnMissingEtcd();
  } else {
    check.severity = Severity::kWarning;
    check.found = etcd.error().message() + ", so drills will fail after verifying the files";
    check.advice = "install etcd and set its path in `drill.etcd`";
  }
  return {std::move(check)};
}

}  // namespace warden::doctor
