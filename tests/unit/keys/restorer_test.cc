#include "exporter/keys/restorer.h"

#include "exporter/keys/source.h"
#include "tests/unit/keys/fixture.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::keys {
namespace {

class RestorerTest : public KeysTest {
 protected:
  RestorerTest() { SetSnapshot({{"/a"}, {"/b"}, {"/etcd-warden/members"}, {"/locks/backup"}}); }

  Status PrepareAndExecute() {
    const RestoreSource source{.keys = *key_space_,
                               .revision = revision_,
                               .name = "a.db",
                               .file = "a.db",
                               .cluster_id = source_id_,
                               .verify = [this] { return digest_; }};
    WARDEN_ASSIGN_OR_RETURN(KeyRestorer restorer, KeyRestorer::Prepare(source, options_, context_));
    notes_ = restorer.report().remarks;
    return restorer.Execute();
  }
  void ExpectRefusal(Code code, std::initializer_list<std::string_view> parts) {
    const Status refused = PrepareAndExecute();
    EXPECT_EQ(refused.code(), code) << refused.message();
    EXPECT_TRUE(testing::HasParts(refused.message(), parts));
  }

  const testing::TempDir directory_;
  PosixFiles files_;
  testing::FakeCluster cluster_;
  testing::RecordedProgress progress_;
  const Context context_{
      {.files = files_, .clock = clock_, .progress = progress_}, cluster_, edits_};
  RestoreOptions options_{.selection = {.prefixes = {""}},
                          .is_preview = false,
                          .lock_prefix = "/locks",
                          .receipt = directory_ / "receipt.json"};
  std::uint64_t source_id_ = testing::FakeEdits::kClusterId;
  std::int64_t revision_ = 5;
  Status digest_;
  Names notes_;
};

TEST_F(RestorerTest, WritesAllKeysButLocksAndUndoesThat) {
  ASSERT_TRUE(PrepareAndExecute().ok());
  EXPECT_EQ(edits_.entries.size(), 2U);
  EXPECT_EQ(edits_.ValueOf("/b"), "old");
  const Result<UndoReport> undone = UndoRestore(options_.receipt, 0, context_);
  ASSERT_TRUE(undone.ok() && undone->status.ok());
  EXPECT_EQ(undone->warning, "");
  EXPECT_TRUE(edits_.entries.empty());
  EXPECT_EQ(PrepareAndExecute().code(), Code::kAlreadyExists) << "a receipt is never replaced";
}

TEST_F(RestorerTest, DoesNotOpenAnIncidentIfTheClusterCannotBeRead) {
  edits_.read_status = Status(Code::kDeadlineExceeded, "no quorum");
  SourceOptions wanted;
  wanted.before.emplace().incident = "5-085a";
  const auto opened = OpenSource(wanted, {}, options_, context_, context_.env);
  EXPECT_EQ(opened.status().code(), Code::kDeadlineExceeded);
}

TEST_F(RestorerTest, WritesOnlyTheNamedObjectOfAType) {
  SetSnapshot({{"/registry/secrets/shop/db"}, {"/registry/secrets/shop/api"}, {"db"}, {"/a"}});
  options_.selection = {.keys = {"db"}, .type = "secret"};
  options_.namespaces = {"shop"};
  options_.settle_time = {};
  const Status restored = PrepareAndExecute();
  ASSERT_TRUE(restored.ok()) << restored.message();
  EXPECT_EQ(edits_.entries.size(), 1U);
  EXPECT_EQ(edits_.ValueOf("/registry/secrets/shop/db"), "old");
}

TEST_F(RestorerTest, WritesNothingIfANameMatchesNothingOrIsAmbiguous) {
  SetSnapshot({{"/registry/secrets/shop/jobs"}, {"/registry/jobs/shop/a"}, {"/a"}, {"/b"}});
  options_.namespaces = {"shop"};
  options_.selection = {.keys = {"/a", "secret/jobs", "secret/typo"}};
  ExpectRefusal(Code::kNotFound, {"a.db", "secret/typo"});
  options_.selection = {.keys = {"svc"}, .type = "deploy"};
  ExpectRefusal(Code::kNotFound, {"a.db", "deploy svc", "TYPE NAME"});
  options_.selection = {.keys = {"secrets", "jobs"}};
  ExpectRefusal(Code::kInvalidArgument, {"secrets/jobs"});
  EXPECT_TRUE(edits_.entries.empty());
}

TEST_F(RestorerTest, KeepsOnlyASmallSelectionInMemory) {
  std::vector<OldKey> old;
  for (char name = 'a'; name <= 't'; ++name) {
    old.push_back({std::string("/") + name, std::string(1'000'000, name)});
  }
  SetSnapshot(old);
  EXPECT_EQ(CompareWith({.keys = {"/t"}}).differences.at(0).record->View().value, old.back().value);
  EXPECT_EQ(CompareWith({.prefixes = {"/"}}).differences.at(0).record, nullptr);
  revision_ = 21;
  const Status restored = PrepareAndExecute();
  ASSERT_TRUE(restored.ok()) << restored.message();
  for (const OldKey& each : old) EXPECT_TRUE(edits_.ValueOf(each.key) == each.value) << each.key;
}

TEST_F(RestorerTest, WritesNothingFromADamagedFile) {
  digest_ = {Code::kDataLoss, "wrong digest"};
  EXPECT_EQ(PrepareAndExecute().code(), Code::kDataLoss);
  EXPECT_TRUE(edits_.entries.empty());
}

TEST_F(RestorerTest, WritesIntoAnotherClusterOnlyIfAllowed) {
  source_id_ = 8;
  EXPECT_EQ(PrepareAndExecute().code(), Code::kFailedPrecondition);
  source_id_ = 0;  // only the members in the snapshot tell its cluster
  ExpectRefusal(Code::kFailedPrecondition, {"--into-another-cluster"});
  EXPECT_TRUE(edits_.entries.empty());
  options_.allows_other_cluster = true;
  EXPECT_TRUE(PrepareAndExecute().ok());
  EXPECT_EQ(edits_.ValueOf("/a"), "old");
}

TEST_F(RestorerTest, LackOfSpaceFailsARestoreButIsOnlyANoteInAPreview) {
  options_.configured_quota = 1'000;
  EXPECT_EQ(PrepareAndExecute().code(), Code::kResourceExhausted);
  options_.is_preview = true;
  EXPECT_TRUE(PrepareAndExecute().ok());
  EXPECT_TRUE(testing::HasParts(notes_.at(0), {"etcd-warden defragment"}));
  EXPECT_TRUE(edits_.entries.empty());
  EXPECT_FALSE(std::filesystem::exists(options_.receipt));
}

TEST_F(RestorerTest, AnUndoThatStopsIsAFailure) {
  ASSERT_TRUE(PrepareAndExecute().ok());
  edits_.applies_left = 0;
  const Result<UndoReport> undone = UndoRestore(options_.receipt, 0, context_);
  ASSERT_TRUE(undone.ok());
  EXPECT_EQ(undone->status.code(), Code::kUnavailable);
  EXPECT_EQ(edits_.entries.size(), 2U);
}

}  // namespace
}  // namespace warden::keys
