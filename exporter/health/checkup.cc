#include "exporter/health/checkup.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/inconsistent_members.h"
#include "exporter/backup/restore_record.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/offsite/share.h"

namespace warden::health {
namespace {

constexpr Seconds kCheckupPause{1};
constexpr Milliseconds kCheckupMetricsTimeMin{200};
constexpr int kCheckupReadingsMax = 5;
constexpr std::size_t kCheckupThreads = 8;
constexpr Seconds kBackupDirectoryTimeout{2};
constexpr Seconds kGapCheckTime{2};
constexpr int kGapChecksMax = 8;
// The daemon waits for a hanging member for as long as the command does before it responds.
constexpr Seconds kDaemonGracePeriod{2};

Finding DescribeUnchecked(const char* subject, const char* prefix, const Status& error) {
  return {.severity = Severity::kNotChecked,
          .subject = subject,
          .found = prefix + error.cause(),
          .advice = error.remedy()};
}

}  // namespace

Json ShareReadings(const Sources& sources, const etcd::ClusterView& view) {
  const EtcdFacts facts = GatherEtcd(sources, view, {});
  diagnosis::SharedReadings shared{.taken = sources.clock.Steady(),
                                   .cluster_id = facts.subject.verdict.cluster_id,
                                   .trends = sources.monitor->history(),
                                   .mismatched = facts.mismatched,
                                   .loss = facts.loss,
                                   .view = view};
  if (facts.subject.known) shared.members = facts.subject.known->members;
  for (const etcd::EndpointView& each : view.endpoints) {
    if (each.status.ok()) continue;
    shared.failed_calls[each.endpoint.url] = {each.status.error->message, each.has_answered};
  }
  // The command needs the events only for the start times of its own findings.
  shared.trends.timeline.events.clear();
  for (const Finding& finding : facts.subject.verdict.findings) {
    if (finding.since) shared.trends.timeline.events.push_back({finding, *finding.since});
  }
  return WriteRecord(shared);
}

Checkup::Checkup(const config::ClusterConfig& config, const DaemonQuery& query_daemon, Files& files,
                 const Clock& clock, const Deadline& deadline)
    : config_(config),
      files_(files),
      clock_(clock),
      deadline_(deadline),
      // A slow disk can delay /metrics, but a frozen member must not use up the whole deadline.
      metrics_timeout_(
          std::clamp<Nanoseconds>((deadline_.at - clock.Steady()) / 3, Seconds(2), Seconds(5))),
      pool_(kCheckupThreads),
      monitor_(std::make_shared<collector::Monitor>(
          config, etcd::MakeCluster(etcd::OptionsOf(config), clock), clock, &pool_)),
      daemon_(std::async(std::launch::async, query_daemon,
                         Deadline{.at = deadline.at + kDaemonGracePeriod, .stop = deadline.stop})) {
}

void Checkup::ReadRepeatedly(const config::Endpoint& endpoint) {
  for (int count = 1; clock_.Steady() + kCheckupMetricsTimeMin < deadline_.at; ++count) {
    const SteadyTime end = std::min(deadline_.at, clock_.Steady() + metrics_timeout_);
    const bool is_read = monitor_->Read(endpoint, {end, deadline_.stop}).reading.metrics.ok();
    // An unfinished fan-out means that a member hangs, and newer readings are then better evidence.
    const bool continues = monitor_->NeedsAnotherReading(endpoint)
                               ? count < kCheckupReadingsMax || !is_observed_
                               : !is_observed_;
    const bool has_time = clock_.Steady() + kCheckupPause + kCheckupMetricsTimeMin < deadline_.at;
    if (!is_read || !continues || !has_time || deadline_.stop.stop_requested()) return;
    Pause(kCheckupPause, deadline_.stop);
  }
}

void Checkup::Begin(const std::vector<config::Endpoint>& endpoints) {
  for (const config::Endpoint& endpoint : endpoints) {
    if (!begun_.insert(endpoint.url).second) continue;
    readers_.emplace_back([this, endpoint] { ReadRepeatedly(endpoint); });
  }
}

diagnosis::Trends Checkup::AwaitOwnReadings(const etcd::ClusterView& view) {
  is_observed_ = true;
  for (const etcd::EndpointView& endpoint : view.endpoints) Begin({endpoint.endpoint});
  readers_.clear();
  // A preliminary verdict decides which peer certificates are checked.
  monitor_->Diagnose({.view = view});
  monitor_->AwaitReadings(std::min(deadline_.at, clock_.Steady() + kCheckupPause));
  return monitor_->history();
}

DaemonState Checkup::ClassifyDaemonState(const Status& response) const {
  if (response.ok()) return DaemonState::kRunning;
  if (response.code() == Code::kDeadlineExceeded) return DaemonState::kHung;
  if (response.code() != Code::kNotFound || !config_.backup) return DaemonState::kUnknown;
  // A daemon in a container, or with another path to the configuration, has no socket here.
  const auto is_locked = std::make_shared<bool>(false);
  const auto read = [is_locked, files = &files_,
                     lock = config_.backup->directory / backup::kLockName]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(const auto locked, IfPresent(files->IsLocked(lock)));
    *is_locked = locked.value_or(false);
    return {};
  };
  const Deadline read_deadline{.at = SystemClock().Steady() + kBackupDirectoryTimeout, .stop = {}};
  const Status is_read = offsite::AccessShare(config_.backup->directory, read, read_deadline);
  return is_read.ok() && !*is_locked ? DaemonState::kStopped : DaemonState::kUnknown;
}

