#include "exporter/archive/mass_deletion.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <map>
#include <unordered_set>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/disk/heavy_job.h"
#include "exporter/kubernetes/resource.h"

namespace warden::archive {
namespace {

constexpr int kUsualRepetitions = 3;
constexpr std::chrono::days kUsualWithin{7};
constexpr std::size_t kRememberedMax = 200;

// Cluster-scoped resources have a lower threshold, because they have few objects and each one
// affects the whole cluster.
bool IsWipedOut(const deletions::DeletedResource& resource, std::uint64_t keys_min) {
  constexpr double kNearlyAll = 0.75;
  const std::uint64_t least = keys_min / (resource.has_namespaces ? 5 : 30);
  return resource.share().value_or(0) >= kNearlyAll &&
         resource.keys - resource.new_keys >= std::max<std::uint64_t>(least, 3);
}

bool IsLarge(const deletions::DeletionIncident& incident, std::uint64_t keys_min) {
  if (keys_min == 0 || incident.is_routine || incident.is_turnover()) return false;
  return incident.keys - incident.CountNewKeys() >= keys_min ||
         std::ranges::any_of(incident.resources,
                             [&](const auto& each) { return IsWipedOut(each.second, keys_min); });
}

// Whether `earlier` is a precedent for the incident: it deleted at least half as many keys of a
// shared resource, and they were not much younger. Old keys must also be in the same namespaces, so
// that regular cleanups of CI namespaces never excuse deleting production.
bool IsPrecedent(const deletions::DeletionIncident& earlier,
                 const deletions::DeletionIncident& incident) {
  const bool is_young = incident.MeanAgeWeight() < deletions::WeighAge(std::chrono::hours(6));
  const bool has_same_kinds = std::ranges::any_of(
      incident.resources, [&](const auto& each) { return earlier.resources.contains(each.first); });
  return !earlier.is_routine && has_same_kinds && 2 * earlier.keys >= incident.keys &&
         2 * earlier.MeanAgeWeight() >= incident.MeanAgeWeight() &&
         (is_young || earlier.namespaces == incident.namespaces);
}

// Returns nullopt for old manifests, which have no key count.
Result<std::optional<std::uint64_t>> CountKeys(Files& files, const Files::Path& backup_dir,
                                               const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(const auto manifest, backup::ReadManifest(files, backup_dir, id));
  const Json::json_pointer live("/keys/live");
  const Json& contents = manifest.contents;
  const bool is_known = contents.contains(live) && contents[live].is_number_unsigned();
  return is_known ? std::optional(contents[live].get<std::uint64_t>()) : std::nullopt;
}

// The live keys that go away on their own.
Result<std::uint64_t> CountExpiringKeys(Files& files, const Files::Path& backup_dir,
                                        const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(const OpenSnapshot snapshot,
                          OpenSnapshotFile(files, backup_dir / backup::SnapshotName(id)));
  std::unordered_set<std::size_t> hashes;
  const auto count = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    const std::size_t hash = std::hash<std::string_view>()(record.key);
    const auto object = kubernetes::ParseKey(record.key);
    const bool is_transient =
        object && kubernetes::HasUsualRoot(record.key) && object->is_transient();
    hashes.erase(hash);
    if (!record.is_tombstone && (record.lease != 0 || is_transient)) hashes.insert(hash);
    return true;
  };
  WARDEN_RETURN_IF_ERROR(snapshot.keys->ForEach(count, {}));
  return hashes.size();
}

// The exact state makes the closest backup, and the archive after it, dispensable.
Status UnpinClosestBackup(const std::string& incident, Files& files,
                          const Files::Path& backup_dir) {
  WARDEN_ASSIGN_OR_RETURN(
      const backup::SummaryPtr summary,
      backup::SummaryCache::Of(files, backup_dir)->Read(backup::Freshness::kFiles));
  const auto is_its_pin = [&](const backup::Hold& pin) {
    return pin.kind == backup::PinKind::kNearDeletion && pin.incident == incident;
  };
  const auto unpin = [&](backup::Manifest& manifest) { std::erase_if(manifest.holds, is_its_pin); };
  for (const backup::Brief& each : summary->backups) {
    if (std::ranges::none_of(each.holds, is_its_pin)) continue;
    WARDEN_RETURN_IF_ERROR(backup::ChangeManifest(files, backup_dir, each.id, unpin).status());
  }
  return {};
}

// Adds the large incidents to `memory`, and returns all incidents from both.
std::vector<deletions::DeletionIncident> Remember(
    std::vector<deletions::DeletionIncident> incidents, std::uint64_t keys_min,
    std::vector<deletions::DeletionIncident>& memory) {
  for (const deletions::DeletionIncident& each : incidents) {
    if (!IsLarge(each, (keys_min + 1) / 2)) continue;  // a precedent can be half as large
    std::erase_if(memory, [&](const auto& known) { return known.id == each.id; });
    memory.push_back(each);
  }
  if (memory.size() > kRememberedMax) memory.erase(memory.begin(), memory.end() - kRememberedMax);
  for (const deletions::DeletionIncident& each : memory) {
    if (std::ranges::count(incidents, each.id, &deletions::DeletionIncident::id) > 0) continue;
    incidents.push_back(each);
  }
  return incidents;
}

// Returns the snapshot that precedes `after`. Returns nullptr if a restore or a rollback lies
// between them, because that is not a deletion.
const backup::Brief* FindSnapshotBefore(const backup::Summary& summary,
                                        const backup::Brief& after) {
  const backup::Brief* before = nullptr;
  for (const backup::Brief& each : summary.backups) {
    // If the clock went back after a restore, the dates of two clusters' backups interleave.
    if (!each.verified() || each.is_assembled || each.cluster_id != after.cluster_id) continue;
    // Two backups can have the same state.
    if (each.revision == after.revision) continue;
    const bool leads_to_it = each.revision < after.revision;
    if (leads_to_it && (before == nullptr || each.revision > before->revision)) before = &each;
    // Backups with a later date were taken before the clock went back, so keep searching past them.
    if (each.id < after.id) break;
  }
  return before;
}

}  // namespace

