// The agent's steps that inspect its host. None of them changes a member.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "exporter/machine/member_node.h"
#include "exporter/recover/inspection.h"
#include "exporter/recover/request.h"

namespace warden::recover {

// `etcd` must outlive the inspector.
class HostInspector {
 public:
  // `failed_start_file` records a failed start for later runs. The record applies until the WAL
  // changes or, on a plain host, until the next reboot.
  HostInspector(machine::InstalledEtcd& etcd, Files::Path failed_start_file, Env env)
      : etcd_(etcd),
        failed_start_file_(std::move(failed_start_file)),
        env_(std::move(env)),
        reader_(etcd, env_) {}

  // Collects the host's facts, and corrects stale peer URLs in `etcd`. `listed` is the member as
  // the other hosts know it, and `own` connects to the local etcd.
  HostFacts Inspect(const Member& listed, const etcd::ClusterOptions& own);
  const mvcc::HistorySummary& Sample(const mvcc::SamplePoints& points, bool works);
  // Compares the hash of the stopped member's database with the running cluster.
  HashComparison CompareStopped(etcd::Cluster& cluster);

  // Checks whether this member could be started or replaced in a cluster with these members.
  Readiness CheckRepair(const Members& members, const Credentials& credentials);

  // Call this before starting etcd, so that CheckStart() ignores the log lines of earlier runs.
  void MarkLogBeforeStart();
  // Reports whether etcd has exited. Set `is_late` after the timeout: an etcd that is not running
  // then counts as exited, even if its log shows no error.
  Result<StartResult> CheckStart(bool is_late);

 private:
  Status WithNode(const std::function<void(machine::MemberNode&)>& action) const;
  // Returns the WAL's last term and index.
  std::string DescribeLogEnd() const;

  machine::InstalledEtcd& etcd_;
  const Files::Path failed_start_file_;
  const Env env_;
  MemberDataReader reader_;
  std::optional<machine::EtcdLog> log_before_start_;
};

}  // namespace warden::recover
