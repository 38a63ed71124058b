#include "exporter/recover/readiness.h"

#include <filesystem>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/target.h"
#include "exporter/recover/look.h"

namespace warden::recover {
namespace {

// Empty if the disk of the directory can be written, or if that is unknown.
std::string DescribeReadOnly(const Files::Path& directory) {
  if (!IsOnReadOnlyDisk(directory)) return "";
  return "the disk of " + directory.string() + " is read-only; check it, and mount it for writing";
}

}  // namespace

Status CheckIsManaged(const machine::InstalledEtcd& etcd) {
  if (!etcd.settings_files.empty() || etcd.supervisor) return {};
  return {
      Code::kFailedPrecondition,
      "the command cannot stop and start " + etcd.source + ", because " +
          (etcd.unknown.empty() ? "it does not have its own service or static pod" : etcd.unknown) +
          "; follow the steps in `etcd-warden help restore-by-hand`"};
}

std::vector<std::string> FindFaultsOfStart(const machine::InstalledEtcd& etcd) {
  const Files::Path log = LogDirectoryOf(etcd);
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  for (const Files::Path& directory : {etcd.data_dir, log}) {
    if (std::string fault = DescribeReadOnly(directory); !fault.empty()) return {fault};
  }
  std::vector<Files::Path> written = {database, database.parent_path(), log};
  std::error_code ignored;  // the data is whole, so the directory can be listed
  for (const auto& entry : std::filesystem::directory_iterator(log, ignored)) {
    if (datadir::IsWalFile(entry.path().string())) written.push_back(entry.path());
  }
  for (const Files::Path& path : written) {
    if (!etcd.owner || !IsClosedTo(path, etcd.owner->user)) continue;
    const Files::Path& top = datadir::IsWithin(path, etcd.data_dir) ? etcd.data_dir : log;
    return {"etcd cannot write " + path.string() + "; run `chown -R " +
            std::to_string(etcd.owner->user) + ":" + std::to_string(etcd.owner->group) + " " +
            ShellWord(top.string()) + "` there"};
  }
  return {};
}

std::vector<std::string> FindFaultsOfJoin(const machine::InstalledEtcd& etcd,
                                          const Members& members, machine::MemberNode& node,
                                          Files& files) {
  std::string read_only = DescribeReadOnly(machine::NearestDirectory(files, etcd.data_dir));
  if (!read_only.empty()) return {read_only};
  std::vector<std::string> entries;
  for (const Member& member : members) {
    for (const std::string& url : member.peer_urls) entries.push_back(member.name + "=" + url);
  }
  std::vector<std::string> faults;
  for (const Finding& each : node.CheckStart(ConditionsOf(etcd, members), Join(entries, ","))) {
    // The view of the machine already has the other checks.
    if (each.severity == Severity::kError && !machine::IsStartCheck(each.subject)) {
      faults.push_back(each.found);
    }
  }
  return faults;
}

bool IsTooOld(const std::string& version, const mvcc::Contents& contents) {
  const auto program = datadir::ParseTarget(version);
  const auto cluster = datadir::ParseTarget(contents.cluster_version);
  return program.ok() && cluster.ok() && *program < *cluster && !contents.downgrade;
}

}  // namespace warden::recover
