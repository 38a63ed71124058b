#include <fmt/core.h>
#include <CLI/Config.hpp>
#include <CLI/Error.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/examples.h"
#include "exporter/cli/help_text.h"
#include "exporter/cli/output/activity_line.h"
#include "exporter/cli/output/command_printer.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/spelling.h"
#include "exporter/cli/suggestions.h"

namespace warden::cli {
namespace {

constexpr std::string_view kSetUp = "Setup commands";
constexpr std::string_view kMonitor = "Monitoring commands";
constexpr std::string_view kBackups = "Backup commands";
constexpr std::string_view kRestore = "Recovery commands";
constexpr std::string_view kRepair = "Maintenance commands";
constexpr std::string_view kManual = "Manual restore commands (`recover` runs these steps for you)";
constexpr std::string_view kFiles = "Snapshot file commands";
constexpr std::string_view kEtcdctl = "etcdctl-compatible commands";
constexpr std::string_view kOther = "Other commands";

constexpr std::array<Command, 72> kCommands = {{
    {kSetUp, "init", "Generate the configuration and systemd unit", DeclareInit},
    {kSetUp, "prepare-chart", "Generate the keys, Secrets and values for Helm",
     DeclarePrepareChart},
    {kSetUp, "serve", "Run the exporter and scheduled backups", DeclareServe},
    {kSetUp, "doctor", "Check the installation and explain any problems", DeclareDoctor},
    {kSetUp, "check-config", "Validate or print the configuration", DeclareCheckConfig},
    {kSetUp, "rules", "Generate the Prometheus rules with your overrides", DeclareRules},
    {kMonitor, "status", "Show health, leader, database size and backups", DeclareStatus},
    {kMonitor, "ping", "Check that the local daemon accepts connections", DeclarePing},
    {kBackups, "backup list", "List backups", DeclareBackupList},
    {kBackups, "backup take", "Take a backup now", DeclareBackupTake},
    {kBackups, "backup show", "Show the details of a backup", DeclareBackupShow},
    {kBackups, "backup verify", "Check the integrity of backups and the archive",
     DeclareBackupVerify},
    {kBackups, "backup ranges", "Show the point-in-time recovery window and its gaps",
     DeclareBackupRanges},
    {kBackups, "backup pin", "Protect a backup from retention", DeclareBackupPin},
    {kBackups, "backup unpin", "Remove a backup's pin", DeclareBackupUnpin},
    {kBackups, "backup release", "Release a backup from quarantine", DeclareBackupRelease},
    {kBackups, "backup prune", "Delete backups according to the retention policy",
     DeclareBackupPrune},
    {kBackups, "backup delete", "Delete one backup and show where its data remains",
     DeclareBackupDelete},
    {kBackups, "backup copy", "Upload backups to their destinations", DeclareBackupCopy},
    {kBackups, "backup fetch", "Download a backup from a destination", DeclareBackupFetch},
    {kBackups, "backup rebuild", "Rebuild the local index of a destination", DeclareBackupRebuild},
    {kBackups, "backup assemble", "Create a backup of an earlier point in time from the archive",
     DeclareBackupAssemble},
    {kBackups, "backup adopt", "Resume backups after the cluster ID changes", DeclareBackupAdopt},
    {kBackups, "files list", "List the backups of the control plane's files", DeclareFilesList},
    {kBackups, "files seal", "Encrypt the control plane's files for backup", DeclareFilesSeal},
    {kBackups, "drill", "Test a restore without touching the cluster", DeclareDrill},
    {kRestore, "recover", "Repair or restore the cluster", DeclareRecover},
    {kRestore, "files extract", "Restore the PKI, encryption keys and manifests",
     DeclareFilesExtract},
    {kRestore, "keys history", "Show when keys were created, changed and deleted",
     DeclareKeysHistory},
    {kRestore, "keys show", "Print a key or Kubernetes object at any point in time",
     DeclareKeysShow},
    {kRestore, "keys export", "Export past Kubernetes objects for `kubectl apply`",
     DeclareKeysExport},
    {kRestore, "keys diff", "Show what changed between two points in time", DeclareKeysDiff},
    {kRestore, "keys top", "Show which keys get the most writes or use the most space",
     DeclareKeysTop},
    {kRestore, "keys restore", "Restore deleted or changed keys into a running cluster",
     DeclareKeysRestore},
    {kRestore, "keys undo", "Undo `keys restore`", DeclareKeysUndo},
    {kRepair, "maintenance start", "Prepare a member for a reboot or upgrade, without alerts",
     DeclareMaintenanceStart},
    {kRepair, "maintenance end", "End a member's maintenance once it has caught up",
     DeclareMaintenanceEnd},
    {kRepair, "defragment", "Reclaim space, one member at a time, and clear NOSPACE",
     DeclareDefragment},
    {kRepair, "member replace", "Replace a member with lost, corrupt or inconsistent data",
     DeclareMemberReplace},
    {kRepair, "member remove", "Remove a member after checking quorum and fault tolerance",
     DeclareMemberRemove},
    {kRepair, "member add", "Add a learner and print its etcd settings", DeclareMemberAdd},
    {kRepair, "member promote", "Promote a learner once it has caught up", DeclareMemberPromote},
    {kRepair, "member update", "Change a member's peer URLs", DeclareMemberUpdate},
    {kRepair, "move-leader", "Transfer leadership to another voting member", DeclareMoveLeader},
    {kManual, "restore plan", "Write a restore plan for all members", DeclareRestorePlan},
    {kManual, "restore run", "Restore one member from a plan, keeping its old data",
     DeclareRestoreRun},
    {kManual, "restore check", "Verify a restored cluster against its plan", DeclareRestoreCheck},
    {kManual, "restore undo", "Roll a member back to its old data directory", DeclareRestoreUndo},
    {kFiles, "snapshot save", "Save a verified snapshot to a file", DeclareSnapshotSave},
    {kFiles, "snapshot status", "Show a snapshot's hash, revision and contents",
     DeclareSnapshotStatus},
    {kFiles, "snapshot restore", "Create a data directory from a snapshot", DeclareSnapshotRestore},
    {kFiles, "snapshot salvage", "Create a snapshot from a damaged data directory",
     DeclareSnapshotSalvage},
    {kFiles, "snapshot verify", "Check the integrity of snapshot files", DeclareSnapshotVerify},
    {kFiles, "snapshot keys", "List the keys in a snapshot", DeclareSnapshotKeys},
    {kFiles, "snapshot get", "Print a key's value from a snapshot", DeclareSnapshotGet},
    {kFiles, "snapshot diff", "Compare the keys in two snapshots", DeclareSnapshotDiff},
    {kEtcdctl, "member list", "List members", DeclareMemberList},
    {kEtcdctl, "endpoint status", "Print the status of each endpoint", DeclareEndpointStatus},
    {kEtcdctl, "endpoint health", "Test each endpoint with a linearizable read",
     DeclareEndpointHealth},
    {kEtcdctl, "endpoint hashkv", "Print the keyspace hash of each endpoint",
     DeclareEndpointHashKv},
    {kEtcdctl, "alarm list", "List active alarms", DeclareAlarmList},
    {kEtcdctl, "defrag", "Like `defragment`, even if there is little to reclaim", DeclareDefrag},
    {kOther, "help", "Read or search the manual and runbooks", DeclareHelp},
    {kOther, "completion", "Print a shell completion script", DeclareCompletion},
    {kOther, "version", "Print version information", DeclareVersion},
    {"", "members", "List the members, as `member list -w table` does", DeclareMembers},
    {"", "health", "Test each endpoint, as `endpoint health -w table` does", DeclareHealth},
    {"", "complete-words", "Print suggestions for the scripts of `completion`",
     DeclareCompleteWords},
    {"", "remote-agent", "Run the steps of `recover` on this machine", DeclareRemoteAgent},
    {"", "watch-credentials", "Restart the systemd service when its certificates are renewed",
     DeclareWatchCredentials},
    {"", "install-node-tools", "Copy the recovery tools from the image to the node",
     DeclareInstallNodeTools},
    {"", "man-commands", "Print the commands as a part of the manual page", DeclareManCommands},
}};

struct CommandGroup {
  const char* name;
  const char* summary;
  const char* see_also;
};
constexpr std::array<CommandGroup, 9> kGroups = {{
    {"backup", "Take, list and verify backups",
     "To restore a backup, use `etcd-warden recover`.\n"
     "To see recent jobs and failures, use `etcd-warden status --verbose`.\n"
     "To list the keys in one, use `etcd-warden snapshot keys BACKUP-ID`."},
    {"files", "Back up and restore the control plane's files",
     "To enable these backups, see `etcd-warden help control-plane-files`."},
    {"keys", "Browse key history and sizes, and restore deleted keys",
     "To list the keys in a backup, use `etcd-warden snapshot keys BACKUP-ID`.\n"
     "To roll back the whole cluster, use `etcd-warden recover --at-time TIME`."},
    {"maintenance", "Reboot or upgrade a member without alerts",
     "For rolling reboots and upgrades, see `etcd-warden help planned-maintenance`."},
    {"member", "List, add, remove or replace members",
     "To transfer leadership, use `etcd-warden move-leader MEMBER`.\n"
     "If the cluster has lost quorum, use `etcd-warden recover`."},
    {"restore", "Restore a cluster manually, one member at a time",
     "In most cases, use `etcd-warden recover`, which runs these steps on all members.\n"
     "To restore only some keys, use `etcd-warden keys restore`."},
    {"snapshot", "Save and inspect snapshot files",
     "For backups with retention and off-site copies, use `etcd-warden backup take`."},
    {"endpoint", "Query endpoints with etcdctl-compatible output",
     "For a diagnosis, use `etcd-warden status`."},
    {"alarm", "List alarms with etcdctl-compatible output",
     "To clear the NOSPACE alarm, use `etcd-warden defragment`."},
}};

// Fits a terminal of 80 by 24 characters.
constexpr const char* kShortHelp = R"(Monitoring, backup and disaster recovery for etcd.

Usage: etcd-warden COMMAND [OPTIONS]

Set up
  init         Generate the configuration and systemd unit
  serve        Run the exporter and scheduled backups
  doctor       Check the installation and certificates
Operate
  status       Show health, leader, database size and backups
  backup       Take, list and verify backups
  drill        Test a restore without touching the cluster
  maintenance  Reboot or upgrade a member without alerts
  defragment   Reclaim space and clear NOSPACE
  member       List, add, remove or replace members
Recover
  recover      Repair or restore the cluster (start here)
  keys         Browse key history and sizes, and restore deleted keys

Examples and options:  etcd-warden COMMAND --help
All commands:          etcd-warden help --all
Search the manual:     etcd-warden help WORD  (or paste an etcd error)
)";

constexpr const char* kFullHelpEnd = R"(
Options:
  -h,--help         Show help for a command
  --version         Print version information

Without connection options, commands use the ETCDCTL_* variables, the file in $ETCD_WARDEN_CONFIG,
/etc/etcd-warden/etcd-warden.yaml or the local etcd, in that order.

Exit codes: 0 success, 1 failed or unhealthy, 2 invalid usage or configuration, 3 warnings (doctor).
)";

