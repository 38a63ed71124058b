#include "exporter/doctor/setup.h"

#include <algorithm>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/config/loader.h"
#include "exporter/config/warnings.h"
#include "exporter/config/web.h"
#include "exporter/doctor/service.h"
#include "exporter/http/listen.h"
#include "exporter/offsite/preflight.h"
#include "exporter/offsite/stranded.h"

namespace warden::doctor {
namespace {

// The flags that the installed service gets at its next start.
Result<DaemonReport> ReadServiceFlags(Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const machine::ServiceUnit unit, ReadInstalledUnit(files));
  WARDEN_RETURN_IF_ERROR(unit.understood);
  const std::string address = FindFlagValue(unit.launch.command, "--web.listen-address");
  return DaemonReport{.listen_address = address.empty() ? kDefaultListenAddress : address,
                      .web_config_file = FindFlagValue(unit.launch.command, "--web.config.file")};
}

// A container's default hostname is its short ID, which changes whenever it is recreated.
std::string ScrapeHostName() {
  constexpr std::size_t kContainerIdLength = 12;
  const std::string name = HostName();
  const bool is_id = name.size() == kContainerIdLength &&
                     name.find_first_not_of("0123456789abcdef") == std::string::npos;
  return is_id ? "CONTAINER-NAME" : name;
}

}  // namespace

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
  const std::vector<std::string> blockers = offsite::FindObstacles(clusters, deadline);
  report.is_usable = blockers.empty();
  std::ranges::for_each(blockers, add);
  for (const std::string& need : offsite::FindNeeds(clusters, deadline)) add("note: " + need);
  for (const Finding& warning : config::FindWarnings(**config)) {
    std::string text = "warning: ";
    if (!warning.cluster.empty()) text += "cluster " + warning.cluster + ": ";
    if (!warning.subject.empty()) text += "module " + warning.subject + ": ";
    add(text + warning.found);
    ++report.warnings;
  }
  for (const config::ClusterConfig& cluster : clusters) {
    if (!cluster.backup) continue;
    for (const std::string& text : offsite::DescribeStranded(*cluster.backup, MachineFiles())) {
      add("warning: cluster " + cluster.name + ": " + text);
      ++report.warnings;
    }
  }
  // `systemctl reload` runs this as the service, which has then just read the files itself.
  if (!IsRoot()) return report;
  for (const Finding& check : ExamineServiceFiles(file, *config, {.clock = clock})) {
    const bool is_error = check.severity == Severity::kError;
    if (is_error) report.is_usable = false;
    std::string text = (is_error ? "" : "note: ") + check.found;
    if (!check.advice.empty()) text += "; " + check.advice.Format();
    add(text);
  }
  return report;
}

Result<DaemonSetup> LoadDaemonSetup(const std::string& listen_address,
                                    const std::string& web_config_file) {
  // The snippets need an address, so they get the default. CheckAccess gets only a known address.
  const std::string shown = listen_address.empty() ? kDefaultListenAddress : listen_address;
  WARDEN_ASSIGN_OR_RETURN(const http::ListenAddress address,
                          http::ParseListenAddress(shown).WithContext("--web.listen-address"));
  const bool is_wildcard =
      address.host.empty() || address.host == "0.0.0.0" || address.host == "::";
  DaemonSetup daemon{
      .served = {.address = config::Format({.host = is_wildcard ? ScrapeHostName() : address.host,
                                            .port = static_cast<std::uint16_t>(address.port)})},
      .access = {.listen_address = listen_address, .is_on_network = http::IsOnNetwork(address)}};
  if (web_config_file.empty()) return daemon;
  const Result<config::WebConfig> web = config::LoadWebConfig(web_config_file);
  daemon.access.web_config = web.status();
  if (!web.ok()) return daemon;
  daemon.served.tls = web->tls.has_value();
  daemon.served.has_users = !web->users.empty();
  daemon.access.keeps_strangers_out = web->KeepsStrangersOut();
  return daemon;
}

Result<DaemonSetup> FindDaemonSetup(Files& files, const Files::Path& config_file,
                                    Result<DaemonReport> report, std::string listen_address,
                                    std::string web_config_file) {
  const bool is_file_explicit = !web_config_file.empty();
  Result<DaemonReport> flags = report;
  if (!flags.ok() && IsInstalledConfig(config_file)) flags = ReadServiceFlags(files);
  if (const auto known = std::move(flags).IgnoreError("CheckAccess reports an unknown address")) {
    if (listen_address.empty()) listen_address = known->listen_address;
    if (web_config_file.empty()) web_config_file = known->web_config_file;
  }
  WARDEN_ASSIGN_OR_RETURN(DaemonSetup daemon, LoadDaemonSetup(listen_address, web_config_file));
  // The daemon's own file may exist only in its container, which is no usage error.
  if (is_file_explicit) WARDEN_RETURN_IF_ERROR(daemon.access.web_config);
  daemon.report = std::move(report);
  daemon.should_run = true;
  return daemon;
}

}  // namespace warden::doctor
