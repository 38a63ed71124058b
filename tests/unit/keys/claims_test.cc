// A key restore and its undo never put back another leader.
#include "exporter/keys/claims.h"

#include "exporter/keys/planner.h"
#include "exporter/keys/undo_plan.h"
#include "tests/unit/keys/fixture.h"

namespace warden::keys {
namespace {

constexpr const char* kPostgresSystemId = "7727000165494395245";
constexpr const char* kPatroniMember = R"({"conn_url":"postgres://pg1/postgres"})";

class LeaderKeysTest : public KeysTest {
 protected:
  Names PlanWrites(const Selection& selection) {
    const auto planned = PlanKeys(past_.value(), selection, {.with_changed = true}, context_);
    EXPECT_TRUE(planned.ok()) << planned.status().message();
    if (!planned.ok()) return {};
    EXPECT_TRUE(LossesToStatus(planned->losses).ok());
    return KeysOf(planned->plan.differences);
  }

  // Records a write as the undo file of a restore does.
  void AddToReceipt(const std::string& key, const std::string& old, const std::string& written) {
    edits_.Put(key, written);
    receipt_.keys.push_back({.key = key,
                             .old = OldValue{.value = old},
                             .outcome = Outcome::kWritten,
                             .revision = edits_.revision});
  }

  Receipt receipt_;
};

TEST_F(LeaderKeysTest, ARollbackOfAPatroniScopeKeepsThePrimary) {
  SetSnapshot({{"/pg/initialize", kPostgresSystemId},
               {"/pg/config"},
               {"/pg/leader", "pg1", 7},
               {"/pg/sync", "{}"},
               {"/pg/failover", R"({"member":"pg1"})"},
               {"/app/leader"}});
  const Names others = {"/pg/initialize", "/pg/config", "/app/leader"};
  EXPECT_EQ(PlanWrites({.prefixes = {"/"}}), others) << "the scope was deleted";
  edits_.Put("/pg/leader", "pg2", 8);
  edits_.Put("/pg/sync", R"({"leader":"pg2","sync_standby":"pg1"})");
  EXPECT_EQ(PlanWrites({.prefixes = {"/"}}), others);
  EXPECT_EQ(PlanWrites({.keys = {"/pg/leader"}}), Names());
}

TEST_F(LeaderKeysTest, AScopeIsAlsoRecognizedInTheLiveCluster) {
  SetSnapshot({{"/pg/leader", "pg1"}});
  EXPECT_EQ(PlanWrites({.prefixes = {"/"}}), Names{"/pg/leader"});
  edits_.Put("/pg/members/pg2", kPatroniMember);
  EXPECT_EQ(PlanWrites({.prefixes = {"/"}}), Names());
}

TEST_F(LeaderKeysTest, AKubernetesLeaseIsRestoredOnlyIfItIsMissing) {
  const std::string key = "/registry/leases/kube-system/kube-scheduler";
  const auto lease = [](const std::string& holder) {
    return R"({"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":)"
           R"("kube-scheduler","namespace":"kube-system","uid":"1"},"spec":{"holderIdentity":")" +
           holder + R"("}})";
  };
  SetSnapshot({{key, lease("cp-1")}});
  EXPECT_EQ(PlanWrites({.prefixes = {"/"}}), Names{key});
  edits_.Put(key, lease("cp-2"));
  EXPECT_EQ(PlanWrites({.prefixes = {"/"}}), Names());
}

TEST_F(LeaderKeysTest, AnOldUndoFileCausesNoSecondFailover) {
  edits_.Put("/pg/initialize", kPostgresSystemId);
  AddToReceipt("/pg/leader", "pg2", "pg1");
  AddToReceipt("/app/leader", "b", "a");
  const Result<UndoPlan> plan = PlanUndo(receipt_, context_);
  ASSERT_TRUE(plan.ok()) << plan.status().message();
  ASSERT_EQ(plan->steps.size(), 1U);
  EXPECT_EQ(plan->steps[0].key->key, "/app/leader");
  ASSERT_EQ(plan->left.size(), 1U);
  EXPECT_EQ(plan->left[0].key, "/pg/leader");
}

}  // namespace
}  // namespace warden::keys
