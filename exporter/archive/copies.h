// Keeps the archive at a destination up to date: it copies each complete segment and then the
// record of its chain, deletes what retention has deleted, and checks the copies once an hour.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/archive/destination.h"
#include "exporter/archive/standing.h"
#include "exporter/base/clock.h"
#include "exporter/base/log.h"
#include "exporter/base/mutex.h"

namespace warden::archive {

// All outlive the copier.
struct CopierTools {
  std::string cluster;  // the configured name
  Files::Path catalogue;
  const Clock& clock;
  Logger& log;
  const StandingBoard& board;
  std::function<DigestKeys()> keys;
  std::function<void()> on_repair;
  Files::Path identity_file = {};  // opens encrypted copies for a repair; may be empty
};

// For one thread, but for state().
class SegmentCopier {
 public:
  SegmentCopier(CopierTools tools, const ArchiveStore& store,
                config::DestinationConfig destination);

  // Runs until `stop` is requested.
  void Run(const std::stop_token& stop);
  // One round, which also stores its outcome in state().
  Status Look(const std::stop_token& stop);

  const std::string& destination() const { return destination_.name; }
  CopiedArchive state() const WARDEN_EXCLUDES(mutex_);

 private:
  // The record of a chain must not name a revision that the destination lacks, so recent versions
  // of the record wait here for their segments.
  struct ChainCopy {
    std::deque<Chain> waiting;
    std::optional<Chain> uploaded;
    SteadyTime uploaded_at{};
    SteadyTime changed_at{};  // when an upload last had a new revision
  };

  void Publish(const ArchiveDestination& there, const CopiedArchive& state) WARDEN_EXCLUDES(mutex_);
  Status CopyNew(const ArchiveDestination& there, CopiedArchive& state,
                 const std::stop_token& stop);
  Status CopyRecord(const ArchiveDestination& there, const Chain& chain, CopiedArchive& state,
                    const Deadline& deadline);
  bool HasBase(const Chain& chain, const CopiedArchive& state);
  bool IsCheckDue();
  Status Check(const ArchiveDestination& there, CopiedArchive& state, const Deadline& deadline);

  const CopierTools tools_;
  const ArchiveStore& store_;
  const config::DestinationConfig destination_;
  bool is_loaded_ = false;
  std::map<std::string, ChainCopy> chains_;
  std::string based_;  // the chain for which the destination is known to have a base
  std::vector<Hole> holes_;
  SteadyTime next_check_{};
  std::optional<SteadyTime> damage_seen_;
  std::size_t checks_ = 0;
  std::string last_read_;
  std::string check_error_;

  mutable Mutex mutex_;
  CopiedArchive state_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::archive
