#include "exporter/recovery_point/timelines.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "exporter/archive/moment_text.h"
#include "exporter/backup/loss_record.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/offsite/succession.h"
#include "exporter/recovery_point/archived.h"

namespace warden::recovery_point {
namespace {

// A chain's record lags behind its segments, so the last revision can be newer than `covered`.
WallTime FindEndTime(const archive::ArchiveReader& reader, const archive::Era& era,
                     const archive::EraEnd& end) {
  WallTime time = end.time;
  for (const archive::Chain& chain : reader.listing().chains) {
    if (reader.eras().Of(chain) != era || chain.covered_revision >= end.revision) continue;
    for (const archive::SegmentFile& file : reader.listing().SegmentsOf(chain)) {
      if (file.last != end.revision) continue;
      const auto segment = reader.Read(file).IgnoreError("the record's time is a lower bound");
      if (!segment) continue;
      segment->ForEach([&](const archive::ArchivedRevision& each) {
        if (each.revision == end.revision) time = std::max(time, each.time);
        return each.revision < end.revision;
      });
    }
  }
  return time;
}

void AddArchive(std::shared_ptr<const archive::ArchiveReader> reader, ListedTimeline& timeline) {
  bool has_chain = false;
  for (const archive::Chain& chain : reader->listing().chains) {
    if (reader->eras().Of(chain) != timeline.era) continue;
    has_chain = true;
    timeline.began = std::min(timeline.began, chain.begun());
    timeline.first_revision = std::min(timeline.first_revision, chain.lowest_base());
  }
  if (!has_chain) return;
  const archive::EraEnd end = archive::FindEraEnd(*reader, timeline.era);
  timeline.has_archive = end.revision > timeline.last_revision;
  timeline.restorable_revision =
      archive::History(*reader, timeline.era).Reach(timeline.last_revision);
  if (end.revision >= timeline.last_revision) {
    timeline.last_revision = end.revision;
    timeline.time = std::max(timeline.time, FindEndTime(*reader, timeline.era, end));
  }
  timeline.reader = std::move(reader);
}

ListedTimeline TimelineOfBackup(backup::Manifest backup, const ArchivedStates& states) {
  ListedTimeline timeline;
  timeline.destination = states.destination();
  timeline.cluster_id = backup.cluster_id;
  timeline.backup_id = backup.id;
  timeline.backup_time = backup.created;
  timeline.host = ToSingleLine(backup.host, 64);
  timeline.last_revision = backup.revision.value_or(backup.revision_before);
  timeline.first_revision = timeline.restorable_revision = timeline.last_revision;
  timeline.began = timeline.time = backup.data_time();
  const offsite::ClusterIds later = offsite::ListLaterIds(states.records(), backup.cluster_id);
  timeline.successors.assign(later.begin(), later.end());
  timeline.backup = std::move(backup);
  return timeline;
}

// Returns the backups that stand for a timeline, starting with the one that is trusted to be the
// newest. An assembled backup repeats the archive, so it counts only if there is nothing else.
std::vector<const backup::Brief*> OrderBases(const std::vector<backup::Brief>& backups,
                                             WallTime now) {
  const backup::Brief* latest = archive::FindLatestBase(backups, now);
  std::vector<const backup::Brief*> bases;
  if (latest != nullptr) bases.push_back(latest);
  for (const backup::Brief& each : backups) {
    const bool counts = latest == nullptr ? each.verified() : archive::IsOriginalBackup(each);
    if (counts && &each != latest) bases.push_back(&each);
  }
  return bases;
}

// Adds the timelines of the line that `states` has selected.
Status AddTimelinesOfLine(ArchivedStates& states, const Transitions& transitions, WallTime now,
                          std::vector<ListedTimeline>& timelines) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* backups, states.Backups());
  const auto reader = std::make_shared<const archive::ArchiveReader>(states.reader());
  std::map<archive::Era, std::size_t> oldest;  // each era's oldest timeline so far
  std::set<archive::Era> archived;             // the eras whose chains a timeline has taken
  for (const backup::Brief* base : OrderBases(*backups, now)) {
    const archive::Era era = reader->EraOf(*base);
    ListedTimeline* newer = oldest.contains(era) ? &timelines[oldest[era]] : nullptr;
    // Without an archive, only the revisions or a recorded loss show a rollback.
    const bool is_before_loss = newer != nullptr && transitions.IsAfterLoss(*newer) &&
                                base->cluster_id == transitions.loss.value().before.cluster_id &&
                                base->started < transitions.loss.value().before.at;
    if (newer != nullptr && base->revision <= newer->last_revision && !is_before_loss) {
      newer->backups.insert(base->id);
      newer->began = std::min(newer->began, base->data_time());
      newer->first_revision = std::min(newer->first_revision, base->revision.value_or(0));
      continue;
    }
    WARDEN_ASSIGN_OR_RETURN(backup::Manifest manifest, states.LoadManifest(*base));
    ListedTimeline timeline = TimelineOfBackup(std::move(manifest), states);
    timeline.era = era;
    timeline.backups = {base->id};
    timeline.is_off_archive =
        archived.contains(era) ||
        (newer == nullptr && archive::IsBehindArchive(*reader, timeline.backup, now));
    const bool may_lag = newer != nullptr && !is_before_loss && !newer->backup.stored &&
                         !archive::IsKnownCurrent(newer->backup);
    timeline.is_tentative = may_lag || (base->IsFromFuture(now) && !oldest.empty());
    if (!timeline.is_off_archive) {
      archived.insert(era);
      AddArchive(reader, timeline);
    }
    timeline.is_given_up = transitions.settled && timeline.time <= *transitions.settled;
    if (!timeline.is_tentative || !base->IsFromFuture(now)) oldest[era] = timelines.size();
    timelines.push_back(std::move(timeline));
  }
  return {};
}

