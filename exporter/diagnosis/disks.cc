// Slow disks, by the durations of the syncs and commits between the readings.
#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

using etcd::Durations;
using etcd::MemberMetrics;

constexpr const char* kDiskAdvice =
    "look for other users of this disk with `iostat -x 1`; etcd needs a sync within 10 ms";

// One stall can dominate the mean, so at least half of the samples must be sluggish.
bool IsSlow(const Durations& durations, double mean) {
  return durations.sluggish >= std::max(2.0, durations.count / 2) && durations.seconds >= 0.5 &&
         durations.Mean() >= mean;
}

Finding MakeDiskFinding(std::string text, std::string alert) {
  return {.cause = Cause::kDiskSlow,
          .text = "has a slow disk: " + std::move(text),
          .advice = kDiskAdvice,
          .alert = std::move(alert)};
}

std::string DescribeSlowShare(const Durations& all, const std::string& what, double limit,
                              Nanoseconds span) {
  return FormatCount(std::max(1.0, all.slow)) + " of " + FormatCount(all.count) + " " + what +
         " in " + Span(span) + " took more than " + FormatLatency(limit);
}

}  // namespace

std::optional<Finding> FindSlowDisk(const Subject& subject) {
  if (subject.metrics() == nullptr) return std::nullopt;
  const Durations syncs = subject.readings->RecentDurations(&MemberMetrics::syncs);
  if (IsSlow(syncs, kDiskSlowSeconds)) {
    Finding finding = MakeDiskFinding(
        "a sync takes " + FormatLatency(syncs.Mean()) + ", the mean of " + FormatCount(syncs.count),
        "EtcdMemberAtRisk");
    if (syncs.Mean() >= kDiskCriticalSeconds && syncs.slow >= 2)
      finding.severity = Severity::kError;
    return finding;
  }
  const Durations commits = subject.readings->RecentDurations(&MemberMetrics::commits);
  if (IsSlow(commits, etcd::kSlowCommitSeconds) && commits.slow >= 2) {
    return MakeDiskFinding("a commit to its database takes " + FormatLatency(commits.Mean()) +
                               ", the mean of " + FormatCount(commits.count),
                           "EtcdMemberAtRisk");
  }
  return std::nullopt;
}

void CheckDisks(const Context& context) {
  std::vector<std::pair<const Subject*, Finding>> slow;
  for (const Subject& subject : context.subjects) {
    // A member that does not work has its cause already. A slow disk can also prevent the check.
    const bool is_unexplained =
        subject.member.works() || subject.member.state == MemberState::kUnknown;
    if (!is_unexplained || subject.metrics() == nullptr || subject.is_stranger) continue;
    if (std::optional<Finding> finding = FindSlowDisk(subject)) {
      slow.emplace_back(&subject, *std::move(finding));
    } else if (const std::optional<Interval> window = subject.readings->Window()) {
      const Durations syncs = window->now.syncs - window->before.syncs;
      const Durations commits = window->now.commits - window->before.commits;
      if (syncs.slow > kSlowShare * syncs.count) {
        context.Add(
            subject,
            MakeDiskFinding(DescribeSlowShare(syncs, "syncs", etcd::kSlowSyncSeconds, window->span),
                            "EtcdWalFsyncSlow"));
      } else if (commits.slow > kSlowShare * commits.count) {
        context.Add(subject,
                    MakeDiskFinding(DescribeSlowShare(commits, "commits", etcd::kSlowCommitSeconds,
                                                      window->span),
                                    "EtcdBackendCommitSlow"));
      }
    }
  }
  const bool are_all_slow = slow.size() > 1 && std::ssize(slow) >= context.verdict.voters;
  for (auto& [subject, finding] : slow) {
    if (are_all_slow) {
      finding.text += ". The disks of all members are slow";
      finding.advice =
          "the members probably share their storage, or it is too slow for etcd; " + finding.advice;
    }
    context.Add(*subject, std::move(finding));
  }
}

bool NeedsAnotherReading(const Readings& readings) {
  if (!readings.attempt().metrics.ok()) return false;
  const std::optional<Interval> longest = readings.Longest();
  if (!longest || longest->now.has_leader == 0) return true;
  const std::optional<SteadyTime> stalled = readings.StalledSince();
  if (stalled && *stalled < readings.last()->finished) return true;
  const Durations syncs = longest->now.syncs - longest->before.syncs;
  if (syncs.count > 0) return syncs.Mean() >= kDiskSlowSeconds && !IsSlow(syncs, kDiskSlowSeconds);
  // A sync may be running.
  return longest->now.pending > 0 ||
         longest->now.syncs.slow > kSlowShare * longest->now.syncs.count;
}

}  // namespace warden::diagnosis
