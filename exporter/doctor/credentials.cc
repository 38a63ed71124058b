#include "exporter/doctor/credentials.h"

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/base/service_manager.h"
#include "exporter/base/text.h"
#include "exporter/base/x509.h"
#include "exporter/doctor/installed_service.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/machine/systemd.h"

namespace warden::doctor {
namespace {

constexpr const char* kRestartAdvice = "restart the service: `sudo systemctl restart etcd-warden`";

// Returns the service with only the credentials that `tls` uses. There are none if the daemon does
// not run as that service.
Result<InstalledService> ReadServiceFor(Files& files, const config::TlsConfig& tls,
                                        const CredentialUse& daemon) {
  const bool is_service =
      daemon.has_installed_config || daemon.credentials_directory.filename() == kServiceName;
  if (!is_service || (tls.ca_file.empty() && tls.cert_file.empty())) return InstalledService();
  Result<InstalledService> service = ReadInstalledService(files);
  if (service.status().code() == Code::kNotFound) return InstalledService();
  if (!service.ok()) return service;
  std::erase_if(service->credentials, [&](const Credential& each) {
    const auto is = [&](const Files::Path& file) {
      return file == each.source || file == each.copy;
    };
    return !is(tls.ca_file) && !is(tls.cert_file) && !is(tls.key_file);
  });
  return service;
}

Result<std::vector<Credential>> FindCredentialCopies(Files& files, const config::TlsConfig& tls,
                                                     const CredentialUse& daemon) {
  WARDEN_ASSIGN_OR_RETURN(InstalledService service, ReadServiceFor(files, tls, daemon));
  if (daemon.credentials_directory.empty()) return service.credentials;
  // The daemon prefers these copies under any unit: see PreferCredential.
  for (const Files::Path& file : {tls.ca_file, tls.cert_file, tls.key_file}) {
    const Credential implied{file, daemon.credentials_directory / CredentialName(file)};
    if (!file.empty() && std::ranges::count(service.credentials, implied) == 0)
      service.credentials.push_back(implied);
  }
  return service.credentials;
}

bool HasOnlyExpiredCertificates(const std::string& pem, WallTime now) {
  const auto certificates = ParseCertificates(pem, "the copy");
  return certificates.ok() && std::ranges::all_of(*certificates, [&](const X509Ptr& each) {
           const Result<Validity> validity = ValidityOf(each.get());
           return validity.ok() && validity->not_after <= now;
         });
}

Findings ReportUncomparedCopies(const Status& reason) {
  // Only root can read the files, and other users should not get a warning for that.
  const bool needs_root = reason.code() == Code::kPermissionDenied;
  return {
      {.severity = needs_root ? Severity::kNotChecked : Severity::kWarning,
       .subject = "service",
       .found = "cannot check whether the daemon's certificates are current: " + reason.message(),
       .advice = needs_root ? "run the command with sudo"
                            : "restore the file before the service restarts"}};
}

}  // namespace

health::DaemonQuery AskForReadings(const Files::Path& config_file,
                                   const config::ClusterConfig& cluster, CredentialUse& use) {
  // Without a report, the unit files still say where the copies are.
  use.has_installed_config = IsInstalledConfig(config_file);
  return [config_file, &cluster, &use](const Deadline& deadline) -> Result<Json> {
    WARDEN_ASSIGN_OR_RETURN(DaemonReport report,
                            AskDaemon(config_file, cluster, DaemonTopic::kCluster, deadline));
    use.credentials_directory = report.credentials_directory;
    return std::move(report.readings);
  };
}

Findings CheckCredentialCopies(Files& files, const config::TlsConfig& tls,
                               const CredentialUse& daemon, WallTime now) {
  const auto credentials = FindCredentialCopies(files, tls, daemon);
  if (!credentials.ok()) return ReportUncomparedCopies(credentials.error());
  std::vector<std::string> changed;
  bool has_expired = false;
  for (const Credential& each : *credentials) {
    const Result<std::string> copy = files.ReadAll(each.copy, kCredentialBytesMax);
    if (copy.status().code() == Code::kNotFound) continue;
    if (!copy.ok()) return ReportUncomparedCopies(copy.error());
    const Result<std::string> source = files.ReadAll(each.source, kCredentialBytesMax);
    if (!source.ok()) return ReportUncomparedCopies(source.error());
    if (*copy == *source) continue;
    changed.push_back(each.source.string());
    // A CA bundle works until its last certificate expires, but a chain ends with its leaf.
    const bool is_bundle = each.source == tls.ca_file || each.copy == tls.ca_file;
    const std::size_t end =
        is_bundle ? copy->size() : copy->find("-----BEGIN", copy->find("-----END CERTIFICATE"));
    has_expired = has_expired || HasOnlyExpiredCertificates(copy->substr(0, end), now);
  }
  if (changed.empty()) return {};
  const Status usable = CheckTlsSources(tls, *credentials);
  return {{.severity = has_expired ? Severity::kError : Severity::kWarning,
           .subject = "service",
           .found = std::string("the daemon still uses an ") + (has_expired ? "expired" : "old") +
                    " certificate; changed since it started: " + Join(changed, ", "),
           .advice = usable.ok() ? kRestartAdvice : "complete the renewal: " + usable.message()}};
}

Findings CheckCredentialWatcher(Files& files, const config::TlsConfig& tls,
                                const CredentialUse& daemon) {
  const auto unchecked = [](const Status& reason) -> Findings {
    return {{.severity = Severity::kNotChecked,
             .subject = "renewal",
             .found = "cannot check the certificate watcher: " + reason.message()}};
  };
  const Result<InstalledService> service = ReadServiceFor(files, tls, daemon);
  if (!service.ok()) return unchecked(service.error());
  if (service->credentials.empty()) return {};
  Finding check{
      .severity = Severity::kWarning,
      .subject = "renewal",
      .found =
          "the service does not pick up renewed certificates, so backups will stop when "
          "its copies expire",
      .advice = Remedy("run ",
                       {.command = "init", .arguments = {"--update-service"}, .needs_root = true})};
  if (!service->starts_watcher) return {check};
  const Result<bool> is_running = Exists(files, service->credentials.front().copy);
  if (!is_running.ok()) return unchecked(is_running.error());
  if (!*is_running) return {};
  const Result<std::string> state = machine::ReadOutput(
      {"systemctl", "show", "--property=ActiveState", kWatcherName}, Seconds(10));
  if (!state.ok()) return unchecked(state.error());
  if (Trim(*state) == "ActiveState=active") return {};
  check.found = std::string(kWatcherName) + " is not running: " + check.found;
  check.advice = check.advice.Then("; if that does not help, read `journalctl -u 'etcd-warden*'`");
  return {check};
}

}  // namespace warden::doctor
