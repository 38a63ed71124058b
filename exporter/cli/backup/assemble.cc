#include <memory>
#include <string>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/locate_archived.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

struct BackupAssembleFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  MomentFlags moment;
  std::string id = "latest";
  std::string from;
  IdentityFlag identity;
  bool accepts_unproven = false;
  FormatFlag format;
};

int RunBackupAssemble(Console& console, const BackupAssembleFlags& flags) {
  if (const Status valid = flags.moment.Check(); !valid.ok()) return Fail(console, kUsage, valid);
  if (!flags.moment.target().given()) {
    return Fail(console, kUsage,
                {Code::kInvalidArgument, "--at-time or --at-revision is required"});
  }
  if (const Status valid = recovery_point::CheckNamesBackup(flags.id); !valid.ok())
    return Fail(console, kUsage, valid);
  const Interruption interruption;
  CommandEnv command(console, "");
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const recovery_point::Request request{.source = flags.id,
                                        .target = flags.moment.target(),
                                        .cluster = target->cluster,
                                        .destination = flags.from,
                                        .fetch = flags.identity.ForFetch(flags.accepts_unproven),
                                        .needs_certainty = true,
                                        .source_flag = ""};
  if (flags.dry_run.given()) {
    const auto state = PreviewState(request, command.env(interruption.token()));
    if (!state.ok()) return Fail(console, kFailed, state.error());
    flags.dry_run.Report(console, flags.format.format(), "", "make a backup of " + *state,
                         {{"state", *state}});
    return kSuccess;
  }
  const Result<backup::Manifest> backup =
      recovery_point::Assemble(request, command.env(interruption.token()));
  if (!backup.ok()) return Fail(console, kFailed, backup.error().WithContext("assemble a backup"));
  const std::string revision = std::to_string(backup->revision.value_or(0));
  Print(console, flags.format.format(), {"ID", "REVISION", "TIME", "SIZE"},
        {{backup->id, revision, FormatTime(backup->created), FormatBytes(backup->size_bytes)}},
        {{"id", backup->id},
         {"revision", backup->revision.value_or(0)},
         {"time", FormatTime(backup->created)},
         {"size_bytes", backup->size_bytes}});
  return kSuccess;
}

}  // namespace

Run DeclareBackupAssemble(CLI::App& app) {
  auto flags = std::make_shared<BackupAssembleFlags>();
  app.add_option("id", flags->id, "A backup on the wanted timeline, if there are several")
      ->type_name("ID");
  flags->moment.Declare(app, "Assemble");
  flags->target.Declare(app);
  app.add_option("--destination", flags->from,
                 std::string("Fetch missing files from this destination") + kDestinationHelp)
      ->type_name(kDestinationType);
  DeclareKeyFile(app);
  flags->target.KeepSnapshots();
  app.add_flag("--unproven", flags->accepts_unproven,
               "With --destination: accept files that cannot be authenticated");
  flags->identity.Declare(app);
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "Find the state");
  app.footer(
      "Builds a backup of a past state from an earlier backup and the archive. The result is\n"
      "an ordinary backup and is kept for 7 days. To restore the cluster to a point in time,\n"
      "use `recover --at-time` instead.");
  return [flags](Console& console) { return RunBackupAssemble(console, *flags); };
}

}  // namespace warden::cli
