#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/text.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/output.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/report.h"

namespace warden::cli {
namespace {

// Client URLs of the members that have not answered, but for those asked already.
std::vector<config::Endpoint> Unasked(const etcd::MemberList& members,
                                      const std::vector<etcd::EndpointView>& answers) {
  std::set<std::uint64_t> answered;
  std::set<std::string> asked;
  for (const etcd::EndpointView& answer : answers) {
    asked.insert(answer.endpoint.url);
    if (answer.status.ok()) answered.insert(answer.status.value->member_id);
  }
  std::vector<config::Endpoint> endpoints;
  for (const etcd::Member& member : members) {
    if (answered.contains(member.id)) continue;
    for (const std::string& url : member.client_urls) {
      const auto endpoint = config::ParseEndpoint(url);
      if (endpoint.ok() && asked.insert(url).second) endpoints.push_back(*endpoint);
    }
  }
  return endpoints;
}

// Asks the given endpoints, then, in parallel, every listed member that did not answer there under
// its advertised client URLs, and reports as etcd::ReportMembers does. Both rounds together end at
// the deadline. Unlike etcd::ObserveAll, this logs in at every listed member, also without TLS.
std::vector<etcd::MemberReport> Survey(const etcd::ClusterOptions& options, const Clock& clock,
                                       const Deadline& deadline) {
  // One endpoint that hangs must leave time to ask the members that only the list names.
  const SteadyTime now = clock.Steady();
  const Deadline first_half{.at = now + (deadline.at - now) / 2, .stop = deadline.stop};
  const auto cluster = etcd::MakeCluster(options, clock);
  const auto first = cluster->Observe(first_half);
  const etcd::ClusterView& view = first->Wait();
  std::vector<etcd::EndpointView> answers = view.endpoints;
  const etcd::KnownCluster known{.cluster_id = etcd::MainClusterId(view),
                                 .members = etcd::AgreedMembers(view).value_or(etcd::MemberList())};
  const std::vector<config::Endpoint> unasked = Unasked(known.members, answers);
  if (!unasked.empty()) {
    etcd::ClusterOptions rest = options;
    rest.endpoints = unasked;
    const auto others = etcd::MakeCluster(rest, clock);
    const auto second = others->Observe(deadline);
    for (const etcd::EndpointView& answer : second->Wait().endpoints) answers.push_back(answer);
  }
  return etcd::ReportMembers(answers, known);
}

const Row kStatusHeader = {"ENDPOINT",
                           "ID",
                           "NAME",
                           "VERSION",
                           "DB SIZE",
                           "IN USE",
                           "IS LEADER",
                           "IS LEARNER",
                           "RAFT TERM",
                           "RAFT INDEX",
                           "RAFT APPLIED INDEX",
                           "ERRORS",
                           "STATE"};

std::string Bool(bool value) {
  return value ? "true" : "false";
}

std::string StateOf(const etcd::MemberReport& report) {
  return report.faults.empty() ? "ok" : "FAULTY";
}

Row ToRow(const etcd::MemberReport& report) {
  const std::string name = report.listed ? report.listed->name : "";
  if (!report.status) {
    const std::string id = report.listed ? FormatId(report.listed->id) : "";
    return {report.endpoint, id, name, "", "", "", "", "", "", "", "", "", StateOf(report)};
  }
  const etcd::MemberStatus& status = *report.status;
  return {report.endpoint,
          FormatId(status.member_id),
          name,
          status.version,
          FormatBytes(static_cast<std::uint64_t>(status.db_bytes)),
          FormatBytes(static_cast<std::uint64_t>(status.db_in_use_bytes)),
          Bool(status.leader_id == status.member_id),
          Bool(status.is_learner),
          std::to_string(status.raft_term),
          std::to_string(status.raft_index),
          std::to_string(status.raft_applied_index),
          Join(status.errors, ", "),
          StateOf(report)};
}

Json ToJson(const etcd::MemberReport& report) {
  Json json{{"endpoint", report.endpoint}};
  if (report.listed) {
    json["member_id"] = FormatId(report.listed->id);
    json["name"] = report.listed->name;
    json["is_learner"] = report.listed->is_learner;
  }
  if (report.status) {
    const etcd::MemberStatus& status = *report.status;
    json["member_id"] = FormatId(status.member_id);
    json["cluster_id"] = FormatId(status.cluster_id);
    json["version"] = status.version;
    if (status.storage_version) json["storage_version"] = *status.storage_version;
    json["db_size"] = status.db_bytes;
    json["db_size_in_use"] = status.db_in_use_bytes;
    if (status.quota_bytes) json["db_size_quota"] = *status.quota_bytes;
    json["is_leader"] = status.leader_id == status.member_id;
    json["is_learner"] = status.is_learner;
    json["leader"] = FormatId(status.leader_id);
    json["revision"] = status.revision;
    json["raft_term"] = status.raft_term;
    json["raft_index"] = status.raft_index;
    json["raft_applied_index"] = status.raft_applied_index;
    json["errors"] = status.errors;
  }
  json["healthy"] = report.faults.empty();
  json["faults"] = report.faults;
  return json;
}

// Name and endpoint, as far as there are any; a member that never started has neither.
std::string NameOf(const etcd::MemberReport& report) {
  std::vector<std::string> parts;
  if (report.listed && !report.listed->name.empty()) parts.push_back(report.listed->name);
  if (!report.endpoint.empty()) parts.push_back(report.endpoint);
  if (parts.empty() && report.listed) parts.push_back("member " + FormatId(report.listed->id));
  return Join(parts, " ");
}

// Below the table, where there is room for reasons.
void PrintFaults(Console& console, const std::vector<etcd::MemberReport>& reports) {
  for (const etcd::MemberReport& report : reports) {
    if (report.faults.empty()) continue;
    console.out << NameOf(report) << ": " << Join(report.faults, "; ")
                << (report.remedy.empty() ? "" : "; " + report.remedy) << "\n";
  }
}

struct StatusFlags {
  ConnectionFlags connection;
  FormatFlag format;
};

int RunStatus(Console& console, const StatusFlags& flags, const Clock& clock,
              const ConnectionFlags::Target& target) {
  std::vector<Row> rows;
  Json json = Json::array();
  bool healthy = true;
  const std::vector<etcd::MemberReport> reports = Survey(target.options, clock, target.deadline);
  for (const etcd::MemberReport& report : reports) {
    rows.push_back(ToRow(report));
    json.push_back(ToJson(report));
    healthy = healthy && report.faults.empty();
  }
  Print(console, flags.format.format(), kStatusHeader, rows, json);
  if (flags.format.format() == Format::kTable) PrintFaults(console, reports);
  return healthy ? kSuccess : kFailed;
}

}  // namespace

Run DeclareStatus(CLI::App& app) {
  auto flags = std::make_shared<StatusFlags>();
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app);
  return OnTarget(std::move(flags), RunStatus);
}

}  // namespace warden::cli
