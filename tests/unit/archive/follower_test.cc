// Tests the follower at the end of a watch. archive_faults_test.py covers real member failures.
#include "exporter/archive/follower.h"

#include <map>

#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/recording_logger.h"

namespace warden::archive {
namespace {

// Sends the history, and then ends or hangs.
class ScriptedWatcher final : public etcd::Watcher {
 public:
  ScriptedWatcher(testing::FakeClock& clock, StandingBoard& status)
      : clock_(clock), status_(status) {}

  class Stream final : public etcd::WatchStream {
   public:
    Stream(ScriptedWatcher& script, std::int64_t from) : script_(script), from_(from) {}

    std::optional<etcd::RpcError> Deliver(const Visitor& visitor,
                                          const std::stop_token& /*stop*/) override {
      const testing::History& all =
          script_.url == script_.corrupt_url ? script_.corrupt : script_.history;
      Status status =
          std::exchange(has_begun_, true) ? Status() : visitor(FirstMessage(all.last()));
      if (status.ok() && script_.hangs) {
        testing::FakeClock& clock = script_.clock_;
        clock.Advance(Seconds(1));
        script_.status_.AddPulse(kClusterId, {all.last(), clock.Now(), clock.Steady()});
        return std::nullopt;
      }
      if (status.ok()) status = visitor(MessageWith(all, from_, all.last()));
      from_ = all.last() + 1;
      if (status.ok() && script_.stays_open) return std::nullopt;
      if (status.ok()) return etcd::RpcError{.code = script_.end, .message = "the watch has ended"};
      return etcd::RpcError{
          .reason = etcd::Reason::kCanceled, .code = status.code(), .message = status.message()};
    }

   private:
    ScriptedWatcher& script_;
    std::int64_t from_;
    bool has_begun_ = false;
  };

  std::unique_ptr<etcd::WatchStream> Watch(const config::Endpoint& member,
                                           etcd::WatchOptions options) override {
    url = member.url;
    in_fragments = options.in_fragments;
    return std::make_unique<Stream>(*this, options.from);
  }
  Result<std::int64_t> Newest(std::uint64_t /*cluster_id*/, const Deadline& /*until*/) override {
    return history.last();
  }
  Result<std::uint64_t> AuthRevision(const Deadline& /*until*/) override { return 1U; }
  Result<std::int64_t> LeaseLife(std::int64_t /*lease*/, const Deadline& /*until*/) override {
    return 0;
  }

  testing::History history{1};
  testing::History corrupt{2};  // what the member at `corrupt_url` sends
  std::string corrupt_url;
  bool hangs = false;
  bool stays_open = false;
  Code end = Code::kUnavailable;
  std::string url;  // of the last watch
  bool in_fragments = false;

 private:
  testing::FakeClock& clock_;
  StandingBoard& status_;
};

class FollowerTest : public ArchiveTest {
 protected:
  FollowerTest() { Play(10); }

  std::vector<snapshot::Source> ListMembers() const {
    std::vector<snapshot::Source> members;
    for (const std::string url : {"first", "second"}) {
      snapshot::Source& member = members.emplace_back();
      member.endpoint.url = url;
      member.status.cluster_id = kClusterId;
      member.status.revision = watcher_.history.last();
      member.status.raft_index = 1'000;
      member.works = url != broken_;
    }
    return members;
  }
  // The cluster writes, and one watch runs.
  void Play(int transactions) {
    watcher_.history.Play(transactions);
    clock_.Advance(Seconds(1));
    std::optional<Status> end;
    while (!end) end = follower_.Follow({});
    EXPECT_FALSE(end->ok());
  }
  std::vector<Chain> Chains() const { return store_.List()->chains; }
  void ExpectAllInCompleteSegments() const {
    const SegmentFile last = store_.List()->segments.back();
    EXPECT_FALSE(last.is_open);
    EXPECT_EQ(last.last, watcher_.history.last());
  }

