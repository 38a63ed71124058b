#include "exporter/workload/stateful_set.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/machine/listens.h"
#include "exporter/workload/client.h"
#include "exporter/workload/helper_pod.h"
#include "exporter/workload/member_pod.h"
#include "exporter/workload/pod_control.h"

namespace warden::workload {
namespace {

using machine::Control;

// The kubelet waits up to five minutes before it starts a container that has crashed often.
constexpr Seconds kKubeletTime{400};

std::string PodNameOf(const std::string& place) {
  return place.substr(place.find('/') + 1);
}

// Such as "CrashLoopBackOff, OOMKilled".
std::string DescribePodState(const ParsedJson& pod, const std::string& container) {
  if (pod.is_null()) return "missing";
  Words reasons;
  for (const char* path : {"state/waiting", "state/terminated", "lastState/terminated"}) {
    std::string reason = TextAt(At(StatusOf(pod, container), path), "reason");
    if (!reason.empty() && std::ranges::count(reasons, reason) == 0)
      reasons.push_back(std::move(reason));
  }
  return reasons.empty() ? TextAt(pod, "status/phase") : Join(reasons, ", ");
}

void ReplaceWithEmptyDir(const ParsedJson& claim, ParsedJson& pod) {
  for (ParsedJson& volume : pod["spec"]["volumes"]) {
    if (TextAt(volume, "persistentVolumeClaim/claimName") == TextAt(claim, "metadata/name"))
      volume = {{"name", TextAt(volume, "name")}, {"emptyDir", ParsedJson::object()}};
  }
}

class StatefulSet final : public Workload {
 public:
  StatefulSet(StatefulSetOptions options, Client kubectl, ParsedJson object)
      : options_(std::move(options)), kubectl_(std::move(kubectl)), object_(std::move(object)) {}

  // Without the right to list Services, only the Service of the StatefulSet is known.
  void ReadDaemonsAndServices() {
    daemons_ = ListDaemonPods("app.kubernetes.io/name=etcd-warden");
    // The chart's nameOverride changes the label. The wider query is slow in a large namespace.
    if (daemons_.ok() && daemons_->empty()) daemons_ = ListDaemonPods("app.kubernetes.io/name");
    services_ = {TextAt(object_, "spec/serviceName")};
    const Result<ParsedJson> list = kubectl_.Get({"get", "services", "-ojson"});
    if (!list.ok()) return;
    const ParsedJson& labels = At(object_, "spec/template/metadata/labels");
    for (const ParsedJson& service : At(*list, "items")) {
      bool selects = !At(service, "spec/selector").empty();
      for (const auto& [key, value] : At(service, "spec/selector").items())
        selects = selects && labels.contains(key) && labels[key] == value;
      if (selects) services_.insert(TextAt(service, "metadata/name"));
    }
  }

  std::string Name() const override { return "statefulset/" + options_.name; }

  std::vector<Replica> ListReplicas() const override {
    const std::int64_t first = FindInteger(At(object_, "spec/ordinals"), "start").value_or(0);
    std::vector<Replica> replicas;
    for (std::int64_t i = 0; i < FindInteger(At(object_, "spec"), "replicas").value_or(1); ++i) {
      const std::string name = options_.name + "-" + std::to_string(first + i);
      replicas.push_back({.place = "pod/" + name, .name = name});
    }
    return replicas;
  }

  Result<std::vector<Daemon>> ListDaemons() const override {
    WARDEN_RETURN_IF_ERROR(daemons_.status());
    std::vector<Daemon> daemons;
    for (const ParsedJson& pod : *daemons_) {
      if (!At(pod, "metadata").contains("deletionTimestamp")) daemons.push_back(DaemonIn(pod));
    }
    if (SidecarImage().empty()) return daemons;
    for (const Replica& replica : ListReplicas()) {
      if (std::ranges::count(daemons, replica.place, &Daemon::place) > 0) continue;
      WARDEN_ASSIGN_OR_RETURN(const ParsedJson pod, ReadPod(kubectl_, replica.name));
      if (pod.is_null()) {
        daemons.push_back({replica.place, {}, "it does not exist", /*is_sidecar=*/true});
      } else if (!FindNamed(At(pod, "spec/containers"), kAgentContainer).is_null()) {
        daemons.push_back(DaemonIn(pod));
      }
    }
    return daemons;
  }

