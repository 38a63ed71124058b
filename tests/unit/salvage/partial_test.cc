#include "exporter/salvage/partial.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "exporter/mvcc/key_space.h"
#include "exporter/snapshot/verify.h"
#include "tests/unit/salvage/simulated_member.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/memory_files.h"

namespace warden::salvage {
namespace {

using testing::BoltFile;

class PartialTest : public ::testing::Test {
 protected:
  using Values = std::map<std::string, std::string>;

  void Put(std::int64_t revision, const std::string& key, const std::string& value,
           std::int64_t lease = 0) {
    buckets_["key"].values[testing::RevisionKey(revision)] =
        testing::KeyValue({key, revision, revision, 1, value, lease});
  }

  static void ZeroPage(BoltFile& file, bbolt::PageId page) {
    file.bytes().replace(file.At(page), file.At(1), file.At(1), '\0');
  }

  static bbolt::PageId PageOf(const BoltFile& file, const std::string& text) {
    return file.bytes().find(text) / file.At(1);
  }

  Result<PartialReport> Rebuild(const BoltFile& file) {
    WARDEN_RETURN_IF_ERROR(files_.MakeDirectories("/data"));
    WARDEN_RETURN_IF_ERROR(WriteAtomically(files_, "/data/db", file.bytes()));
    files_.Remove(kOutput).IgnoreError("there is none on the first call");
    return RebuildPartial("/data/db", "/wal", kOutput, {.files = files_});
  }

  void StorePages(testing::SimulatedMember& member) {
    buckets_["auth"].values.clear();
    buckets_["alarm"].values.clear();
    buckets_["key"].values = member.buckets["key"];
    buckets_["meta"].values["consistent_index"] = testing::BigEndian(member.index);
  }

  void StoreWal(const testing::SimulatedMember& member) {
    ASSERT_TRUE(files_.MakeDirectories("/wal").ok());
    const std::string bytes = member.wal.bytes() + std::string(64, '\0');
    ASSERT_TRUE(WriteAtomically(files_, Files::Path("/wal") / datadir::kWalFileName, bytes).ok());
  }

  Values ReadOutput() {
    const auto verified = *snapshot::VerifyFile(files_, kOutput, {});
    EXPECT_TRUE(verified.ok() && verified.has_trailer && verified.is_partial());
    contents_ = verified.inspection->contents;

    const auto file = *files_.Open(kOutput);
    Values values;
    const auto add = [&](const mvcc::Entry& entry) {
      EXPECT_TRUE(values.emplace(entry.record.key, entry.record.value).second);
      return true;
    };
    EXPECT_TRUE(mvcc::KeySpace::Open(*file, verified.database_bytes)->ForEach(add, {}).ok());
    return values;
  }

