// A chain is a gapless sequence of revisions from one timeline, stored as segment files and a
// metadata record. It ends when a revision is missed or the cluster's history diverges. The next
// chain then needs a new base backup.
//
// If there is a destination, only one process ever writes to a chain. A host may have been rolled
// back or cloned between two starts, and would then upload different data under an existing name.
// So if the daemon restarts at revision 500, it starts a new chain that `follows` the old one and
// repeats revision 500 as a link.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/periods.h"
#include "exporter/base/clock.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/mvcc/compare.h"

namespace warden::archive {

struct Chain {
  std::string id;  // formatted like a backup ID, so it sorts by time
  std::uint64_t cluster_id = 0;
  std::int64_t after = 0;  // the revision before the first one of the chain
  std::string ended;       // why the chain ended; empty while it is open
  WallTime ended_at{};
  // If not empty, why the revisions after `proven` must not be restored.
  std::string quarantined;
  std::int64_t proven = 0;  // verified against a backup up to this revision; 0 if never
  std::string proven_by;    // that backup's ID
  // Every write before the time `covered` has a revision of at most `covered_revision`.
  WallTime covered{};
  std::int64_t covered_revision = 0;
  std::string fetched_from = {};     // the destination it was read from; empty if written locally
  std::vector<Period> periods = {};  // the oldest first; the last one ends at `covered`
  bool is_abandoned = false;         // it ended because the cluster's history diverged
  std::int64_t quota_bytes = 0;      // the cluster's backend quota; 0 if unknown

  // The first revision predates the chain, and only links it to a backup or an earlier chain. It is
  // never replayed, because old etcd versions omit the deletions at a compacted revision.
  bool begins_with_link = false;

  std::string writer = {};   // the writing process; empty if there was no destination
  std::string follows = {};  // the chain whose last revision is the link, if any
  // Set only with `follows`: the start time, before any of the clock steps in `periods`.
  std::optional<WallTime> began_at = {};

  std::int64_t lowest_base() const { return begins_with_link ? after + 1 : after; }
  // Whether the chain's record is missing or damaged in the backup directory.
  bool is_unreadable() const { return cluster_id == 0 && !is_fetched(); }
  bool is_open() const { return ended.empty(); }
  bool is_fetched() const { return !fetched_from.empty(); }
  // The highest revision that may be restored.
  std::int64_t usable_until() const {
    return quarantined.empty() ? std::numeric_limits<std::int64_t>::max() : proven;
  }
  WallTime id_time() const;
  // The start time, adjusted for any later backward steps of the clock.
  WallTime begun() const;
  mvcc::Lifetime lifetime() const { return {begun(), covered}; }
  // The net backward step of the clock during the chain. Zero or negative.
  Seconds StepsBack() const;
  // Returns the revision after which a missing revision counts as a hole. The chain's first
  // revision is usually exempt, because it may have been compacted before the watch began.
  std::int64_t RecordedAfter() const;

  void ListFields(RecordFields& fields) {
    fields("cluster_id", HexId{cluster_id});
    fields("after_revision", after);
    fields("ended", ended, Presence::kOptional);
    fields("ended_at", ended_at);
    fields("quarantined", quarantined, Presence::kOptional);
    fields("proven_revision", proven);
    fields("proven_by", proven_by, Presence::kOptional);
    fields("covered_until", covered);
    fields("covered_revision", covered_revision);
    fields("fetched_from", fetched_from, Presence::kOptional);
    fields("periods", periods, Presence::kAdded);
    fields("abandoned", is_abandoned, Presence::kAdded);
    fields("quota_bytes", quota_bytes, Presence::kAdded);
    fields("begins_with_link", begins_with_link, Presence::kAdded);
    fields("writer", writer, Presence::kOptional);
    fields("follows", follows, Presence::kOptional);
    fields("began_at", began_at, Presence::kOptional);
  }
};

// Parses a chain's record, and fills in the fields that earlier releases did not write.
Result<Chain> ReadChain(const std::string& id, const ParsedJson& record);
// Returns a quarantined placeholder for a chain whose record cannot be read.
Chain UnreadableChain(const std::string& id, const std::string& cause);
// Returns a single inexact period that spans the chain, for records without periods.
Period AssumePeriod(const Chain& chain);

}  // namespace warden::archive
