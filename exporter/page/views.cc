// The views behind the navigation bar. Each shows one cluster, or a table to choose one from.
#include <array>

#include "exporter/page/sections.h"

namespace warden::page {
namespace {

struct ViewParts {
  std::string_view summary_title;
  Html (*summary)(const Cluster&, const Reader&);
  Html (*content)(const Cluster&, const Reader&);
};

// In the order of View, without the overview.
constexpr std::array<ViewParts, kViews.size() - 1> kViewParts = {{
    {"Latest backup", BackupsSummary, BackupsView},
    {"Last job", JobsSummary, JobsView},
    {"Last drill", DrillsSummary, DrillsView},
    {"Deletions", KeysSummary, KeysView},
}};

Html ClusterChooser(const Model& model, const ViewParts& parts, const Reader& reader) {
  const Table table{.id = "choices",
                    .caption = "Choose a cluster",
                    .columns = {{"Cluster"}, {parts.summary_title}}};
  Html rows;
  for (const Cluster& cluster : model.clusters) {
    const Html summary = cluster.backups ? parts.summary(cluster, reader) : "not configured";
    rows += Tag("tr", {{"role", "row"}},
                HeadCell(Tag("a", {{"href", LinkTo(cluster, reader.view)}}, cluster.name)) +
                    Cell(table.columns[1], summary));
  }
  return Panel({}, rows.empty() ? Hint("No clusters are configured.") : MakeTable(table, rows));
}

}  // namespace

std::string TitleOf(View view, const Cluster* cluster) {
  std::string title(kViews.at(static_cast<std::size_t>(view)).title);
  if (cluster != nullptr) title += " of " + cluster->name;
  return title;
}

Html ViewContent(const Model& model, const Cluster* cluster, const Reader& reader) {
  const ViewParts& parts = kViewParts.at(static_cast<std::size_t>(reader.view) - 1);
  Html html;
  if (cluster == nullptr) {
    html = ClusterChooser(model, parts, reader);
  } else {
    html = cluster->backups ? parts.content(*cluster, reader) : Panel({}, BackupsNotConfigured());
  }
  // Alerts start jobs, so they appear here. An alert may name no cluster, so all are listed.
  if (reader.view == View::kJobs) html += AlertsPart(model, reader.now);
  return html;
}

}  // namespace warden::page