Result<diagnosis::SharedReadings> Checkup::AwaitDaemon(const etcd::ClusterView& view) {
  const Result<Json> json = daemon_.get();
  daemon_state_ = ClassifyDaemonState(json.status());
  WARDEN_RETURN_IF_ERROR(json.status());
  WARDEN_ASSIGN_OR_RETURN(diagnosis::SharedReadings shared,
                          ReadRecord<diagnosis::SharedReadings>(ParsedJson(*json))
                              .WithContext("the daemon's response cannot be read"));
  if (shared.cluster_id && etcd::MainClusterId(view, shared.cluster_id) != shared.cluster_id) {
    return Status(Code::kFailedPrecondition,
                  "the daemon watches another cluster, " + FormatId(*shared.cluster_id));
  }
  // A time namespace shifts the monotonic clock.
  if (std::chrono::abs(shared.taken - view.began) > view.duration + Seconds(60))
    return Status(Code::kFailedPrecondition, "the daemon's clock differs from this command's");
  return shared;
}

// A command cannot wait for scrapes to confirm a gap, so it queries the members again.
void Checkup::ConfirmRevisionGaps(const etcd::ClusterView& view,
                                  std::optional<std::uint64_t> cluster_id,
                                  diagnosis::RevisionGaps& gaps) const {
  gaps.Add(view, cluster_id);
  if (!gaps.HasUnconfirmed()) return;
  etcd::ClusterOptions options = etcd::OptionsOf(config_);
  options.endpoints.clear();
  for (const auto& [id, member] : etcd::StatusByMember(view, cluster_id))
    options.endpoints.push_back(member->endpoint);
  if (options.endpoints.size() < 2) return;
  const auto cluster = etcd::MakeCluster(options, clock_);
  const Deadline end{.at = clock_.Steady() + kGapCheckTime, .stop = deadline_.stop};
  for (int i = 0; i < kGapChecksMax && gaps.HasUnconfirmed() && clock_.Steady() < end.at; ++i)
    gaps.Add(cluster->Observe(end)->Wait(), cluster_id);
}

Result<std::vector<std::uint64_t>> Checkup::ReadMismatched(const etcd::ClusterView& view) const {
  const auto ids = std::make_shared<std::vector<std::uint64_t>>();
  if (!config_.backup) return *ids;
  const auto read = [ids, files = &files_, directory = config_.backup->directory,
                     members = etcd::AgreedMembers(view).value_or(etcd::MemberList()),
                     now = clock_.Now()]() -> Status {
    const auto cache = backup::SummaryCache::Of(*files, directory);
    WARDEN_ASSIGN_OR_RETURN(const auto backups, IfPresent(cache->Read(backup::Freshness::kRecent)));
    if (!backups) return {};
    for (const auto& [id, found] : backup::FindInconsistentMembers(**backups, members, now))
      ids->push_back(id);
    return {};
  };
  const Deadline read_deadline{.at = SystemClock().Steady() + kBackupDirectoryTimeout, .stop = {}};
  WARDEN_RETURN_IF_ERROR(offsite::AccessShare(config_.backup->directory, read, read_deadline));
  return *ids;
}

