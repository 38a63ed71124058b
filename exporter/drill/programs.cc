#include "exporter/drill/programs.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/base/process.h"
#include "exporter/base/text.h"
#include "exporter/machine/processes.h"

namespace warden::drill {
namespace {

constexpr std::string_view kDefaultProgram = "etcd";
constexpr std::string_view kVersionPrefix = "etcd Version:";
// What a program says that is no etcd is not read to its end.
constexpr std::size_t kOutputBytesMax = 4096;
// Enough for a slow disk; a program that is no etcd may wait for ever.
constexpr Seconds kAnswerTime{15};

Result<EtcdProgram> WithVersion(EtcdProgram program, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(program.version, AskForVersion(program.Executable(), deadline));
  WARDEN_ASSIGN_OR_RETURN(program.target, datadir::ParseTarget(program.version));
  return program;
}

Result<EtcdProgram> Ask(const std::filesystem::path& candidate, const Deadline& deadline) {
  const std::optional<std::filesystem::path> path = FindProgram(candidate.string());
  if (!path) return Status(Code::kNotFound, "is not installed, or not in PATH");
  return WithVersion({.path = std::filesystem::absolute(*path), .version = {}}, deadline);
}

// Anybody who may start a container can be root in it, but not in the network of the machine.
bool MayBeRun(Files& files, const Files::Path& process) {
  const Result<FileOwner> owner = files.Owner(process);
  const Result<FileOwner> self = files.Owner("/proc/self");
  const Result<Files::Path> network = files.ReadLink(process / "ns/net");
  const Result<Files::Path> own_network = files.ReadLink("/proc/self/ns/net");
  const Result<Files::Path> program = files.ReadLink(process / "exe");
  if (!owner.ok() || !self.ok() || !network.ok() || !own_network.ok() || !program.ok())
    return false;
  return (owner->user == 0 || owner->user == self->user) && *network == *own_network &&
         program->filename().string().starts_with(kDefaultProgram);
}

std::vector<EtcdProgram> ListRunning(Files& files) {
  std::vector<EtcdProgram> running;
  const machine::EditedTexts none;
  const auto processes = machine::ListEtcdProcesses({files, none})
                             .IgnoreError("the drill then reports that it has no etcd");
  if (!processes) return running;
  for (const Files::Path& path : *processes) {
    Result<OpenDirectory> process = OpenDirectory::Open(path);
    if (!process.ok() || !MayBeRun(files, process->ShortPath())) continue;
    running.push_back({.path = path / "exe",
                       .version = {},
                       .process = std::make_shared<OpenDirectory>(*std::move(process))});
  }
  return running;
}

}  // namespace

std::function<Status(std::span<const std::byte>)> KeepBeginning(std::string& text,
                                                                std::size_t bytes_max) {
  return [&text, bytes_max](std::span<const std::byte> bytes) -> Status {
    const std::size_t room = bytes_max - text.size();
    text.append(reinterpret_cast<const char*>(bytes.data()), std::min(room, bytes.size()));
    return {};
  };
}

Result<std::string> AskForVersion(const std::filesystem::path& path, const Deadline& deadline) {
  std::string output;
  Command command;
  // Without our environment, since ETCD_VERSION=true and the like are flags of etcd's.
  command.inherits_environment = false;
  command.argv = {path.string(), "--version"};
  command.sink = KeepBeginning(output, kOutputBytesMax);
  const SteadyTime at = std::min(deadline.at, SystemClock().Steady() + kAnswerTime);
  WARDEN_ASSIGN_OR_RETURN(const Ended ended,
                          RunProgram(command, {.at = at, .stop = deadline.stop}));
  WARDEN_RETURN_IF_ERROR(ended.ToStatus());
  return ParseEtcdVersion(output);
}

Result<std::string> ParseEtcdVersion(std::string_view output) {
  for (const std::string_view line : Split(output, '\n')) {
    if (!line.starts_with(kVersionPrefix)) continue;
    const std::string_view version = Trim(line.substr(kVersionPrefix.size()));
    if (!version.empty() && HasOnly(version, ".-+")) return std::string(version);
  }
  return Status(Code::kInvalidArgument, "is not an etcd binary, or does not print its version");
}

EtcdPrograms FindEtcdPrograms(const std::vector<std::filesystem::path>& candidates,
                              const Deadline& deadline, datadir::Target wanted) {
  EtcdPrograms programs;
  const auto add = [&programs](const std::filesystem::path& name, Result<EtcdProgram> program) {
    if (program.ok()) {
      programs.found.push_back(*std::move(program));
    } else {
      programs.complaints.push_back(name.string() + ": " + program.error().message());
    }
  };
  for (const std::filesystem::path& each : candidates) add(each, Ask(each, deadline));
  if (!candidates.empty()) return programs;
  PosixFiles files;
  const bool has_copy = Exists(files, kCopiedEtcd).IgnoreError("Ask reports it").value_or(true);
  if (has_copy) add(kCopiedEtcd, Ask(kCopiedEtcd, deadline));
  add(kDefaultProgram, Ask(kDefaultProgram, deadline));
  if (!ChooseEtcd(programs, wanted).ok()) {
    for (const EtcdProgram& each : ListRunning(files)) add(each.path, WithVersion(each, deadline));
  }
  // Nobody has asked for these programs, so one that is missing matters only if none is left.
  if (ChooseEtcd(programs, wanted).ok()) programs.complaints.clear();
  return programs;
}

Result<EtcdProgram> ChooseEtcd(const EtcdPrograms& programs, datadir::Target minimum) {
  const EtcdProgram* best = nullptr;
  std::vector<std::string> others = programs.complaints;
  for (const EtcdProgram& program : programs.found) {
    if (program.target < minimum) {
      others.push_back(program.path.string() + " is " + program.version);
    } else if (best == nullptr || program.target < best->target) {
      best = &program;
    }
  }
  if (best != nullptr) return *best;
  return Status(Code::kNotFound, "there is no etcd " + std::string(datadir::TargetName(minimum)) +
                                     " or newer on this host for the drill (" + Join(others, "; ") +
                                     ")");
}

const char* AdviseOnMissingEtcd() {
  if (RunsInChartPod()) return "to test startup too, set the etcd.image chart value";
  return "to test startup too, install a suitable etcd in /usr/local/bin, or set `drill.etcd`";
}

}  // namespace warden::drill
