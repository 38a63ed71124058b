#include "exporter/etcd/connections.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "exporter/etcd/discovery.h"
#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

std::string_view StateName(grpc_connectivity_state state) {
  switch (state) {
    case GRPC_CHANNEL_IDLE:
      return "idle";
    case GRPC_CHANNEL_CONNECTING:
      return "connecting";
    case GRPC_CHANNEL_READY:
      return "ready";
    case GRPC_CHANNEL_TRANSIENT_FAILURE:
    case GRPC_CHANNEL_SHUTDOWN:  // only once it is destroyed
      break;
  }
  return "transient_failure";
}

bool IsStranger(const EndpointView& endpoint, std::optional<std::uint64_t> main) {
  const auto identity = IdentityOf(endpoint);
  return identity && identity->cluster_id != main;
}

// Nobody takes the token for that of a user and nobody answers: the look of one from before a
// restore. Who does not know the token is no proof that it is good.
bool HangsOnToken(const ClusterView& view, std::optional<std::uint64_t> main) {
  bool hangs = false;
  for (const EndpointView& endpoint : view.endpoints) {
    if (IsStranger(endpoint, main)) continue;
    if (endpoint.status.ok()) return false;
    const Reason reason = endpoint.status.error->reason;
    if (reason == Reason::kPermissionDenied) return false;
    hangs = hangs || reason == Reason::kTimeout;
  }
  return hangs;
}

bool MostRefuse(const ClusterView& view) {
  std::ptrdiff_t configured = 0;
  std::ptrdiff_t refusing = 0;
  for (const EndpointView& endpoint : view.endpoints) {
    if (endpoint.discovered) continue;
    ++configured;
    if (!endpoint.status.ok() && IsAnswered(endpoint.status)) ++refusing;
  }
  return 2 * refusing > configured;
}

template <typename List>
auto Find(const List& connections, const config::Endpoint& endpoint) {
  return std::find_if(connections.begin(), connections.end(),
                      [&](const auto& connection) { return connection->endpoint == endpoint; });
}

}  // namespace

Connections::Connections(const ClusterOptions& options, const Clock& clock)
    : clock_(clock),
      tls_(options.tls),
      dialer_(options.tls),
      resolver_(clock, options.look_up),
      trust_(options.tls),
      tokens_(options.auth, clock, options.on_token_refresh),
      configured_(options.endpoints) {
  if (options.backup_auth) {
    backup_tokens_.emplace(options.backup_auth, clock, options.on_token_refresh);
  }
  for (const config::Endpoint& endpoint : configured_)
    members_.push_back(Dial(endpoint, Traffic::kAnswers));
}

ConnectionList Connections::All() {
  ConnectionList replaced;  // outlives the lock, so that nothing is closed under it
  const SteadyTime now = clock_.Steady();
  MutexLock lock(mutex_);
  for (auto& member : members_) {
    if (!member->IsOutdated(now)) continue;
    const std::shared_ptr<Connection> before = member;
    replaced.push_back(before);
    member = Dial(before->endpoint, Traffic::kAnswers, before->discovered);
    member->seen = before->seen.load();
    member->cluster_id = before->cluster_id.load();
  }
  return members_;
}

std::shared_ptr<Connection> Connections::FindOrDial(const config::Endpoint& endpoint) {
  const ConnectionList all = All();
  const auto known = Find(all, endpoint);
  return known != all.end() ? *known : Dial(endpoint, Traffic::kAnswers);
}

std::shared_ptr<Connection> Connections::Dial(const config::Endpoint& endpoint, Traffic traffic,
                                              bool found) {
  return std::make_shared<Connection>(endpoint, traffic, found, dialer_, resolver_, clock_);
}

bool Connections::TellsUserTo(const config::Endpoint& endpoint) const {
  if (!tokens_.auth() && !backup_tokens_) return true;
  const auto is_same = [&](const config::Endpoint& each) {
    return each.target == endpoint.target && each.tls == endpoint.tls;
  };
  return (endpoint.tls && !tls_.insecure_skip_verify) || std::ranges::any_of(configured_, is_same);
}

void Connections::LearnFrom(ClusterView& view, const Token& sent, const AuthEvidence& evidence) {
  const std::optional<std::uint64_t> main = MainClusterId(view, memory_.cluster_id());
  const bool is_there =
      std::any_of(view.endpoints.begin(), view.endpoints.end(), [&](const EndpointView& endpoint) {
        return IdentityOf(endpoint) && !IsStranger(endpoint, main);
      });
  const bool is_other = is_there && memory_.SawCluster(*main);
  if (!is_there && MostRefuse(view)) memory_.DoubtCluster();
  if (is_other && backup_tokens_) backup_tokens_->Drop(backup_tokens_->Current().generation);
  if (is_other || HangsOnToken(view, main)) {
    const bool dropped = tokens_.Drop(sent.generation);
    if (is_other && dropped) memory_.ForgetAuthentication();
  }
  if (const auto enabled = evidence.Verdict(view, main)) memory_.SawAuthentication(*enabled);
  view.auth_enabled = memory_.auth_enabled();

  for (const EndpointView& each : view.endpoints) {
    // A learner's read can be stale.
    if (!each.status.ok() || each.status.value->is_learner || IsStranger(each, main)) continue;
    if (each.read && each.read->ok() && !each.read->value->was_refused)
      memory_.SawWindow(each.read->value->window, view.began);
  }
  AttachWindow(memory_.window(), view);
}

void Connections::Discover(const MemberList& members) {
  const std::vector<config::Endpoint> endpoints = DiscoveredEndpoints(members, configured_);
  ConnectionList before;  // outlives the lock, so that nothing is closed under it
  MutexLock lock(mutex_);
  before = members_;
  members_.resize(configured_.size());
  for (const config::Endpoint& endpoint : endpoints) {
    const auto known = Find(before, endpoint);
    members_.push_back(known != before.end() ? *known : Dial(endpoint, Traffic::kAnswers, true));
  }
}

ChannelStates Connections::CountChannels() const {
  ChannelStates states;
  for (const auto state : {GRPC_CHANNEL_IDLE, GRPC_CHANNEL_CONNECTING, GRPC_CHANNEL_READY,
                           GRPC_CHANNEL_TRANSIENT_FAILURE}) {
    states.emplace(StateName(state), 0);
  }
  ConnectionList members;
  {
    MutexLock lock(mutex_);
    members = members_;
  }
  for (const auto& member : members) ++states[StateName(member->state())];
  return states;
}

}  // namespace warden::etcd
