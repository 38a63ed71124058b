// Decides which candidates belong to the history in the WAL, and which of them is best.
#pragma once

#include <vector>

#include "exporter/salvage/audit.h"
#include "exporter/salvage/candidate.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// etcd 3.4 maintains neither the term nor, after a restore, the members in its database.
bool HasRaftState(const mvcc::Contents& contents);

// Rejects a verified candidate if it does not fit the WAL.
Result<Audit> ValidateCandidate(Candidate& candidate, const Wal& wal, const std::stop_token& stop);

// Rejects the candidates that do not fit the WAL, and adds the empty base if that fits. A file in
// the member's directory fits unless there is evidence against it. Any other file needs evidence
// that it shares the WAL's history.
Status ValidateCandidates(std::vector<Candidate>& candidates, const Wal& wal,
                          const Request& request, const Env& env);

// The entries that can be applied to the base.
WalEntries EntriesFor(const Base& base, const Wal& wal, bool has_etcd);

// Returns the candidate whose replay reaches the highest Raft index, or nullptr. Also rejects a
// database that disagrees with another copy.
Result<Candidate*> ChooseBase(std::vector<Candidate>& candidates, const Wal& wal, bool has_etcd,
                              const Env& env);

}  // namespace warden::salvage
