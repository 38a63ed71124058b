#include "exporter/machine/join_edit.h"

#include <set>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/machine/join_settings.h"

namespace warden::machine {
namespace {

// Drops the other members' names, because etcd compares only their URLs with the cluster.
std::multiset<std::string> NormalizeInitialCluster(std::string_view initial_cluster,
                                                   const std::string& name) {
  std::multiset<std::string> entries;
  for (const std::string_view each : Split(initial_cluster, ',')) {
    entries.emplace(each.starts_with(name + "=") ? each : each.substr(each.find('=') + 1));
  }
  return entries;
}

// The settings that an edit must not change.
ProgramFlags OtherSettings(const EtcdSettings& settings) {
  ProgramFlags all = settings.file.value_or(settings.flags);
  for (const auto& [name, value] : settings.environment) {
    // A variable such as ETCD_OPTS contains flags, which are already compared as flags.
    if (name.starts_with("ETCD_") && value.find("-initial-cluster") == std::string::npos) {
      all.emplace(name, value);
    }
  }
  for (const char* flag : {"initial-cluster", "initial-cluster-state"}) {
    all.erase(flag);
    all.erase(EtcdVariable(flag));
  }
  return all;
}

bool IsBothFlagAndVariable(const EtcdSettings& settings, std::string_view flag) {
  return settings.flags.contains(flag) && settings.environment.contains(EtcdVariable(flag));
}

Result<std::optional<InstalledEtcd>> RereadEtcd(Files& files, const InstalledEtcd& etcd,
                                                const InstalledOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(const auto installed, FindInstalled(files, options));
  for (const InstalledEtcd& each : installed) {
    if (each.runner != Runner::kProcess && each.unknown.empty() && each.data_dir == etcd.data_dir)
      return std::optional(each);
  }
  return std::optional<InstalledEtcd>();
}

}  // namespace

bool IsPlainText(std::string_view text) {
  return !text.empty() && HasOnly(text, "._-:/[]");
}

Result<std::optional<JoinEdit>> FindJoinEdit(Files& files, const InstalledEtcd& etcd,
                                             const InstalledOptions& options,
                                             const std::string& initial_cluster,
                                             std::string_view state) {
  const auto manual_edit_error = [&](const std::string& reason) {
    return Status(Code::kFailedPrecondition,
                  "the settings of " + etcd.source + " cannot be changed: " + reason,
                  "set " + ShellWord("--initial-cluster=" + initial_cluster) +
                      " and --initial-cluster-state=" + std::string(state) + " manually");
  };
  const auto has_members = [&](const InstalledEtcd& read) {
    return NormalizeInitialCluster(read.initial_cluster, etcd.name) ==
           NormalizeInitialCluster(initial_cluster, etcd.name);
  };
  WARDEN_ASSIGN_OR_RETURN(const auto now, RereadEtcd(files, etcd, options));
  if (!now) return manual_edit_error("they can no longer be read");
  if (has_members(*now) && now->joins == (state == kJoin)) return std::optional<JoinEdit>();
  if (!HasOnly(initial_cluster, "._-:/[]=,"))
    return manual_edit_error("a name or a URL has special characters");
  InstalledOptions copy = options;
  copy.ask_systemd = nullptr;  // systemd cannot read the copy
  WARDEN_ASSIGN_OR_RETURN(const auto before, RereadEtcd(files, etcd, copy));
  if (!before) return manual_edit_error("only systemd understands them");
  std::string reason = "--initial-cluster is missing";
  for (const Files::Path& file : before->settings_files) {
    const Result<std::string> text = SettingsFiles(files, options.edited).Read(file);
    if (text.status().code() == Code::kNotFound) continue;  // an optional EnvironmentFile
    WARDEN_RETURN_IF_ERROR(text.status());
    const auto changed = SetInitialCluster(*text, has_members(*now) ? "" : initial_cluster, state);
    if (!changed) continue;
    copy.edited = {{file, *changed}};
    WARDEN_ASSIGN_OR_RETURN(const auto after, RereadEtcd(files, etcd, copy));
    if (after && has_members(*after) && after->joins == (state == kJoin) &&
        !IsBothFlagAndVariable(after->settings, "initial-cluster-state") &&
        OtherSettings(after->settings) == OtherSettings(before->settings)) {
      return std::optional(JoinEdit{.file = file, .text = *changed});
    }
    reason = "etcd would not use a change in " + file.string();
  }
  return manual_edit_error(reason);
}

}  // namespace warden::machine
