#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/alert_table.h"
#include "exporter/diagnosis/incident_log.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

std::string ClassOf(const Column& column) {
  switch (column.kind) {
    case Column::Kind::kNumber:
      return "number";
    case Column::Kind::kLong:
      return "wide";
    case Column::Kind::kText:
      break;
  }
  return "text";
}

// The runbook in the manual that this program serves, with commands for the cluster.
Html Runbook(const std::string& alert, const std::string& cluster) {
  if (alert.empty()) return {};
  return " " +
         Tag("a",
             {{"href", "docs/" + alert + "?cluster=" + EscapeQuery(cluster)}, {"class", "runbook"}},
             "Runbook: " + alert);
}

Html NextStep(const Finding& finding, const std::string& cluster, WallTime now) {
  const std::string step = diagnosis::FormatFirstStep(finding, cluster);
  Html html;
  if (!step.empty()) html += Tag("p", Tag("b", "Next step: ") + WithCode(step));
  Html footer;
  if (finding.since) footer += "Started " + RelativeTime(*finding.since, now) + ".";
  footer += Runbook(finding.alert, cluster);
  if (!footer.empty()) html += Tag("p", {{"class", "hint"}}, footer);
  return html;
}

}  // namespace

Html Mark(std::string_view kind, std::string_view word) {
  return Tag("span", {{"class", "mark " + std::string(kind)}}, word);
}

Html WithCode(std::string_view text) {
  // Remedies put commands in backticks.
  Html html;
  bool is_code = false;
  for (const std::string_view part : Split(text, '`')) {
    html += is_code ? Tag("code", part) : Html(part);
    is_code = !is_code;
  }
  return html;
}

Html DrillMark(const drill::DrillReceipt& drill) {
  if (drill.is_files_only()) return Mark("unknown", "files only");
  return drill.succeeded ? Mark("ok", "passed") : Mark("bad", "failed");
}

Html StateMark(State state) {
  constexpr std::array<std::string_view, 4> kKinds = {"bad", "warn", "unknown", "ok"};
  return Mark(kKinds.at(static_cast<std::size_t>(state)), StateName(state));
}

Html StateMark(const Cluster& cluster) {
  const bool has_notes = cluster.state == State::kOk && cluster.HasNotes();
  return has_notes ? Mark("note", "ok, with notes") : StateMark(cluster.state);
}

std::string_view WordOf(Severity severity) {
  return diagnosis::LevelName(severity);
}

Html SeverityMark(Severity severity) {
  if (severity == Severity::kError) return Mark("bad", WordOf(severity));
  return Mark(severity == Severity::kWarning ? "warn" : WordOf(severity), WordOf(severity));
}

Html FindingList(const Cluster& cluster, WallTime now) {
  if (cluster.findings.empty()) return {};
  // The card leads with the most severe finding, and prefers a cause to its symptoms.
  const Finding& lead = *std::ranges::max_element(cluster.findings, {}, [](const Finding& each) {
    return std::pair(each.severity, !diagnosis::IsSymptom(each));
  });
  Html card = Tag("p", SeverityMark(lead.severity) + " " + Tag("b", lead.found)) +
              NextStep(lead, cluster.name, now);
  for (std::size_t i = 0; i < cluster.findings.size(); ++i) {
    const Finding& finding = cluster.findings[i];
    if (&finding == &lead) continue;
    const Html line = SeverityMark(finding.severity) + " " + finding.found;
    const Html step = NextStep(finding, cluster.name, now);
    card += step.empty() ? Tag("p", line)
                         : Details(fmt::format("finding-{}-{}", i, cluster.name), line, step);
  }
  const bool is_critical = lead.severity == Severity::kError;
  const std::string tone = is_critical                           ? " bad"
                           : lead.severity == Severity::kWarning ? " warn"
                                                                 : "";
  return Tag("div", {{"class", "findings" + tone}}, card);
}

Html RelativeTime(WallTime time, WallTime now) {
  return Tag("time", {{"datetime", FormatTime(time)}, {"title", Absolute(time)}},
             Relative(time, now));
}

Html FullTime(WallTime time, WallTime now) {
  return Tag("time", {{"datetime", FormatTime(time)}},
             Tag("b", Relative(time, now)) + Tag("span", {{"class", "sub"}}, Absolute(time)));
}

std::string TriggerLabel(const std::string& description) {
  return description == "by hand" ? "manual" : description;
}

std::string Several(const std::vector<std::string>& names, std::size_t shown) {
  std::string text;
  const std::size_t count = names.size() <= shown ? names.size() : shown;
  for (std::size_t i = 0; i < count; ++i) {
    const bool last = i + 1 == names.size();
    if (i > 0) text += last ? " and " : ", ";
    text += names[i];
  }
  if (count < names.size()) text += " and " + std::to_string(names.size() - count) + " more";
  return text;
}

Html SavedTimes(const Backups& backups, WallTime now) {
  Html text = backups.saved ? RelativeTime(*backups.saved, now) : Html("none on this host");
  if (!backups.saved_elsewhere) return text;
  return text + "; by another instance " + RelativeTime(*backups.saved_elsewhere, now);
}

Html MakeTable(const Table& table, const Html& rows) {
  const std::string caption = table.id + "-caption";
  Html heads;
  for (const Column& column : table.columns) {
    heads += Tag("th", {{"scope", "col"}, {"role", "columnheader"}, {"class", ClassOf(column)}},
                 column.name);
  }
  // The roles again, since some browsers forget them where a table is laid out as cards.
  const Html content = Tag("caption", {{"id", caption}}, table.caption) +
                       Tag("thead", {{"role", "rowgroup"}}, Tag("tr", {{"role", "row"}}, heads)) +
                       Tag("tbody", {{"role", "rowgroup"}}, rows);
  return Tag(
      "div",
      {{"class", "scroll"}, {"role", "region"}, {"aria-labelledby", caption}, {"tabindex", "0"}},
      Tag("table", {{"id", table.id}, {"role", "table"}}, content));
}

Html Cell(const Column& column, const Html& content) {
  return Tag(
      "td",
      {{"role", "cell"}, {"class", ClassOf(column)}, {"data-label", std::string(column.name)}},
      Tag("div", content));
}

Html HeadCell(const Html& content) {
  return Tag("th", {{"scope", "row"}, {"role", "rowheader"}}, content);
}

Html Fact(std::string_view term, const Html& description) {
  return Tag("div", Tag("dt", term) + Tag("dd", description));
}

Html Details(const std::string& id, const Html& summary, const Html& content,
             const std::string& label) {
  Attributes attributes;
  if (!label.empty()) attributes.push_back({"aria-label", label});
  return Tag("details", {{"id", id}}, Tag("summary", attributes, summary) + content);
}

std::string EscapeQuery(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (HasOnly({&c, 1}, "-._~")) {
      escaped += c;
    } else {
      escaped += "%" + FormatHex(std::string_view(&c, 1));
    }
  }
  return escaped;
}

std::string LinkTo(const Cluster& cluster, View view) {
  const std::string_view path = kViews.at(static_cast<std::size_t>(view)).path;
  return std::string(path.empty() ? "./" : path) + "?cluster=" + EscapeQuery(cluster.name);
}

}  // namespace warden::page
