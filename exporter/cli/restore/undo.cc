#include <memory>
#include <set>
#include <string>

#include "exporter/base/interruption.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/cli/restore/kubeadm.h"
#include "exporter/cli/restore/recover.h"
#include "exporter/restore/run/directories.h"
#include "exporter/restore/run/succession.h"
#include "exporter/restore/undo.h"
#include "exporter/setup/target.h"

namespace warden::cli {
namespace {

struct RestoreUndoFlags {
  const CLI::App* app = nullptr;
  KubeadmFlags kubeadm;
  DryRunFlag dry_run;
  FormatFlag format;
  AllMembersFlags all;
  bool yes = false;
  std::string data_dir{restore::kUsualDataDir};
  std::string id;
};

// The restored snapshot's directory, and the installed configuration's backup directories.
std::set<Files::Path> FindBackupDirectories(Console& console, const restore::Journal& journal) {
  std::set<Files::Path> directories = {journal.snapshot.parent_path()};
  const std::string file = setup::FindConfigFile(MachineFiles());
  if (file.empty()) return directories;
  const Result<config::ValidConfig> config = config::Load(file);
  if (!config.ok()) {
    Note(console, "warning: cannot find the backup directory: " + config.error().message());
    return directories;
  }
  for (const config::ClusterConfig& cluster : (*config)->clusters) {
    if (cluster.backup) directories.insert(cluster.backup->directory);
  }
  return directories;
}

// The old data is back by now, so a failure is only a warning. Its effect is a false alert.
void TellBackupsOfUndo(Console& console, const restore::Journal& journal) {
  for (const Files::Path& directory : FindBackupDirectories(console, journal)) {
    const Result<bool> recorded = restore::RecordUndo(
        MachineFiles(), directory, journal.cluster.cluster_id, MachineClock().Now());
    if (!recorded.ok()) {
      Note(console, "warning: cannot record the undo: " + recorded.error().message());
    } else if (*recorded) {
      Note(console, "the undo is recorded in " + directory.string());
    }
  }
  const Remedy adopt("an instance that has no record of the undo reports data loss until you run ",
                     {"backup adopt"}, " there");
  Note(console, adopt.Format(console.printer));
}

int RunRestoreUndo(Console& console, const RestoreUndoFlags& flags) {
  if (flags.all.given()) {
    return flags.all.Run(console,
                         {.format = flags.format.format(), .is_undo = true, .asks = !flags.yes},
                         [&](recover::Options& options) {
                           options.is_preview = flags.dry_run.given();
                           WARDEN_ASSIGN_OR_RETURN(const auto kubeadm, flags.kubeadm.Options());
                           options.timeout = kubeadm.timeout;
                           return Status();
                         });
  }
  const Interruption interruption;
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const SystemClock clock;
  ConsoleProgress progress(console,
                           flags.format.format() == Format::kJson ? console.err : console.out);
  restore::UndoOptions options{
      .id = flags.id, .kubeadm = flags.kubeadm.Options(), .is_preview = flags.dry_run.given()};
  if (flags.app->count("--data-dir") > 0) options.data_dir = flags.data_dir;
  const auto node = machine::MakeNodeProbes({}, kCrictl, clock);
  const auto journal = restore::UndoLastRestore(
      options, *node, {.files = files, .progress = progress, .stop = interruption.token()});
  if (!journal.ok()) return Fail(console, kFailed, journal.error());
  const std::string restore = "restore " + journal->id + " of member " + journal->member;
  const std::string directory = journal->data_dir.string();
  flags.dry_run.Report(console, flags.format.format(),
                       restore + " was undone: " + directory + " has its old data again",
                       "undo " + restore + " in " + directory,
                       {{"id", journal->id}, {"member", journal->member}, {"data_dir", directory}});
  if (!flags.dry_run.given()) {
    TellBackupsOfUndo(console, *journal);
    Note(console,
         "take a backup once the cluster is healthy; until then, \"latest\" may refer to the "
         "undone restore");
  }
  return kSuccess;
}

}  // namespace

Run DeclareRestoreUndo(CLI::App& app) {
  auto flags = std::make_shared<RestoreUndoFlags>();
  flags->app = &app;
  app.add_option("--data-dir", flags->data_dir,
                 "Restored data directory; required if this host has several")
      ->type_name("PATH")
      ->capture_default_str();
  app.add_option("--id", flags->id,
                 "Restore ID, from the journal's file name; default: the last restore")
      ->type_name("ID");
  flags->kubeadm.DeclareForUndo(app);
  flags->all.Declare(app, {"--data-dir", "--id"});
  app.add_flag("--yes", flags->yes, "Skip the confirmation prompt for --all-members");
  flags->dry_run.Declare(app, "Find the restore that would be undone");
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Rolls back the last `restore run`. Stop etcd first. The restored data is kept as\n"
      "DIR.restore-ID. To roll back `recover`, use `recover --undo`.");
  return [flags](Console& console) { return RunRestoreUndo(console, *flags); };
}

}  // namespace warden::cli
