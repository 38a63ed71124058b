#include "exporter/recover/inspector.h"

#include <algorithm>

#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/startup_check.h"
#include "exporter/etcd/scan_time.h"
#include "exporter/machine/host_errors.h"
#include "exporter/machine/mismatches.h"
#include "exporter/machine/supervised_node.h"
#include "exporter/recover/database.h"
#include "exporter/recover/readiness.h"

namespace warden::recover {
namespace {

bool IsFileDamage(machine::EndCause cause) {
  using machine::EndCause;
  return cause == EndCause::kDatabaseCorrupt || cause == EndCause::kDatabaseBehind ||
         cause == EndCause::kWalCorrupt || cause == EndCause::kSnapshotMissing;
}

bool HasContainerExited(const machine::InstalledEtcd& etcd) {
  if (!etcd.supervisor) return false;
  const auto state = etcd.supervisor->Execute(machine::Control::kDescribeExit)
                         .IgnoreError("the log and the timeout still end the wait");
  return state && !state->empty();
}

}  // namespace

Status HostInspector::WithNode(const std::function<void(machine::MemberNode&)>& action) const {
  WARDEN_RETURN_IF_ERROR(CheckIsManaged(etcd_));
  const auto probes = machine::MakeNodeProbes({}, "crictl", env_.clock);
  WARDEN_ASSIGN_OR_RETURN(
      const auto node,
      machine::OpenNode(etcd_, machine::MachineOptions("/etc/kubernetes/manifests"),
                        {env_.WithProgress(NoProgress()), *probes}));
  action(*node);
  return {};
}

std::string HostInspector::DescribeLogEnd() const {
  const Result<datadir::LogState> log = datadir::ReadLog(env_.files, WalDirectoryOf(etcd_));
  return log.ok() ? std::to_string(log->last_term) + "-" + std::to_string(log->last_index())
                  : "none";
}

HostFacts HostInspector::Inspect(const Member& listed, const etcd::ClusterOptions& own) {
  HostFacts facts = InspectHost(etcd_, own, reader_, env_);
  const Members& known = facts.data.members;
  const auto itself = std::ranges::find(known, facts.data.member_id, &Member::id);
  // The WAL has been read only if the member is not working.
  const bool is_intact = facts.data.state == DataState::kIntact;
  const bool works = is_intact && !facts.data.history.log;
  // A working member without writes may have been started on the wrong directory.
  const bool needs_log = !works || !facts.data.history.has_writes();
  const machine::EtcdLog log = needs_log ? ReadEtcdLog(env_.files, etcd_) : machine::EtcdLog();
  facts.setup = InspectEtcd(etcd_, log, facts.is_running, env_);
  if (const Status& trial = facts.setup.trial.unchecked; !trial.ok())
    facts.unchecked.push_back(trial.WithContext("whether etcd accepts its settings"));

  const Member& stored = itself == known.end() ? listed : *itself;
  // A cluster that is rebuilt with URLs at which etcd no longer listens would never form.
  const bool is_reconfigured = !etcd_.peer_urls.empty() &&
                               ListensForPeersAt(facts.setup, etcd_.peer_urls) &&
                               !ListensForPeersAt(facts.setup, stored.peer_urls);
  if (!is_reconfigured) AdoptPeerUrls(stored, env_, etcd_);
  facts.member = MemberOf(etcd_);
  if (!is_intact || works) return facts;
  facts.end = machine::FindEtcdEnd(log.lines);
  const auto failed_at = IfPresent(env_.files.ReadAll(failed_start_file_, 100));
  if (!failed_at.ok()) facts.unchecked.push_back(failed_at.error());
  facts.has_failed_start = failed_at.ok() && *failed_at == DescribeLogEnd();
  // Trust etcd's verdict over our file checks, but only after a failed start on this data, because
  // an older log line may be outdated.
  if (facts.has_failed_start && facts.end && IsFileDamage(facts.end->cause)) {
    facts.data.state = DataState::kDamaged;
    facts.data.fault = "etcd exited with " + DescribeEnd(*facts.end);
  }
  return facts;
}

const mvcc::HistorySummary& HostInspector::Sample(const mvcc::SamplePoints& points, bool works) {
  reader_.Sample(points, works);
  return reader_.data().history;
}

HashComparison HostInspector::CompareStopped(etcd::Cluster& cluster) {
  const mvcc::HistorySummary& history = reader_.data().history;
  const auto database = Database::Open(env_.files, datadir::DatabaseIn(etcd_.data_dir));
  if (!database.ok()) return {.failure = database.error().message()};
  const auto file = env_.files.Stat(datadir::DatabaseIn(etcd_.data_dir));
  if (!file.ok()) return {.failure = file.error().message()};
  const Seconds timeout =
      snapshot::kAttestTimeout + etcd::ScanTime(static_cast<std::int64_t>(file->size_bytes));
  const snapshot::Attestation compared =
      snapshot::Attest({env_, cluster, config::AttestPolicy::kAll, history.cluster_id.value_or(0)},
                       database->keys(), history.revision.value_or(0), env_.After(timeout));
  if (compared.verdict == snapshot::Verdict::kMismatch) return {.mismatched = {MemberOf(etcd_)}};
  return {.failure = compared.verdict == snapshot::Verdict::kAttested ? "" : compared.reason};
}

Readiness HostInspector::CheckRepair(const Members& members, const Credentials& credentials) {
  Readiness readiness;
  if (Status access = machine::CheckDataAccess(etcd_); !access.ok()) readiness.start = {access};
  const Status opened = WithNode([&](machine::MemberNode& node) {
    readiness.replace = FindJoinBlockers(etcd_, members, node, env_.files);
  });
  if (!opened.ok()) readiness.start = readiness.replace = {opened};
  const auto database = Database::Open(env_.files, datadir::DatabaseIn(etcd_.data_dir));
  const Status login =
      database.ok() ? database->CheckLogin(credentials, env_.clock.Now(), env_.stop) : Status();
  if (login.code() == Code::kUnauthenticated) readiness.login = {login};
  if (database.ok()) readiness.cluster_version = database->keys().contents().cluster_version;
  // SalvageSteps::Check reports a database that cannot be found.
  const auto file = env_.files.Stat(datadir::DatabaseIn(etcd_.data_dir));
  if (file.ok()) readiness.database_bytes = file->size_bytes;
  return readiness;
}

void HostInspector::MarkLogBeforeStart() {
  log_before_start_ = machine::ReadEtcdLog(env_.files, etcd_);
}

Result<StartResult> HostInspector::CheckStart(bool is_late) {
  // A start script can exit without any message from etcd. Ask first, so that the log is complete.
  const bool has_exited = HasContainerExited(etcd_);
  const machine::EtcdLog log = machine::ReadEtcdLog(env_.files, etcd_);
  if (!log_before_start_) log_before_start_ = log;  // this agent did not start etcd
  // In a restart loop, the next etcd may already be running.
  StartResult result{.end = machine::FindNewEtcdEnd(*log_before_start_, log)};
  // etcd logs no error if systemd or the kernel ends it.
  const auto killed = machine::FindServiceExit(ListNewLines(*log_before_start_, log));
  if (killed && killed->reason != machine::ServiceExit::Reason::kNotExecuted)
    result.end = machine::EtcdEnd{.message = killed->message};
  result.has_ended = has_exited || result.end.has_value();
  if (is_late && !result.has_ended) {
    WARDEN_ASSIGN_OR_RETURN(const bool is_running, IsRunning(env_.files, etcd_));
    result.has_ended = !is_running;
    result.end =
        is_running ? machine::FindStartupBlocker(log.lines) : machine::FindEtcdEnd(log.lines);
  }
  if (result.has_ended && env_.files.MakeDirectories(failed_start_file_.parent_path()).ok()) {
    WriteAtomically(env_.files, failed_start_file_, DescribeLogEnd())
        .IgnoreError("the next run then tries the start once more");
  }
  return result;
}

}  // namespace warden::recover
