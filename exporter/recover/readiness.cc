#include "exporter/recover/readiness.h"

#include "exporter/base/text.h"
#include "exporter/machine/host_errors.h"
#include "exporter/recover/inspection.h"

namespace warden::recover {

Status CheckIsManaged(const machine::InstalledEtcd& etcd) {
  if (!etcd.settings_files.empty() || etcd.supervisor || etcd.distribution == machine::kK0s)
    return {};
  return Refusal(
      "the command cannot stop and start " + etcd.source + ", because " +
          (etcd.unknown.empty() ? "it does not have its own service or static pod" : etcd.unknown),
      {"follow the steps in ", {"help", {"restore-by-hand"}}});
}

std::vector<Status> FindJoinBlockers(const machine::InstalledEtcd& etcd, const Members& members,
                                     machine::MemberNode& node, Files& files) {
  const Status read_only =
      machine::CheckNotReadOnly(machine::NearestDirectory(files, etcd.data_dir));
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

}  // namespace warden::recover