bool StartedAfter(const Timeline& earlier, const Timeline& later) {
  return earlier.time <= later.began + archive::kOverlapMin;
}

bool StartedBeside(const Timeline& original, const Timeline& other) {
  return mvcc::RanDuring({original.began, original.time}, {other.began, other.began},
                         archive::kOverlapMin);
}

}  // namespace

std::string Timeline::Name() const {
  return (has_archive ? "the archive" : "backup " + backup_id) +
         (destination.empty() ? "" : " at " + destination);
}

void Timeline::ListFields(RecordFields& fields) {
  fields("destination", destination);
  fields("cluster_id", HexId{cluster_id});
  fields("backup_id", backup_id);
  fields("backup_time", backup_time);
  fields("host", host);
  fields("first_revision", first_revision);
  fields("last_revision", last_revision);
  fields("began", began);
  fields("time", time);
  fields("restorable_revision", restorable_revision);
  fields("has_archive", has_archive);
  fields("is_off_archive", is_off_archive);
  fields("has_newest_backup", has_newest_backup);
  fields("is_tentative", is_tentative);
  fields("is_given_up", is_given_up);
  fields("successors", successors);
}

Transitions Transitions::Load(Files& files, const Files::Path& backup_dir) {
  constexpr const char* kIfUnread = "the user then has to choose a timeline";
  const backup::LossRecord record = backup::LoadLossRecord(files, backup_dir)
                                        .IgnoreError(kIfUnread)
                                        .value_or(backup::LossRecord());
  return {.lineage = backup::Lineage::Load(files, backup_dir)
                         .IgnoreError(kIfUnread)
                         .value_or(backup::Lineage()),
          .loss = record.loss,
          .settled = record.settled};
}

bool Transitions::IsAfterLoss(const Timeline& timeline) const {
  if (!loss || timeline.backup_time < loss->found.at) return false;
  // A restore repairs the loss, although the record stays until the daemon has seen its cluster.
  return std::ranges::none_of(lineage.restores(), [&](const backup::RestoredCluster& restore) {
    return restore.cluster_id == timeline.cluster_id && restore.at > loss->found.at;
  });
}

