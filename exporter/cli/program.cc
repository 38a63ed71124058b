#include <CLI/Config.hpp>
#include <CLI/Error.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "exporter/cli/command.h"
#include "exporter/cli/help_text.h"

namespace warden::cli {
namespace {

constexpr std::array<Command, 46> kCommands = {{
    {"serve", "Run the daemon: exporter, scheduled backups and backups for alerts", DeclareServe},
    {"check-config", "Check a configuration file and every file that it names", DeclareCheckConfig},
    {"doctor", "Find faults and gaps, from endpoints to destinations, and print what to do",
     DeclareDoctor},
    {"members", "List the members of a cluster", DeclareMembers},
    {"status", "Ask every member for its status and mark faulty members", DeclareStatus},
    {"health", "Test each endpoint with a linearizable read", DeclareHealth},
    {"defragment",
     "Give free space of the database back, one member at a time, and end the alarm NOSPACE",
     DeclareDefragment},
    {"member replace",
     "Replace a member whose data is lost, damaged or different, while the others work",
     DeclareMemberReplace},
    {"member remove", "Remove a member for good, if the cluster stays as safe as it is",
     DeclareMemberRemove},
    {"member add", "Add a learner, and print the settings for its machine", DeclareMemberAdd},
    {"member promote", "Give a learner its vote as soon as it has all data", DeclareMemberPromote},
    {"member update", "Tell the cluster the new peer URL of a member", DeclareMemberUpdate},
    {"move-leader", "Give the leadership to another voter", DeclareMoveLeader},
    {"keys restore", "Bring deleted keys back into a living cluster, from a backup",
     DeclareKeysRestore},
    {"keys undo", "Take a restore of keys back", DeclareKeysUndo},
    {"snapshot save", "Save a snapshot and prove it: its bytes, its records, and by the voters",
     DeclareSnapshotSave},
    {"snapshot verify", "Verify snapshot files: digest, pages and records", DeclareSnapshotVerify},
    {"snapshot status",
     "Show the contents of a snapshot, and the values that etcd's own tools print",
     DeclareSnapshotStatus},
    {"snapshot keys", "List the keys in a snapshot", DeclareSnapshotKeys},
    {"snapshot get", "Print the value of a key in a snapshot", DeclareSnapshotGet},
    {"snapshot diff", "Compare the keys of two snapshots", DeclareSnapshotDiff},
    {"backup list", "List the backups in the catalogue", DeclareBackupList},
    {"backup take", "Take a backup now", DeclareBackupTake},
    {"backup show", "Show everything that is known about a backup", DeclareBackupShow},
    {"backup verify", "Verify the backups and the continuous archive", DeclareBackupVerify},
    {"backup pin", "Keep a backup, so that retention does not delete it", DeclareBackupPin},
    {"backup unpin", "Let retention delete a pinned backup again", DeclareBackupUnpin},
    {"backup release", "Take a backup out of quarantine", DeclareBackupRelease},
    {"backup adopt", "Let the backups of a restored cluster continue in the same directory",
     DeclareBackupAdopt},
    {"backup prune", "Delete the backups that retention does not keep, or list them",
     DeclareBackupPrune},
    {"backup ranges", "List the times and revisions that can be restored, and the gaps",
     DeclareBackupRanges},
    {"backup assemble", "Make a backup of an earlier moment with the continuous archive",
     DeclareBackupAssemble},
    {"backup copy", "Copy backups to their destinations", DeclareBackupCopy},
    {"backup fetch", "Fetch a backup from a destination", DeclareBackupFetch},
    {"backup rebuild", "Ask a destination for its copies and record them", DeclareBackupRebuild},
    {"restore plan", "Plan the restore of a cluster: snapshot, members, risks and steps",
     DeclareRestorePlan},
    {"restore run", "Restore one member by a plan, and keep its old data", DeclareRestoreRun},
    {"restore undo", "Undo a restore: put the old data directory back", DeclareRestoreUndo},
    {"restore check", "Compare a restored cluster with its plan after its start",
     DeclareRestoreCheck},
    {"drill", "Rehearse a restore: start a real etcd on a backup and compare both", DeclareDrill},
    {"help", "Print a page of the manual, the runbook of an alert, or the flags of a command",
     DeclareHelp},
    {"ping", "Check that the daemon on this machine accepts connections", DeclarePing},
    {"completion", "Print a script that completes commands, flags and files in a shell",
     DeclareCompletion},
    {"complete-words", "Print suggestions for the scripts of `completion`", DeclareCompleteWords},
    {"man-commands", "Print the commands as a part of the manual page", DeclareManCommands},
    {"version", "Print the version of this program", DeclareVersion},
}};

constexpr const char* kDescription =
    "etcd-warden: a Prometheus exporter and backup sidecar for etcd.\n"
    "\n"
    "Show the status of a cluster, with the flags of etcdctl:\n"
    "  etcd-warden status --endpoints https://10.0.0.11:2379 --cacert ca.crt --cert c.crt --key "
    "c.key\n"
    "Find faults, and print the configuration for Prometheus and Alertmanager:\n"
    "  etcd-warden doctor --config.file etcd-warden.yaml\n"
    "Run the daemon that Prometheus scrapes and Alertmanager triggers:\n"
    "  etcd-warden serve --config.file etcd-warden.yaml\n"
    "\n"
    "Exit codes: 0 success; 1 the operation failed, or something is unhealthy; 2 wrong usage or\n"
    "configuration; 3 (doctor) only warnings.\n";

// Whether any command has an option of that name with a value.
bool TakesValueAnywhere(const CLI::App& app, const std::string& name) {
  const CLI::Option* option = app.get_option_no_throw(name);
  if (option != nullptr && option->get_items_expected_max() > 0) return true;
  const auto commands = app.get_subcommands([](const CLI::App*) { return true; });
  return std::ranges::any_of(commands,
                             [&](const CLI::App* each) { return TakesValueAnywhere(*each, name); });
}

// With etcdctl people write flags before the command, too: they go behind it, where they belong.
std::vector<std::string> WithCommandFirst(const CLI::App& root, std::vector<std::string> words) {
  std::vector<std::string> commands;
  std::vector<std::string> flags;
  const CLI::App* app = &root;
  std::size_t next = 0;
  for (; next < words.size(); ++next) {
    const std::string& word = words[next];
    if (word == "--" || root.get_option_no_throw(word) != nullptr) break;
    if (word.starts_with('-')) {
      flags.push_back(word);
      const bool has_value = next + 1 < words.size() && TakesValueAnywhere(root, word);
      if (has_value) flags.push_back(words[++next]);
      continue;
    }
    const auto below = app->get_subcommands([&](const CLI::App* each) {  // of that name
      return each->get_name() == word;
    });
    if (below.empty()) break;
    commands.push_back(word);
    app = below.front();
  }
  if (commands.empty()) return words;
  words.erase(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(next));
  words.insert(words.begin(), flags.begin(), flags.end());
  words.insert(words.begin(), commands.begin(), commands.end());
  return words;
}

}  // namespace

Program::Program() : root_(kDescription, "etcd-warden") {
  root_.formatter(std::make_shared<HelpText>());
  root_.require_subcommand(1);
  root_.set_version_flag("--version", VersionText, "Print the version of this program and exit");
  std::map<std::string, CLI::App*> groups;
  for (const Command& command : kCommands) {
    CLI::App* parent = &root_;
    std::string name(command.name);
    if (const std::size_t blank = name.find(' '); blank != std::string::npos) {
      const std::string group = name.substr(0, blank);
      name = name.substr(blank + 1);
      CLI::App*& app = groups[group];
      if (app == nullptr) {
        const std::string plural = group.ends_with('s') ? group : group + "s";
        app = root_.add_subcommand(group, "Commands on " + plural)->require_subcommand(1);
      }
      parent = app;
    }
    CLI::App* app = parent->add_subcommand(name, std::string(command.summary));
    runs_.emplace_back(app, command.declare(*app));
  }
}

void Program::Parse(std::vector<std::string> words) {
  words = WithCommandFirst(root_, std::move(words));
  std::ranges::reverse(words);  // as CLI11 wants them
  root_.parse(std::move(words));
}

std::string Program::Complaint(const std::string& words) const {
  const CLI::App* chosen = &root_;
  while (!chosen->get_subcommands().empty()) chosen = chosen->get_subcommands().front();
  const bool is_group = !chosen->get_subcommands([](const CLI::App*) { return true; }).empty();
  const std::vector<std::string> unknown = root_.remaining(true);
  const std::string complaint =
      is_group && !unknown.empty() ? "unknown command: " + unknown.front() : words;
  return complaint + "; run the command with --help for its flags";
}

int Program::RunChosen(Console& console) {
  for (const auto& [app, run] : runs_) {
    if (app->parsed()) return run(console);
  }
  return kUsage;
}

int RunProgram(Console& console, int argc, char** argv) {
  Program program;
  try {
    program.Parse({argv + 1, argv + argc});
  } catch (const CLI::ParseError& error) {
    // Help and the like are "errors" of code 0.
    if (error.get_exit_code() == 0) return program.app().exit(error, console.out, console.err);
    console.err << "etcd-warden: " << program.Complaint(error.what()) << "\n";
    return kUsage;
  }
  const int code = program.RunChosen(console);
  console.out.flush();
  if (!console.out.fail() && !console.bytes().flush().fail()) return code;
  console.err << "etcd-warden: cannot write to standard output\n";
  return kFailed;
}

}  // namespace warden::cli
