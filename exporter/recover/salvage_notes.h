// The lines of a proposal that describe salvaged data. Does no I/O.
#pragma once

#include "exporter/recover/proposal.h"

namespace warden::recover {

// Adds what was recovered, which bases were rejected, and which flag could recover more.
void AddSalvageNotes(const ClusterSurvey& survey, const Decision& decision,
                     const DecisionOptions& options, Proposal& proposal);

// What a snapshot that was made from a copy of a data directory contains, and what it may lack.
Findings DescribeSalvagedCopy(const Files::Path& data_dir, const salvage::Report& report);

// Whether the files that a rebuild or restore sets aside may hold data that the cluster lacks.
bool LeavesDataBehind(const ClusterSurvey& survey, const Decision& decision);
Remedy AdviseOnOldData(const ClusterSurvey& survey, const Decision& decision);

// Suggests how to recover the writes that the best available plan would discard.
Remedy AdviseOnUnusedWrites(const ClusterSurvey& survey);

// Whether some members are damaged, and the guard has seen the last writes of each of them.
bool IsDamageAccountedFor(const ClusterSurvey& survey, const Decision& decision);

}  // namespace warden::recover
