// Serializes the parts of a cluster view that the diagnosis uses.
#include "exporter/diagnosis/shared_readings.h"

namespace warden::diagnosis {
namespace {

// These wrappers give the plain values of etcd/view.h their field lists.
struct AlarmRecord {
  etcd::Alarm value;

  void ListFields(RecordFields& fields) {
    fields("member_id", HexId{value.member_id});
    fields("type", Named{value.type, etcd::AlarmName, etcd::AlarmType::kUnknown});
  }
};

template <typename Wrapper, typename Value>
void ListEach(RecordFields& fields, const char* key, std::vector<Value>& values) {
  std::vector<Wrapper> wrapped;
  wrapped.reserve(values.size());
  for (const Value& value : values) wrapped.push_back({value});
  fields(key, wrapped);
  if (fields.from() == nullptr) return;
  values.clear();
  for (const Wrapper& each : wrapped) values.push_back(each.value);
}

template <typename Value>
void ListIfPresent(RecordFields& fields, const char* key, std::optional<Value>& value);

void ListPart(RecordFields& fields, etcd::MemberStatus& status) {
  fields("cluster_id", HexId{status.cluster_id});
  fields("member_id", HexId{status.member_id});
  fields("revision", status.revision);
  fields("raft_term", status.raft_term);
  fields("raft_index", status.raft_index);
  fields("raft_applied_index", status.raft_applied_index);
  fields("leader_id", HexId{status.leader_id});
  fields("version", status.version);
  fields("db_bytes", status.db_bytes);
  fields("db_in_use_bytes", status.db_in_use_bytes);
  fields("quota_bytes", status.quota_bytes);
  fields("is_learner", status.is_learner);
  ListEach<AlarmRecord>(fields, "alarms", status.alarms);
}

void ListPart(RecordFields& fields, etcd::MemberList& members) {
  fields("members", members);
}

void ListPart(RecordFields& fields, etcd::MemberIdentity& identity) {
  fields("cluster_id", HexId{identity.cluster_id});
  fields("member_id", HexId{identity.member_id});
}

void ListPart(RecordFields& fields, etcd::ReadProof& result) {
  fields("was_refused", result.was_refused);
}

void ListPart(RecordFields& fields, etcd::RpcError& error) {
  Status status(error.code, error.message);
  fields("status", status);
  if (fields.from() != nullptr) error = {.code = status.code(), .message = status.cause()};
  fields("reason", Named{error.reason, etcd::ReasonName, etcd::Reason::kOther});
  fields("detail", error.detail);
  fields("is_login_timeout", error.is_login_timeout, Presence::kAdded);
  if (error.reason != etcd::Reason::kTls) return;
  fields("tls_fault", Named{error.tls_fault, etcd::TlsFaultName, etcd::TlsFault::kOther},
         Presence::kAdded);
}

template <typename Value>
void ListPart(RecordFields& fields, etcd::RpcOutcome<Value>& outcome) {
  ListIfPresent(fields, "value", outcome.value);
  ListIfPresent(fields, "error", outcome.error);
  fields("duration", outcome.duration);
}

template <typename Value>
void ListIfPresent(RecordFields& fields, const char* key, std::optional<Value>& value) {
  if (fields.from() != nullptr && fields.from()->contains(key)) value.emplace();
  if (value) fields.Object(key, [&](RecordFields& inner) { ListPart(inner, *value); });
}

struct EndpointRecord {
  etcd::EndpointView value;

  void ListFields(RecordFields& fields) {
    fields("url", value.endpoint.url);
    fields("target", value.endpoint.target);
    fields("tls", value.endpoint.tls);
    fields("discovered", value.discovered);
    fields.Object("status", [&](RecordFields& inner) { ListPart(inner, value.status); });
    ListIfPresent(fields, "member_list", value.member_list);
    ListIfPresent(fields, "list_sender", value.list_sender);
    ListIfPresent(fields, "read", value.read);
    fields("is_connected", value.is_connected);
    fields("has_answered", value.has_answered);
    fields("observer_stall", value.observer_stall, Presence::kAdded);
  }
};

}  // namespace

void ListViewFields(RecordFields& fields, etcd::ClusterView& view) {
  fields("started", view.started);
  fields("began", view.began);
  fields("maintenance", view.maintenance);
  ListEach<EndpointRecord>(fields, "endpoints", view.endpoints);
}

}  // namespace warden::diagnosis
