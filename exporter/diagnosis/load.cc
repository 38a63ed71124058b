// Checks the load on a member and its resources: requests, leaks, memory, file descriptors and the
// clock.
#include <algorithm>
#include <cmath>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/quantities.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

using Metrics = etcd::MemberMetrics;

constexpr double kLargeResponseBytes = 1e6;
constexpr double kLargeEventBytes = 10e3;
constexpr double kHeapShare = 0.9;
constexpr double kDistantRoundTripSeconds = 0.03;
constexpr double kCriticalFailureFactor = 5;

bool HasManySlowRequests(const Context& context, const Interval& interval) {
  return interval.Rate(&Metrics::slow_requests) * 60 > context.limits().slow_requests_per_minute;
}

// etcd includes the round trip to a quorum in the duration of a read, so every read on a distant
// member counts as slow.
bool IsFarFromQuorum(const Context& context, const Interval& window) {
  int near = 1;
  for (const auto& [id, peer] : window.now.peers) {
    const MemberVerdict* member = context.verdict.Find(id);
    if (member == nullptr || !member->is_voter()) continue;
    const bool is_far =
        (peer.round_trips - window.before.Peer(id).round_trips).Mean() > kDistantRoundTripSeconds;
    if (is_far && id == context.verdict.leader_id) return true;
    if (!is_far) ++near;
  }
  return !window.now.peers.empty() && near <= context.verdict.voters / 2;
}

// A follower's reads also wait for the leader, so they say nothing about the follower while the
// leader has far more slow requests itself.
bool HasSlowerLeader(const Context& context, const Interval& window) {
  return std::ranges::any_of(context.members, [&](const ObservedMember& each) {
    if (each.member.id != context.verdict.leader_id || each.metrics() == nullptr) return false;
    const std::optional<Interval> leaders = each.readings->Window();
    return leaders && leaders->Rate(&Metrics::slow_requests) >
                          kUnusualFactor * window.Rate(&Metrics::slow_requests);
  });
}

// Tells expensive reads from a slow disk, which also slows requests, by the size of the responses.
bool HasExpensiveReads(const Context& context, const Interval& interval) {
  const double slow = interval.Increase(&Metrics::slow_requests);
  // etcd counts the bytes of responses and watch events together.
  const double of_events =
      std::fmax(interval.Increase(&Metrics::watch_events), 0) * kLargeEventBytes;
  return slow >= 2 && HasManySlowRequests(context, interval) &&
         interval.Increase(&Metrics::ranges) >= slow &&
         interval.Increase(&Metrics::sent_bytes) - of_events >= slow * kLargeResponseBytes;
}

std::optional<Finding> FindExpensiveRequests(const Context& context,
                                             const ObservedMember& observed) {
  // A command's readings are a second apart, which can be too short for two such requests.
  const std::optional<Interval> latest = observed.readings->Trailing(Seconds(3));
  if (!latest || FindSlowDisk(context, observed)) return std::nullopt;
  // A short lull must not restart the alert's timer.
  constexpr Seconds kLullMax{45};
  const WallTime now = context.evidence.view.started;
  std::optional<WallTime>& last_seen = observed.member.record.expensive_reads;
  const bool is_current = HasExpensiveReads(context, *latest);
  if (is_current) last_seen = now;
  if (!last_seen || std::chrono::abs(now - *last_seen) > kLullMax) return std::nullopt;
  const std::optional<Interval> recent =
      is_current ? latest : observed.readings->Trailing(kLullMax);
  if (!recent || !HasExpensiveReads(context, *recent)) return std::nullopt;
  const double slow = recent->Increase(&Metrics::slow_requests);
  const double bytes = recent->Increase(&Metrics::sent_bytes);
  return Finding{.cause = Cause::kExpensiveRequests,
                 .found = "is probably serving expensive reads: in " + Span(recent->span) + ", " +
                          FormatCount(slow) + " requests took more than 100 ms, and it sent " +
                          FormatSize(bytes) + " to clients",
                 .advice = FirstStepFor(Cause::kExpensiveRequests),
                 .alert = alerts::kMemberAtRisk};
}

