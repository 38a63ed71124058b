#include "exporter/archive/recorder.h"

#include <algorithm>
#include <span>

#include "exporter/backup/queue.h"

namespace warden::archive {
namespace {

// Written at once from this size on.
constexpr std::size_t kBufferBytes = std::size_t{256} << 10;
// Above it, all leases count as new again.
constexpr std::size_t kLeasesMax = 100'000;

struct KeyChange {
  bool is_delete = false;
  std::string record;
  friend bool operator==(const KeyChange&, const KeyChange&) = default;
};

std::vector<KeyChange> ChangesIn(std::string_view content) {
  std::vector<KeyChange> changes;
  const Status read = ForEachRecord(content, [&](const ArchivedRecord& record) {
    changes.push_back({.is_delete = record.is_delete, .record = std::string(record.record)});
  });
  return read.ok() ? changes : std::vector<KeyChange>();
}

}  // namespace

Status Recorder::Resume() {
  chain_.reset();
  file_.reset();
  pending_.clear();
  buffer_.clear();
  dirty_since_.reset();
  last_content_.clear();
  known_leases_.clear();  // the lives of some may have been in the buffer
  recorded_ = {};
  WARDEN_ASSIGN_OR_RETURN(ArchiveListing listing, store_.List());
  for (SegmentFile& segment : listing.segments) {
    if (!segment.is_open) continue;
    const Result<SegmentFile> complete = store_.Complete(segment, options_.keys());
    if (complete.ok()) {
      segment = *complete;
    } else if (complete.error().code() == Code::kDataLoss) {
      // A crash before the header was written leaves an empty file.
      WARDEN_RETURN_IF_ERROR(store_.Remove(segment));
    } else {
      return complete.error();
    }
  }
  const Chain* newest = nullptr;
  for (Chain& chain : listing.chains) {
    if (!chain.is_open() || chain.is_fetched()) continue;
    if (newest != nullptr) WARDEN_RETURN_IF_ERROR(Close(*newest, "another chain has begun"));
    newest = &chain;
  }
  return newest == nullptr ? Status() : ContinueChain(*newest, listing);
}

Status Recorder::Close(Chain chain, const std::string& reason) const {
  chain.ended = reason;
  chain.ended_at = clock_.Now();
  return store_.Save(chain);
}

Status Recorder::ContinueChain(const Chain& chain, const ArchiveListing& listing) {
  const SegmentFile* last = nullptr;
  for (const SegmentFile& segment : listing.segments) {
    if (segment.chain == chain.id && !segment.is_open) last = &segment;
  }
  // Nothing was written.
  if (last == nullptr) return store_.Remove(chain);
  const Result<Segment> segment = store_.Read(*last);
  if (segment.status().code() == Code::kDataLoss) return Close(chain, segment.error().message());
  if (!segment.ok()) return segment.error();
  segment->ForEach([&](const ArchivedRevision& revision) {
    if (revision.revision == segment->last()) last_content_ = revision.content;
    return true;
  });
  chain_ = chain;
  last_ = segment->last();
  recorded_ = {.chain = chain.id,
               .cluster_id = chain.cluster_id,
               .after = chain.after,
               .revision = last_,
               .received = last_};
  return {};
}

Result<std::int64_t> Recorder::WatchFrom(std::int64_t newest) {
  if (chain_ && last_content_.empty()) {
    WARDEN_RETURN_IF_ERROR(store_.Remove(*chain_));
    chain_.reset();
    recorded_ = {};
  }
  // No transaction has made revision 1. With the newest revision, a chain can be compared with
  // others.
  begin_at_ = newest > 1 ? newest : 0;
  return chain_ ? last_ : begin_at_;
}

Status Recorder::Begin(const etcd::WatchMessage& message) {
  const std::int64_t after = begin_at_ > 0 ? begin_at_ - 1 : message.revision;
  chain_ = Chain{.id = backup::NewId(clock_), .cluster_id = message.cluster_id, .after = after};
  last_ = after;
  last_content_.clear();
  is_resuming_ = false;
  recorded_ = {.chain = chain_->id,
               .cluster_id = chain_->cluster_id,
               .after = last_,
               .revision = last_,
               .received = last_};
  return store_.Save(*chain_);
}

Status Recorder::Accept(const etcd::WatchMessage& message) {
  if (message.is_first) {
    // What came of a revision over an earlier connection comes again.
    pending_.clear();
    late_until_ = message.revision;
    is_resuming_ = chain_ && !last_content_.empty();
    if (!chain_) WARDEN_RETURN_IF_ERROR(Begin(message));
  }
  if (!chain_) return {Code::kInternal, "events came before the answer to the watch"};
  if (message.cluster_id != chain_->cluster_id) {
    return {Code::kAborted, "the endpoint belongs to another cluster now"};
  }
  for (const etcd::KeyEvent& event : message.events) {
    if (!pending_.empty() && pending_.back().revision != event.revision) {
      WARDEN_RETURN_IF_ERROR(AppendRevision());
    }
    pending_.push_back(event);
  }
  return message.ends_a_revision && !pending_.empty() ? AppendRevision() : Status();
}

bool Recorder::IsKnown(std::string_view content) const {
  if (content == last_content_) return true;
  // Before 3.4.36 and 3.5.18, etcd leaves out the deletions at the revision of a compaction. If the
  // history is another one nevertheless, the next backup shows it.
  std::vector<KeyChange> without_deletes = ChangesIn(last_content_);
  std::erase_if(without_deletes, [](const KeyChange& change) { return change.is_delete; });
  return !without_deletes.empty() && without_deletes == ChangesIn(content);
}

Status Recorder::AppendRevision() {
  const std::int64_t revision = pending_.back().revision;
  for (const etcd::KeyEvent& event : pending_) {
    if (event.lease == 0 || !known_leases_.insert(event.lease).second) continue;
    new_leases_.push_back(event.lease);
    if (known_leases_.size() > kLeasesMax) known_leases_.clear();
  }
  std::string content = EncodeRevision(revision, std::exchange(pending_, {}));
  if (is_resuming_ && revision >= last_) {
    is_resuming_ = false;
    const std::vector<KeyChange> known = ChangesIn(last_content_);
    // For the reason above, a revision of deletions only does not come at all.
    const bool is_left_out =
        revision == last_ + 1 &&
        std::ranges::all_of(known, [](const KeyChange& change) { return change.is_delete; });
    const bool is_same = revision == last_ && IsKnown(content);
    if (!is_same && !is_left_out) {
      return {Code::kAborted, "revision " + std::to_string(last_) +
                                  " of the cluster is not what it was: the cluster was restored, "
                                  "or has lost data"};
    }
  }
  // Old versions of etcd send some revisions twice.
  if (revision <= last_) return {};
  // And they leave out deletions at the revision of a compaction: then the chain begins behind it.
  if (last_content_.empty() && revision == last_ + 2 && revision == begin_at_ + 1) {
    WARDEN_RETURN_IF_ERROR(Change([&](Chain& chain) { chain.after = begin_at_; }));
    last_ = begin_at_;
    recorded_.after = last_;
  }
  if (revision == last_ + 1) return Append(revision, std::move(content));
  return {Code::kDataLoss, "the watch went from revision " + std::to_string(last_) +
                               " to revision " + std::to_string(revision)};
}

Status Recorder::Append(std::int64_t revision, std::string content) {
  if (!file_) WARDEN_RETURN_IF_ERROR(Open(revision));
  buffer_ += EncodeFrame(clock_.Now(), content, revision <= late_until_);
  last_ = revision;
  last_content_ = std::move(content);
  recorded_.received = last_;
  if (!dirty_since_) dirty_since_ = clock_.Steady();
  return buffer_.size() < kBufferBytes ? Status() : Flush();
}

Status Recorder::NoteLease(const LeaseLife& lease) {
  if (!file_) {
    lives_.push_back(lease);
    return {};
  }
  buffer_ += EncodeLease(clock_.Now(), lease.lease, lease.seconds);
  if (!dirty_since_) dirty_since_ = clock_.Steady();
  return {};
}

Status Recorder::Open(std::int64_t first) {
  const Files::Path path = store_.OpenPath(chain_->id, first);
  WARDEN_ASSIGN_OR_RETURN(file_, store_.files().Create(path));
  WARDEN_RETURN_IF_ERROR(store_.files().SyncDirectory(store_.directory()));
  open_ = {.name = path.filename(),
           .chain = chain_->id,
           .first = first,
           .last = 0,
           .size_bytes = 0,
           .is_open = true};
  opened_ = clock_.Steady();
  buffer_ = EncodeHeader({.cluster_id = chain_->cluster_id,
                          .first = first,
                          .link = last_content_.empty() ? "" : LinkTo(last_content_)});
  for (const LeaseLife& life : std::exchange(lives_, {})) {
    buffer_ += EncodeLease(clock_.Now(), life.lease, life.seconds);
  }
  return {};
}

Status Recorder::Flush() {
  if (buffer_.empty()) return {};
  WARDEN_RETURN_IF_ERROR(file_->Append(std::as_bytes(std::span(buffer_))));
  open_.size_bytes += buffer_.size();
  buffer_.clear();
  return {};
}

Status Recorder::Sync() {
  if (!dirty_since_) return {};
  WARDEN_RETURN_IF_ERROR(Flush());
  WARDEN_RETURN_IF_ERROR(file_->Sync());
  dirty_since_.reset();
  recorded_.revision = last_;
  return {};
}

Status Recorder::Complete() {
  if (!file_) return {};
  WARDEN_RETURN_IF_ERROR(Sync());
  WARDEN_RETURN_IF_ERROR(file_->Close());
  file_.reset();
  return store_.Complete(open_, options_.keys()).status();
}

Status Recorder::Look() {
  const SteadyTime now = clock_.Steady();
  if (dirty_since_ && now - *dirty_since_ >= options_.sync_time) WARDEN_RETURN_IF_ERROR(Sync());
  const bool is_full = open_.size_bytes + buffer_.size() >= options_.segment_bytes;
  if (file_ && (is_full || now - opened_ >= options_.segment_time)) return Complete();
  return {};
}

Status Recorder::Change(const std::function<void(Chain&)>& change) {
  if (!chain_) return {};
  change(*chain_);
  return store_.Save(*chain_);
}

Status Recorder::End(const std::string& reason, bool is_quarantined) {
  if (!chain_) return {};
  WARDEN_RETURN_IF_ERROR(Complete());
  WARDEN_RETURN_IF_ERROR(Change([&](Chain& chain) {
    chain.ended = reason;
    chain.ended_at = clock_.Now();
    if (is_quarantined) chain.quarantined = reason;
  }));
  chain_.reset();
  recorded_ = {};
  return {};
}

}  // namespace warden::archive
