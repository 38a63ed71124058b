#include "exporter/cli/output/command_printer.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/config/destinations.h"
#include "exporter/setup/destination.h"
#include "exporter/setup/target.h"

namespace warden::cli {
namespace {

// The workload is the last positional argument, and replaces --remote, which means ssh.
void InsertWorkload(const std::string& workload, std::vector<std::string>& arguments) {
  const auto is_flag = [](const std::string& word) { return word.starts_with('-'); };
  if (std::ranges::count(arguments, workload) > 0) return;
  std::erase(arguments, "--remote");
  arguments.insert(std::ranges::find_if(arguments, is_flag), workload);
}

// Hidden options are etcdctl flags that a command accepts but ignores.
const CLI::Option* FindUsedOption(const CLI::App& command, const std::string& name) {
  const CLI::Option* option = command.get_option_no_throw(name);
  return option != nullptr && !option->get_group().empty() ? option : nullptr;
}

// Copies the target of the running command into one suggested command.
struct TargetCopier {
  const CLI::App& running;
  const CLI::App& suggested;
  Invocation& invocation;

  // sudo drops the environment, and a recovery is often continued from another shell.
  bool ExpandsVariables() const { return invocation.needs_root || running.get_name() == "recover"; }

  bool Accepts(const std::string& name) const { return FindUsedOption(suggested, name) != nullptr; }

  bool AcceptsUrl() const { return Accepts("--destination") && Accepts("--key-file"); }

  bool Has(std::string_view name) const {
    return std::ranges::any_of(invocation.arguments, [&](std::string_view word) {
      return word.substr(0, word.find('=')) == name;
    });
  }

  std::vector<std::string> Given(const std::string& name) const {
    const CLI::Option* option = FindUsedOption(running, name);
    if (option == nullptr) return {};
    const bool is_typed = std::ranges::count(running.parse_order(), option) > 0;
    if (is_typed) return option->results();
    // $ETCDCTL_USER can hold the password, and a workload does not use this host's variables.
    if (!ExpandsVariables() || name == "--user" || option->count() == 0) return {};
    return Given("workload").empty() ? option->results() : std::vector<std::string>();
  }

  void Add(const std::string& name, const std::vector<std::string>& values) {
    const CLI::Option* option = FindUsedOption(suggested, name);
    if (option == nullptr || Has(name)) return;
    for (const CLI::Option* needed : option->get_needs()) {
      if (needed->nonpositional() && !Has(needed->get_name())) return;
    }
    for (const std::string& value : values) {
      if (option->get_items_expected_max() == 0) {
        invocation.arguments.push_back(fmt::format("{}={}", name, value));
      } else {
        invocation.arguments.insert(invocation.arguments.end(), {name, value});
      }
    }
  }

  void Copy(std::initializer_list<const char*> names) {
    for (const char* name : names) Add(name, Given(name));
  }

  // Each of the next three returns whether the run was pointed at a target in that way.
  bool CopyWorkload() {
    const std::vector<std::string> workload = Given("workload");
    if (workload.empty()) return false;
    if (!Accepts("workload")) return true;
    InsertWorkload(workload.front(), invocation.arguments);
    if (!Has("--namespace")) Copy({"-n"});
    Copy({"--context", "--kubeconfig", "--image", "--accept-prestop-hook"});
    return true;
  }

  // The name of a configured destination selects no cluster, and would change what a command such
  // as `backup prune` does. Not every command takes a URL.
  bool CopyDestination() {
    const std::string url = Join(Given("--destination"), "");
    if (!setup::MayBeDestinationUrl(url)) return false;
    if (!AcceptsUrl()) return true;
    // Lower layers know the URL only by a name that exists during this run.
    std::vector<std::string>& words = invocation.arguments;
    const auto own = std::ranges::find(words, "--destination");
    if (words.end() - own >= 2 && !setup::MayBeDestinationUrl(own[1])) words.erase(own, own + 2);
    Add("--destination", {config::CheckNoCredentials(url).ok() ? url : "URL"});
    CopyKeyFiles("--key-file");
    return true;
  }

  // The suggestion may already have one of two files.
  void CopyKeyFiles(const char* flag) {
    const CLI::Option* option = running.get_option_no_throw(flag);
    if (option == nullptr) return;
    std::vector<std::string>& words = invocation.arguments;
    for (const std::string& file : option->results()) {
      if (std::ranges::count(words, file) == 0) words.insert(words.end(), {"--key-file", file});
    }
  }

