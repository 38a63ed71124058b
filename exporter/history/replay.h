// Feeds a part of a change log to an incident tracker, so that the result does not depend on where
// the part begins and ends.
#pragma once

#include <vector>

#include "exporter/deletions/incident_tracker.h"
#include "exporter/history/change_log.h"

namespace warden::history {

struct Incidents {
  std::vector<deletions::DeletionIncident> all;  // the oldest first
  bool has_times = true;                         // if false, the incidents' times are synthetic
};

struct ReplayVisitors {
  deletions::IncidentTracker::Visitor deletion = {};
  ChangeVisitor change = {};  // comes after the deletions of all earlier revisions
};

// Returns the incidents that have a deletion in `wanted`. The replay begins at an earlier base, and
// continues until these incidents have ended. The visitors see the whole replay. Returns the errors
// of ChangeLog::Visit.
Result<Incidents> ReplayIncidents(ChangeLog& log, Revisions wanted,
                                  const kubernetes::EncryptionKeys& encryption,
                                  const ReplayVisitors& visitors = {});

// Visits the changes of these keys in all parts of the log that are within `wanted`.
Status VisitChanges(ChangeLog& log, Revisions wanted, const KeyTest& keys,
                    const ChangeVisitor& visitor);

}  // namespace warden::history
