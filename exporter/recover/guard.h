// The data loss check that runs before a plan is shown. Every copy of the data must either be
// contained in the recovered cluster, or be reported as a loss. Does no I/O.
//
// The guard deliberately shares no logic with decide.h, and takes only KeptData from it. A bug in
// the decision therefore causes a refusal or a LOSS line instead of silent data loss.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/copies.h"

namespace warden::recover {

// The data that the cluster will have after the recovery.
struct KeptData {
  enum class Kind : std::uint8_t {
    kSnapshot,  // a rebuild or restore from a single holder
    kWorking,   // the holders have a quorum, so a write is kept if any of them has it
    kElection,  // any holder may become leader, so a write is safe only if all have it
  };
  std::vector<DataCopy> holders;
  Kind kind = Kind::kSnapshot;
  // By index of a damaged member: an upper bound for the writes in its WAL after the snapshot.
  std::map<std::size_t, std::int64_t> later_writes = {};

  std::optional<std::int64_t> LaterWritesOf(std::size_t member) const {
    const auto found = later_writes.find(member);
    return found == later_writes.end() ? std::nullopt : std::optional(found->second);
  }
};

struct Loss {
  std::string copy;           // DataCopy::name
  std::string text;           // identical for copies that lose the same writes
  bool is_certain = false;    // false if the loss is only possible
  bool needs_choice = false;  // refuse the plan unless the operator chose the source
  std::optional<std::size_t> unreached_member = {};  // set if its host was not reached
  bool is_unconfirmed = false;  // the writes are known, but may not be committed
};

// Returns what would or might be lost, including copies that could not be read or compared. For
// example, restoring revision 80 while a member has revision 100 is a certain loss of 20 writes,
// and an unreachable host is a possible loss. Returns nothing if `kept` has no holders.
std::vector<Loss> FindLosses(const ClusterSurvey& survey, const KeptData& kept);

}  // namespace warden::recover
