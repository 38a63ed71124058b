#include "exporter/upkeep/readiness.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/control_plane.h"
#include "exporter/machine/join_edit.h"
#include "exporter/machine/join_settings.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/upkeep/disk_room.h"
#include "exporter/upkeep/join.h"

namespace warden::upkeep {
namespace {

Finding DescribeInstalled(const machine::InstalledEtcd& etcd) {
  Finding finding{.subject = "etcd of " + etcd.source};
  if (!etcd.data_dir.empty()) {
    finding.found = "name " + (etcd.name.empty() ? "default" : etcd.name) + ", data in " +
                    etcd.data_dir.string() +
                    (etcd.wal_dir ? ", WAL in " + etcd.wal_dir->string() : "") +
                    (etcd.peer_urls.empty() ? "" : ", peer URL " + Join(etcd.peer_urls, ","));
  }
  if (etcd.unknown.empty()) return finding;
  finding.severity = Severity::kNotChecked;
  finding.found +=
      etcd.data_dir.empty() ? "its settings are unknown: " : "; only the running etcd shows this: ";
  finding.found += etcd.unknown;
  finding.advice = "`restore run` will need --data-dir, and `member replace` will need --manual";
  return finding;
}

Finding ReportNewAddress(const Look& state, const etcd::Member& member, const std::string& urls,
                         const std::string& evidence) {
  return {
      .severity = Severity::kWarning,
      .subject = "address of " + etcd::Describe(member),
      .found =
          "the cluster has this member at " + Join(member.peer_urls, ",") + ", but " + evidence,
      .advice = {"if its address has changed, run ",
                 {"member update", {NameInCommand(state.members, member), "--peer-urls", urls}}}};
}

// A member publishes its client URL at every start, but its peer URL only when it is added.
std::optional<Finding> FindMovedMember(const Look& state, const etcd::Member& member,
                                       const Env& env) {
  const auto responses = etcd::StatusByMember(state.view);
  if (member.peer_urls.empty() || !responses.contains(member.id)) return std::nullopt;
  const std::string& url = member.peer_urls.front();
  const auto peer = machine::ParseHostAndPort(url);
  const auto client = config::AddressOf(responses.at(member.id)->endpoint);
  if (!peer.ok() || !client || client->host == peer->host) return std::nullopt;
  const auto accepts = [&](const std::string& each) {
    const auto probe = machine::AskAddress(env.resolver, each, env.After(Seconds(2)));
    return probe.ok() && *probe == TcpAnswer::kAccepted;
  };
  const std::string moved =
      url.substr(0, url.find("://") + 3) + config::Format({client->host, peer->port});
  if (accepts(url) || !accepts(moved)) return std::nullopt;
  return ReportNewAddress(state, member, moved, "it accepts connections only at " + moved);
}

std::optional<Finding> FindClosedPort(const Look& state, const etcd::Member& member) {
  if (!state.IsClosed(member.peer_urls) || !state.Diagnose().Works(member.id)) return std::nullopt;
  // If all members refuse this host, a firewall is the more likely cause.
  const bool are_all_closed = state.IsClosed(state.PeerUrlsBeside(0));
  return Finding{.severity = are_all_closed ? Severity::kNotChecked : Severity::kWarning,
                 .subject = "address of " + etcd::Describe(member),
                 .found = "the member is healthy, but its peer URL " + Join(member.peer_urls, ",") +
                          " refuses connections from this host",
                 .advice = {"unless a firewall refuses them, the member is cut off after the next "
                            "restart: correct --listen-peer-urls, or the URL with ",
                            {"member update", {"NAME", "--peer-urls", "URL"}}}};
}

Findings CheckLocalMember(const Look& state, const etcd::Member& member,
                          const machine::InstalledEtcd& etcd, const Env& env) {
  Findings all = machine::CheckStart(etcd, StartConditionsFor(state, member.id), env);
  all.push_back(CheckRoomToReplace(env.files, etcd, etcd.data_dir.parent_path(), state));
  if (!etcd.settings_files.empty() && state.members.size() > 1) {
    const std::string cluster = InitialCluster(state.members, &member, etcd.name, etcd.peer_urls);
    const Status edit =
        machine::FindJoinEdit(env.files, etcd, machine::ThisMachine(), cluster, machine::kJoin)
            .status();
    if (!edit.ok()) {
      all.push_back({.severity = Severity::kNote,
                     .subject = "settings",
                     .found = "`member replace` would say: " + edit.message()});
    }
  }
  if (!etcd.image.empty() && etcd.distribution.empty()) {
    const Files::Path manifests = Files::Path(etcd.source).parent_path();
    const Status copies = machine::CheckNoManifestCopies(env.files, manifests, etcd.data_dir);
    if (!copies.ok()) {
      all.push_back({.severity = Severity::kWarning,
                     .subject = "manifests",
                     .found = copies.cause(),
                     .advice = copies.remedy()});
    }
  }
  const std::string subject = "repair of " + etcd.name;
  Findings shown;
  std::vector<std::string> passed;
  for (Finding& each : all) {
    if (each.severity == Severity::kOk) {
      passed.push_back(each.subject);
      continue;
    }
    each.subject = subject + ": " + each.subject;
    if (each.severity == Severity::kError) each.severity = Severity::kWarning;  // it works today
    shown.push_back(std::move(each));
  }
  if (!passed.empty())
    shown.push_back({.subject = subject, .found = "these checks pass: " + Join(passed, ", ")});
  return shown;
}

}  // namespace

void FindClosedUrls(Look& state, const std::vector<std::string>& more, Resolver& resolver,
                    const Clock& clock, const std::stop_token& stop) {
  std::vector<std::string> urls = state.PeerUrlsBeside(0);
  urls.insert(urls.end(), more.begin(), more.end());
  for (const std::string& url : urls) {
    // From another host, a loopback address would not reach the member.
    const bool is_elsewhere =
        machine::IsLoopbackUrl(url) &&
        std::ranges::none_of(state.view.endpoints, [](const etcd::EndpointView& each) {
          return machine::IsLoopbackUrl(each.endpoint.url);
        });
    if (is_elsewhere) continue;
    // A refused connection fails immediately, so a short timeout is enough.
    const auto probe = machine::AskAddress(
        resolver, url, {.at = clock.Steady() + Milliseconds(500), .stop = stop});
    if (probe.ok() && *probe == TcpAnswer::kRefused) state.closed_urls.insert(url);
  }
}

machine::StartConditions StartConditionsFor(const Look& state, std::uint64_t id) {
  machine::StartConditions conditions{.version = state.OldestVersion(),
                                      .other_peer_urls = state.PeerUrlsBeside(id),
                                      .live_peer_urls = {}};
  const diagnosis::Verdict verdict = state.Diagnose();
  for (const etcd::Member& each : state.members) {
    if (each.id == id || each.peer_urls.empty() || !verdict.Works(each.id)) continue;
    conditions.live_peer_urls.push_back(each.peer_urls.front());
  }
  return conditions;
}

Findings CheckReadiness(const Look& state, const std::vector<machine::InstalledEtcd>& installed,
                        const Env& env) {
  Findings findings;
  std::vector<std::uint64_t> reported;
  for (const machine::InstalledEtcd& etcd : installed) {
    if (etcd.runner == machine::Runner::kProcess) continue;
    const auto named = state.FindNamed(etcd.name);
    const etcd::Member* member = state.FindAt(etcd.peer_urls);
    if (member == nullptr && named.ok() && !etcd.peer_urls.empty()) {
      if (machine::ShareAnAddress((*named)->peer_urls, etcd.peer_urls, env)) {
        member = *named;
      } else if (state.members.size() == 1 || NamesAMember(etcd.initial_cluster, state.members)) {
        const std::string urls = Join(etcd.peer_urls, ",");
        findings.push_back(
            ReportNewAddress(state, **named, urls, etcd.source + " advertises " + urls));
        reported.push_back((*named)->id);
      }
    }
    if (member != nullptr || state.members.empty() || etcd.data_dir.empty()) {
      findings.push_back(DescribeInstalled(etcd));
    }
    if (member == nullptr) continue;
    std::ranges::move(CheckLocalMember(state, *member, etcd, env), std::back_inserter(findings));
  }
  if (state.members.size() < 2) return findings;
  Look probed = state;
  FindClosedUrls(probed, {}, env.resolver, env.clock, env.stop);
  for (const etcd::Member& member : state.members) {
    if (std::ranges::count(reported, member.id) > 0) continue;
    std::optional<Finding> finding = FindMovedMember(state, member, env);
    if (!finding) finding = FindClosedPort(probed, member);
    if (finding) findings.push_back(*std::move(finding));
  }
  return findings;
}

}  // namespace warden::upkeep
