// Tests the safety checks that protect live data from a restore and its undo.
#include "tests/unit/keys/guards_fixture.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

namespace warden::keys {
namespace {

TEST_F(GuardsTest, AClaimWithALiveVolumeIsNeverReplaced) {
  SetSnapshot({{claim_, Claim("old")}});
  edits_.Put(claim_, Claim("new"));
  edits_.Put(volumes_ + "new", Volume("new", "Delete"));
  edits_.Put(volumes_ + "old", Volume("old", "Retain"));
  for (const bool with_changed : {false, true}) {
    options_.with_changed = with_changed;
    const Status restored = Restore({claim_});
    EXPECT_TRUE(Has(restored.message(), "kubectl patch pv new")) << restored.message();
    EXPECT_FALSE(Has(restored.message(), "--changed"));
    EXPECT_EQ(edits_.ValueOf(claim_), Claim("new"));
  }
}

TEST_F(GuardsTest, AClaimThatWasScaledAwayGetsItsVolumeByANewClaim) {
  SetSnapshot({{claim_, Claim("old", OwnedBy("pod"))}});
  edits_.Put(volumes_ + "old", Volume("old", "Retain"));
  const Status restored = Restore({claim_});
  EXPECT_TRUE(Has(restored.message(), "kubectl patch pv")) << restored.message();
  EXPECT_FALSE(Has(restored.message(), "--clean"));
}

TEST_F(GuardsTest, NoStepTakesAClaimFromTheOldVolume) {
  SetSnapshot({{claim_, Claim("old")}});
  edits_.Put(claim_, Make("new", R"("spec":{"volumeName":"old"})"));
  edits_.Put(volumes_ + "old", Volume("new", "Retain"));
  const Status restored = Restore({claim_});
  EXPECT_EQ(restored.code(), Code::kAborted);
  EXPECT_TRUE(edits_.transactions.empty());
  testing::ExpectGoldenText("keys_claim_has_old_volume", restored.message() + "\n");
}

TEST_F(GuardsTest, AClaimThatOnlyNamesTheOldVolumeCanBeReplaced) {
  SetSnapshot({{claim_, Claim("old")}});
  edits_.Put(claim_, Make("new", R"("spec":{"volumeName":"old"})"));
  edits_.Put(volumes_ + "old", Volume("old", "Retain"));
  EXPECT_TRUE(testing::HasParts(Restore({claim_}).remedy().Format(), {"kubectl"}));
  options_.with_changed = true;
  EXPECT_TRUE(Restore({claim_}).ok());
  EXPECT_EQ(edits_.ValueOf(claim_), Claim("old"));
}

TEST_F(GuardsTest, AClaimThatWouldBeLostIsNotWritten) {
  SetSnapshot({{claim_, Claim("old")}});
  edits_.Put(volumes_ + "old", Volume("later", "Retain"));
  EXPECT_EQ(Restore({claim_}).code(), Code::kAborted);
  EXPECT_TRUE(testing::HasParts(ReasonFor(claim_), {"kubectl patch pv old", "claimRef"}));
  EXPECT_TRUE(edits_.transactions.empty());
}

TEST_F(GuardsTest, TheStepsRetainTheOldVolumeAndKnowThatItsOwnerIsNew) {
  const std::string owner =
      R"(,"ownerReferences":[{"apiVersion":"apps/v1","kind":"StatefulSet","name":"db","uid":"a"}])";
  SetSnapshot({{claim_, Claim("old", owner)}});
  edits_.Put(set_, Make("b"));
  edits_.Put(claim_, Claim("new"));
  edits_.Put(volumes_ + "new", Volume("new", "Delete"));
  edits_.Put(volumes_ + "old", Volume("old", "Delete"));
  const std::string steps = Restore({claim_}).message();
  EXPECT_TRUE(Has(steps, R"(pv old -p '{"spec":{"persistentVolumeReclaimPolicy")")) << steps;
  EXPECT_TRUE(Has(steps, R"(pv old -p '{"spec":{"claimRef":{"uid":null)")) << steps;
}

TEST_F(GuardsTest, TheRecordsOfTheApiServerDoNotCountAsEncrypted) {
  const std::string role = "/a/clusterrolebindings/admins";
  SetSnapshot({{role, Make("old", R"("subjects":["a"])")}});
  edits_.Put(role, Make("new"));
  edits_.Put("/a/ranges/servicenodeports", R"({"apiVersion":"v1","metadata":{}})");
  options_.with_changed = true;
  EXPECT_EQ(Restore().message(), "");
}

TEST_F(GuardsTest, TheOwnerOfALiveNamespaceIsNeverReplaced) {
  const std::string profile = "/a/example.com/profiles/alice";
  SetSnapshot({{profile, Make("old", R"("group":"example.com/v1")")}});
  edits_.Put(profile, Make("new"));
  edits_.Put(space_, Make("n", "", OwnedBy("new")));
  options_.with_changed = true;
  EXPECT_TRUE(testing::HasParts(Restore().message(), {space_, "keys show --clean"}));
  EXPECT_TRUE(edits_.transactions.empty());
}

TEST_F(GuardsTest, AnUndoDoesNotOrphanALiveClaim) {
  const std::string tenant = "/a/example.com/tenants/t";
  SetSnapshot({{set_, Make("old")}, {tenant, Make("t", R"("group":"example.com/v1")")}});
  edits_.Put(set_, Make("new"));
  options_.with_changed = true;
  ASSERT_TRUE(Restore().ok());
  edits_.Put(claim_, Claim("c", OwnedBy("old")));
  edits_.Put("/a/persistentvolumeclaims/other/data", Claim("d", OwnedBy("t")));
  EXPECT_EQ(UndoRestore(options_.receipt, 0, context_)->undone.left.size(), 2U);
  EXPECT_EQ(edits_.ValueOf(set_), Make("old"));
  EXPECT_TRUE(edits_.ValueOf(tenant));
}

TEST_F(GuardsTest, AnUndoDoesNotOrphanAPodThatPredatesTheRestore) {
  SetSnapshot({{set_, Make("set")}});
  for (const bool is_older : {false, true}) {
    if (is_older) edits_.Put(pod_, Make("pod"));
    ASSERT_TRUE(Restore().ok());
    edits_.Put(pod_, Make("pod", "", OwnedBy("set")));
    EXPECT_EQ(UndoRestore(options_.receipt, 0, context_)->status.ok(), !is_older);
    EXPECT_EQ(edits_.ValueOf(set_).has_value(), is_older);
    edits_.Delete(pod_);
  }
}

TEST_F(GuardsTest, ANewerAccountWithTheSameContentKeepsItsTokens) {
  const std::string account = "/a/serviceaccounts/pay/app";
  SetSnapshot({{account, Make("old")}});
  edits_.Put(account, Make("new"));
  options_.with_changed = true;
  EXPECT_TRUE(Restore({account}).ok());
  EXPECT_EQ(edits_.ValueOf(account), Make("new"));
}

TEST_F(GuardsTest, AnUndoLeavesEndpointsThatAPersonHasChanged) {
  const std::string endpoints = "/a/services/endpoints/pay/db";
  const std::string slice = "/a/endpointslices/pay/db";
  SetSnapshot({{endpoints, Make("e", R"("subsets":["old"])")},
               {slice, Make("s", R"("endpoints":["old"])")}});
  ASSERT_TRUE(Restore().ok());
  edits_.Put(endpoints, Make("e", R"("subsets":["new"])"));
  edits_.Put(slice, Make("s", R"("endpoints":["new"])"));
  EXPECT_FALSE(UndoRestore(options_.receipt, 0, context_)->status.ok());
  EXPECT_TRUE(edits_.ValueOf(endpoints));
  EXPECT_TRUE(edits_.ValueOf(slice));
}

TEST_F(GuardsTest, AnUndoLeavesAVolumeRetained) {
  SetSnapshot({{volumes_ + "v", Volume("c", "Retain")}});
  edits_.Put(volumes_ + "v", Volume("c", "Delete"));
  options_.with_changed = true;
  ASSERT_TRUE(Restore().ok());
  EXPECT_FALSE(UndoRestore(options_.receipt, 0, context_)->status.ok());
  EXPECT_EQ(edits_.ValueOf(volumes_ + "v"), Volume("c", "Retain"));
}

TEST_F(GuardsTest, OldRecordsOfHelmNeverHideANewRelease) {
  const std::string release = "/a/secrets/pay/sh.helm.release.v1.shop.v";
  SetSnapshot({{release + "1", Make("one")}, {release + "2", Make("two")}});
  edits_.Put(release + "1", Make("new"));
  EXPECT_TRUE(Restore().ok());
  EXPECT_TRUE(Has(ReasonFor(release + "2"), "Helm"));
  EXPECT_TRUE(edits_.transactions.empty());
}

TEST_F(GuardsTest, TheOwnerOfALiveClaimIsNeverReplaced) {
  SetSnapshot({{set_, Make("old", R"("spec":1)")}});
  edits_.Put(set_, Make("new"));
  edits_.Put(claim_, Claim("c", OwnedBy("new")));
  edits_.Put(volumes_ + "c", Volume("c", "Delete"));
  options_.with_changed = true;
  EXPECT_EQ(Restore().code(), Code::kAborted);
  EXPECT_TRUE(testing::HasParts(ReasonFor(set_), {claim_, "keys show --clean"}));
  EXPECT_EQ(edits_.ValueOf(set_), Make("new"));
}

TEST_F(GuardsTest, NoOldValueMakesKubernetesDeleteALiveObject) {
  SetSnapshot({{space_, Terminating("n")},
               {secret_, Make("s", "", OwnedBy("gone"))},
               {volumes_ + "v", Volume("c", "Delete")}});
  edits_.Put(secret_, Make("s"));
  edits_.Put(volumes_ + "v", Volume("c", "Retain"));
  options_.with_changed = true;
  EXPECT_FALSE(Restore().ok());
  EXPECT_EQ(report_.losses.size(), 3U);
  EXPECT_TRUE(edits_.transactions.empty());
}

TEST_F(GuardsTest, CancelsADeletionFirstAndRestoresWhatIsDeletedMeanwhile) {
  SetSnapshot({{claim_, Claim("c")}, {secret_, Make("s")}, {set_, Make("d")}, {space_, Make("n")}});
  edits_.Put(space_, Terminating("n"));
  edits_.Put(claim_, Terminating("c"));
  edits_.Put(secret_, Make("s"));
  EXPECT_EQ(Restore({set_}).code(), Code::kAborted);
  EXPECT_TRUE(testing::HasParts(ReasonFor(set_), {"keys restore --incident"}));
  EXPECT_TRUE(edits_.transactions.empty());
  edits_.before_apply = [&](auto edits) {
    if (edits[0].key == set_) edits_.Delete(secret_);
  };
  const Status restored = Restore({space_, claim_, set_});
  EXPECT_TRUE(restored.ok()) << restored.message();
  EXPECT_EQ(edits_.transactions, (std::vector<Names>{{space_}, {claim_}, {set_}, {secret_}}));
  testing::ExpectGoldenText("keys_rescue_effect", report_.effects.at(claim_) + "\n");
}

TEST_F(GuardsTest, AnIncidentWritesOnlyItsKeysAndJudgesWhatGitOpsHasCreated) {
  SetSnapshot({{secret_, Make("old", R"("data":{"p":"x"})")},
               {set_, Make("old-set")},
               {pod_, Make("p", "", OwnedBy("old-set"))},
               {"/a/configmaps/pay/other", Make("c")}});
  edits_.Put(secret_, Make("new"));
  edits_.Put(set_, Make("new-set"));
  EXPECT_EQ(Restore({secret_, set_, pod_}).code(), Code::kAborted);
  EXPECT_EQ(ListLosses(), (Losses{{secret_, true}, {set_, false}, {pod_, false}}));
  EXPECT_TRUE(testing::HasParts(ReasonFor(secret_), {"--changed"}));
  EXPECT_TRUE(edits_.transactions.empty());
}

TEST_F(GuardsTest, AnOldValueNeitherDeletesClaimsNorRerunsWork) {
  const std::string schedule = "/a/cronjobs/pay/bill";
  const auto scaled = [](const char* replicas) {
    return Make("d", R"("spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"},)" +
                         std::string(R"("replicas":)") + replicas + "}");
  };
  SetSnapshot({{set_, scaled("1")}, {schedule, Make("c", R"("status":{"lastScheduleTime":"a"})")}});
  edits_.Put(set_, scaled("2"));
  edits_.Put(schedule, Make("c", R"("status":{"lastScheduleTime":"b"})"));
  options_.with_changed = true;
  EXPECT_FALSE(Restore().ok());
  EXPECT_TRUE(edits_.transactions.empty());
}

TEST_F(GuardsTest, ANamespaceWithoutItsLabelsHasOtherContent) {
  SetSnapshot({{space_, Make("old", "", R"(,"labels":{"istio-injection":"enabled"})")}});
  EXPECT_EQ(Restore({space_}).code(), Code::kAborted);
  EXPECT_TRUE(testing::HasParts(ReasonFor(space_), {"--changed"}));
}

TEST_F(GuardsTest, AnObjectThatWasCollectedBeforeItsOwnerWasSeenIsWrittenAgain) {
  const std::string revision = "/a/replicasets/pay/db-1";
  SetSnapshot({{set_, Make("d")},
               {revision, Make("r", "", OwnedBy("d"))},
               {pod_, Make("p", "", OwnedBy("r"))}});
  edits_.before_apply = [&](auto edits) {
    if (edits[0].key == pod_) edits_.Delete(revision);
  };
  EXPECT_TRUE(Restore().ok());
  EXPECT_TRUE(edits_.ValueOf(revision));
}

TEST_F(GuardsTest, LosingARaceFailsOnlyIfTheNewObjectDiffers) {
  const std::string service = "/a/apiregistration.k8s.io/apiservices/v1.example.com";
  SetSnapshot({{service, Spec("old", R"("version":"v1")")}});
  for (const bool is_same : {true, false}) {
    const std::string winner = Spec("new", is_same ? R"("version":"v1")" : R"("version":"v2")");
    edits_.Delete(service);
    edits_.before_apply = [&](auto /*edits*/) { edits_.Put(service, winner); };
    EXPECT_EQ(Restore({service}).ok(), is_same);
    EXPECT_EQ(ListLosses(), (Losses{{service, !is_same}}));
    EXPECT_EQ(edits_.ValueOf(service), winner);
  }
}

TEST_F(GuardsTest, SkipsFinishedWorkAndExpiredLeases) {
  const std::string done = "/a/jobs/pay/done";
  SetSnapshot({{done, Make("a")}, {"/a/jobs/pay/open", Make("b")}, {"/service/leader", "x", 7}});
  finished_ = {done};
  ASSERT_TRUE(Restore().ok());
  EXPECT_EQ(edits_.transactions, std::vector<Names>{{"/a/jobs/pay/open"}});
  EXPECT_EQ(ListLosses(), (Losses{{done, false}, {"/service/leader", false}}));
  EXPECT_TRUE(Has(ReasonFor("/service/leader"), "--leases drop"));
  EXPECT_TRUE(testing::HasParts(report_.remarks.back(), {"1 Job"}));
}

TEST_F(GuardsTest, SkipsALockEvenIfItsLeaseIsAlive) {
  SetSnapshot({{"/hosts/3f2a9c1b7d4e", "x", 0x2a}, {"/lock/2a", "", 0x2a}});
  edits_.leases = {0x2a};
  ASSERT_TRUE(Restore().ok());
  EXPECT_EQ(edits_.transactions, std::vector<Names>{{"/hosts/3f2a9c1b7d4e"}});
  EXPECT_EQ(ListLosses(), (Losses{{"/lock/2a", false}}));
}

TEST_F(GuardsTest, ValuesThatCannotBeCheckedNeedAFlag) {
  SetSnapshot({{"/odd", std::string("k8s\0x", 5)},
               {"/a/example.com/ws/pay/w", "\xD9\xD9\xF7"},
               {"/clusters/prod.example.com/pods/pay/p", std::string("k8s\0x", 5)}});
  const Status refused = Restore();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.message(), {" 3 ", "--ignore format"}));
  options_.ignored = {"format"};
  EXPECT_TRUE(Restore().ok());
}

