// Detects slow disks from the WAL fsync and backend commit durations between readings.
#include <algorithm>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/config/limits_config.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

using etcd::Durations;
using etcd::MemberMetrics;

constexpr Seconds kBlockedMetricsAgeMax{60};
constexpr Seconds kStillSlowWindow{25};

// A slow commit also blocks the metrics endpoint, so the last reading stays valid after a timeout.
bool AreDurationsKnown(const Context& context, const ObservedMember& observed) {
  if (observed.metrics() != nullptr) return true;
  if (!observed.member.figures.read) return false;
  const etcd::MetricsReading& attempt = observed.readings->attempt();
  return attempt.was_connected && attempt.metrics.status().code() == Code::kDeadlineExceeded &&
         context.evidence.view.began - observed.readings->last()->finished <= kBlockedMetricsAgeMax;
}

// One stall can dominate the mean, so at least half of the samples must be sluggish.
bool IsSlow(const Durations& durations, double mean) {
  return durations.sluggish >= std::max(2.0, durations.count / 2) && durations.seconds >= 0.5 &&
         durations.Mean() >= mean;
}

bool IsStillSlow(const ObservedMember& observed) {
  const std::optional<Interval> last = observed.readings->Trailing(kStillSlowWindow);
  return !last || last->now.syncs.slow > last->before.syncs.slow ||
         last->now.commits.slow > last->before.commits.slow;
}

Finding MakeDiskFinding(const std::string& text, std::string alert) {
  return {.cause = Cause::kDiskSlow,
          .found = "has a slow disk: " + text,
          .advice = FirstStepFor(Cause::kDiskSlow),
          .alert = std::move(alert),
          .problems = {text}};
}

std::string DescribeSlowShare(const Durations& all, const std::string& what, double limit,
                              Nanoseconds span) {
  return FormatCount(std::max(1.0, all.slow)) + " of " + FormatCount(all.count) + " " + what +
         " in " + Span(span) + " took more than " + FormatLatency(limit);
}

std::optional<Finding> FindOccasionalStalls(const Context& context,
                                            const ObservedMember& observed) {
  const std::optional<Interval> window = observed.readings->Window();
  if (!window) return std::nullopt;
  const Durations syncs = window->now.syncs - window->before.syncs;
  const Durations commits = window->now.commits - window->before.commits;
  if (syncs.slow > kSlowShare * syncs.count) {
    const double limit = ToSeconds(context.limits().slow_sync);
    return MakeDiskFinding(DescribeSlowShare(syncs, "fsyncs", limit, window->span),
                           alerts::kWalFsyncSlow);
  }
  if (!(commits.slow > kSlowShare * commits.count)) return std::nullopt;
  const double limit = ToSeconds(context.limits().slow_commit);
  const std::string share = DescribeSlowShare(commits, "commits", limit, window->span);
  // Unlike an fsync of the WAL, a commit is not part of each write.
  if (commits.stalls > 0 || HaveClientsSuffered(context, *window))
    return MakeDiskFinding(share, alerts::kBackendCommitSlow);
  const bool has_compacted = window->Increase(&MemberMetrics::compact_revision) > 0;
  return Finding{.cause = Cause::kDiskSlow,
                 .severity = Severity::kNote,
                 .found = "had slow commits, but no failed writes and few slow requests: " + share +
                          (has_compacted ? ". A compaction in that time may explain them" : "")};
}

// Counts stalls in absolute terms. A busy member has so many fast fsyncs that its stalls stay below
// any percentage threshold.
std::optional<Finding> FindRepeatedStalls(const ObservedMember& observed) {
  const std::optional<Interval> trailing = observed.readings->Trailing();
  if (!trailing) return std::nullopt;
  const auto find = [&](const Durations& all, const char* what,
                        const char* alert) -> std::optional<Finding> {
    if (all.stalls < 3 || all.slow < 3) return std::nullopt;
    return MakeDiskFinding(FormatCount(all.stalls) + " " + what + " in " + Span(trailing->span) +
                               " took more than 2 s",
                           alert);
  };
  // The `for` of these alerts is longer than the finding from one burst of stalls can last.
  if (auto syncs =
          find(trailing->now.syncs - trailing->before.syncs, "fsyncs", alerts::kWalFsyncSlow))
    return syncs;
  return find(trailing->now.commits - trailing->before.commits, "commits",
              alerts::kBackendCommitSlow);
}

// Peer probes do not use the disk, and an fsync does not use the network. If both are slow, the
// process itself is probably waiting for CPU.
Finding BlameCpu(const Finding& disk) {
  return {.cause = Cause::kProcessorStarved,
          .severity = disk.severity,
          .found =
              "is starved of CPU, or has a slow disk and network: it responds slowly to all peers, "
              "and " +
              disk.problems.front(),
          .advice = FirstStepFor(Cause::kProcessorStarved),
          .alert = alerts::kMemberAtRisk};
}

}  // namespace

