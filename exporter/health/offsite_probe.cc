#include "exporter/health/offsite_probe.h"

#include <algorithm>
#include <stop_token>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/base/background.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/offsite/abilities.h"
#include "exporter/offsite/local_remote.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/rclone_errors.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::health {
namespace {

constexpr std::chrono::minutes kProbeTimeout{10};
// A little less than the hourly listing, so that each of those is followed by a probe.
constexpr std::chrono::minutes kProbeInterval{55};
// Shorter than the delay of the alert, so that a transient failure pages nobody.
constexpr std::chrono::minutes kFailedProbeInterval{10};

Files::Path ProbePath(const config::BackupConfig& backup, const std::string& destination) {
  return backup.directory / backup::kCopiesName / destination / ".probe";
}

// Empty if the destination has no known copy.
std::string FindNewestCopyId(const offsite::DestinationStore& store) {
  const auto copies =
      store.summary().Read(backup::Freshness::kRecent).IgnoreError("the checklist reports it");
  return !copies || (*copies)->backups.empty() ? "" : (*copies)->backups.front().id;
}

Result<std::vector<std::string>> ListMountPoints(const config::DestinationConfig& destination,
                                                 const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<Files::Path> directories,
                          offsite::ListLocalDirectories(destination, env.After(kProbeTimeout)));
  std::vector<std::string> mount_points;
  for (const Files::Path& directory : directories) {
    WARDEN_ASSIGN_OR_RETURN(mount_points.emplace_back(),
                            offsite::MountPointOf(directory, env.files));
  }
  return mount_points;
}

// The resolver has no deadline of its own, so a timer cancels it.
Result<recovery_point::Latest> ResolveInTime(const config::ClusterConfig& cluster,
                                             const std::string& destination, const Env& env) {
  std::stop_source limit;
  const auto cancel = [&limit] { limit.request_stop(); };
  const auto expire = [&cancel](const std::stop_token& /*stop*/) {
    cancel();
    return kUntilWoken;
  };
  Background timer;
  timer.Start(env.stop, {.round = expire, .finish = cancel, .first_rest = kProbeTimeout});
  Result<recovery_point::Latest> latest =
      recovery_point::ResolveLatestAt(cluster, destination, {}, env.WithStop(limit.get_token()));
  if (!limit.stop_requested()) return latest;
  return Status(Code::kDeadlineExceeded, "the destination could not be listed in time");
}

}  // namespace

void OffsiteProbe::Timeline::ListFields(RecordFields& fields) {
  fields("host", host, Presence::kOptional);
  fields("last_seen", last_seen);
}

void OffsiteProbe::ListFields(RecordFields& fields) {
  fields("remote", remote);
  fields("probed", probed);
  fields("newest_copy", newest_copy, Presence::kOptional);
  fields("timelines", timelines);
  fields("own", is_own);
  fields("refusal", refusal, Presence::kOptional);
  fields("unreadable", is_unreadable, Presence::kAdded);
  fields("mount_points", mount_points, Presence::kOptional);
}

std::optional<OffsiteProbe> LoadOffsiteProbe(Files& files, const config::BackupConfig& backup,
                                             const config::DestinationConfig& destination) {
  auto probe = LoadRecord<OffsiteProbe>(files, ProbePath(backup, destination.name))
                   .IgnoreError("the destination then counts as not checked, and is probed again");
  return probe && probe->remote == destination.remote ? probe : std::nullopt;
}

Result<OffsiteProbe> ProbeOffsite(config::ClusterConfig cluster,
                                  const config::DestinationConfig& destination, const Env& env) {
  config::BackupConfig& backup = cluster.backup.value();
  backup.destinations = {destination};  // it may have the service's environment
  const offsite::DestinationStore store(env.files, backup.directory, destination.name);
  OffsiteProbe probe{.remote = destination.remote,
                     .probed = env.clock.Now(),
                     .newest_copy = FindNewestCopyId(store)};
  WARDEN_ASSIGN_OR_RETURN(probe.mount_points, ListMountPoints(destination, env));

  const Result<recovery_point::Latest> latest = ResolveInTime(cluster, destination.name, env);
  const Code code = latest.status().code();
  const bool is_refused = code == Code::kDataLoss || code == Code::kFailedPrecondition;
  probe.is_unreadable = latest.status().Is(offsite::kRemoteAccessDenied) &&
                        !offsite::AbilitiesOf(destination).must_read;
  if (!latest.ok() && !is_refused && !probe.is_unreadable) return latest.error();
  probe.refusal = ToSingleLine((latest.ok() ? latest->doubt : latest.error()).cause());
  if (latest.ok() && latest->candidates.empty()) probe.refusal = "there is no usable backup";
  if (latest.ok() && !latest->candidates.empty()) {
    for (const recovery_point::Timeline& each : latest->candidates)
      probe.timelines.push_back({each.host, each.time});
    probe.is_own = latest->is_own;
    probe.restorable_until = latest->restorable_until;
  }
  WARDEN_RETURN_IF_ERROR(SaveRecord(env.files, ProbePath(backup, destination.name), probe));
  return probe;
}

bool CanProbeOffsite(const config::BackupConfig& backup,
                     const config::DestinationConfig& destination, Files& files) {
  const offsite::DestinationStore store(files, backup.directory, destination.name);
  return !FindNewestCopyId(store).empty() && store.State().remote == destination.remote &&
         store.ReadLedger().can_read;
}

bool IsOffsiteProbeDue(const config::BackupConfig& backup,
                       const config::DestinationConfig& destination, const Env& env) {
  const offsite::DestinationStore store(env.files, backup.directory, destination.name);
  if (const std::optional<OffsiteProbe> probe = LoadOffsiteProbe(env.files, backup, destination)) {
    const auto interval = probe->failed() ? kFailedProbeInterval : kProbeInterval;
    const bool is_recent = std::chrono::abs(env.clock.Now() - probe->probed) < interval;
    if (is_recent && probe->newest_copy == FindNewestCopyId(store)) return false;
  }
  return CanProbeOffsite(backup, destination, env.files);
}

}  // namespace warden::health
