#include "exporter/machine/member_node.h"

#include <algorithm>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/addresses.h"
#include "exporter/machine/control_plane.h"
#include "exporter/machine/etcd_end.h"
#include "exporter/machine/join_edit.h"
#include "exporter/machine/join_settings.h"
#include "exporter/machine/manual_node.h"
#include "exporter/machine/pods.h"
#include "exporter/machine/static_pod.h"
#include "exporter/machine/supervised_node.h"

namespace warden::machine {
namespace {

using Path = Files::Path;

constexpr std::size_t kSettingsBytesMax = 1 << 20;
constexpr Seconds kSystemctlMax{120};  // systemd kills a service that does not stop after 90 s
constexpr Milliseconds kPause{200};

// Common to both: the settings are texts, and the machine's files tell whether a change was right.
class TextNode : public MemberNode {
 public:
  TextNode(InstalledEtcd etcd, InstalledOptions options, NodeContext context)
      : etcd_(std::move(etcd)), options_(std::move(options)), context_(std::move(context)) {}

  Findings CheckStart(const StartConditions& conditions,
                      const std::string& initial_cluster) override {
    Findings findings = machine::CheckStart(etcd_, conditions, context_.env);
    const Result<std::string> edit = TryEdit(initial_cluster);
    findings.push_back({.severity = edit.ok() ? Severity::kOk : Severity::kError,
                        .subject = "settings",
                        .found = edit.ok() ? *edit : edit.error().cause(),
                        .advice = edit.status().remedy()});
    return findings;
  }

  Status SetJoin(const std::string& initial_cluster) override {
    const Status set = Set(initial_cluster, kJoin);
    if (set.remedy().empty()) return set.WithRemedy("correct this, and run the same command again");
    return set.WithRemedy(set.remedy().Then(", and run the same command again"));
  }

 protected:
  const InstalledEtcd& etcd() const { return etcd_; }
  const NodeContext& context() const { return context_; }

  // Lets the change of a file take effect for the next start.
  virtual Status Reload() const { return {}; }

  Status Set(const std::string& initial_cluster, std::string_view state) const {
    WARDEN_ASSIGN_OR_RETURN(const auto edit, FindEdit(initial_cluster, state));
    if (!edit) return {};
    WARDEN_RETURN_IF_ERROR(EditAtomically(context_.env.files, edit->file, edit->text));
    WARDEN_RETURN_IF_ERROR(Reload());
    context_.env.progress.Detail("changed --initial-cluster and --initial-cluster-state in " +
                                 edit->file.string());
    WARDEN_ASSIGN_OR_RETURN(const auto left, FindEdit(initial_cluster, state));
    if (!left) return {};
    return {Code::kFailedPrecondition, "etcd would not use the change in " + edit->file.string(),
            "correct the settings manually"};
  }

 private:
  Result<std::optional<JoinEdit>> FindEdit(const std::string& initial_cluster,
                                           std::string_view state) const {
    return FindJoinEdit(context_.env.files, etcd_, options_, initial_cluster, state);
  }

  Result<std::string> TryEdit(const std::string& initial_cluster) const {
    WARDEN_ASSIGN_OR_RETURN(const auto edit, FindEdit(initial_cluster, kJoin));
    if (!edit) return std::string("etcd can join the cluster with its current settings");
    // The kubelet ignores a file whose name begins with a dot.
    const Path probe =
        FollowLinks(context_.env.files, edit->file).parent_path() / ".etcd-warden-probe";
    const Status created = context_.env.files.Create(probe).status();
    if (!created.ok() && created.code() != Code::kAlreadyExists) {
      return created.WithContext(edit->file.string() + " cannot be changed");
    }
    WARDEN_RETURN_IF_ERROR(context_.env.files.Remove(probe));
    return "a copy of " + edit->file.string() + " was changed and read back";
  }

  const InstalledEtcd etcd_;
  const InstalledOptions options_;
  const NodeContext context_;
};

// The kubelet stops the pod when its manifest moves away.
class PodNode final : public TextNode {
 public:
  PodNode(const InstalledEtcd& etcd, const InstalledOptions& options, const NodeContext& context,
          ControlPlane files, bool is_restoring = false)
      : TextNode(etcd, options, context),
        files_(std::move(files)),
        pods_(files_, {datadir::DatabaseIn(etcd.data_dir)}, context),
        is_restoring_(is_restoring) {}

