#include "exporter/doctor/host_problems.h"

#include <algorithm>

#include "exporter/base/host.h"
#include "exporter/doctor/down_members.h"
#include "exporter/machine/port_conflict.h"
#include "exporter/machine/restart_loop.h"
#include "exporter/machine/second_cluster.h"

namespace warden::doctor {
namespace {

diagnosis::MemberVerdict* FindMemberAt(const machine::InstalledEtcd& etcd,
                                       diagnosis::Verdict& verdict) {
  const std::vector<std::string> urls = machine::ClientUrlsOf(etcd);
  const auto found = std::ranges::find_if(
      verdict.members, [&](const auto& member) { return HasEndpointIn(member, urls); });
  return found == verdict.members.end() ? nullptr : &*found;
}

void AddHostProblem(const Status& problem, const char* summary, diagnosis::MemberVerdict& member,
                    Findings& findings) {
  member.faults.emplace_back(summary);
  findings.insert(findings.begin(), Finding{.severity = Severity::kError,
                                            .subject = "etcd",
                                            .found = problem.cause(),
                                            .advice = problem.remedy(),
                                            .member_id = member.id,
                                            .member = member.Label()});
}

}  // namespace

void AddHostProblems(Files& files, WallTime now, diagnosis::Verdict& verdict) {
  // This runs for every `status`, so it reads the unit files and does not wait for systemd.
  const auto installed = machine::FindInstalled(files, {.host = HostName()})
                             .IgnoreError("`doctor` reports settings that it cannot read");
  if (!installed) return;
  if (const auto conflict = machine::FindPortConflict(files, *installed)) {
    diagnosis::MemberVerdict* member = FindMemberAt(conflict->blocked, verdict);
    if (member == nullptr) member = FindMemberAt(conflict->holder, verdict);
    if (member != nullptr)
      AddHostProblem(conflict->error, "has a port conflict", *member, verdict.findings);
  }
  for (const machine::InstalledEtcd& etcd : *installed) {
    diagnosis::MemberVerdict* member = FindMemberAt(etcd, verdict);
    if (member == nullptr) continue;
    const auto loop = machine::FindRestartLoop(files, etcd, now);
    if (loop && (loop->was_ready || !member->works()))
      AddHostProblem(loop->error, "is in a restart loop", *member, verdict.findings);
    if (verdict.members.size() != 1 || !member->status) continue;
    const Status second =
        machine::CheckForSecondCluster(etcd, member->status->cluster_id, {.files = files});
    if (!second.ok()) AddHostProblem(second, "is in a split brain", *member, verdict.findings);
  }
}

}  // namespace warden::doctor
