// Tests the comparison of two copies of the data, and the parsing of etcd's fatal log lines.
#include "exporter/mvcc/compare.h"

#include <gtest/gtest.h>

#include "tests/unit/recover/world.h"

namespace warden::recover {
namespace {

using mvcc::Answer;
using mvcc::HistorySummary;

enum class Relation : std::uint8_t { kUnknown, kSame, kAhead, kBehind, kDiverged };

Relation Compare(const HistorySummary& one, const HistorySummary& other) {
  const Answer has_other = Contains(one, other);
  const Answer is_in_other = Contains(other, one);
  if (has_other == Answer::kYes) {
    return is_in_other == Answer::kYes ? Relation::kSame : Relation::kAhead;
  }
  if (is_in_other == Answer::kYes) return Relation::kBehind;
  const bool is_known = has_other == Answer::kNo && is_in_other == Answer::kNo;
  return is_known ? Relation::kDiverged : Relation::kUnknown;
}

mvcc::HistorySummary BackupOf(const Writes& writes, bool is_compacted = false) {
  return SummaryOf(writes, kCluster, is_compacted);
}

TEST(Compare, ComparesRecordsRatherThanRevisions) {
  const Writes all = Continue({}, 1, 10);
  EXPECT_EQ(Compare(BackupOf(all), SummaryOf(all, 0xB, false)), Relation::kSame);
  EXPECT_EQ(Compare(BackupOf(all), BackupOf(First(all, 4))), Relation::kAhead);
  EXPECT_EQ(Compare(BackupOf({}), BackupOf(all)), Relation::kBehind);
  const mvcc::HistorySummary other = BackupOf(Continue(First(all, 4), 100, 6));
  EXPECT_EQ(Compare(BackupOf(all), other), Relation::kDiverged);
  EXPECT_EQ(mvcc::CountMissing(BackupOf(all), other).count, 6);
}

TEST(Compare, ACountOfLostWritesIsExactOrALowerBound) {
  const Writes old = Continue({}, 1, 30);
  for (std::size_t shared = 0; shared <= old.size(); shared += 5) {
    const Writes current = Continue(First(old, shared), 100, 40);
    for (const bool is_compacted : {false, true}) {
      const auto missing = mvcc::CountMissing(BackupOf(old), BackupOf(current, is_compacted));
      EXPECT_LE(missing.count, 40) << shared;
      EXPECT_TRUE(missing.count == 40 || !missing.is_exact) << shared;
      EXPECT_TRUE(missing.is_exact || is_compacted) << shared;
    }
  }
}

TEST(Compare, IsUnknownWithoutACommonRecordOrEntry) {
  const ModelMember newer{.log = Continue({}, 1, 10)};
  const ModelMember older{.log = First(newer.log, 4)};
  mvcc::HistorySummary whole = BackupOf(newer.log, true);
  mvcc::HistorySummary part = BackupOf(older.log);
  EXPECT_EQ(Compare(whole, part), Relation::kUnknown);
  AddLog(newer, whole);
  AddLog(older, part);
  EXPECT_EQ(Compare(whole, part), Relation::kAhead);
}

TEST(Compare, AccountsForARevisionBump) {
  const Writes all = Continue({}, 1, 10);
  mvcc::HistorySummary raised = SummaryOf(First(all, 4), 0xB, false);
  raised.revision = 1003;
  raised.bump = {.from = 5, .to = 1000};
  EXPECT_EQ(Compare(raised, BackupOf(all)), Relation::kDiverged);
  EXPECT_EQ(mvcc::CountMissing(raised, BackupOf(all)).count, 6);
  EXPECT_EQ(mvcc::CountMissing(BackupOf(First(all, 2)), raised).count, 5);
}

TEST(Compare, FindsWhereTwoLongHistoriesDivergeInFewRounds) {
  constexpr std::int64_t kBranch = 123'457;
  std::vector<mvcc::HistorySummary> copies = {{.revision = 1'000'000}, {.revision = 700'000}};
  mvcc::SamplePoints done;
  int rounds = 0;
  for (auto next = mvcc::FindSamplePoints(copies, done); !next.empty();
       next = mvcc::FindSamplePoints(copies, done)) {
    ++rounds;
    for (const std::int64_t revision : next.revisions) {
      copies[0].samples.Add({{{{revision, 0}, 0}}, {}});
      if (revision <= 700'000)
        copies[1].samples.Add({{{{revision, 0}, revision > kBranch ? 1U : 0U}}, {}});
    }
  }
  EXPECT_EQ(mvcc::CountMissing(copies[0], copies[1]).count, 700'000 - kBranch);
  EXPECT_LE(rounds, 25);
}

TEST(EtcdEnd, IsTheLastFatalLineSinceTheLastStart) {
  using machine::FindEtcdEnd;
  const std::string fatal =
      R"({"level":"fatal","msg":"discovery failed","error":"no space","stacktrace":"x"})";
  EXPECT_EQ(FindEtcdEnd({fatal}).value_or(machine::EtcdEnd()).message,
            "discovery failed: no space");
  EXPECT_FALSE(FindEtcdEnd({fatal, "  Starting etcd.service - etcd..."}));
  EXPECT_FALSE(FindEtcdEnd({"etcdmain: closed"}));
  const auto end = FindEtcdEnd({"panic: tocommit(34) is out of range [lastIndex(13)]."});
  EXPECT_EQ(end.value_or(machine::EtcdEnd()).cause, machine::EndCause::kRolledBack);
}

}  // namespace
}  // namespace warden::recover
