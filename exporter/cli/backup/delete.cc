#include <fmt/core.h>

#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/backup/id_part.h"
#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/confirm.h"
#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/backup_deletion.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

struct BackupDeleteFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string id;
  std::optional<std::string> destination;
  std::vector<std::string> ignored;
  std::string timeout = "2m";
  bool yes = false;
};

struct CertaintyText {
  const char* name;
  const char* heading;
};

CertaintyText TextOf(recovery_point::Certainty certainty) {
  using recovery_point::Certainty;
  if (certainty == Certainty::kPresent) return {"present", "The data remains here:"};
  if (certainty == Certainty::kPossible) return {"possible", "The same data may be here:"};
  return {"unknown", "Unknown:"};
}

std::string FormatDeletedFiles(const recovery_point::DeletionPlan& plan, const char* verb) {
  std::string text = fmt::format("{} these files of backup {}:\n", verb, plan.id);
  for (const std::string& path : plan.paths) text += "  " + path + "\n";
  // A refusal already lists the failed checks, so they are not repeated as warnings.
  if (plan.refusal.ok()) {
    for (const auto& failed : plan.failed_checks) text += "warning: " + failed.reason + "\n";
  }
  for (const std::string& warning : plan.warnings) text += "warning: " + warning + "\n";
  return text;
}

std::string FormatRemnants(const Console& console, const recovery_point::DeletionPlan& plan) {
  std::string text;
  std::optional<recovery_point::Certainty> group;
  for (const recovery_point::Remnant& remnant : plan.remnants) {
    if (group != remnant.certainty)
      text += fmt::format("\n{}\n", TextOf(remnant.certainty).heading);
    group = remnant.certainty;
    text += "  - " + remnant.detail + ".\n";
    if (remnant.removal.empty()) continue;
    text += "    hint: " + remnant.removal.Format(console.printer) + "\n";
  }
  return text;
}

Json DeletionToJson(const Console& console, const BackupDeleteFlags& flags,
                    const recovery_point::DeletionPlan& plan, bool is_deleted) {
  Json checks = Json::array();
  for (const auto& failed : plan.failed_checks) {
    checks.push_back({{"check", failed.check}, {"reason", failed.reason}});
  }
  Json remnants = Json::array();
  for (const recovery_point::Remnant& remnant : plan.remnants) {
    remnants.push_back(
        {{"place", remnant.place},
         {"destination", remnant.destination.empty() ? Json() : Json(remnant.destination)},
         {"status", TextOf(remnant.certainty).name},
         {"detail", remnant.detail},
         {"removal", remnant.removal.Format(console.printer)},
         {"paths", remnant.paths}});
  }
  return {{"id", plan.id},       {"dry_run", flags.dry_run.given()}, {"deleted", is_deleted},
          {"paths", plan.paths}, {"failed_checks", checks},          {"warnings", plan.warnings},
          {"remains", remnants}};
}

Status PreviewAndDelete(Console& console, const BackupDeleteFlags& flags,
                        const recovery_point::DeletionRequest& request,
                        const offsite::CopyContext& context) {
  const bool is_json = flags.format.format() == Format::kJson;
  WARDEN_ASSIGN_OR_RETURN(const auto plan, recovery_point::PlanBackupDeletion(request, context));
  const std::string predicted = FormatRemnants(console, plan);
  const std::string preview = FormatDeletedFiles(plan, "Would delete") + predicted;
  if (flags.dry_run.given() || !plan.refusal.ok()) {
    PrintLine(console, flags.format.format(), preview, DeletionToJson(console, flags, plan, false));
    return plan.refusal;
  }
  if (!flags.yes) {
    (is_json ? console.err : console.out) << preview << "\n" << std::flush;
    WARDEN_RETURN_IF_ERROR(Confirm(console, context.env.stop));
  }
  WARDEN_ASSIGN_OR_RETURN(const auto done, recovery_point::DeleteBackup(request, plan, context));
  std::string remains = FormatRemnants(console, done);
  if (!flags.yes && remains == predicted) remains = "\nThe data can remain as listed above.\n";
  const std::string report = FormatDeletedFiles(done, "Deleted") + remains;
  PrintLine(console, flags.format.format(), std::string(Trim(report)),
            DeletionToJson(console, flags, done, true));
  return {};
}

int RunBackupDelete(Console& console, const BackupDeleteFlags& flags) {
  // "latest" is not accepted, because a repeated command would delete another backup.
  if (!backup::IsId(flags.id) && !backup::IsIdPart(flags.id)) {
    return Fail(console, kUsage,
                {Code::kInvalidArgument,
                 fmt::format("\"{}\" is not a backup ID", ToSingleLine(flags.id, 64)),
                 {"", {"backup list"}, " shows the IDs"}});
  }
  const Result<Milliseconds> timeout = ParseDuration(flags.timeout);
  if (!timeout.ok()) return Fail(console, kUsage, timeout.error().WithContext("--timeout"));
  // An unset shell variable must not select the local backup, or the only destination.
  if (flags.destination && flags.destination->empty()) {
    return Fail(console, kUsage, {Code::kInvalidArgument, "--destination: the name is empty"});
  }
  const Interruption interruption;
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  recovery_point::DeletionRequest request{*target->cluster, flags.id, nullptr, flags.ignored,
                                          *timeout};
  if (flags.destination) {
    const auto chosen =
        recovery_point::ChooseDestination(*target->cluster, *flags.destination, "--destination");
    if (!chosen.ok()) return Fail(console, kUsage, chosen.error());
    request.destination = *chosen;
  }
  return ExitCode(console,
                  PreviewAndDelete(console, flags, request,
                                   {command.env(interruption.token()), command.instruments()}));
}

}  // namespace

Run DeclareBackupDelete(CLI::App& app) {
  auto flags = std::make_shared<BackupDeleteFlags>();
  app.add_option("id", flags->id, "Backup ID")->required()->type_name("ID");
  flags->target.Declare(app);
  app.add_option_function<std::string>(
         "--destination", [flags](const std::string& name) { flags->destination = name; },
         "Delete the copy at this destination instead of the local backup")
      ->type_name("NAME");
  flags->dry_run.Declare(app, "Show what would be deleted and where the data would remain");
  app.add_flag("--yes", flags->yes, "Skip the confirmation prompt");
  DeclareIgnore(app, flags->ignored,
                {recovery_point::kCheckPins, recovery_point::kCheckLastBackup,
                 recovery_point::kCheckDataLoss, recovery_point::kCheckOtherHosts});
  app.add_option("--timeout", flags->timeout, "How long to wait for each destination")
      ->type_name("DURATION")
      ->capture_default_str();
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Permanently deletes one backup, for example because it contains a leaked secret, and\n"
      "lists where its data can remain: in copies, other backups, the archive and etcd itself.\n"
      "Run it once for the backup directory and once for each destination.");
  return [flags](Console& console) { return RunBackupDelete(console, *flags); };
}

}  // namespace warden::cli
