// Tests the choice of a base and the counts. The integration tests cover the replay by real etcd.
#include "exporter/salvage/salvage.h"

#include <gtest/gtest.h>

#include "exporter/bbolt/meta.h"
#include "exporter/snapshot/verify.h"
#include "tests/unit/salvage/simulated_member.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::salvage {
namespace {

using datadir::MessageWriter;
using testing::SimulatedMember;

class SalvageTest : public ::testing::Test {
 protected:
  SalvageTest() {
    std::filesystem::create_directories(dir / "member/snap");
    std::filesystem::create_directories(dir / "member/wal");
    // This etcd exits instead of replaying. No real one of its version is in PATH.
    const Files::Path etcd = dir.Write("etcd", "#!/bin/sh\necho 'etcd Version: 3.8.0'\n");
    std::filesystem::permissions(etcd, std::filesystem::perms::owner_all);
    request.etcd_binaries = [etcd] { return std::vector{etcd}; };
  }

  static SimulatedMember OldMember(std::uint32_t seed) {
    SimulatedMember old(seed);
    old.Put("/old", std::string(2000, 'x'));
    old.Work(29);
    old.PurgeWal();
    old.Work(30);
    return old;
  }

  void StoreWal(const std::string& bytes) const {
    dir.Write(fmt::format("member/wal/{}", datadir::kWalFileName), bytes + std::string(64, '\0'));
  }

  Report ExamineOrFail() {
    StoreWal(member.wal.bytes());
    const Result<Report> report = Examine(request, {});
    EXPECT_TRUE(report.ok()) << report.status().message();
    return report.ok() ? *report : Report();
  }

  std::optional<Flaw> FlawOf(BaseKind kind) {
    StoreWal(member.wal.bytes());
    std::vector<Rejection> rejected;
    const Status status = Examine(request, {}, &rejected).status();
    EXPECT_TRUE(status.ok() || status.Is(kNoBase)) << status.message();
    for (const Rejection& rejection : rejected) {
      if (rejection.base.kind == kind) return rejection.flaw;
    }
    return std::nullopt;
  }

  void AddSnapshotOf(SimulatedMember& source) {
    source.Save(dir / "cron.db");
    request.snapshots = {dir / "cron.db"};
  }

  // Adds to a 64-bit field of a meta page, and keeps the checksum valid.
  void RaiseMetaField(std::size_t page, std::size_t offset, std::uint64_t amount) const {
    std::string bytes = *MachineFiles().ReadAll(database, 1 << 20);
    const std::size_t at = page * 4096 + bbolt::kPageHeaderBytes;
    const auto meta = std::as_bytes(std::span(bytes)).subspan(at, bbolt::kChecksummedBytes);
    const std::uint64_t value = bbolt::Load<std::uint64_t>(&meta[offset]) + amount;
    datadir::LittleEndian64(value).copy(&bytes[at + offset], 8);
    datadir::LittleEndian64(bbolt::MetaChecksum(meta)).copy(&bytes[at + meta.size()], 8);
    dir.Write("member/snap/db", bytes);
  }

  testing::TempDir dir;
  Files::Path database = dir / "member/snap/db";
  Request request{.data_dir = dir.path(), .scratch = dir.path()};
  SimulatedMember member = OldMember(1);
};

TEST_F(SalvageTest, ASnapshotOfTheSameHistoryLosesNothing) {
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    member = OldMember(seed);
    AddSnapshotOf(member);
    member.Work(static_cast<int>(seed));
    const Report report = ExamineOrFail();
    EXPECT_EQ(report.base.kind, BaseKind::kSnapshot);
    EXPECT_EQ(report.replayed_writes, seed);
    EXPECT_TRUE(report.is_complete());
  }
}

TEST_F(SalvageTest, ADatabaseWithTheRecordsOfAnotherIndexIsRejected) {
  for (std::uint32_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    member = OldMember(seed);
    SimulatedMember earlier = member;
    member.Work(static_cast<int>(1 + seed % 3));
    SimulatedMember later = member;
    std::swap(earlier.index, later.index);
    for (SimulatedMember* mixed : {&earlier, &later}) {
      mixed->Save(database);
      EXPECT_EQ(FlawOf(BaseKind::kDatabase).has_value(), earlier.revision != later.revision);
    }
  }
}

