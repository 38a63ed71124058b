// What `status` shows on a terminal: the verdict, the members, and the backups. Pure.
#pragma once

#include <cstddef>
#include <string>

#include "exporter/base/finding.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/health/cluster.h"

namespace warden::cli {

inline constexpr std::size_t kScreenColumns = 100;

// "ok", "WARNING", "FAULTY" or "UNKNOWN".
std::string StateOf(const diagnosis::MemberVerdict& member);

// `cluster` is assessed with `verdict`.
std::string FormatClusterScreen(const health::Cluster& cluster, const diagnosis::Verdict& verdict,
                                WallTime now);

// `lines` are those of doctor::SummarizeBackups.
std::string FormatBackupScreen(const Findings& lines);

}  // namespace warden::cli