// The value of an unknown flag can be a password, so it is never repeated.
std::string DescribeUnknown(const std::vector<std::string>& unknown, bool wants_command) {
  std::vector<std::string> shown;
  bool can_be_value = false;
  for (const std::string& word : unknown) {
    const bool is_flag = word.starts_with('-');
    if (!is_flag && !can_be_value && wants_command) return "unknown command: " + word;
    const std::size_t name_end = word.starts_with("--") ? word.find('=') : 2;
    if (is_flag || !can_be_value) shown.push_back(is_flag ? word.substr(0, name_end) : word);
    can_be_value = is_flag && name_end >= word.size();
  }
  if (wants_command) return "a command must follow " + Join(shown, " ");
  return (shown.size() == 1 ? "The following argument was not expected: "
                            : "The following arguments were not expected: ") +
         Join(shown, " ");
}

// The other commands are quick, imitate etcdctl, or run until they are stopped.
bool ShowsActivity(const Command& command) {
  constexpr std::array kTasks = {kBackups, kRestore, kRepair, kManual, kFiles};
  return std::ranges::count(kTasks, command.task) > 0 && command.declare != DeclareFilesSeal &&
         GetVariable("TERM") != "dumb";
}

const CLI::App& FindChosenCommand(const CLI::App& root) {
  const CLI::App* chosen = &root;
  while (!chosen->get_subcommands().empty()) chosen = chosen->get_subcommands().front();
  return *chosen;
}

