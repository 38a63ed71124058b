#include "exporter/cli/backup/unknown_backup.h"

#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/backup_index.h"

namespace warden::cli {

void RefreshCopiesIfUnknown(const config::ClusterConfig& cluster, const std::string& name,
                            CommandEnv& command, const Deadline& deadline) {
  const Env env = command.env(deadline.stop);
  const recovery_point::BackupIndex catalog(*cluster.backup, env.files);
  if (catalog.Find(name, env.WithProgress(NoProgress())).status().code() != Code::kNotFound) return;
  for (const config::DestinationConfig& each : cluster.backup->destinations) {
    offsite::Destination destination(offsite::CopySourceOf(cluster), each, env.files);
    const Status reachable =
        recovery_point::LookInTime(destination, recovery_point::kReportAnswerTime, env);
    if (reachable.ok()) {
      RefreshCopies(cluster, each.name, false, command, deadline);
    } else {
      Note(command.console(),
           "warning: destination " + each.name + " could not be searched: " + reachable.message());
    }
  }
}

}  // namespace warden::cli
