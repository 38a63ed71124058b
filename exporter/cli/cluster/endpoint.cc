// `endpoint status` and `endpoint hashkv`, compatible with etcdctl.
#include "exporter/cli/cluster/endpoint.h"

#include <algorithm>
#include <memory>
#include <ostream>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/survey.h"

namespace warden::cli {
namespace {

constexpr std::int64_t kPercent = 100;

struct EndpointCommandFlags {
  ConnectionFlags connection;
  FormatFlag format;
  std::int64_t revision = 0;
};

std::string SizeCell(std::int64_t bytes) {
  return FormatBytes(static_cast<std::uint64_t>(bytes));
}

// Appends a row and sets the matching header. `is_wide` adds the columns of etcdctl 3.6.
void AddStatusRow(const std::string& url, const etcd::MemberStatus& status, bool is_wide,
                  EtcdctlOutput& output) {
  const etcd::Downgrade downgrade = status.downgrade.value_or(etcd::Downgrade());
  const std::int64_t used =
      status.db_in_use_bytes * kPercent / std::max<std::int64_t>(status.db_bytes, 1);
  Row& row = output.rows.emplace_back();
  output.header.clear();
  const auto add = [&](const char* column, std::string cell, bool is_shown = true) {
    if (!is_shown) return;
    output.header.emplace_back(column);
    row.push_back(std::move(cell));
  };
  add("ENDPOINT", url);
  add("ID", FormatId(status.member_id));
  add("VERSION", status.version);
  add("STORAGE VERSION", status.storage_version.value_or(""), is_wide);
  add("DB SIZE", SizeCell(status.db_bytes));
  add("IN USE", SizeCell(status.db_in_use_bytes), is_wide);
  add("PERCENTAGE NOT IN USE", std::to_string(kPercent - used) + "%", is_wide);
  add("QUOTA", SizeCell(status.quota_bytes.value_or(0)), is_wide);
  add("IS LEADER", DumpJson(status.leader_id == status.member_id));
  add("IS LEARNER", DumpJson(status.is_learner));
  add("RAFT TERM", std::to_string(status.raft_term));
  add("RAFT INDEX", std::to_string(status.raft_index));
  add("RAFT APPLIED INDEX", std::to_string(status.raft_applied_index));
  add("ERRORS", Join(status.errors, ", "));
  add("DOWNGRADE TARGET VERSION", downgrade.target_version, is_wide);
  add("DOWNGRADE ENABLED", DumpJson(downgrade.enabled), is_wide);
}

void AddStatus(const std::string& url, const etcd::MemberStatus& status, bool is_wide,
               EtcdctlOutput& output) {
  AddStatusRow(url, status, is_wide, output);
  const etcd::Downgrade downgrade = status.downgrade.value_or(etcd::Downgrade());
  const Json downgrade_json =
      WithoutEmpty({{"enabled", downgrade.enabled}, {"targetVersion", downgrade.target_version}});
  output.json.push_back(
      {{"Endpoint", url},
       {"Status", WithoutEmpty({{"header", ToJson(HeaderOf(status))},
                                {"version", status.version},
                                {"dbSize", status.db_bytes},
                                {"leader", status.leader_id},
                                {"raftIndex", status.raft_index},
                                {"raftTerm", status.raft_term},
                                {"raftAppliedIndex", status.raft_applied_index},
                                {"errors", status.errors},
                                {"dbSizeInUse", status.db_in_use_bytes},
                                {"isLearner", status.is_learner},
                                {"storageVersion", status.storage_version.value_or("")},
                                {"dbSizeQuota", is_wide ? status.quota_bytes.value_or(0) : 0},
                                {"downgradeInfo", status.downgrade ? downgrade_json : Json()}})}});
  output.AddFields(HeaderOf(status));
  output.AddField("Version", status.version);
  if (is_wide) output.AddField("StorageVersion", status.storage_version.value_or(""));
  output.AddField("DBSize", status.db_bytes);
  output.AddField("DBSizeInUse", status.db_in_use_bytes);
  if (is_wide) output.AddField("DBSizeQuota", status.quota_bytes.value_or(0));
  output.AddField("Leader", status.leader_id);
  output.AddField("IsLearner", status.is_learner);
  output.AddField("RaftIndex", status.raft_index);
  if (!is_wide) output.AddField("RaftTerm", status.raft_term);
  output.AddField("RaftAppliedIndex", status.raft_applied_index);
  output.fields += "\"Errors\" : [" + Join(status.errors, " ") + "]\n";
  output.AddField("Endpoint", url);
  if (is_wide) output.AddField("DowngradeTargetVersion", downgrade.target_version);
  if (is_wide) output.AddField("DowngradeEnabled", downgrade.enabled);
  output.fields += "\n";
}

void AddHash(const std::string& url, const etcd::KvHash& hash, std::uint64_t term, bool is_wide,
             EtcdctlOutput& output) {
  const AnswerHeader header{hash.cluster_id, hash.member_id, hash.current_revision, term};
  output.header = {"ENDPOINT", "HASH"};
  output.rows.push_back({url, std::to_string(hash.hash)});
  output.json.push_back(
      {{"Endpoint", url},
       {"HashKV", WithoutEmpty({{"header", ToJson(header)},
                                {"hash", hash.hash},
                                {"compact_revision", hash.compact_revision},
                                {"hash_revision", is_wide ? hash.revision : 0}})}});
  output.AddFields(header);
  output.AddField("Endpoint", url);
  output.AddField("Hash", hash.hash);
  if (is_wide) {
    output.header.emplace_back("HASH REVISION");
    output.rows.back().push_back(std::to_string(hash.revision));
    output.AddField("HashRevision", hash.revision);
  }
  output.fields += "\n";
}

bool AnyHasWideColumns(const etcd::ClusterView& view) {
  return std::ranges::any_of(view.endpoints, [](const etcd::EndpointView& each) {
    return each.status.value && HasWideColumns(each.status.value->version);
  });
}

int FailForEndpoint(Console& console, const std::string& what, const etcd::EndpointView& endpoint,
                    const std::optional<etcd::RpcError>& error) {
  return Fail(console, kFailed,
              etcd::ToStatus(error.value_or(etcd::RpcError()))
                  .WithContext("cannot get the " + what + " of endpoint " + endpoint.endpoint.url));
}

int RunEndpointStatus(Console& console, const EndpointCommandFlags& flags, const Clock& clock,
                      const ConnectionFlags::Target& target) {
  const auto cluster = ConnectToChosen(flags.connection, target, clock);
  if (!cluster.ok()) return Fail(console, kFailed, cluster.error());
  const etcd::ClusterView view = (*cluster)->Observe(AfterTimeout(target, clock))->Wait();
  EtcdctlOutput output{.header = {"ENDPOINT"}};
  int exit_code = kSuccess;
  for (const etcd::EndpointView& each : view.endpoints) {
    if (each.status.value) {
      AddStatus(each.endpoint.url, *each.status.value, AnyHasWideColumns(view), output);
    } else {
      exit_code = FailForEndpoint(console, "status", each, each.status.error);
    }
  }
  output.Print(console, flags.format.format());
  return exit_code;
}

// Hashes are comparable only at the same revision. Returns 0 if fewer than two members responded.
std::int64_t FindCommonRevision(const etcd::ClusterView& view) {
  std::vector<std::int64_t> revisions;
  for (const etcd::EndpointView& each : view.endpoints) {
    if (each.status.value) revisions.push_back(each.status.value->revision);
  }
  return revisions.size() < 2 ? 0 : std::ranges::min(revisions);
}

int RunEndpointHashKv(Console& console, const EndpointCommandFlags& flags, const Clock& clock,
                      const ConnectionFlags::Target& target) {
  const auto cluster = ConnectToChosen(flags.connection, target, clock);
  if (!cluster.ok()) return Fail(console, kFailed, cluster.error());
  const etcd::ClusterView view = (*cluster)->Observe(AfterTimeout(target, clock))->Wait();
  EtcdctlOutput output{.header = {"ENDPOINT", "HASH"}};
  int exit_code = kSuccess;
  // Members are queried one at a time, because a member blocks writes while it computes its hash.
  const std::int64_t revision = flags.revision == 0 ? FindCommonRevision(view) : flags.revision;
  for (const etcd::EndpointView& each : view.endpoints) {
    auto hash = (*cluster)->HashKv(each.endpoint, revision, AfterTimeout(target, clock));
    // Some etcd versions reject the compaction revision even if it is the current revision.
    if (hash.error && revision != flags.revision && each.status.value &&
        etcd::SaysCompacted(*hash.error)) {
      hash = (*cluster)->HashKv(each.endpoint, 0, AfterTimeout(target, clock));
      if (each.status.value->revision != revision)
        Note(console, "the hash of " + each.endpoint.url + " is for a later revision");
    }
    if (hash.value) {
      AddHash(each.endpoint.url, *hash.value, each.status.value ? each.status.value->raft_term : 0,
              AnyHasWideColumns(view), output);
    } else {
      exit_code = FailForEndpoint(console, "hash", each, hash.error);
    }
  }
  output.Print(console, flags.format.format());
  return exit_code;
}

std::shared_ptr<EndpointCommandFlags> DeclareEndpointCommand(CLI::App& app) {
  auto flags = std::make_shared<EndpointCommandFlags>();
  flags->connection.Declare(app, "5s", {.limits_requests = true, .has_all_members = true});
  flags->format.Declare(app, kEtcdctlFormats);
  return flags;
}

}  // namespace

AnswerHeader HeaderOf(const etcd::MemberStatus& status) {
  return {status.cluster_id, status.member_id, status.revision, status.raft_term};
}

Deadline AfterTimeout(const ConnectionFlags::Target& target, const Clock& clock) {
  return {.at = clock.Steady() + target.timeout, .stop = target.deadline.stop};
}

Result<std::unique_ptr<etcd::Cluster>> ConnectToChosen(const ConnectionFlags& flags,
                                                       const ConnectionFlags::Target& target,
                                                       const Clock& clock) {
  std::unique_ptr<etcd::Cluster> given = etcd::MakeCluster(target.options, clock);
  if (!flags.wants_all_members()) return given;
  WARDEN_ASSIGN_OR_RETURN(const etcd::MemberList members,
                          etcd::ListMembers(*given, target.deadline));
  etcd::ClusterOptions options = target.options;
  options.endpoints.clear();
  for (const etcd::Member& member : members) {
    for (const std::string& url : member.client_urls) {
      WARDEN_ASSIGN_OR_RETURN(config::Endpoint endpoint, config::ParseEndpoint(url).WithContext(
                                                             "client URL of " + member.name));
      if (std::ranges::count(options.endpoints, endpoint) == 0)
        options.endpoints.push_back(std::move(endpoint));
    }
  }
  if (options.endpoints.empty()) {
    return Status(Code::kUnavailable, "the member list has no client URL", "leave out --cluster");
  }
  return etcd::MakeCluster(options, clock);
}

Run DeclareEndpointStatus(CLI::App& app) {
  app.footer("Compatible with etcdctl. Use `status` to also check health.");
  return OnTarget(DeclareEndpointCommand(app), RunEndpointStatus,
                  setup::IfConfigDenied::kUseDefaultAddress);
}

Run DeclareEndpointHashKv(CLI::App& app) {
  auto flags = DeclareEndpointCommand(app);
  app.add_option("--rev", flags->revision,
                 "Revision to hash (default: the latest that all endpoints have)")
      ->transform(DropLeadingZeros)
      ->type_name("REVISION");
  return OnTarget(std::move(flags), RunEndpointHashKv, setup::IfConfigDenied::kUseDefaultAddress);
}

}  // namespace warden::cli
