// Rates the backups on this disk by what they add to the history. Pure.
//
// Copies and offloaded backups are left out, because a lost key or a bucket's lifecycle rule can
// void them unnoticed.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/backup/brief.h"

namespace warden::backup {

struct Spread {
  // Their files stay: the newest verified backups, the last one before each restore or rollback,
  // and unverified ones, which an operator has put there.
  std::set<std::string> indispensable;
  // The newest backup that is at least a day old, and the newest that is at least a week old.
  std::set<std::string> anchors;
  // The next backups to reach those ages. Without them, the anchors could only grow older.
  std::set<std::string> successors;
};

// `backups` has the newest first. Nothing may rely on those that are `leaving` this disk.
Spread FindSpread(const std::vector<Brief>& backups, const std::set<std::string>& leaving,
                  int keep_verified_min, WallTime now);

}  // namespace warden::backup
