// A moment of the past: a backup, and the revisions that the archive has behind it.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/archive/bases.h"
#include "exporter/archive/history.h"
#include "exporter/archive/leases.h"
#include "exporter/archive/reader.h"
#include "exporter/backup/brief.h"
#include "exporter/base/finding.h"

namespace warden::archive {

// The wanted state: that at a revision, or the newest of a time. With neither, the newest state.
struct Moment {
  std::optional<std::int64_t> revision = {};
  std::optional<WallTime> time = {};
  // A backup on the wanted timeline, which is tried first. If empty, the newest timeline that has
  // the state is used.
  std::string backup_id = {};
};

// A state that the archive has.
struct FoundMoment {
  Base base;
  Position position;  // of the base
  // Below the position if only the base has the revision, in the history of its keys.
  std::int64_t revision = 0;
  WallTime time{};   // when the archive learnt of the revision
  WallTime as_of{};  // the wanted time, or else the last at which the state is known to be current
  std::uint64_t bytes = 0;  // of the changes between the base and the revision
  RestoredLeases leases = {};
  Status obstacle = {};       // why a replay to the end has not reached later revisions
  bool ends_at_hole = false;  // it is the newest state only because a file is missing or damaged
  Findings risks = {};        // of the state itself
  Findings remarks = {};      // about the choice of this state

  bool is_replayed() const { return revision > position.revision; }
};

inline constexpr std::int64_t kEndOfArchive = std::numeric_limits<std::int64_t>::max();

// Reads the changes from the base up to the revision, or up to kEndOfArchive. kNotFound: the
// archive does not lead there. Otherwise fails as ArchiveReader::Read.
Result<FoundMoment> Replay(const ArchiveReader& archive, Base base, std::int64_t revision,
                           const std::stop_token& stop);

// A state that can be offered instead of a missing one.
struct KnownState {
  std::int64_t revision = 0;
  WallTime time{};
  std::string gap = {};   // why nothing can be restored before it
  std::string copy = {};  // the ID of the backup, if only a destination has it
};

// Where states are looked for. All outlive the call.
struct MomentSources {
  const ArchiveReader& archive;
  const std::vector<backup::Brief>& backups;  // the newest first
  // As OpenBase. After kDataLoss, an earlier backup is tried.
  std::function<Result<Base>(const backup::Brief&)> open;
  WallTime now;
  std::stop_token stop = {};
  // Returns the manifest of a listed backup, if it can be read.
  std::function<std::optional<backup::Manifest>(const backup::Brief&)> load =
      [](const backup::Brief&) { return std::nullopt; };
  std::vector<KnownState> elsewhere = {};  // at other locations; only for the error message
};

// Whether the backup cannot come from a member that was behind.
bool IsKnownCurrent(const backup::Manifest& backup);
// Whether the archive had passed the backup's revision before the backup began. The cluster was
// then rolled back while the archive did not follow it.
bool IsBehindArchive(const ArchiveReader& archive, const backup::Manifest& backup, WallTime now);

// The newest original backup, preferably not dated in the future; nullptr if there is none.
const backup::Brief* FindLatestBase(const std::vector<backup::Brief>& backups, WallTime now);

// Finds exactly the wanted state. An error names the nearest states. kDataLoss: a file is damaged
// or missing, so a copy may help. kNotFound: the archive never had the state, or has deleted it.
Result<FoundMoment> FindMoment(const MomentSources& sources, const Moment& moment);

}  // namespace warden::archive
