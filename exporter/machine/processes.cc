#include "exporter/machine/processes.h"

#include <optional>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/describe.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

using FileIdentity = std::optional<std::pair<std::uint64_t, std::uint64_t>>;

FileIdentity IdentityOfFile(Files& files, const Files::Path& path) {
  const auto file = files.Open(path);
  const auto state = file.ok() ? (*file)->State() : Result<FileState>(file.error());
  return state.ok() ? FileIdentity({state->device, state->inode}) : std::nullopt;
}

// These files contain NUL-terminated strings.
Result<std::vector<std::string>> ReadProcessWords(const SettingsFiles& files,
                                                  const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, files.Read(path));
  std::vector<std::string> words;
  for (const std::string_view word : Split(text, '\0')) words.emplace_back(word);
  if (!words.empty() && words.back().empty()) words.pop_back();
  return words;
}

// The descriptor of the database that the process has open; empty if it has none yet.
Files::Path FindOpenDatabase(const SettingsFiles& files, const Files::Path& process) {
  const auto descriptors = files.List(process / "fd");
  if (!descriptors.ok()) return {};
  for (const std::string& name : *descriptors) {
    const Result<Files::Path> target = files.files().ReadLink(process / "fd" / name);
    if (target.ok() && target->string().ends_with("/member/snap/db")) return process / "fd" / name;
  }
  return {};
}

// The configuration file may have changed since startup, and a container has different paths, so
// the open database identifies the data directory.
Files::Path FindUsedDirectory(const SettingsFiles& files, const Files::Path& process,
                              const Files::Path& named) {
  const Files::Path descriptor = FindOpenDatabase(files, process);
  const Result<Files::Path> target = files.files().ReadLink(descriptor);
  if (!target.ok()) return {};
  const FileIdentity open = IdentityOfFile(files.files(), descriptor);
  for (const Files::Path& each : {named, target->parent_path().parent_path().parent_path()}) {
    if (open && open == IdentityOfFile(files.files(), datadir::DatabaseIn(each))) return each;
  }
  return {};
}

std::string FindUnitOf(const SettingsFiles& files, const Files::Path& process) {
  const Result<std::string> groups = files.Read(process / "cgroup");
  if (!groups.ok()) return "";
  for (const std::string_view line : Split(*groups, '\n')) {
    const bool is_of_systemd = line.starts_with("0::") || line.find(":name=systemd:") != line.npos;
    if (is_of_systemd && line.ends_with(".service")) return Files::Path(line).filename().string();
  }
  return "";
}

Result<EtcdProcess> DescribeProcess(const SettingsFiles& files, const Files::Path& process) {
  Launch launch;
  WARDEN_ASSIGN_OR_RETURN(launch.command, ReadProcessWords(files, process / "cmdline"));
  WARDEN_ASSIGN_OR_RETURN(launch.directory, files.files().ReadLink(process / "cwd"));
  WARDEN_ASSIGN_OR_RETURN(const auto variables, ReadProcessWords(files, process / "environ"));
  for (const std::string& each : variables) Assign(each, launch.environment);
  WARDEN_ASSIGN_OR_RETURN(InstalledEtcd etcd, DescribeLaunch(files, launch));
  WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, files.files().Owner(process));
  const Result<FileOwner> self = files.files().Owner("/proc/self");
  etcd.data_dir = FindUsedDirectory(files, process, etcd.data_dir);
  etcd.source = "process " + process.filename().string();
  etcd.owner = owner;
  etcd.program.clear();  // any user can start a process, so never execute its binary
  etcd.settings_files.clear();
  etcd.runner = Runner::kProcess;
  const bool is_ours = owner.user == 0 || (self.ok() && self->user == owner.user);
  etcd.is_hint = etcd.data_dir.empty() || !is_ours;
  return EtcdProcess{.etcd = std::move(etcd), .unit = FindUnitOf(files, process)};
}

}  // namespace

Result<std::vector<Files::Path>> ListEtcdProcesses(const SettingsFiles& files) {
  std::vector<Files::Path> found;
  WARDEN_ASSIGN_OR_RETURN(const auto ids, files.List("/proc"));
  for (const std::string& id : ids) {
    if (id.find_first_not_of("0123456789") != std::string::npos) continue;
    const Files::Path process = Files::Path("/proc") / id;
    const Result<std::string> name = files.files().ReadAll(process / "comm", 64);
    if (name.ok() && Trim(*name) == "etcd") found.push_back(process);
  }
  return found;
}

Files::Path FindRunningBinary(const SettingsFiles& files, const Files::Path& data_dir) {
  const FileIdentity database = IdentityOfFile(files.files(), datadir::DatabaseIn(data_dir));
  const auto processes = ListEtcdProcesses(files).IgnoreError("empty also means not visible");
  if (!database || !processes) return {};
  for (const Files::Path& process : *processes) {
    if (IdentityOfFile(files.files(), FindOpenDatabase(files, process)) == database)
      return process / "exe";
  }
  return {};
}

Result<std::vector<EtcdProcess>> FindProcesses(const SettingsFiles& files) {
  std::vector<EtcdProcess> found;
  WARDEN_ASSIGN_OR_RETURN(const auto processes, ListEtcdProcesses(files));
  for (const Files::Path& process : processes) {
    auto described = DescribeProcess(files, process).IgnoreError("it has exited, or is not ours");
    if (described) found.push_back(*std::move(described));
  }
  return found;
}

}  // namespace warden::machine
