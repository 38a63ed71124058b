// Sets the severity of a member's outage by its effect on clients. While the others have quorum,
// clients fail over, so the outage is critical only if it lasts or another member is down too.
#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/alert_names.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/alert_table.h"
#include "exporter/diagnosis/context.h"

namespace warden::diagnosis {
namespace {

// Whether stopping and starting this member is expected to cause the finding.
bool FollowsFromRestart(const Finding& finding, const MemberVerdict& member) {
  if (finding.cause == Cause::kNoTolerance) return member.is_down();
  if (finding.key() != member.key()) return false;
  if (EntryOf(finding.cause).course != CauseEntry::Course::kLasting) return true;
  return member.is_down() &&
         (ReportsMemberDown(finding.alert) || finding.alert == alerts::kMemberAtRisk);
}

void ApplyMaintenance(const Context& context, const etcd::MaintenanceWindow& window) {
  const MemberVerdict* member = context.verdict.Find(window.member_id);
  if (member == nullptr) return;
  const WallTime now = context.evidence.view.started;
  for (Finding& finding : context.verdict.findings) {
    if (!FollowsFromRestart(finding, *member)) continue;
    if (window.IsOpen(now)) {
      finding.severity = Severity::kNote;
      finding.found += " (planned maintenance)";
      finding.advice = Remedy();
      finding.alert.clear();
    } else if (now >= window.until && ReportsMemberDown(finding.alert)) {
      finding.found +=
          fmt::format(". Its maintenance window expired {}", Relative(window.until, now));
    }
  }
}

// A member in maintenance counts even while it runs, because it can stop at any moment.
bool AreSeveralVotersDown(const Context& context) {
  const etcd::ClusterView& view = context.evidence.view;
  const auto is_unavailable = [&](const MemberVerdict& member) {
    const bool is_planned = view.maintenance && view.maintenance->Covers(member.id, view.started);
    return member.is_voter() && (member.is_down() || is_planned);
  };
  return std::ranges::count_if(context.verdict.members, is_unavailable) > 1;
}

bool HasLasted(const Context& context, std::optional<WallTime> since, Nanoseconds span) {
  return since && context.evidence.view.started - *since >= span;
}

bool IsUrgent(const Context& context, const Finding& finding) {
  const Trends* history = context.evidence.history;
  const Nanoseconds limit = context.limits().member_down_critical;
  if (finding.cause == Cause::kNoTolerance)
    return history != nullptr && HasLasted(context, history->FindStartTime(finding), limit);

  const MemberVerdict* member = context.verdict.Find(finding.member_id);
  if (!ReportsMemberDown(finding.alert) || member == nullptr || !member->is_voter()) return false;
  if (context.verdict.has_quorum == true && AreSeveralVotersDown(context)) return true;
  if (history == nullptr) return false;
  // A voting member in a blind spot may be failing too, so escalate early. But this member may be
  // in the same blind spot, and its peers need a few samples to show that.
  constexpr Seconds kPeerEvidenceDelay{45};
  const bool has_blind_spot = std::ranges::any_of(context.verdict.members, [](const auto& each) {
    return each.is_voter() && each.blind_spot != Cause::kNone;
  });
  return HasLasted(context, history->DownSince(member->id),
                   has_blind_spot ? std::min<Nanoseconds>(kPeerEvidenceDelay, limit) : limit);
}

// A blind spot is urgent only if it puts backups or monitoring at risk.
bool IsUrgentBlindSpot(const Context& context, const Finding& finding) {
  const Verdict& verdict = context.verdict;
  const MemberVerdict* member = verdict.Find(finding.member_id);
  if (member == nullptr || context.evidence.history == nullptr) return false;
  const bool has_backup_source = std::ranges::any_of(verdict.members, [](const auto& each) {
    return each.is_voter() && each.works() && each.blind_spot == Cause::kNone;
  });
  // A firewall that blocks every member may be blocking all other clients too.
  if (!has_backup_source && finding.cause == Cause::kPathBlocked) return true;
  const bool is_harmless = has_backup_source && (member->is_seen_running || !member->is_voter());
  return !is_harmless && HasLasted(context, context.evidence.history->FindStartTime(finding),
                                   context.limits().member_down_critical);
}

}  // namespace

void AdjustSeverities(const Context& context) {
  if (const auto& window = context.evidence.view.maintenance) ApplyMaintenance(context, *window);
  for (Finding& finding : context.verdict.findings) {
    const bool is_urgent =
        IsObserverCause(finding.cause)
            ? IsUrgentBlindSpot(context, finding)
            : finding.severity == Severity::kWarning && IsUrgent(context, finding);
    if (is_urgent) finding.severity = Severity::kError;
  }
}

}  // namespace warden::diagnosis
