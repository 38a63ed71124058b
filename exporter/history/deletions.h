// The deletions of a period as incidents, and the state just before a deletion.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/incidents.h"
#include "exporter/history/change_log.h"
#include "exporter/kubernetes/selector.h"

namespace warden::history {

struct Incidents {
  std::vector<archive::Incident> all;  // the oldest first
  bool has_times = true;               // otherwise their times have no meaning
};

Result<Incidents> ListIncidents(ChangeLog& log, const kubernetes::Selector& selector,
                                const kubernetes::EncryptionKeys& encryption,
                                Revisions window = {});

struct LastDeletion {
  std::int64_t revision = 0;         // of the state before it
  std::vector<std::string> remarks;  // which deletion it is, and what the state lacks
};

// Chooses the newest incident. Routine deletions count only if there are no others. Incidents of
// other namespaces or prefixes in the minute before it belong to it. kNotFound: there is none.
// Pure.
Result<LastDeletion> ChooseLastDeletion(const Incidents& incidents);

struct DeletionSearch {
  std::int64_t living_revision = 0;  // an archive that ends before it can lack the last deletion
  bool with_cascade = false;         // the deletion can begin with keys that are not selected
};

// Returns the request for the state before the last deletion of the selected keys, and notes the
// remarks. Fails as OpenChangeLog and ChooseLastDeletion, and if the log is damaged.
Result<recovery_point::Request> BeforeLastDeletion(recovery_point::Request request,
                                                   const kubernetes::Selector& selector,
                                                   const kubernetes::EncryptionKeys& encryption,
                                                   const recovery_point::Tools& tools,
                                                   const DeletionSearch& search = {});

}  // namespace warden::history
