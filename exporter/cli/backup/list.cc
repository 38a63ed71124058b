#include <algorithm>
#include <memory>
#include <ostream>
#include <set>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/base/wording.h"
#include "exporter/cli/backup/activity.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/offsite/copy_retention.h"
#include "exporter/offsite/round.h"
#include "exporter/offsite/sharing.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

const Row kBackupListHeader = {"ID",      "CLUSTER", "CREATED", "SIZE",   "MEMBER", "ROLE",
                               "VERSION", "LEVEL",   "CLASS",   "PINNED", "TRIGGER"};

struct BackupListFlags {
  FormatFlag format;
  ConfigFlags target;
  std::string destination;
  bool accepts_unproven = false;
};

std::string DescribeTrigger(const backup::Trigger& trigger) {
  if (!trigger.needed_by.empty()) return trigger.Describe();
  const std::string kind(backup::TriggerName(trigger.kind));
  return trigger.alertname.empty() ? kind : kind + " " + trigger.alertname;
}

std::string DescribeLevel(const backup::Manifest& backup) {
  return backup.quarantined.empty() ? std::to_string(backup.verification_level) : "quarantined";
}

void PrintRow(const backup::Manifest& backup, WallTime now, std::vector<Row>& rows) {
  rows.push_back({backup.id, backup.cluster_name, FormatTime(backup.created),
                  FormatBytes(backup.stored ? backup.stored->size_bytes : backup.size_bytes),
                  backup.member_name, backup.role, backup.etcd_version, DescribeLevel(backup),
                  backup.backup_class, backup.pinned(now) ? "pinned" : "",
                  DescribeTrigger(backup.trigger)});
}

// Falls back to the cache with a warning.
Result<offsite::Round> ReadCopiesOrCache(const config::ClusterConfig& cluster,
                                         const config::DestinationConfig& destination,
                                         bool accepts_unproven, CommandEnv& command) {
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  const Deadline deadline{.at = SteadyTime::max(), .stop = {}};
  WARDEN_ASSIGN_OR_RETURN(
      offsite::Round round,
      offsite::Round::Begin(source, destination, command.ForCopies(), deadline));
  Status failure = recovery_point::LookInTime(round.destination, recovery_point::kReportAnswerTime,
                                              command.env());
  if (failure.ok()) {
    failure = round.List(
        {.unproven = accepts_unproven ? offsite::Unproven::kAccept : offsite::Unproven::kRefuse});
  }
  Console& console = command.console();
  if (!failure.ok()) Note(console, "warning: " + ToSingleLine(failure.message()));
  if (!round.listing) {
    Note(console,
         "warning: " + destination.name + " cannot be read, so this list shows the local cache");
  } else if (const Status readable = round.destination.records().CheckReadable(); !readable.ok()) {
    Note(console, "warning: " + readable.message());
  }
  return round;
}

int ListCopies(Console& console, const BackupListFlags& flags, const config::Config& config) {
  const auto cluster = BackupCluster(config, flags.target.cluster());
  if (!cluster.ok()) return Fail(console, kUsage, cluster.error());
  const auto destination =
      recovery_point::ChooseDestination(**cluster, flags.destination, "--destination");
  if (!destination.ok()) return Fail(console, kUsage, destination.error());
  const Result<ActAsOwner> acting = ActAsOwner::Of((*cluster)->backup->directory);
  if (!acting.ok()) return Fail(console, kFailed, acting.error());
  CommandEnv command(console);
  const auto unused =
      LearnCopiesOfDestination(flags.target, **cluster, flags.accepts_unproven, command);
  if (!unused.ok()) return Fail(console, kFailed, unused.error());
  const auto round = ReadCopiesOrCache(**cluster, **destination, flags.accepts_unproven, command);
  if (!round.ok()) return Fail(console, kFailed, round.error());
  for (const auto& [id, reason] : round->rejected) {
    if (*unused == 0) Note(console, "not used: copy " + id + ": " + ToSingleLine(reason.message()));
  }
  const auto copies = round->ListManifests();
  if (!copies.ok()) return Fail(console, kFailed, copies.error());
  std::vector<Row> rows;
  Json json = Json::array();
  for (const backup::Manifest& copy : *copies) {
    PrintRow(copy, SystemClock().Now(), rows);
    json.push_back(backup::ToJson(copy));
  }
  if (console.is_screen()) {
    BackupListing listing{"Destination " + (*destination)->name, *copies};
    listing.if_empty = {"backup copy", {"--destination", flags.destination}};
    console.out << FormatBackupList(console, listing, SystemClock().Now());
  } else {
    Print(console, flags.format.format(), kBackupListHeader, rows, json);
  }
  return *unused == 0 ? kSuccess : kFailed;
}

