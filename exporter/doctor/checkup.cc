#include "exporter/doctor/checkup.h"

#include <memory>
#include <utility>

#include "exporter/doctor/credentials.h"
#include "exporter/health/data_watch.h"
#include "exporter/health/facts.h"
#include "exporter/offsite/share.h"

namespace warden::doctor {
namespace {

constexpr Seconds kDiskPatience{2};
// The daemon waits for a hanging member as long as the command does, and answers only then.
constexpr Seconds kDaemonPatience{2};

// The disk of the backups can hang, and must not keep the members from being shown.
Result<Findings> ReadLostData(const Files::Path& directory, const etcd::ClusterView& view) {
  const auto found = std::make_shared<Findings>();
  const auto read = [found, directory, verdict = diagnosis::Diagnose({.view = view}),
                     began = view.started]() -> Status {
    PosixFiles files;
    WARDEN_ASSIGN_OR_RETURN(*found, health::FindLostData(files, directory, verdict, began));
    return {};
  };
  const Status status = offsite::AccessShare(
      directory, read, {.at = SystemClock().Steady() + kDiskPatience, .stop = {}});
  if (status.code() == Code::kNotFound) return Findings();
  if (!status.ok()) return status.WithContext("it is unknown whether the cluster has lost data");
  return *found;
}

}  // namespace

FullCheckup::FullCheckup(const config::ClusterConfig& config,
                         const std::optional<DaemonFlags>& daemon, const Clock& clock,
                         const Deadline& deadline)
    : config_(config),
      clock_(clock),
      flags_(daemon.value_or(DaemonFlags())),
      own_(config, clock, deadline),
      daemon_(std::async(std::launch::async, AskDaemon, daemon, config.name,
                         Deadline{.at = deadline.at + kDaemonPatience, .stop = deadline.stop})) {}

CheckupResult FullCheckup::Finish(const etcd::ClusterView& view) {
  CheckupResult result;
  Findings remembered;
  const auto take = [&](const Result<Findings>& findings, const std::string& subject) {
    if (findings.ok()) {
      remembered.insert(remembered.end(), findings->begin(), findings->end());
    } else if (!config_.name.empty()) {
      result.unseen.push_back({.severity = Severity::kNotChecked,
                               .subject = subject,
                               .found = findings.error().message()});
    }
  };
  take(daemon_.get(), "trends");
  if (config_.backup) take(ReadLostData(config_.backup->directory, view), "data");
  PosixFiles files;
  result.credentials = CheckCredentialCopies(files, config_.tls, flags_, clock_.Now());
  const auto describe_largest = [&] {
    return health::DescribeLargest(config_, files, clock_.Now());
  };
  result.verdict = own_.Finish(view, describe_largest, std::move(remembered));
  return result;
}

}  // namespace warden::doctor
