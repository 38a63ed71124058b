#include "exporter/archive/shared.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/loss_record.h"
#include "exporter/offsite/sharing.h"

namespace warden::archive {
namespace {

// The record of an idle chain is uploaded only this often.
constexpr Seconds kRecordLagMax{300};

// `later` does not start before `range`. Times alone could also overlap because of a wrong clock.
bool RangesOverlap(const Range& range, const Range& later) {
  return range.has_times && later.has_times && range.era == later.era && later.from <= range.to &&
         later.first_revision <= range.last_revision && range.first_revision <= later.last_revision;
}

bool IsWithinTimedRange(const Range& range, const std::vector<Range>& ranges) {
  return std::ranges::any_of(ranges, [&](const Range& other) {
    return other.has_times && other.era == range.era &&
           other.first_revision <= range.first_revision &&
           range.last_revision <= other.last_revision;
  });
}

// Whether another host is still recording what the last chain lacks.
bool IsLastChainCovered(const ArchiveListing& listing, const std::vector<Range>& ranges) {
  return std::ranges::any_of(ranges, [&](const Range& range) {
    const Chain& last = listing.chains.back();
    const Chain& chain = *listing.Find(range.chain);
    return &chain != &last && chain.is_open() && range.period_from && !last.is_abandoned &&
           chain.cluster_id == last.cluster_id && chain.id != last.follows &&
           range.to > last.begun() && range.to + kRecordLagMax >= last.covered;
  });
}

}  // namespace

bool JoinConcurrentRanges(const ArchiveListing& listing, Coverage& coverage) {
  if (IsLastChainCovered(listing, coverage.ranges)) coverage.end_reason.clear();
  std::vector<Range> sorted = coverage.ranges;
  std::ranges::stable_sort(sorted, {}, &Range::from);
  std::vector<Range> joined;
  for (const Range& range : sorted) {
    const auto earlier =
        std::ranges::find_if(joined, [&](const Range& each) { return RangesOverlap(each, range); });
    if (earlier == joined.end()) {
      joined.push_back(range);
      continue;
    }
    if (range.first_revision < earlier->first_revision) {
      earlier->first_revision = range.first_revision;
      earlier->base = range.base;
    }
    earlier->last_revision = std::max(earlier->last_revision, range.last_revision);
    earlier->to = std::max(earlier->to, range.to);
  }
  // One host's ranges stay in the order of their revisions, even if its clock went back.
  if (joined.size() == sorted.size()) return false;

  coverage.ranges.clear();
  for (const Range& range : joined) {
    if (!range.has_times && IsWithinTimedRange(range, joined)) continue;
    Range& added = coverage.ranges.emplace_back(range);
    if (added.gap.empty()) added.gap = "no host's archive covers this period";
  }
  coverage.ranges.front().gap.clear();
  return true;
}

void DropCoveredGaps(const Coverage& shared, Coverage& local) {
  if (!local.holes.empty()) return;  // damage on this host needs a repair in any case
  const Range* previous = nullptr;
  for (Range& range : local.ranges) {
    if (range.chain.empty()) continue;
    const auto spans_gap = [&](const Range& other) {
      return other.has_times && other.era.cluster_id == range.era.cluster_id &&
             other.from <= previous->to && range.from <= other.to;
    };
    if (previous != nullptr && previous->era == range.era && previous->to <= range.from &&
        std::ranges::any_of(shared.ranges, spans_gap)) {
      range.gap.clear();
    }
    previous = &range;
  }
}

std::vector<SharedWindow> FindSharedWindows(const ArchiveReader& archive,
                                            const std::vector<backup::Brief>& copies) {
  const ArchiveListing& listing = archive.listing();
  if (std::ranges::none_of(listing.chains, &Chain::is_fetched)) return {};
  Coverage coverage = FindCoverage(archive, copies);
  std::erase_if(coverage.ranges, [&](const Range& range) {
    return !range.has_times || !archive.IsAdmitted(*listing.Find(range.chain));
  });
  if (!JoinConcurrentRanges(listing, coverage)) return {};
  std::vector<SharedWindow> windows;
  windows.reserve(coverage.ranges.size());
  for (const Range& range : coverage.ranges) windows.push_back({range.from, range.to});
  return windows;
}

std::vector<SharedWindow> JoinWindows(std::vector<SharedWindow> windows) {
  std::ranges::sort(windows, {}, &SharedWindow::from);
  std::vector<SharedWindow> joined;
  for (const SharedWindow& window : windows) {
    if (joined.empty() || joined.back().to < window.from) joined.push_back(window);
    joined.back().to = std::max(joined.back().to, window.to);
  }
  return joined;
}

Result<offsite::Names> ListAbandonedFiles(Files& files, const Files::Path& backup_dir,
                                          const CopiedArchive& state, const RemoteArchive& remote) {
  offsite::Names names;
  if (!offsite::IsClusterWide(remote.destination())) return names;
  WARDEN_ASSIGN_OR_RETURN(const auto hosts,
                          offsite::HostTable::Load(files, backup_dir, remote.destination().name));
  if (!hosts.archive_cutoff || !backup::CheckRetentionMayDelete(files, backup_dir).ok()) {
    return names;
  }
  for (const Chain& chain : remote.listing().chains) {
    const bool has_host = state.until.contains(chain.id) ||
                          hosts.own.record.chains.contains(chain.id) ||
                          hosts.FindOther(&offsite::HostRecord::chains, chain.id) != nullptr;
    const bool is_old = std::max(chain.covered, chain.id_time()) < *hosts.archive_cutoff;
    if (has_host || !is_old || !remote.AuthenticateChain(chain.id).ok()) continue;
    const std::span<const SegmentFile> segments = remote.listing().SegmentsOf(chain);
    for (const SegmentFile& segment : segments) names.push_back(segment.name);
    // The records are deleted by a later check, because segments without a record would never be
    // deleted.
    if (segments.empty())
      std::ranges::copy(remote.ListRecords(chain.id), std::back_inserter(names));
  }
  return names;
}

}  // namespace warden::archive
