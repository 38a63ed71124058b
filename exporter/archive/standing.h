// How the archive of a cluster stands, for all threads: the follower writes and the others ask the
// cluster, judge the chain and tell users about it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/recorder.h"
#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"

namespace warden::archive {

// The archive on the disk.
struct Kept {
  std::uint64_t size_bytes = 0;
  std::size_t gaps = 0;  // between two chains
  std::size_t quarantined = 0;
  std::int64_t proven = 0;              // of the newest chain
  std::uint64_t backup_bytes = 0;       // of the newest backup
  std::vector<std::string> holes = {};  // what is missing or damaged, one line each
  std::vector<Hole> lost = {};          // the revisions among it
  std::size_t unchecked = 0;            // segments that were not read yet
  // Times of which every moment can be restored, in the order of their revisions.
  struct Span {
    WallTime from{};
    WallTime to{};
  };
  std::vector<Span> spans = {};
  // Set if the last span grows together with a period of the recorder.
  struct Growth {
    std::string chain;
    WallTime period_from{};
    WallTime limit = WallTime::max();  // the clock has shown later times before
  };
  std::optional<Growth> growth = {};
};

struct MassDeletion {
  WallTime time{};
  std::string incident = {};  // its id; empty: an earlier release has pinned the state
  std::string backup = {};    // has the state before it; empty: the state is not kept yet
  std::string keys = {};      // see DescribeForMetrics(); empty if only a pin records the deletion
};

struct Standing {
  Recorded recorded;
  bool is_following = false;
  std::string trouble;       // why it does not follow, one line; empty: it does, or has just begun
  std::int64_t newest = 0;   // of the cluster, as far as was asked; 0: unknown
  std::optional<Kept> kept;  // nullopt: nobody has looked yet
  // The last few that this process has noticed, the oldest first.
  std::vector<MassDeletion> mass_deletions = {};
};

// The newest time that can be restored.
inline std::optional<WallTime> RestorableUntil(const Standing& standing) {
  if (!standing.kept || standing.kept->spans.empty()) return std::nullopt;
  return standing.kept->spans.back().to;
}

// What a backup has said about a chain.
struct Judgement {
  std::string chain;
  std::int64_t revision = 0;  // up to here, the chain was compared
  std::string backup;         // with this one
  std::string fault;          // where they differ; empty: nowhere
};

// Thread-safe.
class StandingBoard {
 public:
  Standing Get() const WARDEN_EXCLUDES(mutex_);
  // Of the chain that is being written; 0: there is none.
  std::uint64_t cluster_id() const WARDEN_EXCLUDES(mutex_);

  // The follower's own.
  void SetFollowing(bool is_following, std::string trouble) WARDEN_EXCLUDES(mutex_);
  void SetRecorded(const Recorded& recorded) WARDEN_EXCLUDES(mutex_);

  void AddPulse(std::uint64_t cluster_id, const Pulse& pulse) WARDEN_EXCLUDES(mutex_);
  std::vector<Pulse> TakePulses() WARDEN_EXCLUDES(mutex_);
  // Replaces an earlier note about the same incident, which may have grown since.
  void NoteMassDeletion(MassDeletion deletion) WARDEN_EXCLUDES(mutex_);
  void SetKept(const Kept& kept) WARDEN_EXCLUDES(mutex_);

  // Judgements for the follower, which alone writes the files of chains.
  void Judge(Judgement judgement) WARDEN_EXCLUDES(mutex_);
  std::optional<Judgement> TakeJudgement() WARDEN_EXCLUDES(mutex_);
  // Lives of leases, likewise. A lease stays the next one until it is answered.
  void AskForLeases(const std::vector<std::int64_t>& leases) WARDEN_EXCLUDES(mutex_);
  std::optional<std::int64_t> NextAskedLease() const WARDEN_EXCLUDES(mutex_);
  void AnswerLease(const LeaseLife& life) WARDEN_EXCLUDES(mutex_);
  std::vector<LeaseLife> TakeLeaseLives() WARDEN_EXCLUDES(mutex_);

 private:
  void GrowSpan() WARDEN_REQUIRES(mutex_);

  mutable Mutex mutex_;
  Standing standing_ WARDEN_GUARDED_BY(mutex_);
  std::vector<Pulse> pulses_ WARDEN_GUARDED_BY(mutex_);
  std::deque<Judgement> judgements_ WARDEN_GUARDED_BY(mutex_);
  std::deque<std::int64_t> asked_leases_ WARDEN_GUARDED_BY(mutex_);
  std::vector<LeaseLife> lease_lives_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::archive
