// Reads the files of the archive in the backup directory, so that its coverage rests on files that
// were checked: every segment, and the backup with which each range begins.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/coverage.h"
#include "exporter/archive/merge.h"
#include "exporter/archive/standing.h"

namespace warden::archive {

struct Inspection {
  Coverage coverage;
  std::vector<backup::Manifest> intact_backups;  // all except those that were found damaged
  std::vector<std::string> damaged_backups;      // one line each
  std::size_t checked = 0;                       // segments
  std::size_t unchecked = 0;
};

// Remembers what it has checked, and checks each file again after six hours. For one thread.
class Inspector {
 public:
  // `files` and `clock` outlive it.
  Inspector(Files& files, const Clock& clock, Files::Path catalogue)
      : files_(files), clock_(clock), catalogue_(std::move(catalogue)) {}

  // Reads the segments that are due, the newest first, until the deadline.
  Inspection Inspect(const ArchiveReader& archive, const std::vector<backup::Manifest>& backups,
                     const DigestKeys& keys, const Deadline& deadline);
  // Checks the backup now, and returns whether it is intact.
  bool CheckBackup(const backup::Manifest& backup, const DigestKeys& keys,
                   const std::stop_token& stop);
  // Counts the segment as good, because the caller has just read it.
  void NoteGood(const SegmentFile& file, const SegmentFacts& facts);
  std::optional<SegmentFacts> FactsOf(const SegmentFile& file) const;
  // Makes the segments with these revisions due.
  void Distrust(const ArchiveListing& listing, std::int64_t after, std::int64_t last);

 private:
  struct Check {
    SteadyTime due{};
    std::string fault;                       // empty: the file was good
    std::optional<SegmentFacts> facts = {};  // of a good segment
  };

  bool IsDue(const std::string& name) const;
  void Remember(const std::string& name, const Status& result);
  Condition ConditionOf(const SegmentFile& file) const;

  Files& files_;
  const Clock& clock_;
  const Files::Path catalogue_;
  std::map<std::string, Check> checks_;  // by the name of the segment, or the id of the backup
  DigestKeys keys_;                      // with which the checks were made
};

// The archive for the status page and the metrics. Pure.
Kept Summarize(const ArchiveListing& listing, const Inspection& inspection);

}  // namespace warden::archive
