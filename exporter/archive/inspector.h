// Verifies the local archive, so that the reported recovery windows rest on files that were
// actually read: every segment, and the base of each window.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/coverage.h"
#include "exporter/archive/merge.h"
#include "exporter/archive/scrub.h"
#include "exporter/archive/standing.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

struct Inspection {
  Coverage coverage;
  std::vector<backup::Brief> intact_backups;  // all except those that were found damaged
  std::vector<std::string> damaged_backups;   // one line each
  std::size_t checked = 0;                    // segments
  std::size_t unchecked = 0;
};

// Remembers its results, and rereads intact files within the budget of scrub.h. Not thread-safe.
class Inspector {
 public:
  // The daemon resumes its earlier scrub, and commands read everything.
  enum class Mode { kReadAll, kResume };
  // `files` and `clock` must outlive the object.
  Inspector(Files& files, const Clock& clock, Files::Path backup_dir, Mode mode = Mode::kReadAll)
      : files_(files), clock_(clock), backup_dir_(std::move(backup_dir)), mode_(mode) {}

  // Reads the segments that are due, newest first, until the deadline. Those that have never been
  // read by then are counted as unchecked.
  Inspection Inspect(const ArchiveReader& archive, const std::vector<backup::Brief>& backups,
                     const DigestKeys& keys, const Deadline& deadline);
  // Checks the backup now, and returns whether it is intact.
  bool CheckBackup(const backup::Brief& backup, const DigestKeys& keys,
                   const std::stop_token& stop);
  // Counts the segment as good, because the caller has just read it.
  void NoteGood(const SegmentFile& file, const SegmentFacts& facts);
  std::optional<SegmentFacts> FactsOf(const SegmentFile& file) const;
  // Makes the next Inspect() reread the segments with revisions in (after, last].
  void Distrust(const ArchiveListing& listing, std::int64_t after, std::int64_t last);
  void SaveScrub();

 private:
  struct Damage {
    SteadyTime due{};
    std::string error;
  };

  void Restart(const std::string& keys);
  // `name` is a segment name or a backup ID. The version is 0 if the file cannot be examined.
  DirectoryEntry StatFile(const std::string& name) const;
  bool IsDue(const std::string& name) const;
  void Remember(const std::string& name, const Status& result);
  SegmentCondition ConditionOf(const SegmentFile& file) const;

  Files& files_;
  const Clock& clock_;
  const Files::Path backup_dir_;
  const Mode mode_;
  ScrubState scrub_;           // the intact files
  std::set<std::string> due_;  // intact files that are to be read again
  std::map<std::string, Damage> damaged_;
  SteadyTime budgeted_{};
  SteadyTime saved_{};
  bool is_unsaved_ = false;
};

// Summarizes the archive for the status page and the metrics. Does no I/O.
Kept Summarize(const ArchiveListing& listing, const Inspection& inspection);

}  // namespace warden::archive
