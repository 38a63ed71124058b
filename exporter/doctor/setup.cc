#include "exporter/doctor/setup.h"

#include <algorithm>
#include <iterator>

#include "exporter/base/host.h"
#include "exporter/config/loader.h"
#include "exporter/config/warnings.h"
#include "exporter/config/web.h"
#include "exporter/doctor/daemon.h"
#include "exporter/http/listen.h"
#include "exporter/offsite/preflight.h"

namespace warden::doctor {

ConfigReport CheckConfigFile(const std::string& file, const Clock& clock) {
  constexpr Seconds kRcloneTimeout{20};  // rclone only reads its own configuration
  ConfigReport report;
  const auto config = config::Loader(file).Load(report.messages);
  report.warnings = report.messages.size();
  if (!config.ok()) {
    report.messages.insert(report.messages.begin(), config.error().message());
    return report;
  }
  const auto add = [&](const std::string& text) { report.messages.push_back(file + ": " + text); };
  const std::vector<config::ClusterConfig>& clusters = (*config)->clusters;
  report.clusters = clusters.size();
  const Deadline deadline{.at = clock.Steady() + kRcloneTimeout, .stop = {}};
  const std::vector<std::string> obstacles = offsite::FindObstacles(clusters, deadline);
  report.is_usable = obstacles.empty();
  std::ranges::for_each(obstacles, add);
  for (const std::string& need : offsite::FindNeeds(clusters, deadline)) add("note: " + need);
  for (const Finding& warning : config::FindWarnings(**config)) {
    std::string text = "warning: ";
    if (!warning.cluster.empty()) text += "cluster " + warning.cluster + ": ";
    if (!warning.subject.empty()) text += "module " + warning.subject + ": ";
    add(text + warning.found);
    ++report.warnings;
  }
  return report;
}

Findings WarningsToFindings(const std::vector<std::string>& warnings) {
  Findings checks;
  for (const std::string& each : warnings) {
    checks.push_back({.severity = Severity::kWarning, .subject = "value", .found = each});
  }
  return checks;
}

Result<DaemonSetup> LoadDaemonSetup(const std::string& listen_address,
                                    const std::string& web_config_file) {
  WARDEN_ASSIGN_OR_RETURN(
      const http::ListenAddress address,
      http::ParseListenAddress(listen_address).WithContext("--web.listen-address"));
  const bool everywhere = address.host.empty() || address.host == "0.0.0.0" || address.host == "::";
  DaemonSetup daemon{
      .served = {.address = config::Format({.host = everywhere ? HostName() : address.host,
                                            .port = static_cast<std::uint16_t>(address.port)})},
      .access = {.listen_address = listen_address, .is_on_network = http::IsOnNetwork(address)},
      .flags = {.listen_address = listen_address, .web_config_file = web_config_file}};
  if (web_config_file.empty()) return daemon;
  WARDEN_ASSIGN_OR_RETURN(const config::WebConfig web, config::LoadWebConfig(web_config_file));
  daemon.served.tls = web.tls.has_value();
  daemon.served.has_users = !web.users.empty();
  daemon.access.keeps_strangers_out = web.KeepsStrangersOut();
  daemon.access.has_users = daemon.access.keeps_strangers_out;
  return daemon;
}

Findings ExamineMachine(const config::Config& config, const DaemonSetup& daemon,
                        const Clock& clock) {
  SystemResolver resolver(clock);
  Findings findings = CheckAccess(config, daemon.access);
  std::ranges::move(ExamineDaemon(config, daemon.flags, resolver, clock),
                    std::back_inserter(findings));
  return findings;
}

}  // namespace warden::doctor
