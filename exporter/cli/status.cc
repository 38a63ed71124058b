#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/text.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/output.h"
#include "exporter/collector/checkup.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/etcd/survey.h"

namespace warden::cli {
namespace {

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

std::string StateOf(const diagnosis::MemberVerdict& member) {
  // A member that works and sends no status has refused the user.
  if (member.state == diagnosis::MemberState::kUnknown || (member.works() && !member.status)) {
    return "UNKNOWN";
  }
  if (!member.is_healthy()) return "FAULTY";
  return member.warnings.empty() ? "ok" : "WARNING";
}

Row ToRow(const diagnosis::MemberVerdict& member) {
  const std::string name = member.listed ? member.listed->name : "";
  if (!member.status) {
    const std::string id = member.listed ? FormatId(member.listed->id) : "";
    return {member.endpoint, id, name, "", "", "", "", "", "", "", "", "", StateOf(member)};
  }
  const etcd::MemberStatus& status = *member.status;
  return {member.endpoint,
          FormatId(status.member_id),
          name,
          status.version,
          FormatBytes(static_cast<std::uint64_t>(status.db_bytes)),
          FormatBytes(static_cast<std::uint64_t>(status.db_in_use_bytes)),
          Bool(member.is_leader),
          Bool(status.is_learner),
          std::to_string(status.raft_term),
          std::to_string(status.raft_index),
          std::to_string(status.raft_applied_index),
          Join(status.errors, ", "),
          StateOf(member)};
}

Json ToJson(const diagnosis::MemberVerdict& member, const diagnosis::Verdict& verdict) {
  Json json{{"endpoint", member.endpoint}};
  if (member.listed) {
    json["member_id"] = FormatId(member.listed->id);
    json["name"] = member.listed->name;
    json["is_learner"] = member.listed->is_learner;
  }
  if (member.status) {
    const etcd::MemberStatus& status = *member.status;
    json["member_id"] = FormatId(status.member_id);
    json["cluster_id"] = FormatId(status.cluster_id);
    json["version"] = status.version;
    if (status.storage_version) json["storage_version"] = *status.storage_version;
    json["db_size"] = status.db_bytes;
    json["db_size_in_use"] = status.db_in_use_bytes;
    if (status.quota_bytes) json["db_size_quota"] = *status.quota_bytes;
    if (member.quota.bytes) json["db_size_quota"] = *member.quota.bytes;
    json["is_leader"] = member.is_leader;
    json["is_learner"] = status.is_learner;
    json["leader"] = FormatId(status.leader_id);
    json["revision"] = status.revision;
    json["raft_term"] = status.raft_term;
    json["raft_index"] = status.raft_index;
    json["raft_applied_index"] = status.raft_applied_index;
    json["errors"] = status.errors;
  }
  json["healthy"] = member.is_healthy();
  json["state"] = diagnosis::StateName(member.state);
  json["faults"] = member.faults;
  Json& findings = json["findings"] = Json::array();
  for (const diagnosis::Finding& finding : verdict.findings) {
    if (!finding.member.empty() && finding.member != member.Label()) continue;
    findings.push_back({{"cause", diagnosis::CauseName(finding.cause)},
                        {"level", diagnosis::LevelName(finding.severity)},
                        {"member", finding.member},
                        {"text", finding.text},
                        {"advice", finding.advice}});
  }
  return json;
}

// Name and endpoint, as far as there are any; a member that never started has neither.
std::string NameOf(const diagnosis::MemberVerdict& member) {
  std::vector<std::string> parts;
  if (member.listed && !member.listed->name.empty()) parts.push_back(member.listed->name);
  if (!member.endpoint.empty()) parts.push_back(member.endpoint);
  if (parts.empty() && member.listed) parts.push_back("member " + FormatId(member.listed->id));
  return Join(parts, " ");
}

// Below the table, where there is room for reasons.
void PrintFindings(Console& console, const diagnosis::Verdict& verdict) {
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    std::vector<std::string> parts = member.faults;
    parts.insert(parts.end(), member.warnings.begin(), member.warnings.end());
    if (parts.empty()) continue;
    parts.insert(parts.end(), member.remedies.begin(), member.remedies.end());
    console.out << NameOf(member) << ": " << Join(parts, "; ") << "\n";
  }
  for (const diagnosis::Finding& finding : verdict.findings) {
    const bool is_minor = finding.severity < Severity::kWarning;
    if (finding.is_of_member && !is_minor) continue;
    if (finding.cause == diagnosis::Cause::kLearner) continue;  // the table shows it
    console.out << diagnosis::LevelName(finding.severity) << ": " << finding.text
                << (finding.advice.empty() ? "" : "; " + finding.advice) << "\n";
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
  collector::Checkup checkup(target.cluster, clock, target.deadline);
  const diagnosis::Verdict verdict =
      checkup.Finish(etcd::SurveyMembers(target.options, clock, target.deadline,
                                         [&](const auto& endpoints) { checkup.Begin(endpoints); }));
  for (const diagnosis::MemberVerdict& member : verdict.members) {
    rows.push_back(ToRow(member));
    json.push_back(ToJson(member, verdict));
  }
  Print(console, flags.format.format(), kStatusHeader, rows, json);
  if (flags.format.format() == Format::kTable) PrintFindings(console, verdict);
  const bool are_healthy =
      std::ranges::all_of(verdict.members, &diagnosis::MemberVerdict::is_healthy);
  return are_healthy ? kSuccess : kFailed;
}

}  // namespace

Run DeclareStatus(CLI::App& app) {
  auto flags = std::make_shared<StatusFlags>();
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app);
  return OnTarget(std::move(flags), RunStatus);
}

}  // namespace warden::cli