bool IsGroup(const CLI::App& app) {
  return !app.get_subcommands([](const CLI::App*) { return true; }).empty();
}

// The word after an unknown command. In `get backup`, the parser has taken it for a command.
std::string FindSecondWord(const CLI::App& root) {
  if (!root.get_subcommands().empty()) return root.get_subcommands().front()->get_name();
  const std::vector<std::string> skipped = root.remaining(false);
  return skipped.size() > 1 ? skipped[1] : "";
}

bool NamesOutputFile(const std::string& word) {
  return !word.starts_with('-') || word == "-o" || word.starts_with("--out") || word == "--file";
}

// In `offsite status`, the parser skips the unknown command and takes its verb for one.
bool HasUnknownCommand(const CLI::App& group) {
  const std::vector<std::string> skipped = group.remaining(false);
  return !skipped.empty() && !skipped.front().starts_with('-');
}

std::string SuggestForUnknown(const CLI::App& chosen, const std::vector<std::string>& unknown) {
  for (const std::string& word : unknown) {
    const bool is_flag = word.starts_with('-');
    if (!is_flag && !IsGroup(chosen)) continue;
    std::string hint = is_flag ? SuggestForFlag(chosen, word.substr(0, word.find('=')))
                               : SuggestForCommand(chosen, word);
    if (!hint.empty()) return hint;
  }
  return "";
}

}  // namespace