TEST_F(GuardsTest, TheObjectsOfTwoTenantsNeedAChoice) {
  SetSnapshot({{secret_, Make("a")}, {"/b/secrets/pay/db", Make("b")}});
  options_.selection = {.keys = {"secrets"}, .has_all_namespaces = true};
  EXPECT_TRUE(Has(Restore().message(), "--etcd-prefix: /a/, /b/"));
  options_.selection.tenant = "/a/";
  ASSERT_TRUE(Restore().ok());
  EXPECT_EQ(edits_.transactions, std::vector<Names>{{secret_}});
}

TEST_F(GuardsTest, AnUndoKnowsItsObjectsAfterAChangeOfTheStatus) {
  edits_.Delete(space_);
  SetSnapshot({{space_, Make("n")}, {set_, Make("d")}, {secret_, Make("s")}});
  ASSERT_TRUE(Restore().ok());
  edits_.Put(set_, Make("d", R"("status":{"ready":1})"));
  const auto preview = UndoRestore(options_.receipt, 0, context_, {.is_preview = true});
  EXPECT_EQ(preview->undone.planned.size(), 3U);
  EXPECT_EQ(edits_.entries.size(), 3U);
  EXPECT_TRUE(UndoRestore(options_.receipt, 0, context_)->status.ok());
  EXPECT_TRUE(edits_.entries.empty());
}

