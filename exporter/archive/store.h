// The files of a cluster's continuous archive, in the directory `archive` of its catalogue:
//
//   <chain>.json                       what is known of a chain
//   <chain>.<first>-<last>.seg.zst     a complete segment; revisions have 20 digits
//   <chain>.<first>.open               the segment that is being written
//
// A chain has consecutive revisions of one history. It ends when a revision is missing, or when the
// cluster has another history; the next chain then begins with a new backup.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/archive/periods.h"
#include "exporter/archive/segment.h"
#include "exporter/backup/catalogue.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"

namespace warden::archive {

struct Chain {
  std::string id;  // of the same form as a backup's, so the newest comes last
  std::uint64_t cluster_id = 0;
  std::int64_t after = 0;  // the revision before the first one of the chain
  std::string ended;       // why no revision follows; empty: the chain goes on
  WallTime ended_at{};
  // Why the revisions after `proven` must not be restored; empty: they may be.
  std::string quarantined;
  std::int64_t proven = 0;  // up to this revision, a backup has the same records; 0: nothing is
  std::string proven_by;    // the id of that backup
  // At this time, the newest revision of the cluster was this one or an earlier one.
  WallTime covered{};
  std::int64_t covered_revision = 0;
  std::string fetched_from = {};  // the destination that it came from; empty: written here
  std::vector<Period> periods = {};  // the oldest first; the last one ends at `covered`
  bool is_abandoned = false;         // it has ended because the cluster has another history
  std::int64_t quota_bytes = 0;      // of the cluster; 0: unknown

  // The first revision is older than the chain. If it is that of a compaction, old versions of etcd
  // leave out its deletions. So it only links the chain to a backup, and is never replayed.
  bool begins_with_link = false;

  std::int64_t lowest_base() const { return begins_with_link ? after + 1 : after; }
  // The file of the chain is missing or damaged in the backup directory.
  bool is_unreadable() const { return cluster_id == 0 && !is_fetched(); }
  bool is_open() const { return ended.empty(); }
  bool is_fetched() const { return !fetched_from.empty(); }
  // The highest revision that may be restored.
  std::int64_t usable_until() const {
    return quarantined.empty() ? std::numeric_limits<std::int64_t>::max() : proven;
  }
  WallTime id_time() const;
  // When the chain began. If the clock was set back since, the time is corrected by as much.
  WallTime begun() const;
  // Every later revision must be in a segment. The first revision of a chain mostly existed before
  // the chain, and a compaction may have removed it.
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
  }
};

// Reads the record of a chain, and adds what the records of earlier versions lack.
Result<Chain> ReadChain(const std::string& id, const ParsedJson& record);
// Stands for a chain whose record cannot be read.
Chain UnreadableChain(const std::string& id, const std::string& cause);
// The only period of a chain whose record has no periods.
Period AssumePeriod(const Chain& chain);

struct SegmentFile {
  std::string name;
  std::string chain;
  std::int64_t first = 0;
  std::int64_t last = 0;  // of an open segment: the highest number, since it grows
  std::uint64_t size_bytes = 0;
  bool is_open = false;
  bool is_here = true;    // in the backup directory
  bool is_there = false;  // at the destination that is being read
};

// Revisions that a chain once had, and that no good file has now.
struct Hole {
  std::string chain;
  std::int64_t first = 0;
  std::int64_t last = 0;

  std::string Describe() const;
};

struct ArchiveListing {
  std::vector<Chain> chains;          // the oldest first
  std::vector<SegmentFile> segments;  // by chain, then by revision

  const Chain* Find(std::string_view id) const;
  std::span<const SegmentFile> SegmentsOf(const Chain& chain) const;
  // The newest revision that the chain has, or had before a file was lost.
  std::int64_t NewestOf(const Chain& chain) const;
  void Sort();
  std::uint64_t size_bytes() const;
};

// The name of a complete segment.
std::string SegmentName(std::string_view chain, std::int64_t first, std::int64_t last);
// Files of other forms are none of the archive: kInvalidArgument.
Result<SegmentFile> ParseSegmentName(const std::string& name);

// Unpacks the file of a complete segment, and compares it with its name. Fails with kDataLoss.
Result<Segment> ParseSegmentFile(const SegmentFile& file, std::string_view bytes);

class ArchiveStore {
 public:
  // `catalogue` is the cluster's backup directory. Nothing is created here.
  ArchiveStore(Files& files, const Files::Path& catalogue)
      : files_(&files), directory_(catalogue / backup::kArchiveName) {}

  // Nothing is there yet: an empty listing. A chain whose file makes no sense is in quarantine.
  Result<ArchiveListing> List() const;
  Result<Chain> Load(const std::string& id) const;
  Status Save(const Chain& chain) const;

  // Finds an open segment also if it was completed meanwhile.
  Result<Segment> Read(const SegmentFile& file) const;
  // Makes a complete segment of an open one, durably, and removes the open one. Returns it; without
  // a revision, it is only removed.
  Result<SegmentFile> Complete(const SegmentFile& open, const DigestKeys& keys) const;

  Status Remove(const SegmentFile& segment) const;
  Status Remove(const Chain& chain) const;

  const Files::Path& directory() const { return directory_; }
  // For files on their way to or from a destination.
  Files::Path spool() const { return directory_ / backup::kSpoolName; }
  Files::Path OpenPath(std::string_view chain, std::int64_t first) const;
  Files& files() const { return *files_; }

 private:
  Files* files_;
  Files::Path directory_;
};

}  // namespace warden::archive