  static constexpr const char* kOutput = "/data/out.db";
  testing::BoltBuckets buckets_ = testing::EtcdBuckets();
  testing::MemoryFiles files_;
  mvcc::Contents contents_;
};

TEST_F(PartialTest, KeepsTheNewestSurvivingVersionOfEveryKey) {
  for (std::uint32_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    buckets_["key"].values.clear();
    std::vector<std::pair<std::string, std::string>> writes;
    for (std::int64_t revision = 2; revision < 100; ++revision) {
      writes.emplace_back(fmt::format("/key/{}", random() % 30), fmt::format("<{}>", revision));
      Put(revision, writes.back().first, writes.back().second);
    }
    BoltFile file(buckets_, {.page_size = 4096U << (seed % 3), .fan_out = 10});
    for (int i = 0; i < 4; ++i) ZeroPage(file, random() % file.page_count());
    file.bytes().resize(file.At(file.page_count() - random() % 3));

    Values expected;
    for (const auto& [key, value] : writes) {
      if (file.bytes().find(value) != std::string::npos) expected[key] = value;
    }
    const auto report = Rebuild(file);
    ASSERT_TRUE(report.ok()) << report.error().message();
    EXPECT_EQ(ReadOutput(), expected);
    EXPECT_EQ(report->keys, expected.size());
  }
}

TEST_F(PartialTest, TakesLostAndLaterWritesFromTheWal) {
  for (std::uint32_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    testing::SimulatedMember member(seed);
    member.Put("/first", "value");
    member.Work(60);
    StorePages(member);
    member.Work(5);
    StoreWal(member);
    BoltFile file(buckets_, {.fan_out = 10});
    for (int i = 0; i < 2; ++i) ZeroPage(file, member.random() % file.page_count());
    if (seed % 10 == 0) file.bytes().clear();

    Values expected;
    for (const auto& [revision, bytes] : member.buckets["key"]) {
      mvcc::Record record;
      ASSERT_TRUE(mvcc::ParseRecord(revision, bytes, record).ok());
      expected.erase(std::string(record.key));
      if (!record.is_tombstone) expected.emplace(record.key, record.value);
    }
    ASSERT_TRUE(Rebuild(file).ok());
    EXPECT_EQ(ReadOutput(), expected);
  }
}

TEST_F(PartialTest, LeavesOutConflictingAndPossiblyDeniedWrites) {
  testing::SimulatedMember member(1);
  member.Put("/key", "old");
  StorePages(member);
  member.Update("/key", "winner", 2);
  member.Update("/key", "loser", 2);
  StoreWal(member);
  EXPECT_EQ(Rebuild(BoltFile(buckets_))->wal_keys, 1U);
  EXPECT_EQ(ReadOutput(), (Values{{"/key", "winner"}}));

  buckets_["auth"].values["authEnabled"] = "\x01";
  EXPECT_EQ(Rebuild(BoltFile(buckets_))->skipped_writes, 3U);
  EXPECT_EQ(ReadOutput(), (Values{{"/key", "old"}}));
}

TEST_F(PartialTest, NeverReplacesACertainValueWithARejectedWrite) {
  for (std::uint32_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    testing::SimulatedMember member(seed);
    member.Put("/lock", "winner");
    if (seed % 2 == 0) member.PurgeWal();
    member.Put("/other", "early");
    const bool has_later_put = seed % 3 == 0;
    member.Update("/lock", "loser", 1000);
    for (int i = 0; i < 4; ++i) {
      member.FailComparison("/lock", member.random() % 2 == 0);
      member.Update("/lock", "loser", 0);
      if (has_later_put) member.Update("/absent", "loser", 1000);
    }
    if (has_later_put) member.Put("/other", "late");
    StorePages(member);
    StoreWal(member);
    ASSERT_TRUE(Rebuild(BoltFile(buckets_)).ok());
    EXPECT_EQ(ReadOutput(),
              (Values{{"/lock", "winner"}, {"/other", has_later_put ? "late" : "early"}}));
  }
}

TEST_F(PartialTest, RecreatesAKeyWhoseDeletionWasLost) {
  testing::SimulatedMember member(1);
  member.Put("/key", "old");
  StorePages(member);
  member.Delete("/key");
  member.PurgeWal();
  member.Update("/key", "new", 0);
  StoreWal(member);
  ASSERT_TRUE(Rebuild(BoltFile(buckets_)).ok());
  EXPECT_EQ(ReadOutput(), (Values{{"/key", "new"}}));
}

TEST_F(PartialTest, PrefersPagesThatAreAheadOfTheWal) {
  testing::SimulatedMember member(1);
  member.Put("/key", "old");
  StoreWal(member);
  member.Put("/key", "new");
  StorePages(member);
  ASSERT_TRUE(Rebuild(BoltFile(buckets_)).ok());
  EXPECT_EQ(ReadOutput(), (Values{{"/key", "new"}}));
}

TEST_F(PartialTest, FindsTheTreeWithoutMetaPages) {
  BoltFile file(buckets_, {.page_size = 16384});
  ZeroPage(file, 0);
  ZeroPage(file, 1);
  const PartialReport report = *Rebuild(file);
  EXPECT_EQ(ReadOutput(), (Values{{"/a/x", "four"}}));
  EXPECT_TRUE(contents_.auth_enabled);
  EXPECT_TRUE(report.lost_buckets.empty());
  EXPECT_EQ(report.unlinked_keys, 0U);
  EXPECT_EQ(report.missing_revisions, 0U);
}

TEST_F(PartialTest, FindsTheKeysOfATinyDatabaseInItsRootPage) {
  buckets_["key"].is_inline = true;
  BoltFile file(buckets_);
  ZeroPage(file, 0);
  ZeroPage(file, 1);
  const PartialReport report = *Rebuild(file);
  EXPECT_EQ(ReadOutput(), (Values{{"/a/x", "four"}}));
  EXPECT_EQ(report.unlinked_keys, 0U);
}

TEST_F(PartialTest, UsesFreePagesOnlyWhereTheTreeIsDamaged) {
  buckets_["key"].values.clear();
  Put(2, "/registry/secrets/shop/first", "kept");
  Put(3, "/registry/pods/shop/web", "deleted");
  Put(5, "/registry/secrets/shop/last", "kept");
  const BoltFile before(buckets_);
  buckets_["key"].values.erase(testing::RevisionKey(3));
  buckets_["meta"].values["scheduledCompactRev"] = testing::RevisionKey(5);
  BoltFile file(buckets_, {.free_pages = 1});
  file.bytes().replace(file.At(2), file.At(1), before.bytes(), before.At(before.RootOf("key")),
                       file.At(1));
  file.Set(2, testing::bolt::kId, 2);
  EXPECT_EQ(Rebuild(file)->keys, 2U);

  ZeroPage(file, file.RootOf("key"));
  const PartialReport report = *Rebuild(file);
  EXPECT_EQ(report.unlinked_keys, 3U);
  ASSERT_EQ(report.resources.size(), 2U);
  EXPECT_EQ(report.resources[1].name, "secrets");
  EXPECT_EQ(report.resources[1].keys, 2U);
}

TEST_F(PartialTest, CountsMissingRevisions) {
  BoltFile file(buckets_, {.fan_out = 2});
  ZeroPage(file, PageOf(file, "three"));
  EXPECT_EQ(Rebuild(file)->missing_revisions, 2U);
}

TEST_F(PartialTest, ReplacesMissingLeasesAndDoesNotLockUsersOut) {
  Put(7, "/leased", "value", 0x99);
  buckets_["authUsers"].is_inline = false;
  BoltFile file(buckets_);
  ZeroPage(file, file.RootOf("authUsers"));
  const PartialReport report = *Rebuild(file);
  EXPECT_TRUE(ReadOutput().contains("/leased"));
  EXPECT_EQ(report.missing_leases, 1U);
  EXPECT_EQ(contents_.leases, 2U);
  EXPECT_EQ(report.lost_buckets, (std::vector<std::string>{"auth", "authRoles", "authUsers"}));
  EXPECT_FALSE(contents_.auth_enabled);
}

TEST_F(PartialTest, KeepsTheLeasesOnIntactPages) {
  buckets_["lease"].is_inline = false;
  for (const std::uint64_t id : {1U, 2U, 3U}) {
    buckets_["lease"].values[testing::BigEndian(id)] = testing::WireVarint(1, id);
  }
  BoltFile file(buckets_, {.fan_out = 2});
  ZeroPage(file, file.Get(file.RootOf("lease"), testing::bolt::Branch(0).child));
  ASSERT_TRUE(Rebuild(file).ok());
  ReadOutput();
  EXPECT_EQ(contents_.leases, 2U);
}

TEST_F(PartialTest, FlagsZeroedAndDropsReusedOverflowPages) {
  Put(7, "/large", std::string(20'000, 'v'));
  BoltFile file(buckets_, {.fan_out = 2});
  const bbolt::PageId overflow = PageOf(file, "/large") + 1;
  ZeroPage(file, overflow);
  EXPECT_EQ(Rebuild(file)->suspect_keys, std::vector<std::string>{"/large"});

  file.Set(overflow, testing::bolt::kId, overflow);
  file.Set(overflow, testing::bolt::kFlags, bbolt::PageHeader::kLeaf);
  ASSERT_TRUE(Rebuild(file).ok());
  EXPECT_FALSE(ReadOutput().contains("/large"));
}

TEST_F(PartialTest, WritesNothingWithoutSpaceOrKeys) {
  BoltFile file(buckets_);
  files_.SetFreeBytes(1000);
  EXPECT_EQ(Rebuild(file).status().code(), Code::kResourceExhausted);
  EXPECT_EQ(files_.List("/data")->size(), 1U);

  ZeroPage(file, file.RootOf("key"));
  EXPECT_TRUE(Rebuild(file).status().Is(kNoReadableKeys));
  file.bytes().clear();
  EXPECT_TRUE(Rebuild(file).status().Is(kNoReadableKeys));
  EXPECT_EQ(files_.List("/data")->size(), 1U);
}

}  // namespace
}  // namespace warden::salvage