std::string ListAllCommands() {
  std::string text = "Usage: etcd-warden COMMAND [OPTIONS]\n";
  std::string_view task;
  for (const Command& command : kCommands) {
    if (command.task.empty()) continue;
    if (std::exchange(task, command.task) != command.task) text += fmt::format("\n{}:\n", task);
    text += fmt::format("  {:18}{}\n", command.name, command.summary);
  }
  return text + kFullHelpEnd;
}

Program::Program() : root_("", "etcd-warden") {
  root_.formatter(std::make_shared<HelpText>(kShortHelp));
  root_.require_subcommand(1);
  root_.set_version_flag("--version", VersionText, "Print version information");
  for (const CommandGroup& group : kGroups) {
    root_.add_subcommand(group.name, group.summary)->require_subcommand(1);
  }
  for (const Command& command : kCommands) {
    const std::vector<std::string_view> words = Split(command.name, ' ');
    CLI::App* parent = words.size() == 1 ? &root_ : root_.get_subcommand(std::string(words[0]));
    CLI::App* app = parent->add_subcommand(std::string(words.back()), std::string(command.summary));
    if (command.task.empty()) app->group("");
    runs_.emplace_back(app, command.declare(*app));
  }
  // Last, because new commands inherit the footer.
  for (const CommandGroup& group : kGroups)
    root_.get_subcommand(group.name)->footer(group.see_also);
}

void Program::Parse(std::vector<std::string> words) {
  Result<CommandLine> line =
      Normalize(root_, std::move(words), SystemClock().Now(), config::TimeZone::OfUser());
  if (!line.ok()) throw CLI::ValidationError(FormatError(line.error()));
  notes_ = line->notes;
  std::ranges::reverse(line->words);  // as CLI11 wants them
  root_.parse(std::move(line->words));
}

