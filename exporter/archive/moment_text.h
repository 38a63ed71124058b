// The messages about a state of the archive, and about a state that is missing.
#pragma once

#include "exporter/archive/moment.h"
#include "exporter/archive/time_search.h"

namespace warden::archive {

// Adds the nearest states on both sides to the cause. The code becomes kDataLoss if the archive has
// a hole.
Status ExplainMissingState(const MomentSources& sources, const Moment& moment, const Status& cause);

// Says which revision the time means, and whether the clock was set later.
void RemarkOnTime(const RevisionAt& at, WallTime time, Findings& remarks);
// Warns if another history has the same revision.
void RemarkOnOtherHistories(const MomentSources& sources, FoundMoment& found);
// Says how old the newest state is, and which later changes it lacks. With `is_abandoned`, the
// cluster has left the history that follows the base.
void RemarkOnNewest(const MomentSources& sources, bool is_abandoned, FoundMoment& found);
// Adds the risks that the state has however it was chosen.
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
