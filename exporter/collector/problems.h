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
  std::string incident = {};  // of a mass deletion, which has only a text

  Cause likely_cause = Cause::kNone;  // the value, which may change
  bool is_confirmed = true;           // the rules keep it while the daemon is away
  bool needs_history = false;         // a daemon that has just started cannot find it yet
};

void RenderProblem(metrics::Page& page, const std::string& cluster, const Problem& problem);
// Also for problems that the rules detect themselves. `cache` may be null.
void RenderProblemText(metrics::Page& page, const std::string& cluster, const Problem& problem,
                       ProblemText text, ProblemTextCache* cache, WallTime now);
// For the rules that compare metrics with a threshold of their own.
void RenderSuppressed(metrics::Page& page, const std::string& cluster,
                      const diagnosis::AlertNames& alerts);
// The problems of etcd itself. health/backup_problems.h has those of the backups.
void RenderProblems(metrics::Page& page, const Subject& subject);

}  // namespace warden::collector
