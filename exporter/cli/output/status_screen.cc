#include "exporter/cli/output/status_screen.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/base/wording.h"
#include "exporter/cli/output/output.h"
#include "exporter/health/overview.h"

namespace warden::cli {
namespace {

constexpr std::size_t kLabelColumns = 10;

std::string Paragraph(std::string label, const std::string& text, const Console& console,
                      std::size_t label_columns = kLabelColumns) {
  if (!label.empty()) label.resize(std::max(label_columns, label.size() + 2), ' ');
  const std::string line = label + Visible(text);
  return (console.is_screen() ? Wrap(line, console.columns) : line) + "\n";
}

std::string WithAdvice(const std::string& label, const std::string& text, const Finding& finding,
                       const Console& console) {
  const bool has_advice =
      !finding.advice.empty() && (console.is_verbose || finding.severity >= Severity::kWarning);
  return Paragraph(label, text, console) +
         (has_advice ? Paragraph(" ", "-> " + finding.advice.Format(console.printer), console)
                     : "");
}

std::string DescribeRole(const diagnosis::MemberVerdict& member) {
  if (member.is_leader) return "leader";
  if (member.status->is_learner) return "learner";
  if (member.id == 0) return "-";  // kine has no roles
  // It leads another cluster, or has not yet noticed an election. The findings say which.
  if (member.status->leader_id == member.id) return "-";
  return member.status->leader_id == 0 ? "no leader" : "follower";
}

Row ToScreenRow(const diagnosis::MemberVerdict& member) {
  const bool is_named = member.listed && !member.listed->name.empty();
  Row row = {is_named ? member.listed->name : (member.id == 0 ? "-" : FormatId(member.id)),
             member.endpoint.empty() ? "-" : member.endpoint};
  if (!member.status) {
    row.insert(row.end(), {"-", "-", "-", "-", "-", "-", StateOf(member)});
    return row;
  }
  const etcd::MemberStatus& status = *member.status;
  const auto bytes = static_cast<std::uint64_t>(status.db_bytes);
  const std::uint64_t quota = member.quota.bytes.value_or(0);
  row.insert(row.end(), {DescribeRole(member), status.version, FormatBytes(bytes),
                         FormatBytes(static_cast<std::uint64_t>(status.db_in_use_bytes)),
                         quota > 0 ? std::to_string(bytes * 100 / quota) + " %" : "-",
                         std::to_string(status.raft_applied_index), StateOf(member)});
  return row;
}

// Members with different or unknown quotas have only their percentages in the table.
std::string DescribeSharedQuota(const diagnosis::Verdict& verdict) {
  std::set<std::uint64_t> quotas;
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    if (member.status) quotas.insert(member.quota.bytes.value_or(0));
  }
  if (quotas.size() != 1 || quotas.contains(0)) return "";
  return "The quota is " + FormatBytes(*quotas.begin()) + " per member.\n";
}

std::string DescribeVoters(const diagnosis::Verdict& verdict) {
  if (verdict.voters == 0) return "member list unavailable";
  std::string healthy =
      fmt::format("{}/{} voting members healthy", verdict.voters_working, verdict.voters);
  // A member can serve reads and still be UNHEALTHY in the table, for example during an alarm.
  const auto serves_but_unhealthy = [](const auto& each) {
    return each.works() && !each.is_healthy();
  };
  if (std::ranges::any_of(verdict.members, serves_but_unhealthy))
    return fmt::format("{}/{} voting members serving reads", verdict.voters_working,
                       verdict.voters);
  if (!verdict.IsToleranceKnown()) return healthy + "; failure tolerance unknown";
  const auto unchecked = std::ranges::count_if(verdict.members, [](const auto& each) {
    return each.is_voter() && each.state == diagnosis::MemberState::kUnknown;
  });
  if (unchecked == verdict.voters) return "the health of all voting members is unknown";
  if (unchecked > 0) return fmt::format("{}, {} unknown", healthy, unchecked);
  const int tolerance = verdict.FailureTolerance();
  if (tolerance < 0) return healthy;
  if (tolerance == 0) return healthy + "; no failure tolerance";
  return healthy + "; tolerates " + Count(static_cast<std::uint64_t>(tolerance), "failure");
}

std::string_view DescribeImpact(health::State state, const diagnosis::Verdict& verdict) {
  // The problem can also be this host's network or client certificate.
  if (verdict.Has(Cause::kClusterUnreachable)) return "is unreachable from this host";
  // CORRUPT also fails the reads that check the quorum, so it comes first.
  if (verdict.Has(Cause::kAlarmCorrupt)) return "is rejecting writes (CORRUPT alarm)";
  if (verdict.Has(Cause::kNoQuorum)) return "has no quorum and is rejecting writes";
  if (verdict.Has(Cause::kAlarmNoSpace)) return "is rejecting writes (NOSPACE alarm)";
  if (verdict.Has(Cause::kWritesStall)) return "is not committing writes";
  if (verdict.Has(Cause::kDataLost)) return "may have lost data";
  if (verdict.Has(Cause::kDuplicateMember)) return "is split into separate clusters";
  if (verdict.Has(Cause::kDataDiffers)) return "has inconsistent data";
  const bool is_partial = state == health::State::kOk && !verdict.IsToleranceKnown();
  if (state == health::State::kUnknown || is_partial) return "could not be fully checked";
  return state == health::State::kOk ? "is healthy" : "is degraded";
}

std::string DescribeCheck(const health::RecoveryCheck& check) {
  const std::string state = check.state == health::CheckState::kFailed
                                ? fmt::format("FAILED ({})", diagnosis::LevelName(check.severity))
                                : std::string(health::CheckStateLabel(check.state));
  return fmt::format("{}: {}", state, ToSingleLine(check.text, 2000));
}

}  // namespace