BackupListing ListWithCopies(const config::ClusterConfig& cluster,
                             std::vector<backup::Manifest> backups) {
  BackupListing listing{.owner = "Cluster " + cluster.name, .backups = std::move(backups)};
  auto& copies = listing.copies.emplace();
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    const offsite::DestinationStore store(MachineFiles(), cluster.backup->directory,
                                          destination.name);
    const auto known = store.ListBriefs();
    if (!known.ok()) {
      listing.unknown_destinations.push_back(destination.name);
      continue;
    }
    for (const backup::Brief& copy : *known) copies[copy.id].push_back(destination.name);
  }
  return listing;
}

// Adds the backups that only a shared destination has, so that every host shows the same history.
// Scripts may expect a local file in each row, so they get these only with `scope: cluster`.
Status AddSharedBackups(Console& console, const config::ClusterConfig& cluster,
                        BackupListing& listing) {
  CommandEnv command(console);
  std::set<std::string> listed;
  for (const backup::Manifest& each : listing.backups) listed.insert(each.id);
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    const offsite::Ledger ledger =
        offsite::DestinationStore(command.files(), cluster.backup->directory, destination.name)
            .ReadLedger();
    const bool is_shared = cluster.backup->lock || !ledger.other_hosts.empty();
    const bool can_read = ledger.can_read || offsite::AbilitiesOf(destination).must_read;
    if (!is_shared || !can_read) continue;
    if (!console.is_screen() && !offsite::IsClusterWide(destination)) continue;

    WARDEN_ASSIGN_OR_RETURN(const offsite::Round round,
                            ReadCopiesOrCache(cluster, destination, false, command));
    WARDEN_ASSIGN_OR_RETURN(std::vector<backup::Manifest> copies, round.ListManifests());
    for (backup::Manifest& copy : copies) {
      if (round.ledger.lost.contains(copy.id) || round.ledger.lost_by_others.contains(copy.id))
        continue;
      std::vector<std::string>& places = (*listing.copies)[copy.id];
      if (std::ranges::count(places, destination.name) == 0) places.push_back(destination.name);
      if (!listed.insert(copy.id).second) continue;
      copy.stored.reset();
      copy.local.form = backup::LocalForm::kOffloaded;
      listing.backups.push_back(std::move(copy));
    }
  }
  std::ranges::stable_sort(listing.backups, std::greater(), &backup::Manifest::created);
  return {};
}

// Uses only the local records, so it never waits for a destination.
Status AddPendingUploads(Console& console, const config::ClusterConfig& cluster,
                         BackupListing& listing) {
  if (cluster.backup->destinations.empty() || listing.backups.empty()) return {};
  CommandEnv command(console);
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local,
                          backup::SummaryCache::Of(command.files(), cluster.backup->directory)
                              ->Read(backup::Freshness::kFiles));
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    if (std::ranges::count(listing.unknown_destinations, destination.name) > 0) continue;
    WARDEN_ASSIGN_OR_RETURN(const offsite::Round round,
                            offsite::Round::Begin(source, destination, command.ForCopies(),
                                                  {.at = SteadyTime::max(), .stop = {}}));
    for (const std::string& id : offsite::ListPendingBackups(round, *local)) {
      // A shared destination has just been listed, and may have copies that the records lack.
      const auto known = listing.copies->find(id);
      if (known == listing.copies->end() ||
          std::ranges::count(known->second, destination.name) == 0)
        listing.pending[id].push_back(destination.name);
    }
    if (const offsite::CopyState state = round.store.State(); state.failures > 0) {
      listing.remarks.push_back("The last attempt to update " + destination.name +
                                " FAILED: " + ToSingleLine(state.error));
    }
  }
  return {};
}

// Promises a backup only if a daemon runs with this very configuration.
std::string DescribeNextBackup(const std::string& config_file, const config::ValidConfig& config,
                               const config::ClusterConfig& cluster, std::optional<WallTime> due) {
  if (!due) return "No backup is scheduled.";
  const Result<doctor::DaemonReport> daemon =
      doctor::AskDaemon(config_file, cluster, doctor::DaemonTopic::kItself,
                        {.at = MachineClock().Steady() + Seconds(2), .stop = {}});
  const std::string when = DescribeDueTime(*due, MachineClock().Now());
  if (daemon.ok() && daemon->config_digest == doctor::ConfigDigest(config))
    return "The next backup is " + when + " (" + Absolute(*due) + ").";
  if (daemon.ok()) {
    return "The next backup is UNKNOWN: the daemon has not loaded this configuration.\n"
           "`doctor` says whether it needs a reload or a restart.";
  }
  // A daemon in a container has no socket here, but it holds the lock.
  const auto is_locked =
      IfPresent(MachineFiles().IsLocked(cluster.backup->directory / backup::kLockName));
  if (is_locked.ok() && !is_locked->value_or(false))
    return "The daemon is not running, so this host takes no scheduled backups.";
  return "The next backup is " + when + " if the daemon is running; it cannot be queried.";
}