  Findings CheckStorage() const override {
    const ParsedJson pod = MakeMemberPod(object_, ListReplicas().front().name);
    const Result<ParsedJson> container = FindEtcdContainer(At(pod, "spec"));
    if (!container.ok() || MayKeepData(pod, *container)) return {};
    return {{.severity = Severity::kWarning,
             .subject = "storage",
             .found = Name() + " has no persistent volume for etcd's data, so a deleted pod loses "
                               "its data and the cluster cannot be restored",
             .advice = {"take a backup, reinstall etcd with a PVC (persistence.enabled=true in "
                        "Bitnami's chart), and run ",
                        {"recover"}}}};
  }

  std::vector<machine::DownEtcd> ListDown() const override {
    std::vector<machine::DownEtcd> down;
    const Result<ParsedJson> container = FindEtcdContainer(At(object_, "spec/template/spec"));
    if (!container.ok()) return down;  // OpenStatefulSet has checked it
    const std::string name = TextAt(*container, "name");
    for (const Replica& replica : ListReplicas()) {
      const auto pod =
          ReadPod(kubectl_, replica.name).IgnoreError("the member is reported as unreachable");
      if (!pod || At(StatusOf(*pod, name), "state").contains("running")) continue;
      down.push_back(
          {.source = replica.place,
           .runner = machine::Runner::kWorkload,
           .name = replica.name,
           .is_running = false,
           .state = DescribePodState(*pod, name),
           .log = machine::MakeEtcdLog(ReadLog(replica.place, name),
                                       kubectl_.ShellLine({"describe", replica.place}))});
    }
    return down;
  }

  // The name is "[POD.]SERVICE[.NAMESPACE[.svc...]]".
  bool Serves(const std::string& url, bool is_from_daemon) const override {
    const Result<machine::HostAndPort> address = machine::ParseHostAndPort(url);
    if (!is_from_daemon || !address.ok()) return false;
    const std::vector<std::string_view> parts = Split(address->host, '.');
    const std::vector<Replica> replicas = ListReplicas();
    const bool names_pod = std::ranges::count(replicas, parts.front(), &Replica::name) > 0;
    const std::size_t service = names_pod ? 1 : 0;
    return service < parts.size() && services_.contains(std::string(parts[service])) &&
           (service + 1 == parts.size() || parts[service + 1] == Namespace());
  }

  std::string DescribeStop() const override {
    return "pods: to stop a member, its image gets the suffix " + std::string(kStopMark) +
           " temporarily; the StatefulSet, pods and PVCs are kept";
  }

  std::vector<std::string> ListRisks() const override {
    std::vector<std::string> risks;
    for (const ParsedJson& owner : At(object_, "metadata/ownerReferences")) {
      risks.push_back(
          "The StatefulSet belongs to the " + TextAt(owner, "kind") + " " + TextAt(owner, "name") +
          ". Pause its operator first, or it may replace pods and members during recovery.");
    }
    const bool rolls =
        TextAt(object_, "spec/updateStrategy/type") != "OnDelete" &&
        At(object_, "status/currentRevision") != At(object_, "status/updateRevision");
    if (rolls) {
      risks.emplace_back(
          "A StatefulSet rollout is in progress, so Kubernetes may replace a pod. If it does, run "
          "the same command again.");
    }
    const Result<ParsedJson> container = FindEtcdContainer(At(object_, "spec/template/spec"));
    if (container.ok() && TextAt(*container, "imagePullPolicy") == "Always") {
      risks.emplace_back(
          "The pods have imagePullPolicy: Always, so the registry must stay reachable until all "
          "members have started.");
    }
    if (container.ok() && HasStopHook(*container)) {
      risks.emplace_back(
          "Stopping a pod runs its preStop hook. If the hook removes the member, the old cluster "
          "may not start again. `--undo` needs --accept-prestop-hook.");
    }
    return risks;
  }

