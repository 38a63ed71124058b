#include "exporter/host_files/protection.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "exporter/base/deployment.h"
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

// Long enough for a reboot, or for a new version that waits for a large backup to upload.
constexpr std::chrono::minutes kProtectionGrace{10};

Finding FilesFinding(Severity severity, std::string found) {
  return {.severity = severity,
          .subject = "files",
          .found = std::move(found),
          .advice = severity == Severity::kOk ? Remedy()
                                              : Remedy("see ", {"help", {"control-plane-files"}})};
}

struct ProtectionRecord {
  std::optional<SealReport> report = {};  // the last one that was seen
  std::string protected_id = {};          // empty if no version has been protected yet
  WallTime grace_start = {};              // when the files were last protected, or first checked

  void ListFields(RecordFields& fields) {
    fields("report", report);
    fields("protected_id", protected_id);
    fields("grace_start", grace_start);
  }
};

// Why the files are not protected at this moment.
struct Lapse {
  // Every new installation passes through kPending.
  enum class Kind { kPending, kStopped, kIncomplete };

  Kind kind;
  std::string reason;
  Remedy advice;
};

struct Protection {
  std::optional<ProtectionRecord> record = {};
  std::optional<SealReport> report = {};
  Comparison versions = {};
  std::optional<Lapse> lapse = {};
};

Files::Path ProtectionRecordPath(const config::ClusterConfig& cluster) {
  return FolderOf(cluster) / ".protection";
}

Remedy AdviseOnSealing() {
  if (RunsInChartPod()) return "check the log of the pod's seal-files container";
  return fmt::format("check `systemctl status {}`, or the job that runs `files seal`",
                     kSealServiceName);
}

// The name of a destination that lacks one of the versions, or an empty string.
Result<std::string> FindDestinationWithoutCopy(const config::BackupConfig& backup,
                                               const std::vector<offsite::FileVersion>& versions,
                                               Files& files) {
  for (const config::DestinationConfig& destination : backup.destinations) {
    for (const offsite::FileVersion& version : versions) {
      WARDEN_ASSIGN_OR_RETURN(
          const bool is_copied,
          offsite::IsFileVersionCopied(files, backup.directory, destination, version));
      if (!is_copied) return destination.name;
    }
  }
  return std::string();
}

std::optional<Lapse> FindSealingLapse(const std::optional<SealReport>& report, WallTime now) {
  if (!report)
    return Lapse{Lapse::Kind::kPending, "`files seal` is not running", AdviseOnSealing()};
  // After the clock jumps backwards, an old report would look fresh until the clock caught up.
  if (now > report->overdue || report->checked > now + kProtectionGrace) {
    return Lapse{Lapse::Kind::kStopped,
                 "`files seal` last checked for changes " + Relative(report->checked, now),
                 AdviseOnSealing()};
  }
  if (!report->error.empty()) return Lapse{Lapse::Kind::kStopped, report->error, AdviseOnSealing()};
  if (report->version.omitted.empty()) return std::nullopt;
  return Lapse{Lapse::Kind::kIncomplete, Join(report->version.omitted, "; "),
               Remedy(RunsInChartPod() ? "add the directories that are not mounted to the chart's "
                                         "controlPlaneFiles.paths; for other causes, see "
                                       : "restore these files, or correct their paths; see ",
                      {"help", {"control-plane-files"}})};
}

Result<std::optional<Lapse>> FindStorageLapse(const config::BackupConfig& backup,
                                              const SealReport& report, const Comparison& versions,
                                              Files& files) {
  if (!versions.current) {
    return std::optional(Lapse{Lapse::Kind::kPending,
                               "the daemon has not stored the current version",
                               "check the daemon's log, and the free space for backups"});
  }
  std::vector<offsite::FileVersion> needed = versions.stored.FindDonors(*versions.current);
  needed.push_back(*versions.current);
  for (const std::string& path : versions.sealed.missing_manifests) {
    const auto has = [&](const offsite::FileVersion& each) { return each.HasManifest(path); };
    if (report.AreManifestsUnsettled() && std::ranges::any_of(needed, has)) continue;
    return std::optional(Lapse{Lapse::Kind::kIncomplete, Join(versions.sealed.ListProblems(), "; "),
                               "move the static pod manifests back"});
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string lacking,
                          FindDestinationWithoutCopy(backup, needed, files));
  if (lacking.empty()) return std::optional<Lapse>();
  return std::optional(Lapse{Lapse::Kind::kPending, lacking + " does not have the current version",
                             Remedy("run ", {"backup copy"}, " to see the error")});
}

Result<Protection> ReadProtection(const config::ClusterConfig& cluster, Files& files,
                                  WallTime now) {
  Protection state;
  const auto record = IfPresent(LoadRecord<ProtectionRecord>(files, ProtectionRecordPath(cluster)));
  // A damaged record only costs the grace period, and is replaced.
  if (record.status().code() != Code::kDataLoss) {
    WARDEN_ASSIGN_OR_RETURN(state.record, record);
  }
  WARDEN_ASSIGN_OR_RETURN(state.report,
                          IfPresent(LoadRecord<SealReport>(files, SealReportPath(cluster))));
  if (!state.report && state.record) state.report = state.record->report;
  WARDEN_ASSIGN_OR_RETURN(state.versions,
                          CompareWithStored(cluster, state.report.value_or(SealReport()), files));
  state.lapse = FindSealingLapse(state.report, now);
  if (state.lapse) return state;
  WARDEN_ASSIGN_OR_RETURN(state.lapse,
                          FindStorageLapse(*cluster.backup, *state.report, state.versions, files));
  return state;
}

