#include "exporter/doctor/examine.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/log.h"
#include "exporter/base/wait_notice.h"
#include "exporter/doctor/abandoned_backups.h"
#include "exporter/doctor/backups.h"
#include "exporter/doctor/cluster.h"
#include "exporter/doctor/credentials.h"
#include "exporter/doctor/data_disk.h"
#include "exporter/doctor/destinations.h"
#include "exporter/doctor/host_problems.h"
#include "exporter/doctor/installed_service.h"
#include "exporter/doctor/members.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/etcd/reads.h"
#include "exporter/health/assess.h"
#include "exporter/health/checkup.h"
#include "exporter/host_files/protection.h"
#include "exporter/machine/api_server.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/preflight.h"
#include "exporter/snapshot/source.h"
#include "exporter/upkeep/readiness.h"

namespace warden::doctor {
namespace {

void Append(Findings& checks, Findings more) {
  std::ranges::move(more, std::back_inserter(checks));
}

Findings Unchecked(const std::string& subject, const Status& reason) {
  return {{.severity = Severity::kNotChecked,
           .subject = subject,
           .found = reason.cause(),
           .advice = reason.remedy()}};
}

// A read that wants a user: some versions tell their status to anybody, whatever the password.
Status TryLogin(etcd::Cluster& cluster, const Deadline& deadline) {
  for (const etcd::EndpointHealth& health : cluster.CheckHealth(deadline)) {
    if (health.error && etcd::IsRefusal(*health.error)) {
      return {Code::kUnauthenticated, health.error->message};
    }
  }
  return {};
}

// Begins one and leaves it at the first piece: no other call tells whether etcd would let us.
std::optional<Status> TrySnapshot(etcd::Cluster& cluster, const etcd::ClusterView& view,
                                  const Deadline& deadline, Milliseconds idle) {
  const std::vector<snapshot::Source> sources = snapshot::RankSources(view);
  if (sources.empty()) return std::nullopt;
  bool began = false;
  const std::optional<etcd::RpcError> error = cluster.Snapshot(
      sources.front().endpoint, idle, deadline, [&](const etcd::SnapshotChunk& /*chunk*/) {
        began = true;
        return Status(Code::kAborted, "this is enough");
      });
  if (began || !error) return Status();
  // Some versions refuse with a code that says nothing.
  if (etcd::IsRefusal(*error))
    return Status(Code::kPermissionDenied, error->message, error->remedy);
  return etcd::ToStatus(*error);
}

// The API server can run on other machines, so the keys count as well as the manifest.
Findings CheckKubernetes(const config::ClusterConfig& cluster, const etcd::ClusterView& view,
                         const Deadline& deadline, const Env& env) {
  const machine::ApiServerFiles server = machine::ReadApiServer(env.files);
  const std::vector<snapshot::Source> sources = snapshot::RankSources(view);
  if (!server.is_here) {
    if (sources.empty()) return {};  // the checks of the endpoints say why
    const auto has_namespace =
        etcd::MakeReads(etcd::OptionsOf(cluster), env.clock)
            ->HasKey(sources.front().endpoint, "/registry/namespaces/kube-system",
                     {.consistency = etcd::Consistency::kSerializable}, deadline);
    if (!has_namespace.ok())
      return Unchecked("kubernetes keys", etcd::ToStatus(*has_namespace.error));
    if (!*has_namespace.value) return {};
  }
  return {machine::NoteOnApiServer(server)};
}

// During `init`, nothing has had a chance to store the files.
Findings CheckControlPlaneFiles(const config::ClusterConfig& cluster, const etcd::ClusterView& view,
                                bool is_init, const Deadline& deadline, const Env& env) {
  if (!cluster.backup) return {};
  if (!cluster.backup->files) return CheckKubernetes(cluster, view, deadline, env);
  Findings checks = host_files::CheckRecipients(*cluster.backup, deadline);
  if (!is_init) Append(checks, host_files::CheckProtection(cluster, env.files, env.clock.Now()));
  // With an external etcd, the API server's files are on other hosts.
  if (!host_files::CoversApiServer(cluster, env.files))
    Append(checks, CheckKubernetes(cluster, view, deadline, env));
  return checks;
}

struct Database {
  std::uint64_t bytes = 0;  // of the largest member
  std::string version;      // of the oldest
};

Database FindDatabase(const etcd::ClusterView& view) {
  Database database;
  for (const auto& [id, endpoint] : etcd::StatusByMember(view)) {
    const etcd::MemberStatus& status = *endpoint->status.value;
    database.bytes = std::max(database.bytes, static_cast<std::uint64_t>(status.db_bytes));
    const Result<datadir::Target> known = datadir::ParseTarget(database.version);
    const Result<datadir::Target> target = datadir::ParseTarget(status.version);
    if (!known.ok() || (target.ok() && *target < *known)) database.version = status.version;
  }
  return database;
}

Examination ExamineUnconfigured(Findings checks, const diagnosis::Verdict& verdict,
                                const ExamineOptions& options, const Env& env) {
  Examination result{std::move(checks)};
  if (options.is_discovered) result.recovery = FindAbandonedBackups(env.files, verdict.cluster_id);
  if (result.recovery) Append(result.checks, health::ListFailedChecks(*result.recovery, {}));
  return result;
}

// Probes the destinations that have passed their `checks`, to which it adds its own failures.
// Returns the latest recovery point that the listing of each one supports.
std::map<std::string, WallTime> ProbeDestinations(const config::ClusterConfig& cluster,
                                                  const DestinationCheckOptions& options,
                                                  const Env& env, Findings& checks) {
  std::map<std::string, WallTime> recovery_points;
  for (const config::DestinationConfig& each : cluster.backup.value().destinations) {
    const std::string subject = "destination " + each.name;
    const auto has_failed = [&](const Finding& check) {
      return check.subject == subject && check.severity >= Severity::kWarning;
    };
    if (std::ranges::any_of(checks, has_failed) ||
        !health::CanProbeOffsite(*cluster.backup, each, env.files))
      continue;
    const WaitNotice notice(env.progress, "the destination " + each.name);
    const Result<health::OffsiteProbe> probe = health::ProbeOffsite(
        cluster, WithServiceEnvironment(each, options), env.WithProgress(NoProgress()));
    if (!probe.ok()) {
      checks.push_back(
          {.severity = Severity::kWarning,
           .subject = subject,
           .found = "cannot check which data a recovery would restore: " + probe.error().cause(),
           .advice = AdviseOnFailedTry(probe.error(), each)});
    } else if (probe->passed()) {
      recovery_points[each.name] = probe->restorable_until.value();
    }
  }
  return recovery_points;
}

// Adds the checks of the backups and the destinations, and the recovery checklist.
void ExamineBackups(const health::Sources& sources, const etcd::ClusterView& view,
                    const diagnosis::Verdict& verdict, health::DaemonState daemon,
                    const ExamineOptions& options, const Env& env, Examination& result) {
  const config::ClusterConfig& cluster = sources.config;
  const config::BackupConfig& backup = cluster.backup.value();
  Findings& checks = result.checks;
  DestinationCheckOptions copies{
      .cluster_id = etcd::MainClusterId(view), .timeout = options.timeout, .kit = options.kit};
  if (!backup.destinations.empty() && IsInstalledConfig(options.config_file)) {
    const auto service = IfPresent(ReadServiceEnvironment(env.files));
    if (service.ok()) copies.environment = *service;
    if (!service.ok()) Append(checks, Unchecked("service environment", service.error()));
  }
  // Root could do what the daemon cannot.
  const Result<ActAsOwner> acting = ActAsOwner::Of(backup.directory);
  if (!acting.ok()) Append(checks, Unchecked("permissions", acting.error()));
  KeyTest key_test;
  if (options.saved_key != nullptr)
    key_test = TestSavedKey(backup, *options.saved_key, copies, env);
  Findings destinations = CheckDestinations(cluster, copies, env);
  const bool is_init = options.kit != nullptr;
  const std::map<std::string, WallTime> listed =
      is_init ? std::map<std::string, WallTime>()
              : ProbeDestinations(cluster, copies, env, destinations);
  Append(destinations, key_test.damage);

  const Database database = FindDatabase(view);
  std::optional<std::uint64_t> quota;
  for (const auto& member : verdict.members) quota = std::max(quota, member.quota.bytes);
  health::BackupFacts facts = health::GatherBackups(sources, health::ReadDisk(sources));
  // The daemon's records cannot know about files that were deleted since its last listing.
  for (offsite::DestinationSubject& each : facts.destinations) {
    if (facts.archive && listed.contains(each.name)) each.archived = listed.at(each.name);
  }
  const bool has_trigger = options.has_webhook || HasRecentManualBackup(facts.catalogue);
  Append(checks, CheckBackupPolicy(cluster, has_trigger));
  Append(checks, CheckCatalogue(sources, facts, database.bytes, quota));
  Append(checks, CheckUpgrade(cluster, view, env.files));
  // The "copies" lines come from the cache, which the destination may have just contradicted.
  if (WorstOf(destinations) >= Severity::kWarning) {
    std::erase_if(checks, [](const Finding& check) {
      return check.subject == "copies" && check.severity == Severity::kOk;
    });
  }
  Append(checks, destinations);
  Append(checks, key_test.key);
  Append(checks, key_test.older_copies);
  Append(checks, CheckDrills(cluster, database.version, env.After(options.timeout)));
  if (is_init) return;  // nothing has run yet

  health::RecoveryEvidence evidence{
      .config = backup, .backups = facts, .verdict = &verdict, .daemon = daemon};
  for (const Finding& each : destinations)
    evidence.tests.emplace_back(health::CheckId::kOffsite, each);
  for (const Finding& each : key_test.key) evidence.tests.emplace_back(health::CheckId::kKey, each);
  result.recovery = health::AssessRecovery(evidence);
  Findings reported = checks;
  reported.push_back({.alert = "EtcdWardenDown"});  // by ExamineDaemon()
  Append(checks, health::ListFailedChecks(*result.recovery, reported));
}

// The repair checks find some of the problems that AddHostProblems has reported.
Findings DropRepeatedChecks(Findings readiness, const diagnosis::Verdict& verdict) {
  for (const Finding& reported : verdict.findings) {
    std::erase_if(readiness, [&](const Finding& each) {
      // In a split, a new peer URL would only change the stray cluster.
      const bool explains_address =
          reported.cause == Cause::kSplitView || reported.subject == machine::kAddressCheck;
      return each.subject.ends_with(": " + reported.subject) ||
             (explains_address && each.subject.starts_with("address of " + reported.member));
    });
  }
  return readiness;
}

}  // namespace

Examination ExamineCluster(const config::ClusterConfig& cluster, const ExamineOptions& options,
                           const Env& env) {
  const Milliseconds timeout = options.timeout;
  const std::unique_ptr<etcd::Cluster> etcd =
      etcd::MakeCluster(etcd::OptionsOf(cluster), env.clock);
  const auto in_time = [&] { return env.After(timeout); };
  std::optional<WaitNotice> notice(std::in_place, env.progress, "the etcd members");
  CredentialUse use;
  health::Checkup checkup(cluster, AskForReadings(options.config_file, cluster, use), env.files,
                          env.clock, in_time());
  checkup.IncludePeerCertificates();
  checkup.Begin(cluster.endpoints);
  const std::shared_ptr<etcd::Observation> observation =
      etcd::ObserveAll(*etcd, env.clock, timeout, env.stop);
  const etcd::ClusterView& view = observation->Wait();
  collector::CertificateFiles certificates(cluster.tls);
  const std::unique_ptr<Logger> log = MakeStderrLogger(LogLevel::kError, LogFormat::kLogfmt);
  const health::Sources sources{.config = cluster,
                                .files = env.files,
                                .clock = env.clock,
                                .log = *log,
                                .certificates = certificates};
  const auto found = machine::FindInstalled(env.files, machine::ThisMachine());
  const auto installed = found.ok() ? *found : std::vector<machine::InstalledEtcd>();
  health::EtcdFacts gathered = health::GatherEtcd(sources, view, installed);
  diagnosis::Verdict& verdict = gathered.subject.verdict;
  verdict = checkup.Finish(view);
  const auto down = ExplainDownMembers(FindDownEtcds(env.files, verdict), verdict);
  AddHostProblems(env.files, gathered.now, verdict);
  // For `status`, such a member is healthy. `doctor` is asked whether it will stay so.
  for (Finding& each : verdict.findings) {
    if (each.cause == Cause::kRestartUnsafe) each.severity = Severity::kError;
  }
  const ClusterFacts facts{.config = cluster,
                           .view = view,
                           .health = health::AssessEtcd(gathered),
                           .now = gathered.now,
                           .down = down};
  Findings checks = CheckEndpoints(facts);
  if (!facts.health.is_kine) Append(checks, CheckCoverage(facts));
  Append(checks, CheckHealth(facts));
  Append(checks, verdict.unchecked);
  Findings credentials = CheckCredentialCopies(env.files, cluster.tls, use, env.clock.Now());
  Findings expiry = CheckCertificates(facts);
  // An "ok" for files that the daemon does not use would be misleading.
  if (WorstOf(credentials) < Severity::kWarning || WorstOf(expiry) != Severity::kOk)
    Append(checks, std::move(expiry));
  Append(checks, std::move(credentials));
  Append(checks, CheckCredentialWatcher(env.files, cluster.tls, use));
  if (facts.health.is_kine) return {checks};  // it has no users, snapshots or data directory
  if (cluster.auth) Append(checks, CheckLogin(facts, TryLogin(*etcd, in_time())));
  Append(checks, CheckRights(facts, TrySnapshot(*etcd, view, in_time(), timeout)));
  Append(checks, CheckClocks(facts));
  if (!found.ok()) Append(checks, Unchecked("settings", found.error()));
  Append(checks, CheckSettings(gathered.local_members));
  const upkeep::Look look{.view = view,
                          .members = etcd::AgreedMembers(view).value_or(etcd::MemberList())};
  Append(checks, CheckDataDisks(env.files, installed, look.members));
  Append(checks, DropRepeatedChecks(upkeep::CheckReadiness(look, installed, env), verdict));
  Append(checks, CheckStaleMembers(look, *etcd, env));
  Append(checks, CheckV2Keys(*etcd, view, in_time()));
  if (cluster.name.empty()) return ExamineUnconfigured(std::move(checks), verdict, options, env);
  Append(checks, CheckControlPlaneFiles(cluster, view, options.kit != nullptr, in_time(), env));
  notice.reset();
  Examination result{std::move(checks)};
  if (cluster.backup) {
    ExamineBackups(sources, view, verdict, checkup.daemon_state(), options, env, result);
  } else {
    Append(result.checks, CheckBackupPolicy(cluster, options.has_webhook));
    result.recovery = health::AssessWithoutBackups();
  }
  for (Finding& check : result.checks) check.cluster = cluster.name;
  return result;
}

}  // namespace warden::doctor
