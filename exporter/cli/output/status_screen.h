// Formats the terminal output of `status` and `doctor`: the verdict, the members and the backups.
#pragma once

#include <string>

#include "exporter/base/finding.h"
#include "exporter/cli/output/console.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/health/cluster.h"

namespace warden::cli {

// Returns "ok", "WARNING", "UNHEALTHY" or "UNKNOWN".
std::string StateOf(const diagnosis::MemberVerdict& member);

// Formats the headline, findings and member table. `cluster` must be derived from `verdict`.
std::string FormatClusterScreen(const health::Cluster& cluster, const diagnosis::Verdict& verdict,
                                WallTime now, const Console& console);

// The last lines of `status`; empty unless the cluster is down, split or has lost data.
std::string FormatRecoverHint(const diagnosis::Verdict& verdict, const Console& console);

// The checks of `doctor`, the worst first.
std::string FormatChecksScreen(Findings checks, const Console& console);

// The first line of FormatClusterScreen, unwrapped.
std::string FormatClusterHeadline(const health::Cluster& cluster, const diagnosis::Verdict& verdict,
                                  WallTime now);

// The recovery checklist, followed by `others`, which it does not cover.
std::string FormatRecoveryScreen(const health::Recoverability& recovery, const Findings& others,
                                 const Console& console);

}  // namespace warden::cli
