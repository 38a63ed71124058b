#include "exporter/machine/preflight.h"

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/datadir/target.h"
#include "exporter/machine/disk_use.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/mismatches.h"
#include "exporter/machine/peer_checks.h"

namespace warden::machine {
namespace {

constexpr Seconds kVersionTimeout{20};

Finding CheckConflicts(const EtcdSettings& settings) {
  std::vector<std::string> conflicts;
  for (const auto& [flag, value] : settings.flags) {
    if (settings.file || !settings.environment.contains(EtcdVariable(flag))) continue;
    conflicts.push_back("--" + flag + " and " + EtcdVariable(flag));
  }
  if (conflicts.empty()) {
    return {.subject = kFlagsCheck, .found = "no setting is both a flag and a variable"};
  }
  return {.severity = Severity::kError,
          .subject = kFlagsCheck,
          .found = "etcd does not start with both " + Join(conflicts, ", nor with both "),
          .advice = "remove the flag or the variable"};
}

Finding CheckForceNewCluster(Files& files, const InstalledEtcd& etcd,
                             const StartConditions& conditions) {
  if (!etcd.settings.IsOn("force-new-cluster")) {
    return {.subject = kForceNewClusterCheck, .found = "the setting is off"};
  }
  const Status problem = DescribeForceNewCluster(LocateSetting(files, etcd, "force-new-cluster"));
  return {.severity = conditions.other_peer_urls.empty() ? Severity::kWarning : Severity::kError,
          .subject = kForceNewClusterCheck,
          .found = problem.cause(),
          .advice = problem.remedy()};
}

Finding CheckBinaryVersion(const InstalledEtcd& etcd, const StartConditions& conditions,
                           const Env& env) {
  Finding finding{.severity = Severity::kNotChecked, .subject = kVersionCheck};
  const Result<std::string> version = FindBinaryVersion(etcd, env);
  if (!version.ok()) {
    finding.found = version.error().message();
    return finding;
  }
  finding.found = etcd.source + " runs etcd " + ToSingleLine(*version, 32);
  const Result<datadir::Target> needed = datadir::ParseTarget(conditions.version);
  const Result<datadir::Target> own = datadir::ParseTarget(*version);
  if (!needed.ok() || (!own.ok() && VersionAtLeast(*version, 3, 4))) {
    finding.found += ", which cannot be compared with the cluster version";
    return finding;
  }
  const int ahead = own.ok() ? static_cast<int>(*own) - static_cast<int>(*needed) : -1;
  finding.severity = Severity::kOk;
  if (ahead == 0) return finding;
  const std::string wanted(datadir::TargetName(*needed));
  finding.found += ", but the cluster has version " + wanted;
  // Running members accept a peer that is at most one minor version ahead.
  const bool fails = ahead < 0 || (ahead > 1 && !conditions.live_peer_urls.empty());
  finding.severity = fails ? Severity::kError : Severity::kNote;
  if (fails) finding.advice = "install etcd " + wanted + " on this host";
  return finding;
}

}  // namespace

Result<std::string> FindBinaryVersion(const InstalledEtcd& etcd, const Env& env) {
  if (!etcd.image_version.empty()) return etcd.image_version;
  if (etcd.program.empty())
    return NotUnderstood("cannot determine the etcd version from its settings");
  const Files::Path program = FindProgram(etcd.program.string()).value_or(etcd.program);
  const Result<FileOwner> self = env.files.Owner("/proc/self");
  // Another user must not be able to choose what runs with the caller's privileges, unless the host
  // already runs this binary as root.
  const bool runs_as_root = etcd.runner != Runner::kProcess && etcd.owner && etcd.owner->user == 0;
  for (const Files::Path& path : {program, program.parent_path()}) {
    WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, env.files.Owner(path));
    if (runs_as_root || owner.user == 0 || (self.ok() && self->user == owner.user)) continue;
    return NotUnderstood(path.string() + " belongs to another user, so it is not executed",
                         "run `sudo chown root " + path.string() + "`");
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string output,
                          ReadOutput({program.string(), "--version"}, kVersionTimeout, env.stop));
  constexpr std::string_view kLabel = "etcd Version: ";
  if (!output.starts_with(kLabel))
    return NotUnderstood(program.string() + " did not report a version");
  return output.substr(kLabel.size(), output.find('\n') - kLabel.size());
}

