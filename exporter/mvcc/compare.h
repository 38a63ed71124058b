// Compares the histories in two copies of a cluster's data. Pure.
//
// Revisions and cluster IDs do not identify a history: hosts are rolled back and cloned, and a
// wiped cluster gets its old ID again. So these numbers can only rule out that one copy contains
// another. Confirming it takes content: equal records at a shared revision, or the same log entry.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/mvcc/history_summary.h"

namespace warden::mvcc {

enum class Answer : std::uint8_t { kUnknown, kNo, kYes };

// Compares the cluster IDs or, if one is unknown, the member IDs.
Answer IsSameCluster(const HistorySummary& one, const HistorySummary& other);

// Whether the sampled records agree. kUnknown: no record was sampled in both copies.
Answer HasSameRecords(const HistorySummary& one, const HistorySummary& other);

// Why a copy cannot be the continuation of one that was seen earlier. It is cheap enough for a
// scrape. Facts that a summary lacks are skipped, so kNotFound is inconclusive; use Contains to be
// sure.
enum class Break : std::uint8_t {
  kNotFound,
  kOtherCluster,
  kLowerRevision,
  kLowerIndex,
  kOtherRecords,
};
Break FindBreak(const HistorySummary& earlier, const HistorySummary& later);

// When a history was seen running. A restore follows its origin, but a clone runs alongside it.
struct Lifetime {
  WallTime from = WallTime::max();
  WallTime to = WallTime::min();

  void Add(const Lifetime& more);
};
bool RanBeforeAndAfter(const Lifetime& one, const Lifetime& other);
// Whether `one` started before `other` ended, and still ran `margin` after `other` started.
bool RanDuring(const Lifetime& one, const Lifetime& other, Nanoseconds margin);

// Whether `whole` has every write of `part` that a client can have seen acknowledged.
Answer Contains(const HistorySummary& whole, const HistorySummary& part);
// Like Contains, but for the raft logs alone. If it returns kYes and the records still differ, a
// database is corrupt.
Answer ContainsLog(const HistorySummary& whole, const HistorySummary& part);

// Whether Contains returns kYes only because the last writes of `part` were never confirmed:
// `whole` has committed others in their place. That conclusion is wrong if `whole` was rolled back.
bool DropsUnconfirmed(const HistorySummary& whole, const HistorySummary& part);

struct MissingWrites {
  std::int64_t count = 0;
  bool is_exact = false;  // otherwise the copies may have diverged earlier than the samples show
};
// Counts the revisions and pending writes of `part` that `whole` certainly lacks. The revisions
// that a restore has skipped were never written, and do not count.
MissingWrites CountMissing(const HistorySummary& whole, const HistorySummary& part);

// Returns the points at which all copies must be sampled next, and adds them to `done`. Repeat the
// call until the result is empty. Later rounds narrow down where two copies have diverged.
SamplePoints FindSamplePoints(const std::vector<HistorySummary>& copies, SamplePoints& done);

}  // namespace warden::mvcc
