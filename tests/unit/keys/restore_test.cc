// Restores of keys into a living cluster, and what takes them back.
#include "exporter/keys/restore.h"

#include <thread>

#include "exporter/base/mutex.h"
#include "exporter/keys/forecast.h"
#include "exporter/keys/undo.h"
#include "tests/unit/keys/fixture.h"
#include "tests/unit/support/memory_files.h"

namespace warden::keys {
namespace {

const Files::Path kReceipt = "/receipts/a.json";

class RestoreKeys : public KeysTest {
 protected:
  RestoreKeys() { EXPECT_TRUE(files_.MakeDirectories(kReceipt.parent_path()).ok()); }

  Status Run(bool with_changed = false, bool keep_leases = false) {
    Comparison comparison = CompareWith({.prefixes = {""}}, with_changed);
    RestorePlan plan{.differences = std::move(comparison.differences),
                     .ranks = {},
                     .revision = comparison.revision};
    plan.ranks.resize(plan.differences.size());
    Result<ReceiptWriter> writer = ReceiptWriter::Create(
        files_, kReceipt, {.cluster_id = comparison.cluster_id, .backup = "b", .started = {}});
    EXPECT_TRUE(writer.ok()) << writer.status().message();
    restored_ = {};
    return Restore(*past_, plan, {.pace = {}, .keep_leases = keep_leases},
                   {.env = {.clock = clock_, .stop = stop_.get_token()},
                    .edits = edits_,
                    .receipt = *writer,
                    .meter = {}},
                   restored_);
  }
  Status TakeBack(bool deletes_first = false) {
    const Result<Receipt> receipt = ReadReceipt(files_, kReceipt);
    if (!receipt.ok()) return receipt.error();
    undone_ = {};
    return Undo(*receipt, edits_, clock_, {.deletes_first = deletes_first}, {}, undone_);
  }