  Status Stop() override {
    return pods_.Stop(files_.etcd(), [] { return Status(); });
  }
  Status Start() override {
    log_before_start_ = ReadLog();
    WARDEN_RETURN_IF_ERROR(pods_.PutBack(files_.etcd()));
    return pods_.RemoveHolding();
  }
  // The kubelet restarts a pod whose manifest changes. `kubeadm join` leaves the state "existing",
  // too. A run that was killed in Start can have left the empty directory.
  Status SetJoined(const std::string& /*initial_cluster*/) override {
    return pods_.RemoveHolding();
  }
  EtcdLog ReadLog() override { return ReadPodLog(context().env.files); }
  std::string StopCommand() const override {
    return "mv " + ShellWord((files_.manifests / files_.etcd().file).string()) + " " +
           ShellWord(files_.holding.string() + "/");
  }
  std::string StartCommand() const override {
    return "mv " + ShellWord((files_.holding / files_.etcd().file).string()) + " " +
           ShellWord(files_.manifests.string() + "/");
  }
  void StartManager() override {
    ReadOutput({"systemctl", "--no-block", "start", "kubelet"}, Seconds(30))
        .IgnoreError("the caller waits for etcd, and reports if it stays down");
  }

  Result<std::vector<std::string>> CheckRestore(const RestoredMember& member) override {
    const Path holding = is_restoring_ ? files_.holding : Path();
    WARDEN_ASSIGN_OR_RETURN(InspectedPods found,
                            InspectPods(context().env.files, member, files_.manifests, holding));
    WARDEN_RETURN_IF_ERROR(context().probes.CanCheckHealth(found.control_plane.client_url));
    inspected_ = std::move(found.control_plane);
    return std::move(found.remarks);
  }
  Json BeginRestore(const std::string& id) override {
    files_ = inspected_;
    files_.holding = HoldingIn(files_.manifests.parent_path(), id);
    is_restoring_ = true;
    return WriteRecord(files_);
  }
  Status StopWithClients(const std::vector<Path>& databases,
                         const std::function<Status()>& while_waiting) override {
    pods_.set_databases(databases);
    for (const Pod& pod : files_.InStopOrder()) {
      WARDEN_RETURN_IF_ERROR(pods_.Stop(pod, while_waiting));
    }
    return {};
  }
  Status CheckStopped(const std::vector<Path>& databases) override {
    pods_.set_databases(databases);
    return pods_.CheckStopped();
  }
  Status AwaitStart() override {
    if (!is_restoring_) return {};
    // Before etcd has a quorum, it serves only its peers.
    Pod peer_side = files_.etcd();
    peer_side.addresses = {files_.peer_url};
    return WithLog(pods_.WaitUntilItListens(peer_side, [this] { return CheckNoExit(); }));
  }
  Status AwaitQuorum(const RestoredMember& member) override {
    if (!is_restoring_) return {};
    const std::size_t count = member.members.size();
    context().env.progress.Step("wait for a linearizable read through " + files_.client_url +
                                ", which needs " + std::to_string(count / 2 + 1) + " of " +
                                std::to_string(count) + " restored members");
    const Status healthy = WaitFor(context(), [&]() -> Result<std::string> {
      const Status read = context().probes.CheckHealth(files_.client_url, context().env.stop);
      if (read.ok()) return std::string();
      WARDEN_RETURN_IF_ERROR(CheckNoExit());
      const std::string absent = ListAbsentPeers(member);
      if (absent.empty()) return "etcd is not healthy: " + read.message();
      return "etcd is not healthy; these members are not listening yet: " + absent;
    });
    return WithLog(healthy.WithContext("start etcd"));
  }
  Status StartClients() override {
    for (const Pod& pod : files_.pods) {
      if (pod.name == kEtcdPod) continue;
      WARDEN_RETURN_IF_ERROR(pods_.PutBack(pod));
      WARDEN_RETURN_IF_ERROR(pods_.WaitUntilItListens(pod));
    }
    return ClearUp();
  }
  // The manifests were in their places before the restore, even if etcd could not run.
  Status Reinstate(bool /*was_running*/) override {
    if (!is_restoring_) return {};
    WARDEN_RETURN_IF_ERROR(pods_.PutAllBack());
    return ClearUp();
  }
  bool IsHeld() override {
    return std::ranges::any_of(files_.pods, [&](const Pod& pod) {
      return MayExist(context().env.files, files_.holding / pod.file);
    });
  }
  Status ClearUp() override { return pods_.RemoveHolding(); }

