#include "exporter/health/recoverability.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/collector/problems.h"
#include "exporter/diagnosis/alert_table.h"
#include "exporter/metrics/labels.h"

namespace warden::health {
namespace {

struct NameAndLabel {
  std::string_view name;
  std::string_view label;
};

constexpr std::array<NameAndLabel, kCheckCount> kCheckNames = {{
    {"backups_running", "backups"},
    {"data", "data"},
    {"offsite", "off-site"},
    {"key", "key"},
    {"restore", "restore"},
    {"control_plane", "control plane"},
}};

constexpr std::array<NameAndLabel, 4> kCheckStateNames = {{
    {"verified", "verified"},
    {"not_configured", "not configured"},
    {"not_checked", "not checked"},
    {"failed", "failed"},
}};

std::string ListChecksIn(const Recoverability& recovery, CheckState state) {
  std::vector<std::string> labels;
  for (const CheckId id : kAllChecks) {
    if (recovery[id].applies && recovery[id].state == state) labels.emplace_back(CheckLabel(id));
  }
  return Join(labels, ", ");
}

Json SecondsOrNull(const std::optional<Nanoseconds>& time) {
  return time ? Json(ToSeconds(*time)) : Json(nullptr);
}

}  // namespace

std::string_view CheckName(CheckId id) {
  return kCheckNames.at(static_cast<std::size_t>(id)).name;
}

std::string_view CheckLabel(CheckId id) {
  return kCheckNames.at(static_cast<std::size_t>(id)).label;
}

std::string_view CheckStateName(CheckState state) {
  return kCheckStateNames.at(static_cast<std::size_t>(state)).name;
}

std::string_view CheckStateLabel(CheckState state) {
  return kCheckStateNames.at(static_cast<std::size_t>(state)).label;
}

Recoverability Recoverability::Uniform(const RecoveryCheck& check) {
  Recoverability recovery;
  recovery.checks.fill(check);
  return recovery;
}

bool Recoverability::is_uniform() const {
  return std::ranges::count(checks, checks.front().text, &RecoveryCheck::text) ==
         std::ssize(checks);
}

CheckState Recoverability::state() const {
  CheckState worst = CheckState::kVerified;
  for (const RecoveryCheck& check : checks) {
    if (check.applies) worst = std::max(worst, check.state);
  }
  return worst;
}

std::optional<Nanoseconds> Recoverability::rpo() const {
  if (!recovery_point) return std::nullopt;
  return std::max<Nanoseconds>(now - *recovery_point, Nanoseconds(0));
}

std::string Recoverability::Headline() const {
  const CheckState worst = state();
  if (is_uniform())
    return worst == CheckState::kNotConfigured ? "No backups." : "Recovery is not checked.";
  std::vector<std::string> figures;
  if (const auto lost = rpo()) figures.push_back("RPO " + Span(*lost));
  // Not an RTO: a drill leaves out the download, the other members and the operator.
  if (restore_time) figures.push_back("test restore took " + Elapsed(*restore_time));
  const std::string checks_text = ListChecksIn(*this, worst);
  std::string text = "Recoverable";
  if (worst == CheckState::kFailed) {
    // The figures assume that the other checks hold.
    return fmt::format("Recovery is at risk (failed: {}).", checks_text);
  }
  if (worst == CheckState::kNotChecked)
    text = fmt::format("Recovery is not fully verified (not checked: {})", checks_text);
  if (worst == CheckState::kNotConfigured)
    text = fmt::format("Partly protected (not configured: {})", checks_text);
  return figures.empty() ? text + "." : fmt::format("{}: {}.", text, Join(figures, ", "));
}

Json ToJson(const Recoverability& recovery, const CommandPrinter& printer) {
  Json checks = Json::array();
  for (const CheckId id : kAllChecks) {
    const RecoveryCheck& check = recovery[id];
    checks.push_back({{"name", CheckName(id)},
                      {"state", CheckStateName(check.state)},
                      {"text", check.text},
                      {"evidence_time", TimeOrNull(check.evidence)},
                      {"next_step", check.next_step.Format(printer)},
                      {"alert", check.alert}});
  }
  return {{"state", CheckStateName(recovery.state())},
          {"summary", recovery.Headline()},
          {"rpo_seconds", SecondsOrNull(recovery.rpo())},
          {"rto_seconds", SecondsOrNull(recovery.restore_time)},
          {"checks", std::move(checks)}};
}

void RenderRecoverability(metrics::Page& page, const std::string& cluster,
                          const Recoverability& recovery, collector::ProblemTextCache* texts) {
  const metrics::Label cluster_label{metrics::kClusterLabel, cluster};
  for (const CheckId id : kAllChecks) {
    const RecoveryCheck& check = recovery[id];
    const metrics::Label name{"check", std::string(CheckName(id))};
    const metrics::Label state{"state", std::string(CheckStateName(check.state))};
    page.Gauge("recovery_check", "State of each recovery check. Always 1.", 1,
               {cluster_label, name, state});
    if (check.alert == kRecoveryAlert) {
      const collector::Problem problem{.alert = check.alert, .cause = name.second};
      const std::string step = diagnosis::FormatFirstStep({.advice = check.next_step}, cluster);
      collector::RenderProblem(page, cluster, problem);
      collector::RenderProblemText(page, cluster, problem,
                                   {.finding = check.text + ".", .first_step = step + "."}, texts,
                                   recovery.now);
    }
    if (!check.evidence) continue;
    page.Gauge("recovery_check_timestamp_seconds",
               "Time of the evidence for a recovery check. Absent if there is none.",
               ToUnixSeconds(*check.evidence), {cluster_label, name});
  }
  if (!recovery.recovery_point) return;
  page.Gauge("recovery_point_timestamp_seconds",
             "Latest state that can be restored without this host. Absent if none is known.",
             ToUnixSeconds(*recovery.recovery_point), {cluster_label});
}

}  // namespace warden::health
