// Finds peer links that are slow or lose messages, and the member that they have in common.
#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/quantities.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

struct SlowLink {
  const ObservedMember* from;
  const ObservedMember* to;
  Finding finding;

  bool Has(const ObservedMember& observed) const { return from == &observed || to == &observed; }
};

// Counts from `since`, or from the end of either member's last outage if that is later. Messages
// that were lost during an outage say nothing about the link now.
double CountLostMessages(const Context& context, const ObservedMember& from,
                         const ObservedMember& to, SteadyTime since) {
  const Trends& history = *context.evidence.history;
  for (const ObservedMember* each : {&from, &to}) {
    if (history.down_since.contains(each->member.id)) return 0;
    const auto working = history.working_since.find(each->member.endpoint);
    if (working != history.working_since.end()) since = std::max(since, working->second);
  }
  const auto interval = from.readings->Within(since, from.readings->last()->finished);
  if (!interval) return 0;
  const std::uint64_t id = to.member.id;
  return interval->now.Peer(id).send_failures - interval->before.Peer(id).send_failures;
}

// etcd's probes can include the connection set-up. A read uses the established peer connections, so
// it shows what clients feel.
bool HadSlowRead(const Context& context, const ObservedMember& observed) {
  const std::optional<SteadyTime>& at = observed.member.record.slow_read;
  return at && context.evidence.view.began - *at <= kWindow;
}

// Uses a five-minute window, like the alerts on etcd's own metrics.
std::optional<Finding> CheckLinkQuality(const Context& context, const ObservedMember& observed,
                                        const ObservedMember& other) {
  const auto window = observed.metrics() == nullptr ? std::nullopt : observed.readings->Window();
  const std::uint64_t id = other.member.id;
  if (!window || !window->before.peers.contains(id) || !window->now.peers.contains(id))
    return std::nullopt;
  const etcd::Durations trips =
      window->now.Peer(id).round_trips - window->before.Peer(id).round_trips;
  const SteadyTime window_start = observed.readings->last()->finished - window->span;
  const double lost = CountLostMessages(context, observed, other, window_start);
  const std::string name = other.member.Label();
  Finding finding{.cause = Cause::kLinkSlow,
                  .severity = Severity::kWarning,
                  .advice = FirstStepFor(Cause::kLinkSlow),
                  .peer = name};
  // A restart of the other member explains lost messages.
  if (lost / ToSeconds(window->span) > kSendFailuresPerSecond &&
      WasRunning(other, observed.readings->attempt().time - window->span)) {
    finding.found =
        "has lost " + FormatCount(lost) + " messages to " + name + " in " + Span(window->span);
    finding.alert = alerts::kPeerSendFailing;
  } else if (trips.slow > kSlowShare * trips.count) {
    finding.found = "has slow round trips to " + name + ": " + FormatLatency(trips.Mean()) +
                    " on average in " + Span(window->span);
    finding.alert = alerts::kPeerRoundTripSlow;
    if (!HadSlowRead(context, observed) && !HadSlowRead(context, other)) {
      finding.found += ", but reads through both are fast, so only new connections may be slow";
      finding.severity = Severity::kNote;
      finding.alert.clear();
    }
  } else {
    return std::nullopt;
  }
  return finding;
}

// Returns at most one entry per pair of members.
std::vector<SlowLink> ListSlowLinks(const Context& context) {
  std::vector<SlowLink> links;
  for (const ObservedMember& from : context.members) {
    for (const ObservedMember& to : context.members) {
      const auto is_pair = [&](const SlowLink& link) { return link.Has(from) && link.Has(to); };
      const auto is_partitioned = [&](const auto& pair) {
        return std::set{pair.first, pair.second} == std::set{from.member.id, to.member.id};
      };
      if (&from == &to || !from.member.listed || !from.member.works() || !to.member.listed ||
          !to.member.works() || std::ranges::any_of(links, is_pair) ||
          std::ranges::any_of(context.verdict.partitioned_pairs, is_partitioned))
        continue;
      if (auto finding = CheckLinkQuality(context, from, to))
        links.push_back({&from, &to, *std::move(finding)});
    }
  }
  return links;
}

bool HasFarMoreSlowRequests(const Context& context, const ObservedMember& observed,
                            const ObservedMember& other) {
  if (observed.metrics() == nullptr || other.metrics() == nullptr) return false;
  const std::optional<Interval> own = observed.readings->Window();
  const std::optional<Interval> others = other.readings->Window();
  return own && others && HaveClientsSuffered(context, *own) &&
         own->Rate(&etcd::MemberMetrics::slow_requests) >
             kUnusualFactor * others->Rate(&etcd::MemberMetrics::slow_requests);
}