std::optional<Finding> FindSlowDisk(const Context& context, const ObservedMember& observed) {
  if (!AreDurationsKnown(context, observed)) return std::nullopt;
  const Durations syncs = observed.readings->RecentDurations(&MemberMetrics::syncs);
  if (IsSlow(syncs, ToSeconds(context.limits().mean_sync))) {
    Finding finding =
        MakeDiskFinding("WAL fsync takes " + FormatLatency(syncs.Mean()) +
                            " on average over the last " + FormatCount(syncs.count) + " fsyncs",
                        alerts::kMemberAtRisk);
    // On an idle cluster, the last fsyncs can be from before the disk recovered.
    if (syncs.Mean() >= kDiskCriticalSeconds && syncs.slow >= 2 && IsStillSlow(observed))
      finding.severity = Severity::kError;
    return finding;
  }
  const Durations commits = observed.readings->RecentDurations(&MemberMetrics::commits);
  if (IsSlow(commits, ToSeconds(context.limits().slow_commit)) && commits.slow >= 2) {
    return MakeDiskFinding("a backend commit takes " + FormatLatency(commits.Mean()) +
                               " on average over the last " + FormatCount(commits.count) +
                               " commits",
                           alerts::kMemberAtRisk);
  }
  return std::nullopt;
}

bool HasFinishedSlowWrites(const ObservedMember& observed) {
  return observed.metrics() != nullptr &&
         (observed.readings->RecentDurations(&MemberMetrics::syncs).slow >= 2 ||
          observed.readings->RecentDurations(&MemberMetrics::commits).slow >= 2);
}

std::string DescribeSyncTimes(const Context& context) {
  if (std::ranges::none_of(context.members, HasFinishedSlowWrites)) return "";
  std::vector<std::string> times;
  for (const MemberVerdict& member : context.verdict.members) {
    if (member.figures.sync_seconds >= 0)
      times.push_back(member.Label() + " " + FormatLatency(member.figures.sync_seconds));
  }
  std::ranges::sort(times, ComesBefore);
  return times.empty() ? "" : " (mean fsync: " + Join(times, ", ") + ")";
}

void CheckDisks(const Context& context) {
  std::vector<std::pair<const ObservedMember*, Finding>> slow;
  for (const ObservedMember& observed : context.members) {
    const bool is_reported =
        std::ranges::any_of(context.verdict.findings, [&](const Finding& each) {
          return each.cause == Cause::kDiskSlow && each.key() == observed.member.key();
        });
    if (is_reported || !AreDurationsKnown(context, observed) || observed.is_foreign) continue;
    std::optional<Finding> finding = FindSlowDisk(context, observed);
    const bool is_steady = finding.has_value();
    if (!is_steady && observed.member.is_down()) continue;
    if (!finding) finding = FindRepeatedStalls(observed);
    if (!finding) finding = FindOccasionalStalls(context, observed);
    if (!finding) continue;
    if (finding->severity == Severity::kNote) {
      context.Add(observed, *std::move(finding));
      continue;
    }
    if (!is_steady && !IsStillSlow(observed)) {
      finding->found = "had disk stalls: " + finding->problems.front() + ", but none in the last " +
                       Span(kStillSlowWindow);
    }
    if (IsSlowForAllPeers(context, observed)) {
      context.Add(observed, BlameCpu(*finding));
    } else if (is_steady) {
      slow.emplace_back(&observed, *std::move(finding));
    } else {
      context.Add(observed, *std::move(finding));
    }
  }
  const bool are_all_slow = slow.size() > 1 && std::ssize(slow) >= context.verdict.voters;
  for (auto& [observed, finding] : slow) {
    if (are_all_slow) {
      finding.found += ". All members have slow disks";
      finding.advice =
          Remedy("the members probably share their storage, or it is too slow for etcd; ")
              .Then(finding.advice);
    }
    context.Add(*observed, std::move(finding));
  }
}

bool NeedsAnotherReading(const MetricsHistory& readings, const config::LimitsConfig& limits) {
  if (!readings.attempt().metrics.ok()) return false;
  const std::optional<Interval> longest = readings.Longest();
  if (!longest || longest->now.has_leader == 0) return true;
  const std::optional<SteadyTime> stalled = readings.StalledSince();
  if (stalled && *stalled < readings.last()->finished) return true;
  const Durations syncs = longest->now.syncs - longest->before.syncs;
  const double mean = ToSeconds(limits.mean_sync);
  if (syncs.count > 0) return syncs.Mean() >= mean && !IsSlow(syncs, mean);
  // No fsync has completed between the readings, but a slow one may be in progress.
  return longest->now.pending > 0 ||
         longest->now.syncs.slow > kSlowShare * longest->now.syncs.count;
}

}  // namespace warden::diagnosis
