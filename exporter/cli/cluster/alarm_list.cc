// `alarm list` of etcdctl.
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/cli/cluster/endpoint.h"
#include "exporter/cli/command.h"
#include "exporter/etcd/errors.h"

namespace warden::cli {
namespace {

struct AlarmListFlags {
  ConnectionFlags connection;
  FormatFlag format;
};

// The status of a member has the alarms of the whole cluster, and costs no raft entry. A member
// through which no read goes can lack the newest alarms. With the alarm CORRUPT, no read succeeds.
Result<etcd::MemberStatus> FindCurrentStatus(const etcd::ClusterView& view) {
  etcd::Reasons reasons;
  for (const etcd::EndpointView& each : view.endpoints) {
    const auto& status = each.status.value;
    const bool is_current = status && !status->is_learner && each.read && each.read->ok();
    if (status && (is_current || !status->alarms.empty())) return *status;
    if (each.status.error) {
      reasons.Add(each.endpoint.url, *each.status.error);
    } else if (each.read && each.read->error) {
      reasons.Add(each.endpoint.url, *each.read->error);
    } else {
      reasons.Add(each.endpoint.url, "the member is a learner, which may lack the newest alarms");
    }
  }
  return reasons.ToStatus().WithContext("the alarms are unknown");
}

int RunAlarmList(Console& console, const AlarmListFlags& flags, const Clock& clock,
                 const ConnectionFlags::Target& target) {
  const auto cluster = etcd::MakeCluster(target.options, clock);
  const auto status = FindCurrentStatus(cluster->Observe(target.deadline)->Wait());
  if (!status.ok()) return Fail(console, kFailed, status.error());
  EtcdctlOutput output{.header = {"ALARM"}};
  output.AddFields(HeaderOf(*status));
  Json alarms = Json::array();
  for (const etcd::Alarm& alarm : status->alarms) {
    const std::string name(etcd::AlarmName(alarm.type));
    const int number = name == "NOSPACE" ? 1 : 2;  // as in the API of etcd
    output.rows.push_back({"memberID:" + std::to_string(alarm.member_id) + " alarm:" + name + " "});
    alarms.push_back(WithoutEmpty(
        {{"memberID", alarm.member_id}, {"alarm", name == "UNKNOWN" ? Json(name) : Json(number)}}));
    output.AddField("MemberID", alarm.member_id);
    output.fields += "\"AlarmType\" : " + name + "\n\n";
  }
  output.json = WithoutEmpty({{"header", ToJson(HeaderOf(*status))}, {"alarms", alarms}});
  output.Print(console, flags.format.format());
  if (console.is_screen() && status->alarms.empty()) console.out << "No alarms are active.\n";
  return kSuccess;
}

}  // namespace

Run DeclareAlarmList(CLI::App& app) {
  auto flags = std::make_shared<AlarmListFlags>();
  flags->connection.Declare(app, "5s");
  flags->format.Declare(app, kEtcdctlFormats);
  return OnTarget(std::move(flags), RunAlarmList, setup::IfConfigDenied::kUseDefaultAddress);
}

}  // namespace warden::cli
