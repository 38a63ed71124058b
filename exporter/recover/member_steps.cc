#include "exporter/recover/member_steps.h"

#include <algorithm>
#include <utility>

#include "exporter/base/log.h"
#include "exporter/base/text.h"
#include "exporter/restore/check/reference.h"
#include "exporter/restore/undo.h"

namespace warden::recover {
namespace {

constexpr const char* kManifests = "/etc/kubernetes/manifests";

template <typename Action>
Status WithNode(const MemberSteps& steps, const Action& action) {
  const restore::RestoreTools& tools = steps.tools;
  const auto probes = machine::MakeNodeProbes({}, "crictl", tools.clock);
  WARDEN_ASSIGN_OR_RETURN(const auto node,
                          machine::OpenNode(steps.etcd, machine::MachineOptions(kManifests),
                                            {tools.files, tools.clock, *probes, tools.resolver,
                                             tools.ForSteps().say, tools.stop, steps.timeout}));
  return action(*node);
}

Result<restore::Plan> PlanOf(const Request& request) {
  return restore::ParsePlan(request.journal ? request.journal->plan : "");
}

// The newest run of the plan on this machine.
Result<std::optional<restore::Journal>> FindRun(const MemberSteps& steps,
                                                const restore::Plan& plan) {
  auto journals = restore::FindJournals(steps.tools.files, steps.etcd.data_dir);
  if (journals.status().code() == Code::kNotFound) return std::optional<restore::Journal>();
  if (!journals.ok()) return journals.error();
  const auto own = std::ranges::find(*journals, plan.id, &restore::Journal::plan_id);
  return own == journals->end() ? std::nullopt : std::optional(std::move(*own));
}

Result<restore::RunOptions> PlaceRun(const MemberSteps& steps, const Request& request,
                                     bool is_preview) {
  restore::RunOptions run;
  WARDEN_ASSIGN_OR_RETURN(run.plan, PlanOf(request));
  WARDEN_ASSIGN_OR_RETURN(run.member, restore::ChooseMember(run.plan, request.member.name));
  run.snapshot = steps.snapshot;
  run.ignored = request.ignored;
  WARDEN_RETURN_IF_ERROR(restore::PlaceMember(run, {.is_preview = is_preview}, steps.tools));
  return run;
}

Status AdvancePod(const MemberSteps& steps, Step step, restore::MemberRestore& member) {
  restore::KubeadmOptions options;
  options.peers_stopped = true;    // the stages ensure it
  options.undoes_failure = false;  // the old member must not serve next to the new cluster
  options.timeout = steps.timeout;
  if (step == Step::kStop) options.until = restore::KubeadmStep::kStopped;
  if (step == Step::kSwap) options.until = restore::KubeadmStep::kSwapped;
  if (step == Step::kStartRestored) options.until = restore::KubeadmStep::kEtcd;
  const auto probes = machine::MakeNodeProbes(steps.access.tls, "crictl", steps.tools.clock);
  const auto agree = [](const std::string&) -> Result<restore::KubeadmAnswer> {
    return restore::KubeadmAnswer::kGoOn;
  };
  return member.ExecuteKubeadm(options, *probes, agree).status();
}

}  // namespace

Status MemberSteps::Start() const {
  // A static pod needs the kubelet. Without systemd, the wait for etcd shows whether it runs.
  if (!etcd.image.empty()) {
    machine::ReadOutput({"systemctl", "--no-block", "start", "kubelet"}, Seconds(30)).ok();
  }
  return WithNode(*this, [](machine::MemberNode& node) { return node.Start(); });
}

void MemberSteps::ShowLog() const {
  WithNode(*this, [&](machine::MemberNode& node) {
    for (const std::string& line : node.DescribeLog()) tools.progress.Note(line);
    return Status();
  }).ok();
}

Status MemberSteps::Preview(const Request& request) const {
  WARDEN_RETURN_IF_ERROR(WithNode(*this, [](machine::MemberNode&) { return Status(); }));
  WARDEN_ASSIGN_OR_RETURN(const restore::RunOptions run, PlaceRun(*this, request, true));
  return restore::PreviewMember(run, tools);
}

Status MemberSteps::Advance(const Request& request) const {
  const bool is_pod = !etcd.image.empty();
  if (!is_pod && request.step == Step::kStop) {
    return WithNode(*this, [](machine::MemberNode& node) { return node.Stop(); });
  }
  if (!is_pod && request.step == Step::kStartRestored) return Start();
  if (!is_pod && request.step == Step::kResume) return {};
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, PlanOf(request));
  WARDEN_ASSIGN_OR_RETURN(const auto earlier, FindRun(*this, plan));
  if (earlier && earlier->ended_well()) return {};
  WARDEN_ASSIGN_OR_RETURN(restore::RunOptions run, PlaceRun(*this, request, false));
  WARDEN_ASSIGN_OR_RETURN(restore::MemberRestore member,
                          restore::MemberRestore::Prepare(std::move(run), {}, tools));
  return is_pod ? AdvancePod(*this, request.step, member) : member.Execute().status();
}

