// Reads the other hosts' records at a destination, and publishes this host's (hosts.h).
// sharing.h lists the states of a copy and the transitions between them.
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
