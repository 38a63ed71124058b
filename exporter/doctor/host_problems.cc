#include "exporter/doctor/host_problems.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/doctor/down_members.h"
#include "exporter/machine/port_conflict.h"
#include "exporter/machine/preflight.h"
#include "exporter/machine/restart_check.h"
#include "exporter/machine/restart_loop.h"
#include "exporter/machine/second_cluster.h"
#include "exporter/machine/setting.h"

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

// The names in --initial-cluster that match no member by name or by peer URL.
std::vector<std::string> ListNonMembers(const machine::InstalledEtcd& etcd,
                                        const diagnosis::Verdict& verdict) {
  std::vector<std::string> names;
  for (const std::string_view entry : Split(etcd.initial_cluster, ',')) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string name(entry.substr(0, equals));
    const std::string url(entry.substr(equals + 1));
    const auto is_same = [&](const diagnosis::MemberVerdict& each) {
      return each.listed &&
             (each.listed->name == name || std::ranges::count(each.listed->peer_urls, url) > 0);
    };
    if (name == etcd.name || std::ranges::any_of(verdict.members, is_same)) continue;
    if (std::ranges::count(names, name) == 0) names.push_back(name);
  }
  return names;
}

// A member that has removed its peers looks like a healthy cluster of one.
void AddForceNewCluster(Files& files, const machine::InstalledEtcd& etcd,
                        diagnosis::MemberVerdict& member, diagnosis::Verdict& verdict) {
  if (etcd.is_hint || !etcd.settings.IsOn("force-new-cluster")) return;
  const Status problem =
      machine::DescribeForceNewCluster(machine::LocateSetting(files, etcd, "force-new-cluster"));
  Finding finding{.severity = Severity::kWarning,
                  .subject = machine::kForceNewClusterCheck,
                  .found = problem.cause(),
                  .advice = problem.remedy(),
                  .member_id = member.id,
                  .member = member.Label()};
  // A distribution sets the flag itself during a reset. Without a member list, nothing is compared.
  const bool is_comparable = etcd.distribution.empty() && member.listed.has_value();
  const auto missing = is_comparable ? ListNonMembers(etcd, verdict) : std::vector<std::string>();
  if (missing.empty()) {
    // With peers, the restart check has reported it.
    if (std::ranges::count(verdict.findings, finding.subject, &Finding::subject) > 0) return;
    member.warnings.emplace_back("has force-new-cluster set");
  } else {
    member.faults.emplace_back("has force-new-cluster set");
    finding.severity = Severity::kError;
    finding.found += fmt::format(", and --initial-cluster lists hosts that are not members: {}",
                                 Join(missing, ", "));
    finding.advice = Remedy("remove this setting, then check these hosts for newer data with ",
                            {"recover", {"--dry-run"}});
  }
  verdict.findings.insert(verdict.findings.begin(), std::move(finding));
}

// Without the setting, nothing tells a forced cluster from one that was scaled down on purpose.
void NoteFormerPeers(const machine::InstalledEtcd& etcd, const diagnosis::MemberVerdict& member,
                     diagnosis::Verdict& verdict) {
  if (etcd.is_hint || !member.listed || etcd.settings.IsOn("force-new-cluster")) return;
  const std::vector<std::string> missing = ListNonMembers(etcd, verdict);
  if (missing.empty()) return;
  const std::string found =
      fmt::format("{} is the only member, but its --initial-cluster also lists {}", member.Label(),
                  Join(missing, ", "));
  verdict.findings.push_back(
      {.severity = Severity::kNote,
       .subject = "members",
       .found = found,
       .advice = {"unless they were removed on purpose, check those hosts for newer data with ",
                  {"recover", {"--dry-run"}}}});
}

// Members that do not respond are left to ExplainDownMembers, which also reads their logs.
void AddRestartProblems(Files& files, const std::vector<machine::InstalledEtcd>& installed,
                        diagnosis::Verdict& verdict) {
  mvcc::MemberList listed;
  std::vector<std::uint64_t> working;
  for (const diagnosis::MemberVerdict& each : verdict.members) {
    if (each.listed) listed.push_back(*each.listed);
    if (each.works()) working.push_back(each.id);
  }
  for (const auto& check : machine::CheckRestarts(installed, listed, working, {.files = files})) {
    const auto member =
        std::ranges::find(verdict.members, check.member_id, &diagnosis::MemberVerdict::id);
    if (!member->answers) continue;
    for (const machine::Mismatch& each : check.problems) {
      if (each.effect != machine::Mismatch::Effect::kAtRestart) {
        AddHostProblem(each.problem, "is misconfigured", *member, verdict.findings);
        continue;
      }
      Finding finding = diagnosis::DescribeUnsafeRestart(each.problem);
      finding.found = member->Label() + " " + finding.found;
      finding.subject = each.check;
      finding.member_id = member->id;
      finding.member = member->Label();
      verdict.findings.push_back(std::move(finding));
    }
    if (check.unchecked.ok()) continue;
    verdict.unchecked.push_back({.severity = Severity::kNotChecked,
                                 .subject = "restart",
                                 .found = "it is unknown whether " + member->Label() +
                                          " would survive a restart: " + check.unchecked.cause(),
                                 .advice = check.unchecked.remedy()});
  }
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
  AddRestartProblems(files, *installed, verdict);
  for (const machine::InstalledEtcd& etcd : *installed) {
    diagnosis::MemberVerdict* member = FindMemberAt(etcd, verdict);
    if (member == nullptr) continue;
    AddForceNewCluster(files, etcd, *member, verdict);
    const auto loop = machine::FindRestartLoop(files, etcd, now);
    if (loop && (loop->was_ready || !member->works()))
      AddHostProblem(loop->error, "is in a restart loop", *member, verdict.findings);
    if (verdict.members.size() != 1) continue;
    Status second;
    if (member->status)
      second = machine::CheckForSecondCluster(etcd, member->status->cluster_id, {.files = files});
    if (second.ok()) {
      NoteFormerPeers(etcd, *member, verdict);
      continue;
    }
    AddHostProblem(second, "is in a split brain", *member, verdict.findings);
    verdict.findings.front().cause = Cause::kSplitView;
  }
}

}  // namespace warden::doctor
