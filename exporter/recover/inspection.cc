#include "exporter/recover/inspection.h"

#include <algorithm>

#include "exporter/base/host.h"
#include "exporter/base/socket.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/disk_use.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/machine/port_conflict.h"
#include "exporter/machine/restart_loop.h"
#include "exporter/recover/host_comparison.h"
#include "exporter/restore/run/down.h"
#include "exporter/restore/run/journal.h"
#include "exporter/upkeep/data_fault.h"
#include "exporter/upkeep/guard.h"
#include "exporter/upkeep/membership.h"
#include "exporter/upkeep/replace_journal.h"
#include "exporter/upkeep/stale_members.h"

namespace warden::recover {
namespace {

constexpr Seconds kQueryTimeout{3};

// The remedy for the faults of a member; empty if none is known.
Remedy AdviseOn(const diagnosis::MemberVerdict& member, const diagnosis::Verdict& verdict) {
  if (!member.remedies.empty()) return upkeep::JoinRemedies(member.remedies);
  for (const Finding& finding : verdict.findings) {
    if (finding.cause == Cause::kAlarmCorrupt) {
      return "once all members have the same data, clear the alarm with `etcdctl alarm disarm`";
    }
    const bool is_own = finding.member_id == member.id || !finding.is_of_member;
    if (is_own && !finding.advice.empty()) return finding.advice;
  }
  return "";
}

bool NeedsLogin(const etcd::ClusterView& view, const std::string& url) {
  return std::ranges::any_of(view.endpoints, [&](const etcd::EndpointView& each) {
    const auto& error = each.read && each.read->error ? each.read->error : each.status.error;
    return each.endpoint.url == url && error && error->reason == etcd::Reason::kUnauthenticated;
  });
}

LiveView QueryOnce(etcd::Cluster& cluster, const Clock& clock, const std::stop_token& stop) {
  const Result<upkeep::Look> polled = upkeep::LookAtMembers(cluster, clock, kQueryTimeout, stop);
  return polled.ok() ? DescribeCluster(*polled) : LiveView{.failure = polled.error()};
}

// Returns only a confirmed result, because a removal checks again.
Status FindStaleMembersFrom(const etcd::ClusterOptions& own, const LiveView& view,
                            const std::string& version, const Env& env) {
  const bool is_affected = version.empty() || upkeep::CrashesOnStaleMember(version);
  if (!is_affected || std::ranges::all_of(view.members, &LiveMember::responds)) return {};
  const auto cluster = etcd::MakeCluster(own, env.clock);
  const auto state = upkeep::LookAtMembers(*cluster, env.clock, kQueryTimeout, env.stop);
  const Status checked = state.ok() ? upkeep::CheckNoStaleMembers(*state, *cluster, env) : Status();
  return checked.Is(upkeep::kStaleMember) ? checked : Status();
}

// A stopped distribution may not reveal its member's name and URLs, so the member is matched by
// address. A distribution's peer URLs always contain an IP address.
bool IsOnThisHost(const std::string& peer_url) {
  const auto address = machine::ParseHostAndPort(peer_url);
  const Result<IpAddress> ip = ParseIpAddress(address.ok() ? address->host : "");
  return ip.ok() && !machine::IsLoopbackUrl(peer_url) && !IsForeignAddress(*ip);
}

// Skips runs that failed before the swap, because they never created a cluster on this host.
Result<std::vector<PastRestore>> ReadPastRestores(Files& files, const Files::Path& data_dir) {
  std::vector<PastRestore> past_restores;
  WARDEN_ASSIGN_OR_RETURN(const auto journals, IfPresent(restore::FindJournals(files, data_dir)));
  if (!journals) return past_restores;
  for (const restore::Journal& each : *journals) {
    const std::uint64_t id = each.cluster.cluster_id;
    const bool is_known = std::ranges::count(past_restores, id, &PastRestore::cluster_id) > 0;
    if (id == 0 || each.moves.empty() || is_known) continue;
    past_restores.push_back(
        {.cluster_id = id,
         .revision = each.cluster.revision,
         .undone = each.state == restore::RunState::kUndone ? each.ended : std::nullopt});
  }
  return past_restores;
}

Result<std::optional<NativeSnapshot>> FindNativeSnapshot(Files& files,
                                                         const Files::Path& directory) {
  std::optional<NativeSnapshot> newest;
  if (directory.empty()) return newest;
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.List(directory)));
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    if (!entry.is_regular || entry.size_bytes == 0 || entry.name.ends_with(".part")) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto file, files.Open(directory / entry.name));
    WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
    const WallTime written{Seconds(state.changed_seconds)};
    if (!newest || written > newest->written) newest = {directory / entry.name, written};
  }
  return newest;
}

