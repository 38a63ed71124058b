// The building blocks that all views share: panels, hints, commands and expandable lists.

#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/diagnosis/alert_table.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html ListCell(const ListColumn& column, const Html& content) {
  return column.is_minor ? Tag("span", {{"class", "minor"}}, content) : Tag("span", content);
}

Html RenderListRow(const std::vector<ListColumn>& columns, const ListRow& row) {
  Html summary;
  for (std::size_t i = 0; i < columns.size(); ++i)
    summary += ListCell(columns[i], row.cells.at(i)) + " ";
  if (!row.remark.empty()) summary += Tag("span", {{"class", "remark"}}, row.remark);
  Attributes attributes = {{"id", row.id}};
  if (row.is_open) attributes.push_back({"open", "", true});
  return Tag("details", attributes, Tag("summary", summary) + Tag("div", row.details));
}

}  // namespace

Html Panel(const Html& heading, const Html& content) {
  const Html bar = heading.empty() ? Html() : Tag("div", {{"class", "bar"}}, heading);
  return Tag("div", {{"class", "panel"}}, bar + content);
}

Html Hint(const Html& text) {
  return Tag("p", {{"class", "hint"}}, text);
}

Html FactList(const Html& facts) {
  return Tag("dl", {{"class", "facts"}}, facts);
}

Html BackupsNotConfigured() {
  return Tag("p", WithCode("Backups are not configured for this cluster. Add a `backup` section "
                           "to its ") +
                      Tag("a", {{"href", "docs/configuration"}}, "configuration") + ".");
}

Html CommandBlock(Invocation invocation, const Cluster& cluster) {
  // On a host, only root and the service can read the configuration and the backups.
  if (!RunsInChartPod()) invocation.needs_root = true;
  const std::string quoted =
      diagnosis::FormatFirstStep({.advice = Remedy("", std::move(invocation))}, cluster.name);
  // A remedy has its command in backticks.
  return Tag("pre", {{"class", "command"}}, Tag("code", quoted.substr(1, quoted.size() - 2)));
}

Html ExpandableList(std::string_view kind, const Cluster& cluster,
                    const std::vector<ListColumn>& columns, const std::vector<ListRow>& rows) {
  Html heads;
  for (const ListColumn& column : columns) heads += ListCell(column, column.name);
  // Screen readers get the labels from the details instead.
  Html html = Tag("div", {{"class", "heads"}, {"aria-hidden", "true"}}, heads);
  for (const ListRow& row : rows) html += RenderListRow(columns, row);
  const std::string name(kind);
  return Tag("div", {{"class", "rows " + name}, {"id", name + "-" + cluster.name}}, html);
}

}  // namespace warden::page
