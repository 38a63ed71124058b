#include "exporter/recover/distribution_steps.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/listens.h"

namespace warden::recover {
namespace {

// The host of the peer URL, which is also the address of the node.
std::string NodeAddressOf(const MemberFacts& member) {
  const std::vector<std::string>& urls = member.member.peer_urls;
  const auto address = machine::ParseHostAndPort(urls.empty() ? "" : urls.front());
  return address.ok() ? address->host : member.Label();
}

class RestoreSteps {
 public:
  RestoreSteps(std::string distribution, const std::vector<MemberFacts>& members,
               Files::Path snapshot, const std::string& id)
      : distribution_(std::move(distribution)),
        members_(members),
        first_(members.front()),
        others_(members.begin() + 1, members.end()),
        snapshot_(std::move(snapshot)),
        directory_(ShellWord(snapshot_.parent_path().string())),
        aside_suffix_(".pre-restore-" + id) {}

  std::vector<NextStep> List() && {
    const bool is_local = first_.host_facts && first_.host.empty();
    if (!is_local && distribution_ != machine::kTalos) {
      Add("Copy the directory " + directory_ + " to the same path on " + first_.Label() + ".");
    }
    if (distribution_ == machine::kK3s || distribution_ == machine::kRke2) AddRancher();
    if (distribution_ == machine::kK0s) AddK0s();
    if (distribution_ == machine::kOpenShift) AddOpenShift();
    if (distribution_ == machine::kTalos) AddTalos();
    return std::move(steps_);
  }

 private:
  void Add(const std::string& text, const std::string& command = "") {
    steps_.push_back({text, command});
  }
  void AddCommand(const MemberFacts& member, const std::string& command) {
    Add("On " + member.Label() + ": ", command);
  }
  void AddInstruction(const MemberFacts& member, const std::string& task) {
    Add("For " + member.Label() + ", " + task);
  }
  // Moves the contents, because the directory can be a mount point or a symlink to another disk.
  // That includes lost+found: etcd restores only into an empty directory.
  std::string MoveAside(const Files::Path& from) const {
    const std::string path = ShellWord(from.string());
    const std::string aside = ShellWord(from.string() + aside_suffix_);
    return "mkdir -p -m 700 " + aside + " && ( test ! -e " + path + " || find -H " + path +
           " -mindepth 1 -maxdepth 1 -exec mv -t " + aside + " {} + )";
  }
  // A start is never a step of its own. After a failed step, servers would start on their old data
  // and could form the old quorum.
  std::string ThenStart(const MemberFacts& member) const {
    return " && systemctl start " + UnitOf(member);
  }

  Files::Path DataDirOf(const MemberFacts& member) const {
    if (member.host_facts) return member.host_facts->data_dir;
    return "/var/lib/rancher/" + distribution_ + "/server/db/etcd";
  }
  std::string UnitOf(const MemberFacts& member) const {
    if (member.host_facts) return ShellWord(member.host_facts->source);
    return distribution_ == machine::kRke2 ? "rke2-server.service" : "k3s.service";
  }

  // The installer puts RKE2 into /opt/rke2/bin if /usr/local is read-only, and PATH lacks that.
  static std::string CommandOf(const MemberFacts& member, const std::string& name) {
    if (!member.host_facts) return name;
    return ShellWord((member.host_facts->distribution_binary.parent_path() / name).string());
  }
  std::string RancherDirectoryOf(const MemberFacts& member) const {
    return ShellWord(DataDirOf(member).parent_path().parent_path().parent_path().string());
  }

  // The server refuses a reset while --server is set, and looks for the snapshot in S3 if that is
  // configured, so the command overrides both.
  void AddRancher() {
    const bool is_rke2 = distribution_ == machine::kRke2;
    for (const MemberFacts& each : members_) {
      // etcd's pod outlives the service, and the script finds it only through this variable.
      const std::string kill_pods = " && RKE2_DATA_DIR=" + RancherDirectoryOf(each) + " " +
                                    CommandOf(each, "rke2-killall.sh");
      AddCommand(each, "systemctl stop " + UnitOf(each) + (is_rke2 ? kill_pods : ""));
    }
    AddInstruction(first_,
                   "add the flags and variables of " + UnitOf(first_) + " to `" + distribution_ +
                       " server` in the next command, if it has any. A new host also needs --token "
                       "with the token of the old cluster.");
    AddCommand(first_, CommandOf(first_, distribution_) +
                           " server --cluster-reset --cluster-reset-restore-path=" +
                           ShellWord(snapshot_.string()) +
                           " --data-dir=" + RancherDirectoryOf(first_) +
                           " --etcd-s3=false --server=" + ThenStart(first_));
    for (const MemberFacts& each : others_) {
      AddInstruction(each,
                     "check that its settings have the token and `server: https://" +
                         config::Format({NodeAddressOf(first_), is_rke2 ? kRke2Port : kK3sPort}) +
                         "` or a load balancer. Without a server, it bootstraps an empty cluster.");
      AddCommand(each, MoveAside(DataDirOf(each).parent_path()) + ThenStart(each));
    }
  }

  // Only --distribution leads here, because `recover` can restore k0s itself.
  void AddK0s() {
    AddInstruction(first_,
                   "install etcd-warden. If it has no SSH access to the other controllers, add "
                   "--no-ssh to the next command.");
    AddCommand(first_, FormatInvocation({"recover", {"--from", snapshot_.string()}}));
  }