  Result<std::vector<NodePart>> ListParts() override {
    std::vector<NodePart> parts;
    for (const Pod& pod : files_.InStopOrder()) {
      WARDEN_ASSIGN_OR_RETURN(const Whereabouts where, pods_.Find(pod));
      parts.push_back({.name = pod.name, .is_started = where == Whereabouts::kInPlace});
    }
    return parts;
  }
  std::string DescribeParts() override { return pods_.Describe(); }
  std::string DescribeDoubts() override { return pods_.NotLookedAt(); }

 private:
  Status CheckNoExit() {
    const EtcdLog log = ReadLog();
    // If an earlier step started etcd, the kubelet's next attempt shows the failure.
    if (!log_before_start_) log_before_start_ = log;
    const auto end = FindNewEtcdEnd(*log_before_start_, log);
    if (!end) return {};
    return {Code::kFailedPrecondition, "etcd exited with " + DescribeEnd(*end)};
  }

  // Reports the end of the log of etcd if its start has timed out.
  Status WithLog(const Status& start) {
    if (start.code() != Code::kDeadlineExceeded) return start;
    for (const std::string& line : DescribeLog()) context().env.progress.Step(line);
    return start;
  }

  std::string ListAbsentPeers(const RestoredMember& member) const {
    std::vector<std::string> absent;
    for (const datadir::NewMember& peer : member.members) {
      if (peer.name == member.name) continue;
      for (const std::string& url : peer.peer_urls) {
        const Result<TcpAnswer> answer = context().probes.Ask(url, context().env.stop);
        const bool listens = answer.ok() && *answer == TcpAnswer::kAccepted;
        if (!listens) absent.push_back(peer.name + " (" + url + ")");
      }
    }
    std::ranges::sort(absent);
    return Join(absent, ", ");
  }

  ControlPlane files_;  // has the pods of the clients only during a restore
  ControlPlane inspected_;
  StaticPods pods_;
  bool is_restoring_;
  std::optional<EtcdLog> log_before_start_;
};

class ServiceNode final : public TextNode {
 public:
  using TextNode::TextNode;

  Status Stop() override {
    context().env.progress.Step("stop " + etcd().source);
    WARDEN_RETURN_IF_ERROR(Systemctl({"stop", etcd().source}, context().env.stop));
    const Path database = datadir::DatabaseIn(etcd().data_dir);
    const auto find_lock = [&]() -> Result<std::string> {
      WARDEN_ASSIGN_OR_RETURN(const auto locked, IfPresent(context().env.files.IsLocked(database)));
      return locked == true ? "a process still locks " + database.string() : "";
    };
    return WaitFor(context(), find_lock, "stop this process").WithContext("stop " + etcd().source);
  }
  // Also after an interruption: then the old etcd must run again.
  Status Start() override {
    context().env.progress.Step("start " + etcd().source);
    WARDEN_RETURN_IF_ERROR(Reload());
    // A service that failed too often would not start.
    Systemctl({"reset-failed", etcd().source}, {}).IgnoreError("it may not have failed at all");
    const auto state =
        ReadOutput({"systemctl", "show", "--property=UnitFileState", etcd().source}, Seconds(10))
            .IgnoreError("it only adds a warning");
    if (state && Trim(*state) == "UnitFileState=disabled") {
      context().env.progress.Note("the unit is disabled; run `systemctl enable " +
                                  ShellWord(etcd().source) + "` there so that it starts at boot");
    }
    // As a learner, etcd reports to systemd only when it has all data.
    return Systemctl({"--no-block", "start", etcd().source}, {});
  }
  Status SetJoined(const std::string& initial_cluster) override {
    return Set(initial_cluster, kFound);
  }
  EtcdLog ReadLog() override { return ReadEtcdLog(context().env.files, etcd()); }
  std::string StopCommand() const override { return "systemctl stop " + ShellWord(etcd().source); }
  std::string StartCommand() const override {
    return "systemctl daemon-reload && systemctl start " + ShellWord(etcd().source);
  }

