#include "exporter/diagnosis/alert_table.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "exporter/base/alert_names.h"
#include "exporter/base/deployment.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden::diagnosis {
namespace {

using enum Topic;
using std::chrono_literals::operator""min;
using std::chrono_literals::operator""s;

constexpr std::string_view kNoWrites = "All writes fail.";
constexpr std::string_view kSlow = "The cluster is available, but requests may be slow.";
constexpr std::string_view kErrors = "Some client requests are failing.";
constexpr std::string_view kInconsistentData = "Members are serving inconsistent data.";
constexpr std::string_view kNearlyFull = "Writes will be rejected once the database is full.";
constexpr std::string_view kMemberUnavailable = "Clients of this member hang or must fail over.";

constexpr FirstStep kRunStatus = {"run ", "status"};
constexpr FirstStep kReadLog = {"check the member's log"};
constexpr FirstStep kReplace = {"run ", "endpoint hashkv", "--cluster",
                                " to confirm which member differs, and then replace it"};

constexpr AlertDefinition Outage(std::string_view name, Seconds delay, Topic topic,
                                 std::string_view effect, FirstStep first_step,
                                 bool has_member_labels = false) {
  return {name,   delay,     topic, Impact::kClusterFails, Urgency::kCritical, has_member_labels,
          effect, first_step};
}

constexpr AlertDefinition Failure(std::string_view name, Seconds delay, Topic topic,
                                  Urgency urgency, std::string_view effect, FirstStep first_step,
                                  bool has_member_labels = true) {
  return {name, delay, topic, Impact::kMemberFails, urgency, has_member_labels, effect, first_step};
}

constexpr AlertDefinition Risk(std::string_view name, Seconds delay, Topic topic,
                               std::string_view effect, Urgency urgency = Urgency::kWarning,
                               bool has_member_labels = true) {
  return {name, delay, topic, Impact::kRisk, urgency, has_member_labels, effect, kRunStatus};
}

// The alerts of etcd-native.rules.yml come last, because not every Prometheus has this file.
constexpr auto kAlertTable = std::to_array<AlertDefinition>({
    Outage(alerts::kDataLost, 0s, kData, "Clients are seeing stale or missing data.", kRunStatus),
    Outage(alerts::kAlarmCorrupt, 0s, kData, kNoWrites, kReplace, true),
    Outage(alerts::kQuorumLost, 30s, kMembers, "Writes and consistent reads fail or time out.",
           {"start the members that are down; if that fails, run ", "recover", "--dry-run"}),
    Outage(alerts::kClusterUnreachable, 30s, kMembers,
           "The cluster is down or unreachable from etcd-warden.",
           {"check that etcd is running, then run ", "doctor"}),
    Outage(alerts::kWritesStalled, 30s, kMembers, kNoWrites, kRunStatus),
    Outage(alerts::kAlarmNoSpace, 0s, kSpace, "All writes fail; reads and deletions work.",
           {"run ", "defragment", "--dry-run",
            " to see how much space can be reclaimed. If old revisions fill the database, add "
            "`--compact-after 1s`, which discards them"},
           true),

    Failure(alerts::kEndpointWrongCluster, 2min, kMembers, Urgency::kCritical,
            "Clients of this endpoint are using a different cluster.",
            {"check the address, and whether this server was started without its data"}, false),
    Failure(alerts::kSplitView, 2min, kData, Urgency::kCritical, kInconsistentData,
            {"compare `etcd-warden member list --endpoints URL` for each endpoint"}, false),
    Failure(alerts::kHashMismatch, 0s, kData, Urgency::kCritical, kInconsistentData, kReplace,
            false),
    Failure(alerts::kRevisionDivergence, 10min, kData, Urgency::kCritical, kInconsistentData,
            kReplace),
    Failure(alerts::kMemberNotWorking, 30s, kMembers, Urgency::kCritical, kMemberUnavailable,
            kReadLog),
    Failure(alerts::kMemberUnreachable, 2min, kMembers, Urgency::kEscalating, kMemberUnavailable,
            {"check that the host is up and etcd is running, then check its log and disk space"}),
    Failure(
        alerts::kMemberUnstarted, 5min, kMembers, Urgency::kEscalating,
        "The member is not serving clients. Unless it is a learner, it affects the quorum size.",
        {"start the member, or remove it with ", "member remove", "ID"}),
    Failure(alerts::kMemberRestarting, 0s, kMembers, Urgency::kWarning,
            "Each restart disconnects the member's clients.", kReadLog),
    Failure(alerts::kQuotaCritical, 5min, kSpace, Urgency::kCritical, kNearlyFull, kRunStatus),
    Failure(
        alerts::kDatabaseFilling, 3min, kSpace, Urgency::kWarning, kNearlyFull,
        {"run ", "keys top", "--live=30s", " to see what is being written, and stop that client"}),

    Risk(alerts::kQuotaHigh, 10min, kSpace, kNearlyFull),
    Risk(alerts::kDatabaseSizeSkew, 30min, kData, "Members may have inconsistent data.",
         Urgency::kWarning, false),
    Risk(alerts::kMemberAtRisk, 5min, kMembers,
         "If this continues, requests may slow down and the member may fail.",
         Urgency::kEscalating),
    Risk(alerts::kNoFaultTolerance, 5min, kMembers, "The cluster is still available.",
         Urgency::kEscalating, false),
    Risk(alerts::kFrequentLeaderChanges, 0s, kMembers,
         "Each election stops writes for about a second.", Urgency::kWarning, false),
    Risk(alerts::kMemberLagging, 5min, kMembers, "Reads from this member may be slow or stale."),
    Risk(alerts::kWalFsyncSlow, 10min, kMembers, kSlow),
    Risk(alerts::kBackendCommitSlow, 10min, kMembers, kSlow),
    Risk(alerts::kPeerSendFailing, 10min, kMembers, kSlow),
    Risk(alerts::kPeerRoundTripSlow, 10min, kMembers, kSlow),
    Risk(alerts::kGrpcErrorsHigh, 5min, kMembers, kErrors, Urgency::kCritical),
    Risk(alerts::kProposalsFailing, 5min, kMembers, kErrors),
    Risk(alerts::kProposalsPending, 5min, kMembers, kSlow),
    Risk(alerts::kGrpcErrors, 10min, kMembers, kErrors),
    Risk(alerts::kSlowApplies, 10min, kMembers, kSlow),
    Risk(alerts::kGrpcSlow, 10min, kMembers, kSlow),
});

Remedy ToRemedy(const FirstStep& step, std::uint64_t member_id) {
  if (step.command == nullptr) return step.text;
  Invocation invocation{.command = step.command};
  if (step.argument != nullptr) {
    const bool knows_id = member_id != 0 && std::string_view(step.argument) == "ID";
    invocation.arguments.push_back(knows_id ? FormatId(member_id) : step.argument);
  }
  return {step.text, std::move(invocation), step.after};
}

void AddClusterFlag(const std::string& cluster, std::vector<std::string>& arguments) {
  if (std::ranges::count(arguments, "--cluster") == 0) arguments.emplace_back("--cluster");
  // In the etcdctl-compatible commands, the flag may already be there as a bare switch.
  if (arguments.back() == "--cluster") arguments.push_back(cluster);
}

std::string FormatWith(std::string binary, const Invocation& invocation) {
  if (!invocation.command.empty()) binary += " " + invocation.command;
  for (const std::string& argument : invocation.arguments) binary += " " + ShellWord(argument);
  return binary;
}

// Whether the command must run on the node. etcd-warden's pod cannot repair a member.
bool NeedsHost(const Invocation& invocation) {
  return invocation.needs_root || invocation.runs_elsewhere || invocation.command == "recover" ||
         invocation.command == "member replace";
}

std::string FormatForNode(const std::string& tools, Invocation invocation) {
  // The node has no configuration for `doctor` to check.
  if (invocation.command == "doctor") invocation.command = "status";
  // The node's `recover` script is used instead, because it knows the off-site destination.
  const bool is_recover = invocation.command == "recover";
  if (is_recover) invocation.command.clear();
  return FormatWith("sudo " + ShellWord(tools + (is_recover ? "/recover" : "/etcd-warden")),
                    invocation);
}

}  // namespace