Status MemberSteps::Check(const Request& request) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, PlanOf(request));
  const Files::Path plan_file = snapshot.parent_path() / "plan.json";
  WARDEN_RETURN_IF_ERROR(WriteAtomically(tools.files, plan_file, request.journal->plan));
  const auto log = MakeStderrLogger(LogLevel::kWarn, LogFormat::kLogfmt);
  // The plan has the hash, unless the revision is raised.
  WARDEN_ASSIGN_OR_RETURN(
      const restore::Reference reference,
      restore::LoadReference(
          {.plan_file = plan_file.string(), .snapshot_file = plan.bump ? snapshot.string() : ""},
          {tools.files, tools.clock, *log, tools.progress, tools.stop}));
  const auto cluster = etcd::MakeCluster(access, tools.clock);
  const auto reads = etcd::MakeReads(access, tools.clock);
  const Findings report = restore::CompareWithReference(
      reference, {.cluster = *cluster, .reads = *reads, .clock = tools.clock, .wanted_hash = {}},
      {.at = tools.clock.Steady() + timeout, .stop = tools.stop}, tools.progress);
  for (const Finding& each : report) {
    const std::string line = "check " + each.subject + ": " +
                             std::string(restore::VerdictName(each.severity)) + ": " + each.found;
    tools.progress.Step(line);
  }
  if (AllOk(report)) return {};
  return {Code::kFailedPrecondition, "the check has failed: " + FirstProblem(report)};
}

Status MemberSteps::PreviewUndo(const Request& request) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, PlanOf(request));
  WARDEN_ASSIGN_OR_RETURN(const auto run, FindRun(*this, plan));
  if (!run && request.is_related) {
    return {Code::kFailedPrecondition, "the receipt of the restore of " + etcd.data_dir.string() +
                                           " is missing, so the place of the old data is unknown"};
  }
  if (!run || run->state == restore::RunState::kUndone) return {};
  const auto probes = machine::MakeNodeProbes({}, "crictl", tools.clock);
  return restore::UndoLastRestore({.data_dir = etcd.data_dir, .id = run->id, .is_preview = true},
                                  *probes, tools)
      .status();
}

Status MemberSteps::Undo(const Request& request) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, PlanOf(request));
  WARDEN_ASSIGN_OR_RETURN(const auto run, FindRun(*this, plan));
  if (!run) return {};
  const auto probes = machine::MakeNodeProbes({}, "crictl", tools.clock);
  // The call also puts back the manifests of an interrupted undo.
  Status undone =
      restore::UndoLastRestore({.data_dir = etcd.data_dir, .id = run->id}, *probes, tools).status();
  const bool is_over =
      run->state == restore::RunState::kUndone && !restore::HoldsManifests(tools.files, *run);
  return is_over ? Status() : undone;
}

}  // namespace warden::recover
