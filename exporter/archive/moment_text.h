// The notes, warnings and errors that describe a point-in-time recovery target (moment.h).
#pragma once

#include "exporter/archive/moment.h"
#include "exporter/archive/time_search.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

// Adds the nearest earlier and later recovery points to the error. kNotFound becomes kDataLoss if
// the archive has a hole, which tells the caller that an off-site copy may have the state.
Status ExplainMissingState(const MomentSources& sources, const Moment& moment, const Status& cause);
// Returns the backups, and both ends of each recovery window.
std::vector<KnownState> ListStates(const ArchiveReader& archive,
                                   const std::vector<backup::Brief>& backups);

// Notes which revision the time resolved to, and warns if the clock was stepped afterwards.
void RemarkOnTime(const RevisionAt& at, WallTime time, Findings& notes);
// Warns if the same revision also exists on another timeline.
void RemarkOnOtherHistories(const MomentSources& sources, FoundMoment& found);
// Notes how old the end of a timeline is, and which later changes cannot be restored.
void RemarkOnEnd(const MomentSources& sources, FoundMoment& found);
// Warns about unknown lease TTLs, a chain whose quarantine state is unknown, and settings that
// changed after the base.
void AddRisks(const MomentSources& sources, FoundMoment& found);

// The newest revision of the era in the archive, with a time at which it existed.
struct EraEnd {
  std::int64_t revision = 0;
  WallTime time{};
  // Every write before this time has this revision or an earlier one.
  WallTime covered{};
};
EraEnd FindEraEnd(const ArchiveReader& archive, const Era& era);

}  // namespace warden::archive
