#include "exporter/etcd/connection.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

// The C library tries each of up to three name servers twice, for five seconds.
constexpr Seconds kLookupWaitMax{30};
constexpr Milliseconds kStopCheckInterval{20};
// The minimum time between two lookups of a name that resolves, but does not accept connections.
constexpr Seconds kLookupPause{1};

// An open connection keeps working when the certificates expire or are renewed. Only a new
// handshake shows whether a client can still connect, and which certificate the server has now.
constexpr Seconds kTlsAgeMax{5 * 60};

// Connections are all opened at startup. With equal lifetimes, one scrape would repeat a whole
// fleet's handshakes, and on a busy host they would time out together.
Seconds TlsLifetime(const config::Endpoint& endpoint) {
  constexpr std::size_t kSpreadSeconds = 60;
  return kTlsAgeMax - Seconds(std::hash<std::string>()(endpoint.url) % kSpreadSeconds);
}

bool HasEnded(const SystemResolver::Pending& lookup) {
  return lookup.valid() && lookup.wait_for(Seconds(0)) == std::future_status::ready;
}

}  // namespace

Connection::Connection(config::Endpoint dialled, Traffic traffic, bool found, const Dialer& dialer,
                       SystemResolver& resolver, const Clock& clock)
    : endpoint(std::move(dialled)),
      discovered(found),
      route{.endpoint = endpoint},
      traffic_(traffic),
      dialer_(dialer),
      resolver_(resolver),
      clock_(clock) {
  MutexLock lock(mutex_);
  if (!endpoint.target.starts_with("dns:")) CreateChannel();
}

void Connection::CreateChannel() {
  if (endpoint.tls) tls_generation_ = dialer_.ReloadFiles();
  channel = dialer_.Dial(route, traffic_);
  maintenance = etcdserverpb::Maintenance::NewStub(channel);
  cluster = etcdserverpb::Cluster::NewStub(channel);
  kv = etcdserverpb::KV::NewStub(channel);
  auth = etcdserverpb::Auth::NewStub(channel);
  since_ = clock_.Steady();
  is_open_ = true;
}

std::optional<Nanoseconds> Connection::PollLookup() {
  MutexLock lock(mutex_);
  if (is_open_) return std::nullopt;
  if (!lookup_.valid()) {
    lookup_ = resolver_.Start(config::AddressOf(endpoint).value().host);
    since_ = clock_.Steady();
  }
  if (!HasEnded(lookup_)) return clock_.Steady() - since_;
  if (lookup_.get().ok()) {
    route.addresses = *lookup_.get();
    CreateChannel();
  }
  return std::nullopt;
}

std::optional<RpcError> Connection::Open(const Deadline& deadline) {
  const SteadyTime end = std::min<SteadyTime>(deadline.at, clock_.Steady() + kLookupWaitMax);
  while (PollLookup() && clock_.Steady() < end) {
    if (deadline.stop.stop_requested())
      return RpcError{Reason::kCanceled, Code::kCancelled, "cancelled"};
    SystemResolver::Pending lookup;
    {
      MutexLock lock(mutex_);
      lookup = lookup_;
    }
    lookup.wait_for(kStopCheckInterval);
  }
  return is_open_ ? std::nullopt : std::optional(LookupError());
}

RpcError Connection::LookupError() const {
  MutexLock lock(mutex_);
  if (HasEnded(lookup_) && !lookup_.get().ok()) return ClassifyLookup(lookup_.get().error());
  return ClassifyLookup({Code::kDeadlineExceeded, "the DNS lookup timed out"});
}

grpc_connectivity_state Connection::state() const {
  return is_open_ ? channel->GetState(false) : GRPC_CHANNEL_IDLE;
}

void Connection::Remember(const EndpointView& view) {
  if (const auto identity = IdentityOf(view)) cluster_id = identity->cluster_id;
  // If a voting member's Status call hangs, it still gets the other calls, which show whether it
  // responds at all.
  const bool hangs = view.status.error && view.status.error->reason == Reason::kTimeout;
  if (!hangs || !view.has_answered) seen = SeenIn(view.status);
}

bool Connection::IsOutdated(SteadyTime now) const {
  MutexLock lock(mutex_);
  if (!is_open_) return HasEnded(lookup_) && !lookup_.get().ok();
  if (endpoint.tls && now - since_ >= TlsLifetime(endpoint)) return true;
  // The next handshake needs the rotated files. A working connection can wait for its renewal.
  if (endpoint.tls && state() != GRPC_CHANNEL_READY && dialer_.ReloadFiles() != tls_generation_)
    return true;
  if (route.addresses.empty() || now - since_ < kLookupPause) return false;
  // The member may have come back at another address.
  const grpc_connectivity_state current = state();
  return current != GRPC_CHANNEL_READY && current != GRPC_CHANNEL_CONNECTING;
}

}  // namespace warden::etcd
