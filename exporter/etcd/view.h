// What etcd said at one moment: plain values, filled by one fan-out and never changed afterwards.
// Field meanings and the versions that have them:
// https://etcd.io/docs/v3.5/dev-guide/api_reference_v3/ (StatusResponse, Member). A field that the
// member's version lacks is nullopt, never zero.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/config/endpoint.h"
#include "exporter/etcd/maintenance.h"
#include "exporter/etcd/rpc_error.h"
#include "exporter/mvcc/cluster_state.h"

namespace warden::etcd {

// How one call went. Exactly one of `value` and `error` is set.
template <typename T>
struct RpcOutcome {
  std::optional<T> value;
  std::optional<RpcError> error;
  Nanoseconds duration{};
  SteadyTime finished{};

  bool ok() const { return value.has_value(); }
};

using mvcc::Alarm;
using mvcc::AlarmType;
using mvcc::Downgrade;
using mvcc::Member;
using mvcc::MemberList;

std::string_view AlarmName(AlarmType type);  // "NOSPACE", "CORRUPT", "UNKNOWN"

// By the header of an answer.
struct MemberIdentity {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  friend bool operator==(const MemberIdentity&, const MemberIdentity&) = default;
};

struct MemberStatus {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  std::int64_t revision = 0;
  std::uint64_t raft_term = 0;
  std::uint64_t raft_index = 0;  // committed
  std::uint64_t raft_applied_index = 0;
  std::uint64_t leader_id = 0;  // 0: knows none
  std::string version;          // of the server binary
  std::optional<std::string> storage_version;
  std::int64_t db_bytes = 0;
  std::int64_t db_in_use_bytes = 0;
  std::optional<std::int64_t> quota_bytes;  // from the status, or else from the metrics page
  bool is_learner = false;
  std::vector<std::string> errors;  // as sent
  std::vector<Alarm> alarms;        // parsed from `errors`
  std::optional<Downgrade> downgrade;
};

// When what the server presented in the handshake expires.
struct ServerCertificate {
  WallTime leaf_not_after{};
  WallTime chain_not_after{};  // the earliest of the chain from the leaf to what is trusted
  // Expiry of the authority in the configured CA file that ends the chain; nullopt: none does.
  std::optional<WallTime> ca_not_after;
  // The start of validity of the same three certificates.
  WallTime leaf_not_before{};
  WallTime chain_not_before{};
  WallTime ca_not_before{};
};

// A read that went through the member: linearizable, or serializable if the member is a learner.
struct ReadProof {
  // etcd checks the rights of the user after the quorum has confirmed the read. So a refusal is a
  // proof, too, and the read needs no login, which would cost a raft entry.
  bool was_refused = false;
  std::uint64_t raft_term = 0;  // 0 if it was refused
  // Any key would prove the read, so it fetches the maintenance window.
  std::optional<MaintenanceWindow> window = {};
};

struct EndpointView {
  config::Endpoint endpoint;
  bool discovered = false;  // from the member list, not configured
  bool knows_user = true;   // false: our user and password are not told there
  RpcOutcome<MemberStatus> status;
  // None of a learner, nor beside a failed Status, unless that was for want of rights: some
  // versions show the list to every user and Status to root only.
  std::optional<RpcOutcome<MemberList>> member_list;
  std::optional<MemberIdentity> list_sender;  // set with a list
  std::optional<RpcOutcome<ReadProof>> read;  // nullopt: not sent, because Status has failed
  bool is_connected = false;                  // gRPC had a connection when the view was closed
  bool has_answered = false;                  // the server has answered a call, if not Status
  // Set if a call over TLS was answered, or if the TLS handshake failed.
  std::optional<ServerCertificate> certificate;
  // For how long this process was unable to run while it waited for the responses.
  Nanoseconds observer_stall{};
};

struct ClusterView {
  WallTime started{};
  SteadyTime began{};  // the same moment; tells which of two views is the newer one
  Nanoseconds duration{};
  std::vector<EndpointView> endpoints;  // in configured order, then the discovered ones by URL
  // Whether etcd asks for users, as far as the answers tell; nullopt if they do not.
  std::optional<bool> auth_enabled;
  // The window as it was last read, which may have expired. Ask Covers() before excusing a member.
  std::optional<MaintenanceWindow> maintenance = {};
};

// Alarms named by Status.errors, tolerant of the spacing that etcd 3.7 randomizes. Entries that are
// not alarms ("etcdserver: no leader") are skipped; an alarm of a new type is kUnknown.
std::vector<Alarm> ParseAlarms(const std::vector<std::string>& errors);

}  // namespace warden::etcd
