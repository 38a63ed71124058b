#include "exporter/doctor/backups.h"

#include <algorithm>
#include <random>
#include <utility>

#include "exporter/archive/standing.h"
#include "exporter/backup/catalogue.h"
#include "exporter/backup/jobs.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/doctor/repository.h"
#include "exporter/drill/programs.h"
#include "exporter/health/assess.h"
#include "exporter/health/thresholds.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/preflight.h"
#include "exporter/offsite/store.h"

namespace warden::doctor {
namespace {

using Path = Files::Path;

// The directory, or what is there of the way to it.
Path FindExisting(Files& files, Path path) {
  while (!files.Stat(path).ok() && path.has_relative_path()) path = path.parent_path();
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
  Finding check{.subject = "backup directory"};
  const Path existing = FindExisting(files, directory);
  const Status written = TryToWrite(files, existing);
  if (!written.ok()) {
    check.severity = Severity::kError;
    check.found = written.message();
    check.advice =
        "run `doctor` as the user that runs the daemon, and make this user the owner of the "
        "directory";
    return check;
  }
  const auto in_use = files.IsLocked(directory / backup::kLockName);
  check.found = directory.string() + (existing != directory    ? ", which the daemon will create"
                                      : in_use.ok() && *in_use ? ", which a daemon is using"
                                                               : ", can be written to");
  return check;
}

Findings CheckRoom(const config::ClusterConfig& cluster, std::uint64_t database_bytes,
                   Files& files) {
  const auto free = files.FreeBytes(FindExisting(files, cluster.backup->directory));
  if (!free.ok() || database_bytes == 0) return {};
  Finding check{
      .subject = "room for backups",
      .found = FormatBytes(*free) + " are free; the database has " + FormatBytes(database_bytes)};
  if (*free < database_bytes * health::kBackupsFree) {
    check.severity = *free < database_bytes ? Severity::kError : Severity::kWarning;
    check.advice = "free some space, or keep the backups on another disk";
  }
  return {std::move(check)};
}

std::string SubjectOf(const Finding& finding) {
  if (finding.alert.starts_with("EtcdRestoreDrill")) return "drills";
  if (finding.alert.starts_with("EtcdArchive")) return "archive";
  if (finding.alert.starts_with("EtcdDestination")) return "copies";
  return finding.alert.starts_with("EtcdBackupCopy") ? "copies" : "backups";
}

std::string DescribeCopies(const offsite::DestinationSubject& destination,
                           const backup::SummaryPtr& local, WallTime now) {
  const std::vector<backup::Brief>& copies = destination.copies->backups;
  const bool is_behind =
      local && local->newest_good && destination.copies->Find(local->newest_good->id) == nullptr;
  const std::optional<WallTime> until = destination.RestorableUntil();
  const std::string figure = !destination.is_known()
                                 ? "it was not listed, so it is unknown what it can restore"
                             : until ? "alone, it restores up to " + Relative(*until, now)
                                     : "it can restore nothing";
  return offsite::CountCopies(copies.size()) + " at " + destination.name +
         ", the newest of a backup that was taken " + Relative(copies.front().created, now) +
         (is_behind ? "; the newest backup has no copy yet; " : "; ") + figure;
}

std::string AdviseOnFailedTry(const Status& tried, const config::DestinationConfig& destination) {
  const auto says = [&](const char* words) {
    return tried.message().find(words) != std::string::npos;
  };
  if (says("server_side_encryption")) return "correct the configuration of rclone";
  if (says("x509:"))
    return "check the name of the store, and add its CA to the trust store of the system";
  if (says("NoSuchBucket")) return "create the bucket, or correct its name";
  if (says("SignatureDoesNotMatch") || says("InvalidAccessKeyId"))
    return "correct the access key and its secret";
  if (destination.remote.starts_with('/') && says("ermission denied")) {
    return "give the directory and its files to the user of the service: chown -R etcd-warden: " +
           ShellWord(destination.remote) + "; or set `put_only` if it must not delete files";
  }
  return "allow etcd-warden to write, read, list and delete files in " + destination.remote +
         ", or set `put_only` if it must not delete files";
}

Finding DescribeArchive(const archive::Kept& kept, WallTime now) {
  if (kept.spans.empty()) {
    return {.severity = Severity::kWarning,
            .subject = "archive",
            .found = "no time can be restored with the continuous archive",
            .advice = "start the daemon, which fills the archive"};
  }
  Finding check{.subject = "archive",
                .found = "every time from " + Relative(kept.spans.back().from, now) + " to " +
                         Relative(kept.spans.back().to, now) + " can be restored"};
  const std::size_t gaps = std::max(kept.gaps, kept.spans.size() - 1);
  if (gaps > 0) check.found += "; before that, the archive has " + Count(gaps, "gap");
  if (kept.unchecked > 0)
    check.found += "; " + Count(kept.unchecked, "older segment") + " not read";
  if (gaps + kept.unchecked == 0) return check;
  check.severity = Severity::kNote;
  check.advice = "`etcd-warden backup ranges` lists all times, and the reasons for the gaps";
  return check;
}

}  // namespace

Findings CheckNewest(const health::BackupFacts& facts, const std::string& cluster) {
  const backup::SummaryPtr& listing = facts.catalogue.listing;
  const bool is_new = facts.unreadable.code() == Code::kNotFound;
  const bool is_empty = listing && listing->backups.empty() && listing->strangers.empty();
  const bool is_shared =
      std::ranges::any_of(facts.catalogue.jobs, &backup::Job::done_by_another_warden);
  if (is_new || (is_empty && !is_shared)) {
    return {{.severity = Severity::kWarning,
             .subject = "backups",
             .found = "no backup has been taken yet",
             .advice = "take one: `etcd-warden backup take --cluster " + cluster + "`"}};
  }
  health::Cluster assessed;
  health::AddBackups(assessed, facts);
  Findings checks;
  for (const Finding& finding : assessed.findings) {
    if (finding.alert == "EtcdBackupStoreLow") continue;  // CheckRoom knows the database's size
    checks.push_back({.severity = finding.severity,
                      .subject = SubjectOf(finding),
                      .found = finding.found,
                      .advice = "see the runbook of " + finding.alert});
  }
  for (const offsite::DestinationSubject& each : facts.destinations) {
    if (each.copies->backups.empty()) continue;
    checks.push_back(
        {.subject = "copies", .found = DescribeCopies(each, listing, facts.catalogue.now)});
  }
  if (facts.archive)
    checks.push_back(DescribeArchive(*facts.archive->standing.kept, facts.catalogue.now));
  if (std::ranges::find(checks, "backups", &Finding::subject) != checks.end()) return checks;
  const health::Backups& backups = *assessed.backups;
  const std::string when =
      Relative(std::max(backups.saved, backups.saved_elsewhere).value(), facts.catalogue.now);
  if (backups.saved_elsewhere) {
    checks.push_back({.severity = backups.backups().empty() ? Severity::kNote : Severity::kOk,
                      .subject = "backups",
                      .found = Count(backups.backups().size(), "backup") +
                               " on this machine; according to its record in etcd, another "
                               "etcd-warden has the newest backup, which was due " +
                               when,
                      .advice = backups.backups().empty()
                                    ? "check on the other machine that this backup exists"
                                    : ""});
    return checks;
  }
  checks.push_back({.subject = "backups",
                    .found = Count(backups.backups().size(), "backup") +
                             ", the newest verified backup " + when});
  return checks;
}

Findings CheckBackupPolicy(const config::ClusterConfig& cluster, bool has_webhook) {
  const auto note = [&](std::string found, std::string advice) {
    return Finding{.severity = Severity::kNote,
                   .subject = "backup policy",
                   .found = std::move(found),
                   .advice = std::move(advice)};
  };
  if (!cluster.backup)
    return {note("no backups are configured", "add a section `backup` to the cluster")};
  Findings checks;
  if (cluster.backup->schedules.empty()) {
    checks.push_back(note("there is no schedule, so backups are taken only for alerts and by hand",
                          "add `schedules: [{every: 1h}]` to the section `backup`"));
    if (!has_webhook) checks.back().severity = Severity::kWarning;
  }
  if (!cluster.backup->retention) {
    checks.push_back(note("there is no retention, so backups are kept until the disk is full",
                          "add `retention` to the section `backup`"));
  }
  if (cluster.backup->destinations.empty()) {
    checks.push_back(note("backups are stored on this machine only, and are lost if its disk fails",
                          "add `destinations` to the section `backup`, or store the backup "
                          "directory on another machine"));
  }
  if (!cluster.backup->drill) {
    checks.push_back(note("no drill is scheduled, so no restore is rehearsed",
                          "add `drill: {every: 1d}` to the section `backup`"));
  }
  return checks;
}

Findings CheckCatalogue(const health::Sources& sources, std::uint64_t database_bytes) {
  if (!sources.config.backup) return {};
  Findings checks = {CheckDirectory(sources.config, sources.files)};
  std::ranges::move(CheckRoom(sources.config, database_bytes, sources.files),
                    std::back_inserter(checks));
  const health::BackupFacts facts = health::GatherBackups(sources, health::ReadDisk(sources));
  std::ranges::move(CheckNewest(facts, sources.config.name), std::back_inserter(checks));
  return checks;
}

Findings CheckDestinations(const config::ClusterConfig& cluster,
                           std::optional<std::uint64_t> cluster_id, Files& files,
                           Milliseconds timeout, const Clock& clock, const std::stop_token& stop) {
  Findings checks;
  if (!cluster.backup) return checks;
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    Finding check{.subject = "destination " + destination.name};
    const Deadline deadline{.at = clock.Steady() + timeout, .stop = stop};
    const std::vector<std::string> obstacles = offsite::FindObstacles(destination, deadline);
    const offsite::DestinationStore store(files, cluster.backup->directory, destination.name);
    const Status mounted = offsite::CheckIsMounted(destination, store, files);
    const Status tried = obstacles.empty() && mounted.ok()
                             ? offsite::TryDestination(destination, files, deadline)
                             : Status();
    if (!obstacles.empty()) {
      check.severity = Severity::kError;
      check.found = Join(obstacles, "; ");
      check.advice = "until this is corrected, backups are not copied to this destination";
    } else if (!mounted.ok()) {
      check.severity = Severity::kError;
      check.found = mounted.message();
      check.advice = "until then, backups are not copied to this destination";
    } else if (tried.code() == Code::kUnimplemented) {
      check.severity = Severity::kNote;
      check.found =
          "not tested: the destination is `put_only`, so a test file could not be removed";
      check.advice =
          "after the first backup, test the destination with `etcd-warden backup copy "
          "--cluster " +
          cluster.name + "`";
    } else if (tried.code() == Code::kNotFound && offsite::IsAbsent(destination, files)) {
      check.severity = Severity::kWarning;
      check.found = tried.message();
      check.advice =
          "if the directory is the mount point of a disk, mount the disk; otherwise the first copy "
          "creates the directory";
    } else if (!tried.ok()) {
      check.severity = Severity::kError;
      check.found = tried.message();
      check.advice = AdviseOnFailedTry(tried, destination);
    } else {
      check.found =
          "a test file was written to " + destination.remote + ", read back, listed and removed";
    }
    const bool is_usable = check.severity < Severity::kWarning;
    checks.push_back(std::move(check));
    if (!is_usable) continue;
    std::ranges::move(CheckRepository(cluster, destination, cluster_id, files,
                                      {.at = clock.Steady() + timeout, .stop = stop}),
                      std::back_inserter(checks));
  }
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
    check.found = etcd.error().message() + ", so drills verify everything except the start";
    check.advice = drill::kGetEtcd;
  } else {
    check.severity = Severity::kWarning;
    check.found =
        etcd.error().message() + ", so drills can only verify the files, and then they fail";
    check.advice = "install an etcd, and name its program in `drill.etcd`";
  }
  return {std::move(check)};
}

}  // namespace warden::doctor
