// The files of a cluster's continuous archive, in the directory `archive` of its catalogue:
//
//   <chain>.json                       what is known of a chain
//   <chain>.<first>-<last>.seg.zst     a complete segment; revisions have 20 digits
//   <chain>.<first>.open               the segment that is being written
//   index/                             the keys and times of merged segments (index.h)
//
// Segments can overlap: a merged segment and its parts exist together for a while (merge.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/archive/chain.h"
#include "exporter/archive/segment.h"
#include "exporter/backup/catalogue.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/disk/policy.h"

namespace warden::archive {

struct SegmentFile {
  std::string name;
  std::string chain;
  std::int64_t first = 0;
  std::int64_t last = 0;  // of an open segment: the highest number, since it grows
  std::uint64_t size_bytes = 0;
  bool is_open = false;
  bool is_here = true;     // in the backup directory
  bool is_there = false;   // at the destination that is being read
  bool is_folder = false;  // it stands for the segments in a folder that was not listed (folders.h)

  // Whether this is another, complete segment that has all revisions of `part`.
  bool Covers(const SegmentFile& part) const {
    return !is_open && chain == part.chain && first <= part.first && part.last <= last &&
           name != part.name;
  }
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
  std::vector<SegmentFile> segments;  // by chain, then by first revision, the longest first

  const Chain* Find(std::string_view id) const;
  // The chains that this chain follows, the nearest first.
  std::vector<const Chain*> ListFollowed(const Chain& chain) const;
  std::span<const SegmentFile> SegmentsOf(const Chain& chain) const;
  // nullptr: the chain has no complete segment.
  const SegmentFile* NewestCompleteOf(const Chain& chain) const;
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
  // The daemon passes `disk`. Without it, the work is an operator's, and may cross the floor.
  ArchiveStore(Files& files, const Files::Path& catalogue,
               const std::optional<config::DiskConfig>& disk = {})
      : files_(&files), directory_(catalogue / backup::kArchiveName), disk_(disk) {}

  // The floor depends on the size of the database. Thread-safe.
  void NoteDatabaseSize(std::uint64_t bytes) const { *database_bytes_ = bytes; }
  // See backup::ArchiveWindow::BorrowRoom. Thread-safe.
  void BorrowRoom(std::uint64_t bytes) const { *borrowed_bytes_ = bytes; }
  // Whether the recording may write these bytes.
  Status CheckSpaceToRecord(std::uint64_t bytes) const;
  disk::Request RequestSpace(disk::Purpose purpose, std::uint64_t bytes) const;
  Status CheckSpace(disk::Purpose purpose, std::uint64_t bytes) const;

  // Nothing is there yet: an empty listing. A chain whose file makes no sense is in quarantine.
  Result<ArchiveListing> List() const;
  Result<Chain> Load(const std::string& id) const;
  Status Save(const Chain& chain) const;

  // If the file was completed or merged meanwhile, returns the segment that has its revisions now.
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
  Files::Path IndexPath(const SegmentFile& segment) const;
  Files& files() const { return *files_; }

 private:
  Files* files_;
  Files::Path directory_;
  std::optional<config::DiskConfig> disk_;
  std::shared_ptr<std::atomic_uint64_t> database_bytes_ = std::make_shared<std::atomic_uint64_t>();
  std::shared_ptr<std::atomic_uint64_t> borrowed_bytes_ = std::make_shared<std::atomic_uint64_t>();
};

}  // namespace warden::archive