// Returns the worst finding about any gRPC method. A burst of errors that has ended is only a
// warning.
std::optional<Finding> FindGrpcProblem(const Context& context, const Interval& window,
                                       const Interval& recent) {
  std::optional<Finding> found;
  for (const auto& [method, unused] : window.now.calls) {
    const etcd::CallMetrics calls = window.Calls(method);
    // Clients with a user name call Authenticate even if authentication is disabled. Clients that
    // wait for a lock or an election routinely cancel their calls.
    const bool fails_by_design =
        method == "Authenticate" || method == "Lock" || method == "Campaign";
    if (calls.all / ToSeconds(window.span) <= kCallsPerSecondMin || fails_by_design) continue;
    const std::string of_all =
        " of " + FormatCount(calls.all) + " " + method + " calls in " + Span(window.span);
    const double allowed = context.limits().failed_calls_percent * calls.all / 100;
    const bool is_always_slow = method == "Defragment" || method == "Compact" ||
                                method == "Status" || method.starts_with("Hash");
    if (calls.failed > allowed) {
      found = Finding{.cause = Cause::kFailingRequests,
                      .found = "has failed " + FormatCount(calls.failed) + of_all,
                      .advice = "check the member's log",
                      .alert = alerts::kGrpcErrors};
      const auto is_critical = [&](const etcd::CallMetrics& each) {
        return each.failed * 100 >
               kCriticalFailureFactor * context.limits().failed_calls_percent * each.all;
      };
      if (is_critical(calls) && is_critical(recent.Calls(method))) {
        found->alert = alerts::kGrpcErrorsHigh;
        return found;
      }
    } else if (!found && !is_always_slow &&
               calls.durations.slow > kSlowShare * calls.durations.count) {
      found = Finding{.cause = Cause::kSlowRequests,
                      .found = "took more than " +
                               FormatLatency(ToSeconds(context.limits().slow_call)) + " for " +
                               FormatCount(calls.durations.slow) + of_all,
                      .advice = FirstStepFor(Cause::kExpensiveRequests),
                      .alert = alerts::kGrpcSlow};
    }
  }
  return found;
}

// Applies the conditions of the alerts on etcd's own metrics, and returns the first that matches.
std::optional<Finding> FindRequestProblem(const Context& context, const ObservedMember& observed) {
  const std::optional<Interval> window = observed.readings->Window();
  const std::optional<Interval> trailing = observed.readings->Trailing();
  std::optional<Finding> calls =
      window ? FindGrpcProblem(context, *window, observed.readings->Recent().value_or(*window))
             : std::nullopt;
  if (calls && calls->alert == alerts::kGrpcErrorsHigh) return calls;
  if (auto expensive = FindExpensiveRequests(context, observed)) return expensive;
  const std::optional<Interval> recent = observed.readings->Recent();
  if (recent && std::min(recent->before.pending, recent->now.pending) > kPendingProposals) {
    return Finding{.cause = Cause::kSlowRequests,
                   .found = "has " + FormatCount(recent->now.pending) + " pending writes",
                   .alert = alerts::kProposalsPending};
  }
  if (!window) return std::nullopt;
  if (const double failed = window->Increase(&Metrics::failed_proposals);
      failed > kFailedProposals && trailing->Increase(&Metrics::failed_proposals) > 0) {
    return Finding{
        .cause = Cause::kFailingRequests,
        .found = "failed to commit " + FormatCount(failed) + " writes in " + Span(window->span),
        .alert = alerts::kProposalsFailing};
  }
  if (HasManySlowRequests(context, *window) && !IsFarFromQuorum(context, *window) &&
      !HasSlowerLeader(context, *window)) {
    return Finding{.cause = Cause::kSlowRequests,
                   .found = "took more than 100 ms for " +
                            FormatCount(window->Increase(&Metrics::slow_requests)) +
                            " requests in " + Span(window->span),
                   .advice = FirstStepFor(Cause::kExpensiveRequests),
                   .alert = alerts::kSlowApplies};
  }
  return calls;
}

// A watcher that starts at an old revision lags briefly, so several readings must show the lag.
void CheckWatchers(const Context& context, const ObservedMember& observed) {
  const std::optional<Interval> recent = observed.readings->Recent();
  const std::optional<Interval> trailing = observed.readings->Trailing();
  if (!recent || !trailing || trailing->span < Seconds(10) ||
      !(std::min({trailing->before.slow_watchers, recent->before.slow_watchers,
                  recent->now.slow_watchers}) > 0))
    return;
  context.Add(observed, {.cause = Cause::kWatchersBehind,
                         .found = "has slow watchers: " + FormatCount(recent->now.slow_watchers) +
                                  " of " + FormatCount(recent->now.watchers) + " are lagging",
                         .advice = FirstStepFor(Cause::kWatchersBehind),
                         .alert = alerts::kMemberAtRisk});
}

void CheckLeak(const Context& context, const ObservedMember& observed, Cause cause,
               const Growth& growth) {
  const bool is_watchers = cause == Cause::kWatchersGrow;
  const std::string what = is_watchers ? "watchers" : "leases";
  const double limit = is_watchers ? context.limits().watchers : context.limits().leases;
  Finding finding{.cause = cause,
                  .advice = is_watchers ? FirstStepFor(Cause::kWatchersGrow)
                                        : FirstStepFor(Cause::kLeasesGrow)};
  const Nanoseconds span = observed.readings->last()->finished - growth.since;
  const bool is_leak =
      growth.rises >= 2 && growth.now - std::max(growth.from, growth.level) >= limit &&
      growth.now >= 2 * growth.from && growth.Continues(observed.readings->last()->finished);
  if (is_leak) {
    finding.found = "probably has a client that leaks " + what +
                    ": the count has grown steadily for " + Span(span) + ", from " +
                    FormatCount(growth.from) + " to " + FormatCount(growth.now);
    finding.alert = alerts::kMemberAtRisk;
  } else if (growth.now >= 2 * limit && !observed.readings->Window()) {
    finding.severity = Severity::kNote;
    finding.found = "has " + FormatCount(growth.now) + " " + what +
                    "; leak detection needs a daemon that has run for several minutes";
  } else {
    return;
  }
  context.Add(observed, std::move(finding));
}

