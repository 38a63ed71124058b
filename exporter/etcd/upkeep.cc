#include "exporter/etcd/upkeep.h"

#include <functional>

#include "exporter/etcd/calls.h"

namespace warden::etcd {
namespace {

class GrpcUpkeep final : public Upkeep {
 public:
  GrpcUpkeep(const ClusterOptions& options, const Clock& clock) : connections_(options, clock) {}

  std::optional<RpcError> Defragment(const config::Endpoint& member,
                                     const Deadline& deadline) override {
    return Call(member, deadline, [](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::DefragmentResponse response;
      return at.maintenance->Defragment(&context, {}, &response);
    });
  }

  std::optional<RpcError> Read(const config::Endpoint& member, const Deadline& deadline) override {
    etcdserverpb::RangeRequest request;
    request.set_key("health");
    request.set_serializable(true);
    return Call(member, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::RangeResponse response;
      return at.kv->Range(&context, request, &response);
    });
  }

  std::optional<RpcError> MoveLeader(const config::Endpoint& leader, std::uint64_t to,
                                     const Deadline& deadline) override {
    etcdserverpb::MoveLeaderRequest request;
    request.set_targetid(to);
    return Call(leader, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::MoveLeaderResponse response;
      return at.maintenance->MoveLeader(&context, request, &response);
    });
  }

  std::optional<RpcError> Compact(const config::Endpoint& member, std::int64_t revision,
                                  const Deadline& deadline) override {
    etcdserverpb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(true);
    return Call(member, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::CompactionResponse response;
      return at.kv->Compact(&context, request, &response);
    });
  }

  std::optional<RpcError> EndAlarm(const config::Endpoint& member, AlarmType type,
                                   std::uint64_t raised_by, const Deadline& deadline) override {
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
    request.set_memberid(raised_by);
    request.set_alarm(type == AlarmType::kNoSpace ? etcdserverpb::NOSPACE : etcdserverpb::CORRUPT);
    return Call(member, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::AlarmResponse response;
      return at.maintenance->Alarm(&context, request, &response);
    });
  }

  RpcOutcome<std::uint64_t> AddLearner(const config::Endpoint& member,
                                       const std::vector<std::string>& peer_urls,
                                       const Deadline& deadline) override {
    etcdserverpb::MemberAddRequest request;
    for (const std::string& url : peer_urls) request.add_peerurls(url);
    request.set_islearner(true);
    etcdserverpb::MemberAddResponse response;
    RpcOutcome<std::uint64_t> outcome;
    outcome.error = Call(member, deadline, [&](Connection& at, grpc::ClientContext& context) {
      return at.cluster->MemberAdd(&context, request, &response);
    });
    if (!outcome.error) outcome.value = response.member().id();
    return outcome;
  }

  std::optional<RpcError> Promote(const config::Endpoint& leader, std::uint64_t learner,
                                  const Deadline& deadline) override {
    etcdserverpb::MemberPromoteRequest request;
    request.set_id(learner);
    return Call(leader, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::MemberPromoteResponse response;
      return at.cluster->MemberPromote(&context, request, &response);
    });
  }

  std::optional<RpcError> Update(const config::Endpoint& member, std::uint64_t updated,
                                 const std::vector<std::string>& peer_urls,
                                 const Deadline& deadline) override {
    etcdserverpb::MemberUpdateRequest request;
    request.set_id(updated);
    for (const std::string& url : peer_urls) request.add_peerurls(url);
    return Call(member, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::MemberUpdateResponse response;
      return at.cluster->MemberUpdate(&context, request, &response);
    });
  }

  std::optional<RpcError> Remove(const config::Endpoint& member, std::uint64_t removed,
                                 const Deadline& deadline) override {
    etcdserverpb::MemberRemoveRequest request;
    request.set_id(removed);
    return Call(member, deadline, [&](Connection& at, grpc::ClientContext& context) {
      etcdserverpb::MemberRemoveResponse response;
      return at.cluster->MemberRemove(&context, request, &response);
    });
  }

 private:
  // A new connection each time: with blocking calls only, gRPC may never repair a broken one.
  std::optional<RpcError> Call(
      const config::Endpoint& member, const Deadline& deadline,
      const std::function<grpc::Status(Connection&, grpc::ClientContext&)>& call) {
    const std::shared_ptr<Connection> connection = connections_.Dial(member, Traffic::kAnswers);
    return CallAs(connections_, connections_.backup_tokens(), *connection, deadline,
                  [&](grpc::ClientContext& context) { return call(*connection, context); });
  }

  Connections connections_;
};

}  // namespace

std::unique_ptr<Upkeep> MakeUpkeep(const ClusterOptions& options, const Clock& clock) {
  return std::make_unique<GrpcUpkeep>(options, clock);
}

}  // namespace warden::etcd
