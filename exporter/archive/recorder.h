// Writes what a watch brings: revision by revision, without a gap, and on stable storage within a
// quarter of a second.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/store.h"
#include "exporter/base/clock.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/result.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

struct RecorderOptions {
  // After this time, a segment is complete and can be copied.
  Milliseconds segment_time{60'000};
  std::size_t segment_bytes = std::size_t{4} << 20;
  Milliseconds sync_time{250};
  // Read for each segment, since the file can change.
  std::function<DigestKeys()> keys = [] { return DigestKeys(); };
};

// What is on stable storage.
struct Recorded {
  std::string chain;  // empty: there is none
  std::uint64_t cluster_id = 0;
  std::int64_t after = 0;     // the revision before the first one of the chain
  std::int64_t revision = 0;  // the newest; `after` if the chain is still empty
  std::int64_t received = 0;  // the newest that came
  friend bool operator==(const Recorded&, const Recorded&) = default;
};

// For one thread.
class Recorder {
 public:
  // `store` and `clock` outlive it.
  Recorder(const ArchiveStore& store, const Clock& clock, RecorderOptions options)
      : store_(store), clock_(clock), options_(std::move(options)) {}

  // Takes up the newest chain, unless it has ended, and completes what a crash left. Forgets what
  // is not on the disk.
  Status Resume();

  // Without a chain, the first message begins one.
  bool has_chain() const { return chain_.has_value(); }
  // From which revision to watch a cluster at the revision `newest`. The newest revision of the
  // chain has to come again: if it is another one now, the cluster has another history. A chain
  // without a revision begins anew.
  Result<std::int64_t> WatchFrom(std::int64_t newest);

  // A failure of this and of the next function leaves the recorder useless until Resume.
  // kAborted: the cluster has another history. kDataLoss: a revision is missing. Else as Files.
  Status Accept(const etcd::WatchMessage& message);
  // Syncs and completes the segment when it is time.
  Status Look();
  // Remembers how long a lease lives, for a restore.
  Status NoteLease(const LeaseLife& lease);

  // Everything that came is on stable storage then.
  Status Sync();
  // Changes what is known of the chain, if there is one, durably.
  Status Change(const std::function<void(Chain&)>& change);
  // Nothing follows: the next message begins another chain.
  Status End(const std::string& reason, bool is_quarantined = false);

  const Recorded& recorded() const { return recorded_; }
  // The leases that keys have named for the first time since the last call.
  std::vector<std::int64_t> TakeNewLeases() { return std::exchange(new_leases_, {}); }

 private:
  Status Close(Chain chain, const std::string& reason) const;
  // Goes on with a chain. Ends it if its newest segment is damaged.
  Status ContinueChain(const Chain& chain, const ArchiveListing& listing);
  Status Begin(const etcd::WatchMessage& message);
  Status AppendRevision();
  // Whether the newest revision, which came again, is what the archive has.
  bool IsKnown(std::string_view content) const;
  Status Append(std::int64_t revision, std::string content);
  Status Open(std::int64_t first);
  Status Flush();
  Status Complete();

  const ArchiveStore& store_;
  const Clock& clock_;
  const RecorderOptions options_;

  std::optional<Chain> chain_;
  std::int64_t last_ = 0;
  std::string last_content_;     // empty: unknown
  bool is_resuming_ = false;     // the newest revision is to come again
  std::int64_t begin_at_ = 0;    // the first revision of the next chain; 0: the next one
  std::int64_t late_until_ = 0;  // what comes up to here was written before the watch began
  std::vector<etcd::KeyEvent> pending_;

  std::unique_ptr<WritableFile> file_;
  SegmentFile open_;
  SteadyTime opened_{};
  std::string buffer_;
  std::optional<SteadyTime> dirty_since_;
  Recorded recorded_;
  std::set<std::int64_t> known_leases_;
  std::vector<std::int64_t> new_leases_;
  std::vector<LeaseLife> lives_;  // for the next segment
};

}  // namespace warden::archive
