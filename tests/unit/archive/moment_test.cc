// Moments of random histories, assembled from a backup and the archive, against what etcd would
// have.
#include "exporter/archive/moment.h"

#include "exporter/archive/proof.h"
#include "exporter/archive/write_moment.h"
#include "exporter/backup/changes.h"
#include "exporter/mvcc/hashes.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/memory_file.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

using backup::Brief;

using testing::History;

class MomentTest : public ArchiveTest {
 protected:
  // The history up to a revision, as a backup.
  backup::Manifest AddBackupAt(std::uint32_t seed, int transactions) {
    History early(seed);
    early.Play(transactions);
    return AddBackup(early, clock_.Now());
  }
  std::uint32_t HashOf(const backup::Manifest& backup, std::int64_t revision) {
    const auto opened = OpenSnapshotFile(files_, backup::kDirectory / backup.file);
    EXPECT_TRUE(opened.ok()) << opened.status().message();
    return mvcc::HashKv(*opened->keys, revision, -1, {}).status().ok()
               ? *mvcc::HashKv(*opened->keys, revision, -1, {})
               : 0;
  }
};

TEST_F(MomentTest, ThePositionOfABaseDoesNotDependOnTheExpectedRevision) {
  const backup::Manifest base = AddBackupAt(1, 300);
  const auto opened = OpenSnapshotFile(files_, backup::kDirectory / base.file);
  const auto whole = PositionOf(*opened->keys, kClusterId, {});
  ASSERT_FALSE(whole->link.empty());
  for (const std::int64_t error : {-50, 0, 1}) {
    const auto found = PositionOf(*opened->keys, kClusterId, {}, *base.revision + error);
    EXPECT_EQ(found->revision, *base.revision);
    EXPECT_EQ(found->link, whole->link);
  }
}

TEST_F(MomentTest, IsWhatTheClusterHadAtEachRevision) {
  for (std::uint32_t seed = 0; seed < 5; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    history.Play(100);
    const testing::MemoryFile whole(
        testing::BoltFile(history.Buckets(), {.page_size = 1024}).bytes());
    const auto truth = mvcc::KeySpace::Open(whole, whole.size());
    ASSERT_TRUE(truth.ok());
    const backup::Manifest base = AddBackupAt(seed, 30);
    // Two etcd-wardens, the second of which began later.
    Record(history, 20, seed);
    clock_.Advance(Seconds(1));
    Record(history, 60, seed + 100);
    for (std::int64_t revision = *base.revision; revision <= history.last(); revision += 7) {
      const auto backup = Assemble({.revision = revision});
      ASSERT_TRUE(backup.ok()) << backup.status().message();
      EXPECT_EQ(backup->revision, revision);
      EXPECT_EQ(HashOf(*backup, revision), *mvcc::HashKv(*truth, revision, -1, {})) << revision;
    }
    EXPECT_EQ(Assemble({.revision = history.last() + 1}).status().code(), Code::kNotFound);
    files_.RemoveTree(backup::kDirectory).ok();
    ASSERT_TRUE(files_.MakeDirectories(backup::kDirectory).ok());
  }
}

