// What an agent reports about its host and its member's files. The structs are sent as JSON, so a
// new field must also be added to ListFields() in facts.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/record.h"
#include "exporter/machine/etcd_setup.h"
#include "exporter/mvcc/cluster_state.h"
#include "exporter/mvcc/history_summary.h"
#include "exporter/recover/journal.h"
#include "exporter/restore/run/plan.h"

namespace warden::recover {

using Member = restore::OldMember;
using Members = std::vector<Member>;

Members MembersOf(const mvcc::MemberList& list);
// Parses the value of etcd's --initial-cluster.
Members ParseMembers(std::string_view initial_cluster);
// Whether the two have a peer URL in common, which does not make them the same member. If either
// has no URL, their names are compared.
bool SharePeerUrl(const Member& one, const Member& other);
// Returns the entry with the member's ID, provided that its name or peer URL matches too. Falls
// back to the entry at the same peer URL, which a host with lost, copied or foreign data would take
// over. Returns nullptr if there is neither.
const Member* FindIn(const Members& list, const Member& member);
std::vector<std::uint64_t> IdsOf(const Members& list);

inline Status Refusal(std::string cause, Remedy remedy = {}) {
  return {Code::kFailedPrecondition, std::move(cause), std::move(remedy)};
}
// The host is reachable, but no etcd is installed on it.
inline constexpr ErrorReason kNoEtcdOnHost{"no_etcd_on_host"};

// Members that a recovery removes from the cluster and will add again. Each host stores the list,
// so that an interrupted run does not lose track of them.
struct AwaitedMembers {
  WallTime since{};
  Members members;

  void ListFields(RecordFields& fields);
};

enum class DataState : std::uint8_t { kUnknown, kIntact, kLost, kDamaged };
std::string_view DataStateName(DataState state);

struct MemberData {
  DataState state = DataState::kUnknown;
  std::string fault = {};                       // why the data is not intact
  std::optional<std::uint64_t> member_id = {};  // from the WAL
  bool began_empty = false;             // the WAL starts with the bootstrap of an empty cluster
  std::optional<Nanoseconds> age = {};  // time since the files last changed; nullopt without files
  Members members = {};
  mvcc::HistorySummary history = {};

  void ListFields(RecordFields& fields);
};

// Identifies the etcd that an agent found. It is sent before the agent receives any credentials.
struct EtcdIdentity {
  Member member;
  std::string place;               // equal for two connections that reach the same etcd
  std::string root_password = {};  // from etcd's container settings; only helpers send it
  bool has_certificate = false;

  void ListFields(RecordFields& fields);
};

// The problems that would make each strategy fail on a host, with remedies.
struct Readiness {
  std::vector<Status> start;
  std::vector<Status> replace;
  std::vector<Status> rebuild;
  std::vector<Status> login;  // the member's database would reject the operator's credentials
  // Enough about the member's database to plan a restore without copying it.
  std::uint64_t database_bytes = 0;
  std::string cluster_version = {};  // empty: unknown

  void ListFields(RecordFields& fields);
};

// Whether etcd has exited since it was started, and the cause from its log.
struct StartResult {
  bool has_ended = false;
  std::optional<machine::EtcdEnd> end = {};

  void ListFields(RecordFields& fields);
};

// A snapshot that K3s or RKE2 has saved on a member's host.
struct NativeSnapshot {
  Files::Path path;
  WallTime written{};

  void ListFields(RecordFields& fields);
};

struct HostFacts {
  Member member;       // from its data if possible, otherwise from etcd's settings
  std::string source;  // where etcd was found, such as a systemd unit
  machine::Runner runner = machine::Runner::kService;
  std::string version;  // of etcd; empty: unknown
  std::string initial_cluster;
  Files::Path data_dir;
  std::optional<Files::Path> wal_dir;
  bool is_running = false;
  bool is_being_replaced = false;
  std::string missing_mount;            // the mount point of the data disk, if it is not mounted
  std::optional<machine::EtcdEnd> end;  // why etcd exited, if its log shows the cause
  bool has_failed_start = false;  // a recovery already started etcd on this data, and it exited
  std::optional<std::uint64_t> free_bytes;
  MemberData data;
  std::optional<Journal> journal;
  std::vector<PastRestore> past_restores;
  Members awaited;
  std::string distribution;  // see machine::InstalledEtcd
  Files::Path distribution_binary = {};
  std::optional<NativeSnapshot> native_snapshot = {};  // the newest
  std::vector<std::string> configured_peer_urls;
  Status stale_members = {};         // see upkeep/stale_members.h
  std::vector<Status> unchecked;     // what could not be read
  Status port_conflict = {};         // this etcd and another one on its host need the same port
  machine::EtcdSetup setup = {};     // empty from an older agent
  bool has_extracted_files = false;  // an earlier recovery gave it the control plane's files
  bool is_kubelet_held = false;      // that recovery has not finished, or was undone

  void ListFields(RecordFields& fields);
};

struct LiveMember {
  Member member;
  bool responds = false;
  bool works = false;  // see diagnosis::MemberVerdict::works()
  std::int64_t revision = 0;
  Status fault;

  void ListFields(RecordFields& fields);
};

// The running cluster and the peer network, as seen from one host.
struct LiveView {
  std::optional<std::uint64_t> cluster_id;
  std::vector<LiveMember> members;  // empty if no endpoint responded
  Status failure;                   // why `members` is empty
  // The peer URLs of other members that accept a connection.
  std::vector<std::string> listening;
  std::vector<std::string> silent;           // peer URLs that neither accept nor refuse it
  std::vector<std::string> unresolved = {};  // peer URLs whose names do not resolve
  // Why etcd would not start on this host, with remedies.
  std::vector<Status> blockers;
  std::string certificate;   // the preflight result for the peer certificate
  Status restart_loop = {};  // the kubelet keeps stopping this host's etcd after it became ready

  const LiveMember* Find(const Member& member) const;
  Members Listed() const;
  void ListFields(RecordFields& fields);
};

// The result of comparing the members' keyspace hashes.
struct HashComparison {
  Members mismatched;
  bool is_disputed = false;  // no majority has the same data
  std::string failure;       // why not all members were compared

  void ListFields(RecordFields& fields);
};

}  // namespace warden::recover
