// A snapshot that is restored as of an earlier revision becomes what a snapshot of that moment
// would have become.
#include "exporter/datadir/edits.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "tests/unit/datadir/restored.h"
#include "tests/unit/mvcc/history.h"

namespace warden::datadir {
namespace {

using testing::BigEndian;
using testing::BoltBuckets;
using testing::EtcdBuckets;
using testing::History;
using testing::MemoryFile;
using testing::MemoryFiles;
using testing::RevisionKey;
using testing::WireVarint;

constexpr std::int64_t kLastingLease = 3;

std::string LeaseOf(std::uint64_t id, std::uint64_t life) {
  return WireVarint(1, id) + WireVarint(2, life);
}

// A lease of the random histories that has not ended.
BoltBuckets BucketsOf(const History& history) {
  BoltBuckets buckets = history.Buckets();
  buckets["lease"].values[BigEndian(kLastingLease)] = LeaseOf(kLastingLease, 3'600);
  return buckets;
}

// Plays on from a compaction, and keeps what there was after each transaction.
std::vector<History> Moments(std::uint32_t seed) {
  History history(seed);
  history.keeps_tombstones = seed % 2 == 0;
  history.Play(30);
  if (seed % 5 == 0) history.Raise(100, seed % 2 == 0);
  if (seed % 5 > 1) history.Compact(1 + history.Random(30), seed % 5 == 2);
  std::vector<History> moments = {history};
  for (int i = 0; i < 25; ++i) {
    history.Play(1);
    moments.push_back(history);
  }
  return moments;
}

TEST(EditSnapshot, GivesWhatEtcdHeldAtEachRevision) {
  for (std::uint32_t seed = 0; seed < 40; ++seed) {
    const std::vector<History> moments = Moments(seed);
    const MemoryFile snapshot = SnapshotFrom(BucketsOf(moments.back()), {.page_size = 1024});
    for (const History& then : moments) {
      SCOPED_TRACE(std::to_string(seed) + " at " + std::to_string(then.last()));
      const auto edits =
          EditSnapshot(SnapshotOf(snapshot), ThreeMembers(), {.at_revision = then.last()}, {});
      ASSERT_TRUE(edits.ok()) << edits.status().message();
      const auto [written, bytes] = Rewrite(SnapshotOf(snapshot), *edits);
      ASSERT_TRUE(written.ok()) << written.status().message();
      EXPECT_EQ(written->snapshot_revision, then.last());
      Buckets expected = Edited(BucketsOf(then), Edits());
      for (const std::size_t i : then.Visible(then.last())) {
        const auto lease = static_cast<std::uint64_t>(then.records()[i].fields.lease);
        if (lease != 0) expected["lease"].try_emplace(BigEndian(lease), LeaseOf(lease, 60));
      }
      EXPECT_EQ(EntriesOf(bytes), expected);
    }
  }
}

TEST(EditSnapshot, RefusesARevisionThatTheSnapshotDoesNotHave) {
  BoltBuckets buckets = EtcdBuckets();
  const auto code_at = [&](std::int64_t revision) {
    const MemoryFile snapshot = SnapshotFrom(buckets);
    return EditSnapshot(SnapshotOf(snapshot), ThreeMembers(), {.at_revision = revision}, {})
        .status()
        .code();
  };
  EXPECT_EQ(code_at(kSnapshotRevision), Code::kOk);
  EXPECT_EQ(code_at(kSnapshotRevision + 1), Code::kFailedPrecondition);
  EXPECT_EQ(code_at(3), Code::kOk);
  buckets["meta"].values["scheduledCompactRev"] = RevisionKey(4);
  EXPECT_EQ(code_at(3), Code::kFailedPrecondition);
  EXPECT_EQ(code_at(4), Code::kOk);
  buckets["key"].values.erase(RevisionKey(6));
  buckets["key"].values[RevisionKey(7)] = testing::KeyValue({"/a/x", 2, 7, 3, "four"});
  EXPECT_EQ(code_at(6), Code::kFailedPrecondition) << "a record is missing";
}

class EarlierDirectoryTest : public ::testing::Test {
 protected:
  EarlierDirectoryTest() { EXPECT_TRUE(files_.MakeDirectories("/disk").ok()); }

  static DirectoryOptions At(std::int64_t revision) {
    DirectoryOptions options = OptionsFor("/disk/etcd");
    options.database.at_revision = revision;
    return options;
  }
  DirectoryVerification Verify(const DirectoryOptions& options) {
    auto verification = VerifyDirectory(files_, SnapshotOf(snapshot_), options, {});
    EXPECT_TRUE(verification.ok()) << verification.status().message();
    return *std::move(verification);
  }

  MemoryFiles files_;
  const MemoryFile snapshot_ = SnapshotFrom(EtcdBuckets());
};

TEST_F(EarlierDirectoryTest, IsProvenForItsRevisionAndNoOther) {
  const auto written = WriteDataDirectory(files_, SnapshotOf(snapshot_), At(4), {}, nullptr);
  ASSERT_TRUE(written.status.ok()) << written.status.message();
  const DirectoryVerification verification = Verify(At(4));
  EXPECT_EQ(FailuresOf(verification), std::set<std::string>());
  EXPECT_EQ(verification.revision, 4);
  EXPECT_EQ(verification.snapshot_revision, 4);
  for (const std::int64_t other : {3, 5, 6}) {
    const std::set<std::string> failures = FailuresOf(Verify(At(other)));
    EXPECT_TRUE(failures.contains("entries")) << other;
    EXPECT_TRUE(failures.contains("revision")) << other;
  }
}

TEST_F(EarlierDirectoryTest, CanHaveARaisedRevision) {
  DirectoryOptions options = At(4);
  options.database.bump = RevisionBump{.from = 4, .by = 100};
  const auto written = WriteDataDirectory(files_, SnapshotOf(snapshot_), options, {}, nullptr);
  ASSERT_TRUE(written.status.ok()) << written.status.message();
  EXPECT_EQ(FailuresOf(Verify(options)), std::set<std::string>());
  EXPECT_EQ(Verify(options).revision, 104);
}

}  // namespace
}  // namespace warden::datadir
