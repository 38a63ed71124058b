// Detects network partitions between members, from the peer traffic in each member's metrics.
#include <algorithm>
#include <cmath>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"

namespace warden::diagnosis {
namespace {

// A member needs a moment after its start to connect to its peers.
constexpr double kConnectSeconds = 5;
// The metrics of two members are not read at exactly the same moment.
constexpr Milliseconds kReadingSkew{250};

// Whether `from` has lost its connection to `to`, although both were running.
bool IsDisconnected(const ObservedMember& from, const ObservedMember& to) {
  if (from.metrics() == nullptr || from.metrics()->Peer(to.member.id).is_active) return false;
  const WallTime read = from.readings->attempt().time;
  return WasRunning(from, read) && WasRunning(to, read);
}

// Requires two readings, because a member that was only paused briefly looks disconnected too.
bool IsDisconnectedInTwoReadings(const ObservedMember& from, const ObservedMember& to) {
  if (!IsDisconnected(from, to)) return false;
  const std::optional<Interval> recent = from.readings->Recent();
  return recent && !recent->before.Peer(to.member.id).is_active;
}

// Returns the most bytes that stream heartbeats can account for. Each of the two streams to a peer
// sends one every 5/3 s, even while Raft is frozen. The sizes were measured with etcd 3.4 to 3.7.
double StreamHeartbeatBytes(const MemberVerdict& sender, Nanoseconds span) {
  const std::string version = sender.status ? sender.status->version : "";
  const double size = VersionAtLeast(version, 3, 7) ? 2 : VersionAtLeast(version, 3, 6) ? 20 : 30;
  return 2 * size * (std::floor(ToSeconds(span + kReadingSkew) / 1.66) + 1);
}

// Whether `from` has sent Raft messages and none has arrived. Newer versions of etcd take minutes
// to notice that the network drops a connection's packets.
bool LosesMessages(const ObservedMember& from, const ObservedMember& to) {
  if (from.metrics() == nullptr || to.metrics() == nullptr) return false;
  const std::optional<Interval> silence =
      from.readings->Within(to.readings->SilentSince(from.member.id) - kReadingSkew,
                            to.readings->last()->finished + kReadingSkew);
  if (!silence || silence->span < 2 * kReadingSkew) return false;
  const std::uint64_t id = to.member.id;
  return silence->now.Peer(id).sent_bytes - silence->before.Peer(id).sent_bytes >
         StreamHeartbeatBytes(from.member, silence->span);
}

std::optional<Finding> FindExpiredCertificate(const Context& context,
                                              const ObservedMember& observed) {
  const std::optional<Validity>& validity = observed.member.peer_certificate;
  if (!validity || validity->not_after > context.evidence.view.started) return std::nullopt;
  return Finding{.cause = Cause::kPeerCertificateExpired,
                 .found = "the peer certificate of " + observed.member.Label() + " expired on " +
                          Absolute(validity->not_after),
                 .advice = FirstStepFor(Cause::kPeerCertificateExpired)};
}

bool WasConnected(const ObservedMember& peer, const std::optional<Interval>& interval,
                  std::uint64_t member_id, SteadyTime since) {
  return interval && peer.readings->last()->finished - interval->span >= since &&
         interval->before.Peer(member_id).is_active && interval->now.Peer(member_id).is_active;
}

Finding DescribePartition(const Context& context, const ObservedMember& observed,
                          const std::vector<const ObservedMember*>& peers) {
  std::optional<Finding> finding = FindExpiredCertificate(context, observed);
  std::vector<std::string> names;
  for (const ObservedMember* peer : peers) {
    names.push_back(peer->member.Label());
    if (!finding) finding = FindExpiredCertificate(context, *peer);
  }
  std::ranges::sort(names, ComesBefore);
  const std::string text = names.size() == 1 ? "its link to " + names.front() + " is down"
                                             : "its links to " + Join(names, " and ") + " are down";
  if (finding) {
    finding->found = text + ", because " + finding->found;
  } else {
    finding =
        Finding{.cause = Cause::kLinkCut, .found = text, .advice = FirstStepFor(Cause::kLinkCut)};
  }
  finding->peer = Join(names, ",");
  return *finding;
}

}  // namespace

bool WasRunning(const ObservedMember& observed, WallTime time) {
  const etcd::MemberMetrics* metrics = observed.metrics();
  const Seconds offset = observed.member.figures.clock_offset.value_or(Seconds(0));
  return metrics != nullptr && metrics->started + kConnectSeconds < ToUnixSeconds(time + offset);
}

std::optional<Finding> FindPartition(const Context& context, const ObservedMember& observed) {
  // A slow disk delays a member's metrics, so its counters cannot be compared with its peers'.
  const auto has_delayed_metrics = [&](const ObservedMember& each) {
    return HasFinishedSlowWrites(each) || FindSlowDisk(context, each);
  };
  const auto is_partitioned = [&](const ObservedMember& from, const ObservedMember& to) {
    return IsDisconnected(from, to) ||
           (!has_delayed_metrics(from) && !has_delayed_metrics(to) && LosesMessages(from, to));
  };
  std::vector<const ObservedMember*> peers;
  for (const ObservedMember& other : context.members) {
    if (&other == &observed || !other.member.listed || !other.was_checked() ||
        other.member.is_hidden)
      continue;
    if (is_partitioned(observed, other) || is_partitioned(other, observed)) peers.push_back(&other);
  }
  if (!peers.empty()) return DescribePartition(context, observed, peers);
  // Open connections survive the certificate's expiry, so blame it only if the member has none.
  const bool has_peer = observed.metrics() != nullptr &&
                        std::ranges::any_of(observed.metrics()->peers,
                                            [](const auto& peer) { return peer.second.is_active; });
  return has_peer ? std::nullopt : FindExpiredCertificate(context, observed);
}

bool SendsRaftMessages(const ObservedMember& observed, const Interval& interval) {
  return std::ranges::any_of(interval.now.peers, [&](const auto& peer) {
    return peer.second.sent_bytes - interval.before.Peer(peer.first).sent_bytes >
           StreamHeartbeatBytes(observed.member, interval.span);
  });
}

bool MissesReplies(const ObservedMember& leader, std::uint64_t member_id) {
  constexpr Seconds kSilenceMin{5};
  const std::optional<Interval> trailing = leader.readings->Trailing(kSilenceMin);
  if (!leader.member.is_leader || !trailing || trailing->span < kSilenceMin) return false;
  // Followers exchange no messages, so the silence before an election means nothing.
  if (trailing->Increase(&etcd::MemberMetrics::leader_changes) != 0) return false;
  const auto& before = trailing->before.Peer(member_id);
  const auto& now = trailing->now.Peer(member_id);
  return now.received_bytes == before.received_bytes &&
         now.sent_bytes - before.sent_bytes > StreamHeartbeatBytes(leader.member, trailing->span);
}

bool MissesStreamHeartbeats(const ObservedMember& follower, std::uint64_t member_id) {
  // Six heartbeats per stream, so that one more or less does not matter.
  constexpr Seconds kSpanMin{10};
  const MemberVerdict& own = follower.member;
  if (!own.works() || !own.status || own.is_leader || own.status->leader_id == member_id)
    return false;
  const std::optional<Interval> trailing = follower.readings->Trailing(kSpanMin);
  if (!trailing || trailing->span < kSpanMin) return false;
  if (trailing->Increase(&etcd::MemberMetrics::leader_changes) != 0) return false;

  // Followers send each other only stream heartbeats, so `sent` is also what each peer should send.
  const double sent =
      trailing->now.Peer(member_id).sent_bytes - trailing->before.Peer(member_id).sent_bytes;
  if (sent > StreamHeartbeatBytes(own, trailing->span)) return false;
  // These heartbeats have no sender, so etcd adds them all up under peer 0.
  const double received =
      trailing->now.Peer(0).received_bytes - trailing->before.Peer(0).received_bytes;
  return received > 0 && received < 1.5 * sent;
}

bool SeesRaftActivity(const ObservedMember& peer, std::uint64_t member_id) {
  if (peer.metrics() == nullptr || !peer.member.works() || peer.is_foreign) return false;
  // A follower's successful read went through its leader.
  if (!peer.member.is_leader)
    return peer.member.status && peer.member.status->leader_id == member_id;
  const std::optional<Interval> recent = peer.readings->Recent();
  return recent &&
         recent->now.Peer(member_id).received_bytes > recent->before.Peer(member_id).received_bytes;
}

bool ReceivesRaftMessages(const ObservedMember& peer, std::uint64_t member_id, SteadyTime since) {
  const std::optional<Interval> recent = peer.readings->Recent();
  return WasConnected(peer, recent, member_id, since) &&
         recent->now.Peer(member_id).received_bytes > recent->before.Peer(member_id).received_bytes;
}

// etcd does not count stream heartbeats by sender, so they show that this member is running only if
// they add up to what all connected peers should send.
bool ReceivesStreamHeartbeats(const ObservedMember& follower, std::uint64_t member_id,
                              SteadyTime since) {
  const auto connected = static_cast<double>(std::ranges::count_if(
      follower.metrics()->peers, [](const auto& peer) { return peer.second.is_active; }));
  // Each stream's count can be off by one. The span must be long enough that these errors stay
  // below half of one peer's heartbeats.
  const Seconds span_min(connected > 2 ? 15 : 10);
  const std::optional<Interval> trailing = follower.readings->Trailing(span_min);
  if (!WasConnected(follower, trailing, member_id, since) || trailing->span < span_min)
    return false;

  // Followers send each other only stream heartbeats, so `sent` is also what each peer should send.
  const double sent =
      trailing->now.Peer(member_id).sent_bytes - trailing->before.Peer(member_id).sent_bytes;
  const double received =
      trailing->now.Peer(0).received_bytes - trailing->before.Peer(0).received_bytes;
  return sent > 0 && sent <= StreamHeartbeatBytes(follower.member, trailing->span) &&
         received >= (connected - 0.5) * sent;
}

// Reports the member with the most broken links first, and each link only once.
void CheckLinks(const Context& context) {
  std::vector<std::pair<const ObservedMember*, std::vector<const ObservedMember*>>> partitions;
  const auto works = [](const ObservedMember& each) {
    return each.member.listed && each.member.works();
  };
  for (const ObservedMember& observed : context.members) {
    std::vector<const ObservedMember*> peers;
    for (const ObservedMember& other : context.members) {
      if (&other == &observed || !works(observed) || !works(other)) continue;
      if (IsDisconnectedInTwoReadings(observed, other) ||
          IsDisconnectedInTwoReadings(other, observed))
        peers.push_back(&other);
    }
    if (!peers.empty()) partitions.emplace_back(&observed, std::move(peers));
  }
  std::ranges::sort(partitions, [](const auto& one, const auto& other) {
    if (one.second.size() != other.second.size()) return one.second.size() > other.second.size();
    return ComesBefore(one.first->member.Label(), other.first->member.Label());
  });
  for (const auto& [observed, peers] : partitions) {
    if (peers.empty()) continue;
    Finding finding = DescribePartition(context, *observed, peers);
    finding.found = "is serving clients, but " + finding.found;
    finding.alert = alerts::kMemberAtRisk;
    for (const ObservedMember* peer : peers)
      context.verdict.partitioned_pairs.emplace_back(observed->member.id, peer->member.id);
    context.Add(*observed, std::move(finding));
    for (auto& each : partitions) std::erase(each.second, observed);
  }
}

}  // namespace warden::diagnosis
