// All that a recovery knows about the members and the backups. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/facts.h"

namespace warden::recover {

// The newest state of one history in the backup directory or at a destination.
struct StoredState {
  std::string destination;   // empty: the backup directory
  std::string failure = {};  // the place has no state; the other fields are empty then
  std::uint64_t cluster_id = 0;
  std::int64_t revision = 0;
  WallTime time{};
  std::string backup_id = {};  // of the newest backup of this history
  bool has_archive = false;    // the archive leads beyond this backup
  bool is_latest = false;      // no later history is at this place
  Members members = {};
};

struct MemberFacts {
  Member member;
  std::string host = {};  // the target of ssh; empty: this machine
  bool is_named = false;  // by --host
  bool is_awaited = false;
  bool is_gone = false;
  std::string failure = {};  // why there are no facts
  std::optional<MachineFacts> machine = {};
  LiveView view = {};

  std::string Label() const;
};

struct Situation {
  std::vector<MemberFacts> members;
  LiveView own_view = {};  // from the machine of the operator
  std::optional<HashVerdict> hashes = {};
  std::vector<StoredState> states = {};  // of each place the newest history first
  WallTime now{};

  // The view with the best evidence about the member; nullptr if it has answered in none.
  const LiveView* ViewOf(const MemberFacts& member) const;
  const LiveMember* LiveOf(const MemberFacts& member) const;
};

}  // namespace warden::recover
