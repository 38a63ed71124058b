#include "exporter/recover/daemon_request.h"

#include <array>

namespace warden::recover {
namespace {

using Bump = restore::PlanWishes::Bump;

std::string_view DaemonStepName(DaemonStep step) {
  constexpr std::array<std::string_view, 9> kNames = {
      "list-clusters", "open", "list", "sample", "find-difference", "plan", "adopt", "pin", "undo"};
  return kNames.at(static_cast<std::size_t>(step));
}

std::string_view BumpName(Bump bump) {
  constexpr std::array<std::string_view, 4> kNames = {"as-needed", "auto", "none", "given"};
  return kNames.at(static_cast<std::size_t>(bump));
}

std::string_view UnprovenName(offsite::Unproven unproven) {
  return unproven == offsite::Unproven::kAccept ? "accept" : "refuse";
}

struct SeenRevision : restore::RevisionPoint {
  void ListFields(RecordFields& fields) {
    fields("at", at);
    fields("revision", revision);
    fields("cluster_id", HexId{cluster_id});
  }
};

void ListPlanFields(restore::PlanOptions& wanted, RecordFields& fields) {
  fields("source", wanted.source.source);
  fields("revision", wanted.source.target.revision);
  fields("time", wanted.source.target.time);
  fields("destination", wanted.source.destination);
  fields("timeline", wanted.source.timeline);
  fields("unproven", Named{wanted.source.fetch.unproven, UnprovenName, offsite::Unproven::kAccept});
  fields("is_preview", wanted.is_preview);
  restore::PlanWishes& settings = wanted.cluster;
  fields("initial_cluster", settings.initial_cluster);
  fields("etcd_version", settings.etcd_version);
  fields("data_dirs", settings.data_dirs.by_name);
  fields("wal_dirs", settings.wal_dirs.by_name);
  fields("bump", Named{settings.bump, BumpName, Bump::kGiven});
  fields("bump_by", settings.bump_by);
  std::vector<SeenRevision> seen;
  seen.reserve(settings.seen.size());
  for (const restore::RevisionPoint& each : settings.seen) seen.push_back({each});
  fields("seen", seen);
  if (fields.from() != nullptr) settings.seen.assign(seen.begin(), seen.end());
}

}  // namespace

void ConfiguredCluster::ListFields(RecordFields& fields) {
  fields("name", name);
  fields("endpoints", endpoints);
}

void ConfiguredClusters::ListFields(RecordFields& fields) {
  fields("clusters", clusters);
}

void OpenedCluster::ListFields(RecordFields& fields) {
  fields("credentials", credentials);
  fields("has_loss", has_loss);
  fields("last_backup", last_backup);
}

void StoreListing::ListFields(RecordFields& fields) {
  fields("states", states);
  fields("empty_places", unusable_stores);
  fields("lineage", lineage);
  fields("loss", loss);
}

void DaemonRequest::ListFields(RecordFields& fields) {
  fields("step", Named{step, DaemonStepName, DaemonStep::kUndo});
  fields("cluster", cluster);
  fields("state", state);
  fields("points", points);
  fields.Object("wanted", [&](RecordFields& inner) { ListPlanFields(wanted, inner); });
  fields("plan", plan);
}

}  // namespace warden::recover
