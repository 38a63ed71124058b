#include "exporter/collector/monitor.h"

#include <algorithm>
#include <utility>

#include "exporter/base/resolver.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::collector {
namespace {

constexpr Seconds kReadingTimeout{4};
constexpr Seconds kVersionTimeout{2};
// Both extra readings of a slow observation end before its reads time out, after 3 s.
constexpr Milliseconds kSlowObservation{800};
constexpr Milliseconds kReadingPause{1500};
constexpr Milliseconds kExtraReadingAge{500};
// How often a peer certificate is read: if it is expiring or suspect, and otherwise.
constexpr Seconds kSuspectCertificateAge{30};
constexpr Seconds kCertificateAge{3600};

bool MayHaveExpiredCertificate(const diagnosis::Verdict& verdict,
                               const diagnosis::MemberVerdict& member) {
  return std::ranges::any_of(verdict.findings, [&](const Finding& finding) {
    const diagnosis::CauseEntry& cause = diagnosis::EntryOf(finding.cause);
    return cause.follow_up == diagnosis::CauseEntry::FollowUp::kAllCertificates ||
           (finding.member_id == member.id && cause.SuspectsOwnCertificate());
  });
}

}  // namespace

Monitor::Monitor(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
                 const Clock& clock, TaskPool* pool)
    : settings_(config.member_metrics),
      limits_(config.limits),
      cluster_(std::move(cluster)),
      clock_(clock),
      pool_(pool),
      endpoints_(config.endpoints) {
  history_.incidents = diagnosis::IncidentLog(config.name);
}

// A blocked database also blocks /metrics, so a timeout is confirmed with /version, which does not
// use the database.
bool Monitor::IsPortClosed(const config::Endpoint& endpoint, const etcd::MetricsReading& reading,
                           const std::stop_token& stop) const {
  if (reading.metrics.ok() || !reading.is_at_client_port || reading.has_handshake_failed)
    return false;
  const Code code = reading.metrics.error().code();
  // Without an address or a socket, the port was never tried.
  if (!reading.was_connected) return !reading.has_lookup_failed && code != Code::kUnknown;
  if (code != Code::kDeadlineExceeded) return false;
  const Deadline soon{.at = clock_.Steady() + kVersionTimeout, .stop = stop};
  const Status version = cluster_->ReadPage(endpoint, "/version", soon).status();
  return version.code() == Code::kDeadlineExceeded && !version.Is(kHostLookupFailed);
}

etcd::MetricsPage Monitor::Read(const config::Endpoint& endpoint, const Deadline& deadline) {
  const SteadyTime began = clock_.Steady();
  etcd::MetricsPage page = cluster_->ReadMetrics(endpoint, deadline);
  if (deadline.stop.stop_requested()) return page;
  const MutexLock lock(mutex_);
  last_started_[endpoint.url] = began;
  history_.readings[endpoint.url].Add(page.reading);
  return page;
}

void Monitor::StartReading(const config::Endpoint& endpoint) {
  running_.insert(endpoint.url);
  pool_->RunAfter({}, [self = shared_from_this(), endpoint](const std::stop_token& stop) {
    const etcd::MetricsPage page =
        self->Read(endpoint, {.at = self->clock_.Steady() + kReadingTimeout, .stop = stop});
    const bool is_closed = self->IsPortClosed(endpoint, page.reading, stop);
    const MutexLock lock(self->mutex_);
    if (!stop.stop_requested())
      self->history_.readings[endpoint.url].RecordPortState(is_closed, page.reading.finished);
    self->running_.erase(endpoint.url);
    self->finished_.NotifyAll();
  });
}

void Monitor::StartReadings(Nanoseconds age) {
  if (pool_ == nullptr) return;
  const SteadyTime now = clock_.Steady();
  for (const config::Endpoint& endpoint : endpoints_) {
    const auto last = last_started_.find(endpoint.url);
    const bool is_due = last == last_started_.end() || now - last->second >= age;
    if (is_due && !running_.contains(endpoint.url)) StartReading(endpoint);
  }
}

