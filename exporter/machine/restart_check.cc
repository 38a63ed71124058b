#include "exporter/machine/restart_check.h"

#include <algorithm>
#include <list>
#include <utility>

#include "exporter/http_client/client.h"
#include "exporter/machine/certificate_mismatches.h"

namespace warden::machine {
namespace {

constexpr Seconds kPeerHandshakeTimeout{1};

RestartCheck CompareWithPeers(const EtcdSetup& setup, const mvcc::Member& own,
                              std::vector<ComparedMember> peers, bool has_peers, bool works,
                              WallTime now) {
  peers.push_back({.name = own.name,
                   .setup = setup,
                   .peer_urls = own.peer_urls,
                   .has_peers = has_peers,
                   .is_running = true,
                   .works = works,
                   .accepts_peers = works});
  RestartCheck check{own.id, FindMismatches(peers, now).back(), setup.trial.unchecked};
  std::erase_if(check.problems,
                [](const Mismatch& each) { return each.effect == Mismatch::Effect::kPossible; });
  return check;
}

EtcdSetup FetchPeerCertificate(const mvcc::Member& peer, const Env& env) {
  EtcdSetup setup;
  const auto url = config::ParseEndpoint(peer.peer_urls.empty() ? "" : peer.peer_urls.front());
  if (!url.ok() || !url->tls) return setup;
  const auto pem = http_client::Client({}, env.clock)
                       .GetCertificates(*url, env.After(kPeerHandshakeTimeout))
                       .IgnoreError("the diagnosis reports a peer that is down");
  if (pem) setup.certificates["peer-cert-file"] = *pem;
  return setup;
}

}  // namespace

const mvcc::Member* FindOwnMember(const EtcdSetup& setup, const mvcc::MemberList& members) {
  const auto shares_url = [&](const char* flag, const std::vector<std::string>& listed) {
    const std::vector<std::string> urls = setup.GetList(flag);
    return std::ranges::find_first_of(urls, listed) != urls.end();
  };
  // The name alone would also match the unused unit of a package, which has the host's name.
  const auto found = std::ranges::find_if(members, [&](const mvcc::Member& each) {
    if (setup.stored.id != 0 && setup.uses_data_dir) return each.id == setup.stored.id;
    return shares_url("initial-advertise-peer-urls", each.peer_urls) ||
           (each.name == setup.Get("name").value &&
            shares_url("advertise-client-urls", each.client_urls));
  });
  return found == members.end() ? nullptr : &*found;
}

std::map<std::uint64_t, Status> FindRestartProblems(const std::vector<EtcdSetup>& setups,
                                                    const mvcc::MemberList& members, WallTime now) {
  std::map<std::uint64_t, Status> problems;
  for (const EtcdSetup& setup : setups) {
    const mvcc::Member* own = FindOwnMember(setup, members);
    if (own == nullptr) continue;
    const RestartCheck check = CompareWithPeers(setup, *own, {}, members.size() > 1, true, now);
    for (const Mismatch& each : check.problems) {
      // Expiry has alerts of its own.
      if (!each.problem.Is(kCertificateExpired)) problems.emplace(own->id, each.problem);
    }
  }
  return problems;
}

std::vector<RestartCheck> CheckRestarts(const std::vector<InstalledEtcd>& installed,
                                        const mvcc::MemberList& members,
                                        const std::vector<std::uint64_t>& working, const Env& env) {
  std::vector<RestartCheck> checks;
  for (const InstalledEtcd& etcd : installed) {
    if (etcd.runner == Runner::kProcess) continue;
    EtcdSetup setup = ReadEtcdSetup(etcd, "", {}, true, env);
    const mvcc::Member* own = FindOwnMember(setup, members);
    if (own == nullptr) continue;
    // An etcd without keys may have been started on the wrong directory, which its log shows.
    const EtcdLog log = setup.stored.has_keys ? EtcdLog() : ReadEtcdLog(env.files, etcd);
    setup = InspectEtcd(etcd, log, true, env);
    setup.service_exit.reset();  // it is running again

    std::list<EtcdSetup> certificates;  // ComparedMember refers to them
    std::vector<ComparedMember> peers;
    for (const mvcc::Member& each : members) {
      if (&each == own || !setup.certificates.contains("peer-trusted-ca-file")) continue;
      peers.push_back({.name = each.name,
                       .setup = certificates.emplace_back(FetchPeerCertificate(each, env)),
                       .works = true,
                       .is_inspected = false});
    }
    checks.push_back(CompareWithPeers(setup, *own, std::move(peers), members.size() > 1,
                                      std::ranges::count(working, own->id) > 0, env.clock.Now()));
  }
  return checks;
}

}  // namespace warden::machine