 private:
  Status Reload() const override { return Systemctl({"daemon-reload"}, {}); }

  static Status Systemctl(std::vector<std::string> arguments, const std::stop_token& stop) {
    arguments.insert(arguments.begin(), "systemctl");
    return ReadOutput(std::move(arguments), kSystemctlMax, stop).status();
  }
};

Result<std::unique_ptr<MemberNode>> OpenPod(const InstalledEtcd& etcd,
                                            const InstalledOptions& options,
                                            const NodeContext& context) {
  const Path manifest = etcd.source;
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          ReadTextFile(context.env.files, manifest, kSettingsBytesMax));
  WARDEN_ASSIGN_OR_RETURN(const StaticPod pod, ParseStaticPod(text, kEtcdPod, manifest));
  std::vector<std::string> addresses =
      ReachableUrls(pod, "listen-client-urls", "http://localhost:2379");
  const std::vector<std::string> peers =
      ReachableUrls(pod, "listen-peer-urls", "http://localhost:2380");
  addresses.insert(addresses.end(), peers.begin(), peers.end());
  ControlPlane files;
  files.manifests = options.manifests.front();
  files.holding = options.holding;
  files.pods = {{.name = std::string(kEtcdPod),
                 .file = manifest.filename().string(),
                 .addresses = std::move(addresses)}};
  return std::unique_ptr<MemberNode>(
      std::make_unique<PodNode>(etcd, options, context, std::move(files)));
}

}  // namespace

Status WaitFor(const NodeContext& context, const std::function<Result<std::string>()>& missing,
               const std::string& remedy) {
  const SteadyTime end = context.env.clock.Steady() + context.timeout;
  std::string told;
  while (true) {
    if (context.env.stop.stop_requested()) return {Code::kCancelled, "stopped"};
    WARDEN_ASSIGN_OR_RETURN(const std::string what, missing());
    if (what.empty()) return {};
    if (context.env.clock.Steady() >= end) {
      return {Code::kDeadlineExceeded, "after " + FormatDuration(context.timeout) + ", " + what,
              remedy};
    }
    if (what != told)
      context.env.progress.Step("  waiting: " +
                                (remedy.empty() ? what : Join({what, remedy}, "; ")));
    told = what;
    context.probes.Wait(kPause, context.env.stop);
  }
}

InstalledOptions MachineOptions(const Path& manifests) {
  InstalledOptions options = ThisMachine();
  options.manifests = {manifests};
  options.holding = HoldingIn(manifests.parent_path(), "replace");
  return options;
}

Result<std::unique_ptr<MemberNode>> OpenNode(const InstalledEtcd& etcd,
                                             const InstalledOptions& options,
                                             const NodeContext& context) {
  switch (etcd.runner) {
    case Runner::kService:
      if (etcd.settings_files.empty() && etcd.distribution != kK0s) break;
      return std::unique_ptr<MemberNode>(std::make_unique<ServiceNode>(etcd, options, context));
    case Runner::kStaticPod:
      if (etcd.settings_files.empty()) break;
      return OpenPod(etcd, options, context);
    case Runner::kWorkload:
      if (!etcd.supervisor) break;
      return MakeSupervisedNode(etcd, context);
    case Runner::kProcess:
      break;
  }
  return Status(Code::kFailedPrecondition,
                "the settings of " + etcd.source + " cannot be changed: " +
                    (etcd.unknown.empty() ? "etcd runs inside another program" : etcd.unknown),
                "add --manual to stop and start etcd yourself");
}

std::unique_ptr<MemberNode> OpenControlPlane(const Path& manifests, const NodeContext& context) {
  ControlPlane files;
  files.manifests = manifests;
  return std::make_unique<PodNode>(InstalledEtcd(), InstalledOptions(), context, std::move(files));
}

Result<std::unique_ptr<MemberNode>> ReopenNode(const Json& record, const NodeContext& context) {
  if (record.is_null()) return MakeStoppedNode();
  WARDEN_ASSIGN_OR_RETURN(ControlPlane files, ParseControlPlane(record));
  return std::unique_ptr<MemberNode>(std::make_unique<PodNode>(InstalledEtcd(), InstalledOptions(),
                                                               context, std::move(files), true));
}

}  // namespace warden::machine
