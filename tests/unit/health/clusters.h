// Clusters in known situations, to be changed by the test that needs another one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "exporter/health/assess.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/view_builder.h"

namespace warden::health::testing {

inline constexpr WallTime kNow = warden::testing::kViewTime + Seconds(7);

// What a view makes of a cluster, with the member list of `known` if the view has none.
inline Cluster ClusterOf(const etcd::ClusterView& view, const std::string& name = "prod",
                         std::optional<etcd::MemberList> known = warden::testing::MakeList(3)) {
  collector::Subject subject{.cluster = name, .view = view};
  if (known) {
    subject.known = collector::KnownMembers{
        .cluster_id = warden::testing::kClusterId, .members = *known, .fetched = view.started};
  }
  subject.verdict = diagnosis::Diagnose(subject.evidence());
  return AssessEtcd({.subject = subject, .now = kNow});
}

// Facts of a cluster whose backups are as they should be, one an hour.
struct BackupsOf {
  backup::Listing listing;
  std::vector<backup::Job> jobs;
  std::vector<offsite::DestinationSubject> destinations;
  Result<std::vector<drill::DrillReceipt>> drills = std::vector<drill::DrillReceipt>();
  std::optional<drill::DrillPlan> drill_plan;
  std::optional<Seconds> objective = Seconds(7200);
  std::optional<WallTime> next_run = kNow + Seconds(1380);
  std::uint64_t free_bytes = 50'000'000'000;

  explicit BackupsOf(int count = 3) {
    for (int n = 0; n < count; ++n) {
      backup::Manifest manifest;
      manifest.id = backup::IdOfBackup(count - n);
      manifest.created = kNow - Seconds(3600) * n - Seconds(720);
      manifest.verification_level = 3;
      manifest.size_bytes = 20'480'000;
      manifest.revision = 4200 - n;
      manifest.backup_class = "scheduled";
      manifest.trigger = {.kind = backup::TriggerKind::kSchedule, .schedule = "every 1h"};
      manifest.attestation = {.verdict = snapshot::Verdict::kAttested, .agreed = 2, .voters = 3};
      listing.backups.push_back(std::move(manifest));
    }
  }
  // Adds them to the cluster.
  void AddTo(Cluster& cluster) const { AddBackups(cluster, ToFacts(cluster.name)); }
  BackupFacts ToFacts(const std::string& cluster) const {
    return {.catalogue = {.cluster = cluster,
                          .listing = backup::Summarize(listing),
                          .jobs = jobs,
                          .objective = objective,
                          .space = disk::Space{.free_bytes = free_bytes},
                          .next_run = next_run,
                          .now = kNow},
            .destinations = destinations,
            .drills = std::make_shared<const Result<std::vector<drill::DrillReceipt>>>(drills),
            .drill_plan = drill_plan};
  }
};

inline Cluster HealthyCluster(const std::string& name = "prod") {
  Cluster cluster = ClusterOf(warden::testing::MakeView(3, "3.6.1"), name);
  BackupsOf().AddTo(cluster);
  return cluster;
}

}  // namespace warden::health::testing