TEST_F(SalvageTest, ACloneWithTheSameIdsAndNumbersIsRejected) {
  SimulatedMember clone = member;
  clone.Put("/owner", "clone");
  member.Put("/owner", "member");
  for (const int identical_writes : {0, 400}) {
    clone.Work(identical_writes);
    member.Work(identical_writes);
    AddSnapshotOf(clone);
    EXPECT_EQ(FlawOf(BaseKind::kSnapshot), Flaw::kOtherHistory);
  }
}

TEST_F(SalvageTest, ASnapshotMustOverlapTheWal) {
  AddSnapshotOf(member);
  member.PurgeWal();
  EXPECT_EQ(FlawOf(BaseKind::kSnapshot), Flaw::kAheadOfWal);
  member.Work(5);
  EXPECT_EQ(FlawOf(BaseKind::kSnapshot), Flaw::kUnproven);
  member.PurgeWal();
  member.Work(5);
  EXPECT_EQ(FlawOf(BaseKind::kSnapshot), Flaw::kGap);
}

TEST_F(SalvageTest, ABackupTakenRightAfterARestoreNeedsNoSharedWrite) {
  member.PurgeWal();
  member.index = 0;
  member.Log({});
  member.wal.Add(datadir::RecordType::kSnapshot, MessageWriter().Varint(1, 1).Varint(2, 1));
  member.Log({});
  SimulatedMember restored = member;
  AddSnapshotOf(restored);
  member.Work(5);
  EXPECT_EQ(ExamineOrFail().replayed_writes, 5U);

  restored.buckets["members"] = {{"2", R"({"id":2})"}};
  for (const char* version : {"3.8.0", "3.4.0"}) {
    restored.buckets["cluster"]["clusterVersion"] = version;
    AddSnapshotOf(restored);
    EXPECT_NE(FlawOf(BaseKind::kSnapshot), std::nullopt);
  }
}

TEST_F(SalvageTest, AValueThatDiffersFromTheWalIsNotPartOfTheBase) {
  member.Put("/flipped", "value");
  member.buckets["key"].rbegin()->second.back() = '?';
  const auto flipped = static_cast<std::int64_t>(member.revision);
  member.Work(400);  // more than the alignment check reads
  member.Save(database);
  const Report report = ExamineOrFail();
  EXPECT_LT(report.base.revision, flipped);
  EXPECT_TRUE(report.is_complete());
}

TEST_F(SalvageTest, AZeroedSectorIsSuspectUnlessTheFileIsNamed) {
  member.buckets["key"].begin()->second.replace(100, 1024, 1024, '\0');
  member.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kSuspect);
  request.snapshots = {database};
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), std::nullopt);
  EXPECT_FALSE(ExamineOrFail().is_complete());

  // A copy of the file has no trailer either.
  AddSnapshotOf(member);
  std::filesystem::resize_file(dir / "cron.db", std::filesystem::file_size(database) - 32);
  EXPECT_EQ(FlawOf(BaseKind::kSnapshot), Flaw::kSuspect);
}

TEST_F(SalvageTest, ValuesBeyondTheWalNeedConsentAndAreLabeled) {
  SimulatedMember later = member;
  later.Put("/late", "value");
  later.buckets["key"].rbegin()->second.back() = '?';
  later.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kSuspect);
  EXPECT_TRUE(Examine(request, {}).status().Is(kNoBase));

  AddSnapshotOf(member);
  const Report verified = ExamineOrFail();
  EXPECT_EQ(verified.base.kind, BaseKind::kSnapshot);
  EXPECT_EQ(verified.unreadable_entries, 1U);

  request.snapshots = {database};
  EXPECT_FALSE(ExamineOrFail().suspicion.empty());
  request.snapshots.clear();
  request.accepts_short_wal = true;
  EXPECT_FALSE(ExamineOrFail().suspicion.empty());
}