std::vector<deletions::DeletionIncident> FindMassDeletions(
    const std::vector<deletions::DeletionIncident>& incidents, std::uint64_t keys_min,
    std::vector<deletions::DeletionIncident>& memory) {
  const auto known = Remember(incidents, keys_min, memory);
  std::vector<deletions::DeletionIncident> found;
  for (const deletions::DeletionIncident& each : incidents) {
    if (!IsLarge(each, keys_min)) continue;
    const auto similar =
        std::ranges::count_if(known, [&](const deletions::DeletionIncident& other) {
          return other.began < each.began && each.began - other.began < kUsualWithin &&
                 IsPrecedent(other, each);
        });
    if (similar < kUsualRepetitions) found.push_back(each);
  }
  return found;
}

std::string DescribeForMetrics(const deletions::DeletionIncident& incident,
                               const std::vector<std::string>& named_prefixes) {
  constexpr std::size_t kNamesShown = 3;
  std::map<std::string, std::uint64_t> by_name;
  for (const auto& [prefix, resource] : incident.resources)
    by_name[kubernetes::PublicNameOf(prefix, named_prefixes)] += resource.keys;
  by_name.erase(std::string(kubernetes::kOtherKeys));
  const std::string total = Count(incident.keys, "key");
  if (by_name.empty()) return total + " outside of `backup.named_prefixes`";

  std::vector<std::pair<std::string, std::uint64_t>> largest(by_name.begin(), by_name.end());
  std::ranges::stable_sort(largest, std::greater(), [](const auto& each) { return each.second; });
  largest.resize(std::min(largest.size(), kNamesShown));
  std::vector<std::string> parts;
  std::uint64_t others = incident.keys;
  for (const auto& [name, keys] : largest) {
    parts.push_back(fmt::format("{} in {}", keys, name));
    others -= keys;
  }
  if (others == 0 && largest.size() == 1) return total + " in " + largest.front().first;
  if (others > 0) parts.push_back(fmt::format("{} elsewhere", others));
  return total + " (" + Join(parts, ", ") + ")";
}

Status PinClosestBackup(const deletions::DeletionIncident& incident, Files& files,
                        const Files::Path& backup_dir) {
  WARDEN_ASSIGN_OR_RETURN(
      const backup::SummaryPtr summary,
      backup::SummaryCache::Of(files, backup_dir)->Read(backup::Freshness::kNames));
  const auto closest = std::ranges::find_if(summary->backups, [&](const backup::Brief& each) {
    return each.verified() && each.revision < incident.first_revision &&
           each.started <= incident.began;
  });
  if (closest == summary->backups.end()) return {};
  backup::Hold pin =
      backup::Hold::Of(backup::PinKind::kNearDeletion, incident.began,
                       incident.began + kAssembledHold, "the exact state could not be assembled");
  pin.incident = incident.id;
  if (std::ranges::count(closest->holds, pin.incident, &backup::Hold::incident) > 0) return {};
  return backup::Pin(files, backup_dir, closest->id, pin).status();
}

