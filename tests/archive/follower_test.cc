// Tests the follower at the end of a watch. archive_faults_test.py has faults of real members.
#include "exporter/archive/follower.h"

#include "tests/archive/recorded.h"
#include "tests/support/recording_logger.h"

namespace warden::archive {
namespace {

// Sends the history, and then ends or hangs.
class ScriptedWatcher final : public etcd::Watcher {
 public:
  ScriptedWatcher(testing::FakeClock& clock, StandingBoard& board) : clock_(clock), board_(board) {}

  etcd::RpcError Watch(const config::Endpoint& member, const etcd::WatchOptions& options,
                       const etcd::WatchVisitor& visitor,
                       const std::stop_token& /*stop*/) override {
    url = member.url;
    in_fragments = options.in_fragments;
    Status status = visitor.take(FirstMessage(history.last()));
    if (status.ok() && !hangs) {
      status = visitor.take(MessageWith(history, options.from, history.last()));
    }
    while (status.ok() && hangs) {
      clock_.Advance(Seconds(1));
      board_.AddPulse(kClusterId, {history.last(), clock_.Now(), clock_.Steady()});
      status = visitor.look();
    }
    if (status.ok()) return {.code = end, .message = "the watch has ended"};
    return {.reason = etcd::Reason::kCanceled, .code = status.code(), .message = status.message()};
  }
  Result<std::int64_t> Newest(std::uint64_t /*cluster_id*/, const Deadline& /*until*/) override {
    return history.last();
  }
  Result<std::uint64_t> AuthRevision(const Deadline& /*until*/) override { return 1U; }
  Result<std::int64_t> LeaseLife(std::int64_t /*lease*/, const Deadline& /*until*/) override {
    return 0;
  }

  testing::History history{1};
  bool hangs = false;
  Code end = Code::kUnavailable;
  std::string url;  // of the last watch
  bool in_fragments = false;

 private:
  testing::FakeClock& clock_;
  StandingBoard& board_;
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
    EXPECT_FALSE(follower_.Follow({}).ok());
  }
  std::vector<Chain> Chains() const { return store_.List()->chains; }
  void ExpectAllInCompleteSegments() const {
    const SegmentFile last = store_.List()->segments.back();
    EXPECT_FALSE(last.is_open);
    EXPECT_EQ(last.last, watcher_.history.last());
  }

  StandingBoard board_;
  ScriptedWatcher watcher_{clock_, board_};
  testing::RecordingLogger log_;
  std::string broken_;
  Follower follower_{{.cluster = "prod",
                      .find_members = [this](const Deadline&) { return ListMembers(); },
                      .watcher = watcher_,
                      .files = files_,
                      .clock = clock_,
                      .log = log_,
                      .board = board_},
                     store_,
                     {}};
};

TEST_F(FollowerTest, CompletesItsSegmentWhenTheWatchEnds) {
  Play(5);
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

TEST_F(FollowerTest, WatchesOnlyMembersThatWork) {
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

TEST_F(FollowerTest, AbandonsTheHistoryOfAClusterThatWentBack) {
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
  EXPECT_TRUE(Chains().front().is_abandoned);
}

}  // namespace
}  // namespace warden::archive
