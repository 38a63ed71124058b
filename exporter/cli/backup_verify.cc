#include <memory>
#include <ostream>
#include <string>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/backup_target.h"
#include "exporter/cli/dry_run.h"
#include "exporter/cli/output.h"
#include "exporter/cli/source_flags.h"
#include "exporter/recovery_point/archive_report.h"
#include "exporter/recovery_point/verify.h"

namespace warden::cli {
namespace {

struct BackupVerifyFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  IdentityFlag identity;
  std::vector<std::string> ids;
};

// Returns whether nothing was wrong.
bool AddArchive(const BackupVerifyFlags& flags, const BackupTarget& target, BackupTools& tools,
                std::vector<Row>& rows, Json& json) {
  const Interruption interruption;
  bool ok = true;
  for (const recovery_point::VerifiedArchive& place : recovery_point::VerifyArchive(
           *target.cluster, flags.identity.file(), tools.ForRecovery(interruption.token()))) {
    const std::string id =
        place.destination.empty() ? "archive" : "archive at " + place.destination;
    std::vector<std::string> findings = place.findings;
    if (place.unchecked > 0) {
      findings.push_back(Count(place.unchecked, "segment") +
                         " not checked, for lack of a record, a signature or --identity");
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

int RunBackupVerify(Console& console, const BackupVerifyFlags& flags) {
  BackupTools tools(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const auto report =
      recovery_point::VerifyBackups(target->backup().directory, flags.ids, tools.ForRecovery());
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
  const bool is_archive_ok =
      !flags.ids.empty() || flags.dry_run.given() || AddArchive(flags, *target, tools, rows, json);
  Print(console, flags.format.format(), {"ID", "SIZE", "RESULT"}, rows, json);
  return report->ok && is_archive_ok ? kSuccess : kFailed;
}

}  // namespace

Run DeclareBackupVerify(CLI::App& app) {
  auto flags = std::make_shared<BackupVerifyFlags>();
  app.add_option("id", flags->ids, "Ids of the backups, or \"latest\"; default: all backups")
      ->type_name("ID");
  flags->target.Declare(app);
  flags->identity.Declare(app);
  flags->format.Declare(app);
  flags->dry_run.Declare(
      app, "Verify only the backups, because the check of the archive also repairs it");
  app.footer(
      "Reads every byte of the backups. Checks levels 0 to 2 and the SHA-256 in the manifest.\n"
      "Without ids, also reads the continuous archive here and at each destination, and repairs\n"
      "each side from the other. Exit code 1: something was wrong, even if it is repaired now.");
  return [flags](Console& console) { return RunBackupVerify(console, *flags); };
}

}  // namespace warden::cli
