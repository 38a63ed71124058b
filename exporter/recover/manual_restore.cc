#include "exporter/recover/manual_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/machine/preflight.h"
#include "exporter/recover/api_server_check.h"
#include "exporter/recover/handover.h"

namespace warden::recover {
namespace {

constexpr const char* kManualPlanName = "plan.json";
constexpr const char* kManualSnapshotName = "snapshot.db";

// The other hosts are assumed to run etcd like the local one. Each step is finished on all hosts
// before the next, so that one person can work through them in one terminal.
class ManualSteps {
 public:
  ManualSteps(const restore::Plan& plan, const HostFacts& local, std::string check)
      : plan_(plan), local_(local), check_(std::move(check)) {}

  std::vector<NextStep> ForStaticPods() {
    for (const char* until : {"stopped", "swapped", "etcd"})
      RestoreOnAll({"--kubeadm", "--yes", "--stop-after", until});
    RunOn(local_.member.name, check_);
    RestoreOnAll({"--kubeadm", "--yes"});
    return steps_;
  }

  std::vector<NextStep> ForServices() {
    const std::string unit = ShellWord(local_.source);
    // k0s stops and starts its API server, and its members accept only local clients.
    const bool is_k0s = local_.distribution == machine::kK0s;
    if (!is_k0s) steps_.push_back({"Stop all etcd clients, including any Kubernetes API servers."});
    for (const auto& each : plan_.places) RunOn(each.name, "systemctl stop " + unit);
    RestoreOnAll({});
    // etcd tells systemd that it is ready only once it has a quorum.
    for (const auto& each : plan_.places) RunOn(each.name, "systemctl start --no-block " + unit);
    for (const auto& each : plan_.places) {
      if (is_k0s || each.name == local_.member.name) RunOn(each.name, check_);
    }
    if (!is_k0s) steps_.push_back({"Start the clients."});
    return steps_;
  }

  std::vector<NextStep> ForEmptyNodes(const std::map<std::string, const NodeFiles*>& saved_files,
                                      const CommandPrinter& printer) {
    steps_.push_back(
        {"Each node also needs rclone, age, the key file and access to the "
         "destination. Do not start a kubelet before its step, because it would "
         "start an empty cluster."});
    for (const auto& [member, files] : saved_files) {
      const std::string& version = files->chosen.version.id;
      RunOn(member, "systemctl disable --now kubelet");
      RunOn(member, printer({"files extract", {"--id", version, "--output", "/", "--replace"}}));
      RunOn(member, "systemctl daemon-reload");
    }
    RestoreOnAll({});
    for (const auto& each : plan_.places) RunOn(each.name, "systemctl enable --now kubelet");
    steps_.push_back(
        {"The API servers take a minute or two to start. Repeat each of the next commands "
         "until it succeeds."});
    for (const auto& [member, files] : saved_files) {
      if (!files->api_server.is_here) continue;
      std::vector<std::string> kubectl = KubectlFor(files->api_server.url);
      for (std::string& word : kubectl) word = ShellWord(word);
      RunOn(member, Join(kubectl, " ") + " get --raw /readyz");
      RunOn(member, Join(kubectl, " ") + " get secrets --all-namespaces");
    }
    return steps_;
  }

 private:
  void RunOn(const std::string& member, const std::string& command) {
    steps_.push_back({.text = "On " + member + ": ", .command = command, .member = member});
  }

  void RestoreOnAll(const std::vector<std::string>& flags) {
    const Files::Path file = HandoverDirectory(plan_) / kManualPlanName;
    for (const auto& each : plan_.places) {
      Invocation run{"restore run", {"--plan", file.string(), "--member", each.name}};
      run.arguments.insert(run.arguments.end(), flags.begin(), flags.end());
      RunOn(each.name, FormatInvocation(run));
    }
  }

