#include "exporter/health/facts.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/archive/stored_subject.h"
#include "exporter/backup/catalogue.h"
#include "exporter/backup/inconsistent_members.h"
#include "exporter/backup/resources.h"
#include "exporter/backup/schedule.h"
#include "exporter/disk/reservation.h"
#include "exporter/etcd/membership.h"
#include "exporter/host_files/protection.h"
#include "exporter/machine/restart_check.h"
#include "exporter/offsite/mounted.h"

namespace warden::health {
namespace {

// The member list that the answers agree on.
std::optional<collector::KnownMembers> KnownFrom(const etcd::ClusterView& view, WallTime now) {
  auto members = etcd::AgreedMembers(view);
  const auto id = etcd::MainClusterId(view);
  if (!members || !id) return std::nullopt;
  return collector::KnownMembers{
      .cluster_id = *id, .members = *std::move(members), .fetched = now, .began = view.began};
}

// Stores the value, or lists the failure. A file that does not exist yet is no failure.
template <typename Value, typename Field>
void KeepOrList(Result<Value> read, Field& field, const char* subject, Findings& unchecked) {
  if (read.ok()) {
    field = *std::move(read);
  } else if (read.error().code() != Code::kNotFound) {
    unchecked.push_back(
        {.severity = Severity::kUnknown, .subject = subject, .found = read.error().message()});
  }
}

Result<std::vector<backup::Job>> LoadJobs(const Sources& sources) {
  if (sources.worker != nullptr) return sources.worker->History();
  const Files::Path directory = sources.config.backup->directory / backup::kJobsName;
  WARDEN_RETURN_IF_ERROR(sources.files.Stat(directory).status());  // Attach would create it
  WARDEN_ASSIGN_OR_RETURN(const auto store, backup::JobStore::Attach(sources.files, directory));
  Status unread;
  auto jobs = store.Load(sources.log, &unread);
  WARDEN_RETURN_IF_ERROR(unread);
  return jobs;
}

std::vector<offsite::DestinationSubject> GatherDestinations(const Sources& sources,
                                                            const backup::SummaryPtr& listing,
                                                            Findings& unchecked) {
  const config::BackupConfig& backup = *sources.config.backup;
  std::vector<offsite::DestinationSubject> subjects;
  for (const config::DestinationConfig& destination : backup.destinations) {
    const offsite::DestinationStore store(sources.files, backup.directory, destination.name);
    subjects.push_back({.name = destination.name,
                        .state = store.State(),
                        .ledger = store.ReadLedger(),
                        .latest_plausible = sources.clock.Now() + backup::kClockSkewMax});
    KeepOrList(store.summary().Read(backup::Freshness::kRecent), subjects.back().copies, "copies",
               unchecked);
  }
  if (sources.copier == nullptr || !listing) return subjects;
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    subjects[i].pending =
        sources.copier->destinations().at(i)->CountPending(listing, subjects[i].copies);
  }
  return subjects;
}

ProtectionFacts ReadProtection(const Sources& sources) {
  const config::BackupConfig& backup = *sources.config.backup;
  ProtectionFacts facts{
      .files = host_files::CheckProtection(sources.config, sources.files, sources.clock.Now())};
  if (backup.destinations.empty()) return facts;
  facts.keys = {KeysInUse::Read(backup), LoadKeyRecord(sources.files, backup),
                ListKeyFilesOnHost(sources.files, backup)};
  const auto is_own_disk = [&](const std::string& mount_point) {
    const Result<std::string> own = offsite::MountPointOf(backup.directory, sources.files);
    return mount_point == "/" || !own.ok() || mount_point == *own;
  };
  for (const config::DestinationConfig& each : backup.destinations) {
    std::optional<OffsiteProbe> probe = LoadOffsiteProbe(sources.files, backup, each);
    // A result that can no longer be renewed would raise its alert forever.
    if (!probe || !CanProbeOffsite(backup, each, sources.files)) continue;
    if (std::ranges::any_of(probe->mount_points, is_own_disk))
      facts.local_destinations.push_back(each.name);
    facts.probes[each.name] = *std::move(probe);
  }
  return facts;
}

drill::DrillHistory::Receipts LoadDrills(const Sources& sources) {
  if (sources.drill_history != nullptr) return sources.drill_history->Read();
  auto kept = drill::DrillStore(sources.files, sources.config.backup->directory).Load(sources.log);
  using Receipts = Result<std::vector<drill::DrillReceipt>>;
  return std::make_shared<const Receipts>(kept.ok() ? Receipts(std::move(kept->receipts))
                                                    : Receipts(kept.error()));
}

std::optional<drill::DrillPlan> PlanOfDrills(const Sources& sources) {
  const auto& drill = sources.config.backup->drill;
  if (!drill) return std::nullopt;
  drill::DrillPlan plan{.objective = drill->objective};
  if (sources.drills != nullptr) {
    plan.running = sources.drills->running();
    plan.interval = sources.drills->Interval();
    plan.next_run = sources.drills->NextRun();
  } else if (drill->schedule && !drill->schedule->cron) {
    plan.interval = drill->schedule->every;
  }
  return plan;
}

std::vector<std::uint64_t> FindMismatched(const Sources& sources, const EtcdFacts& facts) {
  const collector::HashCheckResult& check = facts.check;
  std::vector<std::uint64_t> ids = check.mismatched_ids;
  const backup::SummaryPtr backups = sources.last_backups ? sources.last_backups() : nullptr;
  if (backups == nullptr || !facts.subject.known) return ids;
  for (const auto& [id, found] :
       backup::FindInconsistentMembers(*backups, facts.subject.known->members, facts.now)) {
    // A later consistency check replaces the result of a backup, if it included the member.
    const bool is_cleared =
        check.finished > found && std::ranges::count(check.agreeing_ids, id) > 0;
    if (!is_cleared && std::ranges::count(ids, id) == 0) ids.push_back(id);
  }
  return ids;
}

std::optional<std::uint64_t> FindBackedUpCluster(const Sources& sources) {
  const backup::SummaryPtr backups = sources.last_backups ? sources.last_backups() : nullptr;
  if (backups == nullptr || !backups->newest_good) return std::nullopt;
  return backups->newest_good.value().cluster_id;
}

}  // namespace