  void AddOpenShift() {
    AddInstruction(
        first_, "put the file static_kuberesources_*.tar.gz of a run of cluster-backup.sh into " +
                    directory_ + ". It must be of the same release of OpenShift as the state.");
    for (const MemberFacts& each : members_) AddCommand(each, "/usr/local/bin/disable-etcd.sh");
    AddCommand(first_, "/usr/local/bin/cluster-restore.sh " + directory_);
    const std::string patch =
        R"(oc patch etcd/cluster --type=merge -p '{"spec":{"unsupportedConfigOverrides":)";
    Add("When the API responds: ",
        patch + R"({"useUnsupportedUnsafeNonHANonProductionUnstableEtcd":true}}}')");
    Add("Then: ", "oc adm wait-for-stable-cluster");
    Add("Then: ", patch + "null}}'");
  }

  // One command resets all nodes. A reset waits for the reboot, and while the other nodes have a
  // quorum, the wiped one joins them again. Resetting them in turn would thus wipe every node and
  // keep the old state.
  void AddTalos() {
    const auto talosctl = [](const std::string& nodes) {
      return "talosctl --nodes " + ShellWord(nodes);
    };
    std::vector<std::string> addresses;
    std::ranges::transform(members_, std::back_inserter(addresses), NodeAddressOf);
    const std::string on_all = talosctl(Join(addresses, ","));
    Add("The reset deletes everything on the EPHEMERAL partition, including pods' local volumes. "
        "Check that " +
        directory_ + " and your backups are not on a control plane node.");
    Add("Check that these are all control plane nodes, and that each responds. Add any others to "
        "the reset, and leave out new nodes: ",
        on_all + " get machinetype");
    for (const MemberFacts& each : members_) {
      Add("Keep the old database of " + each.Label() + ". If it is lost, continue without it: ",
          talosctl(NodeAddressOf(each)) + " cp /var/lib/etcd/member/snap/db " +
              ShellWord(each.Label() + aside_suffix_));
    }
    Add("On Talos 1.14 or later, wipe EPHEMERAL,ETCD in the next step if this shows the type "
        "partition. If the nodes differ, run one reset for each kind at the same time: ",
        on_all + " get volumestatus ETCD");
    Add("Reset all nodes together, never one after another: ",
        on_all + " reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL");
    Add("Wait until every node shows the state Preparing. If one shows Running, the old cluster "
        "has survived, so repeat the reset: ",
        on_all + " service etcd");
    Add("Restore the snapshot: ",
        talosctl(addresses.front()) + " bootstrap --recover-from=" + ShellWord(snapshot_.string()));
  }

  static constexpr std::uint16_t kK3sPort = 6443;
  static constexpr std::uint16_t kRke2Port = 9345;

  const std::string distribution_;
  const std::vector<MemberFacts>& members_;
  const MemberFacts& first_;
  const std::vector<MemberFacts> others_;
  const Files::Path snapshot_;
  const std::string directory_;
  const std::string aside_suffix_;
  std::vector<NextStep> steps_;
};

}  // namespace

std::string DistributionTitle(const std::string& distribution) {
  if (distribution == machine::kK3s) return "K3s";
  if (distribution == machine::kRke2) return "RKE2";
  if (distribution == machine::kOpenShift) return "OpenShift";
  return distribution == machine::kTalos ? "Talos" : distribution;
}

Status ExplainManagedStart(const HostFacts& host_facts) {
  return Refusal("its data is intact, but only " + DistributionTitle(host_facts.distribution) +
                     " starts this etcd",
                 host_facts.distribution == machine::kOpenShift
                     ? "check there that the kubelet runs and that /etc/kubernetes/manifests has "
                       "etcd-pod.yaml"
                     : "run `systemctl restart " + ShellWord(host_facts.source) + "` there");
}

Status ExplainManagedReplacement(const HostFacts& host_facts) {
  return Refusal("it needs new data from the cluster, but only " +
                     DistributionTitle(host_facts.distribution) + " replaces this etcd",
                 {"follow \"Replace a member\" in ", {"help", {host_facts.distribution}}});
}

Remedy SuggestNativeSnapshot(const ClusterSurvey& survey, WallTime since) {
  Remedy suggestion;
  for (const MemberFacts& each : survey.members) {
    const auto snapshot = each.host_facts ? each.host_facts->native_snapshot : std::nullopt;
    if (!snapshot || snapshot->written <= since) continue;
    since = snapshot->written;
    suggestion = {DistributionTitle(survey.distribution) + " saved a snapshot " +
                      survey.Ago(since) + "; to restore it, run ",
                  {.command = "recover",
                   .arguments = {"--from", snapshot->path.string()},
                   .runs_elsewhere = !each.host.empty()},
                  each.host.empty() ? "" : " on " + each.Label()};
  }
  return suggestion;
}

std::string SnapshotNameFor(const std::string& distribution) {
  return distribution == machine::kK0s ? "etcd-snapshot.db" : "snapshot.db";
}

std::vector<NextStep> ListRestoreSteps(const std::string& distribution,
                                       const std::vector<MemberFacts>& members,
                                       const Files::Path& snapshot, const std::string& id) {
  return RestoreSteps(distribution, members, snapshot, id).List();
}

}  // namespace warden::recover