  testing::MemoryFiles files_;
  std::stop_source stop_;
  Restored restored_;
  Undone undone_;
};

std::vector<OldKey> Numbered(const std::string& prefix, int count) {
  std::vector<OldKey> keys;
  for (int i = 0; i < count; ++i) keys.push_back({prefix + std::to_string(i)});
  return keys;
}

TEST_F(RestoreKeys, WritesMissingKeysAndTakesThemBack) {
  SetSnapshot(Numbered("/a/", 300));
  edits_.Put("/a/7", "new");
  const auto before = edits_.entries;
  ASSERT_TRUE(Run().ok());
  EXPECT_EQ(restored_.written, 299U);
  EXPECT_EQ(edits_.entries.size(), 300U);
  EXPECT_EQ(edits_.ValueOf("/a/7"), "new");
  EXPECT_LE(edits_.transactions.size(), 4U);
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_EQ(undone_.deleted, 299U);
  EXPECT_EQ(edits_.entries, before);
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_EQ(undone_.deleted, 0U);
  EXPECT_EQ(undone_.unneeded, 299U);
  EXPECT_TRUE(undone_.left.empty());
}

TEST_F(RestoreKeys, WritesObjectsOfKubernetesOneByOne) {
  SetSnapshot(Numbered("/registry/pods/a/", 5));
  ASSERT_TRUE(Run().ok());
  EXPECT_EQ(edits_.transactions.size(), 5U);
}

TEST_F(RestoreKeys, PutsOldValuesBackAndForth) {
  SetSnapshot({{"/a"}, {"/b"}});
  edits_.leases = {4};
  edits_.Put("/a", std::string("new\xFF", 4), 4);
  ASSERT_TRUE(Run(true).ok());
  EXPECT_EQ(edits_.ValueOf("/a"), "old");
  EXPECT_EQ(edits_.entries["/a"].lease, 0);
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_EQ(undone_.put_back, 1U);
  EXPECT_EQ(edits_.ValueOf("/a"), std::string("new\xFF", 4));
  EXPECT_EQ(edits_.entries["/a"].lease, 4);
  EXPECT_FALSE(edits_.ValueOf("/b"));
}

TEST_F(RestoreKeys, NeverReplacesANewerWrite) {
  SetSnapshot(Numbered("/a/", 10));
  edits_.Put("/a/5", "seen");
  edits_.before_apply = [&](std::span<const etcd::Edit>) {
    edits_.before_apply = nullptr;
    edits_.Put("/a/3", "newer");
    edits_.Put("/a/5", "newer");
  };
  ASSERT_TRUE(Run(true).ok());
  EXPECT_EQ(restored_.written, 8U);
  ASSERT_EQ(restored_.left.size(), 2U);
  EXPECT_EQ(restored_.left[0].key, "/a/3");
  EXPECT_EQ(restored_.left[0].why, Ending::kNewer);
  EXPECT_FALSE(restored_.has_failed());
  EXPECT_EQ(edits_.ValueOf("/a/3"), "newer");
  // The same for the way back.
  edits_.Put("/a/4", "newest");
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_EQ(undone_.deleted, 7U);
  ASSERT_EQ(undone_.left.size(), 1U);
  EXPECT_EQ(undone_.left[0].key, "/a/4");
  EXPECT_EQ(edits_.entries.size(), 3U);
}

TEST_F(RestoreKeys, RecognizesItsOwnWriteAfterALostAnswer) {
  SetSnapshot(Numbered("/a/", 10));
  edits_.loses_answer = true;
  ASSERT_TRUE(Run().ok());
  EXPECT_EQ(restored_.written, 10U);
  EXPECT_TRUE(restored_.left.empty());
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_TRUE(edits_.entries.empty());
}

TEST_F(RestoreKeys, CanBeTakenBackAfterItWasKilled) {
  SetSnapshot(Numbered("/registry/a/", 10));
  edits_.applies_left = 4;
  // The last write is done, but the process ends before it knows.
  edits_.before_apply = [&](std::span<const etcd::Edit> edits) {
    if (edits_.applies_left == 0) edits_.Put(edits[0].key, *edits[0].value);
  };
  const Status stopped = Run();
  EXPECT_EQ(stopped.code(), Code::kUnavailable);
  EXPECT_EQ(restored_.written, 4U);
  EXPECT_EQ(edits_.entries.size(), 5U);
  edits_.before_apply = nullptr;
  edits_.applies_left = -1;
  edits_.Put("/registry/a/8", "of another client");
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_EQ(undone_.deleted, 5U);
  EXPECT_EQ(edits_.entries.size(), 1U);
}

TEST_F(RestoreKeys, StopsBetweenTransactions) {
  SetSnapshot(Numbered("/registry/a/", 10));
  edits_.before_apply = [&](std::span<const etcd::Edit>) {
    if (edits_.transactions.size() == 2) stop_.request_stop();
  };
  EXPECT_EQ(Run().code(), Code::kCancelled);
  EXPECT_EQ(restored_.written, 3U);
  EXPECT_TRUE(restored_.left.empty());
  // Another client writes the same value as the backup has.
  edits_.Put("/registry/a/7", "old");
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_EQ(undone_.deleted, 3U);
  EXPECT_EQ(edits_.entries.size(), 1U);
}

TEST_F(RestoreKeys, KnowsAfterAFailureWhatItDidNotTry) {
  SetSnapshot(Numbered("/registry/a/", 10));
  edits_.applies_left = 4;
  EXPECT_EQ(Run().code(), Code::kUnavailable);
  const Result<Receipt> receipt = ReadReceipt(files_, kReceipt);
  ASSERT_TRUE(receipt.ok()) << receipt.status().message();
  EXPECT_EQ(std::ranges::count(receipt->keys, Outcome::kWritten, &ReceiptKey::outcome), 4);
  EXPECT_EQ(std::ranges::count(receipt->keys, Outcome::kUnknown, &ReceiptKey::outcome), 1);
  EXPECT_EQ(std::ranges::count(receipt->keys, Outcome::kLeft, &ReceiptKey::outcome), 5);
}

TEST_F(RestoreKeys, WritesEncryptedObjectsInTheOrderOfTheirCreation) {
  SetSnapshot(Numbered("/registry/secrets/a/", 5));
  Comparison comparison = CompareWith({.prefixes = {""}});
  std::vector<Difference>& differences = comparison.differences;
  for (std::size_t i = 0; i < 5; ++i) {
    differences[i].create_revision = 10 - static_cast<std::int64_t>(i);
  }
  Result<ReceiptWriter> writer = ReceiptWriter::Create(files_, kReceipt, {});
  ASSERT_TRUE(writer.ok());
  const RestorePlan plan{.differences = differences,
                         .ranks = std::vector<int>(5, kRankByAge),
                         .revision = comparison.revision};
  const WriteContext context{
      .env = {.clock = clock_}, .edits = edits_, .receipt = *writer, .meter = {}};
  ASSERT_TRUE(Restore(*past_, plan, {.pace = {.in_flight = 8}}, context, restored_).ok());
  ASSERT_EQ(edits_.transactions.size(), 5U);
  EXPECT_EQ(edits_.transactions.front(), Names{"/registry/secrets/a/4"});
  EXPECT_EQ(edits_.transactions.back(), Names{"/registry/secrets/a/0"});
  EXPECT_EQ(edits_.ValueOf("/registry/secrets/a/3"), "old");
}

TEST_F(RestoreKeys, DeletesFirstWhileTheDatabaseIsFull) {
  SetSnapshot({{"/a"}, {"/b"}, {"/c"}});
  edits_.Put("/c", "new");
  ASSERT_TRUE(Run(true).ok());
  edits_.is_full = true;
  EXPECT_EQ(TakeBack(true).code(), Code::kResourceExhausted);
  EXPECT_EQ(undone_.deleted, 2U);
  EXPECT_EQ(edits_.ValueOf("/c"), "old");
  edits_.is_full = false;
  ASSERT_TRUE(TakeBack(true).ok());
  EXPECT_EQ(undone_.put_back, 1U);
  EXPECT_EQ(edits_.ValueOf("/c"), "new");
}

TEST_F(RestoreKeys, SaysThatAValueCannotBePutBack) {
  SetSnapshot({{"/a"}});
  edits_.Put("/a", "larger");
  ASSERT_TRUE(Run(true).ok());
  edits_.value_bytes_max = 3;
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_TRUE(undone_.has_failed());
  edits_.value_bytes_max = 10;
  ASSERT_TRUE(TakeBack().ok());
  EXPECT_FALSE(undone_.has_failed());
  EXPECT_EQ(edits_.ValueOf("/a"), "larger");
}

// Remembers which threads have asked.
class SharedEdits final : public etcd::Edits {
 public:
  explicit SharedEdits(etcd::Edits& edits) : edits_(edits) {}
  Result<etcd::KeyPage> Read(const etcd::KeyRange& range, const Deadline& deadline) override {
    MutexLock lock(mutex_);
    return edits_.Read(range, deadline);
  }
  Result<etcd::EditAnswer> Apply(std::span<const etcd::Edit> edits,
                                 const Deadline& deadline) override {
    MutexLock lock(mutex_);
    threads.insert(std::this_thread::get_id());
    return edits_.Apply(edits, deadline);
  }
  Result<std::set<std::int64_t>> Leases(const Deadline& deadline) override {
    return edits_.Leases(deadline);
  }
  std::set<std::thread::id> threads;

