// The verdict for `status` and `doctor`: their own look at the members, together with what the
// running daemon and the backup directory remember.
#pragma once

#include <future>
#include <optional>
#include <vector>

#include "exporter/collector/checkup.h"
#include "exporter/doctor/running_daemon.h"

namespace warden::doctor {

struct CheckupResult {
  diagnosis::Verdict verdict;
  Findings unseen;       // says what could not be checked, and why
  Findings credentials;  // problems with the daemon's copies of the TLS files
};

// Not thread-safe. `config` and `clock` outlive the object.
class FullCheckup {
 public:
  // Begins to ask the daemon.
  FullCheckup(const config::ClusterConfig& config, const std::optional<DaemonFlags>& daemon,
              const Clock& clock, const Deadline& deadline);

  // As those of collector::Checkup.
  void Begin(const std::vector<config::Endpoint>& endpoints) { own_.Begin(endpoints); }
  CheckupResult Finish(const etcd::ClusterView& view);

 private:
  const config::ClusterConfig& config_;
  const Clock& clock_;
  const DaemonFlags flags_;
  collector::Checkup own_;
  std::future<Result<Findings>> daemon_;
};

}  // namespace warden::doctor
