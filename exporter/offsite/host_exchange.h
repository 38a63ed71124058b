// Reads the other hosts' records at a destination, and publishes this host's (hosts.h).
//
// In this host's record, a copy moves through these states:
//
//   uploaded     this host uploaded it, and its manifest is listed at the destination
//   pruned       its deletion was announced; it returns to `uploaded` if the manifest is still
//   listed lost         it is missing or damaged and cannot be uploaded again, until a check
//   succeeds
//
// Two more lists protect a copy from other hosts' retention, whichever host uploaded it:
//
//   held         this host needs it, such as an archive base or an offloaded backup
//   offloadable  this host has the backup, and may offload it without updating the record
//
// Claims::expected is local. It lists the copies whose absence would be a loss, and a copy leaves
// it when any host prunes it.
#pragma once

#include "exporter/offsite/round.h"

namespace warden::offsite {

// Updates Round::hosts, and drops the copies that another host has pruned. A host announces a
// deletion first, so call this after listing the copies. Fails if the destination is unreachable.
// If only the records cannot be read, retention leaves other hosts' copies alone.
Status ReadHostRecords(Round& round, bool updates_cache);

// Publishes the record if it has changed or is due for renewal, and announces the deletion of
// `to_delete`. A host that has no reason to expect others publishes nothing. Requires the store's
// lock.
Status PublishHostRecord(Round& round, const Names& to_delete = {});

}  // namespace warden::offsite
