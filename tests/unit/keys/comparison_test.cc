#include "tests/unit/keys/fixture.h"

namespace warden::keys {
namespace {

class ComparisonTest : public KeysTest {
 protected:
  ComparisonTest() {
    SetSnapshot({{"/a/1"}, {"/a/2", "old", 5}, {"/a/3"}, {"/b/1"}, {"/b/2"}});
    edits_.Put("/a/1", "old");
    edits_.Put("/a/3", "new");
    edits_.Put("/a/4", "of nobody's concern");
  }
};

TEST_F(ComparisonTest, FindsWhatIsMissing) {
  const Comparison found = CompareWith({.prefixes = {"/a/"}});
  EXPECT_EQ(KeysOf(found.differences), (Names{"/a/2"}));
  EXPECT_EQ(found.total.missing, 1U);
  EXPECT_EQ(found.total.changed, 1U);
  EXPECT_EQ(found.total.equal, 1U);
  EXPECT_EQ(found.total.leased, 1U);
  EXPECT_EQ(found.total.bytes, 7U);
  EXPECT_EQ(found.cluster_id, testing::FakeEdits::kClusterId);
  EXPECT_EQ(found.revision, edits_.revision);
}

TEST_F(ComparisonTest, AddsChangedKeysIfAsked) {
  const Comparison found = CompareWith({.prefixes = {"/a/"}}, true);
  ASSERT_EQ(KeysOf(found.differences), (Names{"/a/2", "/a/3"}));
  EXPECT_EQ(found.differences[1].mod_revision, edits_.entries["/a/3"].mod_revision);
}

TEST_F(ComparisonTest, KnowsSingleKeysAndAllKeys) {
  EXPECT_EQ(KeysOf(CompareWith({.keys = {"/b/2", "/a/1"}}).differences), (Names{"/b/2"}));
  EXPECT_EQ(KeysOf(CompareWith({.prefixes = {""}}).differences), (Names{"/a/2", "/b/1", "/b/2"}));
  EXPECT_EQ(CompareWith({.prefixes = {"/c/"}}).total.all(), 0U);
}

TEST_F(ComparisonTest, ReadsManyAndLargeKeysInPages) {
  std::vector<OldKey> keys;
  for (int i = 0; i < 1000; ++i) {
    keys.push_back({"/many/" + std::to_string(i)});
    if (i != 500) edits_.Put(keys.back().key, "old");
  }
  SetSnapshot(keys);
  edits_.keys_in_answer = 15;
  const Comparison found = CompareWith({.prefixes = {"/many/"}});
  EXPECT_EQ(KeysOf(found.differences), (Names{"/many/500"}));
  EXPECT_EQ(found.total.equal, 999U);
}

TEST_F(ComparisonTest, SelectsTheObjectsOfANamespace) {
  SetSnapshot({{"/registry/pods/shop/a"},
               {"/registry/example.com/things/shop/b"},
               {"/registry/pods/shopping/c"},
               {"/registry/shop/d"},
               {"/other/pods/shop/f"},
               {"/registry/namespaces/shop"}});
  Selection selection;
  ASSERT_TRUE(ResolveNames(*past_, {"shop"}, {}, {}, selection).ok());
  EXPECT_EQ(KeysOf(CompareWith(selection).differences),
            (Names{"/registry/pods/shop/a", "/registry/example.com/things/shop/b",
                   "/registry/namespaces/shop"}));
}

TEST(RangeOfPrefix, EndsBehindTheLastKey) {
  EXPECT_EQ(etcd::RangeOfPrefix("/a/").end, "/a0");
  EXPECT_EQ(etcd::RangeOfPrefix("a\xFF\xFF").end, "b");
  const std::string zero(1, '\0');
  EXPECT_EQ(etcd::RangeOfPrefix("\xFF").end, zero);
  EXPECT_EQ(etcd::RangeOfPrefix("").from, zero);
  EXPECT_EQ(etcd::RangeOfPrefix("").end, zero);
}

TEST_F(ComparisonTest, LeavesOutTheKeysOfLocks) {
  SetSnapshot({{"/a"}, {"/etcd-warden/tick"}, {"/etcd-wardens"}, {"/locks/tick"}});
  const Selection selection{
      .prefixes = {""}, .keys = {"/locks/tick"}, .never = {std::string(kLockKeys), "/locks/"}};
  EXPECT_EQ(KeysOf(CompareWith(selection).differences), (Names{"/a", "/etcd-wardens"}));
}

}  // namespace
}  // namespace warden::keys