 private:
  Mutex mutex_;
  etcd::Edits& edits_;
};

TEST_F(RestoreKeys, HasSeveralTransactionsInFlight) {
  SharedEdits shared(edits_);
  Transactions transactions(shared, clock_, {.in_flight = 4});
  std::vector<etcd::Edit> edits;
  for (const OldKey& each : Numbered("/registry/a/", 10)) edits.push_back({each.key, each.value});
  std::set<std::size_t> places;
  const auto tell = [&](std::size_t place, Ending ending, std::int64_t /*revision*/) {
    EXPECT_EQ(ending, Ending::kDone);
    places.insert(place);
    return Status();
  };
  ASSERT_TRUE(transactions.Make(edits, Order::kAny, {}, tell).ok());
  EXPECT_EQ(places.size(), 10U);
  EXPECT_EQ(edits_.transactions.size(), 10U) << "each object has a revision of its own";
  EXPECT_GT(shared.threads.size(), 1U);
  shared.threads.clear();
  for (etcd::Edit& edit : edits) edit.mod_revision = edits_.entries[edit.key].mod_revision;
  ASSERT_TRUE(transactions.Make(edits, Order::kKept, {}, tell).ok());
  EXPECT_EQ(shared.threads.size(), 1U);
}

TEST_F(RestoreKeys, KeepsLeasesThatExist) {
  SetSnapshot({{"/a", "old", 4}, {"/b", "old", 5}, {"/c"}});
  edits_.leases = {4};
  ASSERT_TRUE(Run(false, true).ok());
  EXPECT_EQ(edits_.entries["/a"].lease, 4);
  ASSERT_EQ(restored_.left.size(), 1U);
  EXPECT_EQ(restored_.left[0].why, Ending::kNoLease);
  EXPECT_EQ(edits_.ValueOf("/c"), "old");
}

TEST_F(RestoreKeys, SaysWhichValuesAreTooLarge) {
  SetSnapshot({{"/a"}, {"/b", "larger"}, {"/c"}});
  edits_.value_bytes_max = 3;
  ASSERT_TRUE(Run().ok());
  EXPECT_EQ(restored_.written, 2U);
  EXPECT_TRUE(restored_.has_failed());
}

TEST_F(RestoreKeys, IsTakenBackInItsOwnClusterOnly) {
  SetSnapshot({{"/a"}});
  ASSERT_TRUE(Run().ok());
  Result<Receipt> receipt = ReadReceipt(files_, kReceipt);
  ASSERT_TRUE(receipt.ok());
  receipt->head.cluster_id = 8;
  EXPECT_EQ(Undo(*receipt, edits_, clock_, {}, {}, undone_).code(), Code::kFailedPrecondition);
  EXPECT_EQ(edits_.entries.size(), 1U);
}

}  // namespace
}  // namespace warden::keys