void AddConfig(const config::ClusterConfig& config, diagnosis::Evidence& evidence) {
  evidence.configured_quota = config.quota_backend_bytes;
  evidence.expected_members = config.expected_members;
  evidence.limits = config.limits;
  evidence.discovers = config.discover;
  evidence.has_backups = config.backup.has_value();
}

EtcdFacts GatherEtcd(const Sources& sources, const etcd::ClusterView& view,
                     const std::vector<machine::InstalledEtcd>& installed,
                     const std::vector<machine::EtcdSetup>& setups) {
  const config::ClusterConfig& config = sources.config;
  const WallTime now = sources.clock.Now();
  if (sources.observer != nullptr) sources.observer->Remember(view, FindBackedUpCluster(sources));
  EtcdFacts facts{
      .subject = {.cluster = config.name,
                  .view = view,
                  .known = sources.observer ? sources.observer->Known() : KnownFrom(view, now),
                  .expected_members = config.expected_members,
                  .certificates = sources.certificates.Read(view)},
      .now = now};
  if (sources.hash_checker != nullptr) {
    facts.check_interval = sources.hash_checker->interval();
    facts.check = sources.hash_checker->Latest();
  }
  facts.mismatched = FindMismatched(sources, facts);
  if (sources.data_watch != nullptr) {
    facts.loss = sources.data_watch->loss();
    const Status unchecked = sources.data_watch->unchecked();
    if (!facts.loss->has_value() && !unchecked.ok()) facts.loss = unchecked;
  }
  diagnosis::Evidence evidence = facts.subject.evidence();
  AddConfig(config, evidence);
  evidence.read_contents = [&] {
    return ReadBackupContents(config, sources.files, now, sources.last_backups);
  };
  evidence.mismatched = facts.mismatched;
  evidence.loss = facts.loss;
  const auto members = installed.empty() ? std::nullopt : etcd::AgreedMembers(view);
  if (members) evidence.restart_problems = machine::FindRestartProblems(setups, *members, now);
  facts.subject.verdict = sources.monitor != nullptr ? sources.monitor->Diagnose(evidence)
                                                     : diagnosis::Diagnose(evidence);
  if (sources.monitor != nullptr) facts.subject.incidents = sources.monitor->incidents();
  if (sources.data_watch != nullptr) sources.data_watch->Note(facts.subject.verdict, view);
  if (sources.incident_store != nullptr) sources.incident_store->Update();
  if (members) facts.local_members = upkeep::FindLocalMembers(*members, installed);
  return facts;
}

