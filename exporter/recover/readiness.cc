#include "exporter/recover/readiness.h"

#include <fmt/core.h>

#include <filesystem>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/target.h"
#include "exporter/recover/inspection.h"

namespace warden::recover {
namespace {

// Succeeds if the directory's file system is writable, or if that is unknown.
Status CheckNotReadOnly(const Files::Path& directory) {
  if (!IsOnReadOnlyDisk(directory)) return {};
  return Refusal("the disk of " + directory.string() + " is read-only",
                 "check it, and mount it for writing");
}

}  // namespace

Status CheckIsManaged(const machine::InstalledEtcd& etcd) {
  if (!etcd.settings_files.empty() || etcd.supervisor || etcd.distribution == machine::kK0s)
    return {};
  return Refusal(
      "the command cannot stop and start " + etcd.source + ", because " +
          (etcd.unknown.empty() ? "it does not have its own service or static pod" : etcd.unknown),
      {"follow the steps in ", {"help", {"restore-by-hand"}}});
}

std::vector<Status> FindStartBlockers(const machine::InstalledEtcd& etcd) {
  const Files::Path log = WalDirectoryOf(etcd);
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  for (const Files::Path& directory : {etcd.data_dir, log}) {
    if (const Status fault = CheckNotReadOnly(directory); !fault.ok()) return {fault};
  }
  std::vector<Files::Path> written = {database, database.parent_path(), log};
  std::error_code ignored;  // the data is intact, so the directory can be listed
  for (const auto& entry : std::filesystem::directory_iterator(log, ignored)) {
    if (datadir::IsWalFile(entry.path().string())) written.push_back(entry.path());
  }
  for (const Files::Path& path : written) {
    if (!etcd.owner || !IsUnwritableBy(path, etcd.owner->user)) continue;
    const Files::Path& top = datadir::IsWithin(path, etcd.data_dir) ? etcd.data_dir : log;
    return {Refusal("etcd cannot write " + path.string(),
                    fmt::format("run `chown -R {}:{} {}` there", etcd.owner->user,
                                etcd.owner->group, ShellWord(top.string())))};
  }
  return {};
}

std::vector<Status> FindJoinBlockers(const machine::InstalledEtcd& etcd, const Members& members,
                                     machine::MemberNode& node, Files& files) {
  const Status read_only = CheckNotReadOnly(machine::NearestDirectory(files, etcd.data_dir));
  if (!read_only.ok()) return {read_only};
  std::vector<std::string> entries;
  for (const Member& member : members) {
    for (const std::string& url : member.peer_urls) entries.push_back(member.name + "=" + url);
  }
  std::vector<Status> faults;
  for (const Finding& each : node.CheckStart(ConditionsOf(etcd, members), Join(entries, ","))) {
    // AddPreflight() already reports the start checks.
    if (each.severity == Severity::kError && !machine::IsStartCheck(each.subject)) {
      faults.push_back(Refusal(each.found, each.advice));
    }
  }
  return faults;
}

bool IsTooOld(const std::string& version, const mvcc::Contents& contents) {
  const auto binary = datadir::ParseTarget(version);
  const auto cluster = datadir::ParseTarget(contents.cluster_version);
  return binary.ok() && cluster.ok() && *binary < *cluster && !contents.downgrade;
}

}  // namespace warden::recover
