// Connects the backup engine to the other users of its disk, for the daemon and for `backup take`.
#pragma once

#include "exporter/backup/reclaim_sources.h"
#include "exporter/offsite/copy.h"

namespace warden::app {

// Everything except the archive, which only the daemon runs. The cluster must have backups.
backup::ReclaimSources MakeReclaimSources(const config::ClusterConfig& cluster,
                                          const offsite::CopyContext& context);

}  // namespace warden::app