// A restore in place: the cluster keeps its id, and the same revisions have other content.
TEST_F(MomentTest, IsThatOfTheHistoryWhichTheClusterHadThen) {
  History history(3);
  history.Play(30);
  const backup::Manifest common = AddBackup(history, clock_.Now());
  const std::int64_t restored = history.last();
  History old = history;
  old.Play(60);
  Record(old, restored - 3, 1);
  const WallTime before_restore = clock_.Now();
  clock_.Advance(Seconds(60));
  history.Put("plain/", "only now");
  history.Play(40);
  Record(history, restored - 3, 2);
  const WallTime after_restore = clock_.Now();
  // Without a backup of now, nothing leads to a time after the restore.
  EXPECT_EQ(Assemble({.time = after_restore}).status().code(), Code::kNotFound);
  EXPECT_EQ(Assemble({.time = before_restore - Seconds(1)})->cluster_id, common.cluster_id);
  const auto eras = OpenReader().eras();
  const auto chains = store_.List()->chains;
  ASSERT_EQ(chains.size(), 2U);
  EXPECT_NE(eras.Of(chains.front()), eras.Of(chains.back()));
  EXPECT_TRUE(BackupsOn(chains.back(), 1'000, {Brief::Of(common)}, eras).empty());
  const backup::Manifest now = AddBackup(history, clock_.Now());
  EXPECT_EQ(BackupsOn(chains.back(), 1'000, {Brief::Of(now), Brief::Of(common)}, eras).size(), 1U);
  // The old history alone has so many revisions.
  const auto lost = Assemble({.revision = old.last()});
  ASSERT_TRUE(lost.ok()) << lost.status().message();
  const testing::MemoryFile whole(testing::BoltFile(old.Buckets(), {.page_size = 1024}).bytes());
  const auto truth = mvcc::KeySpace::Open(whole, whole.size());
  EXPECT_EQ(HashOf(*lost, old.last()), *mvcc::HashKv(*truth, old.last(), -1, {}));
}

TEST_F(MomentTest, ALaterBackupBehindTheArchiveShowsARollbackOnlyWithAQuorum) {
  History history(4);
  history.Play(30);
  const backup::Manifest base = AddBackupAt(4, 10);
  Record(history, *base.revision - 1, 1);
  clock_.Advance(Seconds(60));
  backup::Manifest later = AddBackupAt(4, 10);
  EXPECT_FALSE(IsBehindArchive(OpenReader(), later, clock_.Now())) << "its member may be behind";
  later.verification_level = 3;
  EXPECT_TRUE(IsBehindArchive(OpenReader(), later, clock_.Now()));
}

TEST_F(MomentTest, BeginsWithAnEarlierBackupIfItsBaseIsDamaged) {
  History history(6);
  history.Play(60);
  const backup::Manifest first = AddBackupAt(6, 10);
  clock_.Advance(Seconds(1));
  const backup::Manifest second = AddBackupAt(6, 30);
  Record(history, *first.revision - 1, 1);
  Damage(catalogue_ / second.file);
  const Result<FoundMoment> found = Find({});
  ASSERT_TRUE(found.ok()) << found.status().message();
  EXPECT_EQ(found->base.manifest.id, first.id);
  EXPECT_EQ(found->revision, history.last());
  EXPECT_TRUE(HasRisk(found->remarks, "backup"));
  Damage(catalogue_ / first.file);
  EXPECT_EQ(Find({}).status().code(), Code::kDataLoss);
}

TEST_F(MomentTest, IsSignedOnlyIfAllItsInputsAre) {
  const testing::TempDir directory;
  const DigestKeys ours = *DigestKeys::Read(directory.Write("ours", "a key that is long enough\n"));
  const DigestKeys other =
      *DigestKeys::Read(directory.Write("other", "another key that is long\n"));
  const auto assemble = [&](const DigestKeys& of_base, const DigestKeys& of_segments) {
    EXPECT_TRUE(files_.RemoveTree(catalogue_).ok() && files_.MakeDirectories(catalogue_).ok());
    History history(8);
    history.Play(10);
    keys_ = of_base;
    const backup::Manifest base = AddBackup(history, clock_.Now());
    history.Play(10);
    keys_ = of_segments;
    Record(history, *base.revision - 1, 1);
    keys_ = ours;
    return Assemble({.revision = history.last()});
  };
  EXPECT_NE(assemble(ours, ours)->keyed_digest, "");
  EXPECT_EQ(assemble({}, ours)->keyed_digest, "");
  EXPECT_EQ(assemble(ours, {})->keyed_digest, "");
  EXPECT_EQ(assemble(other, ours).status().code(), Code::kUnauthenticated);
  EXPECT_EQ(assemble(ours, other).status().code(), Code::kUnauthenticated);
}

TEST_F(MomentTest, DropsTheHistoryOfKeysUnlessItFitsIntoTheQuota) {
  History history(9);
  history.Play(10);
  const backup::Manifest base = AddBackup(history, clock_.Now());
  history.Play(50);
  Record(history, *base.revision - 1, 1);
  const FoundMoment found = *Find({});
  EXPECT_EQ(ChoosePast(OpenReader(), found, 10 * (base.size_bytes + found.bytes)),
            PastOfKeys::kAll);
  EXPECT_EQ(ChoosePast(OpenReader(), found, base.size_bytes + found.bytes), PastOfKeys::kDropped);
}

TEST_F(MomentTest, IsProvenByTheNextBackup) {
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    history.Play(30);
    const backup::Manifest before = AddBackup(history, clock_.Now());
    const std::int64_t after = history.last();
    history.Play(40);
    Record(history, after - 5, seed);
    if (seed % 3 != 0) history.Compact(after + static_cast<std::int64_t>(seed), seed % 3 == 1);
    clock_.Advance(Seconds(1));
    const backup::Manifest next = AddBackup(history, clock_.Now());
    const auto equal =
        CompareBackups(OpenReader(), files_, catalogue_, Brief::Of(before), Brief::Of(next), {});
    ASSERT_TRUE(equal.ok()) << equal.status().message();
    EXPECT_EQ(*equal, "");
    History other = history;
    other.Put("plain/", "unexpected", 1);
    clock_.Advance(Seconds(1));
    const backup::Manifest wrong = AddBackup(other, clock_.Now());
    const auto differs =
        CompareBackups(OpenReader(), files_, catalogue_, Brief::Of(before), Brief::Of(wrong), {});
    ASSERT_TRUE(differs.ok()) << differs.status().message();
    EXPECT_NE(*differs, "");
    files_.RemoveTree(backup::kDirectory).ok();
    ASSERT_TRUE(files_.MakeDirectories(backup::kDirectory).ok());
  }
}

}  // namespace
}  // namespace warden::archive
