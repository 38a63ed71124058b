// Writes what a watch brings: revision by revision, without a gap. Each Look writes to the file, so
// only a power cut can lose what has not been synced yet.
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
#include "exporter/archive/sync_credit.h"
#include "exporter/base/clock.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/result.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

struct RecorderOptions {
  // After this time, a segment is complete and can be copied.
  Milliseconds segment_time{60'000};
  std::size_t segment_bytes = std::size_t{4} << 20;
  Milliseconds sync_time{250};  // under a steady stream of writes, at least five seconds
  // Read for each segment, since the file can change.
  std::function<DigestKeys()> keys = [] { return DigestKeys(); };
  // Only a chain with this writer is continued (chain.h); empty: every chain is.
  std::string writer = {};
};

// What is on stable storage.
struct Recorded {
  std::string chain;  // empty: there is none
  std::uint64_t cluster_id = 0;
  std::int64_t after = 0;      // the revision before the first one of the chain
  std::int64_t revision = 0;   // the newest; `after` if the chain is still empty
  std::int64_t received = 0;   // the newest that came
  std::int64_t completed = 0;  // the newest in a complete segment
  WallTime period_from{};      // the begin and the end of the newest period, as the file has them
  WallTime covered{};
  friend bool operator==(const Recorded&, const Recorded&) = default;
};

// Why a chain ends.
enum class Ending {
  kGap,           // the history of the cluster goes on
  kAbandoned,     // the cluster has another history
  kUnreceivable,  // as kGap, but the next chain must not ask for an existing revision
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
  bool is_resuming() const { return is_resuming_; }
  std::int64_t lowest_base() const { return chain_ ? chain_->lowest_base() : 0; }
  // From which revision to watch a cluster at the revision `newest`. The newest revision of the
  // chain has to come again: if it is another one now, the cluster has another history. A chain
  // without a revision continues only if the cluster's revision has not changed.
  Result<std::int64_t> WatchFrom(std::int64_t newest);

  // A failure of this and of the next function leaves the recorder useless until Resume.
  // kAborted: the cluster has another history. kDataLoss: a revision is missing. Else as Files.
  Status Accept(const etcd::WatchMessage& message);
  // Syncs, completes the segment and saves the periods when it is time. With `awaits_leases`, the
  // segment stays open a little longer, because the next write may be far away.
  Status Look(bool awaits_leases = false);
  // When Look must sync or complete the segment; nullopt: there is no open segment.
  std::optional<SteadyTime> NextLook() const;
  // Everything that came is on stable storage then.
  Status Sync();
  // After a watch: everything that came is in complete segments then.
  Status Finish();
  // Changes what is known of a chain durably. A chain that no longer exists is left alone.
  Status Change(const std::string& id, const std::function<void(Chain&)>& change);
  // Nothing follows: the next message begins another chain.
  Status End(const std::string& reason, Ending ending = Ending::kGap);

  // Remembers how long a lease lives, for a restore.
  void NoteLease(const LeaseLife& lease);
  void NoteQuota(std::int64_t bytes) { quota_bytes_ = bytes; }
  // The pulse must have begun after the first message of the running watch.
  void NotePulse(const Pulse& pulse);
  // Since when the cluster has had a revision that has not arrived; nullopt: it has none.
  std::optional<SteadyTime> waiting_since() const;

  const Recorded& recorded() const { return recorded_; }
  WallTime LastSeen() const;  // when this or an earlier process last saw the chain continue
  // The leases that keys have named for the first time since the last call.
  std::vector<std::int64_t> TakeNewLeases() { return std::exchange(new_leases_, {}); }

 private:
  Status Close(Chain chain, const std::string& reason) const;
  // Goes on with a chain. Ends it if its newest segment is damaged.
  Status ContinueChain(const Chain& chain, const ArchiveListing& listing);
  Status Begin(const etcd::WatchMessage& message);
  std::string NewChainId();
  // Before the first write: ends the chain of another writer, and begins the chain that follows it.
  Status TakeOver();
  Status AppendRevision();
  void UseChain(Chain chain, std::int64_t last, std::int64_t newest);
  Status SavePeriods();
  bool ArePeriodsDue(SteadyTime now, bool has_synced) const;
  // Whether the newest revision, which came again, is what the archive has.
  bool IsKnown(std::string_view content) const;
  void NoteArrival(const etcd::WatchMessage& message);
  Status Append(std::int64_t revision, std::string content);
  Status Open(std::int64_t first);
  void PlanSync();
  void NoteSynced();
  Status Flush();
  Status Complete();

  const ArchiveStore& store_;
  const Clock& clock_;
  const RecorderOptions options_;

  std::optional<Chain> chain_;
  std::int64_t last_ = 0;
  std::string last_content_;   // empty: unknown
  bool is_inherited_ = false;  // another process has written `chain_`
  bool is_resuming_ = false;   // the newest revision is to come again
  std::int64_t begin_at_ = 0;  // the first revision of the next chain; 0: the next one
  bool skips_newest_ = false;  // the next chain begins with the next write
  WallTime newest_id_{};       // the time in the id of the newest chain
  std::int64_t quota_bytes_ = 0;
  std::int64_t pending_revision_ = 0;  // whose changes are arriving; 0: none
  std::string pending_;
  std::optional<PeriodTracker> tracker_;  // set together with chain_
  std::size_t saved_periods_ = 0;
  SteadyTime saved_{};
  std::optional<SteadyTime> waiting_since_;

  std::unique_ptr<WritableFile> file_;
  SegmentFile open_;
  SteadyTime opened_{};
  std::string buffer_;
  std::optional<SteadyTime> sync_due_;  // set while the open segment has unsynced data
  bool is_name_synced_ = false;
  SyncCredit sync_credit_, save_credit_;  // for the segment, and for the periods
  WallTime arrived_{};  // of the newest message
  Recorded recorded_;
  std::set<std::int64_t> known_leases_;
  std::vector<std::int64_t> new_leases_;
  std::vector<LeaseLife> lives_;  // for the next segment
};

}  // namespace warden::archive
