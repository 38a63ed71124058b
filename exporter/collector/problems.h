// The metrics that the alert rules select: what is wrong, after the diagnosis has left out whatever
// another problem or planned maintenance explains.
#pragma once

#include <cstdint>
#include <string>

#include "exporter/collector/problem_text.h"
#include "exporter/collector/subject.h"
#include "exporter/diagnosis/reporting.h"
#include "exporter/metrics/page.h"

namespace warden::collector {

// One series of etcdwarden_problem. The texts become labels of the alert, so they must be short,
// stay the same while the problem lasts, and be the same on every replica.
struct Problem {
  std::string alert;
  std::string severity = {};  // only for an alert that escalates
  std::uint64_t member_id = 0;
  std::string member = {};
  std::string address = {};
  std::string cause = {};
  std::string peer = {};
  std::string destination = {};
  std::string incident = {};  // a mass deletion's ID; only in problem_info

  Cause likely_cause = Cause::kNone;  // the value, which may change
  bool is_confirmed = true;           // the rules keep it while the daemon is down
  bool needs_history = false;         // a daemon that has just started cannot find it yet
};

void RenderProblem(metrics::Page& page, const std::string& cluster, const Problem& problem);
// Renders etcdwarden_problem_info, also for problems that the rules detect. `cache` may be null.
void RenderProblemText(metrics::Page& page, const std::string& cluster, const Problem& problem,
                       ProblemText text, ProblemTextCache* cache, WallTime now);
// Renders etcdwarden_alert_suppressed, for the rules that apply their own threshold to a metric.
void RenderSuppressed(metrics::Page& page, const std::string& cluster,
                      const diagnosis::AlertNames& alerts);
// Renders the problems of etcd itself. For backups, see health/backup_problems.h.
void RenderProblems(metrics::Page& page, const Subject& subject);

}  // namespace warden::collector
