// The layouts of common Helm charts must be read correctly, and all others rejected.
#include "exporter/machine/workload_etcd.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "exporter/machine/supervised_node.h"
#include "tests/unit/support/no_resolver.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::machine {
namespace {

Result<InstalledEtcd> ReadWorkload(const WorkloadEtcd& workload) {
  PosixFiles files;
  return DescribeFromHelper(files, workload);
}

WorkloadEtcd BitnamiContainer() {
  return {
      .source = "container/etcd",
      .command = {"/opt/bitnami/scripts/etcd/entrypoint.sh", "/opt/bitnami/scripts/etcd/run.sh"},
      .environment = {{"BITNAMI_APP_NAME", "etcd"}, {"ETCD_ROOT_PASSWORD", "secret"}},
      .volumes = {"/bitnami/etcd"},
      .address = "etcd"};
}

TEST(WorkloadEtcd, ExpandsTheVariablesOfAPodAsTheKubeletDoes) {
  PosixFiles files;
  const WorkloadEtcd pod{.source = "pod/etcd-0",
                         .command = {"etcd", "--name=$(POD)-$$(POD)-$(OTHER)", "--data-dir=/data"},
                         .environment = {{"POD", "etcd-0"}},
                         .is_pod = true};
  const auto etcd =
      DescribeWorkloadEtcd(files, pod, [](const Files::Path& path) { return std::optional(path); });
  ASSERT_TRUE(etcd.ok()) << etcd.error().message();
  EXPECT_EQ(etcd->name, "etcd-0-$(POD)-$(OTHER)");
}

TEST(WorkloadEtcd, KnowsTheDefaultsOfBitnamisScripts) {
  const auto etcd = ReadWorkload(BitnamiContainer());
  ASSERT_TRUE(etcd.ok()) << etcd.error().message();
  EXPECT_EQ(etcd->data_dir, "/bitnami/etcd/data");
  EXPECT_EQ(etcd->client_urls, std::vector<std::string>{"http://etcd:2379"});
  PosixFiles files;
  EXPECT_EQ(*ReadRootPassword(files, *etcd), "secret");
}

TEST(WorkloadEtcd, UsesTheMembersUrlAndNotItsService) {
  WorkloadEtcd workload = BitnamiContainer();
  workload.environment["ETCD_ADVERTISE_CLIENT_URLS"] = "http://etcd-0.all:2379,http://any:2379";
  EXPECT_EQ(ReadWorkload(workload)->client_urls,
            std::vector<std::string>{"http://etcd-0.all:2379"});
  workload.address = "127.0.0.1:12379";
  EXPECT_EQ(ReadWorkload(workload)->client_urls,
            std::vector<std::string>{"http://127.0.0.1:12379"});
}

TEST(WorkloadEtcd, RejectsUnsupportedLayouts) {
  const auto refusal = [](const auto& change) {
    WorkloadEtcd workload = BitnamiContainer();
    change(workload);
    return ReadWorkload(workload).status().message();
  };
  const auto expect = [](const std::string& message, const char* part) {
    EXPECT_NE(message.find(part), std::string::npos) << message;
  };
  expect(refusal([](auto& each) { each.volumes = {"/bitnami/etcd-other"}; }), "/bitnami/etcd/data");
  expect(refusal([](auto& each) { each.command = {"/scripts/setup.sh"}; }), "setup.sh");
  // Only adding --data-dir would recreate the container without its data.
  expect(refusal([](auto& each) { each.command = {"etcd"}; }), "help compose");
  expect(refusal([](auto& each) { each.command = {"sh", "-c", "rm -r /x; etcd"}; }), " rm");
  expect(refusal([](auto& each) { each.environment["ETCD_CFG_NAME"] = "a"; }), "ETCD_CFG_");
  expect(refusal([](auto& each) { each.environment["ETCD_DISASTER_RECOVERY"] = "yes"; }),
         "disasterRecovery.enabled=false");
}

class RecordedSupervisor final : public Supervisor {
 public:
  const WorkloadEtcd& workload() const override { return workload_; }
  Result<std::string> Execute(Control control) override {
    controls_.push_back(control);
    return std::string();
  }
  const std::vector<Control>& controls() const { return controls_; }

 private:
  WorkloadEtcd workload_;
  std::vector<Control> controls_;
};

class NodeInAPod : public ::testing::Test {
 protected:
  std::string Read(const char* name) {
    const Result<std::string> text = files_.ReadAll(volume_ / name, 100);
    return text.ok() ? *text : "missing";
  }

  testing::TempDir volume_;
  PosixFiles files_;
  SystemClock clock_;
  testing::NoResolver resolver_;
  std::unique_ptr<NodeProbes> probes_ = MakeNodeProbes({}, "crictl", clock_);
  std::shared_ptr<RecordedSupervisor> supervisor_ = std::make_shared<RecordedSupervisor>();
  std::unique_ptr<MemberNode> node_ =
      MakeSupervisedNode({.data_dir = volume_ / "data", .supervisor = supervisor_},
                         {{.files = files_, .clock = clock_, .resolver = resolver_}, *probes_});
};

TEST_F(NodeInAPod, NeverOverwritesTheWalOfAnotherMember) {
  ASSERT_TRUE(node_->SetIdentity({.member_id = 0xa, .cluster_id = 0xc}).ok());
  EXPECT_TRUE(node_->SetIdentity({.member_id = 0xa, .cluster_id = 0xc}).ok());
  EXPECT_EQ(node_->SetIdentity({.member_id = 0xb, .cluster_id = 0xc}).code(),
            Code::kFailedPrecondition);
}

TEST_F(NodeInAPod, FixesTheStateFilesOfBitnamisScript) {
  ASSERT_TRUE(node_->SetIdentity({.member_id = 0xa, .cluster_id = 0xc}).ok());
  volume_.Write("data/member_id", "1\n");
  volume_.Write("member_removal.log", "Member 1 removed from cluster c\n");
  ASSERT_TRUE(node_->Start().ok());
  EXPECT_EQ(Read("data/member_id"), "missing");
  EXPECT_EQ(Read("member_removal.log"), "missing");
  volume_.Write("data/member_id", "1\n");
  volume_.Write("data/member/snap/db", "");
  ASSERT_TRUE(node_->Start().ok());
  EXPECT_EQ(Read("data/member_id"), "a\n");
}

TEST_F(NodeInAPod, IsReleasedByAnUndoEvenIfItDidNotRun) {
  ASSERT_TRUE(node_->Reinstate(false).ok());
  EXPECT_EQ(supervisor_->controls(), std::vector{Control::kRelease});
}

}  // namespace
}  // namespace warden::machine
