// Presents members, backups and archives in one form, so that their data can be compared. This is
// the common input of decide.h and guard.h, so it must not prefer any copy. Does no I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/mvcc/compare.h"
#include "exporter/recover/cluster_survey.h"

namespace warden::recover {

// One copy of the keyspace: a member's data or a BackupState.
struct DataCopy {
  std::string name;                        // "etcd-2", "the archive at offsite"
  std::string selecting_flags = {};        // empty if this copy cannot be restored
  std::optional<std::size_t> member = {};  // index into ClusterSurvey::members
  std::optional<std::size_t> state = {};   // index into ClusterSurvey::states
  mvcc::HistorySummary history = {};
  Members members = {};
  std::optional<WallTime> changed = {};  // no write in the copy is newer than this
  bool works = false;                    // the copy belongs to a working member
  bool is_outvoted = false;  // it applied the cluster's log, but its hash differs from the majority

  // For example, "revision 46, last changed 3 min ago".
  std::string DescribeState(const ClusterSurvey& survey) const;
};

// Lists every member whose database or WAL is readable, including learners and removed members,
// followed by the backup states.
std::vector<DataCopy> ListCopies(const ClusterSurvey& survey);

// Whether a recorded restore replaced the cluster of `earlier` with that of `later`, and the new
// cluster has since had a quorum.
bool IsSuccessor(const ClusterSurvey& survey, const DataCopy& later, const DataCopy& earlier);

// Returns the flags that select the copy, in backticks, and what they would restore.
std::string DescribeChoice(const ClusterSurvey& survey, const DataCopy& copy);

}  // namespace warden::recover
