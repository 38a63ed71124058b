#include "exporter/doctor/destinations.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/base/wait_notice.h"
#include "exporter/doctor/directory_access.h"
#include "exporter/doctor/repository.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/preflight.h"
#include "exporter/offsite/rclone_errors.h"
#include "exporter/offsite/store.h"

namespace warden::doctor {
namespace {

// `init` undoes the installation after a timeout, and credential chains are slow to give up.
constexpr Seconds kFirstRoundTripTime{60};

std::string AdviseOnMissingCredentials(const config::DestinationConfig& destination) {
  const config::StorageScheme scheme = config::SchemeOf(destination.remote);
  const char* names = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (scheme == config::StorageScheme::kGcs) names = "GOOGLE_APPLICATION_CREDENTIALS";
  if (scheme == config::StorageScheme::kAzure) {
    names =
        "AZURE_STORAGE_ACCOUNT with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, or from "
        "AZURE_STORAGE_CONNECTION_STRING";
  }
  std::string advice = "give the host a role, or put credentials in rclone.conf";
  if (scheme != config::StorageScheme::kNone)
    advice += fmt::format("; `init` takes them from {}", names);
  if (scheme == config::StorageScheme::kAzure)
    advice += ". Roles and service principals need an rclone newer than 1.60";
  if (destination.environment) {
    advice +=
        ". The service cannot use your shell's variables, profiles or logins; its own variables "
        "are in /etc/default/etcd-warden";
  }
  return advice;
}

std::string AdviseOnRejectedCredentials(const config::DestinationConfig& destination) {
  std::string advice =
      "correct the access key and its secret, in rclone.conf or in the environment";
  if (config::SchemeOf(destination.remote) == config::StorageScheme::kS3 &&
      !destination.storage.endpoint.empty()) {
    advice +=
        ". If they are right, check the `provider` storage setting; for Google Cloud Storage, use "
        "gs://";
  }
  return advice;
}

std::string AdviseOnDeniedAccess(const config::DestinationConfig& destination) {
  std::string advice = fmt::format("check the credentials, and allow them to {} files in {}",
                                   destination.put_only ? "write" : "write, read, list and delete",
                                   destination.remote);
  if (!destination.put_only) advice += "; or set `put_only` if files must not be deleted";
  return advice;
}

// Empty if the advice for hosts also applies to a pod.
std::string AdviseOnChartValues(const Status& failure) {
  if (failure.Is(offsite::kRemoteCertificate)) {
    return "check the endpoint's hostname. For a private CA, list its Secret in the `secrets` "
           "chart value, and set backups.storage.ca_file";
  }
  if (failure.Is(offsite::kRemoteUnreachable)) {
    return "check the backups.storage, backups.endpoint and networkPolicy.storePorts chart values. "
           "On the host network, Service names do not resolve";
  }
  const std::string secret =
      "the Secret named by the rclone.configSecret or backups.credentialsSecret chart value";
  if (failure.Is(offsite::kRemoteCredentialsRejected))
    return "correct the access key in " + secret + ", and restart the pods";
  if (failure.Is(offsite::kRemoteCredentialsMissing))
    return "give the pods a cloud role, or put credentials in " + secret;
  if (failure.Is(offsite::kRemoteAccessDenied)) {
    return "check the permissions of the credentials in " + secret +
           "; for write-only credentials, set backups.putOnly";
  }
  return "";
}

Finding DescribeRoundTrip(offsite::RoundTrip round_trip,
                          const config::DestinationConfig& destination, bool has_key_file) {
  const std::string uploaded = "a test file was uploaded to " + destination.remote;
  const char* advice = "after the first backup, run the command in recovery.key with --dry-run";
  if (round_trip == offsite::RoundTrip::kUploaded) {
    // Credentials that cannot list may still read a file by its name, as Azure's always can.
    return {.severity = Severity::kNotChecked,
            .found = uploaded +
                     "; the credentials lack list or read permission, so it was not read back, and "
                     "the cluster was not compared with any earlier host's backups",
            .advice = fmt::format("{} and credentials that can list and read", advice)};
  }
  if (round_trip == offsite::RoundTrip::kRestored) {
    return {.found = uploaded +
                     (destination.encrypts() ? ", read back and decrypted" : " and read back")};
  }
  Finding check{.found = uploaded +
                         " and read back; decryption needs the private key and was not tested"};
  // Only `init` is expected to have the private key, which is then moved off this host.
  if (has_key_file) {
    check.severity = Severity::kNotChecked;
    check.advice = fmt::format("{} and the age private key", advice);
  }
  return check;
}

Status CheckSigningKey(const Files::Path& manifest_key_file, const offsite::RecoveryKit& kit) {
  if (kit.keys.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys own, DigestKeys::Read(manifest_key_file));
  if (!own.empty() && kit.keys.Match("test", own.Make("test"))) return {};
  return {Code::kFailedPrecondition,
          "the key file lacks the signing key in " + manifest_key_file.string(),
          "add that key to the key file"};
}

Finding CheckOneDestination(const config::BackupConfig& backup,
                            const config::DestinationConfig& destination,
                            const DestinationCheckOptions& options, const Env& env) {
  const offsite::RecoveryKit kit = options.kit == nullptr ? offsite::RecoveryKit() : *options.kit;
  std::vector<std::string> blockers =
      offsite::FindObstacles(destination, env.After(options.timeout));
  const offsite::DestinationStore store(env.files, backup.directory, destination.name);
  const Status mounted = offsite::CheckIsMounted(destination, store, env.files);
  if (!mounted.ok()) blockers.push_back(mounted.message());
  if (!blockers.empty()) {
    return {.severity = Severity::kError,
            .found = Join(blockers, "; "),
            .advice = "until this is corrected, backups are not copied to this destination"};
  }
  if (const Status signs = CheckSigningKey(backup.manifest_key_file, kit); !signs.ok())
    return {.severity = Severity::kError, .found = signs.cause(), .advice = signs.remedy()};

  const Milliseconds timeout = options.kit == nullptr
                                   ? options.timeout
                                   : std::max<Milliseconds>(options.timeout, kFirstRoundTripTime);
  const auto round_trip = offsite::TestRoundTrip(destination, kit, env.files, env.After(timeout));
  if (round_trip.ok()) return DescribeRoundTrip(*round_trip, destination, options.kit != nullptr);
  const Status& failure = round_trip.error();
  if (failure.code() == Code::kNotFound && offsite::IsAbsent(destination, env.files)) {
    return {.severity = Severity::kWarning,
            .found = failure.message(),
            .advice =
                "if this is a mount point, mount the disk; otherwise the first copy creates the "
                "directory"};
  }
  if (failure.Is(offsite::kRemoteAccessDenied) && failure.remedy().empty() &&
      destination.remote.starts_with('/')) {
    return {.severity = Severity::kError,
            .found = failure.cause(),
            .advice = AdviseOnDirectoryAccess(env.files, destination.remote, EffectiveUser())};
  }
  return {.severity = Severity::kError,
          .found = failure.cause(),
          .advice = AdviseOnFailedTry(failure, destination)};
}

}  // namespace

Remedy AdviseOnFailedTry(const Status& tried, const config::DestinationConfig& destination) {
  if (!tried.remedy().empty()) return tried.remedy();
  // No rclone option turns off the HEAD request that follows an upload to Azure.
  if (tried.Is(offsite::kRemoteAccessDenied) && destination.put_only &&
      config::SchemeOf(destination.remote) == config::StorageScheme::kAzure) {
    return "check the credentials, and grant them read, create and write permissions (`rcw` in a "
           "SAS). Azure needs read permission even with `put_only`, because rclone checks each "
           "upload";
  }
  if (std::string advice = AdviseOnChartValues(tried); RunsInChartPod() && !advice.empty())
    return advice;
  if (tried.Is(offsite::kRemoteMisconfigured)) return "fix the rclone configuration";
  if (tried.Is(offsite::kRemoteCertificate))
    return "check the endpoint's hostname, and give its CA in the `ca_file` storage setting";
  if (tried.Is(offsite::kRemoteNoBucket)) return "create the bucket, or correct its name";
  if (tried.Is(offsite::kRemoteUnreachable))
    return "check the network, DNS, and the endpoint and proxy in the storage settings or "
           "rclone.conf";
  if (tried.Is(offsite::kRemoteCredentialsRejected))
    return AdviseOnRejectedCredentials(destination);
  if (tried.Is(offsite::kRemoteCredentialsMissing)) return AdviseOnMissingCredentials(destination);
  if (tried.Is(offsite::kRemoteAccessDenied)) return AdviseOnDeniedAccess(destination);
  if (tried.code() == Code::kDeadlineExceeded) {
    return "check that the store is reachable. If it is slow, or this host is busy, run `doctor` "
           "with a longer --command-timeout";
  }
  return {};
}

config::DestinationConfig WithServiceEnvironment(config::DestinationConfig destination,
                                                 const DestinationCheckOptions& options) {
  destination.environment = options.environment;
  // The caller acts as the service's user, so HOME is the one that systemd would set.
  if (destination.environment) destination.environment->emplace("HOME", GetVariable("HOME"));
  return destination;
}

Findings CheckDestinations(const config::ClusterConfig& cluster,
                           const DestinationCheckOptions& options, const Env& env) {
  Findings checks;
  if (!cluster.backup) return checks;
  for (const config::DestinationConfig& configured : cluster.backup->destinations) {
    const WaitNotice notice(env.progress, "the destination " + configured.name);
    const config::DestinationConfig destination = WithServiceEnvironment(configured, options);
    Finding check = CheckOneDestination(*cluster.backup, destination, options, env);
    check.subject = "destination " + destination.name;
    check.blocks_installation = true;
    checks.push_back(check);
    if (check.severity >= Severity::kWarning) continue;
    std::ranges::move(CheckRepository(cluster, destination, options.cluster_id, env.files,
                                      env.After(options.timeout)),
                      std::back_inserter(checks));
  }
  return checks;
}

}  // namespace warden::doctor