// The backup disk can hang, which must not prevent the members from being shown.
Result<std::optional<diagnosis::DataLoss>> Checkup::ReadLoss(
    const diagnosis::Evidence& evidence) const {
  const auto loss = std::make_shared<std::optional<diagnosis::DataLoss>>();
  if (!config_.backup) return *loss;
  const auto read = [loss, files = &files_, directory = config_.backup->directory,
                     verdict = diagnosis::Diagnose(evidence),
                     began = evidence.view.started]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(*loss, FindLostData(*files, directory, verdict, began));
    return {};
  };
  const Deadline read_deadline{.at = SystemClock().Steady() + kBackupDirectoryTimeout, .stop = {}};
  WARDEN_RETURN_IF_ERROR(offsite::AccessShare(config_.backup->directory, read, read_deadline));
  if (!*loss) return *loss;
  const auto cluster = etcd::MakeCluster(etcd::OptionsOf(config_), clock_);
  return backup::UnlessRestored(**loss, config_.backup->directory, *cluster,
                                {.files = files_, .clock = clock_, .stop = deadline_.stop});
}

diagnosis::Verdict Checkup::Finish(const etcd::ClusterView& view) {
  Findings unchecked;
  for (const etcd::EndpointView& each : view.endpoints) {
    if (!each.member_list || each.member_list->ok()) continue;
    const Status error = etcd::ToStatus(*each.member_list->error).WithContext(each.endpoint.url);
    unchecked.push_back(DescribeUnchecked("members", "a member list is not compared: ", error));
  }

  const diagnosis::Trends own = AwaitOwnReadings(view);
  const Result<diagnosis::SharedReadings> daemon = AwaitDaemon(view);
  diagnosis::Evidence evidence{.view = view};
  AddConfig(config_, evidence);
  diagnosis::Trends trends;
  if (daemon.ok()) {
    trends = daemon->trends;
    evidence.cluster_id = daemon->cluster_id;
    if (!etcd::AgreedMembers(view, daemon->cluster_id)) evidence.members = &daemon->members;
    evidence.mismatched = daemon->mismatched;
    evidence.loss = daemon->loss;
    evidence.daemon_calls = &daemon->failed_calls;
  } else if (!config_.name.empty() || daemon.error().code() != Code::kNotFound) {
    unchecked.push_back(DescribeUnchecked(
        "trends", "hashes, restarts, leaks and slow trends are not checked, because ",
        daemon.error()));
  }
  trends.AddReadingsOf(own);
  ConfirmRevisionGaps(view, evidence.cluster_id, trends.revision_gaps);
  evidence.history = &trends;

  // An unreadable record makes the cluster's state unknown, unless the daemon has made the same
  // check, or this user is not meant to read the backups.
  const auto loss = ReadLoss(evidence);
  if (!loss.ok() && (daemon.ok() || loss.error().Is(kAccessDenied))) {
    unchecked.push_back(DescribeUnchecked("data", diagnosis::kLossUnknown, loss.error()));
    unchecked.back().cause = Cause::kDataUnknown;
  } else if (!loss.ok() || loss->has_value()) {
    evidence.loss = loss;
  }
  if (!daemon.ok() && loss.ok()) {
    evidence.mismatched = ReadMismatched(view)
                              .IgnoreError("without a daemon, hashes are reported as unchecked")
                              .value_or(std::vector<std::uint64_t>());
  }

  evidence.read_contents = [&] { return ReadBackupContents(config_, files_, clock_.Now()); };
  diagnosis::Verdict verdict = diagnosis::Diagnose(evidence);
  verdict.unchecked = std::move(unchecked);
  trends.SetStartTimes(verdict.findings);
  if (daemon.ok() && !verdict.is_latency_judged) {
    verdict.unchecked.push_back({.severity = Severity::kNotChecked,
                                 .subject = "latency",
                                 .found = diagnosis::kLatencyNotJudged});
  }
  if (daemon.ok()) {
    // Show each finding with the severity of the alert that the daemon raises for it.
    trends.incidents.Add(verdict, view.started);
    diagnosis::Escalate(verdict.findings, trends.incidents.incidents());
  }
  return verdict;
}

}  // namespace warden::health