  Result<Helper> StartHelper(const std::string& place, bool is_preview,
                             const std::stop_token& stop) override {
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson pod, ReadMemberPod(place));
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson container, FindEtcdContainer(At(pod, "spec")));
    WARDEN_ASSIGN_OR_RETURN(const HelperImage image, FindImage());
    const std::string name = HelperNameOf(PodNameOf(place));
    ParsedJson helper_pod = MakeHelperPod(pod, container, image);
    WARDEN_ASSIGN_OR_RETURN(const std::vector<ParsedJson> lost, ListLostClaims(place, pod));
    for (const ParsedJson& claim : lost) {
      WARDEN_RETURN_IF_ERROR(CreateObject(kubectl_, claim, is_preview));
      if (is_preview) ReplaceWithEmptyDir(claim, helper_pod);
    }
    const Status started = StartHelperPod(kubectl_, helper_pod, container, stop);
    if (!started.ok()) {
      if (started.code() != Code::kAlreadyExists)
        RemoveHelper(place).IgnoreError("the next run replaces a leftover helper");
      return started.WithContext("start the pod " + name);
    }
    Helper helper{.command = ExecIn(name),
                  .etcd = DescribeEtcdOfPod(pod, container),
                  .lacks_volume = is_preview && !lost.empty()};
    const std::string own = TextAt(container, "name");
    const std::string setting = own + "=" + ImageOf(container);
    helper.etcd.stop_command =
        kubectl_.ShellLine({"set", "image", place, setting + std::string(kStopMark)});
    helper.etcd.start_command = kubectl_.ShellLine({"set", "image", place, setting});
    helper.etcd.log_command = kubectl_.ShellLine({"logs", place, "-c", own});
    return helper;
  }

  Status RemoveHelper(const std::string& place) override {
    return kubectl_.Run({"delete", "pod", HelperNameOf(PodNameOf(place)), "--ignore-not-found"})
        .status();
  }