  const restore::Plan& plan_;
  const HostFacts& local_;
  const std::string check_;
  std::vector<NextStep> steps_;
};

// The other hosts' disks are out of reach, but the network can show that they have better data.
Status CheckUninspectedMembers(const ClusterSurvey& survey, const Decision& decision,
                               const MemberFacts& local, const restore::Plan& plan) {
  const Remedy remedy = "run this command there, or choose the data with --from or --from-member";
  Indexes listening;
  for (const std::size_t i : decision.to_restore) {
    const MemberFacts& member = survey.members[i];
    if (member.host_facts) continue;
    const LiveMember* live = survey.LiveOf(member);
    if (live != nullptr && live->revision > plan.restored_revision()) {
      return Refusal(fmt::format("{} is at revision {}, so it may have newer data", member.Label(),
                                 live->revision),
                     remedy);
    }
    const std::vector<std::string>& urls = member.member.peer_urls;
    if (live == nullptr && std::ranges::find_first_of(urls, local.view.listening) != urls.end())
      listening.push_back(i);
  }
  if (2 * listening.size() <= decision.to_restore.size()) return {};
  return Refusal("etcd is running on " + survey.LabelsOf(listening) + ", and may have a quorum",
                 remedy);
}

Status CopyPlannedSnapshot(const restore::Plan& plan, const Files::Path& path,
                           const Options& options, const Env& env) {
  std::optional<offsite::UnpackedFile> unpacked;
  WARDEN_ASSIGN_OR_RETURN(const auto source, OpenPlanned(plan, options, env, unpacked));
  WARDEN_ASSIGN_OR_RETURN(const auto copy, env.files.Create(path));
  std::vector<std::byte> buffer(std::size_t{1} << 20);
  for (std::uint64_t offset = 0; offset < plan.snapshot.size_bytes;) {
    if (env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, source->file().file.ReadAt(offset, buffer));
    if (count == 0) return {Code::kDataLoss, "the snapshot was truncated while it was copied"};
    WARDEN_RETURN_IF_ERROR(copy->Append(std::span(buffer).first(count)));
    offset += count;
  }
  WARDEN_RETURN_IF_ERROR(copy->Sync());
  WARDEN_RETURN_IF_ERROR(copy->Close());
  return source->CheckDigest();
}

}  // namespace

bool NeedsManualRestore(const ClusterSurvey& survey, const Decision& decision) {
  return std::ranges::any_of(decision.to_restore,
                             [&](std::size_t i) { return !survey.members[i].host_facts; });
}

Status ProposeManualRestore(const ClusterSurvey& survey, const Decision& decision,
                            const restore::Plan& plan, const Options& options, const Env& env,
                            Proposal& proposal,
                            const std::map<std::string, const NodeFiles*>& saved_files) {
  proposal.next_steps.clear();
  Indexes own;
  Indexes others;
  for (const std::size_t i : decision.to_restore)
    (survey.members[i].host_facts ? own : others).push_back(i);
  if (own.empty()) {
    return Refusal(
        "no service or static pod on this host runs a member, so it is unknown how etcd is stopped "
        "and started",
        {"run this command on a member's host. If you start etcd by other means, ",
         {.command = "restore plan",
          .arguments = {"latest", "--output", "plan.json"},
          .needs_root = true},
         " prints the steps to restore the newest state; its --help shows how to choose another"});
  }
  const MemberFacts& local = survey.members[own.front()];
  if (!options.decision_options().has_chosen())
    WARDEN_RETURN_IF_ERROR(CheckUninspectedMembers(survey, decision, local, plan));
  const Files::Path directory = HandoverDirectory(plan);
  WARDEN_RETURN_IF_ERROR(CheckWritable(directory));
  WARDEN_RETURN_IF_ERROR(
      machine::CheckRoom(env.files, directory, plan.snapshot.size_bytes).status());

  const std::string hosts = survey.LabelsOf(others);
  proposal.strategy = kManualStrategy;
  proposal.directory = directory.string();
  proposal.action +=
      " Carrying out this plan only writes the files and prints the steps for each host.";
  proposal.risks.emplace_back(
      "The data on " + hosts +
      " was not inspected. First run this command with --dry-run there. If most members have "
      "intact data, starting etcd is enough. Otherwise, use the host with the newest data.");
  proposal.outcome =
      "The cluster is NOT restored yet. Follow these steps in order, as root, and stop if one "
      "fails:";
  proposal.AddStep(fmt::format("Copy {} to the same path on {}. Each host also needs etcd-warden.",
                               ShellWord(proposal.directory), hosts));
  const Invocation check{.command = "restore check",
                         .arguments = {"--plan", (directory / kManualPlanName).string(),
                                       "--snapshot", (directory / kManualSnapshotName).string()},
                         .runs_elsewhere = !options.destination_arguments.empty() ||
                                           survey.distribution == machine::kK0s};
  const HostFacts& host_facts = local.host_facts.value();
  ManualSteps steps(plan, host_facts, env.progress.printer()(check));
  if (saved_files.empty()) {
    std::ranges::move(host_facts.runner == machine::Runner::kStaticPod ? steps.ForStaticPods()
                                                                       : steps.ForServices(),
                      std::back_inserter(proposal.next_steps));
    proposal.AddStep({"If the data is wrong, stop etcd and run ",
                      {.command = "restore undo", .runs_elsewhere = true},
                      " on each host."});
  } else {
    std::ranges::move(steps.ForEmptyNodes(saved_files, env.progress.printer()),
                      std::back_inserter(proposal.next_steps));
  }
  proposal.AddStep("Delete " + ShellWord(proposal.directory) +
                   " on each host, because it contains all of the cluster's secrets.");
  return {};
}

Status WriteManualRestore(const restore::Plan& plan, const Options& options, const Env& env) {
  return FillHandoverDirectory(plan, env, [&](const Files::Path& directory) {
    restore::Plan portable = plan;
    portable.snapshot.file = directory / kManualSnapshotName;
    WARDEN_RETURN_IF_ERROR(CopyPlannedSnapshot(plan, portable.snapshot.file, options, env));
    return restore::SavePlan(env.files, directory / kManualPlanName, portable);
  });
}

}  // namespace warden::recover
