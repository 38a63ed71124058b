#include "exporter/page/page.h"

#include <algorithm>

#include "exporter/page/sections.h"

namespace warden::page {
namespace {

bool IsWanted(const Cluster& cluster, const Reader& reader) {
  if (cluster.name.find(reader.cluster) == std::string::npos) return false;
  if (reader.state.empty()) return true;
  if (reader.state == "backups") return cluster.NeedsAttention(health::kBackups);
  return StateName(cluster.state) == reader.state;
}

std::vector<const Cluster*> Wanted(const Model& model, const Reader& reader) {
  std::vector<const Cluster*> wanted;
  for (const Cluster& cluster : model.clusters) {
    if (IsWanted(cluster, reader)) wanted.push_back(&cluster);
  }
  return wanted;
}

Html Message(const Reader& reader) {
  if (reader.message.empty()) return {};
  return Tag("p", {{"class", "message"}, {"id", "message"}, {"role", "status"}}, reader.message);
}

// The cluster that the reader has selected, or the only one. Null: several are possible.
const Cluster* FindSelected(const Model& model, const Reader& reader) {
  const auto named = std::ranges::find(model.clusters, reader.cluster, &Cluster::name);
  if (named != model.clusters.end()) return &*named;
  const bool is_filtered = !reader.cluster.empty() || !reader.state.empty();
  return model.clusters.size() == 1 && !is_filtered ? &model.clusters.front() : nullptr;
}

Html Breadcrumb(const Reader& reader) {
  const std::string path(kViews.at(static_cast<std::size_t>(reader.view)).path);
  return Tag("nav", {{"class", "breadcrumb"}, {"aria-label", "Breadcrumb"}},
             Tag("a", {{"href", path.empty() ? "./" : path}}, "All clusters"));
}

Html NothingFound(const Model& model) {
  if (model.clusters.empty()) return Tag("p", "Add a cluster to the configuration file.");
  return Tag("p", "No clusters match these filters.") +
         Tag("p", Tag("a", {{"href", "./"}}, "Show all clusters"));
}

Html FleetOverview(const Model& model, const Reader& reader) {
  const std::vector<const Cluster*> wanted = Wanted(model, reader);
  Html html = Overview(model, reader);
  if (wanted.empty()) return html + NothingFound(model);
  if (wanted.size() > 1) html += Panel({}, ClusterTable(wanted, reader));
  if (wanted.size() > kShownInFull) return html;
  for (const Cluster* cluster : wanted) html += ClusterSection(*cluster, reader, false);
  return html;
}

}  // namespace

std::string Render(const Model& model, const Reader& reader) {
  const Cluster* cluster = FindSelected(model, reader);
  Frame frame{.version = model.version,
              .user = reader.user,
              .at = model.at,
              .now = reader.now,
              .view = reader.view};
  Html main;
  if (cluster != nullptr && model.clusters.size() > 1) {
    frame.cluster = cluster->name;
    main += Breadcrumb(reader);
  }
  main += Message(reader);
  if (reader.view != View::kOverview) {
    frame.title = TitleOf(reader.view, cluster);
    main += Tag("h1", frame.title) + ViewContent(model, cluster, reader);
  } else if (cluster != nullptr) {
    frame.title = HeadlineOf(*cluster);
    main += Tag("h1", frame.title) + ClusterSection(*cluster, reader, true);
  } else {
    frame.title = Headline(model);
    main += FleetOverview(model, reader);
  }
  return FrameDocument(frame, main);
}

}  // namespace warden::page
