// Looks for a base in a database whose meta pages lead to no usable tree: a whole tree under
// another root page, or the records before the damage.
#pragma once

#include <optional>

#include "exporter/salvage/candidate.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// Returns a validated candidate, which may be rejected, or nullopt if there are no pages or no WAL.
// The candidate can own a copy of the records in `scratch`.
Result<std::optional<Candidate>> ReconstructBase(const Candidate& database, const Wal& wal,
                                                 const Files::Path& scratch, const Env& env);

// Compares the result of a replay with what is left of `database`, if the base requires it. Fails
// with kDataLoss if they disagree.
Status ConfirmResult(const Candidate& base, const mvcc::KeySpace& result, const Candidate& database,
                     const Env& env);

}  // namespace warden::salvage
