#include "exporter/cli/status_screen.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/base/wording.h"
#include "exporter/cli/output.h"

namespace warden::cli {
namespace {

constexpr std::size_t kLabelColumns = 10;
constexpr std::size_t kGap = 2;

// The label, and next to it the text in as many lines as it needs.
std::string Paragraph(std::string label, const std::string& text) {
  if (!label.empty()) label.resize(std::max(kLabelColumns, label.size() + 1), ' ');
  const std::string indent(std::min(label.size(), kLabelColumns), ' ');
  const std::string visible = Visible(text);
  std::string lines;
  for (std::string_view rest = visible; !rest.empty(); label = indent) {
    const std::size_t room = kScreenColumns - label.size();
    const std::size_t end =
        rest.size() <= room ? rest.size() : std::min(rest.rfind(' ', room), room);
    lines += label + ToValidUtf8(rest.substr(0, std::max<std::size_t>(end, 1))) + "\n";
    rest = Trim(rest.substr(std::max<std::size_t>(end, 1)));
  }
  return lines;
}

std::string WithAdvice(const std::string& label, const std::string& text, const Finding& finding) {
  const bool has_advice = !finding.advice.empty() && finding.severity >= Severity::kWarning;
  return Paragraph(label, text) + (has_advice ? Paragraph(" ", "-> " + finding.advice) : "");
}

// Columns without lines. The widest column gives way until the rows fit.
std::string FormatColumns(std::vector<Row> rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (Row& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      row[i] = Visible(row[i]);
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  while (std::reduce(widths.begin(), widths.end()) + kGap * (widths.size() - 1) > kScreenColumns) {
    --*std::ranges::max_element(widths);
  }
  std::string text;
  for (Row& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::size_t excess = row[i].size() - std::min(row[i].size(), widths[i]);
      if (excess > 0) row[i] = ToValidUtf8(row[i].replace(widths[i] / 2 - 1, excess + 2, ".."));
      if (i + 1 < row.size()) row[i].resize(std::max(row[i].size(), widths[i]) + kGap, ' ');
    }
    text += Join(row, "") + "\n";
  }
  return text;
}

Row ToScreenRow(const diagnosis::MemberVerdict& member) {
  const bool is_named = member.listed && !member.listed->name.empty();
  Row row = {is_named ? member.listed->name : (member.id == 0 ? "-" : FormatId(member.id)),
             member.endpoint.empty() ? "-" : member.endpoint};
  if (!member.status) {
    row.insert(row.end(), {"-", "-", "-", "-", "-", StateOf(member)});
    return row;
  }
  const etcd::MemberStatus& status = *member.status;
  const auto bytes = static_cast<std::uint64_t>(status.db_bytes);
  const std::uint64_t quota = member.quota.bytes.value_or(0);
  const char* const follower = status.is_learner ? "learner" : "follower";
  row.insert(row.end(), {member.is_leader ? "leader" : follower, status.version, FormatBytes(bytes),
                         quota > 0 ? std::to_string(bytes * 100 / quota) + " %" : "-",
                         std::to_string(status.raft_applied_index), StateOf(member)});
  return row;
}

std::string DescribeVoters(const diagnosis::Verdict& verdict) {
  if (verdict.voters == 0) return "no member has sent the member list";
  std::string working = std::to_string(verdict.voters_working) + " of " +
                        Count(static_cast<std::uint64_t>(verdict.voters), "voter") +
                        (verdict.voters_working == 1 ? " works" : " work");
  if (!verdict.IsToleranceKnown()) return working + ", and the others are unknown";
  const int tolerance = verdict.FailureTolerance();
  if (tolerance < 0) return working;
  return working + (tolerance == 0 ? ", and no voter may fail"
                                   : ", and " + std::to_string(tolerance) + " may fail");
}

}  // namespace

std::string StateOf(const diagnosis::MemberVerdict& member) {
  // A member that works and sends no status has refused the user.
  if (member.state == diagnosis::MemberState::kUnknown ||
      (member.works() && !member.status && !member.is_hidden)) {
    return "UNKNOWN";
  }
  if (!member.is_healthy()) return "FAULTY";
  return member.warnings.empty() ? "ok" : "WARNING";
}

std::string FormatClusterScreen(const health::Cluster& cluster, const diagnosis::Verdict& verdict,
                                WallTime now) {
  // The fault can also be in the network or the certificate of etcd-warden.
  const std::string state = verdict.Has(Cause::kClusterUnreachable)
                                ? "unreachable from here"
                                : std::string(health::StateName(cluster.state));
  std::string text =
      Paragraph("", (cluster.name.empty() ? "The cluster" : "Cluster " + cluster.name) + " is " +
                        state + ": " + DescribeVoters(verdict) + ".");
  for (const Finding& finding : cluster.findings) {
    const std::string began = finding.since ? " (began " + Relative(*finding.since, now) + ")" : "";
    text += WithAdvice(std::string(diagnosis::LevelName(finding.severity)), finding.found + began,
                       finding);
  }
  std::vector<Row> rows = {
      {"MEMBER", "ENDPOINT", "ROLE", "VERSION", "DB SIZE", "OF QUOTA", "APPLIED", "STATE"}};
  for (const diagnosis::MemberVerdict& member : verdict.members)
    rows.push_back(ToScreenRow(member));
  std::sort(rows.begin() + 1, rows.end(),
            [](const Row& a, const Row& b) { return ComesBefore(a[0], b[0]); });
  return text + "\n" + FormatColumns(std::move(rows));
}

std::string FormatBackupScreen(const Findings& lines) {
  std::string text = "\n";
  for (const Finding& line : lines) {
    const bool is_fault = line.severity >= Severity::kWarning;
    text += WithAdvice(
        line.subject,
        (is_fault ? std::string(diagnosis::LevelName(line.severity)) + ": " : "") + line.found,
        line);
  }
  return text;
}

}  // namespace warden::cli
