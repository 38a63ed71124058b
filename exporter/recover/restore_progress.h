// Compares a restore's journal with the hosts' current data, to decide whether the restore can be
// continued or undone. The journal alone is not enough, because hosts may have been rebooted, wiped
// or repaired manually since it was written. Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/recover/cluster_survey.h"
#include "exporter/restore/run/plan.h"

namespace warden::recover {

// Describes the writes to the restored cluster that an undo would discard.
std::string DescribeUndoneWrites(const ClusterSurvey& survey, const restore::Plan& plan);

// Returns the members of the restored cluster that are not in `undone`. They joined after the
// restore and have no old data, so they would keep the restored cluster alive.
Indexes FindLaterMembers(const ClusterSurvey& survey, const Indexes& undone,
                         std::uint64_t cluster_id);

// Describes the old cluster's members and new backups that are ahead of the plan. That cluster may
// have accepted writes since the interruption, even if it is stopped now.
std::vector<std::string> DescribeWritesAhead(const ClusterSurvey& survey,
                                             const restore::Plan& plan);

// Whether the restored data has been put in place on any member. This can be ahead of the journal
// if the operator started the new cluster manually.
bool IsSwapped(const ClusterSurvey& survey, const Journal& journal);

// Whether the old cluster may have writes that the operator did not agree to lose. The first run's
// confirmation only covers writes up to the time when all members were stopped.
bool HasWorkedSinceStop(const ClusterSurvey& survey, const Journal& journal);

// Whether all members with data still have the restored data, so an undo has had no effect yet.
bool IsUndoAbandoned(const ClusterSurvey& survey, const Journal& journal);

// Returns the IDs of clusters that were rolled back with `restore undo` and have not run since.
std::vector<std::uint64_t> ListManuallyUndone(const ClusterSurvey& survey);

// Returns the commands that continue or undo the restore.
Remedy AdviseContinueOrUndo(const Journal& journal);

// Whether a member has lost its restored data, in which case continuing cannot succeed.
bool HasLostRestoredData(const ClusterSurvey& survey, const Journal& journal);

}  // namespace warden::recover
