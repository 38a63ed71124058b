#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/abilities.h"
#include "exporter/recovery_point/archive_report.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/verify.h"
#include "exporter/recovery_point/verify_destination.h"
#include "exporter/setup/key_file.h"

namespace warden::cli {
namespace {

struct BackupVerifyFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  IdentityFlag identity;
  std::vector<std::string> ids;
  std::string destination;
  bool accepts_unproven = false;
};

// Returns whether nothing was wrong.
bool AddArchive(const std::vector<recovery_point::VerifiedArchive>& places, std::vector<Row>& rows,
                Json& json) {
  bool ok = true;
  for (const recovery_point::VerifiedArchive& place : places) {
    const std::string id =
        place.destination.empty() ? "archive" : "archive at " + place.destination;
    std::vector<std::string> findings = place.findings;
    if (place.unchecked > 0) {
      findings.push_back(Count(place.unchecked, "segment") +
                         " not checked, for lack of a record, a signature or --key-file");
    }
    const std::string finding = ToSingleLine(Join(findings, "; "), 2048);
    rows.push_back({id, Count(place.checked, "segment"), finding.empty() ? "ok" : finding});
    const bool is_unknown = place.findings.empty() && place.unchecked > 0;
    json.push_back({{"id", id},
                    {"ok", is_unknown ? Json() : Json(place.findings.empty())},
                    {"finding", finding}});
    ok = ok && place.findings.empty();
  }
  return ok;
}

// Returns whether nothing was wrong.
bool AddCopies(const BackupVerifyFlags& flags, const config::ClusterConfig& cluster,
               const config::DestinationConfig& destination, const Env& env, std::vector<Row>& rows,
               Json& json) {
  const auto verified = recovery_point::VerifyCopies(cluster, destination,
                                                     {.reads_all = !flags.destination.empty(),
                                                      .is_preview = flags.dry_run.given(),
                                                      .identity_file = flags.identity.file()},
                                                     env);
  if (!verified) return true;
  const auto& [inspection, findings] = *verified;
  const std::string id = "copies at " + destination.name;
  const std::string finding = ToSingleLine(Join(findings, "; "), 2048);
  const std::string size = inspection ? std::to_string(inspection->listed) + " listed, " +
                                            std::to_string(inspection->read) + " read"
                                      : "";
  rows.push_back({id, size, finding.empty() ? "ok" : finding});
  json.push_back({{"id", id}, {"ok", findings.empty()}, {"finding", finding}});
  return findings.empty();
}

// After a move, an outdated recovery.key would restore the stale backups at the old destination.
void WarnIfKeyFileIsOutdated(Console& console, const BackupVerifyFlags& flags,
                             const config::ClusterConfig& cluster) {
  const std::string file = flags.identity.file();
  if (flags.target.has_place() || file.empty()) return;
  const auto keys = setup::KeyFile::Read(file).IgnoreError("an age identity has no destination");
  if (!keys || keys->destination.empty()) return;
  const Status located = keys->CheckLocation(cluster.backup->destinations);
  if (!located.ok()) Note(console, "warning: " + file + " is outdated: " + located.message());
}

int ReportVerified(Console& console, const BackupVerifyFlags& flags, std::vector<Row> rows,
                   const Json& json, bool is_ok) {
  const int exit_code = is_ok ? kSuccess : kFailed;
  if (!console.is_screen()) {
    Print(console, flags.format.format(), {"ID", "SIZE", "RESULT"}, rows, json);
    return exit_code;
  }
  const auto is_intact = [](const Row& row) { return row.back() == "ok"; };
  if (!is_ok) {
    console.out << "Verification FAILED.\n";
  } else if (rows.empty()) {
    console.out << "There is nothing to verify.\n";
  } else {
    console.out << (std::ranges::all_of(rows, is_intact)
                        ? "No problems found.\n"
                        : "No problems found, but some results are UNKNOWN.\n");
  }
  const auto is_intact_backup = [&](const Row& row) {
    return backup::IsId(row[0]) && is_intact(row);
  };
  const bool lists_each = console.is_verbose || !flags.ids.empty();
  const std::size_t intact = lists_each ? 0 : std::erase_if(rows, is_intact_backup);
  if (intact > 0) rows.insert(rows.begin(), {"backups", Count(intact, "file"), "ok"});
  if (!rows.empty()) console.out << "\n";
  PrintTable(console, {{"CHECKED", "SIZE", "RESULT"}, rows});
  if (is_ok && !rows.empty()) {
    const Remedy next("This checks the files. To test a restore with a real etcd, run ", {"drill"});
    console.out << "\n" << next.Format(console.printer) << ".\n";
  }
  return exit_code;
}

int VerifyDestination(const BackupVerifyFlags& flags, const config::ClusterConfig& cluster,
                      CommandEnv& command) {
  Console& console = command.console();
  const auto chosen =
      recovery_point::ChooseDestination(cluster, flags.destination, "--destination");
  if (!chosen.ok()) return Fail(console, kUsage, chosen.error());
  const config::DestinationConfig& destination = **chosen;
  const Interruption interruption;
  const Env recovery = command.env(interruption.token());
  const auto unused =
      LearnCopiesOfDestination(flags.target, cluster, flags.accepts_unproven, command);
  if (!unused.ok()) return Fail(console, kFailed, unused.error());
  std::vector<Row> rows;
  Json json = Json::array();
  const bool are_copies_ok = AddCopies(flags, cluster, destination, recovery, rows, json);
  const bool only_reads = flags.target.has_place() ||
                          !offsite::AbilitiesOf(destination).can_repair || flags.dry_run.given();
  const bool is_archive_ok =
      AddArchive(only_reads ? std::vector{recovery_point::ReadArchiveAt(
                                  cluster, destination.name,
                                  flags.identity.ForFetch(flags.accepts_unproven), recovery)}
                            : recovery_point::VerifyArchive(cluster, destination.name,
                                                            flags.identity.file(), recovery),
                 rows, json);
  return ReportVerified(console, flags, std::move(rows), json,
                        are_copies_ok && is_archive_ok && *unused == 0);
}

// Returns whether nothing was wrong.
bool AddOtherPlaces(const BackupVerifyFlags& flags, const config::ClusterConfig& cluster,
                    CommandEnv& command, std::vector<Row>& rows, Json& json) {
  const Interruption interruption;
  const Env recovery = command.env(interruption.token());
  bool ok = AddArchive(recovery_point::VerifyArchive(cluster, "", flags.identity.file(), recovery),
                       rows, json);
  for (const config::DestinationConfig& destination : cluster.backup->destinations)
    ok = AddCopies(flags, cluster, destination, recovery, rows, json) && ok;
  return ok;
}

int RunBackupVerify(Console& console, const BackupVerifyFlags& flags) {
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  WarnIfKeyFileIsOutdated(console, flags, *target->cluster);
  if (!flags.destination.empty()) return VerifyDestination(flags, *target->cluster, command);
  const auto report = recovery_point::VerifyBackups(*target->cluster, flags.ids, command.env());
  if (!report.ok()) return Fail(console, kFailed, report.error());
  std::vector<Row> rows;
  Json json = Json::array();
  for (const auto& [backup, wrong] : report->backups) {
    rows.push_back({backup.id, FormatBytes(backup.size_bytes), wrong.empty() ? "ok" : wrong});
    json.push_back({{"id", backup.id}, {"ok", wrong.empty()}, {"finding", wrong}});
  }
  if (flags.dry_run.given() && flags.ids.empty()) {
    Note(console,
         "dry run: the archive is not checked; without --dry-run, it is checked and repaired");
  }
  const bool is_archive_ok = !flags.ids.empty() || flags.dry_run.given() ||
                             AddOtherPlaces(flags, *target->cluster, command, rows, json);
  return ReportVerified(console, flags, std::move(rows), json, report->ok && is_archive_ok);
}

}  // namespace

Run DeclareBackupVerify(CLI::App& app) {
  auto flags = std::make_shared<BackupVerifyFlags>();
  app.add_option("id", flags->ids, "Backup IDs, or \"latest\"; default: all backups")
      ->type_name("ID");
  flags->target.Declare(app);
  app.add_option("--destination", flags->destination,
                 std::string("Download and verify everything at this destination instead") +
                     kDestinationHelp)
      ->type_name(kDestinationType)
      ->excludes("id");
  DeclareKeyFile(app);
  app.add_flag("--unproven", flags->accepts_unproven,
               "With --destination: accept files that cannot be authenticated");
  flags->identity.Declare(app);
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "Verify the backups but skip the archive check, which makes repairs");
  app.footer(
      "Checks each backup's SHA-256, pages and records. Without IDs, also verifies and\n"
      "repairs the local and off-site archives, checks that all copies are present, and reads\n"
      "back 256 MiB of them. Exits with 1 if a problem was found, even if it was repaired. To\n"
      "test a full restore, use `drill`.");
  return [flags](Console& console) { return RunBackupVerify(console, *flags); };
}

}  // namespace warden::cli
