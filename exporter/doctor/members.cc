#include "exporter/doctor/members.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/backup/catalogue.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/v2_keys.h"
#include "exporter/upkeep/stale_members.h"

namespace warden::doctor {
namespace {

bool RunsBeforeUpgrade(const etcd::ClusterView& view) {
  const auto answers = etcd::StatusByMember(view);
  return !answers.empty() && std::ranges::all_of(answers, [](const auto& answer) {
    const std::string& version = answer.second->status.value->version;
    return VersionAtLeast(version, 3, 5) && !VersionAtLeast(version, 3, 6);
  });
}

}  // namespace

Findings CheckSettings(const std::vector<upkeep::LocalMember>& members) {
  Findings checks;
  for (const upkeep::LocalMember& member : members) {
    Finding check{.subject = "settings of " + member.name,
                  .found = "etcd will not bootstrap a new cluster if it loses its data"};
    if (member.founds_cluster) {
      check.severity = Severity::kWarning;
      check.found = upkeep::DescribeFounder(member);
      check.advice = member.advice;
    } else if (!member.joins) {
      check.severity = Severity::kNote;
      check.found = upkeep::DescribeJointFounder(member);
      check.advice = member.advice;
    }
    checks.push_back(std::move(check));
  }
  return checks;
}

Findings CheckV2Keys(etcd::Cluster& cluster, const etcd::ClusterView& view,
                     const Deadline& deadline) {
  Findings checks;
  // Each member decides for itself whether it serves this API.
  for (const auto& [id, member] : etcd::StatusByMember(view)) {
    const auto has_keys =
        etcd::HasV2Keys(cluster, member->endpoint, member->status.value->version, deadline);
    Finding check{.severity = Severity::kWarning,
                  .subject = std::string(etcd::kV2Subject),
                  .found = std::string(etcd::kV2Loss) + "; etcd 3.6 does not start with them",
                  .advice = std::string(etcd::kV2Advice)};
    if (has_keys.ok() && *has_keys) return {check};
    if (has_keys.ok()) continue;
    checks = {{.severity = Severity::kNotChecked,
               .subject = check.subject,
               .found = "it is unknown whether the cluster has v2 API keys: " +
                        has_keys.error().message()}};
  }
  return checks;
}

Findings CheckStaleMembers(const upkeep::Look& state, etcd::Cluster& cluster, const Env& env) {
  const Status checked = upkeep::CheckNoStaleMembers(state, cluster, env);
  if (checked.ok()) return {};
  return {
      {.severity = checked.Is(upkeep::kStaleMember) ? Severity::kWarning : Severity::kNotChecked,
       .subject = "stale members",
       .found = checked.cause(),
       .advice = checked.remedy()}};
}

Findings CheckUpgrade(const config::ClusterConfig& cluster, const etcd::ClusterView& view,
                      Files& files) {
  const auto members = etcd::AgreedMembers(view);
  if (!cluster.backup || !members || !RunsBeforeUpgrade(view)) return {};
  const auto unchecked = [](const std::string& cause, const Remedy& advice = {}) -> Findings {
    return {{.severity = Severity::kNotChecked,
             .subject = "upgrade to etcd 3.6",
             .found = cause,
             .advice = advice}};
  };
  const auto listing = backup::ReadSummary(files, cluster.backup->directory);
  if (!listing.ok() && listing.error().code() != Code::kNotFound)
    return unchecked(listing.error().message());
  const auto newest = listing.ok() ? (*listing)->newest_good : std::nullopt;
  if (!newest) return {};
  if (!upkeep::CheckStoredMembers(newest->members, *members).ok()) {
    return unchecked(
        "the members have changed since the newest backup",
        Remedy("run ", {"backup take", {"--cluster", cluster.name}}, ", and check again"));
  }
  const auto opened = archive::OpenSnapshotFile(
      files, cluster.backup->directory / backup::SnapshotName(newest->id));
  if (!opened.ok()) return unchecked(opened.error().message());
  const Status stored = upkeep::CheckStoredMembers(opened->keys->contents().members, *members);
  return {{.severity = stored.ok() ? Severity::kOk : Severity::kWarning,
           .subject = "upgrade to etcd 3.6",
           .found = stored.ok() ? "the member list in the database is right" : stored.cause(),
           .advice = stored.remedy()}};
}

}  // namespace warden::doctor
