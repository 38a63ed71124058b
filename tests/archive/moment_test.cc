// Moments of random histories, assembled from a backup and the archive, against what etcd would
// have.
#include "exporter/archive/moment.h"

#include "exporter/archive/assemble.h"
#include "exporter/archive/keeper.h"
#include "exporter/archive/proof.h"
#include "exporter/mvcc/hashes.h"
#include "tests/archive/recorded.h"
#include "tests/support/memory_file.h"

namespace warden::archive {
namespace {

using testing::History;

class MomentTest : public ArchiveTest {
 protected:
  // The history up to a revision, as a backup.
  backup::Manifest AddBackupAt(std::uint32_t seed, int transactions) {
    History early(seed);
    early.Play(transactions);
    return AddBackup(early, clock_.Now());
  }
  Result<backup::Manifest> Assemble(const Moment& moment) {
    return AssembleBackup(backup::kDirectory, moment, {.files = files_, .clock = clock_});
  }
  std::uint32_t HashOf(const backup::Manifest& backup, std::int64_t revision) {
    const auto opened = OpenBackup(files_, backup::kDirectory, backup);
    EXPECT_TRUE(opened.ok()) << opened.status().message();
    return mvcc::HashKv(*opened->keys, revision, -1, {}).status().ok()
               ? *mvcc::HashKv(*opened->keys, revision, -1, {})
               : 0;
  }
};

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
  const auto eras = Eras::Find(store_, *store_.List());
  const auto chains = store_.List()->chains;
  ASSERT_EQ(chains.size(), 2U);
  EXPECT_NE(eras.Of(chains.front()), eras.Of(chains.back()));
  EXPECT_TRUE(BackupsOn(chains.back(), 1'000, {common}, eras).empty());
  const backup::Manifest now = AddBackup(history, clock_.Now());
  EXPECT_EQ(BackupsOn(chains.back(), 1'000, {now, common}, eras).size(), 1U);
  // The old history alone has so many revisions.
  const auto lost = Assemble({.revision = old.last()});
  ASSERT_TRUE(lost.ok()) << lost.status().message();
  const testing::MemoryFile whole(testing::BoltFile(old.Buckets(), {.page_size = 1024}).bytes());
  const auto truth = mvcc::KeySpace::Open(whole, whole.size());
  EXPECT_EQ(HashOf(*lost, old.last()), *mvcc::HashKv(*truth, old.last(), -1, {}));
}

TEST_F(MomentTest, IsUnknownWhileTheArchiveWasAway) {
  History history(5);
  history.Play(10);
  AddBackup(history, clock_.Now());
  const std::int64_t after = history.last();
  history.Play(10);
  Recorder recorder(store_, clock_, {});
  ASSERT_TRUE(recorder.Accept(FirstMessage(after)).ok());
  clock_.Advance(Seconds(1));
  ASSERT_TRUE(recorder.Accept(MessageWith(history, after + 1, after + 2)).ok());
  clock_.Advance(Seconds(100));
  ASSERT_TRUE(recorder.Accept(FirstMessage(after + 5)).ok());
  ASSERT_TRUE(recorder.Accept(MessageWith(history, after + 2, after + 7)).ok());
  ASSERT_TRUE(recorder.Sync().ok());
  const auto vague = Assemble({.time = clock_.Now() - Seconds(50)});
  EXPECT_EQ(vague.status().code(), Code::kFailedPrecondition);
  EXPECT_NE(vague.status().message().find("revisions " + std::to_string(after + 2) + " to " +
                                          std::to_string(after + 5)),
            std::string::npos)
      << vague.status().message();
  EXPECT_EQ(Assemble({.revision = after + 4})->revision, after + 4);
}

TEST_F(MomentTest, IsFoundByItsTime) {
  History history(7);
  history.Play(10);
  const backup::Manifest base = AddBackup(history, clock_.Now());
  const std::int64_t after = history.last();
  history.Play(10);
  Recorder recorder(store_, clock_, {});
  ASSERT_TRUE(recorder.Accept(FirstMessage(after)).ok());
  const WallTime begin = clock_.Now();
  for (std::int64_t revision = after + 1; revision <= history.last(); ++revision) {
    clock_.Advance(Seconds(10));
    ASSERT_TRUE(recorder.Accept(MessageWith(history, revision, revision)).ok());
  }
  ASSERT_TRUE(recorder.Sync().ok());
  EXPECT_EQ(Assemble({.time = begin + Seconds(5)})->id, base.id);
  EXPECT_EQ(Assemble({.time = begin + Seconds(35)})->revision, after + 3);
  EXPECT_EQ(Assemble({.time = begin - Seconds(5)}).status().code(), Code::kNotFound);
  // Whether something was written since is known only if the cluster was asked.
  const WallTime later = clock_.Now() + Seconds(60);
  EXPECT_EQ(Assemble({.time = later}).status().code(), Code::kNotFound);
  ASSERT_TRUE(recorder
                  .Change([&](Chain& chain) {
                    chain.covered = later;
                    chain.covered_revision = history.last();
                  })
                  .ok());
  EXPECT_EQ(Assemble({.time = later})->revision, history.last());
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
    const auto equal = CompareBackups(store_, backup::kDirectory, {}, before, next, {});
    ASSERT_TRUE(equal.ok()) << equal.status().message();
    EXPECT_EQ(*equal, "");
    History other = history;
    other.Put("plain/", "unexpected", 1);
    clock_.Advance(Seconds(1));
    const backup::Manifest wrong = AddBackup(other, clock_.Now());
    const auto differs = CompareBackups(store_, backup::kDirectory, {}, before, wrong, {});
    ASSERT_TRUE(differs.ok()) << differs.status().message();
    EXPECT_NE(*differs, "");
    files_.RemoveTree(backup::kDirectory).ok();
    ASSERT_TRUE(files_.MakeDirectories(backup::kDirectory).ok());
  }
}

}  // namespace
}  // namespace warden::archive
