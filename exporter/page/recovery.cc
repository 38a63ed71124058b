// The checklist that shows whether a recovery would work.

#include <array>

#include "exporter/base/wording.h"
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
  Html mark = CheckMark(check.state);
  if (check.evidence && check.state == health::CheckState::kVerified) {
    // The text of a verified check already has a time in it.
    mark = Tag("span", {{"title", "as of " + Absolute(*check.evidence)}}, mark);
  } else if (check.evidence) {
    details += "As of " + RelativeTime(*check.evidence, now) + ". ";
  }
  if (!check.next_step.empty()) {
    details +=
        "Next step: " + WithCode(diagnosis::FormatFirstStep({.advice = check.next_step}, cluster));
  }
  Html description = check.text;
  if (!details.empty()) description += Tag("span", {{"class", "sub"}}, details);
  return Tag("div", {{"data-check", std::string(health::CheckName(id))}},
             Tag("dt", Tag("span", health::CheckLabel(id)) + " " + mark) + Tag("dd", description));
}

}  // namespace

Html RecoveryPart(const Cluster& cluster, WallTime now) {
  const Html heading = Tag("h3", "Recovery checks");
  if (!cluster.backups) return Panel(heading, BackupsNotConfigured());
  if (!cluster.recovery) return {};
  const health::Recoverability& recovery = *cluster.recovery;
  Html rows;
  for (const health::CheckId id : health::kAllChecks) {
    if (recovery[id].applies) rows += CheckRow(id, recovery[id], cluster.name, now);
  }
  return Panel(heading + Tag("a", {{"href", "docs/recoverability"}}, "How they work"),
               Tag("dl", {{"class", "checks"}}, rows));
}

}  // namespace warden::page
