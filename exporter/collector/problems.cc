#include "exporter/collector/problems.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/alert_table.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/metrics/labels.h"

namespace warden::collector {
namespace {

// The first scrapes can arrive before the stored records and the members' metrics are read.
constexpr Seconds kStartupTime{30};
// Trends need five minutes of samples, and a sample can take half a minute.
constexpr Seconds kHistoryTime{360};
// A membership change raises findings for a moment.
constexpr Seconds kTransientFindingMax{60};

// Findings that have their own alert, but are not part of an incident.
constexpr auto kStandaloneAlerts = std::to_array<std::string_view>(
    {alerts::kCheckDisabled, alerts::kDowngradeInProgress, alerts::kEndpointNotMember,
     alerts::kEvenVoters, alerts::kLearnerRoleConflict, alerts::kLearnerStuck,
     alerts::kMembersUnexpected, alerts::kVersionSkew});

metrics::Label OptionalMemberLabel(std::uint64_t id) {
  return {metrics::kMemberLabel, id == 0 ? "" : FormatId(id)};
}

metrics::Label BasisLabel(bool needs_history) {
  return {"basis", needs_history ? "history" : "current"};
}

Problem ToProblem(const diagnosis::AlertCandidate& candidate) {
  const diagnosis::AlertDefinition& definition = *diagnosis::FindAlertDefinition(candidate.alert);
  Problem problem{.alert = candidate.alert,
                  .member_id = candidate.member_id,
                  .member = definition.has_member_labels ? candidate.member : candidate.suspect,
                  .address = candidate.address,
                  .cause = candidate.cause,
                  .peer = candidate.peer,
                  .likely_cause = candidate.likely_cause,
                  .is_confirmed = candidate.is_confirmed,
                  .needs_history = diagnosis::NeedsHistory(definition)};
  if (definition.urgency == diagnosis::Urgency::kEscalating)
    problem.severity = candidate.is_critical ? "critical" : "warning";
  return problem;
}

Problem ToProblem(const Finding& finding, WallTime now) {
  Problem problem{.alert = finding.alert,
                  .member_id = finding.member_id,
                  .member = finding.member,
                  .is_confirmed = !finding.since || now - *finding.since > kTransientFindingMax};
  if (finding.alert == alerts::kCheckDisabled) problem.cause = diagnosis::CauseName(finding.cause);
  return problem;
}

// Lists the members behind a cluster outage. Unreachable members take precedence, because those
// that still respond usually fail only for lack of quorum.
std::string ListFailedMembers(const diagnosis::Verdict& verdict) {
  for (const std::string_view alert : {alerts::kMemberUnreachable, alerts::kMemberNotWorking}) {
    std::vector<std::string> names;
    for (const Finding& finding : verdict.findings) {
      if (finding.alert == alert && std::ranges::count(names, finding.member) == 0)
        names.push_back(finding.member);
    }
    std::ranges::sort(names, ComesBefore);
    if (!names.empty()) return Join(names, ", ");
  }
  return "";
}

std::string DescribeReason(const diagnosis::AlertCandidate& alert,
                           const diagnosis::Verdict& verdict) {
  std::string words = diagnosis::EntryOf(alert.likely_cause).alert.words;
  const std::string members =
      diagnosis::ReportsClusterDown(alert.alert) ? ListFailedMembers(verdict) : "";
  if (members.empty()) return words;
  return (words.empty() ? "reads fail" : words) + " (" + members + ")";
}

ProblemText ToProblemText(const diagnosis::AlertCandidate& alert,
                          const diagnosis::Incident& incident, const diagnosis::Verdict& verdict) {
  const diagnosis::AlertMessage& message = alert.message;
  std::string finding = message.summary;
  // Alertmanager can still send an alert that is being held, for example when a silence ends.
  if (alert.has_cleared) finding += alert.is_flapping ? " (cleared, but flapping)" : " (cleared)";
  finding += message.evidence.empty() ? "." : ". " + message.evidence;
  const std::string began = Absolute(std::chrono::floor<Seconds>(incident.began));
  return {.cause = alert.likely_cause,
          .reason = DescribeReason(alert, verdict),
          .finding = std::move(finding),
          .effect = message.effect + " Began at " + began + ".",
          .first_step = message.first_step + ".",
          .unusual = message.unusual};
}

ProblemText ToProblemText(const Finding& finding, const std::string& cluster) {
  const std::string step = diagnosis::FormatFirstStep(finding, cluster);
  return {.cause = finding.cause,
          .finding = finding.found + ".",
          .first_step = step.empty() ? "" : step + "."};
}

// A replica does not export as available what it still reports as down. Otherwise, one good scrape
// would resolve a flapping alert.
void RenderAvailability(metrics::Page& page, const Subject& subject,
                        const std::vector<Problem>& problems) {
  const auto add = [&](std::uint64_t member_id, bool works) {
    const bool is_reported = std::ranges::any_of(problems, [&](const Problem& each) {
      if (member_id == 0) return diagnosis::ReportsClusterDown(each.alert);
      return each.member_id == member_id && diagnosis::ReportsMemberDown(each.alert);
    });
    page.Gauge("available",
               "1 if the member, or without member_id the cluster, served a read and this instance "
               "does not report it as down.",
               works && !is_reported ? 1 : 0,
               {{metrics::kClusterLabel, subject.cluster}, OptionalMemberLabel(member_id)});
  };
  add(0, subject.verdict.has_quorum == true);
  for (const diagnosis::MemberVerdict& member : subject.verdict.members) {
    if (member.listed) add(member.id, member.works());
  }
}

void RenderReadiness(metrics::Page& page, const Subject& subject) {
  for (const bool needs_history : {false, true}) {
    const bool is_ready = subject.observed_for >= (needs_history ? kHistoryTime : kStartupTime);
    page.Gauge("diagnosis_ready",
               "1 once the cluster has been observed long enough to find the problems of this "
               "basis.",
               is_ready ? 1 : 0,
               {{metrics::kClusterLabel, subject.cluster}, BasisLabel(needs_history)});
  }
}

}  // namespace

void RenderProblem(metrics::Page& page, const std::string& cluster, const Problem& problem) {
  page.Gauge("problem",
             "A problem that should raise the named alert. The value is the code of its likely "
             "cause, or 1.",
             diagnosis::EntryOf(problem.likely_cause).alert.code,
             {{metrics::kClusterLabel, cluster},
              {"alert", problem.alert},
              {"severity", problem.severity},
              OptionalMemberLabel(problem.member_id),
              {"member", problem.member},
              {"address", problem.address},
              {"cause", problem.cause},
              {"peer", problem.peer},
              {"destination", problem.destination},
              {"confirmed", problem.is_confirmed ? "true" : "false"},
              BasisLabel(problem.needs_history)});
}

void RenderProblemText(metrics::Page& page, const std::string& cluster, const Problem& problem,
                       ProblemText text, ProblemTextCache* cache, WallTime now) {
  if (cache != nullptr) {
    const std::string key = Join({problem.alert, FormatId(problem.member_id), problem.member,
                                  problem.cause, problem.destination, problem.incident},
                                 "\n");
    text = cache->Get(key, std::move(text), now);
  }
  const LabelPair finding = SplitIntoLabels(text.finding);
  const LabelPair step = SplitIntoLabels(text.first_step);
  // A rule matches on all labels of its alert, so this repeats the labels of the problem.
  page.Gauge("problem_info", "Describes a problem, for the annotations of its alert. Always 1.", 1,
             {{metrics::kClusterLabel, cluster},
              {"alert", problem.alert},
              {"severity", problem.severity},
              OptionalMemberLabel(problem.member_id),
              {"member", problem.member},
              {"address", problem.address},
              {"cause", problem.cause.empty() ? std::string(diagnosis::CauseName(text.cause))
                                              : problem.cause},
              {"peer", problem.peer},
              {"destination", problem.destination},
              {"incident", problem.incident},
              {"reason", SplitIntoLabels(text.reason).start},
              {"finding", finding.start},
              {"finding_rest", finding.rest},
              {"unusual", JoinIntoLabel(text.unusual)},
              {"effect", SplitIntoLabels(text.effect).start},
              {"step", step.start},
              {"step_rest", step.rest}});
}

void RenderSuppressed(metrics::Page& page, const std::string& cluster,
                      const diagnosis::AlertNames& alerts) {
  for (const std::string_view alert : alerts) {
    page.Gauge("alert_suppressed",
               "1 while another problem or planned maintenance would explain the named alert.", 1,
               {{metrics::kClusterLabel, cluster}, {"alert", std::string(alert)}});
  }
}

void RenderProblems(metrics::Page& page, const Subject& subject) {
  const WallTime now = subject.view.started;
  diagnosis::AlertNames suppressed =
      diagnosis::ListConsequences(diagnosis::ListRecentAlerts(subject.incidents, now));
  if (subject.view.maintenance && subject.view.maintenance->IsOpen(now))
    suppressed.insert({alerts::kEndpointDown, alerts::kMemberNotCovered});
  // The calls are refused for lack of a token, although the credentials may be right.
  if (subject.verdict.Has(Cause::kLoginTimeout)) suppressed.insert(alerts::kWardenAuthFailing);

  std::vector<Problem> problems;
  for (const diagnosis::Incident& incident : subject.incidents) {
    for (const diagnosis::AlertCandidate& each : incident.alerts) {
      if (!each.reported_since) continue;
      problems.push_back(ToProblem(each));
      // The incident log already limits how often its messages change.
      RenderProblemText(page, subject.cluster, problems.back(),
                        ToProblemText(each, incident, subject.verdict), /*cache=*/nullptr, now);
    }
  }
  for (const Finding& finding : subject.verdict.findings) {
    const bool is_standalone = std::ranges::count(kStandaloneAlerts, finding.alert) > 0;
    if (!is_standalone || suppressed.contains(finding.alert)) continue;
    problems.push_back(ToProblem(finding, now));
    RenderProblemText(page, subject.cluster, problems.back(),
                      ToProblemText(finding, subject.cluster), subject.texts, now);
  }

  for (const Problem& problem : problems) RenderProblem(page, subject.cluster, problem);
  RenderSuppressed(page, subject.cluster, suppressed);
  RenderAvailability(page, subject, problems);
  RenderReadiness(page, subject);
}

}  // namespace warden::collector
