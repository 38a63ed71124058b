#include "exporter/drill/choice.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/id_part.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/offsite/abilities.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/snapshot/verify.h"

namespace warden::drill {
namespace {

using recovery_point::kLatest;

constexpr int kCopyTurn = 1;
constexpr int kLeastRecentTurn = 3;

// A drill rehearses the backup that a restore would choose, but "latest" must have been verified.
const backup::Brief* Select(const std::vector<backup::Brief>& backups, std::string_view name,
                            WallTime now) {
  return recovery_point::SelectBackup(backups, name, now,
                                      static_cast<int>(snapshot::Level::kMeaning));
}

int NextTurn(const std::vector<DrillReceipt>& receipts) {
  for (const DrillReceipt& receipt : receipts) {
    if (receipt.turn >= 0) return (receipt.turn + 1) % kDrillTurns;
  }
  return 0;
}

// How many receipts are newer than the last one that `matches`: the more, the longer ago it was.
template <typename Matches>
std::size_t Recency(const std::vector<DrillReceipt>& receipts, const Matches& matches) {
  return static_cast<std::size_t>(std::ranges::find_if(receipts, matches) - receipts.begin());
}

// The verified backup, other than the newest, whose last drill was longest ago; of those that had
// none the oldest. nullptr if there is no other.
const backup::Brief* LeastRecent(const std::vector<backup::Brief>& backups,
                                 const std::vector<DrillReceipt>& receipts,
                                 const backup::Brief* newest) {
  const backup::Brief* best = nullptr;
  std::size_t best_recency = 0;
  for (const backup::Brief& each : backups) {
    if (&each == newest || !each.verified()) continue;
    const std::size_t recency = Recency(receipts, [&](const DrillReceipt& receipt) {
      return receipt.backup_id == each.id && receipt.destination.empty();
    });
    // Among equals the later one in the list, which is the older backup.
    if (best == nullptr || recency >= best_recency) {
      best = &each;
      best_recency = recency;
    }
  }
  return best;
}

// Of the destination with a verified copy from which the last drill was longest ago, the newest.
std::optional<ChosenBackup> LeastRecentCopy(const std::vector<DestinationCopies>& destinations,
                                            const std::vector<DrillReceipt>& receipts,
                                            WallTime now) {
  std::optional<ChosenBackup> best;
  std::size_t best_recency = 0;
  for (const DestinationCopies& each : destinations) {
    const backup::Brief* copy = Select(each.copies, kLatest, now);
    if (copy == nullptr) continue;
    const std::size_t recency = Recency(receipts, [&](const DrillReceipt& receipt) {
      return receipt.destination == each.destination;
    });
    if (!best || recency > best_recency) {
      best = {.backup = *copy, .destination = each.destination, .choice = DrillChoice::kCopy};
      best_recency = recency;
    }
  }
  return best;
}

Result<std::string> CompleteIdAmong(const std::vector<backup::Brief>& backups,
                                    const std::string& name) {
  std::vector<std::string> ids;
  std::ranges::transform(backups, std::back_inserter(ids), &backup::Brief::id);
  return backup::CompleteId(name, ids);
}

Status NotFound(const std::string& id, const std::string& where) {
  return {Code::kNotFound, id == kLatest
                               ? "there is no verified backup " + where
                               : "there is no backup " + ToSingleLine(id, 64) + " " + where};
}

}  // namespace

Result<DrillSources> FindSources(Files& files, const config::BackupConfig& backup,
                                 const config::DrillConfig& drill) {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                          backup::ReadSummary(files, backup.directory));
  DrillSources sources{.backups = summary->backups, .destinations = {}};
  std::erase_if(sources.backups, [](const backup::Brief& each) {
    return each.local.form == backup::LocalForm::kOffloaded;
  });
  if (!drill.copies) return sources;
  for (const config::DestinationConfig& each : backup.destinations) {
    if (!CanDrillFrom(each)) continue;
    auto copies =
        FindCopies(files, backup, each.name)
            .IgnoreError("the copier reports it, and the other sources still need drills");
    if (!copies) continue;
    std::erase_if(copies->copies, [&](const backup::Brief& copy) { return !CanOpen(copy, drill); });
    sources.destinations.push_back(*std::move(copies));
  }
  return sources;
}

Result<DestinationCopies> FindCopies(Files& files, const config::BackupConfig& backup,
                                     const std::string& destination) {
  if (recovery_point::FindDestination(backup, destination) == nullptr) {
    return Status(Code::kInvalidArgument,
                  "destination " + destination + " is not in the configuration");
  }
  const offsite::DestinationStore store(files, backup.directory, destination);
  WARDEN_ASSIGN_OR_RETURN(std::vector<backup::Brief> copies, store.ListBriefs());
  return DestinationCopies{.destination = destination, .copies = std::move(copies)};
}

Result<ChosenBackup> ChooseForSchedule(const std::vector<backup::Brief>& backups,
                                       const std::vector<DrillReceipt>& receipts,
                                       const std::vector<DestinationCopies>& destinations,
                                       WallTime now) {
  const int turn = NextTurn(receipts);
  const backup::Brief* newest = Select(backups, kLatest, now);
  if (turn == kCopyTurn || newest == nullptr) {
    if (auto copy = LeastRecentCopy(destinations, receipts, now)) {
      copy->turn = turn;
      return *std::move(copy);
    }
  }
  if (turn == kLeastRecentTurn) {
    if (const backup::Brief* other = LeastRecent(backups, receipts, newest)) {
      return ChosenBackup{
          .backup = *other, .destination = {}, .choice = DrillChoice::kLeastRecent, .turn = turn};
    }
  }
  if (newest == nullptr) return NotFound(std::string(kLatest), "in the backup directory");
  return ChosenBackup{
      .backup = *newest, .destination = {}, .choice = DrillChoice::kNewest, .turn = turn};
}

Result<ChosenBackup> ChooseNamed(const std::vector<backup::Brief>& backups, const std::string& id,
                                 WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const std::string whole_id, CompleteIdAmong(backups, id));
  const backup::Brief* found = Select(backups, whole_id, now);
  if (found == nullptr) return NotFound(id, "in the backup directory");
  return ChosenBackup{.backup = *found,
                      .destination = {},
                      .choice = id == kLatest ? DrillChoice::kNewest : DrillChoice::kNamed};
}

Result<ChosenBackup> ChooseNamedCopy(const DestinationCopies& destination, const std::string& id,
                                     WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const std::string whole_id, CompleteIdAmong(destination.copies, id));
  const backup::Brief* found = Select(destination.copies, whole_id, now);
  if (found == nullptr) {
    return NotFound(id, "at " + destination.destination)
        .WithRemedy(offsite::AdviseRebuild(destination.destination));
  }
  return ChosenBackup{
      .backup = *found, .destination = destination.destination, .choice = DrillChoice::kNamed};
}

bool CanDrillFrom(const config::DestinationConfig& destination) {
  return offsite::AbilitiesOf(destination).must_read;
}

bool CanOpen(const backup::Brief& copy, const config::DrillConfig& drill) {
  return copy.is_copy() && (!copy.is_encrypted || !drill.age_identity_file.empty());
}

}  // namespace warden::drill
