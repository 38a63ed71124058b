#include <memory>
#include <string>

#include "exporter/backup/quarantine.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

constexpr std::size_t kReasonBytesMax = 256;

struct BackupReleaseFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string id;
  std::string reason;
};

int RunBackupRelease(Console& console, const BackupReleaseFlags& flags) {
  const std::string reason(Trim(ToSingleLine(flags.reason, kReasonBytesMax)));
  if (reason.empty()) {
    return Fail(console, kUsage,
                Status(Code::kInvalidArgument, "--reason: explain why the backup can be trusted"));
  }
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Files::Path& directory = target->backup().directory;
  const auto backup =
      recovery_point::FindBackup(command.files(), directory, flags.id, command.clock().Now());
  if (!backup.ok()) return Fail(console, kFailed, backup.error());
  const Status released =
      backup::ReleaseFromQuarantine(command.files(), directory, *backup,
                                    {.reason = reason,
                                     .has_destinations = !target->backup().destinations.empty(),
                                     .is_preview = flags.dry_run.given()},
                                    command.clock());
  if (!released.ok()) return Fail(console, kFailed, released);
  flags.dry_run.Report(console, flags.format.format(), backup->id + ": released",
                       "release " + backup->id, {{"id", backup->id}});
  return kSuccess;
}

}  // namespace

Run DeclareBackupRelease(CLI::App& app) {
  auto flags = std::make_shared<BackupReleaseFlags>();
  app.add_option("id", flags->id, "Backup ID")->required()->type_name("ID");
  app.add_option("--reason", flags->reason,
                 "Why the backup can be trusted (shown by `backup show`)")
      ->required()
      ->type_name("TEXT");
  flags->target.Declare(app);
  flags->dry_run.Declare(app, "Verify the backup");
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Use this if a drill quarantined a good backup, for example because of bad RAM or a\n"
      "broken etcd binary. The backup is verified first, and stays quarantined if it is\n"
      "corrupt or was inconsistent with the other members. The quarantine reason remains in\n"
      "its notes.");
  return [flags](Console& console) { return RunBackupRelease(console, *flags); };
}

}  // namespace warden::cli
