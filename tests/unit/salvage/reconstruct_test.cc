// A base from a damaged file must be a state that the member really had.
#include "exporter/salvage/reconstruct.h"

#include <gtest/gtest.h>

#include "exporter/datadir/edits.h"
#include "exporter/mvcc/leases.h"
#include "tests/unit/salvage/simulated_member.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/memory_files.h"

namespace warden::salvage {
namespace {

class ReconstructTest : public ::testing::Test {
 protected:
  using BoltFile = testing::BoltFile;
  using Message = datadir::MessageWriter;
  using Records = std::map<std::string, std::string>;

  ReconstructTest() { Begin(0); }

  void Begin(std::uint32_t seed) {
    member_ = testing::SimulatedMember(seed);
    PutMany("old", 20);
    member_.PurgeWal();
    PutMany("logged", 10);
  }

  void PutMany(const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i) member_.Put(fmt::format("/{}/{}", prefix, i), "value");
  }

  // The tree has at least three levels.
  BoltFile MakeFile() {
    testing::BoltBuckets buckets;
    for (const std::string_view each : mvcc::RequiredBuckets()) {
      const std::string name(each);
      buckets[name].values = member_.buckets[name];
      buckets[name].is_inline = name != "key";
    }
    buckets["meta"].values["consistent_index"] = datadir::BigEndian64(member_.index);
    buckets["meta"].values["term"] = datadir::BigEndian64(member_.term);
    return BoltFile(buckets, {.fan_out = 5});
  }

  static void Zero(BoltFile& file, bbolt::PageId page) {
    file.bytes().replace(file.At(page), file.At(1), file.At(1), '\0');
  }

  BoltFile MakeFileWithout(const std::string& key) {
    BoltFile file = MakeFile();
    Zero(file, file.bytes().find(key) / file.At(1));
    return file;
  }

  // Returns whether the file has a usable base.
  bool Reconstruct(const BoltFile& file) {
    const auto write = [&](const Files::Path& path, const std::string& bytes) {
      ASSERT_TRUE(files_.MakeDirectories(path.parent_path()).ok());
      ASSERT_TRUE(WriteAtomically(files_, path, bytes).ok());
    };
    write("/data/member/snap/db", file.bytes());
    write(Files::Path("/wal") / datadir::kWalFileName, member_.wal.bytes() + std::string(64, '\0'));
    database_ = OpenCandidates({.data_dir = "/data"}, env_)->front();
    base_ = *ReconstructBase(database_, *ReadWal("/wal", env_), "/data", env_);
    return base_ && !base_->rejection;
  }

  Records ReadBase() const {
    Records records;
    const auto add = [&](const mvcc::Entry& entry) {
      const std::size_t size = mvcc::kRevisionBytes + (entry.record.is_tombstone ? 1 : 0);
      return records.emplace(entry.raw.substr(0, size), entry.raw.substr(size)).second;
    };
    EXPECT_TRUE(base_->keys->ForEach(add, {}).ok());
    return records;
  }

  // Whether the member's current records would pass as the result of the replay.
  bool IsConfirmed() {
    const std::string bytes = MakeFile().bytes();
    EXPECT_TRUE(WriteAtomically(files_, "/data/result", bytes).ok());
    const auto file = *files_.Open("/data/result");
    return ConfirmResult(*base_, *mvcc::KeySpace::Open(*file, bytes.size()), database_, env_).ok();
  }

  testing::MemoryFiles files_;
  const Env env_{.files = files_};
  testing::SimulatedMember member_{0};
  Candidate database_;
  std::optional<Candidate> base_;
};

TEST_F(ReconstructTest, TheBaseHasExactlyTheRecordsOfItsIndex) {
  int usable = 0;
  for (std::uint32_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    Begin(seed);
    member_.Work(30);
    member_.Put("/compacted", "value");
    member_.Compact();
    std::map<std::uint64_t, Records> states = {{member_.index - 1, member_.buckets["key"]}};
    for (int i = 0; i < 100; ++i) {
      member_.Work(1);
      states[member_.index] = member_.buckets["key"];
    }
    BoltFile file = MakeFile();
    for (int i = 0; i < 2; ++i) Zero(file, member_.random() % file.page_count());
    if (!Reconstruct(file)) continue;
    ++usable;
    EXPECT_EQ(ReadBase(), states[base_->base.index]);
  }
  EXPECT_GT(usable, 10);
}

TEST_F(ReconstructTest, DamageBeforeTheCompactionIsRefused) {
  member_.Compact();
  PutMany("late", 20);
  EXPECT_TRUE(Reconstruct(MakeFileWithout("/late/15")));
  EXPECT_FALSE(Reconstruct(MakeFileWithout("/logged/7")));
  EXPECT_FALSE(Reconstruct(MakeFileWithout("/old/0")));
  member_.buckets["meta"].clear();  // the root page is older than the compaction
  EXPECT_FALSE(Reconstruct(MakeFileWithout("/logged/7")));
}

TEST_F(ReconstructTest, ASubtreeIsNotTakenForTheWholeTree) {
  member_.PurgeWal();
  PutMany("kept", 5);
  member_.Compact();
  PutMany("late", 20);
  BoltFile file = MakeFile();
  Zero(file, file.RootOf("key"));
  EXPECT_FALSE(Reconstruct(file));
}

TEST_F(ReconstructTest, AStaleLeafCannotDropOrReviveAKey) {
  const auto deleted = *member_.buckets["key"].begin();
  member_.Delete("/old/0");
  member_.Put("/needed", "value");
  const std::string needed = member_.RevisionKey();
  PutMany("kept", 5);
  member_.Compact();
  PutMany("late", 20);
  Records& records = member_.buckets["key"];
  records.insert(deleted);
  EXPECT_FALSE(Reconstruct(MakeFileWithout("/late/15")));
  records.erase(deleted.first);
  EXPECT_TRUE(Reconstruct(MakeFileWithout("/late/15")));
  records.erase(needed);
  EXPECT_FALSE(Reconstruct(MakeFileWithout("/late/15")));
}

TEST_F(ReconstructTest, LeasesAreRewoundButUsersCannotBe) {
  PutMany("late", 10);
  member_.Log(Message().Bytes(9, Message().Varint(1, 7).bytes()));
  member_.Log(Message().Bytes(8, Message().Varint(1, 60).Varint(2, 8).bytes()));
  const datadir::BucketEntry granted = datadir::LeaseRecord(8);
  member_.buckets["lease"][granted.key] = granted.value;
  ASSERT_TRUE(Reconstruct(MakeFileWithout("/late/9")));
  const auto leases = *mvcc::ReadLeases(*base_->keys, {});
  ASSERT_EQ(leases.size(), 1U);
  EXPECT_EQ(leases[0].id, 7U);

  constexpr std::uint32_t kUserAdd = 1100;
  member_.Log(Message().Bytes(kUserAdd, ""));
  EXPECT_FALSE(Reconstruct(MakeFileWithout("/late/9")));
}

TEST_F(ReconstructTest, TheReplayMustReproduceTheReadableRecords) {
  const testing::SimulatedMember before = member_;
  PutMany("late", 20);
  ASSERT_TRUE(Reconstruct(MakeFileWithout("/late/7")));
  EXPECT_TRUE(IsConfirmed());
  member_ = before;
  EXPECT_FALSE(IsConfirmed());
  member_.Put("/shift", "value");
  PutMany("late", 20);
  EXPECT_FALSE(IsConfirmed());
}

}  // namespace
}  // namespace warden::salvage
