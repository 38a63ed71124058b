// Decides which keys a restore writes, and in which order. Previews and real runs share this plan.
// Every rule that skips individual keys is called from PlanKeys().
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "exporter/keys/finished.h"
#include "exporter/keys/losses.h"

namespace warden::keys {

struct PlanOptions {
  bool with_changed = false;  // also write the old values of changed keys
  bool keep_leases = false;
  // The selection is a deletion incident, so objects that are still terminating are restored too.
  bool is_incident = false;
  FindFinished find_finished = {};
};

struct KeyRestorePlan {
  Comparison comparison;
  RestorePlan plan;
  std::vector<std::string> remarks;
  std::vector<std::string> related;            // keys that --with-related would add
  std::set<std::string> owned;                 // differences that have an owner
  std::vector<UnrestoredKey> losses;           // failures and harmless skips, with reasons
  std::map<std::string, std::string> effects;  // see DescribeEffects
  std::set<std::string> unchecked_kinds;       // written without a check for conflicts
};

// Compares the selected keys of the snapshot (`past`) with the cluster. Skips locks and leader keys
// (claims.h), expired leases if `keep_leases` is set, finished work (finished.h), unsafe writes
// (volumes.h), conflicts (conflicts.h), and objects that Kubernetes would delete again
// (forecast.h). Writes nothing, and fails if the snapshot or the cluster cannot be read.
Result<KeyRestorePlan> PlanKeys(const Past& past, const Selection& selection,
                                const PlanOptions& options, const CompareContext& context);

}  // namespace warden::keys