std::string StateOf(const diagnosis::MemberVerdict& member) {
  // A member that serves reads but returns no status has denied this user access.
  if (member.state == diagnosis::MemberState::kUnknown ||
      (member.works() && !member.status && !member.is_hidden)) {
    return "UNKNOWN";
  }
  if (!member.is_healthy() && !member.is_obsolete) return "UNHEALTHY";
  return member.warnings.empty() ? "ok" : "WARNING";
}

std::string FormatClusterHeadline(const health::Cluster& cluster, const diagnosis::Verdict& verdict,
                                  WallTime now) {
  const std::string name = cluster.name.empty() ? "The cluster" : "Cluster " + cluster.name;
  const auto& window = cluster.maintenance;
  const bool is_planned = cluster.state == health::State::kOk && window && window->IsOpen(now);
  const std::string_view impact =
      is_planned ? "is in maintenance" : DescribeImpact(cluster.state, verdict);
  return fmt::format("{} {}: {}.", name, impact, DescribeVoters(verdict));
}

std::string FormatClusterScreen(const health::Cluster& cluster, const diagnosis::Verdict& verdict,
                                WallTime now, const Console& console) {
  const auto& window = cluster.maintenance;
  std::string text = Paragraph("", FormatClusterHeadline(cluster, verdict, now), console);
  if (window) text += Paragraph("planned", etcd::DescribeWindow(*window, now), console);
  for (const Finding& finding : cluster.findings) {
    const std::string began = finding.since ? " (began " + Relative(*finding.since, now) + ")" : "";
    text += WithAdvice(std::string(diagnosis::LevelName(finding.severity)), finding.found + began,
                       finding, console);
  }
  for (const std::string& fact : cluster.unusual) text += Paragraph("unusual", fact, console);
  Table table{.header = {"MEMBER", "ENDPOINT", "ROLE", "VERSION", "DB SIZE", "IN USE", "OF QUOTA",
                         "APPLIED", "STATE"},
              .rows = {},
              .optional = {"APPLIED", "VERSION"}};
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    Row& row = table.rows.emplace_back(ToScreenRow(member));
    // A maintenance window does not hide the problems of a running member, such as an alarm.
    if (window && window->Covers(member.id, now) && (member.is_healthy() || !member.works()))
      row.back() = "MAINTENANCE";
    if (!console.is_verbose) continue;
    row.push_back(member.id == 0 ? "-" : FormatId(member.id));
    row.push_back(member.status ? std::to_string(member.status->raft_term) : "-");
  }
  if (console.is_verbose) {
    table.header.insert(table.header.end(), {"ID", "TERM"});
    table.optional.clear();
  }
  std::ranges::sort(table.rows, [](const Row& a, const Row& b) { return ComesBefore(a[0], b[0]); });
  return text + "\n" + FormatColumns(table, console.columns) + DescribeSharedQuota(verdict);
}

std::string FormatRecoverHint(const diagnosis::Verdict& verdict, const Console& console) {
  const bool is_down = verdict.Has(Cause::kNoQuorum) ||
                       (verdict.Has(Cause::kClusterUnreachable) &&
                        std::ranges::any_of(verdict.members, &diagnosis::MemberVerdict::is_down));
  if (!is_down && !verdict.Has(Cause::kDataLost) && !verdict.Has(Cause::kDuplicateMember))
    return "";
  const std::string command = console.printer({"recover", {"--dry-run"}});
  return fmt::format("\nTo preview a recovery, run:\n{}\n",
                     WrapCommand("  ", command, console.columns));
}

std::string FormatChecksScreen(Findings checks, const Console& console) {
  std::ranges::stable_sort(checks, std::greater(), &Finding::severity);
  std::string text;
  for (const Finding& check : checks) {
    text += Paragraph(std::string(SeverityName(check.severity)),
                      check.subject + ": " + ToSingleLine(check.found, 2000), console);
    if (check.advice.empty() || check.severity == Severity::kOk) continue;
    text += Paragraph(" ", "-> " + check.advice.Format(console.printer), console);
  }
  return text;
}

std::string FormatRecoveryScreen(const health::Recoverability& recovery, const Findings& others,
                                 const Console& console) {
  const auto& control_plane = recovery[health::CheckId::kControlPlane];
  const std::size_t columns = control_plane.applies && !recovery.is_uniform()
                                  ? health::CheckLabel(health::CheckId::kControlPlane).size() + 2
                                  : kLabelColumns;
  std::string text = "\n";
  const auto add = [&](std::string_view label, const std::string& line, const Remedy& step) {
    text += Paragraph(std::string(label), line, console, columns);
    if (!step.empty())
      text += Paragraph(" ", "-> " + step.Format(console.printer), console, columns);
  };
  if (recovery.is_uniform()) {
    add("backups", recovery.checks.front().text, recovery.checks.front().next_step);
  } else {
    text += Paragraph("", recovery.Headline(), console);
    for (const health::CheckId id : health::kAllChecks) {
      const health::RecoveryCheck& check = recovery[id];
      if (!check.applies && !console.is_verbose) continue;
      // A deliberate choice needs no advice.
      const bool has_step = check.state != health::CheckState::kNotConfigured || console.is_verbose;
      add(health::CheckLabel(id), DescribeCheck(check),
          has_step ? health::AdviseWithRunbook({.advice = check.next_step, .alert = check.alert})
                   : Remedy());
    }
  }
  for (const Finding& each : others) {
    const bool is_problem = each.severity >= Severity::kWarning;
    add(each.subject,
        (is_problem ? std::string(diagnosis::LevelName(each.severity)) + ": " : "") + each.found,
        is_problem || console.is_verbose ? each.advice : Remedy());
  }
  return text;
}

}  // namespace warden::cli
