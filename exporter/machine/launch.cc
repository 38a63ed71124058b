#include "exporter/machine/launch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/machine/settings_files.h"
#include "exporter/machine/shell_command.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

// These wrappers do not change the environment, the working directory or the user.
constexpr std::array<std::string_view, 11> kTransparentWrappers = {
    "nice",    "ionice", "chrt", "taskset",   "numactl",        "stdbuf",
    "prlimit", "nohup",  "tini", "dumb-init", "systemd-inhibit"};
constexpr std::array<std::string_view, 14> kSetAtStart = {
    "HOME", "HOSTNAME", "INVOCATION_ID",         "LANG",   "LOGNAME", "MAINPID", "PATH",
    "PWD",  "SHELL",    "CREDENTIALS_DIRECTORY", "RANDOM", "UID",     "USER",    "NOTIFY_SOCKET"};

bool IsOptionOrNumber(const std::string& word) {
  return word.starts_with('-') || word.starts_with("0x") ||
         word.find_first_not_of("0123456789,:-") == std::string::npos;
}

Result<Launch> UnwrapShell(const Launch& launch) {
  const std::vector<std::string>& words = launch.command;
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    const bool is_harmless =
        words[i].starts_with('-') && words[i].find_first_not_of("ceux", 1) == std::string::npos;
    if (!is_harmless) break;
    if (words[i].find('c') != std::string::npos) return ReadShellCommand(words[i + 1], launch);
  }
  return NotUnderstood("a shell runs a script");
}

}  // namespace

std::string Launch::Program() const {
  return command.empty() ? "" : Files::Path(command.front()).filename().string();
}

Result<std::string> Launch::Variable(std::string_view name) const {
  if (const auto found = environment.find(name); found != environment.end()) return found->second;
  if (std::ranges::count(kSetAtStart, name) == 0) return std::string();
  return NotUnderstood("the variable " + std::string(name) + " is only set at startup");
}

Result<Launch> Unwrap(Launch launch) {
  constexpr int kDepthMax = 16;
  for (int depth = 0; depth < kDepthMax; ++depth) {
    const std::string program = launch.Program();
    std::vector<std::string>& words = launch.command;
    if (program == "sh" || program == "bash" || program == "dash") {
      WARDEN_ASSIGN_OR_RETURN(launch, UnwrapShell(launch));
    } else if (program == "env") {
      auto next = words.begin() + 1;
      while (next != words.end() && Assign(*next, launch.environment)) ++next;
      if (next != words.end() && next->starts_with('-')) return NotUnderstood("env has options");
      words.erase(words.begin(), next);
    } else if (std::ranges::count(kTransparentWrappers, program) > 0) {
      words.erase(words.begin(),
                  std::find_if_not(words.begin() + 1, words.end(), IsOptionOrNumber));
    } else {
      return launch;
    }
  }
  return NotUnderstood("too many nested wrapper commands");
}

}  // namespace warden::machine
