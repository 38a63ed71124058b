// Makes the plan of restore/ for the data that a decision has chosen.
#pragma once

#include "exporter/recover/decide.h"
#include "exporter/recover/fleet.h"

namespace warden::recover {

// Plans the state that the operator has named, or else Decision::state. Verifies the snapshot, and
// fails as restore::CreatePlan.
Result<restore::Plan> PlanFromBackups(const Situation& situation, const Decision& decision,
                                      const Options& options, const Tools& tools);

// Fetches the data of Decision::source into the directory, and plans its restore. Changes nothing
// on the members.
Result<restore::Plan> PlanFromMember(Fleet& fleet, const Decision& decision, const Options& options,
                                     const Files::Path& directory, const Tools& tools);

// Lets the backups of the new cluster continue in the backup directory, if there is one.
Status AdoptPlan(const restore::Plan& plan, const Options& options, const Tools& tools);

}  // namespace warden::recover
