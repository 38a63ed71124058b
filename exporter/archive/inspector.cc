#include "exporter/archive/inspector.h"

#include <algorithm>
#include <set>

#include "exporter/archive/bases.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::archive {
namespace {

constexpr std::chrono::minutes kScrubSaveInterval{30};
// Damaged files are reread in case they were repaired. Backups are large, so they wait longer.
constexpr Seconds kDamagedSegmentInterval{1};
constexpr std::chrono::minutes kDamagedBackupInterval{5};

}  // namespace

DirectoryEntry Inspector::StatFile(const std::string& name) const {
  const auto stat_path = [&](const Files::Path& path) {
    return files_.Stat(path).IgnoreError("it is read after a restart").value_or(DirectoryEntry());
  };
  if (!backup::IsId(name)) return stat_path(backup_dir_ / backup::kArchiveName / name);
  DirectoryEntry snapshot =
      stat_path(snapshot::FindStoredFile(files_, backup_dir_ / backup::SnapshotName(name)));
  if (snapshot.version != 0)
    snapshot.version += stat_path(backup_dir_ / backup::ManifestName(name)).version;
  return snapshot;
}

void Inspector::Restart(const std::string& keys) {
  scrub_ =
      mode_ == Mode::kResume ? ScrubState::Load(ArchiveStore(files_, backup_dir_)) : ScrubState();
  if (scrub_.keys != keys) scrub_ = {.keys = keys};
  std::erase_if(scrub_.files, [&](const auto& file) {
    return file.second.version == 0 || file.second.version != StatFile(file.first).version;
  });
  damaged_.clear();
  budgeted_ = clock_.Steady();
  saved_ = budgeted_;
}

void Inspector::SaveScrub() {
  saved_ = clock_.Steady();
  if (mode_ != Mode::kResume || !std::exchange(is_unsaved_, false)) return;
  scrub_.Save(ArchiveStore(files_, backup_dir_)).IgnoreError("the next start reads more files");
}

bool Inspector::IsDue(const std::string& name) const {
  const auto damage = damaged_.find(name);
  if (damage != damaged_.end()) return clock_.Steady() >= damage->second.due;
  return due_.contains(name) || !scrub_.files.contains(name);
}

void Inspector::Remember(const std::string& name, const Status& result) {
  if (result.code() == Code::kCancelled || result.Is(snapshot::kOffloadedBackup)) return;
  due_.erase(name);
  is_unsaved_ = true;
  if (result.ok()) {
    const DirectoryEntry file = StatFile(name);
    scrub_.files[name] = {
        .read_at = clock_.Now(), .size_bytes = file.size_bytes, .version = file.version};
    damaged_.erase(name);
    return;
  }
  const Seconds retry_after = backup::IsId(name) ? kDamagedBackupInterval : kDamagedSegmentInterval;
  damaged_[name] = {.due = clock_.Steady() + retry_after, .error = ToSingleLine(result.message())};
  // Save soon, or the file would count as intact after a crash.
  if (scrub_.files.erase(name) > 0) saved_ -= kScrubSaveInterval;
}

void Inspector::NoteGood(const SegmentFile& file, const SegmentFacts& facts) {
  Remember(file.name, {});
  scrub_.files[file.name].facts = facts;
}

std::optional<SegmentFacts> Inspector::FactsOf(const SegmentFile& file) const {
  const auto found = scrub_.files.find(file.name);
  if (found == scrub_.files.end()) return std::nullopt;
  return found->second.facts;
}

SegmentCondition Inspector::ConditionOf(const SegmentFile& file) const {
  // Open segments were already read when the ArchiveReader was opened.
  if (file.is_open || scrub_.files.contains(file.name)) return SegmentCondition::kGood;
  return damaged_.contains(file.name) ? SegmentCondition::kDamaged : SegmentCondition::kUnchecked;
}

bool Inspector::CheckBackup(const backup::Brief& backup, const DigestKeys& keys,
                            const std::stop_token& stop) {
  const Status opened = OpenBase(files_, backup_dir_, backup, keys, stop).status();
  Remember(backup.id, opened);
  return opened.ok();
}