Status Program::Complaint(const std::string& words) const {
  const std::vector<std::string> unknown = root_.remaining(true);
  const std::vector<std::string> skipped = root_.remaining(false);
  const bool is_unknown_command = HasUnknownCommand(root_);
  const CLI::App* chosen = is_unknown_command ? &root_ : &FindChosenCommand(root_);
  const bool is_group = IsGroup(*chosen);
  if (is_group && !unknown.empty()) {
    if (const std::string second = is_unknown_command ? FindSecondWord(root_) : "";
        !second.empty()) {
      if (std::string hint = SuggestForWords(root_, skipped.front(), second); !hint.empty())
        return {Code::kInvalidArgument, "unknown command: " + skipped.front(), std::move(hint)};
    }
    const std::string typed = (chosen == &root_ ? "" : chosen->get_name() + " ") + unknown.front();
    if (std::string advice = AdviseOnTask(typed); !advice.empty())
      return {Code::kInvalidArgument, "unknown command: " + typed, std::move(advice)};
  }
  std::string complaint = words;
  if (!unknown.empty() && (is_group || words.find(unknown.front()) != std::string::npos)) {
    complaint = DescribeUnknown(unknown, is_group);
    if (is_group && chosen != &root_ && !unknown.front().starts_with('-'))
      complaint = fmt::format("`{}` has no subcommand {}", chosen->get_name(), unknown.front());
    if (chosen->get_name() == "fetch" && NamesOutputFile(unknown.front())) {
      return {Code::kInvalidArgument, complaint,
              "a backup is downloaded into the backup directory; `etcd-warden backup show "
              "BACKUP-ID` prints the path of its file"};
    }
    if (std::string hint = SuggestForUnknown(*chosen, unknown); !hint.empty())
      return {Code::kInvalidArgument, complaint, std::move(hint)};
  }
  if (is_group && chosen->get_name() == "restore") {
    return {Code::kInvalidArgument, complaint,
            "use `etcd-warden keys restore KEY` for deleted keys, and "
            "`etcd-warden recover` for the whole cluster"};
  }
  // CLI11 carries only text. Its own errors have one line; FormatError adds a second for a remedy.
  if (complaint.find('\n') != std::string::npos) return {Code::kInvalidArgument, complaint};
  // etcdctl's --prefix takes no value, and follows the key.
  if (complaint.starts_with("--prefix: ") && complaint.ends_with(" missing")) {
    return {Code::kInvalidArgument, "--prefix needs a value",
            "put the prefix after the flag, as in --prefix /app/"};
  }
  const std::string examples = ExamplesOf(*chosen);
  if (!examples.empty() && complaint.ends_with(" is required")) {
    return {Code::kInvalidArgument, complaint,
            fmt::format("for example, `{}`", Trim(Split(examples, '\n').front()))};
  }
  if (chosen->get_name() == "list" && chosen->get_parent()->get_name() == "backup" &&
      !unknown.empty() && !unknown.front().starts_with('-')) {
    return {Code::kInvalidArgument, complaint,
            "to list the keys in a backup, use `etcd-warden snapshot keys BACKUP-ID`"};
  }
  if (chosen == &root_)
    return {Code::kInvalidArgument, complaint, "`etcd-warden help --all` lists all commands"};
  return {Code::kInvalidArgument, complaint,
          is_group ? fmt::format("`etcd-warden {} --help` lists its commands", chosen->get_name())
                   : "run the command with --help for its flags"};
}

int Program::RunChosen(Console& console) {
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    const auto& [app, run] = runs_[i];
    if (!app->parsed()) continue;
    ChooseLayout(console, app);
    console.printer = MakeCommandPrinter(root_, *app);
    for (const std::string& note : notes_) Note(console, note);
    if (console.activity != nullptr && console.is_screen() && ShowsActivity(kCommands.at(i))) {
      console.activity->Start();
    }
    return run(console);
  }
  return kUsage;
}

int RunProgram(Console& console, int argc, char** argv) {
  Program program;
  try {
    program.Parse({argv + 1, argv + argc});
  } catch (const CLI::ParseError& error) {
    ChooseLayout(console, nullptr);
    const CLI::App& chosen = FindChosenCommand(program.app());
    const bool is_unknown =
        HasUnknownCommand(program.app()) || (IsGroup(chosen) && HasUnknownCommand(chosen));
    // Help and the like are "errors" of code 0. An unknown command has no help.
    if (error.get_exit_code() == 0 && !is_unknown) {
      std::ostringstream help;
      program.app().exit(error, help, console.err);
      PrintHelp(console, help.str());
      return kSuccess;
    }
    // This still exits as a usage error, so that a script with an empty variable fails.
    if (IsGroup(chosen) && program.app().remaining(true).empty() &&
        error.get_exit_code() == static_cast<int>(CLI::ExitCodes::RequiredError)) {
      console.err << program.app().help();
      return kUsage;
    }
    return Fail(console, kUsage, program.Complaint(error.what()));
  }
  const int code = program.RunChosen(console);
  console.out.flush();
  if (!console.out.fail() && !console.verbatim().flush().fail() &&
      !console.bytes().flush().fail()) {
    return code;
  }
  console.err << "etcd-warden: cannot write to standard output\n";
  return kFailed;
}

}  // namespace warden::cli
