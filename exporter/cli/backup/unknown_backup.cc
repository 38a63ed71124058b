#include "exporter/cli/backup/unknown_backup.h"

#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/catalog.h"

namespace warden::cli {

void RefreshCopiesIfUnknown(const config::ClusterConfig& cluster, const std::string& name,
                            CommandEnv& command, const Deadline& deadline) {
  const Env env = command.env(deadline.stop);
  const recovery_point::Catalog catalog(*cluster.backup, env.files);
  if (catalog.Find(name, env.WithProgress(NoProgress())).status().code() != Code::kNotFound) return;
  for (const config::DestinationConfig& each : cluster.backup->destinations) {
    offsite::Destination there(offsite::CopySourceOf(cluster), each, env.files);
    const Status looked = recovery_point::LookInTime(there, recovery_point::kReportAnswerTime, env);
    if (looked.ok()) {
      RefreshCopies(cluster, each.name, false, command, deadline);
    } else {
      Note(command.console(),
           "warning: destination " + each.name + " could not be searched: " + looked.message());
    }
  }
}

}  // namespace warden::cli
