#include "exporter/archive/recorder.h"

#include "exporter/archive/index.h"
#include "tests/unit/archive/recorded.h"

namespace warden::archive {
namespace {

using testing::History;

// Every revision that the archive has, by the reader of all segments.
std::vector<std::int64_t> RevisionsIn(const ArchiveStore& store) {
  std::vector<std::int64_t> revisions;
  const auto listing = store.List();
  EXPECT_TRUE(listing.ok());
  for (const SegmentFile& file : listing->segments) {
    const auto segment = store.Read(file);
    EXPECT_TRUE(segment.ok()) << segment.status().message();
    if (!segment.ok()) continue;
    segment->ForEach([&](const ArchivedRevision& revision) {
      revisions.push_back(revision.revision);
      return true;
    });
  }
  return revisions;
}

std::vector<std::int64_t> Numbers(std::int64_t first, std::int64_t last) {
  std::vector<std::int64_t> range;
  for (; first <= last; ++first) range.push_back(first);
  return range;
}

class RecorderTest : public ArchiveTest {
 protected:
  void SetUp() override { history_.Play(60); }

  History history_{1};
  Recorder recorder_{store_, clock_, {.segment_time = Seconds(10)}};
};

TEST_F(RecorderTest, RecordsWhenAMessageArrivedAndNotWhenItWasDelivered) {
  ASSERT_TRUE(recorder_.Accept(FirstMessage(10)).ok());
  etcd::WatchMessage message = MessageWith(history_, 11, 11);
  message.arrived = clock_.Steady();
  const WallTime arrived = clock_.Now();
  clock_.Advance(Seconds(3));
  ASSERT_TRUE(recorder_.Accept(message).ok());
  ASSERT_TRUE(recorder_.Finish().ok());
  EXPECT_EQ(TimesOf(*store_.Read(store_.List()->segments.at(0))).last, arrived);
}

TEST_F(RecorderTest, LosesNothingThatWasSyncedWhenThePowerFails) {
  for (std::uint32_t seed = 0; seed < 40; ++seed) {
    testing::MemoryFiles files;
    const ArchiveStore store(files, backup::kDirectory);
    std::mt19937 random(seed);
    std::int64_t next = 6;
    Recorder recorder(store, clock_, {.segment_time = Seconds(4)});
    while (next <= history_.last()) {
      ASSERT_TRUE(recorder.Resume().ok());
      const std::int64_t from = recorder.has_chain() ? *recorder.WatchFrom(next) : next;
      // What was not recorded comes again.
      next = from;
      ASSERT_TRUE(recorder.Accept(FirstMessage(next - 1)).ok());
      std::int64_t synced = recorder.recorded().revision;
      for (std::uint32_t steps = random() % 20; steps > 0 && next <= history_.last(); --steps) {
        const Status taken = recorder.Accept(MessageWith(history_, next, next));
        ASSERT_TRUE(taken.ok()) << taken.message();
        ++next;
        clock_.Advance(Milliseconds(random() % 400));
        ASSERT_TRUE(recorder.Look().ok());
        synced = recorder.recorded().revision;
      }
      files.CutPower([&](std::size_t) { return random() % 2 == 0; });
      Recorder after(store, clock_, {});
      ASSERT_TRUE(after.Resume().ok());
      EXPECT_TRUE(!after.has_chain() || after.recorded().revision >= synced);
    }
    const std::vector<std::int64_t> found = RevisionsIn(store);
    EXPECT_TRUE(found.empty() || found == Numbers(found.front(), found.back()));
  }
}

TEST_F(RecorderTest, WritesASteadyStreamImmediatelyAndSyncsItEveryFiveSeconds) {
  history_.Play(700);
  ASSERT_TRUE(recorder_.Accept(FirstMessage(1)).ok());
  std::set<std::int64_t> syncs;
  std::set<WallTime> saves;
  for (std::int64_t revision = 2; revision <= 600; ++revision) {
    ASSERT_TRUE(recorder_.Accept(MessageWith(history_, revision, revision)).ok());
    recorder_.NotePulse({revision, clock_.Now(), clock_.Steady()});
    ASSERT_TRUE(recorder_.Look().ok());
    // What a killed daemon would leave behind.
    ASSERT_EQ(store_.Read(store_.List()->segments.back())->last(), revision);
    ASSERT_LE(revision - recorder_.recorded().revision, 50);
    ASSERT_LE(clock_.Now() - recorder_.recorded().covered, Seconds(6));
    if (revision > 300) {
      syncs.insert(recorder_.recorded().revision);
      saves.insert(recorder_.recorded().covered);
    }
    clock_.Advance(Milliseconds(100));
  }
  EXPECT_LE(syncs.size(), 7U);
  EXPECT_LE(saves.size(), 7U);

  clock_.Advance(Seconds(10));
  ASSERT_TRUE(recorder_.Look().ok());
  ASSERT_TRUE(recorder_.Accept(MessageWith(history_, 601, 601)).ok());
  EXPECT_EQ(recorder_.NextLook(), clock_.Steady() + Milliseconds(250));
}

TEST_F(RecorderTest, JoinsTheFragmentsOfARevision) {
  ASSERT_TRUE(recorder_.Accept(FirstMessage(1)).ok());
  etcd::WatchMessage all = MessageWith(history_, 2, history_.last());
  for (std::size_t i = 0; i < all.events.size(); ++i) {
    etcd::WatchMessage part = all;
    part.events = {all.events[i]};
    part.ends_a_revision = i + 1 == all.events.size();
    ASSERT_TRUE(recorder_.Accept(part).ok());
  }
  ASSERT_TRUE(recorder_.Sync().ok());
  EXPECT_EQ(RevisionsIn(store_), Numbers(2, history_.last()));
}

TEST_F(RecorderTest, TellsAnotherHistoryFromTheSame) {
  ASSERT_TRUE(recorder_.Accept(FirstMessage(1)).ok());
  ASSERT_TRUE(recorder_.Accept(MessageWith(history_, 2, 30)).ok());
  ASSERT_TRUE(recorder_.Sync().ok());
  EXPECT_EQ(*recorder_.WatchFrom(60), 30);
  History other(2);
  other.Play(60);
  ASSERT_TRUE(recorder_.Accept(FirstMessage(60)).ok());
  EXPECT_EQ(recorder_.Accept(MessageWith(other, 30, 30)).code(), Code::kAborted);
  ASSERT_TRUE(recorder_.Resume().ok());
  ASSERT_TRUE(recorder_.Accept(FirstMessage(60)).ok());
  EXPECT_TRUE(recorder_.Accept(MessageWith(history_, 30, 31)).ok());
  EXPECT_EQ(recorder_.Accept(MessageWith(history_, 33, 33)).code(), Code::kDataLoss);
}

TEST_F(RecorderTest, AcceptsThatOldVersionsLeaveOutDeletions) {
  const auto event = [](std::int64_t revision, bool is_delete, const std::string& record) {
    return etcd::KeyEvent{.revision = revision, .is_delete = is_delete, .record = record};
  };
  const auto message = [](std::vector<etcd::KeyEvent> events) {
    return etcd::WatchMessage{
        .cluster_id = kClusterId, .ends_a_revision = true, .events = std::move(events)};
  };
  ASSERT_TRUE(recorder_.Accept(FirstMessage(9)).ok());
  ASSERT_TRUE(recorder_.Accept(message({event(10, false, "a"), event(10, true, "b")})).ok());
  ASSERT_TRUE(recorder_.Accept(FirstMessage(10)).ok());
  ASSERT_TRUE(recorder_.Accept(message({event(10, false, "a")})).ok());
  ASSERT_TRUE(recorder_.Accept(message({event(11, true, "c")})).ok());
  ASSERT_TRUE(recorder_.Accept(FirstMessage(12)).ok());
  // Revision 11 had only deletions, so it does not come again at all.
  ASSERT_TRUE(recorder_.Accept(message({event(12, false, "d")})).ok());
  ASSERT_TRUE(recorder_.Sync().ok());
  EXPECT_EQ(RevisionsIn(store_), Numbers(10, 12));
}

TEST_F(RecorderTest, BeginsAnotherChainAfterTheEndOfOne) {
  ASSERT_TRUE(recorder_.Accept(FirstMessage(1)).ok());
  ASSERT_TRUE(recorder_.Accept(MessageWith(history_, 2, 30)).ok());
  ASSERT_TRUE(recorder_.End("the cluster was restored").ok());
  EXPECT_EQ(*recorder_.WatchFrom(0), 0);
  ASSERT_TRUE(recorder_.Resume().ok());
  EXPECT_FALSE(recorder_.has_chain());
  clock_.Advance(Seconds(1));
  ASSERT_TRUE(recorder_.Accept(FirstMessage(40)).ok());
  const auto listing = store_.List();
  ASSERT_TRUE(listing.ok());
  ASSERT_EQ(listing->chains.size(), 2U);
  EXPECT_EQ(listing->chains.front().ended, "the cluster was restored");
  EXPECT_TRUE(listing->chains.back().is_open());
}

}  // namespace
}  // namespace warden::archive
