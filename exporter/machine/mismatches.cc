#include "exporter/machine/mismatches.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/machine/certificate_mismatches.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/machine/preflight.h"

namespace warden::machine {
namespace {

using Effect = Mismatch::Effect;

constexpr const char* kListenPeerFlag = "listen-peer-urls";
constexpr const char* kAdvertisePeerFlag = "initial-advertise-peer-urls";

Status MismatchProblem(std::string cause, Remedy remedy) {
  return {Code::kFailedPrecondition, std::move(cause), std::move(remedy)};
}

Effect EffectIf(bool is_certain, const ComparedMember& member) {
  return is_certain ? EffectOn(member) : Effect::kPossible;
}

std::string HostOfUrl(const std::string& url) {
  const Result<HostAndPort> address = ParseHostAndPort(url);
  return address.ok() ? address->host : "";
}

// nullopt: the URL has a host name, or its address was not checked.
std::optional<bool> HasAddressOf(const EtcdSetup& setup, const std::string& url) {
  const auto known = setup.is_local_by_address.find(HostOfUrl(url));
  return known == setup.is_local_by_address.end() ? std::nullopt : std::optional(known->second);
}

enum class ListenerMatch : std::uint8_t { kOtherAddress, kOtherScheme, kListens };  // the best last

ListenerMatch MatchListenUrl(const EtcdSetup& setup, const std::string& listen_url,
                             const std::string& url) {
  const Result<HostAndPort> listener = ParseHostAndPort(listen_url);
  const Result<HostAndPort> target = ParseHostAndPort(url);
  if (!listener.ok() || !target.ok()) return ListenerMatch::kListens;
  // A container's ports can be mapped, and an address that the host lacks can be forwarded to it.
  if (listener->port != target->port)
    return setup.is_in_container ? ListenerMatch::kListens : ListenerMatch::kOtherAddress;
  const bool is_wildcard = listener->host == "0.0.0.0" || listener->host == "::";
  const bool is_other_host = !is_wildcard && listener->host != target->host &&
                             HasAddressOf(setup, url) == true &&
                             !(IsLoopbackUrl(listen_url) && IsLoopbackUrl(url));
  if (is_other_host) return ListenerMatch::kOtherAddress;
  return listen_url.starts_with("https://") == url.starts_with("https://")
             ? ListenerMatch::kListens
             : ListenerMatch::kOtherScheme;
}

ListenerMatch MatchListenUrls(const EtcdSetup& setup, const std::vector<std::string>& urls) {
  const std::vector<std::string> listen_urls = setup.GetList(kListenPeerFlag);
  ListenerMatch best =
      listen_urls.empty() || urls.empty() ? ListenerMatch::kListens : ListenerMatch::kOtherAddress;
  for (const std::string& listen_url : listen_urls) {
    for (const std::string& url : urls)
      best = std::max(best, MatchListenUrl(setup, listen_url, url));
  }
  return best;
}

// Members dial the peer URLs in their data. etcd reads the advertised URL only on its first start.
void ComparePeerUrls(const ComparedMember& member, Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  if (!member.has_peers || member.peer_urls.empty()) return;
  const std::vector<std::string> advertised = setup.GetList(kAdvertisePeerFlag);
  const bool is_changed = !advertised.empty() && advertised != member.peer_urls;
  const std::string listed = Join(member.peer_urls, ",");
  const bool has_moved = is_changed && HasAddressOf(setup, member.peer_urls.front()) != true &&
                         HostOfUrl(advertised.front()) != HostOfUrl(member.peer_urls.front());
  if (has_moved && !member.works && HasAddressOf(setup, advertised.front()) == true) {
    const std::string cause = fmt::format(
        "the host has moved: {} is {}, but the member list has {}, where the other members connect",
        setup.Get(kAdvertisePeerFlag).Place(), Join(advertised, ","), listed);
    const Remedy advice("to see how to move the member, run ", {"recover", {"--dry-run"}});
    found.push_back({.problem = MismatchProblem(cause, advice), .effect = Effect::kNewAddress});
  }
  const ListenerMatch match = MatchListenUrls(setup, member.peer_urls);
  // A proxy can forward the URL, but connections prove that only if the settings are in effect.
  const bool is_forwarded =
      match == ListenerMatch::kOtherAddress && member.accepts_peers && !setup.has_unused_peer_url;
  if (has_moved || match == ListenerMatch::kListens || is_forwarded) return;

  // A replaced or restored member gets its advertised URL.
  const bool fits_new_member = is_changed && ListensForPeersAt(setup, advertised);
  // The daemon cannot read the ID of a running member.
  if (fits_new_member && setup.stored.id == 0 && !member.works) return;
  // A proxy can forward an unchanged URL to another port. That shows only while etcd is running.
  const bool is_certain = match == ListenerMatch::kOtherScheme || is_changed || member.is_running;
  const Setting listen = setup.Get(kListenPeerFlag);
  const std::string cause =
      fmt::format("{} is {}, but the member list has {}, where the other members connect",
                  listen.Place(), listen.value, listed);
  const std::string revert =
      fmt::format("set the peer URLs in {} to {}, and restart etcd", listen.file, listed);
  // `member update` needs a quorum, and a member that responds.
  const Remedy update =
      member.works
          ? Remedy(
                ". To keep the new URL, change the member list first, one member at a time, with ",
                {"member update", {member.name, "--peer-urls", Join(advertised, ",")}})
          : Remedy(". To change the URL once it works again, see ", {"help", {"members"}});
  found.push_back({.problem = MismatchProblem(
                       cause, fits_new_member ? Remedy(revert).Then(update) : Remedy(revert)),
                   .effect = EffectIf(is_certain, member),
                   .check = kAddressCheck,
                   .prevents_new_cluster = is_certain && !fits_new_member});
}

void CompareListenAddresses(const ComparedMember& member, Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  const bool has_failed = setup.failure && setup.failure->cause == EndCause::kAddressMissing;
  for (const std::string& flag : ListenFlags()) {
    for (const std::string& url : setup.GetList(flag)) {
      if (HasAddressOf(setup, url) != false) continue;
      // With ip_nonlocal_bind, etcd can bind an address that the host does not have.
      const bool is_certain =
          has_failed || std::ranges::count(setup.unbindable_addresses, HostOfUrl(url)) > 0;
      // If it serves its peers at this address, we are in another network namespace.
      const bool is_served = std::ranges::count(member.peer_urls, HostOfUrl(url), HostOfUrl) > 0;
      if (member.is_running && (!is_certain || is_served || !member.works)) continue;
      const std::string cause = fmt::format("{} has {}, but this host does not have the address {}",
                                            setup.Get(flag).Place(), url, HostOfUrl(url));
      found.push_back(
          {.problem = MismatchProblem(cause, FailureOf(EndCause::kAddressMissing).advice),
           .effect = EffectIf(member.works ? is_certain : has_failed, member),
           .check = kAddressCheck,
           .prevents_new_cluster = has_failed || member.works});
      return;
    }
  }
}

// A cluster cannot be grown through --initial-cluster: the new hosts form a cluster of their own.
void CompareMemberLists(const ComparedMember& member, const std::vector<ComparedMember>& all,
                        Mismatches& found) {
  const StoredMember& stored = member.setup.stored;
  if (stored.cluster_id == 0 || stored.members.empty()) return;
  std::set<std::string> configured;
  for (const std::string& entry : member.setup.GetList("initial-cluster"))
    configured.insert(entry.substr(entry.find('=') + 1));
  std::vector<std::string> stored_names;
  for (const mvcc::Member& each : stored.members) {
    stored_names.push_back(ToSingleLine(each.name, 64));
    for (const std::string& url : each.peer_urls) configured.erase(url);
  }
  std::vector<std::string> outsiders;
  for (const ComparedMember& other : all) {
    const std::uint64_t cluster_id = other.setup.stored.cluster_id;
    const std::vector<std::string> urls = other.setup.stored.PeerUrls();
    if (other.is_running && cluster_id != stored.cluster_id &&
        std::ranges::find_first_of(urls, configured) != urls.end()) {
      outsiders.push_back(other.name);
    }
  }
  if (outsiders.empty()) return;
  const std::string cause = fmt::format(
      "{} includes {}, but the member list in its data has only {}",
      member.setup.Get("initial-cluster").Place(), Join(outsiders, ", "), Join(stored_names, ", "));
  found.push_back({.problem = MismatchProblem(
                       cause, {"etcd ignores this setting once it has data. To add members, see ",
                               {"help", {"members"}}})});
}

void CompareVersions(const ComparedMember& member, const std::vector<ComparedMember>& all,
                     Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  const std::optional<int> binary = MinorOfVersion(setup.version);
  const std::optional<int> data = MinorOfVersion(setup.stored.cluster_version);
  if (!binary || !data || setup.stored.is_downgrading) return;
  // A new cluster has version 3.0 until all of its members have reported theirs.
  if (*data == 0 || *binary == *data || *binary == *data + 1) return;
  bool is_far_ahead = false;
  for (const ComparedMember& other : all) {
    // If the binary fits the working cluster, this member's data is what is outdated.
    if (other.works && MinorOfVersion(other.setup.stored.cluster_version) == binary) return;
    is_far_ahead =
        is_far_ahead || *binary > MinorOfVersion(other.setup.version).value_or(*binary) + 1;
  }
  const bool is_older = *binary < *data;
  const std::string cause =
      fmt::format("{} runs etcd {}{}, but its data has version 3.{}, and etcd {}", setup.source,
                  setup.version, setup.binary.empty() ? "" : " (" + setup.binary + ")", *data,
                  is_older ? "cannot start on the data of a later version"
                           : "does not support skipping a minor version");
  std::string advice = fmt::format("install etcd 3.{} again", *data);
  if (!is_older) advice += fmt::format(", and upgrade all members to 3.{} first", *data + 1);
  found.push_back({.problem = MismatchProblem(cause, advice),
                   .effect = EffectOn(member),
                   .check = kVersionCheck,
                   .prevents_new_cluster = is_far_ahead});
}

// A member that was pointed at an empty directory looks like one that has lost its data.
void CompareDirectories(const ComparedMember& member, Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  const auto add = [&](const char* flag, const char* content, const std::string& other,
                       Effect effect) {
    if (other.empty()) return;
    const Setting setting = setup.Get(flag);
    const std::string cause =
        fmt::format("{} is {}, but this member's {} is in {}", setting.Place(),
                    setting.value.empty() ? "left at its default" : setting.value, content, other);
    const std::string advice = fmt::format(
        "point etcd at {0} again, and restart it. If {0} is an outdated copy, rename it", other);
    found.push_back(
        {.problem = MismatchProblem(cause, advice), .effect = effect, .check = kFlagsCheck});
  };
  add("data-dir", "data", setup.other_data_dir,
      setup.uses_data_dir ? Effect::kOutage : EffectOn(member));
  add("wal-dir", "WAL", setup.other_wal_dir, EffectOn(member));
}

void AddStartErrors(const ComparedMember& member, Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  const auto add = [&](const Status& problem, const char* check) {
    found.push_back({problem, EffectOn(member), check, /*prevents_new_cluster=*/true});
  };
  for (const Status& each : setup.trial.rejected) add(each, kFlagsCheck);
  if (!member.works) return;
  for (const Status& each : setup.host_errors) add(each, kFlagsCheck);
  const Setting force = setup.Get(kForceNewClusterCheck);
  if (member.has_peers && EtcdSettings{.flags = {{force.name, force.value}}}.IsOn(force.name))
    add(DescribeForceNewCluster(force), kForceNewClusterCheck);
}

Status DescribeServiceExit(const ComparedMember& member, const ServiceExit& exit) {
  const std::string& unit = member.setup.source;
  const Setting& limit = exit.limit;
  const bool has_limit = !limit.value.empty() && limit.value != "infinity";
  const std::string present =
      limit.value.empty() ? "" : fmt::format("; {} is now {}", limit.Place(), limit.value);
  const std::string raise = fmt::format("raise {} with `sudo systemctl edit {}`", limit.name, unit);
  if (exit.reason == ServiceExit::Reason::kOutOfMemory) {
    return MismatchProblem(
        fmt::format("etcd last ran out of memory: [{}]{}", exit.message, present),
        has_limit ? raise : "check the host's memory with `free -m` and `dmesg`");
  }
  if (exit.reason == ServiceExit::Reason::kStartTimeout) {
    const char* const condition =
        member.has_peers ? "etcd also waits for a quorum. If the other members were running, " : "";
    return MismatchProblem(
        fmt::format("systemd last stopped etcd before it was ready: [{}]{}", exit.message, present),
        limit.value == "infinity" ? "" : condition + raise);
  }
  return MismatchProblem(fmt::format("systemd last failed to run etcd: [{}]", exit.message),
                         fmt::format("check the unit with `systemctl cat {}`", unit));
}

void AddLastExit(const ComparedMember& member, Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  // The last exit is only a symptom of a known cause.
  if (member.works || HasEffect(found, Effect::kOutage)) return;
  const Status exit = setup.service_exit ? DescribeServiceExit(member, *setup.service_exit)
                                         : setup.resolved_failure;
  if (!exit.ok()) found.push_back({.problem = exit, .effect = Effect::kLastExit});
}

}  // namespace

std::vector<Mismatches> FindMismatches(const std::vector<ComparedMember>& members, WallTime now) {
  std::vector<Mismatches> found(members.size());
  AddCertificateMismatches(members, now, found);
  for (std::size_t i = 0; i < members.size(); ++i) {
    const ComparedMember& member = members[i];
    CompareVersions(member, members, found[i]);
    AddStartErrors(member, found[i]);
    CompareDirectories(member, found[i]);
    CompareListenAddresses(member, found[i]);
    ComparePeerUrls(member, found[i]);
    CompareMemberLists(member, members, found[i]);
    AddLastExit(member, found[i]);
  }
  return found;
}

Effect EffectOn(const ComparedMember& member) {
  return member.works ? Effect::kAtRestart : Effect::kOutage;
}

Status DescribeMismatch(const Mismatch& mismatch) {
  if (mismatch.effect != Effect::kAtRestart) return mismatch.problem;
  return mismatch.problem.WithContext("would not survive a restart");
}

Status DescribeForceNewCluster(const Setting& setting) {
  return MismatchProblem(setting.Place() + " removes all other members on every start",
                         "remove this setting");
}

std::optional<int> MinorOfVersion(std::string_view version) {
  const std::vector<std::string_view> parts = Split(version, '.');
  return parts.size() >= 2 && parts[0] == "3" ? ParseNumber<int>(parts[1]) : std::nullopt;
}

bool HasEffect(const Mismatches& mismatches, Mismatch::Effect effect) {
  return std::ranges::count(mismatches, effect, &Mismatch::effect) > 0;
}

bool ListensForPeersAt(const EtcdSetup& setup, const std::vector<std::string>& urls) {
  return MatchListenUrls(setup, urls) == ListenerMatch::kListens;
}

std::string DescribeUnknownCause(const EtcdSetup& setup) {
  const std::string unknown = "the cause is unknown";
  if (!setup.errors.empty())
    return unknown + "; its log reports [" + Join(setup.errors, "], [") + "]";
  if (setup.last_line.empty()) return unknown + ", and its log was not found";
  return unknown + "; its log has no recent error, and ends with [" + setup.last_line + "]";
}

Remedy AdviseOnEndIn(const EtcdSetup& setup, const EtcdEnd& end, const std::string& member) {
  Remedy advice = AdviseOnEnd(end.cause, member);
  const bool is_in_settings =
      end.cause == EndCause::kFlagUnknown || end.cause == EndCause::kFlagConflict ||
      end.cause == EndCause::kUrlInvalid || end.cause == EndCause::kSettingInvalid;
  std::set<std::string> files;
  for (const auto& [flag, setting] : setup.settings) {
    if (end.cause == EndCause::kFlagUnknown && end.message.ends_with(" -" + flag))
      return advice.Then(". The flag is in " + setting.file);
    files.insert(setting.file);
  }
  if (!is_in_settings || files.empty()) return advice;
  return advice.Then(". The settings are in " + Join({files.begin(), files.end()}, " and "));
}

}  // namespace warden::machine