Status CheckPortConflict(Files& files, const machine::InstalledEtcd& etcd) {
  if (etcd.supervisor) return {};
  const auto installed = machine::FindInstalled(files, {.host = HostName()})
                             .IgnoreError("a failed start still reports the port");
  const auto conflict = installed ? machine::FindPortConflict(files, *installed) : std::nullopt;
  const bool is_involved = conflict && (conflict->blocked.data_dir == etcd.data_dir ||
                                        conflict->holder.data_dir == etcd.data_dir);
  return is_involved ? conflict->error : Status();
}

}  // namespace

Member MemberOf(const machine::InstalledEtcd& etcd) {
  return {.name = etcd.name.empty() ? "default" : etcd.name,
          .peer_urls = etcd.peer_urls.empty() ? std::vector<std::string>{"http://localhost:2380"}
                                              : etcd.peer_urls,
          .client_urls = etcd.client_urls};
}

bool IsLocalhost(std::string_view host) {
  return host == "127.0.0.1" || host == "localhost" || host == "::1";
}

bool ServesAt(const machine::InstalledEtcd& etcd, const std::vector<std::string>& urls) {
  for (const std::string& url : urls) {
    if (std::ranges::count(etcd.client_urls, url) > 0) return true;
    const auto requested = machine::ParseHostAndPort(url);
    for (const std::string& each : etcd.listen_client_urls) {
      const auto own = machine::ParseHostAndPort(each);
      if (!requested.ok() || !own.ok() || requested->port != own->port) continue;
      const bool has_loopback = IsLocalhost(own->host) || own->host == "0.0.0.0";
      if (requested->host == own->host || (IsLocalhost(requested->host) && has_loopback))
        return true;
    }
  }
  return false;
}

Result<machine::InstalledEtcd> FindLocalEtcd(const Member& member,
                                             const std::vector<machine::InstalledEtcd>& installed) {
  for (machine::InstalledEtcd etcd : installed) {
    if (etcd.distribution.empty() || !etcd.peer_urls.empty() ||
        std::ranges::none_of(member.peer_urls, IsOnThisHost)) {
      continue;
    }
    etcd.name = member.name;
    etcd.peer_urls = member.peer_urls;
    return etcd;
  }
  const auto rank = [&](const machine::InstalledEtcd& etcd) {
    const Member own = MemberOf(etcd);
    if (etcd.is_hint || etcd.data_dir.empty()) return 0;
    if (SharePeerUrl(member, own)) return 3;
    if (member.name == own.name) return 2;
    if (!member.name.empty() || !member.peer_urls.empty()) return 0;
    return ServesAt(etcd, member.client_urls) || installed.size() == 1 ? 1 : 0;
  };
  const auto best = std::ranges::max_element(installed, {}, rank);
  if (best != installed.end() && rank(*best) > 0) return *best;
  std::vector<std::string> others;
  others.reserve(installed.size());
  for (const machine::InstalledEtcd& etcd : installed) {
    others.push_back(etcd.source + (etcd.unknown.empty()
                                        ? " is the member " + MemberOf(etcd).name
                                        : " has unknown settings (" + etcd.unknown + ")"));
  }
  return Status(Code::kNotFound,
                "the host has no service or static pod for this member" +
                    (others.empty() ? "" : ": " + Join(others, ", ")),
                {}, others.empty() ? kNoEtcdOnHost : ErrorReason());
}

LiveView DescribeCluster(const upkeep::Look& polled) {
  const diagnosis::Verdict verdict = polled.Diagnose();
  LiveView view{.cluster_id = verdict.cluster_id};
  for (const diagnosis::MemberVerdict& each : verdict.members) {
    if (!each.listed) continue;
    Status fault;
    if (!each.faults.empty()) fault = Refusal(Join(each.faults, ", and "), AdviseOn(each, verdict));
    if (NeedsLogin(polled.view, each.endpoint)) fault = fault.WithReason(upkeep::kNeedsLogin);
    view.members.push_back({.member = MembersOf({*each.listed}).front(),
                            .responds = each.answers,
                            .works = each.works(),
                            .revision = each.status ? each.status->revision : 0,
                            .fault = fault});
  }
  return view;
}