  Result<std::string> Execute(Control control, const std::string& place, bool has_quorum,
                              const std::stop_token& stop) override {
    WARDEN_ASSIGN_OR_RETURN(ParsedJson pod, ReadMemberPod(place));
    if (!PodExists(pod)) {
      if (control == Control::kCheckStop)
        WARDEN_RETURN_IF_ERROR(CreateStoppedPod(pod, /*is_dry_run=*/true));
      if (control != Control::kStop && control != Control::kStart) return std::string();
      const Status created = CreateStoppedPod(pod, /*is_dry_run=*/false);
      // The controller may have been faster.
      WARDEN_ASSIGN_OR_RETURN(pod, ReadMemberPod(place));
      if (!PodExists(pod)) WARDEN_RETURN_IF_ERROR(created);
    }
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson container, FindEtcdContainer(At(pod, "spec")));
    if (control == Control::kReadLog) return ReadLog(place, TextAt(container, "name"));
    if (control == Control::kCheckStop) {
      WARDEN_RETURN_IF_ERROR(CheckStop(pod, container, has_quorum));
    } else if (control == Control::kStop) {
      WARDEN_RETURN_IF_ERROR(Stop(pod, container, stop));
    } else if (control == Control::kStart || control == Control::kRelease) {
      WARDEN_RETURN_IF_ERROR(SetImage(pod, container, ImageOf(container)));
      if (control == Control::kStart) WARDEN_RETURN_IF_ERROR(AwaitStart(pod, container, stop));
    }
    return std::string();
  }

 private:
  std::string Namespace() const { return TextAt(object_, "metadata/namespace"); }

  // While a container waits for its restart, this is the log of its last run.
  Result<std::string> ReadLog(const std::string& place, const std::string& container) const {
    return kubectl_.Run({"logs", place, "-c", container, "--timestamps",
                         "--tail=" + std::to_string(machine::kLogTailLines)});
  }

  Words ExecIn(const std::string& pod) const {
    return kubectl_.Argv({"exec", "-i", pod, "-c", kAgentContainer, "--", "etcd-warden"});
  }

  // Empty if the pod template has no etcd-warden container.
  std::string SidecarImage() const {
    return TextAt(FindNamed(At(object_, "spec/template/spec/containers"), kAgentContainer),
                  "image");
  }

  bool Owns(const ParsedJson& pod) const {
    const ParsedJson& owner = FindNamed(At(pod, "metadata/ownerReferences"), options_.name);
    return TextAt(owner, "uid") == TextAt(object_, "metadata/uid");
  }

  Daemon DaemonIn(const ParsedJson& pod) const {
    const std::string name = TextAt(pod, "metadata/name");
    const bool runs = At(StatusOf(pod, kAgentContainer), "state").contains("running");
    return {.place = "pod/" + name,
            .command = ExecIn(name),
            .failure = runs ? "" : DescribeWait(pod),
            .is_sidecar = Owns(pod),
            .config_file = FindDaemonConfig(pod)};
  }

  Result<ParsedJson> ListDaemonPods(const std::string& selector) const {
    WARDEN_ASSIGN_OR_RETURN(const auto list,
                            kubectl_.Get({"get", "pods", "-l", selector, "-ojson"}));
    ParsedJson pods = ParsedJson::array();
    for (const ParsedJson& pod : At(list, "items")) {
      if (IsDaemonPod(pod)) pods.push_back(pod);
    }
    return pods;
  }

  // If the pod is missing, returns the one that the StatefulSet would create.
  Result<ParsedJson> ReadMemberPod(const std::string& place) const {
    WARDEN_ASSIGN_OR_RETURN(ParsedJson pod, ReadPod(kubectl_, PodNameOf(place)));
    if (pod.is_null()) return MakeMemberPod(object_, PodNameOf(place));
    if (!Owns(pod)) {
      return Status(
          Code::kFailedPrecondition, place + " does not belong to the StatefulSet",
          fmt::format("find its owner with `{}`", kubectl_.ShellLine({"describe", place})));
    }
    if (At(pod, "metadata").contains("deletionTimestamp"))
      return Status(Code::kUnavailable, place + " is being deleted", "wait for its replacement");
    if (TextAt(pod, "spec/nodeName").empty()) {
      return Status(
          Code::kUnavailable, place + " is not scheduled",
          "if its volume is lost, delete its PVC and the pod, so that it gets a new volume");
    }
    return pod;
  }

  Result<HelperImage> FindImage() const {
    if (!options_.image.empty()) return HelperImage{.name = options_.image};
    if (!SidecarImage().empty()) return HelperImage{.name = SidecarImage()};
    WARDEN_RETURN_IF_ERROR(daemons_.status());
    for (const ParsedJson& pod : *daemons_) {
      const std::string image =
          TextAt(FindNamed(At(pod, "spec/containers"), kAgentContainer), "image");
      if (!image.empty()) return HelperImage{image, At(pod, "spec/imagePullSecrets")};
    }
    return Status(Code::kFailedPrecondition, "the namespace has no etcd-warden pod",
                  "specify its image with --image");
  }

  // Returns manifests for the PVCs that are missing along with their pod.
  Result<std::vector<ParsedJson>> ListLostClaims(const std::string& place,
                                                 const ParsedJson& pod) const {
    std::vector<ParsedJson> lost;
    if (PodExists(pod)) return lost;
    const std::vector<ParsedJson> claims = MakeMemberClaims(object_, PodNameOf(place));
    // On the wrong node, a hostPath would look like lost data.
    if (claims.empty()) {
      return Status(
          Code::kNotFound, place + " is missing, and no PVC template shows where its data is",
          fmt::format("find the cause with `{}`", kubectl_.ShellLine({"describe", Name()})));
    }
    for (const ParsedJson& claim : claims) {
      const std::string name = TextAt(claim, "metadata/name");
      WARDEN_ASSIGN_OR_RETURN(const ParsedJson found,
                              kubectl_.Get({"get", "pvc", name, "--ignore-not-found", "-ojson"}));
      if (At(found, "metadata").contains("deletionTimestamp")) {
        return Status(Code::kUnavailable, fmt::format("the PVC {} is being deleted", name),
                      "delete any pod that still uses it");
      }
      if (found.is_null()) lost.push_back(claim);
    }
    return lost;
  }

  // Waiting for the controller could deadlock, because the earlier pods need a quorum to get ready.
  // It could also start etcd in the middle of a restore.
  Status CreateStoppedPod(ParsedJson pod, bool is_dry_run) const {
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson etcd, FindEtcdContainer(At(pod, "spec")));
    for (ParsedJson& container : pod["spec"]["containers"]) {
      if (container == etcd) container["image"] = ImageOf(etcd) + std::string(kStopMark);
    }
    // The helper has attached the volume to its node.
    WARDEN_ASSIGN_OR_RETURN(const ParsedJson helper,
                            ReadPod(kubectl_, HelperNameOf(TextAt(pod, "metadata/name"))));
    pod["spec"]["nodeName"] = TextAt(helper, "spec/nodeName");
    return CreateObject(kubectl_, pod, is_dry_run).WithCode(Code::kPermissionDenied);
  }

  // The UID keeps the patch from affecting a recreated pod with the same name.
  Status SetImage(const ParsedJson& pod, const ParsedJson& container, const std::string& image,
                  const char* dry_run = "none") const {
    if (TextAt(container, "image") == image) return {};
    const Json changed = {{"name", TextAt(container, "name")}, {"image", image}};
    const Json patch = {{"metadata", {{"uid", TextAt(pod, "metadata/uid")}}},
                        {"spec", {{"containers", Json::array({changed})}}}};
    return kubectl_
        .Run({"patch", "pod", TextAt(pod, "metadata/name"), "-p", DumpJson(patch),
              std::string("--dry-run=") + dry_run})
        .status();
  }

  Status CheckStop(const ParsedJson& pod, const ParsedJson& container, bool has_quorum) const {
    if (has_quorum && HasStopHook(container) && !options_.accepts_stop_hook) {
      return {Code::kPermissionDenied,
              "stopping the pod runs its preStop hook, which can remove the member",
              "if the hook is harmless, add --accept-prestop-hook. Otherwise remove it first, in "
              "Bitnami's chart with removeMemberOnContainerTermination=false",
              kStopHookNotAccepted};
    }
    const Status allowed =
        SetImage(pod, container, ImageOf(container) + std::string(kStopMark), "server");
    return allowed.WithCode(Code::kPermissionDenied)
        .WithRemedy("allow your user to change the pod's image in RBAC and admission policies");
  }

  Status AwaitContainer(const ParsedJson& before, const ParsedJson& container, const char* what,
                        const std::function<bool(const ParsedJson&)>& is_done,
                        const std::stop_token& stop) const {
    const std::string name = TextAt(before, "metadata/name");
    return Await(kKubeletTime, stop, [&]() -> Result<std::string> {
      WARDEN_ASSIGN_OR_RETURN(const ParsedJson pod, ReadPod(kubectl_, name));
      if (TextAt(pod, "metadata/uid") != TextAt(before, "metadata/uid"))
        return Status(Code::kAborted, "the pod " + name + " was deleted in the meantime");
      if (is_done(StatusOf(pod, TextAt(container, "name")))) return std::string();
      return "the kubelet has not " + std::string(what) + " etcd in the pod " + name;
    });
  }

  // Only InvalidImageName shows that the kubelet has seen the change and will not restart etcd.
  Status Stop(const ParsedJson& pod, const ParsedJson& container,
              const std::stop_token& stop) const {
    WARDEN_RETURN_IF_ERROR(SetImage(pod, container, ImageOf(container) + std::string(kStopMark)));
    const auto is_stopped = [](const ParsedJson& status) {
      return TextAt(status, "state/waiting/reason") == "InvalidImageName";
    };
    return AwaitContainer(pod, container, "stopped", is_stopped, stop);
  }

  Status AwaitStart(const ParsedJson& pod, const ParsedJson& container,
                    const std::stop_token& stop) const {
    // A pod that was just created has no status yet.
    const auto restarts = [](const ParsedJson& status) {
      return FindInteger(status, "restartCount").value_or(0);
    };
    const std::int64_t before = restarts(StatusOf(pod, TextAt(container, "name")));
    const auto has_started = [&](const ParsedJson& status) {
      return At(status, "state").contains("running") || restarts(status) != before;
    };
    return AwaitContainer(pod, container, "started", has_started, stop);
  }

  const StatefulSetOptions options_;
  const Client kubectl_;
  const ParsedJson object_;
  Result<ParsedJson> daemons_ = ParsedJson();
  std::set<std::string> services_;
};

}  // namespace