// A single link does not say which end is slow, but the requests through the members can.
const ObservedMember* FindSlowEnd(const Context& context, const SlowLink& link) {
  const auto had_slow_read = [&](const ObservedMember& each) { return HadSlowRead(context, each); };
  if (std::ranges::count_if(context.members, had_slow_read) == 1) {
    const ObservedMember& slow = *std::ranges::find_if(context.members, had_slow_read);
    return link.Has(slow) ? &slow : nullptr;
  }
  // An overloaded leader slows down the reads through every member.
  if (HasFarMoreSlowRequests(context, *link.to, *link.from)) return link.to;
  return HasFarMoreSlowRequests(context, *link.from, *link.to) ? link.from : nullptr;
}

// Returns the member that all slow links share, or whose links are all much slower than the others.
// One slow probe is enough to mark a link, so an unrelated link can be among them.
const ObservedMember* FindCulprit(const Context& context, const std::vector<SlowLink>& links) {
  for (const ObservedMember& observed : context.members) {
    const auto count =
        std::ranges::count_if(links, [&](const SlowLink& link) { return link.Has(observed); });
    if (count > 1 && count == std::ssize(links)) return &observed;
    if (count > 0 && HasSlowestLinks(context, observed.member)) return &observed;
  }
  return links.size() == 1 ? FindSlowEnd(context, links.front()) : nullptr;
}

// Whether any probe from `from` to `to` was slow, within all available readings.
bool HasSlowProbes(const ObservedMember& from, const ObservedMember& to) {
  const auto known = from.metrics() == nullptr ? std::nullopt : from.readings->Longest();
  const std::uint64_t id = to.member.id;
  return known && (known->now.Peer(id).round_trips - known->before.Peer(id).round_trips).slow >= 1;
}

}  // namespace

bool IsSlowForAllPeers(const Context& context, const ObservedMember& observed) {
  int peers = 0;
  for (const ObservedMember& other : context.members) {
    if (&other == &observed || other.metrics() == nullptr || !other.member.works()) continue;
    if (!HasSlowProbes(other, observed)) return false;
    ++peers;
    // A network that is slow for all members says nothing about this one.
    for (const ObservedMember& third : context.members) {
      if (&third != &observed && third.member.works() && HasSlowProbes(other, third)) return false;
    }
  }
  return peers >= 2;
}

bool HasSlowestLinks(const Context& context, const MemberVerdict& member) {
  const Measure& own = member.record.round_trip_seconds;
  const auto is_much_faster = [&](const MemberVerdict& peer) {
    return &peer == &member || own.value > kUnusualFactor * peer.record.round_trip_seconds.value;
  };
  return own.value >= FloorOf(&MemberRecord::round_trip_seconds) &&
         context.evidence.view.began - own.measured <= kWindow &&
         std::ranges::all_of(context.verdict.members, is_much_faster);
}

void CheckSlowLinks(const Context& context) {
  std::vector<SlowLink> links = ListSlowLinks(context);
  const ObservedMember* culprit = FindCulprit(context, links);
  if (culprit == nullptr) {
    for (SlowLink& link : links) context.Add(*link.from, std::move(link.finding));
    return;
  }
  std::erase_if(links, [&](const SlowLink& link) { return !link.Has(*culprit); });
  const auto is_starved = [&](const Finding& each) {
    return each.cause == Cause::kProcessorStarved && each.member_id == culprit->member.id;
  };
  if (std::ranges::any_of(context.verdict.findings, is_starved)) return;
  std::vector<std::string> names;
  names.reserve(links.size());
  for (const SlowLink& link : links)
    names.push_back((link.from == culprit ? link.to : link.from)->member.Label());
  std::sort(names.begin(), names.end(), ComesBefore);
  const SlowLink& example = *std::ranges::max_element(
      links, {}, [](const SlowLink& link) { return link.finding.severity; });
  context.Add(*culprit, {.cause = Cause::kLinkSlow,
                         .severity = example.finding.severity,
                         .found = "responds slowly to " + Join(names, " and ") +
                                  ", because of its CPU or its network: " +
                                  example.from->member.Label() + " " + example.finding.found,
                         .advice = "check the member's CPU and network. If high latency is "
                                   "expected, raise `limits.slow_round_trip`",
                         .alert = example.finding.alert,
                         .peer = Join(names, ",")});
}

}  // namespace warden::diagnosis
