#include "exporter/archive/mass_deletion.h"

#include <algorithm>

#include "exporter/backup/changes.h"

namespace warden::archive {
namespace {

constexpr int kUsualRepetitions = 3;
constexpr std::chrono::hours kUsualWithin{24};
// Controllers get so long to replace deleted pods.
constexpr Seconds kReplacementTime{30};

}  // namespace

std::vector<Incident> FindMassDeletions(const std::vector<Incident>& incidents,
                                        std::uint64_t keys_min, WallTime now) {
  const auto is_replacement = [&](const Incident& each) {
    return each.is_routine() && (each.was_recreated || now - each.began < kReplacementTime);
  };
  std::vector<Incident> found;
  for (const Incident& each : incidents) {
    if (keys_min == 0 || each.keys < keys_min || is_replacement(each)) continue;
    const auto similar = std::ranges::count_if(incidents, [&](const Incident& other) {
      return other.began < each.began && each.began - other.began < kUsualWithin &&
             2 * other.keys >= each.keys && other.is_routine() == each.is_routine();
    });
    if (similar < kUsualRepetitions) found.push_back(each);
  }
  return found;
}

Result<std::string> KeepStateBefore(const Incident& incident, const Files::Path& catalogue,
                                    const ArchiveReader& archive,
                                    const std::vector<backup::Manifest>& backups,
                                    const AssembleTools& tools) {
  const auto open = [&](const backup::Manifest& backup) {
    return OpenBase(tools.files, catalogue, backup, tools.keys, tools.stop);
  };
  const WallTime now = tools.clock.Now();
  WARDEN_ASSIGN_OR_RETURN(
      const FoundMoment moment,
      FindMoment(
          {.archive = archive, .backups = backups, .open = open, .now = now, .stop = tools.stop},
          {.revision = incident.first_revision - 1}));
  Result<backup::Manifest> kept = moment.base.manifest;
  if (moment.is_replayed()) kept = AssembleBackup(catalogue, archive, moment, tools);
  WARDEN_RETURN_IF_ERROR(kept.status());
  // The status page shows the reason without a login, so it names no key.
  const backup::Hold hold{
      .by = kDeletionHold,
      .since = incident.began,
      .until = now + kAssembledHold,
      .reason = "a mass deletion began after revision " + std::to_string(moment.revision)};
  WARDEN_RETURN_IF_ERROR(backup::Pin(tools.files, catalogue, kept->id, hold).status());
  return kept->id;
}

std::optional<MassDeletion> NewestMassDeletion(std::optional<WallTime> noticed,
                                               const backup::Summary* backups) {
  std::optional<MassDeletion> newest;
  // A manifest has whole milliseconds.
  if (noticed) newest = {.time = std::chrono::floor<Milliseconds>(*noticed)};
  if (backups == nullptr) return newest;
  for (const backup::Brief& backup : backups->backups) {
    for (const backup::Hold& hold : backup.holds) {
      if (hold.by != kDeletionHold || (newest && hold.since < newest->time)) continue;
      newest = {.time = hold.since, .backup = backup.id};
    }
  }
  return newest;
}

}  // namespace warden::archive
