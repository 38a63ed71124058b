#include "tests/long/simulation/troubles.h"

#include <algorithm>
#include <utility>

namespace warden::simulation {

using std::chrono::days;
using std::chrono::hours;

// The keeper tries for a day to assemble the earlier state, and runs only now and then.
constexpr hours kMassDeletionLingers{24 + 14};

void Troubles::Begin(const std::string& what, std::optional<SteadyTime> since) {
  const SteadyTime now = context_.clock.Steady();
  const Nanoseconds age = now - since.value_or(now);
  episodes_.push_back({what, context_.clock.Now() - age, now - age, days(1), true});
}

void Troubles::Tolerate(const std::string& what, Nanoseconds length) {
  episodes_.push_back({what, context_.clock.Now(), context_.clock.Steady(), length, false});
}

void Troubles::NoteMassDeletion() {
  last_deletion_ = context_.cluster.state();
  Tolerate("a mass deletion", kMassDeletionLingers);
}

void Troubles::NoteBackup(const StoredBackup& backup) {
  if (backup.manifest.is_assembled()) return Tolerate("an assembled backup");
  // The host cannot tell how long ago the restored cluster has started.
  const std::uint64_t cluster_id = backup.manifest.cluster_id;
  if (std::exchange(cluster_id_, cluster_id) != cluster_id) Tolerate("a restore");
  const Corruption corruption = context_.cluster.corruption();
  // A snapshot that is quarantined for an alarm shows nothing about the hashes.
  if (corruption != Corruption::kAlarm) has_seen_mismatch_ = corruption != Corruption::kNone;
}

std::string Troubles::FindCertain() const {
  const Corruption corruption = context_.cluster.corruption();
  if (corruption == Corruption::kAlarm) return "a CORRUPT alarm";
  if (corruption == Corruption::kFailedCheck) return "a hash mismatch";
  if (corruption != Corruption::kNone && has_seen_mismatch_) return "a hash mismatch";
  if (context_.IsLossOnRecord()) return "data loss";
  for (const Episode& each : episodes_) {
    // After a restart, nothing tells how far the clock was set.
    const Nanoseconds age = std::max<Nanoseconds>(
        context_.clock.Steady() - each.since, std::chrono::abs(context_.clock.Now() - each.date));
    if (each.is_certain && age < each.length - std::chrono::minutes(5)) return each.what;
  }
  return "";
}

std::string Troubles::FindPossible(WallTime trusted_now) const {
  if (std::string certain = FindCertain(); !certain.empty()) return certain;
  if (has_seen_mismatch_) return "a hash mismatch";  // only a backup can show that it is over
  const auto is_recent = [&](WallTime date, Nanoseconds length) {
    return std::min(std::chrono::abs(context_.clock.Now() - date),
                    std::chrono::abs(trusted_now - date)) < length + std::chrono::minutes(5);
  };
  for (const Episode& each : episodes_) {
    if (is_recent(each.date, each.length)) return each.what;
  }
  // A deletion that the archive has missed is dated to when it was found.
  for (const auto& [id, stored] : context_.inventory.Scan()) {
    if (!last_deletion_ || stored.state > *last_deletion_) continue;
    for (const backup::Hold& pin : stored.manifest.holds) {
      const bool is_of_deletion = pin.by.ends_with("mass deletion");
      if (is_of_deletion && is_recent(pin.since, kMassDeletionLingers)) return "a mass deletion";
    }
  }
  return "";
}

}  // namespace warden::simulation
