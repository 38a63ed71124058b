// Applies mismatches.h to a member on this host, for `status`, `doctor`, `maintenance start` and
// the daemon. Unlike `recover`, they know only the certificates of the other hosts.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "exporter/machine/mismatches.h"

namespace warden::machine {

// Returns the member that this etcd runs, or nullptr. Pure.
const mvcc::Member* FindOwnMember(const EtcdSetup& setup, const mvcc::MemberList& members);

struct RestartCheck {
  std::uint64_t member_id = 0;
  Mismatches problems = {};  // only those that are certain
  Status unchecked = {};     // why there may be others
};

// Assumes that the members work, and returns the first problem of each, by its ID. Pure.
std::map<std::uint64_t, Status> FindRestartProblems(const std::vector<EtcdSetup>& setups,
                                                    const mvcc::MemberList& members, WallTime now);

// Also runs each member's binary, and fetches the peers' certificates. `working` has the IDs of the
// members that can serve reads.
std::vector<RestartCheck> CheckRestarts(const std::vector<InstalledEtcd>& installed,
                                        const mvcc::MemberList& members,
                                        const std::vector<std::uint64_t>& working, const Env& env);

}  // namespace warden::machine