Result<std::string> KeepStateBefore(const deletions::DeletionIncident& incident,
                                    const Files::Path& backup_dir, const ArchiveReader& archive,
                                    const std::vector<backup::Brief>& backups,
                                    const AssembleContext& context) {
  const auto open = [&](const backup::Brief& backup) {
    return OpenBase(context.env.files, backup_dir, backup, context.keys, context.env.stop);
  };
  const WallTime now = context.env.clock.Now();
  const Result<FoundMoment> found = FindMoment(
      {.archive = archive, .backups = backups, .open = open, .now = now, .stop = context.env.stop},
      {.revision = incident.first_revision - 1});
  if (!found.ok()) {
    WARDEN_RETURN_IF_ERROR(PinClosestBackup(incident, context.env.files, backup_dir));
    return found.error();
  }
  const FoundMoment& moment = *found;
  Result<backup::Manifest> kept = moment.base.manifest;
  if (moment.is_replayed()) {
    const disk::HeavyJob job{backup_dir, moment.base.manifest.size_bytes, disk::Urgency::kUrgent};
    kept = disk::RunHeavy(context.env.files, job, {SteadyTime::max(), context.env.stop},
                          [&] { return AssembleBackup(backup_dir, archive, moment, context); });
  }
  // A later backup has the state only in its history, so restoring it would not undo the deletion.
  const bool is_later = moment.revision < moment.position.revision;
  if (is_later || kept.status().code() == Code::kResourceExhausted) {
    WARDEN_RETURN_IF_ERROR(PinClosestBackup(incident, context.env.files, backup_dir));
  }
  WARDEN_RETURN_IF_ERROR(kept.status());
  // The status page shows the reason without a login, so it names no key.
  backup::Hold pin =
      backup::Hold::Of(backup::PinKind::kMassDeletion, incident.began, now + kAssembledHold,
                       fmt::format("a mass deletion began after revision {}; incident {}",
                                   moment.revision, incident.id));
  pin.incident = incident.id;
  WARDEN_RETURN_IF_ERROR(backup::Pin(context.env.files, backup_dir, kept->id, pin).status());
  if (!is_later)
    WARDEN_RETURN_IF_ERROR(UnpinClosestBackup(incident.id, context.env.files, backup_dir));
  return kept->id;
}

Result<std::optional<bool>> PinBeforeDropInKeys(Files& files, const Files::Path& backup_dir,
                                                const backup::Summary& summary,
                                                const backup::Brief& after, const SeenChanges& seen,
                                                std::uint64_t keys_min) {
  constexpr std::optional<bool> kNotRead;
  const backup::Brief* before = FindSnapshotBefore(summary, after);
  if (keys_min == 0 || before == nullptr) return kNotRead;
  const bool is_from_this_process = before->created >= seen.since && before->id < after.id;
  if (is_from_this_process && before->revision >= seen.after_revision) return kNotRead;
  const bool is_known = std::ranges::any_of(summary.backups, [&](const backup::Brief& each) {
    return each.cluster_id == after.cluster_id && each.revision >= before->revision &&
           each.revision < after.revision &&
           std::ranges::any_of(each.holds, [](const backup::Hold& pin) {
             return pin.kind == backup::PinKind::kMassDeletion ||
                    pin.kind == backup::PinKind::kNearDeletion;
           });
  });
  if (is_known) return kNotRead;
  WARDEN_ASSIGN_OR_RETURN(const auto keys_before, CountKeys(files, backup_dir, before->id));
  WARDEN_ASSIGN_OR_RETURN(const auto keys_after, CountKeys(files, backup_dir, after.id));
  if (!keys_before || !keys_after) return kNotRead;
  // Without the events, turnover cannot be told from an accident, hence the higher threshold.
  const std::uint64_t threshold = std::max(keys_min, *keys_before / 10);
  if (*keys_after + threshold > *keys_before) return kNotRead;
  const auto expiring_before = CountExpiringKeys(files, backup_dir, before->id);
  const auto expiring_after = CountExpiringKeys(files, backup_dir, after.id);
  // If a snapshot is offloaded, the pin is the safe side.
  if (expiring_before.ok() && expiring_after.ok() &&
      *keys_after + threshold + *expiring_before > *keys_before + *expiring_after) {
    return std::optional(false);
  }
  const backup::Hold pin = backup::Hold::Of(
      backup::PinKind::kNearDeletion, after.started, after.started + kAssembledHold,
      fmt::format("the next backup has {} fewer keys, and the archive missed the changes",
                  *keys_before - *keys_after));
  WARDEN_RETURN_IF_ERROR(backup::Pin(files, backup_dir, before->id, pin).status());
  return std::optional(true);
}

std::optional<MassDeletion> NewestMassDeletion(const std::vector<MassDeletion>& noticed,
                                               const backup::Summary* backups) {
  std::optional<MassDeletion> newest;
  if (!noticed.empty()) newest = noticed.back();
  // Manifests store whole milliseconds.
  if (newest) newest->time = std::chrono::floor<Milliseconds>(newest->time);
  if (backups == nullptr) return newest;
  for (const backup::Brief& backup : backups->backups) {
    for (const backup::Hold& pin : backup.holds) {
      const bool is_exact = pin.kind == backup::PinKind::kMassDeletion;
      if (!is_exact && pin.kind != backup::PinKind::kNearDeletion) continue;
      // Both kinds of pin can exist for one deletion.
      if (newest && (is_exact ? pin.since < newest->time : pin.since <= newest->time)) continue;
      newest = {.time = pin.since, .incident = pin.incident, .backup = is_exact ? backup.id : ""};
    }
  }
  return newest;
}

}  // namespace warden::archive