bool IsStartCheck(std::string_view name) {
  return name == kFlagsCheck || name == kForceNewClusterCheck || name == kVersionCheck ||
         name == kCertificateCheck || name == kAddressCheck;
}

Findings CheckStart(const InstalledEtcd& etcd, const StartConditions& conditions, const Env& env) {
  const EtcdSettings& settings = etcd.settings;
  if (settings.flags.empty() && settings.environment.empty()) {
    return {{.severity = Severity::kNotChecked,
             .subject = kFlagsCheck,
             .found = "the settings of the etcd in " + etcd.source + " are unknown"}};
  }
  Findings findings = {CheckConflicts(settings), CheckForceNewCluster(env.files, etcd, conditions),
                       CheckBinaryVersion(etcd, conditions, env)};
  if (!etcd.systemd_failure.ok()) {
    findings.push_back(
        {.severity = Severity::kNotChecked,
         .subject = kFlagsCheck,
         .found = "only the unit files were read: " + etcd.systemd_failure.message()});
  }
  const Status pki = CheckKubeadmPki(env.files, etcd.source, etcd.server_tls);
  if (!pki.ok()) {
    findings.push_back({.severity = Severity::kError,
                        .subject = kCertificateCheck,
                        .found = pki.cause(),
                        .advice = pki.remedy()});
  }
  if (conditions.other_peer_urls.empty()) return findings;
  if (pki.ok()) findings.push_back(CheckPeerCertificate(etcd, env));
  findings.push_back(CheckPeerAddresses(etcd, conditions, env));
  return findings;
}

Files::Path NearestDirectory(Files& files, Files::Path directory) {
  while (directory.has_relative_path() &&
         files.Stat(directory).status().code() == Code::kNotFound) {
    directory = directory.parent_path();
  }
  return directory;
}

Result<std::string> CheckRoom(Files& files, const Files::Path& directory, std::uint64_t needed) {
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t free,
                          files.FreeBytes(NearestDirectory(files, directory)));
  if (free < needed) {
    return Status(Code::kResourceExhausted,
                  "there is not enough free space in " + directory.string() + ": " +
                      FormatBytes(needed) + " are needed next to the old data, but only " +
                      FormatBytes(free) + " are free",
                  AdviseOnFullDisk(files, directory));
  }
  return FormatBytes(free) + " are free in " + directory.string() + ", " + FormatBytes(needed) +
         " are needed";
}

Status JoinErrors(const Status& first, const Status& next) {
  if (first.ok()) return next;
  if (next.ok()) return first;
  // Each remedy stays next to its cause.
  if (!first.remedy().empty()) return first.AndRemedy(next.cause()).AndRemedy(next.remedy());
  return first.WithCause(Join({first.cause(), next.cause()}, "; ")).WithRemedy(next.remedy());
}

Status ReportPreflight(const Findings& findings, const std::vector<std::string>& ignored,
                       ProgressSink& progress) {
  Status errors;
  for (const Finding& each : findings) {
    const bool has_failed = each.severity == Severity::kError;
    const bool is_ignored = std::ranges::count(ignored, each.subject) > 0;
    const std::string text =
        each.found + (each.advice.empty() ? "" : "; " + each.advice.Format(progress.printer()));
    const std::string_view failure = is_ignored ? "FAILED, and ignored" : "FAILED";
    const std::string_view result = has_failed ? failure : SeverityName(each.severity);
    const std::string line = "preflight " + each.subject + ": " + std::string(result) + ": " + text;
    if (each.severity == Severity::kOk) {
      progress.Detail(line);
    } else {
      progress.Step(line);
    }
    if (!has_failed || is_ignored) continue;
    Status error(Code::kFailedPrecondition, each.found, each.advice);
    if (IsStartCheck(each.subject) || each.subject == kSpaceCheck) {
      const std::string skip = " (--ignore " + each.subject + " skips this check)";
      error = each.advice.empty() ? error.WithCause(each.found + skip)
                                  : error.WithRemedy(each.advice.Then(skip));
    }
    errors = JoinErrors(errors, error);
  }
  return errors;
}

}  // namespace warden::machine