Finding DescribeSaved(const offsite::FileVersion& version, std::string found) {
  Finding finding = FilesFinding(Severity::kOk, std::move(found));
  if (version.has_api_server || !version.missing_manifests.empty()) return finding;
  finding.severity = Severity::kNotChecked;
  finding.found += "; no API server manifest was found";
  finding.advice = Remedy("on Kubernetes, make sure that the API server's files are saved; see ",
                          {"help", {"control-plane-files"}});
  return finding;
}

Finding DescribeProtected(const config::BackupConfig& backup, const Comparison& versions,
                          WallTime now) {
  const offsite::FileVersion& current = *versions.current;
  std::string found =
      fmt::format("{}: {} of {}, last changed {}",
                  backup.destinations.empty() ? "stored only on this host" : "protected",
                  Count(current.file_count, "file"), current.host, Relative(current.since, now));
  if (const std::size_t away = versions.sealed.missing_manifests.size(); away > 0)
    found += "; " + Count(away, "manifest") + " moved aside, but saved earlier";
  return DescribeSaved(current, std::move(found));
}

Result<Finding> DescribeLapse(const config::BackupConfig& backup, const Protection& state,
                              Files& files, WallTime now) {
  const Lapse& lapse = *state.lapse;
  const bool is_pending = lapse.kind == Lapse::Kind::kPending;
  const char* label = lapse.kind == Lapse::Kind::kIncomplete ? "incomplete: " : "not protected: ";
  Finding finding = FilesFinding(Severity::kWarning, label + lapse.reason);
  finding.advice = lapse.advice;
  const std::vector<offsite::FileVersion>& stored = state.versions.stored.versions;
  if (!state.record) {
    if (is_pending && stored.empty()) finding.severity = Severity::kNotChecked;
    return finding;
  }
  if (std::chrono::abs(now - state.record->grace_start) > kProtectionGrace) return finding;
  const std::string& id = state.record->protected_id;
  if (id.empty() && is_pending) finding.severity = Severity::kNotChecked;

  // The grace period applies only while the last good version can still be recovered.
  const auto last = std::ranges::find(stored, id, &offsite::FileVersion::id);
  if (last == stored.end()) return finding;
  WARDEN_ASSIGN_OR_RETURN(const std::string lacking,
                          FindDestinationWithoutCopy(backup, {*last}, files));
  if (!lacking.empty()) return finding;
  return DescribeSaved(*last, fmt::format("last verified {}; rechecking, because {}",
                                          Relative(state.record->grace_start, now), lapse.reason));
}

Result<Finding> Assess(const config::ClusterConfig& cluster, Files& files, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const Protection state, ReadProtection(cluster, files, now));
  Result<Finding> finding = state.lapse ? DescribeLapse(*cluster.backup, state, files, now)
                                        : DescribeProtected(*cluster.backup, state.versions, now);
  if (finding.ok() && state.report) finding->since = state.report->checked;
  return finding;
}

}  // namespace

Findings CheckProtection(const config::ClusterConfig& cluster, Files& files, WallTime now) {
  if (!cluster.backup) return {};
  if (!cluster.backup->files) {
    // The chart's pods see only the second path.
    for (const char* path : {machine::kApiServerManifest, "/etc/kubernetes/pki/etcd"}) {
      if (Exists(files, path).IgnoreError("`doctor` also looks at etcd's keys") != true) continue;
      return {
          FilesFinding(Severity::kNote,
                       "not protected: backups exclude the Kubernetes PKI and encryption keys")};
    }
    return {};
  }
  const Result<Finding> assessed = Assess(cluster, files, now);
  return {assessed.ok() ? *assessed : FilesFinding(Severity::kUnknown, assessed.error().message())};
}

Status RecordProtection(const config::ClusterConfig& cluster, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto lock, TryLockFolder(cluster, env.files));
  if (!lock) return {};
  const WallTime now = env.clock.Now();
  WARDEN_ASSIGN_OR_RETURN(const Protection state, ReadProtection(cluster, env.files, now));
  ProtectionRecord record = state.record.value_or(ProtectionRecord{.grace_start = now});
  record.report = state.report;
  if (!state.lapse) {
    record.protected_id = state.versions.current->id;
    record.grace_start = now;
  }
  return SaveRecord(env.files, ProtectionRecordPath(cluster), record);
}

bool CoversApiServer(const config::ClusterConfig& cluster, Files& files) {
  const auto report = LoadRecord<SealReport>(files, SealReportPath(cluster));
  return report.ok() ? report->version.has_api_server : machine::ReadApiServer(files).is_here;
}

Findings CheckRecipients(const config::BackupConfig& backup, const Deadline& deadline) {
  const std::vector<std::string>& recipients = backup.files->age_recipients;
  const Status usable = offsite::CheckRecipients({.age_recipients = recipients}, deadline);
  if (!usable.ok()) {
    Finding error = FilesFinding(Severity::kError, "cannot encrypt: " + usable.message());
    error.blocks_installation = true;
    return {error};
  }
  if (!backup.drill || backup.drill->age_identity_file.empty()) return {};
  const Result<bool> opens =
      offsite::CanOpen(backup.drill->age_identity_file, recipients, deadline);
  if (!opens.ok()) return {FilesFinding(Severity::kNotChecked, opens.error().message())};
  if (!*opens) return {};
  return {FilesFinding(Severity::kWarning,
                       "the daemon can decrypt the control plane files with its key for drills, so "
                       "they need a separate recipient")};
}

}  // namespace warden::host_files