LiveView QueryCluster(const etcd::ClusterOptions& options, const Clock& clock,
                      const std::stop_token& stop) {
  if (options.endpoints.empty()) return {.failure = Refusal("no client URL is known")};
  const auto cluster = etcd::MakeCluster(options, clock);
  LiveView first = QueryOnce(*cluster, clock, stop);
  // The revision is fetched concurrently with the linearizable read, and may predate it. A second
  // query returns one that includes everything committed before that read.
  const LiveView second = std::ranges::any_of(first.members, &LiveMember::works)
                              ? QueryOnce(*cluster, clock, stop)
                              : LiveView();
  for (LiveMember& member : first.members) {
    const LiveMember* again = second.Find(member.member);
    if (again != nullptr) member.revision = std::max(member.revision, again->revision);
  }
  return first;
}

HashComparison CompareHashes(etcd::Cluster& cluster, const Clock& clock,
                             const std::stop_token& stop) {
  const Result<upkeep::Look> polled = upkeep::LookAtMembers(cluster, clock, kQueryTimeout, stop);
  if (!polled.ok()) return {.failure = polled.error().message()};
  const collector::HashCheck check = upkeep::CompareMemberHashes(cluster, clock, stop);
  // Two equal hashes say nothing about a third voting member whose RPC failed.
  const bool is_complete =
      check.outcome == collector::HashCheck::Outcome::kCompared &&
      check.compared >= std::ssize(etcd::ReachableVoters(polled->view, polled->members));
  return {.mismatched = MembersOf(check.mismatched),
          .is_disputed = upkeep::IsDisputed(*polled, check),
          .failure = is_complete            ? ""
                     : check.detail.empty() ? "a member has not sent its hash"
                                            : check.detail};
}

Result<bool> IsRunning(Files& files, const machine::InstalledEtcd& etcd) {
  WARDEN_ASSIGN_OR_RETURN(const auto is_locked,
                          IfPresent(files.IsLocked(datadir::DatabaseIn(etcd.data_dir))));
  return is_locked.value_or(false);
}

HostFacts InspectHost(const machine::InstalledEtcd& etcd, const etcd::ClusterOptions& own,
                      MemberDataReader& reader, const Env& env) {
  Files& files = env.files;
  HostFacts facts{.member = MemberOf(etcd),
                  .source = etcd.source,
                  .runner = etcd.runner,
                  .initial_cluster = etcd.initial_cluster,
                  .data_dir = etcd.data_dir,
                  .wal_dir = etcd.wal_dir,
                  .distribution = etcd.distribution,
                  .distribution_binary = etcd.distribution_binary,
                  .configured_peer_urls = MemberOf(etcd).peer_urls};
  const auto or_unchecked = [&]<typename Value>(const char* what, const Result<Value>& read) {
    if (!read.ok()) facts.unchecked.push_back(read.error().WithContext(what));
    return read.ok() ? *read : Value();
  };
  const Result<std::string> mount = FindMissingMount(files, etcd);
  facts.missing_mount = or_unchecked("mounts", mount);
  if (const auto version = machine::FindBinaryVersion(etcd, env); version.ok()) {
    facts.version = *version;
  }
  if (const auto free = files.FreeBytes(machine::NearestDirectory(files, etcd.data_dir));
      free.ok()) {
    facts.free_bytes = *free;
  }
  const auto replacement =
      or_unchecked("earlier replacements", upkeep::LoadReplaceJournal(files, etcd.data_dir));
  facts.is_being_replaced =
      replacement && !replacement->is_over() && replacement->step >= upkeep::ReplaceStep::kRemoving;
  facts.past_restores = or_unchecked("restore journals", ReadPastRestores(files, etcd.data_dir));
  facts.native_snapshot =
      or_unchecked("the distribution's snapshots", FindNativeSnapshot(files, etcd.snapshot_dir));

  if (Status head = reader.ReadHead(); !head.ok()) facts.unchecked.push_back(std::move(head));
  MemberData& data = reader.data();
  const auto runs = [&] { return or_unchecked("whether etcd runs", IsRunning(files, etcd)); };
  const LiveView view = runs() ? QueryCluster(own, env.clock, env.stop) : LiveView();
  facts.member.id = data.member_id.value_or(0);
  const LiveMember* live = view.Find(facts.member);
  if (live != nullptr && live->works) {
    reader.AcceptAsWorking(live->revision);
    facts.stale_members = FindStaleMembersFrom(own, view, facts.version, env);
  } else if (Status verified = reader.Verify(facts.version); !verified.ok()) {
    facts.unchecked.push_back(std::move(verified));
  }
  if (live != nullptr && live->responds) data.members = view.Listed();
  if (!data.history.cluster_id) data.history.cluster_id = view.cluster_id;
  if (!facts.missing_mount.empty()) {
    data.state = DataState::kUnknown;
    data.fault = "nothing is mounted at " + facts.missing_mount;
  } else if (!mount.ok() && !data.history.has_writes()) {
    data.state = DataState::kUnknown;
    data.fault = "its disk may not be mounted";
  }
  facts.data = data;
  facts.is_running = runs();
  facts.port_conflict = CheckPortConflict(files, etcd);
  return facts;
}

