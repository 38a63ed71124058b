// Lists the timelines in a backup directory or at a destination, and decides which of them can be
// the current one.
//
// A timeline is one history of the cluster. A restore, a rollback or a clone starts another, which
// reuses revisions and can overlap it in time. Every backup belongs to one timeline, so a backup ID
// identifies a timeline where a revision or a time cannot.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/archive/reader.h"
#include "exporter/backup/lineage.h"
#include "exporter/base/record.h"
#include "exporter/diagnosis/data_loss.h"

namespace warden::recovery_point {

class ArchivedStates;

// Once another timeline has continued for this long, leaving a timeline was no accident.
inline constexpr std::chrono::hours kRivalAgeMax{24};
// The same if the other timeline started beside it, as a clone or a rehearsal does. Production may
// be lost while these keep running, so outliving it proves much less.
inline constexpr std::chrono::days kOriginalAgeMax{7};

struct Timeline {
  std::string destination = {};  // where it was listed; empty: the backup directory
  std::uint64_t cluster_id = 0;
  std::string backup_id = {};  // its newest backup
  WallTime backup_time{};      // when that backup was complete
  std::string host = {};       // that took the backup; empty if an earlier version did

  // What was recorded, from the first backup or archived change to the last.
  std::int64_t first_revision = 0;
  std::int64_t last_revision = 0;
  WallTime began{};
  WallTime time{};  // when the cluster was last known to be at `last_revision`
  // Lower than `last_revision` if a part of the archive is missing or quarantined.
  std::int64_t restorable_revision = 0;

  bool has_archive = false;  // the archive has revisions after the newest backup
  // The cluster was rolled back without the archive noticing, so no change follows the backup.
  bool is_off_archive = false;
  bool has_newest_backup = false;  // of all timelines in its place
  // A wrong clock or a lagging member can also explain the backup that sets this timeline apart.
  bool is_tentative = false;
  bool is_given_up = false;  // it had ended when a restore or `backup adopt` settled the data
  std::vector<std::uint64_t> successors = {};  // the later cluster IDs that the destination knows

  // Every cluster is empty at revision 1.
  bool has_writes() const { return last_revision > 1; }
  // "the archive at offsite", or "backup ID".
  std::string Name() const;
  void ListFields(RecordFields& fields);
};

// A timeline, with the means to read it. Valid while the ArchivedStates that listed it is.
struct ListedTimeline : Timeline {
  backup::Manifest backup = {};        // the newest
  std::set<std::string> backups = {};  // the IDs of all
  // Null if no chain belongs to the timeline.
  std::shared_ptr<const archive::ArchiveReader> reader = {};
  archive::Era era = {};
};

// What a backup directory has recorded about changes of the timeline.
struct Transitions {
  backup::Lineage lineage = {};
  std::optional<diagnosis::DataLoss> loss = {};  // while it is unresolved
  std::optional<WallTime> settled = {};          // see backup::LossRecord

  // An unreadable record counts as empty, so that it rules out no timeline.
  static Transitions Load(Files& files, const Files::Path& backup_dir);
  bool IsAfterLoss(const Timeline& timeline) const;
};

// Returns the timelines that have a verified backup, the one with the newest backup first.
Result<std::vector<ListedTimeline>> ListTimelines(ArchivedStates& states,
                                                  const Transitions& transitions, WallTime now);

// Whether a recorded restore, or its undo, led from one timeline to the other.
bool IsReplacedByRestore(const Timeline& earlier, const Timeline& later,
                         const Transitions& transitions);
// Whether `earlier` cannot be the current timeline, because of one with a newer backup.
bool IsSuperseded(const Timeline& earlier, const Timeline& later, const Transitions& transitions,
                  WallTime now);

// How a command spells a source.
struct ChoiceSyntax {
  std::string source_flag = "--from";  // empty if the source is a positional argument
  bool has_destination = false;        // the command line has one, and rejects a second
  std::string target = {};             // the user's --at-time or --at-revision; empty: the end
};
// "--from ID --at-revision 187 --destination offsite"
std::string SelectingFlags(const Timeline& timeline, const ChoiceSyntax& syntax);
// The flags in backticks, and a description of the timeline's end.
std::string DescribeChoice(const Timeline& timeline, const ChoiceSyntax& syntax, WallTime now);
// The error of every command that will not guess. It has this reason.
inline constexpr ErrorReason kTimelineInDoubt{"timeline_in_doubt"};
Status AskForChoice(const std::string& conflict, const std::vector<std::string>& choices);

}  // namespace warden::recovery_point
