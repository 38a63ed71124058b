#include <memory>
#include <ostream>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/etcdctl_output.h"
#include "exporter/cli/output/output.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/survey.h"

namespace warden::cli {
namespace {

const Row kMembersHeader = {"ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"};

struct MembersFlags {
  ConnectionFlags connection;
  FormatFlag format;
  bool is_hex = false;
};

Row ToRow(const etcd::Member& member) {
  return {FormatId(member.id),
          member.name.empty() ? "unstarted" : "started",
          member.name,
          Join(member.peer_urls, ","),
          Join(member.client_urls, ","),
          member.is_learner ? "true" : "false"};
}

void AddMember(const etcd::Member& member, bool is_hex, EtcdctlOutput& output) {
  output.rows.push_back(ToRow(member));
  output.json["members"].push_back(
      WithoutEmpty({{"ID", is_hex ? Json(FormatId(member.id)) : Json(member.id)},
                    {"name", member.name},
                    {"peerURLs", member.peer_urls},
                    {"clientURLs", member.client_urls},
                    {"isLearner", member.is_learner}}));
  output.AddField("ID", member.id);
  output.AddField("Name", member.name);
  for (const std::string& url : member.peer_urls) output.AddField("PeerURL", url);
  for (const std::string& url : member.client_urls) output.AddField("ClientURL", url);
  output.AddField("IsLearner", member.is_learner);
  output.fields += "\n";
}

// etcdctl's columns do not show the leader, so a terminal gets it below the table.
void PrintLeaderLine(Console& console, const etcd::ClusterView& view,
                     const etcd::MemberList& members) {
  if (!console.is_screen()) return;
  std::set<std::uint64_t> leaders;
  for (const auto& [id, endpoint] : etcd::StatusByMember(view))
    leaders.insert(endpoint->status.value->leader_id);
  std::string leader = leaders.size() == 1 ? etcd::MemberName(members, *leaders.begin()) : "";
  if (leader.empty()) leader = "UNKNOWN";
  const Remedy status("For health and database sizes, run ", {"status"}, ".");
  console.out << "\nThe leader is " << leader << ". " << status.Format(console.printer) << "\n";
}

int RunMemberList(Console& console, const MembersFlags& flags, const Clock& clock,
                  const ConnectionFlags::Target& target) {
  const etcd::ClusterView view =
      etcd::MakeCluster(target.options, clock)->Observe(target.deadline)->Wait();
  const Result<etcd::MemberList> members = etcd::ListMembers(view);
  if (!members.ok()) return Fail(console, kFailed, members.error());
  AnswerHeader header;
  for (const etcd::EndpointView& each : view.endpoints) {
    const std::optional<etcd::MemberIdentity> sender = etcd::IdentityOf(each);
    if (header.member_id != 0 || !sender || sender->cluster_id != etcd::MainClusterId(view))
      continue;
    header = {sender->cluster_id, sender->member_id, 0,
              each.status.value ? each.status.value->raft_term : 0};
  }
  EtcdctlOutput output{.header = kMembersHeader, .json = {{"header", ToJson(header)}}};
  if (flags.is_hex) {
    output.json["header"].update(
        {{"cluster_id", FormatId(header.cluster_id)}, {"member_id", FormatId(header.member_id)}});
  }
  output.AddFields(header);
  for (const etcd::Member& member : *members) AddMember(member, flags.is_hex, output);
  output.Print(console, flags.format.format());
  PrintLeaderLine(console, view, *members);
  return kSuccess;
}

int RunMembers(Console& console, const MembersFlags& flags, const Clock& clock,
               const ConnectionFlags::Target& target) {
  const etcd::ClusterView view =
      etcd::MakeCluster(target.options, clock)->Observe(target.deadline)->Wait();
  const Result<etcd::MemberList> members = etcd::ListMembers(view);
  if (!members.ok()) return Fail(console, kFailed, members.error());
  std::vector<Row> rows;
  Json json = Json::array();
  for (const etcd::Member& member : *members) {
    const std::string status = member.name.empty() ? "unstarted" : "started";
    rows.push_back(ToRow(member));
    json.push_back({{"id", FormatId(member.id)},
                    {"status", status},
                    {"name", member.name},
                    {"peer_urls", member.peer_urls},
                    {"client_urls", member.client_urls},
                    {"is_learner", member.is_learner}});
  }
  Print(console, flags.format.format(), kMembersHeader, rows, json);
  PrintLeaderLine(console, view, *members);
  return kSuccess;
}

}  // namespace

Run DeclareMemberList(CLI::App& app) {
  auto flags = std::make_shared<MembersFlags>();
  app.add_flag("--hex", flags->is_hex, "Print IDs in hexadecimal (with -w json)");
  app.add_option("--consistency")->group("");
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app, kEtcdctlFormats);
  app.footer("Prints the member list that most endpoints report. Does not require quorum.");
  return OnTarget(std::move(flags), RunMemberList, setup::IfConfigDenied::kUseDefaultAddress);
}

Run DeclareMembers(CLI::App& app) {
  auto flags = std::make_shared<MembersFlags>();
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app);
  return OnTarget(std::move(flags), RunMembers, setup::IfConfigDenied::kUseDefaultAddress);
}

}  // namespace warden::cli
