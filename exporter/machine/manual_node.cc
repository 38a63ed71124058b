#include "exporter/machine/manual_node.h"

#include <utility>

#include "exporter/base/shell_word.h"

namespace warden::machine {
namespace {

class ManualNode : public MemberNode {
 public:
  ManualNode(std::string name, ProgressSink& progress)
      : name_(std::move(name)), progress_(progress) {}

  Findings CheckStart(const StartConditions& /*conditions*/,
                      const std::string& /*initial_cluster*/) override {
    return {{.severity = Severity::kNotChecked,
             .subject = "machine",
             .found = "cannot check the new member's disk, settings or version"}};
  }
  Status Stop() override { return {}; }  // etcd exits when its member is removed
  Status SetJoin(const std::string& initial_cluster) override {
    initial_cluster_ = initial_cluster;
    return {};
  }
  Status Start() override {
    progress_.Step("the cluster is waiting for the new " + name_ +
                   ". Do this now, in another terminal:");
    progress_.Step(
        "  a. Configure its etcd with these settings. In a StatefulSet, they can apply to all "
        "pods.");
    progress_.Step("       ETCD_INITIAL_CLUSTER_STATE=existing");
    progress_.Step("       ETCD_INITIAL_CLUSTER=" + ShellWord(initial_cluster_));
    progress_.Step("  b. Start it with an empty data directory.");
    progress_.Step(progress_.CommandStep(
        "       StatefulSet: ", "kubectl delete pvc CLAIM --wait=false && kubectl delete pod POD"));
    progress_.Step(progress_.CommandStep("       compose:     ",
                                         "docker compose rm --stop SERVICE && docker volume rm "
                                         "VOLUME && docker compose up -d SERVICE"));
    return {};
  }
  Status SetJoined(const std::string& /*initial_cluster*/) override { return {}; }
  EtcdLog ReadLog() override { return {.command = "kubectl logs POD"}; }
  std::string StopCommand() const override { return ""; }
  std::string StartCommand() const override {
    return "the command prints the steps for its volume";
  }

 private:
  const std::string name_;
  ProgressSink& progress_;
  std::string initial_cluster_;
};

class StoppedNode final : public ManualNode {
 public:
  StoppedNode() : ManualNode("", NoProgress()) {}
  Status Start() override { return {}; }
};

}  // namespace

std::unique_ptr<MemberNode> MakeStoppedNode() {
  return std::make_unique<StoppedNode>();
}

std::unique_ptr<MemberNode> MakeManualNode(std::string name, ProgressSink& progress) {
  return std::make_unique<ManualNode>(std::move(name), progress);
}

}  // namespace warden::machine