void Monitor::ReadAgainSoon() {
  if (pool_ == nullptr || std::exchange(will_read_again_, true)) return;
  pool_->RunAfter(kReadingPause, [self = shared_from_this()](const std::stop_token&) {
    const MutexLock lock(self->mutex_);
    self->will_read_again_ = false;
    self->StartReadings(kExtraReadingAge);
  });
}

void Monitor::Follow(const std::shared_ptr<etcd::Observation>& observation) {
  if (pool_ == nullptr) return;
  const MutexLock lock(mutex_);
  // Allow for jitter in Prometheus's scrape interval.
  StartReadings(Milliseconds(settings_.interval) * 9 / 10);
  newest_ = observation;
  watches_peers_ = true;
  if (std::exchange(is_watching_, true)) return;
  pool_->RunAfter(kSlowObservation,
                  [self = shared_from_this(), watched = newest_](const std::stop_token&) {
                    self->ReadEarlyIfSlow(watched);
                  });
}

void Monitor::ReadEarlyIfSlow(const std::weak_ptr<etcd::Observation>& observation) {
  const std::shared_ptr<etcd::Observation> watched = observation.lock();
  const bool is_slow = watched != nullptr && !watched->done();
  const MutexLock lock(mutex_);
  if (is_slow) {
    StartReadings(kExtraReadingAge);
    ReadAgainSoon();
  }
  // An observation that began in the meantime needs its own check.
  is_watching_ = !is_slow && !newest_.expired() &&
                 (observation.owner_before(newest_) || newest_.owner_before(observation));
  if (!is_watching_) return;
  pool_->RunAfter(kSlowObservation, [self = shared_from_this(), next = newest_](
                                        const std::stop_token&) { self->ReadEarlyIfSlow(next); });
}

void Monitor::WatchPeerCertificates() {
  const MutexLock lock(mutex_);
  watches_peers_ = true;
}

void Monitor::ReadPeerCertificate(std::uint64_t member_id, const config::Endpoint& peer,
                                  const std::stop_token& stop) {
  const Result<Validity> validity =
      cluster_->ReadPeerCertificate(peer, {.at = clock_.Steady() + kReadingTimeout, .stop = stop});
  const MutexLock lock(mutex_);
  auto& known = history_.peer_certificates;
  if (validity.ok()) {
    known[member_id] = *validity;
  } else if (known.contains(member_id) && known.at(member_id).not_after <= clock_.Now()) {
    // It may have been renewed, so it must not be blamed for a partition.
    known.erase(member_id);
  }
  running_.erase(peer.url);
  finished_.NotifyAll();
}

void Monitor::StartCertificateChecks(const diagnosis::Verdict& verdict) {
  if (pool_ == nullptr || !settings_.enabled) {
    history_.peer_certificates.clear();
    return;
  }
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    if (!member.listed || member.listed->peer_urls.empty()) continue;
    const auto peer = config::ParseEndpoint(member.listed->peer_urls.front());
    if (!peer.ok() || !peer->tls || !config::AddressOf(*peer)) {
      history_.peer_certificates.erase(member.id);
      continue;
    }
    if (running_.contains(peer->url)) continue;

    const bool is_expiring = member.peer_certificate &&
                             diagnosis::JudgeExpiry("", *member.peer_certificate, clock_.Now());
    const bool is_suspect = is_expiring || MayHaveExpiredCertificate(verdict, member);
    const std::string suspect_timer = peer->url + " suspect";
    if (!is_suspect) last_started_.erase(suspect_timer);
    if (!is_suspect && !(watches_peers_ && member.answers)) continue;
    // The timer is keyed by the process's start time or by the suspicion, so that a restart or a
    // new suspicion triggers a check immediately.
    const std::string timer =
        is_suspect ? suspect_timer : peer->url + " " + std::to_string(member.figures.started);
    const Seconds age_max = is_suspect ? kSuspectCertificateAge : kCertificateAge;
    const auto [last, is_first] = last_started_.try_emplace(timer, clock_.Steady());
    if (!is_first && clock_.Steady() - last->second < age_max) continue;

    last->second = clock_.Steady();
    running_.insert(peer->url);
    pool_->RunAfter(
        {}, [self = shared_from_this(), id = member.id, url = *peer](const std::stop_token& stop) {
          self->ReadPeerCertificate(id, url, stop);
        });
  }
}

