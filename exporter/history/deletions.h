// Lists the incidents of a change log, and finds the keys of an incident.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/history/replay.h"
#include "exporter/kubernetes/selector.h"
#include "exporter/mvcc/owned_record.h"

namespace warden::history {

// The incidents of the wanted period that have deleted a selected key.
Result<Incidents> ListIncidents(ChangeLog& log, const kubernetes::Selector& selector,
                                const kubernetes::EncryptionKeys& encryption);

// The last value of a key is in `later_values`, or else in the state before the incident.
struct DeletedKeys {
  deletions::DeletionIncident incident;
  std::set<std::string, std::less<>> keys = {};
  mvcc::RecordsByKey later_values = {};  // written after the incident began
  std::vector<std::string> notes = {};   // which incident it is, and what else was deleted
  std::optional<WallTime> began = {};    // the first deletion of `keys`; nullopt: unknown
};

// Finds the incident with the deletion that the id names. kInvalidArgument: the text is not an id.
// kNotFound: the log does not have this deletion.
Result<DeletedKeys> FindIncident(ChangeLog& log, const std::string& id,
                                 const kubernetes::EncryptionKeys& encryption);

// Chooses the newest incident that deleted a selected key, and returns only the selected keys. A
// routine incident counts only if there is no other. kNotFound: there is none. kFailedPrecondition:
// the choice is ambiguous, because a comparable number of selected keys is still missing from
// another incident in the preceding 24 hours.
Result<DeletedKeys> ChooseIncident(ChangeLog& log, const kubernetes::Selector& selector,
                                   const kubernetes::EncryptionKeys& encryption);

}  // namespace warden::history
