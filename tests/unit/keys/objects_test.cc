// Tests key restores of Kubernetes objects: write order, refusals and unrestored objects.
#include <algorithm>

#include "exporter/keys/readability.h"
#include "exporter/keys/restorer.h"
#include "tests/unit/keys/fixture.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::keys {
namespace {

const std::string kShop = "/registry/namespaces/shop";
const std::string kClaim = "/registry/persistentvolumeclaims/shop/data";
const std::string kVolume = "/registry/persistentvolumes/one";
const std::string kDatabase = "/registry/statefulsets/shop/db";
const std::string kSecret = "/registry/secrets/shop/password";
const std::string kAccount = "/registry/serviceaccounts/shop/app";
const std::string kWidget = "/registry/example.com/widgets/shop/w";
const std::string kWidgets =
    "/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com";
const std::string kOldKey = "k8s:enc:aescbc:v1:old:x";

std::string ObjectWith(const std::string& uid, const std::string& spec = "{}",
                       const std::string& owner = "") {
  const std::string owners = owner.empty() ? "" : R"({"uid":")" + owner + "\"}";
  return R"({"apiVersion":"example.com/v1","metadata":{"namespace":"shop","uid":")" + uid +
         R"(","ownerReferences":[)" + owners + R"(]},"spec":)" + spec + "}";
}

class ObjectsTest : public KeysTest {
 protected:
  ObjectsTest() { edits_.Put(kShop, ObjectWith("shop")); }

  Status RestoreObjects() {
    const RestoreSource source{.keys = *key_space_,
                               .revision = 99,
                               .name = "a.db",
                               .file = "a.db",
                               .cluster_id = testing::FakeEdits::kClusterId,
                               .verify = [] { return Status(); }};
    options_.receipt = directory_ / std::to_string(++runs_);
    WARDEN_ASSIGN_OR_RETURN(
        KeyRestorer restorer,
        KeyRestorer::Prepare(
            source, options_,
            {{.files = files_, .clock = clock_, .progress = progress_}, cluster_, edits_}));
    return restorer.Execute();
  }
  Names Written() const {
    Names keys;
    for (const Names& each : edits_.transactions) keys.push_back(each.at(0));
    return keys;
  }
  // Objects of one rank are in flight together, so only the order of the ranks is fixed.
  void ExpectWrittenRanks(const std::vector<Names>& ranks) const {
    const Names written = Written();
    auto next = written.begin();
    for (const Names& rank : ranks) {
      ASSERT_GE(written.end() - next, std::ssize(rank)) << ::testing::PrintToString(written);
      EXPECT_TRUE(std::is_permutation(rank.begin(), rank.end(), next))
          << ::testing::PrintToString(written);
      next += std::ssize(rank);
    }
    EXPECT_EQ(next, written.end()) << ::testing::PrintToString(written);
  }

  const testing::TempDir directory_;
  PosixFiles files_;
  testing::FakeCluster cluster_;
  testing::RecordedProgress progress_;
  RestoreOptions options_{.selection = {.prefixes = {""}}, .is_preview = false};
  int runs_ = 0;
};

TEST_F(ObjectsTest, DataComesBeforeWorkloadsAlsoIfItIsEncrypted) {
  SetSnapshot({{kVolume, ObjectWith("v")},
               {kDatabase, ObjectWith("d")},
               {kSecret, kOldKey},
               {kClaim, ObjectWith("c")},
               {kAccount, ObjectWith("a")}});
  edits_.Put("/registry/secrets/blog/other", kOldKey);
  ASSERT_TRUE(RestoreObjects().ok());
  ExpectWrittenRanks({{kAccount}, {kSecret, kClaim}, {kDatabase}, {kVolume}});
}

TEST_F(ObjectsTest, AnOwnerComesBeforeItsDataAndTheNamespaceLast) {
  SetSnapshot({{kShop, ObjectWith("shop")},
               {kClaim, ObjectWith("c", "{}", "d")},
               {kDatabase, ObjectWith("d")}});
  edits_.Delete(kShop);
  ASSERT_TRUE(RestoreObjects().ok());
  EXPECT_EQ(Written(), (Names{kDatabase, kClaim, kShop}));
}