TEST_F(SalvageTest, AnUndamagedMemberNeedsNoWalEntries) {
  member.Save(database);
  member.PurgeWal();
  request.trusts_database = true;
  EXPECT_TRUE(ExamineOrFail().is_complete());
}

TEST_F(SalvageTest, AStalePageInAValueBeyondTheWalIsSuspect) {
  request.accepts_short_wal = true;
  SimulatedMember later = member;
  later.Put("/late", std::string(10'000, 'v'));
  later.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), std::nullopt);

  std::string bytes = *MachineFiles().ReadAll(database, 1 << 20);
  const std::size_t page = bytes.find(std::string(10'000, 'v')) / 4096 + 1;
  datadir::LittleEndian64(page).copy(&bytes[page * 4096], 8);
  datadir::LittleEndian64(bbolt::PageHeader::kLeaf).copy(&bytes[page * 4096 + 8], 8);
  dir.Write("member/snap/db", bytes);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kSuspect);
}

TEST_F(SalvageTest, ANewerSnapshotShowsThatTheWalLostItsEnd) {
  member.Save(database);
  SimulatedMember later = member;
  later.Work(5);
  AddSnapshotOf(later);
  EXPECT_EQ(ExamineOrFail().unreadable_entries, 5U);
  StoreWal(member.wal.bytes() + "torn");
  EXPECT_EQ(Examine(request, {})->base.kind, BaseKind::kSnapshot);
}

TEST_F(SalvageTest, AnOldBackupRevealsADamagedValue) {
  AddSnapshotOf(member);
  member.Work(5);
  member.PurgeWal();
  member.Work(5);
  member.buckets["key"].begin()->second.back() = 'y';
  member.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kSuspect);
}

TEST_F(SalvageTest, MissingFreePagesDoNoHarm) {
  constexpr std::size_t kPageCountField = 40;
  member.Save(database);
  RaiseMetaField(0, kPageCountField, 5);
  RaiseMetaField(1, kPageCountField, 5);
  EXPECT_TRUE(ExamineOrFail().is_complete());
  std::filesystem::resize_file(database, std::filesystem::file_size(database) - 4096);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kDamaged);
}

TEST_F(SalvageTest, ADamagedFileIsOnlyUsedAsFarAsTheWalConfirmsIt) {
  request.accepts_short_wal = true;
  constexpr std::size_t kRootField = 16;
  SimulatedMember later = member;
  later.Put("/late", "value");
  later.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), std::nullopt);
  RaiseMetaField(0, kRootField, 1000);
  EXPECT_TRUE(Examine(request, {}).status().Is(kNoBase));
  member = later;
  EXPECT_TRUE(ExamineOrFail().is_complete());
}

TEST_F(SalvageTest, AStaleRootPageCannotHideBehindACompaction) {
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    member = OldMember(seed);
    member.Compact();
    member.Save(database);
    EXPECT_EQ(FlawOf(BaseKind::kDatabase), std::nullopt);

    const auto stale_record = *member.buckets["key"].begin();
    member.Put("/late", "value");
    if (seed % 2 == 0) member.PurgeWal();
    member.Delete("/late");
    member.buckets["key"] = {stale_record};
    member.Save(database);
    EXPECT_NE(FlawOf(BaseKind::kDatabase), std::nullopt);
  }
}

TEST_F(SalvageTest, ADatabaseWithFewerRevisionsThanAnEarlierSnapshotIsSuspect) {
  request.accepts_short_wal = true;
  SimulatedMember stale = member;
  member.Put("/late", "value");
  AddSnapshotOf(member);
  stale.index = member.index + 5;
  stale.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kSuspect);
}

TEST_F(SalvageTest, AMissingLeaseIsSuspect) {
  member.Log(MessageWriter().Bytes(8, MessageWriter().Varint(1, 60).Varint(2, 99).bytes()));
  member.Save(database);
  EXPECT_EQ(FlawOf(BaseKind::kDatabase), Flaw::kSuspect);
}

