#include "exporter/machine/pods.h"

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/machine/kubelet_limits.h"
#include "exporter/machine/preflight.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/systemd.h"

namespace warden::machine {
namespace {

// Either port can be changed or closed, so one of them is enough.
Status CheckKubeletRuns(const NodeContext& context) {
  for (const char* address : {"127.0.0.1:10248", "127.0.0.1:10250"}) {
    WARDEN_ASSIGN_OR_RETURN(const TcpAnswer answer, context.probes.Ask(address, context.env.stop));
    if (answer == TcpAnswer::kAccepted) return {};
  }
  return {Code::kFailedPrecondition, "the kubelet is not listening on port 10248 or 10250"};
}

// The kubelet keeps a pod's directory until it has stopped the pod's sandbox. Another pod can have
// a container of the same name, so this only replaces a crictl that is missing or fails.
bool MayHaveSandbox(const Pod& pod, const NodeContext& context) {
  if (context.probes.SeesSandbox(pod.name, context.env.stop)) return true;
  Files& files = context.env.files;
  const Files::Path pods = FindKubeletRoot(files) / "pods";
  const auto entries = files.ListNames(pods).IgnoreError("the kubelet may use another directory");
  const auto has_container = [&](const DirectoryEntry& entry) {
    return MayExist(files, pods / entry.name / "containers" / pod.name);
  };
  if (!entries || std::ranges::none_of(*entries, has_container)) return false;
  const auto containers = context.probes.Containers(pod.name, context.env.stop);
  return !containers.ok() || !containers->has_value();
}

// A kubelet that has not reached an API server since it started, as after a reboot during the
// outage, starts static pods but never stops them. It does not restart a pod without a manifest.
Status StopAbandonedContainers(const Pod& pod, const NodeContext& context) {
  if (!FindProgram("crictl")) return {Code::kNotFound, "crictl is not in PATH"};
  const std::stop_token& stop = context.env.stop;
  WARDEN_ASSIGN_OR_RETURN(const auto containers, context.probes.Containers(pod.name, stop));
  // Other pods in kube-system can have a container of the same name.
  WARDEN_ASSIGN_OR_RETURN(
      const std::string sandbox,
      ReadOutput({"crictl", "pods", "--quiet", "--state=ready", "--label=tier=control-plane",
                  "--label=component=" + pod.name},
                 Seconds(10), stop));
  const std::string sandbox_id(Trim(sandbox));
  if (!containers || sandbox_id.empty() || sandbox_id.find('\n') != std::string::npos) return {};
  WARDEN_ASSIGN_OR_RETURN(
      const std::string running,
      ReadOutput({"crictl", "ps", "--quiet", "--pod=" + sandbox_id}, Seconds(10), stop));

  for (const std::string_view id : Split(running, '\n')) {
    if (std::ranges::count(*containers, id) == 0) continue;
    // Without a kubelet, nothing would start the container again.
    WARDEN_RETURN_IF_ERROR(CheckKubeletRuns(context));
    context.env.progress.Step("  the kubelet has not stopped " + pod.name + "; using crictl");
    WARDEN_RETURN_IF_ERROR(
        ReadOutput({"crictl", "stop", "--timeout=30", std::string(id)}, Seconds(60), stop)
            .status());
  }
  return {};
}

}  // namespace

std::vector<Pod> PodFiles::InStopOrder() const {
  std::vector<Pod> order = pods;
  if (!order.empty()) std::rotate(order.begin(), order.begin() + 1, order.end());
  return order;
}

Files::Path HoldingIn(const Files::Path& parent, const std::string& work) {
  return parent / ("etcd-warden-restore-" + work);
}

Result<Whereabouts> StaticPods::Find(const Pod& pod) const {
  WARDEN_ASSIGN_OR_RETURN(const bool here, Exists(context_.env.files, node_.manifests / pod.file));
  WARDEN_ASSIGN_OR_RETURN(const bool held, Exists(context_.env.files, node_.holding / pod.file));
  if (here != held) return here ? Whereabouts::kInPlace : Whereabouts::kHeld;
  return Status(Code::kFailedPrecondition,
                pod.file + " is in " + (here ? "both " : "neither ") + node_.manifests.string() +
                    (here ? " and " : " nor ") + node_.holding.string(),
                here ? "compare the two files, and remove one" : "put the file back");
}

Status StaticPods::Move(const Files::Path& from, const Files::Path& to, const std::string& file) {
  WARDEN_RETURN_IF_ERROR(context_.env.files.RenameNew(from / file, to / file));
  // The new name before the end of the old one: after a power cut there are two rather than none.
  WARDEN_RETURN_IF_ERROR(context_.env.files.SyncDirectory(to));
  return context_.env.files.SyncDirectory(from);
}

Status StaticPods::Stop(const Pod& pod, const std::function<Status()>& while_waiting) {
  WARDEN_ASSIGN_OR_RETURN(const Whereabouts where, Find(pod));
  if (where == Whereabouts::kInPlace) {
    context_.env.progress.Step("move " + pod.file + " to " + node_.holding.string());
    WARDEN_RETURN_IF_ERROR(context_.env.files.MakeDirectories(node_.holding));
    WARDEN_RETURN_IF_ERROR(Move(node_.manifests, node_.holding, pod.file));
  }
  SteadyTime intervene_at = context_.env.clock.Steady() + kTeardownTimeout;
  std::string reported;
  const auto wait_or_intervene = [&]() -> Status {
    WARDEN_RETURN_IF_ERROR(while_waiting());
    if (context_.env.clock.Steady() < intervene_at) return {};
    const Status stopped = StopAbandonedContainers(pod, context_);
    // A failure is retried, because the operator can install crictl or start the kubelet meanwhile.
    intervene_at =
        stopped.ok() ? SteadyTime::max() : context_.env.clock.Steady() + kTeardownTimeout;
    if (stopped.ok() || stopped.cause() == reported) return {};
    reported = stopped.cause();
    context_.env.progress.Step("  the kubelet has not stopped " + pod.name +
                               " yet, and crictl cannot: " + reported +
                               "; correct that, or stop the container with your runtime's CLI");
    return {};
  };
  WARDEN_RETURN_IF_ERROR(WaitUntilGone(pod, wait_or_intervene));
  return pod.name == kEtcdPod ? WaitForTeardown(pod, while_waiting) : Status();
}

// A crash-looping etcd looks stopped between two attempts, although its next container may already
// have the old data directory mounted. The kubelet stops the sandbox after the last attempt. If the
// kubelet is down, the sandbox stays but nothing restarts, so the wait is limited.
Status StaticPods::WaitForTeardown(const Pod& pod, const std::function<Status()>& while_waiting) {
  const Clock& clock = context_.env.clock;
  const SteadyTime end =
      clock.Steady() + std::min<Milliseconds>(kTeardownTimeout, context_.timeout / 2);
  bool has_sandbox = false;
  const auto left = [&]() -> Result<std::string> {
    has_sandbox = MayHaveSandbox(pod, context_);
    if (!has_sandbox || clock.Steady() >= end) return WhatIsLeft(pod);
    WARDEN_RETURN_IF_ERROR(while_waiting());
    return "the kubelet has not stopped the " + pod.name + " pod yet";
  };
  WARDEN_RETURN_IF_ERROR(WaitFor(context_, left).WithContext("stop " + pod.name));
  if (has_sandbox) {
    context_.env.progress.Step("  the kubelet did not stop the " + pod.name +
                               " pod; continuing because its ports and locks are free");
  }
  return {};
}

Status StaticPods::WaitUntilGone(const Pod& pod, const std::function<Status()>& while_waiting) {
  const auto left = [&]() -> Result<std::string> {
    WARDEN_RETURN_IF_ERROR(while_waiting());
    return WhatIsLeft(pod);
  };
  return WaitFor(context_, left).WithContext("stop " + pod.name);
}

Status StaticPods::CheckStopped() {
  for (const Pod& pod : node_.InStopOrder()) {
    WARDEN_ASSIGN_OR_RETURN(const Whereabouts where, Find(pod));
    if (where == Whereabouts::kInPlace) {
      return {Code::kFailedPrecondition, "another process or user moved " + pod.file +
                                             " back into " + node_.manifests.string()};
    }
    WARDEN_RETURN_IF_ERROR(WaitUntilGone(pod, [] { return Status(); }));
  }
  return {};
}

Status StaticPods::PutBack(const Pod& pod) {
  WARDEN_ASSIGN_OR_RETURN(const Whereabouts where, Find(pod));
  if (where == Whereabouts::kInPlace) return {};
  context_.env.progress.Step("move " + pod.file + " back to " + node_.manifests.string());
  return Move(node_.holding, node_.manifests, pod.file);
}

Status StaticPods::PutAllBack() {
  Status all;
  for (const Pod& pod : node_.pods) all = JoinErrors(all, PutBack(pod));
  return all;
}

Status StaticPods::WaitUntilItListens(const Pod& pod,
                                      const std::function<Status()>& while_waiting) {
  const auto missing = [&]() -> Result<std::string> {
    if (while_waiting) WARDEN_RETURN_IF_ERROR(while_waiting());
    return PortMissing(pod, Wanted::kListening);
  };
  return WaitFor(context_, missing).WithContext("start " + pod.name);
}

Result<std::string> StaticPods::PortMissing(const Pod& pod, Wanted wanted) {
  const bool is_to_listen = wanted == Wanted::kListening;
  for (const std::string& address : pod.addresses) {
    const Result<TcpAnswer> answer = context_.probes.Ask(address, context_.env.stop);
    if (!answer.ok()) {
      if (!MayPass(answer.error())) return answer.error();
      return "it is unknown whether " + pod.name + " listens at " + address + ": " +
             answer.error().message();
    }
    if ((*answer == TcpAnswer::kAccepted) == is_to_listen) continue;
    return is_to_listen ? pod.name + " does not listen at " + address + " yet"
                        : pod.name + " still listens at " + address;
  }
  return std::string();
}

Result<std::string> StaticPods::LockLeft() {
  for (const Files::Path& database : databases_) {
    const Result<bool> locked = context_.env.files.IsLocked(database);
    // No database, no lock: it may be what was lost.
    if (!locked.ok() && locked.error().code() != Code::kNotFound) return locked.error();
    if (locked.ok() && *locked) return "a process still locks " + database.string();
  }
  return std::string();
}

Result<std::string> StaticPods::ContainerLeft(const Pod& pod) {
  const SteadyTime asked = context_.env.clock.Steady();
  const auto containers = context_.probes.Containers(pod.name, context_.env.stop);
  if (containers.ok()) {
    crictl_fails_since_.reset();
    not_looked_at_.erase(pod.name);
    const bool runs = *containers && !(*containers)->empty();
    return runs ? "the container " + (*containers)->front() + " of " + pod.name + " still runs"
                : std::string();
  }
  if (context_.env.stop.stop_requested()) return containers.error();
  if (!crictl_fails_since_) crictl_fails_since_ = asked;
  const std::string trouble = "crictl cannot list the containers of " + pod.name;
  const std::string& why = containers.error().message();
  const Milliseconds patience = std::min<Milliseconds>(kCrictlPatience, context_.timeout / 2);
  if (context_.env.clock.Steady() - *crictl_fails_since_ < patience) return trouble + ": " + why;
  if (not_looked_at_.insert_or_assign(pod.name, why).second) {
    context_.env.progress.Step("  " + trouble + " (" + why +
                               "); only its ports and locks are checked");
  }
  return std::string();
}

Result<std::string> StaticPods::WhatIsLeft(const Pod& pod) {
  WARDEN_ASSIGN_OR_RETURN(std::string left, PortMissing(pod, Wanted::kGone));
  if (!left.empty()) return left;
  if (pod.name == kEtcdPod) {
    WARDEN_ASSIGN_OR_RETURN(left, LockLeft());
    if (!left.empty()) return left;
  }
  return ContainerLeft(pod);
}

Status StaticPods::RemoveHolding() {
  const Status removed = context_.env.files.RemoveDirectory(node_.holding);
  const bool stays = removed.code() == Code::kFailedPrecondition;
  return stays || removed.code() == Code::kNotFound ? Status() : removed;
}

std::string StaticPods::Describe() const {
  std::vector<std::string> places;
  for (const Pod& pod : node_.pods) {
    const Result<Whereabouts> where = Find(pod);
    if (!where.ok()) {
      places.push_back(where.error().message());
      continue;
    }
    const bool held = *where == Whereabouts::kHeld;
    places.push_back(pod.file + " is in " + (held ? node_.holding : node_.manifests).string());
  }
  return Join(places, ", ");
}

std::string StaticPods::NotLookedAt() const {
  if (not_looked_at_.empty()) return "";
  std::vector<std::string> pods;
  for (const auto& [pod, why] : not_looked_at_) {
    pods.push_back(pod);
    pods.back() += " (" + why + ")";
  }
  return "could not check whether a container of these pods still runs: " + Join(pods, ", ");
}

}  // namespace warden::machine
