#include "exporter/doctor/upgrade_steps.h"

#include <fmt/core.h>

#include <string>
#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/doctor/service_state.h"

namespace warden::doctor {
namespace {

Finding MakeUpgradeStep(std::string subject, std::string found, Remedy advice) {
  return {.severity = Severity::kNote,
          .subject = std::move(subject),
          .found = std::move(found),
          .advice = std::move(advice)};
}

void AddServiceSteps(const InstalledService& service, Findings& steps) {
  if (service.has_outdated_filter) {
    steps.push_back(MakeUpgradeStep(
        "system calls", "the unit's system call filter fails with older versions of systemd",
        Remedy("run ", {.command = "init", .arguments = {"--update-service"}, .needs_root = true},
               ", and restart the service")));
  }
  if (!service.sets_oom_score) {
    steps.push_back(MakeUpgradeStep(
        "OOM score", "when memory runs out, the kernel may kill etcd before this service",
        "run `sudo systemctl edit etcd-warden`, add `OOMScoreAdjust=1000` under [Service], and "
        "restart the service"));
  }
}

void AddRetentionSteps(const config::ClusterConfig& cluster, Findings& steps) {
  // The lock is the only sign in the configuration that several instances back up this cluster.
  if (!cluster.backup || !cluster.backup->lock) return;
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    if (!destination.retention || destination.retention->is_cluster_wide) continue;
    Finding step = MakeUpgradeStep(
        "retention scope",
        fmt::format("each instance applies the retention of destination {} to its own copies only",
                    destination.name),
        Remedy(fmt::format("once all instances are upgraded, set {}. It keeps fewer copies; see ",
                           RunsInChartPod() ? "the chart's `backups.retentionScope=cluster`"
                                            : "`scope: cluster` in that `retention`"),
               {"help", {"high-availability"}}));
    step.cluster = cluster.name;
    steps.push_back(std::move(step));
  }
}

}  // namespace

Findings ListUpgradeSteps(const config::Config& config,
                          const std::optional<InstalledService>& service) {
  Findings steps;
  if (service) AddServiceSteps(*service, steps);
  for (const config::ClusterConfig& cluster : config.clusters) AddRetentionSteps(cluster, steps);
  if (config.scrape.message_labels) {
    steps.push_back(MakeUpgradeStep(
        "message labels", "metrics have long label values that only the rules of 0.1 need",
        fmt::format("once the current rules and dashboards are loaded, set {}",
                    RunsInChartPod() ? "the chart's `config.scrape.message_labels=false`"
                                     : "`scrape: {message_labels: false}`")));
  }
  return steps;
}

Findings ExamineUpgradeSteps(Files& files, const Files::Path& config_file,
                             const config::Config& config) {
  auto service = ReadInstalledService(files).IgnoreError("ExamineService reports such a unit");
  if (service && ResolvePath(service->config_file) != ResolvePath(config_file)) service.reset();
  return ListUpgradeSteps(config, service);
}

}  // namespace warden::doctor
