#include "exporter/doctor/cluster.h"

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/etcd/discovery.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/rights.h"
#include "exporter/etcd/shared_address.h"
#include "exporter/health/overview.h"

namespace warden::doctor {
namespace {

using etcd::EndpointView;

std::string AdviceOn(const etcd::RpcError& error) {
  const bool has_tls_fault =
      error.reason == etcd::Reason::kTls && error.tls_fault != etcd::TlsFault::kOther;
  if (has_tls_fault) return "see \"certificates\" below";
  if (etcd::IsRefusal(error) && !error.is_login_timeout) return "see \"users\" below";
  return error.remedy.empty() ? "check the etcd log" : error.remedy;
}

// The diagnosis blames this host's network or DNS, and CheckHealth reports why.
bool IsBlockedFromHere(const health::Member& member) {
  return member.blind_spot == Cause::kPathBlocked || member.blind_spot == Cause::kLookupFailed;
}

Finding CheckEndpoint(const EndpointView& endpoint, const ClusterFacts& facts) {
  Finding check{.subject = "endpoint " + endpoint.endpoint.url};
  // Several endpoints can lead to one member.
  const auto member = std::ranges::find_if(facts.health.members, [&](const health::Member& each) {
    const auto& status = endpoint.status.value;
    if (status && each.listed)
      return each.id == status->member_id && status->cluster_id == facts.health.id;
    return each.endpoint == endpoint.endpoint.url;
  });
  const bool is_known = member != facts.health.members.end();
  if (is_known) check.member = member->name;
  if (is_known && member->state == diagnosis::MemberState::kFails) {
    check.severity = Severity::kError;
    check.found = member->Label() + " is reachable but unhealthy";
    check.advice = "see \"health\" below";
    return check;
  }
  if (!endpoint.status.ok()) {
    const etcd::RpcError& error = *endpoint.status.error;
    check.severity = Severity::kError;
    check.found = error.message;
    check.advice = AdviceOn(error);
    // Only the roster shows whether the endpoint is that of a removed member.
    for (const Finding& finding : facts.health.findings) {
      if (finding.key() != MemberKey(0, endpoint.endpoint.url)) continue;
      if (finding.cause == Cause::kNoConnection && !finding.advice.empty())
        check.advice = finding.advice;
    }
    if (std::ranges::count(facts.down, endpoint.endpoint.url, &DownMember::endpoint) > 0 ||
        (is_known && IsBlockedFromHere(*member)))
      check.advice = "see \"health\" below";
    if (is_known && member->is_obsolete) check.severity = Severity::kWarning;
    return check;
  }
  const etcd::MemberStatus& status = *endpoint.status.value;
  if (status.cluster_id != facts.health.id) {
    check.severity = Severity::kError;
    check.found = "the endpoint belongs to a different cluster, " + FormatId(status.cluster_id);
    check.advice =
        "check the address, and whether this server was started without its data; see the runbook "
        "for EtcdEndpointWrongCluster";
    return check;
  }
  const auto took = std::chrono::ceil<Milliseconds>(endpoint.status.duration);
  const bool is_named = is_known && !member->name.empty();
  const std::string name = is_named ? member->name : "member " + FormatId(status.member_id);
  check.found = facts.health.is_kine ? "kine" : name + ", etcd " + status.version;
  if (is_known && !member->role.empty()) check.found += ", " + member->role;
  check.found += ", responded in " + FormatDuration(took);
  return check;
}

// Whether a configured endpoint leads to the member, or has its address.
bool IsCovered(const health::Member& member, const etcd::MemberList& members,
               const etcd::ClusterView& view) {
  return std::ranges::any_of(view.endpoints, [&](const EndpointView& endpoint) {
    if (endpoint.discovered) return false;
    const auto who = etcd::IdentityOf(endpoint);
    if (who && who->member_id == member.id) return true;
    // Members that listen only on loopback have a finding of their own.
    return etcd::Advertises(*member.listed, endpoint) &&
           (member.is_hidden || !etcd::RespondsAtSharedAddress(endpoint, members));
  });
}

Finding JudgeUncovered(const etcd::Member& member, bool is_reached, const ClusterFacts& facts) {
  Finding check{.severity = Severity::kWarning, .subject = "member " + etcd::Describe(member)};
  if (member.client_urls.empty()) {
    check.found = "added but never started";
    check.advice = std::string("start the member, or remove it from the cluster") +
                   (member.is_learner ? "" : ", because it counts towards the quorum");
    return check;
  }
  const std::string urls = Join(etcd::ReachableClientUrls(member), ", ");
  // Only a configured cluster has a name. Without a configuration, nothing is monitored anyway.
  if (is_reached && (facts.config.discover || facts.config.name.empty())) {
    check.severity = Severity::kOk;
    check.found = "discovered at " + urls;
    return check;
  }
  if (is_reached) {
    check.found = "no configured endpoint reaches this member, so it is not monitored";
    check.advice = "add " + urls + " to the endpoints, or set `discover: true`";
    return check;
  }
  check.severity = Severity::kError;
  const auto is_blocked = [&](const health::Member& each) {
    return each.id == member.id && IsBlockedFromHere(each);
  };
  if (std::ranges::any_of(facts.health.members, is_blocked)) {
    check.found = "cannot be reached from this host at its advertised client URLs, " + urls;
    check.advice = "see \"health\" below, or add an endpoint that reaches the member";
    return check;
  }
  check.found = "is not responding at its advertised client URLs, " + urls;
  check.advice =
      "check that the member is running. If it is, add an endpoint that reaches it, or correct its "
      "--advertise-client-urls";
  return check;
}

// What the other checks say in their own words.
bool IsSaidElsewhere(const Finding& finding, const ClusterFacts& facts) {
  if (finding.alert.starts_with("EtcdCertificate")) return true;
  // The daemon, or the peers of a member, can find a fault that the endpoints do not show here.
  const auto member = std::ranges::find(facts.health.members, finding.key(), &health::Member::key);
  const bool is_unseen =
      finding.cause == Cause::kNoConnection && member != facts.health.members.end() &&
      (member->status || std::ranges::any_of(facts.view.endpoints, [&](const EndpointView& each) {
         return each.status.ok() && each.endpoint.url == member->endpoint;
       }));
  return !is_unseen &&
         diagnosis::EntryOf(finding.cause).in_doctor == diagnosis::CauseEntry::InDoctor::kOwnCheck;
}

Finding ToCheck(Finding finding, std::string subject) {
  finding.subject = std::move(subject);
  if (finding.since) finding.found += " (since " + Absolute(*finding.since) + ")";
  finding.advice = health::AdviseWithRunbook(finding);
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
  Findings checks;
  for (const EndpointView& endpoint : facts.view.endpoints) {
    if (!endpoint.discovered) checks.push_back(CheckEndpoint(endpoint, facts));
  }
  return checks;
}

Findings CheckCoverage(const ClusterFacts& facts) {
  const auto members = etcd::AgreedMembers(facts.view, facts.health.id);
  if (!members) {
    if (VersionsOf(facts.view).empty()) return {};  // each endpoint has its error
    return {{.severity = Severity::kNotChecked,
             .subject = "members",
             .found = "no member returned the member list"}};
  }
  Findings checks;
  for (const health::Member& member : facts.health.members) {
    if (!member.listed || IsCovered(member, *members, facts.view)) continue;
    checks.push_back(JudgeUncovered(*member.listed, member.status.has_value(), facts));
  }
  const bool has_hidden =
      std::ranges::count(facts.health.findings, Cause::kOnlyLoopback, &Finding::cause) > 0;
  if (checks.empty() && !has_hidden) {
    checks.push_back(
        {.subject = "members",
         .found = "the endpoints cover every member (" + std::to_string(members->size()) + ")"});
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
  // Hashing stalls a member's writes, so by default a backup leaves out the leader.
  const auto& backup = facts.config.backup;
  // No setting helps if the other members listen only on loopback, which other checks report.
  const bool reaches_peers = std::ranges::none_of(facts.health.members, &health::Member::is_hidden);
  if (backup && backup->attest != config::AttestPolicy::kAll && !facts.config.hashkv &&
      facts.health.voters > 1 && reaches_peers) {
    checks.push_back({.severity = Severity::kNotChecked,
                      .subject = "consistency",
                      .found = "the leader's data is not compared with the other members",
                      .advice = Remedy("configure `hashkv` or `attest: all`, or run ",
                                       {"endpoint hashkv", {"--cluster", facts.config.name}})});
  }
  return checks;
}

Findings CheckLogin(const ClusterFacts& facts, const Status& login) {
  if (login.ok()) return {};
  return {{.severity = Severity::kError,
           .subject = "login",
           .found = login.message(),
           .advice = "check the name and the password of user " + facts.config.auth->username,
           .blocks_installation = true}};
}

Findings CheckRights(const ClusterFacts& facts, const std::optional<Status>& snapshot) {
  Finding users{.subject = "users", .blocks_installation = true};
  const bool is_refused =
      std::ranges::any_of(facts.view.endpoints, [](const EndpointView& endpoint) {
        const auto& error = endpoint.status.error;
        return error && etcd::IsRefusal(*error) && !error->is_login_timeout;
      });
  const bool may_not_take = snapshot && snapshot->code() == Code::kPermissionDenied;
  const bool asks = facts.view.auth_enabled.value_or(is_refused || may_not_take);
  const std::string rights = DescribeRights(VersionsOf(facts.view));
  if (asks) {
    users.found = "authentication is on in etcd" + rights;
  } else if (facts.view.auth_enabled) {
    users.found = "etcd authentication is disabled";
  } else {
    users.found = "etcd does not show whether authentication is on" + rights;
  }
  if (is_refused) {
    users.severity = Severity::kError;
    users.found += "; etcd rejects etcd-warden's credentials";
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
    right.found = "snapshot permission verified";
  } else {
    right.severity = facts.config.backup ? Severity::kError : Severity::kNote;
    right.found = may_not_take ? snapshot->cause() : snapshot->message();
    right.advice = may_not_take ? "only users with the root role can take snapshots; set separate "
                                  "users with `auth: {monitor: {...}, backup: {...}}`"
                                : "check the member's log, and try again";
    if (may_not_take && !snapshot->remedy().empty()) right.advice = snapshot->remedy();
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
    checks.push_back(
        {.subject = "clock",
         .found = "no clock skew on " + Count(static_cast<std::uint64_t>(agreed), "member")});
  }
  return checks;
}

}  // namespace warden::doctor
