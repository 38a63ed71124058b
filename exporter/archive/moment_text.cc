#include "exporter/archive/moment_text.h"

#include <algorithm>
#include <string>
#include <utility>

#include "exporter/archive/coverage.h"
#include "exporter/archive/settings.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"

namespace warden::archive {
namespace {

std::string DescribeKnown(const KnownState& state) {
  return "revision " + std::to_string(state.revision) + " at " + FormatTime(state.time) +
         (state.copy.empty() ? "" : " (off-site backup " + state.copy + ")");
}

Finding RiskOf(std::string subject, std::string text) {
  return {.severity = Severity::kWarning, .subject = std::move(subject), .found = std::move(text)};
}

std::vector<KnownState> StatesOf(const Coverage& coverage,
                                 const std::vector<backup::Brief>& backups) {
  std::vector<KnownState> states;
  for (const Range& range : coverage.ranges) {
    states.push_back({range.first_revision, range.from, range.gap});
    states.push_back({range.last_revision, range.to});
  }
  for (const backup::Brief& backup : backups) {
    if (!IsOriginalBackup(backup)) continue;
    const bool is_offsite = backup.is_copy() || !CanBeBase(backup);
    states.push_back({*backup.revision, backup.created, "", is_offsite ? backup.id : ""});
  }
  return states;
}

}  // namespace

EraEnd FindEraEnd(const ArchiveReader& archive, const Era& era) {
  EraEnd end;
  for (const Chain& chain : archive.listing().chains) {
    const std::int64_t newest = archive.listing().NewestOf(chain);
    if (archive.eras().Of(chain) != era || newest < end.revision) continue;
    end = {.revision = newest,
           .time = std::max(chain.covered, chain.begun()),
           .covered = chain.covered};
  }
  return end;
}

std::vector<KnownState> ListStates(const ArchiveReader& archive,
                                   const std::vector<backup::Brief>& backups) {
  return StatesOf(FindCoverage(archive, backups), backups);
}

Status ExplainMissingState(const MomentSources& sources, const Moment& moment,
                           const Status& cause) {
  const Code code = cause.code();
  const bool is_about_state = IsFaultOfFile(cause) || code == Code::kFailedPrecondition;
  if (!is_about_state || (!moment.time && !moment.revision)) return cause;
  const Coverage coverage = FindCoverage(sources.archive, sources.backups);
  std::vector<KnownState> states = StatesOf(coverage, sources.backups);
  for (const KnownState& state : sources.elsewhere) {
    states.push_back({.revision = state.revision, .time = state.time, .copy = state.copy});
  }
  std::ranges::stable_sort(states, [&](const KnownState& one, const KnownState& other) {
    return moment.time ? one.time < other.time : one.revision < other.revision;
  });
  const auto after = std::ranges::find_if(states, [&](const KnownState& state) {
    return moment.time ? state.time > *moment.time : state.revision > *moment.revision;
  });
  std::string text =
      "the backups and the archive do not cover " +
      (moment.time ? FormatTime(*moment.time) : "revision " + std::to_string(*moment.revision)) +
      ": ";
  // A window's first state says why there is a gap before it. That reason replaces a plain
  // kNotFound if the target lies directly before this state. If no later window has a gap, the
  // reason why coverage ends is used instead. A target before all states is not in a gap.
  const auto next_gap = std::find_if(after, states.end(), [](auto& s) { return !s.gap.empty(); });
  const std::string& gap =
      after == states.end() || next_gap != after ? coverage.end_reason : after->gap;
  const bool reports_gap = code == Code::kNotFound && !gap.empty() &&
                           (next_gap == after || next_gap == states.end()) &&
                           after != states.begin();
  text += reports_gap ? gap : cause.cause();
  if (after != states.begin())
    text += "; the nearest earlier state is " + DescribeKnown(*(after - 1));
  if (after != states.end()) text += "; the nearest later state is " + DescribeKnown(*after);
  Status explained = reports_gap ? Status(code, text) : cause.WithCause(text);
  if (!states.empty())
    explained = explained.AndRemedy({"", {"backup ranges"}, " lists all states"});
  return explained.WithCode(code == Code::kNotFound && !coverage.holes.empty() ? Code::kDataLoss
                                                                               : code);
}

void RemarkOnTime(const RevisionAt& at, WallTime time, Findings& notes) {
  notes.push_back({.severity = Severity::kNote,
                   .subject = "time",
                   .found = "at " + FormatTime(time) + ", the cluster was at revision " +
                            std::to_string(at.revision)});
  const Seconds steps(std::abs(at.later_clock_steps));
  if (steps <= kTimeDoubtMax) return;
  notes.push_back(
      RiskOf("time", "etcd-warden's clock was set " +
                         std::string(at.later_clock_steps > 0 ? "forward" : "back") + " by " +
                         Span(steps) + " after this time. If it was wrong before, this state is " +
                         Span(steps) + (at.later_clock_steps > 0 ? " newer" : " older") +
                         " than the time; check it with `snapshot diff`, or use --at-revision"));
}

void RemarkOnOtherHistories(const MomentSources& sources, FoundMoment& found) {
  const Era own = sources.archive.EraOf(found.base.manifest);
  for (const Range& range : FindCoverage(sources.archive, sources.backups).ranges) {
    if (range.era == own || found.revision < range.first_revision) continue;
    if (found.revision > range.last_revision) continue;
    found.remarks.push_back(RiskOf(
        "history",
        "the cluster was restored, so it reached revision " + std::to_string(found.revision) +
            " twice. This is the newer state; --at-time between " + FormatTime(range.from) +
            " and " + FormatTime(range.to) + " selects the other timeline"));
    return;
  }
}

void RemarkOnEnd(const MomentSources& sources, FoundMoment& found) {
  const ArchiveReader& archive = sources.archive;
  const Era era = archive.EraOf(found.base.manifest);
  const EraEnd end = FindEraEnd(archive, era);
  found.remarks.push_back({.severity = Severity::kNote,
                           .subject = "state",
                           .found = "\"latest\" is revision " + std::to_string(found.revision) +
                                    ", the state of " + FormatTime(found.as_of) + " (" +
                                    Relative(found.as_of, sources.now) + ")"});
  const std::optional<Hole> hole = FindHoleAfter(archive, era, found.revision);
  const std::int64_t newest = std::max(end.revision, hole ? hole->last : 0);
  if (newest <= found.revision) return;
  found.ends_at_hole = hole || found.obstacle.code() == Code::kDataLoss;
  std::string reason = found.obstacle.ok() ? FindCoverage(archive, sources.backups).end_reason
                                           : found.obstacle.message();
  if (reason.empty()) reason = "they have no base backup";
  found.remarks.push_back(
      RiskOf("archive", "the archive has reached revision " + std::to_string(newest) +
                            ", but the changes after revision " + std::to_string(found.revision) +
                            " cannot be restored: " + reason));
}

void AddRisks(const MomentSources& sources, FoundMoment& found) {
  const backup::Manifest& base = found.base.manifest;
  const Era era = sources.archive.EraOf(base);
  if (found.leases.unknown > 0) {
    found.risks.push_back(
        RiskOf("leases", "the TTL of " + Count(found.leases.unknown, "lease") +
                             " is unknown, so each gets one year and its keys stay. `etcdctl lease "
                             "timetolive ID --keys` shows these leases with " +
                             std::to_string(kUnknownLeaseSeconds) +
                             " s; revoke any that are used for locks or elections"));
  }
  if (sources.archive.provenance().lacks_record) {
    found.risks.push_back(
        RiskOf("origin",
               "the destination has no record of this part of the archive, so it is unknown "
               "whether a later backup has contradicted it"));
  }
  const auto next = std::find_if(sources.backups.rbegin(), sources.backups.rend(), [&](auto& each) {
    return CanBeBase(each) && each.created > base.created && *each.revision >= found.revision &&
           sources.archive.EraOf(each) == era;
  });
  if (next == sources.backups.rend() || found.revision < found.position.revision) return;
  const std::optional<backup::Manifest> later = sources.load(*next);
  const std::string changes = later ? DescribeChanges(SettingsOf(base), SettingsOf(*later)) : "";
  if (changes.empty()) return;
  found.risks.push_back(RiskOf("settings", "the members, version and users come from backup " +
                                               base.id + ", but in the next backup, taken at " +
                                               FormatTime(next->created) + ", " + changes));
}

}  // namespace warden::archive
