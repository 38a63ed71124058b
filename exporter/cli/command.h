// The command line as a table: one entry and one file per command.
#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/cli/output/console.h"

namespace warden::cli {

using Run = std::function<int(Console&)>;

struct Command {
  std::string_view task;  // heads its group in the help; empty: the help does not list it
  std::string_view name;  // "snapshot save": the words that choose it
  std::string_view summary;
  // Declares its flags and arguments on `app`; the result runs once they are parsed.
  Run (*declare)(CLI::App& app);
};

Run DeclareAlarmList(CLI::App& app);
Run DeclareBackupAdopt(CLI::App& app);
Run DeclareBackupAssemble(CLI::App& app);
Run DeclareBackupCopy(CLI::App& app);
Run DeclareBackupDelete(CLI::App& app);
Run DeclareBackupFetch(CLI::App& app);
Run DeclareBackupList(CLI::App& app);
Run DeclareBackupPin(CLI::App& app);
Run DeclareBackupPrune(CLI::App& app);
Run DeclareBackupRanges(CLI::App& app);
Run DeclareBackupRebuild(CLI::App& app);
Run DeclareBackupRelease(CLI::App& app);
Run DeclareBackupShow(CLI::App& app);
Run DeclareBackupTake(CLI::App& app);
Run DeclareBackupUnpin(CLI::App& app);
Run DeclareBackupVerify(CLI::App& app);
Run DeclareCheckConfig(CLI::App& app);
Run DeclareCompleteWords(CLI::App& app);
Run DeclareCompletion(CLI::App& app);
Run DeclareDefrag(CLI::App& app);
Run DeclareDefragment(CLI::App& app);
Run DeclareDoctor(CLI::App& app);
Run DeclareDrill(CLI::App& app);
Run DeclareEndpointHashKv(CLI::App& app);
Run DeclareEndpointHealth(CLI::App& app);
Run DeclareEndpointStatus(CLI::App& app);
Run DeclareFilesExtract(CLI::App& app);
Run DeclareFilesList(CLI::App& app);
Run DeclareFilesSeal(CLI::App& app);
Run DeclareHealth(CLI::App& app);
Run DeclareHelp(CLI::App& app);
Run DeclareInit(CLI::App& app);
Run DeclareInstallNodeTools(CLI::App& app);
Run DeclareKeysDiff(CLI::App& app);
Run DeclareKeysExport(CLI::App& app);
Run DeclareKeysHistory(CLI::App& app);
Run DeclareKeysRestore(CLI::App& app);
Run DeclareKeysShow(CLI::App& app);
Run DeclareKeysTop(CLI::App& app);
Run DeclareKeysUndo(CLI::App& app);
Run DeclareMaintenanceEnd(CLI::App& app);
Run DeclareMaintenanceStart(CLI::App& app);
Run DeclareManCommands(CLI::App& app);
Run DeclareMemberAdd(CLI::App& app);
Run DeclareMemberList(CLI::App& app);
Run DeclareMemberPromote(CLI::App& app);
Run DeclareMemberRemove(CLI::App& app);
Run DeclareMemberReplace(CLI::App& app);
Run DeclareMemberUpdate(CLI::App& app);
Run DeclareMembers(CLI::App& app);
Run DeclareMoveLeader(CLI::App& app);
Run DeclarePing(CLI::App& app);
Run DeclarePrepareChart(CLI::App& app);
Run DeclareRecover(CLI::App& app);
Run DeclareRemoteAgent(CLI::App& app);
Run DeclareRestoreCheck(CLI::App& app);
Run DeclareRestorePlan(CLI::App& app);
Run DeclareRestoreRun(CLI::App& app);
Run DeclareRestoreUndo(CLI::App& app);
Run DeclareRules(CLI::App& app);
Run DeclareServe(CLI::App& app);
Run DeclareSnapshotDiff(CLI::App& app);
Run DeclareSnapshotGet(CLI::App& app);
Run DeclareSnapshotKeys(CLI::App& app);
Run DeclareSnapshotRestore(CLI::App& app);
Run DeclareSnapshotSalvage(CLI::App& app);
Run DeclareSnapshotSave(CLI::App& app);
Run DeclareSnapshotStatus(CLI::App& app);
Run DeclareSnapshotVerify(CLI::App& app);
Run DeclareStatus(CLI::App& app);
Run DeclareVersion(CLI::App& app);
Run DeclareWatchCredentials(CLI::App& app);

// The output of `help --all`.
std::string ListAllCommands();
// The output of `version`, without the last line break.
std::string VersionText();
// The version and the commit.
std::string ProgramIdentity();

// The table, ready to parse arguments.
class Program {
 public:
  Program();
  CLI::App& app() { return root_; }
  // Parses what follows the program's name. CLI11 throws; RunProgram catches.
  void Parse(std::vector<std::string> words);
  // What was wrong with the arguments, given CLI11's own words for it: an unknown command is named.
  Status Complaint(const std::string& words) const;
  // Runs the command that the parsed arguments chose; returns the exit code.
  int RunChosen(Console& console);

 private:
  CLI::App root_;
  std::vector<std::pair<CLI::App*, Run>> runs_;
  std::vector<std::string> notes_;  // about the parsed arguments
};

}  // namespace warden::cli
