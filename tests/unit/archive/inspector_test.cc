// Tests that recovery windows are based only on files that were actually read.
#include "exporter/archive/inspector.h"

#include "tests/unit/archive/recorded.h"

namespace warden::archive {
namespace {

class InspectorTest : public ArchiveTest {
 protected:
  InspectorTest() {
    history_.Play(10);
    base_ = AddBackup(history_, clock_.Now());
    history_.Play(40);
    Record(history_, *base_.revision - 1, 1);
    middle_ = store_.List()->segments.at(3);
  }

  Kept Inspect(Seconds time = Seconds(1)) {
    const ArchiveReader reader = OpenReader();
    return Summarize(reader.listing(),
                     inspector_.Inspect(reader, Backups(), {}, {.at = clock_.Steady() + time}));
  }

  void ExpectHoleInTheMiddle() {
    const Kept kept = Inspect();
    ASSERT_EQ(kept.lost.size(), 1U);
    EXPECT_EQ(kept.lost.front().first, middle_.first);
    EXPECT_EQ(kept.lost.front().last, middle_.last);
    ASSERT_EQ(kept.spans.size(), 1U);
    EXPECT_LT(Find({.time = kept.spans.front().to})->revision, middle_.first);
    EXPECT_EQ(Find({.revision = history_.last()}).status().code(), Code::kDataLoss);
    EXPECT_EQ(Find({})->revision, middle_.first - 1);
    EXPECT_TRUE(HasRisk(Find({})->remarks, "archive"));
  }

  testing::History history_{2};
  backup::Manifest base_;
  SegmentFile middle_;
  Inspector inspector_{files_, clock_, catalogue_};
};

TEST_F(InspectorTest, OffersNothingBeforeTheSegmentsAreRead) {
  const Kept unread = Inspect(Seconds(0));
  EXPECT_GT(unread.unchecked, 0U);
  EXPECT_TRUE(unread.holes.empty());
  EXPECT_TRUE(unread.spans.empty());
  EXPECT_EQ(Inspect().spans.at(0).to, clock_.Now());
}

TEST_F(InspectorTest, FindsAMissingSegment) {
  EXPECT_TRUE(Inspect().holes.empty());
  ASSERT_TRUE(store_.Remove(middle_).ok());
  ExpectHoleInTheMiddle();
}

TEST_F(InspectorTest, FindsLaterDamageAtTheNextReading) {
  EXPECT_TRUE(Inspect().holes.empty());
  Damage(store_.directory() / middle_.name);
  clock_.Advance(std::chrono::hours(7));
  ExpectHoleInTheMiddle();
}

TEST_F(InspectorTest, OffersNoWindowFromADamagedBase) {
  Damage(catalogue_ / base_.file);
  const Kept kept = Inspect();
  EXPECT_TRUE(kept.spans.empty());
  EXPECT_TRUE(Mentions(kept.holes.at(0), base_.id));
}

TEST_F(InspectorTest, ALostRecordOfAChainIsAHole) {
  const Files::Path record = store_.directory() / backup::ManifestName(middle_.chain);
  for (const bool is_missing : {false, true}) {
    ASSERT_TRUE((is_missing ? files_.Remove(record) : WriteAtomically(files_, record, "")).ok());
    EXPECT_EQ(Inspect().lost.at(0).last, history_.last());
    EXPECT_EQ(Inspect().quarantined, 0U);
    EXPECT_TRUE(Find({})->ends_at_hole);
    EXPECT_TRUE(HasRisk(Find({})->remarks, "archive"));
  }
}

TEST_F(InspectorTest, AnEmptyOpenSegmentIsNotDamaged) {
  ASSERT_TRUE(files_.Create(store_.OpenPath(middle_.chain, history_.last() + 1)).ok());
  EXPECT_TRUE(Inspect().holes.empty());
  EXPECT_EQ(Find({})->revision, history_.last());
}

TEST_F(InspectorTest, AQuarantineKeepsTheVerifiedPartRestorable) {
  Chain chain = *store_.Load(middle_.chain);
  chain.quarantined = "a backup has other data";
  chain.proven = middle_.last;
  ASSERT_TRUE(store_.Save(chain).ok());
  EXPECT_EQ(Inspect().quarantined, 1U);
  EXPECT_EQ(Find({})->revision, middle_.last);
  EXPECT_TRUE(
      Mentions(Find({.revision = middle_.last + 1}).status().message(), "a backup has other data"));
}

TEST(ScrubState, ReadsAYearOfFilesWithinItsBudgetAndFourWeeks) {
  for (const std::uint64_t file_mib : {8, 512}) {
    ScrubState scrub;
    for (int day = 0; day < 365; ++day)
      scrub.files[std::to_string(day)].size_bytes = file_mib << 20;
    std::set<std::string> read;
    for (int hour = 0; hour < 28 * 24; ++hour) {
      const auto due =
          scrub.TakeDue(std::chrono::hours(1), WallTime() + std::chrono::hours(9 + hour));
      ASSERT_LE(due.size() * file_mib, std::max<std::uint64_t>(64, file_mib));
      read.insert(due.begin(), due.end());
    }
    EXPECT_EQ(read.size(), scrub.files.size());
  }
}

}  // namespace
}  // namespace warden::archive
