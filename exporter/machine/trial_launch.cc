#include "exporter/machine/trial_launch.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <utility>

#include "exporter/base/json.h"
#include "exporter/base/process.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/config/yaml.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/etcd_setup.h"
#include "exporter/machine/preflight.h"

namespace warden::machine {
namespace {

using Origin = TrialSetting::Origin;

constexpr Seconds kTrialTimeout{30};
constexpr std::size_t kTrialOutputMax = std::size_t{1} << 20;
constexpr FileOwner kNobody{.user = 65534, .group = 65534};
// The process can reach its directory only through this link, because the parent is private.
constexpr const char* kTrialHome = "/proc/self/cwd/";
// The path or socket that etcd cannot create.
constexpr const char* kTrialEnd = "end-of-trial";
constexpr const char* kTrialPeerUrl = "://127.0.0.1:2380";

std::string ToFlowYaml(const config::TreeNode& node) {
  if (node.kind == config::Kind::kNothing) return "null";
  if (node.kind == config::Kind::kText) {
    const bool keeps_type = !node.is_quoted && !node.text.empty() && HasOnly(node.text, ".+-");
    return keeps_type ? node.text : DumpJson(Json(node.text));
  }
  const bool is_list = node.kind == config::Kind::kList;
  std::vector<std::string> parts;
  parts.reserve(node.children.size());
  for (const config::TreeNode& child : node.children)
    parts.push_back((is_list ? "" : child.key + ": ") + ToFlowYaml(child));
  return is_list ? "[" + Join(parts, ", ") + "]" : "{" + Join(parts, ", ") + "}";
}

// Prepares the settings and the directory of one run.
class TrialSandbox {
 public:
  TrialSandbox(Files& files, Files::Path directory, TrialSettings settings)
      : files_(files), directory_(std::move(directory)), settings_(std::move(settings)) {}

  Result<Command> MakeCommand(TrialDepth depth) {
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories(directory_ / (kTrialEnd + std::string(":1/x"))));
    Replace("config-file", std::string(kTrialHome) + "etcd.yml");
    Replace("wal-dir", std::string(kTrialHome) + "wal");
    Replace("log-level", "info");
    Replace("enable-log-rotation", "false");
    for (const char* flag : {"log-outputs", "log-output"})
      Replace(flag, has_file() ? "[stderr]" : "stderr");
    if (depth == TrialDepth::kSettings) StopAtFirstSocket();
    if (depth == TrialDepth::kServer) WARDEN_RETURN_IF_ERROR(StopAtMetricsSocket());

    Command command;
    std::string file;
    for (const TrialSetting& each : settings_) {
      if (each.origin == Origin::kFile) file += each.name + ": " + each.value + "\n";
      if (each.origin == Origin::kFlag) command.argv.push_back(each.Spelling() + "=" + each.value);
      if (each.origin == Origin::kVariable)
        command.environment.push_back(each.Spelling() + "=" + each.value);
    }
    if (has_file()) WARDEN_RETURN_IF_ERROR(Write("etcd.yml", file));
    return command;
  }

 private:
  bool has_file() const {
    return std::ranges::count(settings_, "config-file", &TrialSetting::name) > 0;
  }

  Status Write(const std::string& name, const std::string& text) {
    WARDEN_ASSIGN_OR_RETURN(const auto file, files_.Create(directory_ / name));
    return file->Append(std::as_bytes(std::span(text)));
  }

  // Keeps the setting where it is, so that etcd still sees an unknown flag or a conflict.
  bool Replace(std::string_view name, const std::string& value) {
    bool is_in_effect = false;
    for (TrialSetting& each : settings_) {
      if (each.name != name) continue;
      each.value = value;
      is_in_effect = is_in_effect || has_file() == (each.origin == Origin::kFile);
    }
    return is_in_effect;
  }

  void Set(const std::string& name, const std::string& value) {
    if (Replace(name, value)) return;
    settings_.push_back({has_file() ? Origin::kFile : Origin::kFlag, name, value});
  }

  bool UsesTls(std::string_view flag) const {
    return std::ranges::any_of(settings_, [&](const TrialSetting& each) {
      return each.name == flag && RE2::PartialMatch(each.value, "(https|unixs)://");
    });
  }

