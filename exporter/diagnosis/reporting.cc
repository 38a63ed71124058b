#include "exporter/diagnosis/reporting.h"

#include <algorithm>
#include <initializer_list>

#include "exporter/base/alert_names.h"
#include "exporter/diagnosis/alert_table.h"

namespace warden::diagnosis {
namespace {

// Checks with a five-minute window still see a problem for this long after it has ended.
constexpr std::chrono::minutes kAftermath{6};
// The third scrape at a 15 s interval must count as 30 s later, even if it is a little early.
constexpr Seconds kScrapeJitter{1};

bool IsInAftermath(const LastReport& report, WallTime now) {
  return std::chrono::abs(now - report.time) < kAftermath;
}

bool IsCoveredBy(const AlertCandidate& candidate, const AlertCandidate& other) {
  if (!other.is_confirmed || !other.reported_since) return false;
  // An alert about a mere risk must not delay the snapshot that an unreachable member triggers.
  if (candidate.alert == alerts::kMemberUnreachable &&
      FindAlertDefinition(other.alert)->impact == Impact::kRisk) {
    return false;
  }
  return other.Rank() >= candidate.Rank();
}

bool IsAlreadyReported(const AlertCandidate& candidate, const Incident& incident, WallTime now) {
  const auto covers = [&](const AlertCandidate& other) { return IsCoveredBy(candidate, other); };
  if (std::ranges::any_of(incident.alerts, covers)) return true;
  // A member that is still down after an outage is a problem of its own, not an after-effect.
  if (ReportsMemberDown(candidate.alert)) return false;
  // A resolved alert suppresses only lower ranks, so that the same problem alerts if it returns.
  return std::ranges::any_of(incident.last_reports, [&](const auto& each) {
    return each.second.rank > candidate.Rank() && IsInAftermath(each.second, now);
  });
}

bool ShouldReport(const AlertCandidate& candidate, const Incident& incident, WallTime now) {
  if (!candidate.is_confirmed)
    return candidate.is_due && !IsAlreadyReported(candidate, incident, now);
  // An alert loaded after a restart may be long resolved, so its symptom must be observed again.
  return candidate.reported_since || !candidate.has_cleared;
}

}  // namespace

bool ChooseReports(Incident& incident, WallTime now) {
  bool has_confirmed = false;
  for (AlertCandidate& each : incident.alerts) {
    const AlertDefinition* definition = FindAlertDefinition(each.alert);
    if (definition == nullptr || !ShouldReport(each, incident, now)) {
      each.reported_since.reset();
      continue;
    }
    // The clock may have stepped backwards.
    each.reported_since = std::min(each.reported_since.value_or(now), now);
    const Seconds delay = DefaultDelay(*definition, each.is_critical);
    if (!each.is_confirmed && now - *each.reported_since >= delay - kScrapeJitter) {
      each.is_confirmed = true;
      has_confirmed = true;
    }
    if (each.is_confirmed) incident.last_reports[definition->name] = {each.Rank(), now};
  }
  return has_confirmed;
}

AlertNames ListRecentAlerts(const std::vector<Incident>& incidents, WallTime now) {
  AlertNames recent;
  for (const Incident& incident : incidents) {
    for (const auto& [alert, report] : incident.last_reports) {
      if (IsInAftermath(report, now)) recent.insert(alert);
    }
  }
  return recent;
}

AlertNames ListConsequences(const AlertNames& causes) {
  const auto has_any = [&](std::initializer_list<std::string_view> alerts) {
    return std::ranges::any_of(alerts, [&](auto alert) { return causes.contains(alert); });
  };
  const bool is_outage =
      has_any({alerts::kClusterUnreachable, alerts::kQuorumLost, alerts::kWritesStalled});

  AlertNames explained;
  if (is_outage || has_any({alerts::kDataLost}))
    explained.insert({alerts::kArchiveBehind, alerts::kBackupFailing});
  if (is_outage || has_any({alerts::kEndpointWrongCluster, alerts::kSplitView}))
    explained.insert({alerts::kEndpointNotMember, alerts::kMemberNotCovered});
  if (is_outage ||
      has_any({alerts::kMemberNotWorking, alerts::kMemberUnreachable, alerts::kMemberRestarting})) {
    explained.insert({alerts::kCheckDisabled, alerts::kEndpointDown, alerts::kWardenAuthFailing});
  }
  if (has_any({alerts::kMemberUnstarted, alerts::kSplitView}))
    explained.insert({alerts::kEvenVoters, alerts::kLearnerStuck, alerts::kMembersUnexpected});
  if (has_any({alerts::kAlarmCorrupt, alerts::kHashMismatch, alerts::kRevisionDivergence,
               alerts::kSplitView}))
    explained.insert(
        {alerts::kArchiveQuarantined, alerts::kBackupFailing, alerts::kBackupQuarantined});
  if (has_any({alerts::kAlarmNoSpace, alerts::kDatabaseFilling, alerts::kQuotaCritical,
               alerts::kQuotaHigh}))
    explained.insert(alerts::kQuotaProjected);
  if (has_any({alerts::kBackupMissing, alerts::kBackupUnknown}))
    explained.insert(alerts::kArchiveBehind);
  if (has_any({alerts::kBackupStoreLow})) {
    explained.insert({alerts::kArchiveBehind, alerts::kArchiveCopyFailing,
                      alerts::kBackupCopyFailing, alerts::kBackupFailing,
                      alerts::kBackupScheduleLate, alerts::kRestoreDrillFailed,
                      alerts::kWardenAlertsDropped});
  }
  return explained;
}

}  // namespace warden::diagnosis