  bool CopyEndpoints() {
    const std::string urls = Join(Given("--endpoints"), ",");
    const bool may_have_password = urls.find('@') != std::string::npos;
    if (!urls.empty()) Add("--endpoints", {may_have_password ? "URL" : urls});
    Copy({"--cacert", "--cert", "--key", "--insecure-skip-tls-verify", "--insecure-transport"});
    // The pasted command reads $ETCDCTL_PASSWORD, or says that the password is missing.
    for (const std::string& user : Given("--user")) Add("--user", {user.substr(0, user.find(':'))});
    if (Accepts("--endpoints")) return !urls.empty();
    // The commands on backups also ignore $ETCDCTL_ENDPOINTS.
    return FindUsedOption(running, "--endpoints") != nullptr && running.count("--endpoints") > 0;
  }

  void CopyTarget() {
    const bool uses_workload = CopyWorkload();
    const bool uses_destination = CopyDestination();

    // In the etcdctl-compatible commands, --cluster is also a switch.
    std::vector<std::string> cluster = Given("--cluster");
    std::erase(cluster, "true");
    std::erase(cluster, "false");
    // A cluster at a destination is not one of the configuration.
    if (uses_destination && !AcceptsUrl() && Given("--config.file").empty()) cluster.clear();
    if (!Has("--endpoints") && !Has("--config.file")) {
      // The bare switch would hide the name. With a name, the flag still selects all members.
      std::vector<std::string>& words = invocation.arguments;
      if (!cluster.empty() && !words.empty() && words.back() == "--cluster") words.pop_back();
      Copy({"--config.file"});
      Add("--cluster", cluster);
    }

    // A configuration overrides etcdctl's variables, and cannot be combined with its flags.
    const bool uses_cluster_name =
        !cluster.empty() && !uses_destination && invocation.command != "init";
    if (!uses_workload && !uses_destination) CopyConfigVariable(uses_cluster_name);
    if (!uses_cluster_name && !Has("--config.file") && Given("--config.file").empty()) {
      const bool uses_endpoints = CopyEndpoints();
      const bool is_selected = (uses_workload && Accepts("workload")) ||
                               (uses_destination && AcceptsUrl()) || Has("--endpoints");
      if ((uses_workload || uses_destination || uses_endpoints) && !is_selected) AddPlaceholder();
    }

    // `doctor` would test the key instead of using it.
    if (suggested.get_option_no_throw("--identity") != nullptr && invocation.command != "doctor") {
      CopyKeyFiles("--key-file");
      CopyKeyFiles("--identity");
    }
    Copy({"--encryption-config"});
    const bool uses_ssh =
        invocation.command == "recover" || Has("--remote") || Has("--all-members");
    if (uses_ssh) CopySsh();
  }

  void CopyConfigVariable(bool uses_cluster_name) {
    const std::string file = GetVariable(setup::kConfigVariable);
    if (file.empty() || !ExpandsVariables() || Has("--endpoints")) return;
    // Without --cluster, etcdctl's flags outrank the variable.
    for (const char* flag : {"--endpoints", "--cacert", "--cert"}) {
      if (!uses_cluster_name && !Given(flag).empty()) return;
    }
    // A login can be combined with the variable, but not with the flag.
    const CLI::Option* user = FindUsedOption(running, "--user");
    if (invocation.needs_root || user == nullptr || user->count() == 0)
      Add("--config.file", {file});
  }

  void AddPlaceholder() {
    if (Accepts("--endpoints") && !Has("--cluster")) {
      Add("--endpoints", {"URL"});
    } else if (!invocation.command.starts_with("snapshot ")) {  // these work on a file
      Add("--config.file", {"FILE"});
    }
  }

