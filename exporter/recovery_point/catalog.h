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
#include "exporter/backup/manifest.h"
#include "exporter/base/env.h"
#include "exporter/config/backup_config.h"

namespace warden::recovery_point {

using Destinations = std::vector<const config::DestinationConfig*>;

// Manifests are abridged, and lists start with the newest. `config` and `files` must outlive it.
class Catalog {
 public:
  // An unreadable location counts as empty. Whoever opens a backup there gets the error.
  Catalog(const config::BackupConfig& config, Files& files);

  // The restorable copies of backups that the backup directory does not list.
  std::vector<backup::Manifest> ListOffsiteOnly() const;
  // The same as states, but only from the destinations that are not in `except`.
  std::vector<archive::KnownState> ListOffsiteStates(const std::set<std::string>& except) const;

  // All destinations. Those with a known copy of the backup come first. `name` can be an ID, a part
  // of one, or "latest".
  Destinations DestinationsFor(const std::string& name) const;
  // The off-site backup that "latest" means, or nullptr if it means a local one.
  const backup::Manifest* FindLatestOffsite(WallTime now) const;
  // The last backup with a local file before this ID, or else the first one after it. Can be null.
  const backup::Manifest* FindNearestLocal(const std::string& id) const;

  // Like FindBackupAndWarn, but also finds a backup that only a destination has. It then returns
  // the copy's manifest, in the form kOffloaded.
  Result<backup::Manifest> Find(const std::string& name, const Env& env) const;

 private:
  struct Copy {
    backup::Manifest manifest;
    const config::DestinationConfig* destination = nullptr;
    bool is_own = false;           // this host has uploaded or adopted it
    bool is_offsite_only = false;  // and restorable
  };

  const config::BackupConfig& config_;
  Files& files_;
  std::vector<backup::Manifest> local_;
  std::vector<Copy> copies_;
};

}  // namespace warden::recovery_point