void Inspector::Distrust(const ArchiveListing& listing, std::int64_t after, std::int64_t last) {
  for (const SegmentFile& file : listing.segments) {
    if (file.last > after && file.first <= last) due_.insert(file.name);
  }
}

Inspection Inspector::Inspect(const ArchiveReader& archive,
                              const std::vector<backup::Brief>& backups, const DigestKeys& keys,
                              const Deadline& deadline) {
  const std::string keys_id = keys.empty() ? "none" : keys.Make(Join(keys.keys(), "\n"));
  if (keys_id != scrub_.keys) Restart(keys_id);
  const SteadyTime now = clock_.Steady();
  for (const std::string& name : scrub_.TakeDue(now - std::exchange(budgeted_, now), clock_.Now()))
    due_.insert(name);
  Inspection inspection;
  std::set<std::string> existing;
  const std::vector<SegmentFile>& segments = archive.listing().segments;
  for (auto file = segments.rbegin(); file != segments.rend(); ++file) {
    existing.insert(file->name);
    const bool has_time = clock_.Steady() < deadline.at && !deadline.stop.stop_requested();
    if (!file->is_open && has_time && IsDue(file->name)) {
      const Result<Segment> segment = archive.Read(*file, ArchiveReader::Caching::kOff);
      if (segment.ok()) {
        NoteGood(*file, SegmentFacts::Of(*segment));
      } else {
        Remember(file->name, segment.error());
      }
    }
    ++(ConditionOf(*file) == SegmentCondition::kUnchecked ? inspection.unchecked
                                                          : inspection.checked);
  }
  for (const backup::Brief& backup : backups) {
    if (backup.local.form == backup::LocalForm::kOffloaded) continue;
    existing.insert(backup.id);
    const bool was_damaged = damaged_.contains(backup.id);
    if (was_damaged && !(IsDue(backup.id) && CheckBackup(backup, keys, deadline.stop))) continue;
    inspection.intact_backups.push_back(backup);
  }
  const auto is_gone = [&](const auto& entry) { return !existing.contains(entry.first); };
  std::erase_if(scrub_.files, is_gone);
  std::erase_if(damaged_, is_gone);
  std::erase_if(due_, [&](const std::string& name) { return !existing.contains(name); });
  for (std::size_t damaged = 1; damaged > 0;) {
    inspection.coverage = FindCoverage(archive, inspection.intact_backups,
                                       [this](const SegmentFile& f) { return ConditionOf(f); });
    damaged = std::erase_if(inspection.intact_backups, [&](const backup::Brief& backup) {
      return std::ranges::count(inspection.coverage.ranges, backup.id, &Range::base) > 0 &&
             IsDue(backup.id) && !CheckBackup(backup, keys, deadline.stop);
    });
  }
  for (const auto& [name, damage] : damaged_) {
    if (backup::IsId(name)) inspection.damaged_backups.push_back(damage.error);
  }
  if (now - saved_ >= kScrubSaveInterval) SaveScrub();
  return inspection;
}

Kept Summarize(const ArchiveListing& listing, const Inspection& inspection) {
  Kept kept{.size_bytes = listing.size_bytes(),
            .holes = inspection.damaged_backups,
            .lost = inspection.coverage.holes,
            .unchecked = inspection.unchecked};
  const std::vector<backup::Brief>& backups = inspection.intact_backups;
  if (!backups.empty()) kept.backup_bytes = backups.front().size_bytes;
  std::size_t own = 0;
  for (const Chain& chain : listing.chains) {
    kept.quarantined += chain.quarantined.empty() || chain.is_unreadable() ? 0 : 1;
    if (chain.is_fetched()) continue;
    if (own == 0 || chain.follows.empty()) {
      ++own;
      kept.proven = 0;
    }
    kept.proven = std::max(kept.proven, chain.proven);
  }
  kept.gaps = own == 0 ? 0 : own - 1;
  for (const Hole& hole : inspection.coverage.holes) kept.holes.push_back(hole.Describe());
  for (const Range& range : inspection.coverage.ranges) {
    if (!range.has_times) continue;
    kept.spans.push_back({.from = range.from, .to = range.to});
    kept.growth.reset();
    if (range.period_from) kept.growth = {range.chain, *range.period_from, range.limit};
  }
  return kept;
}

}  // namespace warden::archive
