#include "exporter/doctor/access.h"

#include <algorithm>

#include "exporter/base/deployment.h"
#include "exporter/config/warnings.h"

namespace warden::doctor {

Findings CheckAccess(const config::Config& config, const Access& access) {
  Findings checks = config::FindWarnings(config);
  for (Finding& warning : checks) {
    if (!warning.subject.empty())
      warning.found = "module " + warning.subject + ": " + warning.found;
    warning.subject = "configuration";
  }
  if (access.listen_address.empty()) {
    checks.push_back({.severity = Severity::kNotChecked,
                      .subject = "readers",
                      .found = "the daemon's listen address is unknown",
                      .advice = "give `doctor` the --web.listen-address that `serve` uses"});
  } else if (!access.web_config.ok()) {
    checks.push_back({.severity = Severity::kUnknown,
                      .subject = "readers",
                      .found = access.web_config.message()});
  } else if (access.is_on_network && !access.keeps_strangers_out) {
    checks.push_back(
        {.severity = Severity::kWarning,
         .subject = "readers",
         .found = "anyone who can reach " + access.listen_address +
                  " can read the status, the configuration and the list of backups",
         .advice = RunsInChartPod() ? "configure users with the web.configSecret chart value"
                                    : "configure users with the daemon's --web.config.file, or "
                                      "listen on 127.0.0.1"});
  }
  const bool keeps_backups = std::ranges::any_of(
      config.clusters, [](const config::ClusterConfig& each) { return each.backup.has_value(); });
  if (access.keeps_strangers_out && keeps_backups && !config.api.operators) {
    checks.push_back({.severity = Severity::kNote,
                      .subject = "operators",
                      .found = "any authenticated user can take, pin and unpin backups",
                      .advice = RunsInChartPod()
                                    ? "restrict this with the config.api.operators chart value"
                                    : "restrict this with `api: {operators: [alice]}`"});
  }
  return checks;
}

}  // namespace warden::doctor