  void StopAtFirstSocket() {
    Set("data-dir", std::string("/proc/") + kTrialEnd);
    // etcd would delete the member's Unix socket to create its own.
    for (TrialSetting& each : settings_) {
      if (std::ranges::count(ListenFlags(), each.name) == 0) continue;
      RE2::GlobalReplace(&each.value, R"(unix(s?)://[^,"]*)",
                         std::string(R"(http\1)") + kTrialPeerUrl);
    }
  }

  // The metrics listener is the last thing that etcd creates.
  Status StopAtMetricsSocket() {
    WARDEN_RETURN_IF_ERROR(CheckRoom(files_, directory_, 8 * datadir::kWalFileBytes).status());
    const std::string peer_url =
        std::string(UsesTls("listen-peer-urls") ? "https" : "http") + kTrialPeerUrl;
    const auto socket_for = [&](const std::string& flag) {
      return (UsesTls(flag) ? "unixs://" : "unix://") + flag + ":1";
    };
    Replace("listen-client-http-urls", socket_for("listen-client-http-urls"));
    for (const char* flag : {"listen-peer-urls", "listen-client-urls"}) Set(flag, socket_for(flag));
    Set("listen-metrics-urls", std::string("unix://") + kTrialEnd + ":1");
    Set("advertise-client-urls", "http://127.0.0.1:2379");
    Set("name", "trial");
    Set("data-dir", std::string(kTrialHome) + "data");
    Set("initial-advertise-peer-urls", peer_url);
    Set("initial-cluster", "trial=" + peer_url);
    Replace("initial-cluster-state", "new");
    std::erase_if(settings_, [](const auto& each) { return each.name.starts_with("discovery"); });
    for (TrialSetting& each : settings_) {
      if (each.name == "config-file") continue;
      if (RE2::PartialMatch(each.name, "-file$|-security$|^auth-token$"))
        WARDEN_RETURN_IF_ERROR(CopyKeyFiles(each.value));
    }
    return {};
  }

  // `nobody` cannot read the certificates and keys, so the value is pointed at copies.
  Status CopyKeyFiles(std::string& value) {
    static const RE2 absolute_path(R"((/[^,"\s}]+))");
    std::string changed;
    for (std::string path; RE2::PartialMatch(value, absolute_path, &path);) {
      WARDEN_ASSIGN_OR_RETURN(const std::string text, files_.ReadAll(path, config::kFileBytesMax));
      const std::string copy =
          std::to_string(++copies_) + "-" + Files::Path(path).filename().string();
      WARDEN_RETURN_IF_ERROR(Write(copy, text));
      const std::size_t at = value.find(path);
      changed += value.substr(0, at) + copy;
      value.erase(0, at + path.size());
    }
    value.insert(0, changed);
    return {};
  }

  Files& files_;
  const Files::Path directory_;
  TrialSettings settings_;
  int copies_ = 0;
};

bool IsRoot(Files& files) {
  const Result<FileOwner> self = files.Owner("/proc/self");
  return self.ok() && self->user == 0;
}

Result<std::string> RunIsolated(const Files::Path& binary, Command command, const Env& env) {
  std::string output;
  command.argv.insert(command.argv.begin(), binary.string());
  command.inherits_environment = false;
  command.is_offline = true;
  command.merges_errors = true;
  if (IsRoot(env.files)) command.user = kNobody.user;
  command.sink = [&](std::span<const std::byte> bytes) {
    if (output.size() < kTrialOutputMax) output += AsText(bytes);
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(RunProgram(command, env.After(kTrialTimeout)).status());
  return output;
}

}  // namespace

std::string TrialSetting::Spelling() const {
  if (origin == Origin::kVariable) return EtcdVariable(name);
  return origin == Origin::kFlag ? "--" + name : name;
}

Result<TrialSettings> ListTrialSettings(Files& files, const InstalledEtcd& etcd) {
  constexpr std::string_view kPrefix = "ETCD_";
  TrialSettings settings;
  for (const auto& [name, value] : etcd.settings.flags)
    settings.push_back({Origin::kFlag, name, value});
  for (const auto& [variable, value] : etcd.settings.environment) {
    if (!variable.starts_with(kPrefix) || value.empty()) continue;
    std::string name = ToLower(variable.substr(kPrefix.size()));
    std::ranges::replace(name, '_', '-');
    settings.push_back({Origin::kVariable, name, value});
  }
  if (!etcd.settings.file) return settings;

  if (etcd.settings_files.empty()) return NotUnderstood("its configuration file is unknown");
  const Files::Path& path = etcd.settings_files.front();
  WARDEN_ASSIGN_OR_RETURN(const std::string text, files.ReadAll(path, config::kFileBytesMax));
  config::Problems problems;
  const auto root = config::ReadYaml(text, problems);
  WARDEN_RETURN_IF_ERROR(problems.ToStatus(path.string()));
  if (root == nullptr) return settings;
  for (const config::TreeNode& each : root->children)
    settings.push_back({Origin::kFile, ToLower(each.key), ToFlowYaml(each)});
  return settings;
}

// adapter: etcd has the same exit code for all errors.
Result<std::string> LaunchTrial(const Files::Path& binary, TrialSettings settings, TrialDepth depth,
                                const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                          TemporaryDirectory::Create(env.files, ScratchDirectory()));
  const Files::Path home = scratch->path() / "etcd";
  WARDEN_ASSIGN_OR_RETURN(Command command,
                          TrialSandbox(env.files, home, std::move(settings)).MakeCommand(depth));
  if (IsRoot(env.files)) WARDEN_RETURN_IF_ERROR(env.files.GiveTree(home, kNobody));
  command.directory = home;
  const EtcdLog log = MakeEtcdLog(RunIsolated(binary, std::move(command), env), "");
  WARDEN_RETURN_IF_ERROR(log.failure);
  if (log.lines.empty()) return NotUnderstood("it exited without a message");
  const std::optional<EtcdEnd> end = FindEtcdEnd(log.lines);
  const std::string error = end ? end->message : MessageOfLine(log.lines.back());
  const bool has_reached_end = error.find(kTrialEnd) != std::string::npos ||
                               error.find("address family not supported") != std::string::npos;
  return has_reached_end ? "" : error;
}

Result<bool> HasFlag(const Files::Path& binary, const std::string& flag, const Env& env) {
  Command command;
  command.argv = {"--version", "--" + flag};
  command.directory = "/";
  WARDEN_ASSIGN_OR_RETURN(const std::string output, RunIsolated(binary, std::move(command), env));
  return ClassifyEnd(output.substr(0, output.find('\n'))) != EndCause::kFlagUnknown;
}

}  // namespace warden::machine