diagnosis::Verdict Monitor::Diagnose(diagnosis::Evidence evidence) {
  const etcd::ClusterView& view = evidence.view;
  const MutexLock lock(mutex_);
  evidence.history = &history_;
  diagnosis::Verdict verdict = diagnosis::Diagnose(evidence);
  history_.Add(verdict, view);
  history_.SetStartTimes(verdict.findings);
  if (verdict.needs_readings) ReadAgainSoon();
  std::erase_if(last_started_, [&](const auto& each) {
    return view.began - each.second > diagnosis::kHistorySpan;
  });
  StartCertificateChecks(verdict);

  if (!std::ranges::equal(endpoints_, view.endpoints, {}, {}, &etcd::EndpointView::endpoint)) {
    endpoints_.clear();
    for (const etcd::EndpointView& each : view.endpoints) endpoints_.push_back(each.endpoint);
    StartReadings(settings_.interval);
  }
  // After a member's state changes, the old readings are misleading, and rates need two new ones.
  if (!std::ranges::equal(states_, verdict.members, {}, {}, &diagnosis::MemberVerdict::state)) {
    states_.clear();
    for (const diagnosis::MemberVerdict& member : verdict.members) states_.push_back(member.state);
    ReadAgainSoon();
  }
  return verdict;
}

void Monitor::AwaitFirstReadings(SteadyTime until) {
  const MutexLock lock(mutex_);
  for (const config::Endpoint& endpoint : std::vector(endpoints_)) {
    const auto known = history_.readings.find(endpoint.url);
    const bool is_current = known != history_.readings.end() &&
                            clock_.Steady() - known->second.attempt().finished < diagnosis::kWindow;
    while (!is_current && running_.contains(endpoint.url) && clock_.Steady() < until) {
      finished_.WaitUntil(mutex_, until);
    }
  }
}

void Monitor::AwaitReadings(SteadyTime until) {
  const MutexLock lock(mutex_);
  while (!running_.empty() && clock_.Steady() < until) finished_.WaitUntil(mutex_, until);
}

bool Monitor::NeedsAnotherReading(const config::Endpoint& endpoint) const {
  const MutexLock lock(mutex_);
  const auto readings = history_.readings.find(endpoint.url);
  return readings != history_.readings.end() &&
         diagnosis::NeedsAnotherReading(readings->second, limits_);
}

diagnosis::Timeline Monitor::timeline() const {
  const MutexLock lock(mutex_);
  return history_.timeline;
}

std::vector<diagnosis::Incident> Monitor::incidents() const {
  const MutexLock lock(mutex_);
  return history_.incidents.incidents();
}

Nanoseconds Monitor::ObservedFor() const {
  const MutexLock lock(mutex_);
  return history_.first_observed ? clock_.Steady() - *history_.first_observed : Nanoseconds();
}

std::uint64_t Monitor::CountIncidentChanges() const {
  const MutexLock lock(mutex_);
  return history_.incidents.changes();
}

void Monitor::RestoreIncidents(std::vector<diagnosis::Incident> earlier) {
  const MutexLock lock(mutex_);
  history_.incidents.Restore(std::move(earlier), clock_.Now());
}

std::vector<config::Endpoint> Monitor::endpoints() const {
  const MutexLock lock(mutex_);
  return endpoints_;
}

diagnosis::Trends Monitor::history() const {
  const MutexLock lock(mutex_);
  return history_;
}

void Monitor::Inherit(const Monitor& predecessor) {
  diagnosis::Trends inherited = predecessor.history();
  const MutexLock lock(mutex_);
  history_ = std::move(inherited);
}

}  // namespace warden::collector
