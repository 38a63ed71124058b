#include <array>

#include "exporter/diagnosis/alert_table.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html CheckMark(health::CheckState state) {
  constexpr std::array<std::string_view, 4> kKinds = {"ok", "note", "unknown", "bad"};
  return Mark(kKinds.at(static_cast<std::size_t>(state)), health::CheckStateLabel(state));
}

Html CheckRow(health::CheckId id, const health::RecoveryCheck& check, const std::string& cluster,
              WallTime now) {
  Html details;
  if (check.evidence) details += "As of " + RelativeTime(*check.evidence, now) + ". ";
  if (!check.next_step.empty()) {
    details +=
        "Next step: " + WithCode(diagnosis::FormatFirstStep({.advice = check.next_step}, cluster));
  }
  Html description = check.text;
  if (!details.empty()) description += Tag("span", {{"class", "sub"}}, details);
  return Tag("div", {{"data-check", std::string(health::CheckName(id))}},
             Tag("dt", Tag("span", health::CheckLabel(id)) + " " + CheckMark(check.state)) +
                 Tag("dd", description));
}

}  // namespace

Html RecoveryPart(const Cluster& cluster, WallTime now) {
  if (!cluster.recovery || !cluster.backups) return {};
  const health::Recoverability& recovery = *cluster.recovery;
  Html rows;
  for (const health::CheckId id : health::kAllChecks) {
    if (recovery[id].applies) rows += CheckRow(id, recovery[id], cluster.name, now);
  }
  return Tag("h3", recovery.Headline()) + Tag("dl", {{"class", "checks"}}, rows);
}

}  // namespace warden::page
