#include "exporter/doctor/cluster.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/rights.h"

namespace warden::doctor {
namespace {

using etcd::EndpointView;

std::string NameOf(const EndpointView& endpoint, const etcd::MemberList& members) {
  const etcd::MemberStatus& status = *endpoint.status.value;
  const std::string name = etcd::MemberName(members, status.member_id);
  return name.empty() ? "member " + FormatId(status.member_id) : name;
}

std::string AdviceOn(const etcd::RpcError& error) {
  const bool has_tls_fault =
      error.reason == etcd::Reason::kTls && error.tls_fault != etcd::TlsFault::kOther;
  if (has_tls_fault) return "see \"certificates\" below";
  if (etcd::IsRefusal(error)) return "see \"users\" below";
  return error.remedy.empty() ? "read the log of this etcd" : error.remedy;
}

Finding CheckEndpoint(const EndpointView& endpoint, const ClusterFacts& facts,
                      const etcd::MemberList& members) {
  Finding check{.subject = "endpoint " + endpoint.endpoint.url};
  const auto member =
      std::ranges::find(facts.health.members, endpoint.endpoint.url, &health::Member::endpoint);
  const bool is_known = member != facts.health.members.end();
  if (is_known && member->state == diagnosis::MemberState::kFails) {
    check.severity = Severity::kError;
    check.found = member->Label() + " answers, but does not work";
    check.advice = "see \"health\" below";
    return check;
  }
  if (!endpoint.status.ok()) {
    const etcd::RpcError& error = *endpoint.status.error;
    check.severity = Severity::kError;
    check.found = error.message;
    check.advice = AdviceOn(error);
    return check;
  }
  const etcd::MemberStatus& status = *endpoint.status.value;
  if (const auto main = etcd::MainClusterId(facts.view); status.cluster_id != main) {
    check.severity = Severity::kError;
    check.found = "the endpoint belongs to another cluster than the other endpoints, " +
                  FormatId(status.cluster_id);
    check.advice = "remove the endpoint from this cluster, or add its cluster to the configuration";
    return check;
  }
  const auto took = std::chrono::ceil<Milliseconds>(endpoint.status.duration);
  check.found =
      facts.health.is_kine ? "kine" : NameOf(endpoint, members) + ", etcd " + status.version;
  if (is_known && !member->role.empty()) check.found += ", " + member->role;
  check.found += ", answers in " + FormatDuration(took);
  return check;
}

// The members that no configured endpoint reaches.
etcd::MemberList Uncovered(const ClusterFacts& facts, const etcd::MemberList& members) {
  std::set<std::uint64_t> reached;
  std::set<std::string> addresses;
  for (const EndpointView& endpoint : facts.view.endpoints) {
    if (endpoint.discovered) continue;
    addresses.insert(etcd::AddressOf(endpoint.endpoint.url));
    if (const auto who = etcd::IdentityOf(endpoint)) reached.insert(who->member_id);
  }
  etcd::MemberList uncovered;
  std::ranges::copy_if(members, std::back_inserter(uncovered), [&](const etcd::Member& member) {
    return !reached.contains(member.id) &&
           std::ranges::none_of(member.client_urls, [&](const std::string& url) {
             return addresses.contains(etcd::AddressOf(url));
           });
  });
  return uncovered;
}

// Whether this machine reaches what the member advertises.
bool IsReached(const etcd::Member& member, const etcd::ClusterView& view) {
  return std::ranges::any_of(view.endpoints, [&](const EndpointView& endpoint) {
    return endpoint.status.ok() && endpoint.status.value->member_id == member.id;
  });
}

Finding JudgeUncovered(const etcd::Member& member, const ClusterFacts& facts) {
  Finding check{.severity = Severity::kWarning, .subject = "member " + etcd::Describe(member)};
  if (member.client_urls.empty()) {
    check.found = "was added to the cluster, but has never started";
    check.advice = std::string("start the member, or remove it from the cluster") +
                   (member.is_learner ? "" : ", because it counts towards the quorum");
    return check;
  }
  const std::string urls = Join(member.client_urls, ", ");
  const bool is_reached = IsReached(member, facts.view);
  if (is_reached && facts.config.discover) {
    check.severity = Severity::kOk;
    check.found = "was found by `discover` at " + urls;
    return check;
  }
  if (is_reached) {
    check.found = "no configured endpoint reaches this member, so it is not monitored";
    check.advice = "add " + urls + " to the endpoints, or set `discover: true`";
    return check;
  }
  check.severity = Severity::kError;
  check.found = "does not answer at its advertised client URLs, " + urls;
  check.advice =
      "check that the member runs. If it runs, add an endpoint that reaches it, or correct its "
      "--advertise-client-urls";
  return check;
}

// What the other checks say in their own words.
bool IsSaidElsewhere(const Finding& finding, const ClusterFacts& facts) {
  constexpr std::array kElsewhere = {Cause::kNoConnection, Cause::kHandshakeRefused,
                                     Cause::kNotStarted,   Cause::kWrongCluster,
                                     Cause::kUserRefused,  Cause::kClockOff};
  if (finding.alert.starts_with("EtcdCertificate")) return true;
  // The daemon, or the peers of a member, can find a fault that the endpoints do not show here.
  const auto member =
      std::ranges::find(facts.health.members, finding.member, &health::Member::Label);
  const bool is_unseen =
      finding.cause == Cause::kNoConnection && member != facts.health.members.end() &&
      (member->status || std::ranges::any_of(facts.view.endpoints, [&](const EndpointView& each) {
         return each.status.ok() && each.endpoint.url == member->endpoint;
       }));
  return !is_unseen && std::ranges::count(kElsewhere, finding.cause) > 0;
}

Finding ToCheck(Finding finding, std::string subject) {
  finding.subject = std::move(subject);
  if (finding.since) finding.found += " (since " + Absolute(*finding.since) + " UTC)";
  if (!finding.alert.empty()) {
    finding.advice +=
        (finding.advice.empty() ? "" : "; ") + ("see the runbook of " + finding.alert);
  }
  return finding;
}

// The versions that answered, each once.
std::set<std::string> VersionsOf(const etcd::ClusterView& view) {
  std::set<std::string> versions;
  for (const EndpointView& endpoint : view.endpoints) {
    if (endpoint.status.ok()) versions.insert(endpoint.status.value->version);
  }
  return versions;
}

// "; etcd 3.6.1 tells ...", or nothing of none.
std::string DescribeRights(const std::set<std::string>& versions) {
  std::vector<std::string> parts;
  for (const std::string& version : versions) {
    const etcd::Rights rights = etcd::RightsOf(version);
    parts.push_back("etcd " + version + " shows its status to " +
                    std::string(etcd::AskerName(rights.status)) + ", the member list to " +
                    std::string(etcd::AskerName(rights.member_list)) +
                    ", and sends snapshots to root only");
  }
  return parts.empty() ? "" : "; " + Join(parts, "; ");
}

}  // namespace

Findings CheckEndpoints(const ClusterFacts& facts) {
  const etcd::MemberList members = etcd::AgreedMembers(facts.view).value_or(etcd::MemberList());
  Findings checks;
  for (const EndpointView& endpoint : facts.view.endpoints) {
    if (!endpoint.discovered) checks.push_back(CheckEndpoint(endpoint, facts, members));
  }
  return checks;
}

Findings CheckCoverage(const ClusterFacts& facts) {
  const auto members = etcd::AgreedMembers(facts.view);
  if (!members) return {};
  Findings checks;
  for (const etcd::Member& member : Uncovered(facts, *members)) {
    checks.push_back(JudgeUncovered(member, facts));
  }
  const bool has_hidden =
      std::ranges::count(facts.health.findings, Cause::kOnlyLoopback, &Finding::cause) > 0;
  if (checks.empty() && !has_hidden) {
    checks.push_back(
        {.subject = "members",
         .found = Count(members->size(), "member") + ", and the endpoints reach all of them"});
  }
  return checks;
}

Findings CheckHealth(const ClusterFacts& facts) {
  Findings checks;
  if (facts.health.state == health::State::kOk && !facts.health.is_kine) {
    const bool has_quotas = std::ranges::all_of(
        facts.health.members, [](const health::Member& each) { return each.quota.is_known(); });
    checks.push_back({.subject = "health",
                      .found = std::string("the cluster has a quorum and no alarms") +
                               (has_quotas ? ", and the databases are below the quota" : "")});
  }
  for (const Finding& finding : facts.health.findings) {
    const bool is_quota = finding.cause == Cause::kQuotaUnknown;
    if (!IsSaidElsewhere(finding, facts))
      checks.push_back(ToCheck(finding, is_quota ? "quota" : "health"));
  }
  return checks;
}

Findings CheckLogin(const ClusterFacts& facts, const Status& login) {
  if (login.ok()) return {};
  return {{.severity = Severity::kError,
           .subject = "login",
           .found = login.message(),
           .advice = "check the name and the password of user " + facts.config.auth->username}};
}

Findings CheckRights(const ClusterFacts& facts, const std::optional<Status>& snapshot) {
  Finding users{.subject = "users"};
  const bool is_refused =
      std::ranges::any_of(facts.view.endpoints, [](const EndpointView& endpoint) {
        return endpoint.status.error && etcd::IsRefusal(*endpoint.status.error);
      });
  const bool may_not_take = snapshot && snapshot->code() == Code::kPermissionDenied;
  const bool asks = facts.view.auth_enabled.value_or(is_refused || may_not_take);
  const std::string rights = DescribeRights(VersionsOf(facts.view));
  if (asks) {
    users.found = "authentication is on in etcd" + rights;
  } else if (facts.view.auth_enabled) {
    users.found = "authentication is off in etcd";
  } else {
    users.found = "etcd does not show whether authentication is on" + rights;
  }
  if (is_refused) {
    users.severity = Severity::kError;
    users.found += "; etcd refuses the user of etcd-warden";
    users.advice = facts.config.auth
                       ? "check the password. Some patch releases show their status to root only: "
                         "upgrade etcd, or run `etcdctl user grant-role " +
                             facts.config.auth->username + " root`"
                       : "set a user with `auth` in the configuration, or with --user";
  }
  Findings checks;
  if (is_refused || !VersionsOf(facts.view).empty()) checks.push_back(std::move(users));
  if (!snapshot) return checks;
  Finding right{.subject = "snapshots"};
  if (snapshot->ok()) {
    right.found = "etcd sends snapshots to this user (one was started and cancelled)";
  } else {
    right.severity = facts.config.backup ? Severity::kError : Severity::kNote;
    right.found = snapshot->message();
    right.advice = may_not_take ? "only users with the role root can take snapshots; set separate "
                                  "users with `auth: {monitor: {...}, backup: {...}}`"
                                : "read the log of this member, and try again";
  }
  checks.push_back(std::move(right));
  return checks;
}

Findings CheckClocks(const ClusterFacts& facts) {
  Findings checks;
  for (const Finding& finding : facts.health.findings) {
    if (finding.cause == Cause::kClockOff) checks.push_back(ToCheck(finding, "clock"));
  }
  const auto agreed = std::ranges::count_if(facts.health.members, [](const health::Member& member) {
    return member.figures.clock_offset == Seconds(0);
  });
  if (agreed > 0) {
    checks.push_back({.subject = "clock",
                      .found = "the clock of " +
                               Count(static_cast<std::uint64_t>(agreed), "member") +
                               " agrees with the clock of this machine"});
  }
  return checks;
}

}  // namespace warden::doctor