  // The suggestion may have a --host of its own, and a member can have only one.
  void CopySsh() {
    for (const std::string& host : Given("--host")) {
      const std::string member = host.substr(0, host.find('=') + 1);
      const auto is_for_member = [&](const std::string& word) { return word.starts_with(member); };
      if (!Accepts("--host") || std::ranges::any_of(invocation.arguments, is_for_member)) continue;
      invocation.arguments.insert(invocation.arguments.end(), {"--host", host});
    }
    Copy({"--ssh-config"});
  }
};

// Unlike SUDO_USER, this is false inside a root shell or a script that was started with sudo.
bool WasRunWithSudo() {
  const std::string command = GetVariable("SUDO_COMMAND");
  return command.substr(0, command.find(' ')).ends_with("/etcd-warden");
}

// The pod has its own connection to etcd, so this leaves out the flags that can hold a password.
std::string RepeatInPod(const CLI::App& running) {
  std::vector<std::string> words;
  for (const CLI::App* app = &running; app->get_parent() != nullptr; app = app->get_parent())
    words.insert(words.begin(), app->get_name());
  std::set<const CLI::Option*> seen;
  for (const CLI::Option* option : running.parse_order()) {
    // get_name() is empty for a hidden flag, such as --identity.
    const std::string name =
        option->get_lnames().empty() ? option->get_name() : "--" + option->get_lnames().front();
    const bool is_login = name == "--user" || name == "--password" || name == "--endpoints";
    if (is_login || !seen.insert(option).second) continue;
    const bool is_switch = option->get_items_expected_max() == 0;
    for (const std::string& value : option->results()) {
      if (!option->nonpositional()) {
        words.push_back(ShellWord(value));
      } else if (is_switch) {
        words.push_back(value == "true" ? name : name + "=" + ShellWord(value));
      } else {
        words.push_back(name + " " + ShellWord(value));
      }
    }
  }
  return GetVariable(kPodCommandVariable) + " " + Join(words, " ");
}

// Whether this is the chart's launcher on a node, and the suggestion would fail there for lack of
// the pod's configuration. Other forms of `keys restore` can refer to a file on the node.
bool NeedsPod(const Invocation& invocation) {
  if (GetVariable(kCommandVariable).empty() || GetVariable(kPodCommandVariable).empty())
    return false;
  const auto has = [&](std::string_view flag) {
    return std::ranges::any_of(invocation.arguments,
                               [&](const std::string& word) { return word.starts_with(flag); });
  };
  const bool reads_config =
      invocation.command.starts_with("backup ") || invocation.command == "drill" ||
      (invocation.command == "keys restore" && has("--incident") && !has("--from"));
  const bool has_target = invocation.runs_elsewhere || has("--config.file") ||
                          has("--destination") || has("--endpoints");
  PosixFiles files;
  return reads_config && !has_target && setup::FindConfigFile(files).empty();
}

std::string FormatForPod(const Invocation& invocation) {
  std::string line = GetVariable(kPodCommandVariable) + " " + invocation.command;
  for (const std::string& argument : invocation.arguments) line += " " + ShellWord(argument);
  return line;
}

}  // namespace

CommandPrinter MakeCommandPrinter(const CLI::App& root, const CLI::App& running) {
  return [&root, &running](Invocation invocation) {
    if (invocation.command == setup::kThisCommandInPod) return RepeatInPod(running);
    // Whatever made this run need sudo, such as the installed configuration, applies to the next.
    if (WasRunWithSudo() && invocation.command != "help") invocation.needs_root = true;
    const CLI::App* suggested = &root;
    for (const std::string_view word : Split(invocation.command, ' ')) {
      const auto found = suggested->get_subcommands(
          [&](const CLI::App* each) { return each->get_name() == word; });
      // A daemon of another version can suggest a command that this binary does not have.
      if (found.empty()) return FormatInvocation(invocation);
      suggested = found.front();
    }
    // The flags of `init` describe a configuration that does not exist yet.
    const bool follows_init = running.get_name() == "init" && suggested != &running;
    if (!invocation.runs_elsewhere && !follows_init) {
      TargetCopier{running, *suggested, invocation}.CopyTarget();
    }
    // A process substitution ends with this run, so the user has to supply it again.
    for (std::string& word : invocation.arguments) {
      if (word.starts_with("/dev/fd/")) word = "FILE";
    }
    return NeedsPod(invocation) ? FormatForPod(invocation) : FormatInvocation(invocation);
  };
}

CommandPrinter NameContainer(CommandPrinter printer, std::string container) {
  return [next = std::move(printer), name = std::move(container)](Invocation invocation) {
    const bool is_remote = std::ranges::count(invocation.arguments, "--remote") > 0;
    if (invocation.command == "recover" || is_remote) InsertWorkload(name, invocation.arguments);
    return next(invocation);
  };
}

}  // namespace warden::cli