// Adds what only a terminal shows: the schedule, the last failure and the pending uploads.
void AddBackupOutlook(Console& console, const std::string& config_file,
                      const config::ValidConfig& config, const config::ClusterConfig& cluster,
                      BackupListing& listing) {
  if (const Result<DaemonActivity> activity = ReadDaemonActivity(cluster); activity.ok()) {
    listing.remarks.push_back(DescribeNextBackup(config_file, config, cluster, activity->next_run));
    const std::string failure = DescribeLastFailure(activity->jobs, MachineClock().Now());
    if (!failure.empty()) {
      const Remedy jobs("To list the recent jobs, run ", {"status", {"--verbose"}}, ".");
      listing.remarks.insert(listing.remarks.end(), {failure, jobs.Format(console.printer)});
    }
  } else {
    listing.remarks.push_back("The jobs are UNKNOWN: " + activity.error().cause());
  }
  if (const Status added = AddPendingUploads(console, cluster, listing); !added.ok())
    listing.remarks.push_back("The pending uploads are UNKNOWN: " + added.cause());
}

int RunBackupList(Console& console, const BackupListFlags& flags) {
  PosixFiles files;
  const auto config = flags.target.Load(console);
  if (!config.ok()) return Fail(console, kUsage, config.error());
  if (!flags.destination.empty()) return ListCopies(console, flags, **config);
  const auto clusters = BackupClusters(**config, flags.target.cluster());
  if (!clusters.ok()) return Fail(console, kUsage, clusters.error());
  std::vector<Row> rows;
  Json json = Json::array();
  int exit_code = kSuccess;
  bool has_forms = false;
  for (const config::ClusterConfig* cluster : *clusters) {
    const Result<ActAsOwner> acting = ActAsOwner::Of(cluster->backup->directory);
    if (!acting.ok()) return Fail(console, kFailed, acting.error());
    const auto listing = backup::ListBackups(files, cluster->backup->directory);
    if (!listing.ok()) {
      exit_code = Fail(console, kFailed, listing.error().WithContext("cluster " + cluster->name));
      continue;
    }
    BackupListing shown = ListWithCopies(*cluster, listing->backups);
    if (const Status added = AddSharedBackups(console, *cluster, shown); !added.ok()) {
      exit_code = Fail(console, kFailed, added.WithContext("cluster " + cluster->name));
    }
    for (const backup::Manifest& backup : shown.backups) {
      PrintRow(backup, SystemClock().Now(), rows);
      rows.back().push_back(backup::FormName(backup.local.form));
      has_forms = has_forms || backup.local.form != backup::LocalForm::kPlain;
      json.push_back(backup::ToListedJson(backup));
      if (const backup::Manifest* original = listing->OriginalOf(backup)) {
        json.back()["duplicate_of"] = original->id;
      }
    }
    if (console.is_screen()) {
      AddBackupOutlook(console, flags.target.loaded_file(), *config, *cluster, shown);
      console.out << (cluster == clusters->front() ? "" : "\n")
                  << FormatBackupList(console, shown, SystemClock().Now());
    }
    for (const backup::Stranger& stranger : listing->strangers) {
      console.err << "etcd-warden: "
                  << Visible((cluster->backup->directory / stranger.name).string()) << ": "
                  << Visible(stranger.reason) << "\n";
      if (stranger.damaged) exit_code = kFailed;
    }
  }
  // Scripts see the additional column only after compression or offloading has been enabled.
  Row header = kBackupListHeader;
  if (has_forms) header.emplace_back("STORED");
  for (Row& row : rows) row.resize(header.size());
  if (!console.is_screen()) Print(console, flags.format.format(), header, rows, json);
  return exit_code;
}

}  // namespace

Run DeclareBackupList(CLI::App& app) {
  auto flags = std::make_shared<BackupListFlags>();
  flags->target.Declare(app);
  app.add_option("--destination", flags->destination,
                 std::string("List the copies at this destination") + kDestinationHelp)
      ->type_name(kDestinationType);
  DeclareKeyFile(app);
  app.add_flag("--unproven", flags->accepts_unproven,
               "With --destination: include copies that cannot be authenticated");
  flags->format.Declare(app);
  app.footer(
      "On a terminal, also shows the next scheduled backup and the last failed job. In piped\n"
      "output, LEVEL is how far a backup was verified: 0 checksum, 1 pages, 2 records, 3 hash\n"
      "confirmed by a quorum. CLASS selects the retention rules that apply to it.");
  return [flags](Console& console) { return RunBackupList(console, *flags); };
}

}  // namespace warden::cli
