// When a cluster was at which revision, and which backups have a revision. A snapshot has no times,
// so all of them come from what the catalogue has written down: manifests and revision marks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/catalogue.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::backup {

// The revision was the newest of a member at some moment between the two times. So it existed at
// `to`, and what was written by `from` is not newer.
struct Sighting {
  WallTime from = WallTime::min();  // min(): unknown
  WallTime to = WallTime::max();    // max(): unknown
  std::int64_t revision = 0;
  friend bool operator==(const Sighting&, const Sighting&) = default;
};

// A backup that can be restored, and what it can bring back.
struct RevisionHolder {
  std::string id;
  WallTime created{};
  std::int64_t oldest = 0;
  std::int64_t newest = 0;
};

struct TimeRange {
  WallTime first{};
  WallTime last{};
  friend bool operator==(const TimeRange&, const TimeRange&) = default;
};

// The newest revision of that time was one of these, or one between them.
struct StateAt {
  Sighting before;
  Sighting after;
};

class Timeline {
 public:
  Timeline() = default;
  explicit Timeline(std::vector<Sighting> sightings, std::vector<RevisionHolder> holders = {})
      : sightings_(std::move(sightings)), holders_(std::move(holders)) {}
  // Of one cluster of the catalogue; others have revisions of their own. Marks that cannot be read
  // are left out. Fails if the directory cannot be read.
  static Result<Timeline> Load(Files& files, const Files::Path& directory, std::uint64_t cluster_id,
                               WallTime now);

  void Add(const Sighting& sighting) { sightings_.push_back(sighting); }
  // nullopt if nothing is known of before, or of after. The revisions of a cluster only rise: a
  // sighting that a later one contradicts is of a time before a restore, or by a wrong clock.
  std::optional<StateAt> At(WallTime time) const;
  // The times at which the cluster was surely at one of these revisions; nullopt: none is known.
  std::optional<TimeRange> TimesOf(std::int64_t oldest, std::int64_t newest) const;
  // The id of a backup that has the revision, taken soon after it; empty if there is none.
  std::string BackupWith(std::int64_t revision) const;

 private:
  // The sightings that no later one contradicts.
  std::vector<Sighting> Certain() const;

  std::vector<Sighting> sightings_;
  std::vector<RevisionHolder> holders_;  // the oldest backup first
};

// Pure; for Load.
Timeline TimelineOf(const std::vector<Brief>& backups, const std::vector<RevisionMark>& marks,
                    std::uint64_t cluster_id, WallTime now);

// A mark has the time at which the members were asked. Scrapes do not wait longer for the answers,
// unless `scrape.timeout` is set to more than Prometheus would wait.
inline constexpr Seconds kMarkDoubt{60};

}  // namespace warden::backup
