// Decides what to give up when the backup disk is short of space. Pure.
//
// The least valuable goes first: expired backups, local files that a destination holds, the oldest
// part of the archive, and then the oldest backups. Those that an alert has pinned go last.
//
// These backups always stay on this disk:
// - the `keep_verified_min` newest verified ones;
// - the last one before each restore or rollback;
// - those with any other pin, such as a user's or that of a mass deletion;
// - unverified ones, which an operator has put there.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/reclaim_sources.h"

namespace warden::backup {

struct ReclaimOptions {
  std::set<std::string> expired = {};      // no retention rule keeps them
  std::set<std::string> offloadable = {};  // empty if offloading is not allowed
  std::vector<ArchiveCut> cuts = {};       // likewise
  bool may_delete = false;                 // backups that retention would keep
  int keep_verified_min = 1;
  WallTime now{};
};

struct ReclaimStep {
  enum class Kind { kExpire, kOffload, kCutArchive, kDelete };
  Kind kind = Kind::kExpire;
  std::string id;  // of the backup, or ArchiveCut::base
  std::uint64_t bytes = 0;
};

// The first steps that together free `bytes`. Returns none if all possible steps free less: when
// another program has filled the disk, old backups are worth more than a futile attempt.
// `backups` has the newest first.
std::vector<ReclaimStep> PlanReclaim(const std::vector<Brief>& backups,
                                     const ReclaimOptions& options, std::uint64_t bytes);

// Whether a pin other than an alert's is active.
bool HasBindingPin(const std::vector<Hold>& holds, WallTime now);

}  // namespace warden::backup