std::span<const AlertDefinition> AlertTable() {
  return kAlertTable;
}

const AlertDefinition* FindAlertDefinition(std::string_view name) {
  const auto* found = std::ranges::find(kAlertTable, name, &AlertDefinition::name);
  return found == kAlertTable.end() ? nullptr : found;
}

bool ReportsMemberDown(std::string_view alert) {
  return alert == alerts::kMemberUnreachable || alert == alerts::kMemberNotWorking ||
         alert == alerts::kMemberUnstarted;
}

bool ReportsClusterDown(std::string_view alert) {
  return alert == alerts::kQuorumLost || alert == alerts::kClusterUnreachable;
}

Seconds DefaultDelay(const AlertDefinition& definition, bool is_critical) {
  // An outage becomes critical only after it has lasted, so it needs little further delay.
  // EtcdMemberAtRisk can be critical from the start, so it keeps its full delay.
  const bool escalates_over_time =
      definition.urgency == Urgency::kEscalating && definition.name != alerts::kMemberAtRisk;
  return is_critical && escalates_over_time ? 1min : definition.delay;
}

bool NeedsHistory(const AlertDefinition& definition) {
  return definition.impact == Impact::kRisk || definition.name == alerts::kDatabaseFilling ||
         definition.name == alerts::kHashMismatch || definition.name == alerts::kMemberRestarting ||
         definition.name == alerts::kRevisionDivergence;
}

std::string FormatFirstStep(const Finding& finding, const std::string& cluster) {
  Remedy step = finding.advice;
  const AlertDefinition* definition = FindAlertDefinition(finding.alert);
  if (step.empty() && definition != nullptr)
    step = ToRemedy(definition->first_step, finding.member_id);
  const std::string in_pod = GetVariable(kPodCommandVariable);
  const std::string tools = NodeToolsDirectory();
  return step.Format([&](Invocation invocation) {
    // `kubectl exec` fails while the API server's own etcd is down.
    if (!tools.empty() && (NeedsHost(invocation) || ReportsClusterDown(finding.alert)))
      return FormatForNode(tools, std::move(invocation));
    const bool takes_cluster = invocation.command != "help" && invocation.command != "check-config";
    if (!cluster.empty() && !invocation.runs_elsewhere && takes_cluster)
      AddClusterFlag(cluster, invocation.arguments);
    if (in_pod.empty() || NeedsHost(invocation)) return FormatInvocation(invocation);
    return FormatWith(in_pod, invocation);
  });
}

}  // namespace warden::diagnosis