diagnosis::BackupContents ReadBackupContents(
    const config::ClusterConfig& config, Files& files, WallTime now,
    const std::function<backup::SummaryPtr()>& last_backups) {
  if (!config.backup) return {};
  const Result<backup::SummaryPtr> backups =
      last_backups ? last_backups()
                   : backup::SummaryCache::Of(files, config.backup->directory)
                         ->Read(backup::Freshness::kRecent);
  if (!backups.ok() || *backups == nullptr || !(*backups)->newest_good) return {};
  const backup::Manifest& newest = *(*backups)->newest_good;
  return {.largest = backup::DescribeLargest(newest, config.backup->named_prefixes, now),
          .file_bytes = newest.size_bytes,
          .history_share = backup::EstimateHistoryShare(newest)};
}

DiskFacts DiskFacts::Unknown(const Status& cause) {
  return {.listing = nullptr,
          .unreadable = cause,
          .drills = std::make_shared<const Result<std::vector<drill::DrillReceipt>>>(cause)};
}

DiskFacts ReadDisk(const Sources& sources) {
  const Files::Path& directory = sources.config.backup->directory;
  const Result<backup::SummaryPtr> listing =
      backup::SummaryCache::Of(sources.files, directory)->Read(backup::Freshness::kRecent);
  DiskFacts disk{.listing = listing.ok() ? *listing : nullptr, .unreadable = listing.status()};
  KeepOrList(disk::MeasureSpace(sources.files, directory), disk.space, "backups", disk.unchecked);
  if (listing.ok()) {
    KeepOrList(backup::Thinning::Load(sources.files, directory), disk.thinning, "backups",
               disk.unchecked);
  }
  disk.destinations = GatherDestinations(sources, disk.listing, disk.unchecked);
  disk.drills = LoadDrills(sources);
  disk.protection = ReadProtection(sources);
  return disk;
}

BackupFacts GatherBackups(const Sources& sources, DiskFacts disk) {
  const config::BackupConfig& backup = *sources.config.backup;
  const WallTime now = sources.clock.Now();
  BackupFacts facts{.catalogue = {.cluster = sources.config.name,
                                  .objective = backup.objective,
                                  .due = backup::LatestDue(backup.schedules, now),
                                  .now = now},
                    .drill_plan = PlanOfDrills(sources),
                    .unchecked = std::move(disk.unchecked),
                    .protection = std::move(disk.protection)};
  KeepOrList(LoadJobs(sources), facts.catalogue.jobs, "backups", facts.unchecked);
  facts.unreadable = std::move(disk.unreadable);
  facts.catalogue.listing = std::move(disk.listing);
  if (sources.worker != nullptr) facts.catalogue.next_run = sources.worker->NextRun();
  facts.catalogue.space = disk.space;
  facts.catalogue.min_free = backup.disk.min_free;
  facts.catalogue.thinning = disk.thinning;
  facts.destinations = std::move(disk.destinations);
  if (backup.archive) {
    facts.archive = sources.archiver != nullptr
                        ? sources.archiver->Subject()
                        : archive::ReadStoredSubject(backup, sources.files, sources.clock);
    facts.archive->mass_deletion = archive::NewestMassDeletion(
        facts.archive->standing.mass_deletions, facts.catalogue.listing.get());
    for (offsite::DestinationSubject& each : facts.destinations)
      each.archived = facts.archive->copies[each.name].covered;
  }
  facts.drills = std::move(disk.drills);
  return facts;
}

}  // namespace warden::health
