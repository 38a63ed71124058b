// All backups of a cluster, wherever they are: in the backup directory, at a destination, or both.
//
// A destination is known through its local index (offsite/store.h), so building the catalog never
// waits for the network. The index can be missing or out of date, which is why a search
// (search.h) also asks the destinations themselves.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/archive/moment.h"
#include "exporter/backup/brief.h"
#include "exporter/backup/lineage.h"
#include "exporter/base/env.h"
#include "exporter/config/config.h"

namespace warden::recovery_point {

using Destinations = std::vector<const config::DestinationConfig*>;

// An offloaded backup belongs to its destinations, like any other copy. A quarantined one stays
// local, so that its copy cannot replace it.
inline bool CountsAsLocal(const backup::Brief& backup) {
  return backup.local.form != backup::LocalForm::kOffloaded || !backup.verified();
}

// Lists start with the newest. `config` and `files` must outlive it.
class BackupIndex {
 public:
  // An unreadable location counts as empty. Whoever opens a backup there gets the error.
  BackupIndex(const config::BackupConfig& config, Files& files);

  // Whether the destination may have a state or a timeline that the backup directory lacks.
  bool HasNewsAt(const config::DestinationConfig& destination) const;

  // The restorable copies of the backups that have no local file.
  std::vector<backup::Brief> ListOffsiteOnly() const;
  // Like ListOffsiteOnly, but returns states, and skips the destinations in `except`.
  std::vector<archive::KnownState> ListOffsiteStates(const std::set<std::string>& except) const;

  // All destinations. Those with a known copy of the backup come first. `name` can be an ID, a part
  // of one, or "latest".
  Destinations DestinationsFor(const std::string& name) const;
  // The last backup with a local file before this ID, or else the first one after it. Can be null.
  const backup::Brief* FindNearestLocal(const std::string& id) const;

  // Like FindBackupAndWarn, but also finds a backup that only a destination has. It then returns
  // the copy's manifest, in the form kOffloaded. "latest" is a copy only if no backup is local.
  Result<backup::Manifest> Find(const std::string& name, const Env& env) const;

 private:
  struct Copy {
    backup::Brief backup;
    const config::DestinationConfig* destination = nullptr;
    bool is_own = false;           // it is claimed by this host
    bool is_offsite_only = false;  // and restorable
  };

  void AddCopy(backup::Brief copy, const config::DestinationConfig& destination, bool is_own);

  const config::BackupConfig& config_;
  Files& files_;
  backup::Lineage lineage_;
  std::vector<backup::Brief> local_;
  std::set<std::string> local_ids_;
  std::vector<Copy> copies_;
  std::set<std::string> shared_;  // the destinations at which other hosts are active
};

}  // namespace warden::recovery_point
