// Reads a cluster's changes in revision order, from the continuous archive or from a snapshot's
// history since its last compaction.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/archive/index.h"
#include "exporter/recovery_point/recovery_point.h"

namespace warden::history {

// The changes after one state, up to another state. An empty target leaves this side open.
struct Period {
  recovery_point::RecoveryTarget since = {};
  recovery_point::RecoveryTarget until = {};
};

struct Revisions {
  std::int64_t first = 1;
  std::int64_t last = std::numeric_limits<std::int64_t>::max();

  bool Contains(std::int64_t revision) const { return first <= revision && revision <= last; }
};

struct Change {
  mvcc::Record record;                // valid until the visitor returns
  std::optional<WallTime> time = {};  // snapshots have no times
  bool is_late = false;               // `time` is only an upper bound
  std::uint64_t bytes = 0;            // the record's size in the database
};

using KeyTest = std::function<bool(std::string_view key)>;
using ChangeVisitor = std::function<void(const Change&)>;
using CountVisitor = std::function<void(std::string_view key, const archive::KeyChanges&)>;

// Not thread-safe.
class ChangeLog {
 public:
  virtual ~ChangeLog() = default;

  // False for a snapshot, which does not grow with the cluster.
  virtual bool is_archive() const { return false; }
  // False if the cluster was restored after the wanted period.
  bool is_latest_timeline() const { return is_latest_timeline_; }
  // Set if the log shows one of several timelines, so that a revision alone is ambiguous.
  const std::optional<recovery_point::Timeline>& timeline() const { return timeline_; }
  // Whether the log lacks changes of the wanted period that a destination may have.
  bool lacks_changes() const { return lacks_changes_; }
  // The revisions of the wanted period.
  const Revisions& wanted() const { return wanted_; }
  // All revisions that the log has, in ascending parts that can be read on their own.
  const std::vector<Revisions>& parts() const { return parts_; }
  std::int64_t LastRevision() const { return parts_.empty() ? 0 : parts_.back().last; }
  // The parts that overlap the wanted period, clipped to it.
  std::vector<Revisions> WantedParts() const;

  // Visits the changes of these keys in a part, or in a piece of a part. If the part is damaged,
  // sets damage() and succeeds, so that the other parts are still shown.
  virtual Status Visit(Revisions part, const KeyTest& keys, const ChangeVisitor& visitor) = 0;
  // Like Visit, but reports per-key counts, which an index can supply. A key can be reported more
  // than once.
  virtual Status Count(Revisions part, const KeyTest& keys, const CountVisitor& visitor);

  // Returns the newest revision up to this one at which the log knows all keys, or 0.
  virtual std::int64_t BaseBefore(std::int64_t revision) = 0;
  // Visits the records of these keys at a revision returned by BaseBefore, oldest first.
  virtual Status VisitBase(std::int64_t base, const KeyTest& keys,
                           const ChangeVisitor& visitor) = 0;
  // The backup that VisitBase has verified last, if it can be the Request::known_base of the state
  // at this revision; otherwise null.
  virtual std::shared_ptr<const archive::Base> VerifiedBaseOf(std::int64_t /*revision*/) {
    return nullptr;
  }

  // Limitations of the log, such as gaps, that must be shown to the user.
  const std::vector<std::string>& notes() const { return notes_; }
  const Status& damage() const { return damage_; }

 protected:
  Revisions wanted_;
  std::vector<Revisions> parts_;
  std::vector<std::string> notes_;
  Status damage_;
  std::optional<recovery_point::Timeline> timeline_;
  bool is_latest_timeline_ = true;
  bool lacks_changes_ = false;
};

// When to also read the destinations, if the request does not specify one.
enum class UseOffsite { kIfIncomplete, kIfNoLocalArchive };

// "latest" means the archive, or the newest backup if there is no archive. The request's target is
// ignored. `request` and `env` must outlive the log. Returns the errors of recovery_point::Open.
Result<std::unique_ptr<ChangeLog>> OpenChangeLog(const recovery_point::Request& request,
                                                 const Period& period, const Env& env,
                                                 UseOffsite use = UseOffsite::kIfIncomplete);

// The two implementations. OpenArchiveLog returns null if there is no archive.
Result<std::unique_ptr<ChangeLog>> OpenArchiveLog(const recovery_point::Request& request,
                                                  const Period& period, const Env& env);
Result<std::unique_ptr<ChangeLog>> OpenSnapshotLog(recovery_point::Request request,
                                                   const Period& period, const Env& env);

// Visits the records of a snapshot in these revisions.
Status VisitRecords(const mvcc::KeySpace& snapshot, Revisions revisions, const KeyTest& keys,
                    const ChangeVisitor& visitor, const std::stop_token& stop);

}  // namespace warden::history