std::optional<Finding> FindLowMemory(const ObservedMember& observed) {
  Finding finding{.cause = Cause::kMemoryLow,
                  .advice = FirstStepFor(Cause::kMemoryLow),
                  .alert = alerts::kMemberAtRisk};
  const Metrics* metrics = observed.metrics();
  if (metrics != nullptr && metrics->heap_bytes > kHeapShare * metrics->heap_limit_bytes) {
    finding.found = "is low on memory: its heap is " + FormatSize(metrics->heap_bytes) +
                    ", and GOMEMLIMIT is " + FormatSize(metrics->heap_limit_bytes);
    finding.advice = "raise GOMEMLIMIT and etcd's memory limit";
    return finding;
  }
  const std::optional<MemoryGrowth>& growth = observed.member.record.growth_before_exit;
  if (!growth) return std::nullopt;
  // A clean restart after heavy load looks the same, so a member that is back raises no alert.
  if (!observed.IsGone())
    finding = {.cause = finding.cause, .severity = Severity::kNote, .advice = finding.advice};
  finding.found = "may have been OOM-killed: before an exit, its memory grew from " +
                  FormatSize(growth->from_bytes) + " to " + FormatSize(growth->to_bytes);
  return finding;
}

void CheckFileDescriptors(const Context& context, const ObservedMember& observed) {
  // A member that is out of file descriptors cannot serve its metrics, so use the last reading.
  const etcd::MetricsReading& last = *observed.readings->last();
  const Metrics& metrics = *last.metrics;
  if (!(metrics.open_files * 100 > context.limits().descriptors_percent * metrics.files_max) ||
      context.evidence.view.began - last.finished > kWindow) {
    return;
  }
  context.Add(observed, {.cause = Cause::kDescriptorsLow,
                         .found = "uses " + FormatCount(metrics.open_files) + " of its " +
                                  FormatCount(metrics.files_max) + " file descriptors",
                         .advice = FirstStepFor(Cause::kDescriptorsLow),
                         .alert = alerts::kMemberAtRisk});
}

void CheckClocks(const Context& context) {
  const auto is_skewed = [](const ObservedMember& observed) {
    return observed.member.figures.clock_offset.value_or(Seconds(0)) != Seconds(0);
  };
  const auto skewed = std::ranges::count_if(context.members, is_skewed);
  const bool are_all_skewed =
      skewed > 1 &&
      skewed == std::ranges::count_if(context.members, [](const ObservedMember& each) {
        return each.member.figures.clock_offset.has_value();
      });
  for (const ObservedMember& observed : context.members) {
    if (!is_skewed(observed) || observed.is_foreign) continue;
    const Seconds offset = *observed.member.figures.clock_offset;
    context.Add(
        observed,
        {.cause = Cause::kClockOff,
         .found =
             "has a clock that is at least " + Span(std::chrono::abs(offset)) +
             (offset > Seconds(0) ? " ahead of" : " behind") + " this host" +
             (are_all_skewed ? ". All members differ, so this host's clock is probably wrong" : ""),
         .advice = FirstStepFor(Cause::kClockOff),
         .alert = alerts::kMemberAtRisk});
  }
}

}  // namespace

bool HaveClientsSuffered(const Context& context, const Interval& interval) {
  return interval.Increase(&Metrics::failed_proposals) > 0 ||
         HasManySlowRequests(context, interval);
}

void CheckLoad(const Context& context) {
  bool has_checked_leases = false;
  for (const ObservedMember& observed : context.members) {
    if (!observed.member.figures.read || observed.is_foreign) continue;
    if (auto finding = FindLowMemory(observed)) context.Add(observed, *std::move(finding));
    CheckFileDescriptors(context, observed);
    if (observed.metrics() == nullptr || !observed.member.works()) continue;
    if (auto finding = FindRequestProblem(context, observed))
      context.Add(observed, *std::move(finding));
    CheckWatchers(context, observed);
    CheckLeak(context, observed, Cause::kWatchersGrow, observed.readings->watchers());
    if (has_checked_leases) continue;  // all members have the same leases
    CheckLeak(context, observed, Cause::kLeasesGrow, observed.readings->leases());
    has_checked_leases = context.verdict.Has(Cause::kLeasesGrow);
  }
  CheckClocks(context);
}

}  // namespace warden::diagnosis
