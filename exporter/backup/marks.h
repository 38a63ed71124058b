// A backup's marks: its pins and its quarantine state, as shared with destinations.
//
// A pin that only the destination has may come from another host, so its absence locally does not
// mean that it was removed. Removals are therefore logged in unpinned.json, which outlives the
// backup.
#pragma once

#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/base/files.h"

namespace warden::backup {

struct Marks {
  std::vector<Hold> holds = {};
  std::string quarantined = {};  // the reason; empty if not quarantined

  // Omits what applies only to the local file: the pins that kinds.h does not share, and the
  // quarantine after a drill.
  static Marks SharedOf(const Manifest& backup);
  static Marks SharedOf(const Brief& backup);
  bool Has(const Hold& pin) const;
  bool IsPinned(WallTime now) const;
  void ListFields(RecordFields& fields);
  friend bool operator==(const Marks&, const Marks&) = default;
};

struct LocalMarks {
  std::string backup_id = {};
  Marks current = {};
  std::vector<Marks> earlier = {};  // the marks before each removal on this host

  // Returns the marks that a copy should have. `history` has every version that the destination has
  // had, so a pin that another host removed is not added again.
  Marks ApplyTo(Marks remote, const std::vector<Marks>& history) const;
  void ListFields(RecordFields& fields);
};

struct UnpinLog {
  std::vector<LocalMarks> backups = {};  // most recently changed first

  // A missing or damaged file is empty, which leaves the copies pinned.
  static Result<UnpinLog> Load(Files& files, const Files::Path& directory);
  LocalMarks Find(const std::string& backup_id) const;
  void ListFields(RecordFields& fields) { fields("backups", backups); }
};

// Call this under LockChanges, before the manifest is replaced.
Status LogMarksChange(Files& files, const Files::Path& directory, const Brief& before,
                      const Brief& after);

}  // namespace warden::backup
