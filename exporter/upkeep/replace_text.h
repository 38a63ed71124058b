// The plan of `member replace` for people.
#pragma once

#include <string>
#include <vector>

#include "exporter/machine/member_node.h"
#include "exporter/upkeep/replace_journal.h"
#include "exporter/upkeep/replace_plan.h"

namespace warden::upkeep {

// Reports each step, the commands that do the same as details, and what a second failure would mean
// meanwhile.
void ReportReplacement(const Replacement& replacement, const ReplaceJournal& journal,
                       const machine::MemberNode& node, ProgressSink& progress);

}  // namespace warden::upkeep