TEST_F(GuardsTest, AnUndoLeavesWhatARemainingObjectNeedsAndFails) {
  edits_.Delete(space_);
  SetSnapshot({{space_, Make("n")}, {claim_, Make("c")}, {secret_, Make("s")}, {set_, Make("d")}});
  ASSERT_TRUE(Restore().ok());
  edits_.Put(pod_, Make("new", R"("spec":{"volumes":[{"claimName":"data"}]})"));
  edits_.Put(set_, Make("other"));
  for (const bool is_preview : {true, false}) {
    const auto undone = UndoRestore(options_.receipt, 0, context_, {.is_preview = is_preview});
    EXPECT_EQ(undone->status.code(), Code::kAborted);
    EXPECT_EQ(undone->undone.left.size(), 3U);
  }
  EXPECT_FALSE(edits_.ValueOf(secret_));
  EXPECT_TRUE(edits_.ValueOf(space_) && edits_.ValueOf(claim_) && edits_.ValueOf(set_));
}

TEST_F(GuardsTest, TheAdviceForANewClaimRestoresOnlyThatClaim) {
  SetSnapshot({{claim_, Claim("old")}});
  edits_.Put(claim_, Claim("new"));
  edits_.Put(volumes_ + "old", Volume("old", "Retain"));
  options_.source_arguments = {"--incident", "1-abcd"};
  EXPECT_TRUE(Has(Restore({claim_}).remedy().Format(), "pay/data --incident 1-abcd --apply"));
}

TEST_F(GuardsTest, RelatedObjectsIncludeManualEndpointsAndTokens) {
  const std::string account = "/a/serviceaccounts/pay/app";
  const std::string endpoints = "/a/services/endpoints/pay/";
  SetSnapshot(
      {{services_ + "manual", Make("m")},
       {endpoints + "manual", Make("me")},
       {services_ + "web", Spec("w", R"("selector":{"app":"web"})")},
       {endpoints + "web", Make("we")},
       {account, Make("a")},
       {secret_, Make("s", "", R"(,"annotations":{"kubernetes.io/service-account.uid":"a"})")}});
  options_.selection = {.prefixes = {services_, account}};
  options_.with_related = true;
  ASSERT_TRUE(Restore().ok());
  EXPECT_TRUE(edits_.ValueOf(secret_));
  EXPECT_TRUE(edits_.ValueOf(endpoints + "manual"));
  EXPECT_FALSE(edits_.ValueOf(endpoints + "web"));
}

}  // namespace
}  // namespace warden::keys