void AdoptPeerUrls(const Member& listed, const Env& env, machine::InstalledEtcd& etcd) {
  if (listed.name != MemberOf(etcd).name || listed.peer_urls.empty()) return;
  // `etcdutl snapshot restore` lists localhost by default, which must not replace a real address.
  const bool loses_address = !etcd.peer_urls.empty() &&
                             std::ranges::none_of(etcd.peer_urls, machine::IsLoopbackUrl) &&
                             std::ranges::all_of(listed.peer_urls, machine::IsLoopbackUrl);
  if (loses_address && machine::CheckPeerAddresses(etcd, {}, env).severity != Severity::kError)
    return;
  machine::InstalledEtcd adopted = etcd;
  adopted.peer_urls = listed.peer_urls;
  const bool fits = machine::CheckPeerAddresses(adopted, {}, env).severity == Severity::kOk;
  if (etcd.peer_urls.empty() || fits) etcd.peer_urls = listed.peer_urls;
}

machine::StartConditions ConditionsOf(const machine::InstalledEtcd& etcd, const Members& members) {
  machine::StartConditions conditions;
  for (const Member& each : members) {
    if (SharePeerUrl(each, MemberOf(etcd))) continue;
    std::ranges::copy(each.peer_urls, std::back_inserter(conditions.other_peer_urls));
  }
  return conditions;
}

void AddPreflight(const machine::InstalledEtcd& etcd, const Members& members, const Env& env,
                  LiveView& view) {
  const machine::StartConditions conditions = ConditionsOf(etcd, members);
  const auto listeners = restore::AskUrls(conditions.other_peer_urls, env);
  if (listeners.ok()) view.listening = listeners->answered;
  if (listeners.ok()) view.silent = listeners->silent;
  for (const std::string& url : conditions.other_peer_urls) {
    if (!listeners.ok() || listeners->unknown.empty()) break;
    const auto probe = machine::AskAddress(env.resolver, url, env.After(kQueryTimeout));
    if (probe.status().Is(kHostLookupFailed)) view.unresolved.push_back(url);
  }
  for (const Finding& each : machine::CheckStart(etcd, conditions, env)) {
    if (each.subject == machine::kCertificateCheck) {
      view.certificate = etcd.peer_cert_file.empty() && each.severity == Severity::kOk
                             ? "none"
                             : SeverityName(each.severity);
    }
    if (each.subject == machine::kForceNewClusterCheck && each.severity != Severity::kOk) {
      view.blockers.push_back(Refusal(each.found, each.advice).WithReason(kForcesNewCluster));
    } else if (each.severity == Severity::kError) {
      view.blockers.push_back(Refusal(each.found, each.advice));
    }
  }
  const auto loop = machine::FindRestartLoop(env.files, etcd, env.clock.Now());
  if (loop && loop->was_ready) view.restart_loop = loop->error;
  // etcd preallocates its next WAL file when it starts.
  const Files::Path wal = etcd.wal_dir.value_or(etcd.data_dir);
  const Result<std::string> room = machine::CheckRoom(env.files, wal, datadir::kWalFileBytes);
  if (room.status().code() == Code::kResourceExhausted) {
    view.blockers.push_back(
        room.error().WithRemedy(machine::AdviseOnFullDisk(env.files, wal, {etcd.data_dir})));
  }
}

}  // namespace warden::recover