Result<std::unique_ptr<Workload>> OpenStatefulSet(const StatefulSetOptions& options) {
  Words prefix = {options.kubectl};
  if (!options.kubeconfig.empty()) prefix.push_back("--kubeconfig=" + options.kubeconfig);
  if (!options.context.empty()) prefix.push_back("--context=" + options.context);
  Words get = {"get", "statefulset/" + options.name, "-ojson"};
  if (!options.namespace_name.empty()) get.push_back("--namespace=" + options.namespace_name);
  WARDEN_ASSIGN_OR_RETURN(ParsedJson object, Client(prefix).Get(get));
  prefix.insert(prefix.end(), {"-n", TextAt(object, "metadata/namespace")});
  const Client kubectl(prefix);
  WARDEN_RETURN_IF_ERROR(FindEtcdContainer(At(object, "spec/template/spec")).status());
  auto opened = std::make_unique<StatefulSet>(options, kubectl, std::move(object));
  if (opened->ListReplicas().empty()) {
    return Status(Code::kFailedPrecondition, "the StatefulSet has no pods",
                  "scale it to one pod per member with `" +
                      kubectl.ShellLine({"scale", "statefulset/" + options.name, "--replicas=N"}) +
                      "`");
  }
  opened->ReadDaemonsAndServices();
  return std::unique_ptr<Workload>(std::move(opened));
}

}  // namespace warden::workload
