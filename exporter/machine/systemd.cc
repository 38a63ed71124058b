#include "exporter/machine/systemd.h"

#include <algorithm>
#include <filesystem>
#include <span>
#include <utility>

#include "exporter/base/process.h"
#include "exporter/base/text.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

constexpr Seconds kShowTimeout{20};
constexpr std::size_t kOutputBytesMax = std::size_t{16} << 20;

// Takes the words from "{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd $ARGS ; ignore_errors=no }".
std::string ParseShownExecStart(std::string_view value) {
  constexpr std::string_view kWords = " ; argv[]=";
  value = value.substr(0, value.rfind(" ; ignore_errors="));
  const std::size_t begin = value.find(kWords);
  return begin == std::string_view::npos ? "" : std::string(value.substr(begin + kWords.size()));
}

void ApplyShownProperty(std::string_view key, std::string_view value, LoadedUnit& unit) {
  if (key == "Id") unit.name = value;
  if (key == "NeedDaemonReload") unit.needs_reload = value == "yes";
  if (key == "User") unit.user = value;
  if (key == "Group") unit.group = value;
  if (key == "ExecStart") unit.command = ParseShownExecStart(value);
  if (value.empty()) return;
  if (key == "FragmentPath") unit.files.emplace(unit.files.begin(), value);
  if (key == "WorkingDirectory") unit.working_directory = value.substr(value[0] == '!' ? 1 : 0);
  if (key == "DropInPaths") {
    for (const std::string& path : SplitWords(value)) unit.files.emplace_back(path);
  }
  if (key == "Environment") {
    for (const std::string& word : SplitWords(value)) Assign(word, unit.environment);
  }
  if (key == "EnvironmentFiles") {
    const std::string path(value.substr(0, value.rfind(" (ignore_errors=")));
    unit.environment_files.push_back(value.ends_with("=yes)") ? "-" + path : path);
  }
}

}  // namespace

std::vector<LoadedUnit> ParseShownUnits(std::string_view shown, std::string_view environment) {
  LoadedUnit empty;
  for (const std::string_view line : Split(environment, '\n')) Assign(line, empty.environment);
  std::vector<LoadedUnit> units;
  LoadedUnit unit = empty;
  bool is_loaded = false;
  std::vector<std::string_view> lines = Split(shown, '\n');
  lines.emplace_back();
  for (const std::string_view line : lines) {
    const std::size_t equals = line.find('=');
    if (equals != std::string_view::npos) {
      ApplyShownProperty(line.substr(0, equals), line.substr(equals + 1), unit);
      is_loaded = is_loaded || line == "LoadState=loaded";
    }
    if (!line.empty()) continue;
    const bool is_new = std::ranges::count(units, unit.name, &LoadedUnit::name) == 0;
    if (std::exchange(is_loaded, false) && is_new) units.push_back(unit);
    unit = empty;
  }
  return units;
}

Result<std::vector<LoadedUnit>> AskSystemd(const std::vector<std::string>& names) {
  std::error_code error;
  if (!std::filesystem::is_directory("/run/systemd/system", error))  // as sd_booted(3)
    return std::vector<LoadedUnit>();
  const std::string properties =
      "--property=Id,LoadState,FragmentPath,DropInPaths,NeedDaemonReload,User,Group,"
      "WorkingDirectory,Environment,EnvironmentFiles,ExecStart";
  std::vector<std::string> show = {"systemctl", "show", "--all", properties, "--", "*.service"};
  show.insert(show.end(), names.begin(), names.end());
  WARDEN_ASSIGN_OR_RETURN(const auto environment,
                          ReadOutput({"systemctl", "show-environment"}, kShowTimeout));
  WARDEN_ASSIGN_OR_RETURN(const auto shown, ReadOutput(std::move(show), kShowTimeout));
  return ParseShownUnits(shown, environment);
}

Result<std::string> ReadOutput(std::vector<std::string> argv, Seconds timeout,
                               const std::stop_token& stop, std::string_view input) {
  const std::string what = Join(argv, " ");
  std::string output;
  Command command{.argv = std::move(argv)};
  if (!input.empty())
    command.source = [&] { return std::as_bytes(std::span(std::exchange(input, {}))); };
  command.sink = [&](std::span<const std::byte> bytes) {
    output += AsText(bytes);
    return output.size() <= kOutputBytesMax
               ? Status()
               : Status(Code::kResourceExhausted, "the output exceeds the size limit");
  };
  const Deadline deadline{.at = SystemClock().Steady() + timeout, .stop = stop};
  WARDEN_ASSIGN_OR_RETURN(const Ended ended, RunProgram(command, deadline).WithContext(what));
  WARDEN_RETURN_IF_ERROR(ended.ToStatus().WithContext(what));
  return output;
}

}  // namespace warden::machine
