// Computes the recovery windows of an archive, and its holes. The status page, the metrics,
// `doctor`, `backup ranges` and restore errors all use this result.
//
// For example, a chain has bases at revisions 100 and 300, and segments up to 400. If the segment
// 201-250 is lost, that is a hole, and the windows are 100-200 and 300-400. Revisions 251-299 exist
// but cannot be restored, because no base leads to them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "exporter/archive/reader.h"
#include "exporter/backup/brief.h"
#include "exporter/backup/summary.h"

namespace warden::archive {

// A recovery window. Every revision and time within its inclusive bounds can be restored.
struct Range {
  std::string chain;
  Era era;
  std::string base;  // the earliest backup from which the whole window can be replayed
  std::int64_t first_revision = 0;
  std::int64_t last_revision = 0;
  WallTime from{};
  WallTime to{};
  bool has_times = true;  // if false, restore by revision only; both times are the base's
  std::string gap = {};   // why this range does not continue the previous range
  // If the window ends in its chain's newest period, the start of that period.
  std::optional<WallTime> period_from = {};
  WallTime limit = WallTime::max();  // `to` cannot grow beyond this time
};

struct Coverage {
  std::vector<Range> ranges;  // in the order of the chains and their revisions
  std::vector<Hole> holes;
  std::string end_reason = {};  // why nothing follows the last window; empty if it may still grow
};

enum class SegmentCondition { kGood, kDamaged, kUnchecked };
using ConditionLookup = std::function<SegmentCondition(const SegmentFile&)>;

// An unchecked segment neither extends a window nor counts as a hole. Without `conditions`, every
// listed segment is assumed to be good.
Coverage FindCoverage(const ArchiveReader& archive, const std::vector<backup::Brief>& backups,
                      const ConditionLookup& conditions = nullptr);

// Returns the holes in the revisions (after, last]. `files` are the chain's segments, in order.
std::vector<Hole> FindHoles(const std::string& chain, std::span<const SegmentFile> files,
                            std::int64_t after, std::int64_t last,
                            const ConditionLookup& conditions);

// Returns the last hole that may hide revisions of this era after `revision`, if there is one.
std::optional<Hole> FindHoleAfter(const ArchiveReader& archive, const Era& era,
                                  std::int64_t revision);

// Whether the two periods overlap because the clock was set back.
bool HaveAmbiguousTimes(const Chain& chain, const Period& period, const Chain& other_chain,
                        const Period& other);

// Returns the backups that matter to the archive: those within its revisions, pinned ones, and the
// newest. Copying those of a whole year would use too much memory.
std::vector<backup::Brief> SelectRelevant(const ArchiveReader& archive,
                                          const backup::Summary& summary);

}  // namespace warden::archive
