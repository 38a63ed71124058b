#include <algorithm>
#include <memory>
#include <ostream>
#include <set>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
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
    const auto known = store.ListAbridged();
    if (!known.ok()) {
      listing.unknown_destinations.push_back(destination.name);
      continue;
    }
    for (const backup::Manifest& copy : *known) copies[copy.id].push_back(destination.name);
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
  return [flags](Console& console) { return RunBackupList(console, *flags); };
}

}  // namespace warden::cli
