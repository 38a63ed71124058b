#include "exporter/app/reclaim_sources.h"

#include "exporter/base/temporary_directory.h"
#include "exporter/drill/scratch.h"
#include "exporter/offsite/offload.h"

namespace warden::app {
namespace {

void ClearScratchFiles(const config::ClusterConfig& cluster, const Env& env) {
  const config::BackupConfig& backup = *cluster.backup;
  const Files::Path scratch =
      drill::ScratchDirectory(backup, backup.drill.value_or(config::DrillConfig()));
  drill::RemoveLeftOvers(env.files, scratch, env.log, env.stop);
  if (!backup.destinations.empty()) {
    // Creating a temporary directory removes those that killed downloads have left.
    TemporaryDirectory::Create(env.files, backup.directory / backup::kSpoolName)
        .IgnoreError("only the removal matters");
  }
  for (const config::DestinationConfig& destination : backup.destinations) {
    const auto lock =
        offsite::DestinationStore(env.files, backup.directory, destination.name).Lock();
    if (!lock.ok()) continue;  // the spool is in use
    offsite::ClearSpool(offsite::CopySourceOf(cluster), destination, env.files)
        .IgnoreError("the next upload reports it");
  }
}

}  // namespace

backup::ReclaimSources MakeReclaimSources(const config::ClusterConfig& cluster,
                                          const offsite::CopyContext& context) {
  backup::ReclaimSources sources;
  sources.clear_scratch = [cluster, env = context.env](const std::stop_token& stop) {
    ClearScratchFiles(cluster, env.WithStop(stop));
  };
  sources.offloader =
      offsite::MakeOffloader(offsite::CopySourceOf(cluster), cluster.backup->destinations, context);
  return sources;
}

}  // namespace warden::app
