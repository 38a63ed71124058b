#include "exporter/base/background.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <latch>
#include <vector>

#include "exporter/base/permits.h"
#include "tests/unit/support/wait.h"

namespace warden {
namespace {

// Longer than any test may last: who rests for so long was not woken.
constexpr std::chrono::hours kLong{1};

class BackgroundTest : public ::testing::Test {
 protected:
  // Counts the rounds between two rests.
  void Start(const std::stop_token& stop = {}) {
    const auto round = [this](const std::stop_token& /*own*/) {
      ++rounds_;
      return rest_;
    };
    thread_.Start(stop, {.round = round, .finish = [this] { ended_ = true; }});
  }
  void AwaitRounds(int count) const {
    testing::WaitWhile([&] { return rounds_ < count; });
  }

  Nanoseconds rest_ = kLong;
  std::atomic<int> rounds_ = 0;
  std::atomic<bool> ended_ = false;
  Background thread_;
};

TEST_F(BackgroundTest, WorksAgainAfterItsRest) {
  rest_ = Milliseconds(1);
  Start();
  AwaitRounds(3);
}

TEST_F(BackgroundTest, WakesWhenThereIsNews) {
  Start();
  AwaitRounds(1);
  thread_.Wake();
  AwaitRounds(2);
}

TEST_F(BackgroundTest, RemembersNewsThatComesDuringItsWork) {
  const auto round = [this](const std::stop_token& /*own*/) {
    if (++rounds_ == 1) thread_.Wake();
    return rest_;
  };
  thread_.Start({}, {.round = round});
  AwaitRounds(2);
}

TEST_F(BackgroundTest, HungRoundsDelayNoOtherWorkAndLeaveNoThreads) {
  const auto count_threads = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
  };
  const auto before = count_threads();
  std::latch hung(1);
  std::vector<Background> others(100);
  const auto hang = [&](const std::stop_token& /*own*/) {
    ++rounds_;
    hung.wait();
    return rest_;
  };
  for (Background& each : others) each.Start({}, {.round = hang});
  Start();
  AwaitRounds(101);
  hung.count_down();
  testing::WaitWhile([&] { return count_threads() > before + 10; });
}

TEST_F(BackgroundTest, EndsAtOnceWithTheProcess) {
  std::stop_source stop;
  Start(stop.get_token());
  AwaitRounds(1);
  stop.request_stop();
  testing::WaitWhile([&] { return !ended_; });
}

TEST_F(BackgroundTest, StopWaitsForTheEndAndIsHarmlessAgain) {
  thread_.Stop();
  Start();
  thread_.Stop();
  EXPECT_TRUE(ended_);
  thread_.Stop();
}

TEST(Permits, AreLimitedAndComeBack) {
  Permits permits;
  const Permits::Permit first = permits.TryTake(2);
  Permits::Permit second = permits.TryTake(2);
  EXPECT_TRUE(first && second);
  EXPECT_FALSE(permits.TryTake(2));
  second.reset();
  EXPECT_TRUE(permits.TryTake(2));
}

}  // namespace
}  // namespace warden
