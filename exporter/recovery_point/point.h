// The state that a command has resolved the user's words to. Later steps use this value, and never
// interpret --from, --at-time or --at-revision again.
#pragma once

#include <cstdint>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/record.h"

namespace warden::recovery_point {

struct ResolvedPoint {
  std::uint64_t cluster_id = 0;
  std::string backup_id = {};  // a backup on the state's timeline, which identifies it in --from
  std::string host = {};       // that took the backup; empty if an earlier version did
  std::int64_t revision = 0;
  // A time at which the cluster had this state. For a revision that only the history within a
  // backup has, it is the time of that backup.
  WallTime time{};
  std::string destination = {};  // empty: the backup directory
  std::string doubt = {};        // why another state may have been meant; usually empty

  void ListFields(RecordFields& fields) {
    fields("cluster_id", HexId{cluster_id});
    fields("backup_id", backup_id);
    fields("host", host);
    fields("revision", revision);
    fields("time", time);
    fields("destination", destination);
    fields("doubt", doubt);
  }
};

}  // namespace warden::recovery_point