TEST_F(ObjectsTest, FailsIfAControllerWasFasterAndSucceedsWithChanged) {
  SetSnapshot({{kClaim, ObjectWith("old")}});
  edits_.before_apply = [&](auto /*edits*/) { edits_.Put(kClaim, ObjectWith("new")); };
  EXPECT_EQ(RestoreObjects().code(), Code::kAborted);
  EXPECT_EQ(edits_.ValueOf(kClaim), ObjectWith("new"));
  edits_.before_apply = {};
  EXPECT_EQ(RestoreObjects().code(), Code::kAborted);
  EXPECT_EQ(edits_.ValueOf(kClaim), ObjectWith("new"));
  options_.with_changed = true;
  EXPECT_TRUE(RestoreObjects().ok());
  EXPECT_EQ(edits_.ValueOf(kClaim), ObjectWith("old"));
}

TEST_F(ObjectsTest, FailsIfKubernetesDeletesAnObjectAgain) {
  SetSnapshot({{kClaim, ObjectWith("c")}, {kDatabase, ObjectWith("d")}});
  edits_.before_apply = [&](auto /*edits*/) { edits_.Delete(kClaim); };
  const Status restored = RestoreObjects();
  EXPECT_EQ(restored.code(), Code::kAborted);
  EXPECT_TRUE(testing::HasParts(restored.cause(), {kClaim}));
  EXPECT_FALSE(edits_.ValueOf(kClaim));
}

TEST_F(ObjectsTest, WritesNothingThatTheApiServerMayBeUnableToRead) {
  const auto is_refused = [&](const std::string& check) {
    return RestoreObjects().message().ends_with("--ignore " + check) && Written().empty();
  };
  SetSnapshot({{kSecret, kOldKey}});
  EXPECT_TRUE(is_refused("encryption")) << "no living value is evidence";
  edits_.Put("/registry/secrets/blog/other", "k8s:enc:aescbc:v1:new:x");
  EXPECT_TRUE(is_refused("encryption"));
  SetSnapshot({{kSecret, ObjectWith("clear")}});
  EXPECT_TRUE(is_refused("encryption")) << "the provider identity may be gone";
  SetSnapshot({{kWidget, ObjectWith("w")}});
  edits_.Put(kWidgets, ObjectWith("crd", R"({"versions":[{"name":"v2"}]})"));
  EXPECT_TRUE(is_refused("version"));
  options_.ignored = {"version"};
  EXPECT_TRUE(RestoreObjects().ok());
  EXPECT_EQ(Written(), Names{kWidget});
}

TEST_F(ObjectsTest, RelatedObjectsComeBackExceptVolumesThatWereDeletedWithTheirStorage) {
  const std::string other = "/registry/persistentvolumeclaims/shop/other";
  SetSnapshot({{kWidgets, ObjectWith("crd")},
               {kWidget, ObjectWith("w")},
               {kClaim, ObjectWith("c", R"({"volumeName":"one"})", "w")},
               {other, ObjectWith("o", R"({"volumeName":"two"})", "w")},
               {kVolume, ObjectWith("1", R"({"persistentVolumeReclaimPolicy":"Retain"})")},
               {"/registry/persistentvolumes/two",
                ObjectWith("2", R"({"persistentVolumeReclaimPolicy":"Delete"})")},
               {kDatabase, ObjectWith("d")}});
  options_.selection = {.keys = {"widget/w"}};
  options_.namespaces = {"shop"};
  options_.with_related = true;
  ASSERT_TRUE(RestoreObjects().ok());
  ExpectWrittenRanks({{kWidgets}, {kWidget}, {kClaim, other}, {kVolume}});
}

TEST_F(ObjectsTest, AnOldCrdIsRefusedIfTheLiveOneCannotBeRead) {
  const std::string key = "/registry/apiextensions.k8s.io/customresourcedefinitions/as.example.com";
  SetSnapshot({{key, ObjectWith("definition")}});
  const std::vector<Difference> differences = CompareWith({.keys = {key}}).differences;
  EXPECT_TRUE(FindUnreadable(*past_, differences, context_)->empty());
  edits_.refused = key;
  const auto obstacles = FindUnreadable(*past_, differences, context_);
  ASSERT_EQ(obstacles->size(), 1U);
  EXPECT_EQ(obstacles->front().check, kVersionCheck);
}

}  // namespace
}  // namespace warden::keys