TEST_F(SalvageTest, TheWalAloneSufficesOnlyIfTheClusterBeganEmpty) {
  member = SimulatedMember(1);
  member.Work(10);
  EXPECT_EQ(ExamineOrFail().base.kind, BaseKind::kEmpty);

  SimulatedMember restored(1);
  restored.Log({});
  restored.wal.Add(datadir::RecordType::kSnapshot, MessageWriter().Varint(1, 1).Varint(2, 1));
  SimulatedMember copied(1);
  copied.revision = 5000;
  for (SimulatedMember* other : {&restored, &copied}) {
    other->Work(50);
    StoreWal(other->wal.bytes());
    EXPECT_TRUE(Examine(request, {}).status().Is(kNoBase));
  }
}

TEST_F(SalvageTest, AHoleInTheWalCostsOnlyEntriesAfterTheBaseAndIsCounted) {
  request.accepts_short_wal = true;
  member.Save(database);
  const std::size_t base_offset = member.wal.bytes().size();
  member.Work(20);
  constexpr std::size_t kHole = 70;
  for (std::size_t at = 0; at + 3 * kHole < member.wal.bytes().size(); at += 53) {
    SCOPED_TRACE(at);
    StoreWal(std::string(member.wal.bytes()).replace(at, kHole, kHole, at % 2 == 0 ? '\0' : 'x'));
    const Result<Report> report = Examine(request, {});
    ASSERT_TRUE(report.ok()) << report.status().message();
    EXPECT_FALSE(report->wal_damage.empty());
    EXPECT_EQ(report->replayed_writes + report->lost_writes + report->unreadable_entries, 20U);
    EXPECT_EQ(report->is_complete(), report->replayed_writes == 20);
    EXPECT_TRUE(report->is_complete() || at + 2 * kHole > base_offset);
  }
}

TEST_F(SalvageTest, ATornOrMissingWalIsNeverComplete) {
  request.accepts_short_wal = true;
  member.Save(database);
  EXPECT_EQ(Examine(request, {})->wal_end, WalEnd::kMissing);
  member.Put("/late", std::string(200, 'x'));
  StoreWal(member.wal.bytes().substr(0, member.wal.bytes().size() - 100));
  EXPECT_EQ(Examine(request, {})->wal_end, WalEnd::kTorn);
}

TEST_F(SalvageTest, EntriesThatANewLeaderReplacedAreNotReplayed) {
  member.Save(database);
  const MessageWriter put = MessageWriter().Bytes(4, MessageWriter().Bytes(1, "/a").bytes());
  for (int i = 0; i < 3; ++i) member.Log(put, /*commits=*/false);
  EXPECT_EQ(ExamineOrFail().unconfirmed_writes, 3U);

  member.index -= 3;
  ++member.term;
  const std::size_t election_offset = member.wal.bytes().size();
  member.Log({});
  EXPECT_EQ(ExamineOrFail().replayed_writes, 0U);

  member.Work(1);
  StoreWal(std::string(member.wal.bytes()).replace(election_offset, 8, 8, '\0'));
  EXPECT_EQ(Examine(request, {})->replayed_writes, 0U);
}

TEST_F(SalvageTest, WithoutEtcdTheBaseIsWrittenAndTheRestCountsAsLost) {
  member.Save(database);
  member.Work(4);
  StoreWal(member.wal.bytes());
  request.etcd_binaries = {};
  const Result<Report> report = Salvage(request, dir / "out.db", {});
  ASSERT_TRUE(report.ok()) << report.status().message();
  EXPECT_TRUE(report->not_replayed.Is(kNoEtcd));
  EXPECT_EQ(report->lost_writes, 4U);
  EXPECT_EQ(report->revision, report->base.revision);
  const auto verified = snapshot::VerifyFile(MachineFiles(), dir / "out.db", {});
  EXPECT_TRUE(verified->ok() && verified->has_trailer);
}

TEST_F(SalvageTest, AnEtcdThatExitsLeavesNothingBehind) {
  member.Save(database);
  member.Work(4);
  StoreWal(member.wal.bytes());
  request.scratch = dir / "scratch";
  std::filesystem::create_directory(request.scratch);
  EXPECT_EQ(Salvage(request, request.scratch / "out.db", {}).status().code(), Code::kUnavailable);
  EXPECT_TRUE(std::filesystem::is_empty(request.scratch));
}

}  // namespace
}  // namespace warden::salvage
