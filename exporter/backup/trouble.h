// Detects cluster trouble, during which the operator is about to need old backups. While it lasts,
// a full disk must not be relieved by deleting good backups (thinning) or by shortening the archive
// (cutting). Pure. Data loss has a record of its own (loss_record.h).
//
// Each function returns the trouble as a clause, such as "no member responds", or "".
#pragma once

#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/lineage.h"
#include "exporter/etcd/view.h"

namespace warden::backup {

// Reports a hash mismatch until a later backup shows that the members agree. For a day, reports a
// restore, or a pin with `pauses_thinning` (kinds.h), which a mass deletion or a restore plan sets,
// for example. `backups` has the newest first.
std::string FindRecordedTrouble(const std::vector<Brief>& backups, const Lineage& lineage,
                                WallTime now);

// Reports a CORRUPT alarm.
std::string FindTrouble(const etcd::MemberStatus& member);
// The same for every member. If none responds, trouble cannot be ruled out.
std::string FindTrouble(const etcd::ClusterView& view);

}  // namespace warden::backup