  StandingBoard status_;
  ScriptedWatcher watcher_{clock_, status_};
  testing::RecordingLogger log_;
  std::string broken_;
  ArchiveStore daemon_store_{files_, backup::kDirectory, config::DiskConfig()};
  Follower follower_{{.env = {.files = files_, .clock = clock_, .log = log_},
                      .cluster = "prod",
                      .find_members = [this](const Deadline&) { return ListMembers(); },
                      .watcher = watcher_,
                      .board = status_},
                     daemon_store_,
                     {}};
};

TEST_F(FollowerTest, CompletesItsSegmentWhenTheWatchEnds) {
  Play(5);
  ExpectAllInCompleteSegments();
}

TEST_F(FollowerTest, PausesToLeaveDiskSpaceForEtcd) {
  const std::int64_t before = watcher_.history.last();
  files_.SetFreeBytes(300'000'000);
  Play(5);
  EXPECT_EQ(status_.Get().recorded.received, before);
  files_.SetFreeBytes(400'000'000);
  Play(5);
  ExpectAllInCompleteSegments();
}

TEST_F(FollowerTest, BatchesMessagesWithoutDelayingTheirSync) {
  watcher_.stays_open = true;
  std::map<std::int64_t, SteadyTime> unsynced;
  SteadyTime next_round = clock_.Steady();
  int rounds = 0;
  for (int tick = 0; tick < 600; ++tick) {
    // As in a real watch, only the first waiting message wakes the follower.
    const std::int64_t before = watcher_.history.last();
    watcher_.history.Play(1);
    const std::int64_t newest = watcher_.history.last();
    const bool is_woken = newest > before && status_.Get().recorded.received == before;
    unsynced.emplace(newest, clock_.Steady());
    if (is_woken || clock_.Steady() >= next_round) {
      next_round = clock_.Steady() + follower_.Run({});
      ++rounds;
    }
    unsynced.erase(unsynced.begin(), unsynced.upper_bound(status_.Get().recorded.revision));
    if (!unsynced.empty()) {
      ASSERT_LT(clock_.Steady() - unsynced.begin()->second, RecorderOptions().sync_time);
    }
    clock_.Advance(Milliseconds(2));
  }
  EXPECT_LT(rounds, 150);
  follower_.Finish();
  ExpectAllInCompleteSegments();
}

TEST_F(FollowerTest, LeavesAHungMemberAndContinuesTheChain) {
  watcher_.hangs = true;
  Play(5);
  const std::string hung = watcher_.url;
  watcher_.hangs = false;
  Play(5);
  EXPECT_NE(watcher_.url, hung);
  ExpectAllInCompleteSegments();
  EXPECT_EQ(Chains().size(), 1U);
}

TEST_F(FollowerTest, WatchesOnlyHealthyMembers) {
  broken_ = "first";
  for (int i = 0; i < 3; ++i) {
    Play(0);
    EXPECT_EQ(watcher_.url, "second");
  }
}

TEST_F(FollowerTest, AsksForFragmentsOnlyAfterAMessageWasTooLarge) {
  watcher_.end = Code::kResourceExhausted;
  Play(1);
  EXPECT_FALSE(watcher_.in_fragments);
  Play(1);
  EXPECT_TRUE(watcher_.in_fragments);
}

TEST_F(FollowerTest, ACompactionEndsTheChainButNotTheHistory) {
  watcher_.end = Code::kOutOfRange;
  Play(1);
  EXPECT_FALSE(Chains().front().is_open());
  EXPECT_FALSE(Chains().front().is_abandoned);
}

TEST_F(FollowerTest, AbandonsTheHistoryOfAClusterThatWasRolledBack) {
  watcher_.history = testing::History(1);
  Play(5);
  ASSERT_EQ(Chains().size(), 2U);
  EXPECT_TRUE(Chains().front().is_abandoned);
}

TEST_F(FollowerTest, AbandonsTheHistoryIfARestoreHasRaisedTheRevision) {
  watcher_.history.Raise(1'000'000, true);
  Play(1);
  EXPECT_TRUE(Chains().front().is_abandoned);
}

TEST_F(FollowerTest, NeverReplaysTheRevisionThatIsOlderThanItsChain) {
  testing::History before(1);
  before.Play(9);
  AddBackup(before, clock_.Now());
  Play(5);
  EXPECT_EQ(Find({})->revision, before.last());
  EXPECT_TRUE(HasRisk(Find({})->remarks, "archive"));
  before.Play(1);
  AddBackup(before, clock_.Now());
  EXPECT_EQ(Find({})->revision, watcher_.history.last());
}

TEST_F(FollowerTest, AbandonsTheHistoryIfTheSameRevisionHasOtherContent) {
  watcher_.history = testing::History(2);
  Play(20);
  Play(0);  // the second member
  EXPECT_TRUE(Chains().front().is_abandoned);
}

TEST_F(FollowerTest, OneCorruptMemberDoesNotEndTheHistory) {
  watcher_.corrupt.Play(20);
  watcher_.corrupt_url = "first";
  Play(5);
  ASSERT_EQ(watcher_.url, "first");
  Play(0);
  ExpectAllInCompleteSegments();
  ASSERT_EQ(Chains().size(), 1U);
  EXPECT_TRUE(Chains().front().is_open());
}

TEST_F(FollowerTest, AnIdleMemberOutvotesAnInconsistentOne) {
  watcher_.corrupt.Play(20);
  watcher_.corrupt_url = "first";
  Play(0);
  watcher_.end = Code::kOutOfRange;
  Play(0);
  EXPECT_FALSE(Chains().front().is_open());
  EXPECT_FALSE(Chains().front().is_abandoned);
}

TEST_F(FollowerTest, TrustsTheOnlyHealthyMember) {
  broken_ = "first";
  watcher_.history = testing::History(2);
  Play(20);
  EXPECT_TRUE(Chains().front().is_abandoned);
}

}  // namespace
}  // namespace warden::archive