Result<std::vector<ListedTimeline>> ListTimelines(ArchivedStates& states,
                                                  const Transitions& transitions, WallTime now) {
  std::vector<ListedTimeline> timelines;
  // Ends with the first line, which is the default.
  for (std::size_t line = states.branches().size() + 1; line-- > 0;) {
    states.SelectLine(line);
    WARDEN_RETURN_IF_ERROR(AddTimelinesOfLine(states, transitions, now, timelines));
  }
  std::ranges::stable_sort(timelines, std::greater(), [&](const Timeline& each) {
    return std::tuple(each.backup_time <= now + backup::kClockSkewMax, each.backup_time);
  });
  if (!timelines.empty()) timelines.front().has_newest_backup = true;
  return timelines;
}

bool IsReplacedByRestore(const Timeline& earlier, const Timeline& later,
                         const Transitions& transitions) {
  // A restored cluster that starts empty gets its original ID back, which looks like an undo.
  const auto& loss = transitions.loss;
  const bool is_lost = loss && loss->before.cluster_id == earlier.cluster_id &&
                       loss->found.cluster_id == later.cluster_id;
  // A rehearsal is recorded like any other restore, but the original keeps running.
  if (later.cluster_id == earlier.cluster_id || is_lost || !StartedAfter(earlier, later)) {
    return false;
  }
  return transitions.lineage.AreRelated(later.cluster_id, earlier.cluster_id) ||
         std::ranges::count(earlier.successors, later.cluster_id) > 0;
}

bool IsSuperseded(const Timeline& earlier, const Timeline& later, const Transitions& transitions,
                  WallTime now) {
  if (!later.has_writes()) return false;
  if (IsReplacedByRestore(earlier, later, transitions)) return true;
  // Without an archive, the cluster that an undo brings back seems to have run all along.
  const bool is_undone = earlier.cluster_id != later.cluster_id &&
                         transitions.lineage.AreRelated(earlier.cluster_id, later.cluster_id) &&
                         !StartedBeside(earlier, later);
  if (earlier.is_given_up && !later.is_given_up && (StartedAfter(earlier, later) || is_undone)) {
    return true;
  }
  if (transitions.IsAfterLoss(later) && !transitions.IsAfterLoss(earlier)) return false;
  const Seconds age_max = StartedBeside(earlier, later) ? kOriginalAgeMax : Seconds(kRivalAgeMax);
  return std::min(later.time, now) - earlier.time > age_max;
}

std::string SelectingFlags(const Timeline& timeline, const ChoiceSyntax& syntax) {
  std::string flags = syntax.source_flag.empty() ? "" : syntax.source_flag + " ";
  flags += timeline.backup_id;
  if (!syntax.target.empty()) {
    flags += " " + syntax.target;
  } else if (timeline.has_archive) {
    flags += " --at-revision " + std::to_string(timeline.restorable_revision);
  }
  if (timeline.destination.empty() || syntax.has_destination) return flags;
  return flags + " --destination " + ShellWord(timeline.destination);
}

std::string DescribeChoice(const Timeline& timeline, const ChoiceSyntax& syntax, WallTime now) {
  const std::string end = timeline.restorable_revision < timeline.last_revision
                              ? "followed by a gap"
                              : "last changed " + Relative(std::min(timeline.time, now), now);
  return fmt::format("`{}` ({}{} {} revision {}, {})", SelectingFlags(timeline, syntax),
                     timeline.Name(), timeline.host.empty() ? "" : " from host " + timeline.host,
                     syntax.target.empty() ? "has" : "ends at", timeline.restorable_revision, end);
}

Status AskForChoice(const std::string& conflict, const std::vector<std::string>& choices) {
  return {Code::kFailedPrecondition, "cannot tell which data is current: " + conflict,
          "choose a recovery source: " + Join(choices, " or "), kTimelineInDoubt};
}

}  // namespace warden::recovery_point
