#include "exporter/archive/moment.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "exporter/archive/moment_text.h"
#include "exporter/archive/time_search.h"

namespace warden::archive {
namespace {

// The life of a lease is in the archive at most so long after a key has named the lease.
constexpr std::chrono::minutes kLeaseDelay{10};

// Reads on behind the state until the lives of its leases are found. A failure leaves them unknown.
void FindLaterLives(const History& history, const FoundMoment& found, LeaseTracker& leases) {
  if (leases.Unanswered().empty()) return;
  history.ForEachSegmentAfter(found.revision, [&](const Segment& segment) {
    leases.Learn(segment.leases());
    const bool is_soon = segment.ForEach(
        [&](const ArchivedRevision& each) { return each.time <= found.time + kLeaseDelay; });
    return is_soon && !leases.Unanswered().empty();
  });
}

// The bases of the era with this revision or an earlier one, the highest revision first. Offloaded
// backups come last, because they need a download and perhaps a key. Otherwise `named` comes first,
// because the replay then verifies that the changes continue it.
std::vector<const backup::Brief*> BasesBefore(const MomentSources& sources, const Era& era,
                                              std::int64_t revision, const backup::Brief* named) {
  std::vector<const backup::Brief*> bases;
  for (const backup::Brief& backup : sources.backups) {
    if (IsOriginalBackup(backup) && *backup.revision <= revision &&
        sources.archive.EraOf(backup) == era) {
      bases.push_back(&backup);
    }
  }
  std::ranges::stable_sort(bases, std::greater(), [&](const backup::Brief* backup) {
    return std::tuple(CanBeBase(*backup), backup == named, *backup->revision);
  });
  return bases;
}

// Replays up to `last`, from the newest intact base that leads at least to `least`.
Result<FoundMoment> ReplayFromAny(const MomentSources& sources, const Era& era, std::int64_t least,
                                  std::int64_t last, const backup::Brief* named) {
  const History history(sources.archive, era);
  Findings passed;
  Status failure(Code::kNotFound, "no backup or archive covers this recovery point");
  const std::vector<const backup::Brief*> bases = BasesBefore(sources, era, least, named);
  for (const backup::Brief* backup : bases) {
    if (history.Reach(*backup->revision) < least) continue;
    Result<Base> base = sources.open(*backup);
    if (base.status().code() == Code::kDataLoss) {
      if (passed.empty()) failure = base.error();
      passed.push_back({.severity = Severity::kWarning,
                        .subject = "backup",
                        .found = base.error().message() + "; an earlier backup is used instead"});
      continue;
    }
    if (!base.ok()) return base.error();
    Result<FoundMoment> found = Replay(sources.archive, *std::move(base), last, sources.stop);
    // Once the chains from before a wipe have expired, its backups seem to belong to this era. The
    // segments do not continue them, but may continue a later backup with a lower revision.
    const auto supersedes = [&](const backup::Brief* other) {
      return other->created > backup->created && other->revision < backup->revision;
    };
    if (!found.ok() && IsFaultOfFile(found.error()) && std::ranges::any_of(bases, supersedes)) {
      failure = found.error();
      continue;
    }
    if (!found.ok()) return found;
    if (found->revision < least) break;
    found->remarks = std::move(passed);
    return found;
  }
  return failure;
}

// A later backup can have the revision in the history of its keys.
Result<FoundMoment> FindWithinBackup(const MomentSources& sources, const Era& era,
                                     std::int64_t revision) {
  std::vector<const backup::Brief*> backups;
  backups.reserve(sources.backups.size());
  for (const backup::Brief& each : sources.backups) backups.push_back(&each);
  std::ranges::reverse(backups);
  std::ranges::stable_sort(backups, std::greater(),
                           [](const auto* each) { return CanBeBase(*each); });
  for (const backup::Brief* backup : backups) {
    if (!IsOriginalBackup(*backup) || *backup->revision <= revision) continue;
    const auto compacted = backup->compact_revision;
    if (!compacted || *compacted > revision || sources.archive.EraOf(*backup) != era) continue;
    Result<Base> base = sources.open(*backup);
    if (base.status().code() == Code::kDataLoss) continue;
    if (!base.ok()) return base.error();
    return FoundMoment{.base = *std::move(base),
                       .position = {.cluster_id = era.cluster_id, .revision = *backup->revision},
                       .revision = revision,
                       .time = backup->data_time()};
  }
  return Status(Code::kNotFound, "no backup has this state");
}

Result<FoundMoment> FindInEra(const MomentSources& sources, const Era& era, std::int64_t revision,
                              const backup::Brief* named) {
  Result<FoundMoment> found = ReplayFromAny(sources, era, revision, revision, named);
  if (found.ok() || !IsFaultOfFile(found.error())) return found;
  Result<FoundMoment> within = FindWithinBackup(sources, era, revision);
  return within.status().code() == Code::kNotFound ? found : within;
}

Result<FoundMoment> FindByTime(const MomentSources& sources, WallTime time,
                               const backup::Brief* named) {
  std::optional<Era> era;
  if (named != nullptr) era = sources.archive.EraOf(*named);
  WARDEN_ASSIGN_OR_RETURN(const RevisionAt at,
                          FindRevisionAt(sources.archive, sources.backups, time, era));
  WARDEN_ASSIGN_OR_RETURN(FoundMoment found, FindInEra(sources, at.era, at.revision, named));
  RemarkOnTime(at, time, found.remarks);
  return found;
}

// After a restore, the cluster had some revisions twice: the latest are meant.
Result<FoundMoment> FindByRevision(const MomentSources& sources, std::int64_t revision,
                                   const backup::Brief* named) {
  if (named != nullptr) return FindInEra(sources, sources.archive.EraOf(*named), revision, named);
  std::vector<Era> eras;
  // A backup that is dated in the future must not put an earlier history first.
  if (const backup::Brief* latest = FindLatestBase(sources.backups, sources.now)) {
    eras.push_back(sources.archive.EraOf(*latest));
  }
  for (const backup::Brief& backup : sources.backups) {
    const Era era = sources.archive.EraOf(backup);
    if (IsOriginalBackup(backup) && std::ranges::count(eras, era) == 0) eras.push_back(era);
  }
  Result<FoundMoment> found =
      Status(Code::kNotFound, "no backup or archive covers this recovery point");
  for (const Era& era : eras) {
    found = FindInEra(sources, era, revision, nullptr);
    if (found.ok()) RemarkOnOtherHistories(sources, *found);
    // If this history has had the revision, the same number of an earlier history is not meant.
    const bool has_had = std::ranges::any_of(sources.archive.listing().chains, [&](const Chain& c) {
      return sources.archive.eras().Of(c) == era && c.after < revision &&
             revision <= sources.archive.listing().NewestOf(c);
    });
    if (has_had || found.status().code() != Code::kNotFound) break;
  }
  return found;
}

// After a crash, the segments are some seconds ahead of the record of their chain, so this function
// reads the segment.
bool ArrivedBefore(const ArchiveReader& archive, std::int64_t revision, WallTime time) {
  return std::ranges::any_of(archive.listing().segments, [&](const SegmentFile& file) {
    if (file.last != revision) return false;
    const Result<Segment> segment = archive.Read(file);
    return segment.ok() && segment->ForEach([&](const ArchivedRevision& each) {
      return each.revision != revision || each.time + kTimeDoubtMax < time;
    });
  });
}

Result<FoundMoment> FindEnd(const MomentSources& sources, const backup::Brief* named) {
  const backup::Brief* base =
      named != nullptr ? named : FindLatestBase(sources.backups, sources.now);
  if (base == nullptr) return Status(Code::kNotFound, "there is no verified backup");
  return ReplayFromAny(sources, sources.archive.EraOf(*base), *base->revision, kEndOfArchive, base);
}

// Rounded up, so that the printed time is not before the last change.
WallTime FindLastKnownTime(const ArchiveReader& archive, const FoundMoment& found) {
  const EraEnd end = FindEraEnd(archive, archive.EraOf(found.base.manifest));
  return std::chrono::ceil<Milliseconds>(
      end.revision == found.revision ? std::max(found.time, end.time) : found.time);
}

}  // namespace

Result<FoundMoment> Replay(const ArchiveReader& archive, Base base, std::int64_t revision,
                           const std::stop_token& stop) {
  FoundMoment found{.base = std::move(base)};
  const backup::Manifest& manifest = found.base.manifest;
  const mvcc::KeySpace& keys = *found.base.snapshot->keys;
  WARDEN_ASSIGN_OR_RETURN(
      found.position, PositionOf(keys, manifest.cluster_id, stop, manifest.revision.value_or(0)));
  found.revision = found.position.revision;
  found.time = manifest.data_time();
  if (revision <= found.revision) return found;
  WARDEN_ASSIGN_OR_RETURN(const std::vector<mvcc::Lease> of_base, mvcc::ReadLeases(keys, stop));
  LeaseTracker leases(of_base);
  const History history(archive, archive.EraOf(manifest));
  WARDEN_RETURN_IF_ERROR(history.Prefetch(found.revision, revision));
  Status parsed;
  const auto visit = [&](const ArchivedRevision& each) {
    parsed = ForEachRecord(each.content, [&](const ArchivedRecord& one) { leases.Apply(one); });
    found.revision = each.revision;
    found.time = each.time;
    found.bytes += each.content.size();
    return parsed.ok() && each.revision < revision;
  };
  WARDEN_ASSIGN_OR_RETURN(const Reading reading, history.ForEachAfter(found.position, visit, stop));
  WARDEN_RETURN_IF_ERROR(parsed);
  found.obstacle = reading.obstacle;
  if (found.revision < revision && (revision != kEndOfArchive || !IsFaultOfFile(found.obstacle))) {
    WARDEN_RETURN_IF_ERROR(found.obstacle);
  }
  if (found.revision < revision && revision != kEndOfArchive) {
    return Status(Code::kNotFound,
                  "the archived changes end at revision " + std::to_string(found.revision));
  }
  leases.Learn(reading.leases);
  FindLaterLives(history, found, leases);
  found.leases = leases.Finish();
  return found;
}

bool IsKnownCurrent(const backup::Manifest& backup) {
  constexpr int kConfirmedByQuorum = 3;
  return backup.verification_level >= kConfirmedByQuorum || backup.members.size() == 1;
}

bool IsBehindArchive(const ArchiveReader& archive, const backup::Manifest& backup, WallTime now) {
  // A member that is behind, or a clock that was set back, would look like a rollback.
  const bool is_clock_steady = std::ranges::none_of(archive.listing().chains, [](const Chain& c) {
    return std::ranges::any_of(c.periods, [](const Period& each) { return each.clock_step < 0; });
  });
  if (!IsKnownCurrent(backup) || !is_clock_steady || backup.IsFromFuture(now)) return false;
  const EraEnd end = FindEraEnd(archive, archive.EraOf(backup));
  return end.revision > *backup.revision && end.time < backup.started &&
         ArrivedBefore(archive, end.revision, backup.started);
}

const backup::Brief* FindLatestBase(const std::vector<backup::Brief>& backups, WallTime now) {
  const backup::Brief* from_future = nullptr;
  for (const backup::Brief& backup : backups) {
    if (!IsOriginalBackup(backup)) continue;
    if (!backup.IsFromFuture(now)) return &backup;
    if (from_future == nullptr) from_future = &backup;
  }
  return from_future;
}

Result<FoundMoment> FindMoment(const MomentSources& sources, const Moment& moment) {
  const Status& refusal = sources.archive.refusal();
  const auto listed = std::ranges::find(sources.backups, moment.backup_id, &backup::Brief::id);
  const backup::Brief* named = listed == sources.backups.end() ? nullptr : &*listed;
  if (!moment.backup_id.empty() && (named == nullptr || !named->revision)) {
    return Status(Code::kNotFound, "backup " + moment.backup_id + " was not found");
  }
  Result<FoundMoment> found = moment.time       ? FindByTime(sources, *moment.time, named)
                              : moment.revision ? FindByRevision(sources, *moment.revision, named)
                                                : FindEnd(sources, named);
  if (found.status().code() == Code::kNotFound && !refusal.ok()) return refusal;
  if (!found.ok()) return ExplainMissingState(sources, moment, found.error());
  found->as_of = moment.time.value_or(FindLastKnownTime(sources.archive, *found));
  if (!moment.time && !moment.revision) RemarkOnEnd(sources, *found);
  if (!refusal.ok() && !moment.time && !moment.revision) {
    found->remarks.push_back({.severity = Severity::kWarning,
                              .subject = "archive",
                              .found = "a part of the archive is not used: " + refusal.message()});
  }
  AddRisks(sources, *found);
  return found;
}

}  // namespace warden::archive
