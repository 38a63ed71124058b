#include "exporter/archive/inspector.h"

#include <algorithm>
#include <set>

#include "exporter/archive/bases.h"
#include "exporter/base/text.h"

namespace warden::archive {
namespace {

constexpr std::chrono::hours kGoodFileInterval{6};
// A damaged file may have been repaired meanwhile. A backup takes long to read.
constexpr Seconds kDamagedSegmentInterval{1};
constexpr std::chrono::minutes kDamagedBackupInterval{5};

}  // namespace

bool Inspector::IsDue(const std::string& name) const {
  const auto check = checks_.find(name);
  return check == checks_.end() || clock_.Steady() >= check->second.due;
}

void Inspector::Remember(const std::string& name, const Status& result) {
  if (result.code() == Code::kCancelled) return;
  const Seconds again = backup::IsId(name) ? kDamagedBackupInterval : kDamagedSegmentInterval;
  checks_[name] = {.due = clock_.Steady() + (result.ok() ? kGoodFileInterval : again),
                   .fault = result.ok() ? "" : ToSingleLine(result.message())};
}

void Inspector::NoteGood(const SegmentFile& file, const SegmentFacts& facts) {
  checks_[file.name] = {.due = clock_.Steady() + kGoodFileInterval, .fault = {}, .facts = facts};
}

std::optional<SegmentFacts> Inspector::FactsOf(const SegmentFile& file) const {
  const auto check = checks_.find(file.name);
  return check == checks_.end() ? std::nullopt : check->second.facts;
}

Condition Inspector::ConditionOf(const SegmentFile& file) const {
  if (file.is_open) return Condition::kGood;  // the reader has just read it
  const auto check = checks_.find(file.name);
  if (check == checks_.end()) return Condition::kUnchecked;
  return check->second.fault.empty() ? Condition::kGood : Condition::kDamaged;
}

bool Inspector::CheckBackup(const backup::Manifest& backup, const DigestKeys& keys,
                            const std::stop_token& stop) {
  const Status opened = OpenBase(files_, catalogue_, backup, keys, stop).status();
  Remember(backup.id, opened);
  return opened.ok();
}

void Inspector::Distrust(const ArchiveListing& listing, std::int64_t after, std::int64_t last) {
  for (const SegmentFile& file : listing.segments) {
    const auto check = checks_.find(file.name);
    if (check != checks_.end() && file.last > after && file.first <= last) check->second.due = {};
  }
}

Inspection Inspector::Inspect(const ArchiveReader& archive,
                              const std::vector<backup::Manifest>& backups, const DigestKeys& keys,
                              const Deadline& deadline) {
  if (keys != std::exchange(keys_, keys)) checks_.clear();
  Inspection inspection;
  std::set<std::string> existing;
  const std::vector<SegmentFile>& segments = archive.listing().segments;
  for (auto file = segments.rbegin(); file != segments.rend(); ++file) {
    existing.insert(file->name);
    const bool has_time = clock_.Steady() < deadline.at && !deadline.stop.stop_requested();
    if (!file->is_open && has_time && IsDue(file->name)) {
      const Result<Segment> segment = archive.Read(*file, ArchiveReader::Caching::kOff);
      Remember(file->name, segment.status());
      if (segment.ok()) NoteGood(*file, SegmentFacts::Of(*segment));
    }
    ++(ConditionOf(*file) == Condition::kUnchecked ? inspection.unchecked : inspection.checked);
  }
  for (const backup::Manifest& backup : backups) {
    existing.insert(backup.id);
    const auto check = checks_.find(backup.id);
    const bool was_damaged = check != checks_.end() && !check->second.fault.empty();
    if (was_damaged && !(IsDue(backup.id) && CheckBackup(backup, keys, deadline.stop))) continue;
    inspection.intact_backups.push_back(backup);
  }
  std::erase_if(checks_, [&](const auto& check) { return !existing.contains(check.first); });
  for (std::size_t damaged = 1; damaged > 0;) {
    inspection.coverage = FindCoverage(archive, inspection.intact_backups,
                                       [this](const SegmentFile& f) { return ConditionOf(f); });
    damaged = std::erase_if(inspection.intact_backups, [&](const backup::Manifest& backup) {
      return std::ranges::count(inspection.coverage.ranges, backup.id, &Range::base) > 0 &&
             IsDue(backup.id) && !CheckBackup(backup, keys, deadline.stop);
    });
  }
  for (const auto& [name, check] : checks_) {
    if (backup::IsId(name) && !check.fault.empty())
      inspection.damaged_backups.push_back(check.fault);
  }
  return inspection;
}

Kept Summarize(const ArchiveListing& listing, const Inspection& inspection) {
  Kept kept{.size_bytes = listing.size_bytes(),
            .holes = inspection.damaged_backups,
            .lost = inspection.coverage.holes,
            .unchecked = inspection.unchecked};
  const std::vector<backup::Manifest>& backups = inspection.intact_backups;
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
