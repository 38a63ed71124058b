#include "exporter/host_files/protection.h"

#include <fmt/core.h>

#include <utility>

#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/host_files/seal.h"
#include "exporter/host_files/store.h"
#include "exporter/machine/api_server.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/files_collection.h"

namespace warden::host_files {
namespace {

Finding AboutFiles(Severity severity, std::string found) {
  return {.severity = severity,
          .subject = "files",
          .found = std::move(found),
          .advice = severity == Severity::kOk ? Remedy()
                                              : Remedy("see ", {"help", {"control-plane-files"}})};
}

Finding Unprotected(const std::string& reason) {
  return AboutFiles(Severity::kWarning, "not protected: " + reason);
}

Result<Finding> Assess(const config::ClusterConfig& cluster, Files& files, WallTime now) {
  const config::BackupConfig& backup = *cluster.backup;
  WARDEN_ASSIGN_OR_RETURN(const auto report,
                          IfPresent(LoadRecord<SealReport>(files, SealReportPath(cluster))));
  if (!report) return Unprotected("`files seal` is not running");
  if (now > report->overdue)
    return Unprotected("`files seal` last checked for changes " + Relative(report->checked, now));
  if (!report->error.empty()) return Unprotected(report->error);
  WARDEN_ASSIGN_OR_RETURN(const auto current, FindCurrent(cluster, report->version, files));
  if (!current) return Unprotected("the daemon has not stored the current version");
  if (backup.destinations.empty()) return Unprotected("they are stored only on this host");
  for (const config::DestinationConfig& destination : backup.destinations) {
    WARDEN_ASSIGN_OR_RETURN(
        const bool is_copied,
        offsite::IsFileVersionCopied(files, backup.directory, destination, *current));
    if (!is_copied) return Unprotected(destination.name + " does not have the current version");
  }
  if (!report->version.omitted.empty())
    return AboutFiles(Severity::kWarning, "incomplete: " + Join(report->version.omitted, "; "));
  return AboutFiles(
      Severity::kOk,
      fmt::format("protected: {} of {}, last changed {}{}", Count(current->file_count, "file"),
                  current->host, Relative(current->since, now),
                  current->has_api_server ? "" : "; no API server manifest was found"));
}

}  // namespace

Findings CheckProtection(const config::ClusterConfig& cluster, Files& files, WallTime now) {
  if (!cluster.backup) return {};
  if (!cluster.backup->files) {
    // The chart's pods see only the second path.
    for (const char* path : {machine::kApiServerManifest, "/etc/kubernetes/pki/etcd"}) {
      if (Exists(files, path).IgnoreError("`doctor` also looks at etcd's keys") != true) continue;
      return {AboutFiles(Severity::kNote,
                         "not protected: backups exclude the Kubernetes PKI and encryption keys")};
    }
    return {};
  }
  const Result<Finding> assessed = Assess(cluster, files, now);
  return {assessed.ok() ? *assessed : AboutFiles(Severity::kUnknown, assessed.error().message())};
}

bool CoversApiServer(const config::ClusterConfig& cluster, Files& files) {
  const auto report = LoadRecord<SealReport>(files, SealReportPath(cluster));
  return report.ok() ? report->version.has_api_server : machine::ReadApiServer(files).is_here;
}

Findings CheckRecipients(const config::BackupConfig& backup, const Deadline& deadline) {
  const std::vector<std::string>& recipients = backup.files->age_recipients;
  const Status usable = offsite::CheckRecipients({.age_recipients = recipients}, deadline);
  if (!usable.ok()) {
    Finding error = AboutFiles(Severity::kError, "cannot encrypt: " + usable.message());
    error.blocks_installation = true;
    return {error};
  }
  if (!backup.drill || backup.drill->age_identity_file.empty()) return {};
  const Result<bool> opens =
      offsite::CanOpen(backup.drill->age_identity_file, recipients, deadline);
  if (!opens.ok()) return {AboutFiles(Severity::kNotChecked, opens.error().message())};
  if (!*opens) return {};
  return {AboutFiles(Severity::kWarning,
                     "the daemon can decrypt the control plane files with its key for drills, so "
                     "they need a separate recipient")};
}

}  // namespace warden::host_files
