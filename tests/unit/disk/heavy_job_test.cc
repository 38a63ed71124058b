#include "exporter/disk/heavy_job.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "exporter/base/process.h"
#include "tests/unit/support/memory_files.h"

namespace warden::disk {
namespace {

SteadyTime AtSecond(int second) {
  return SteadyTime(Seconds(second));
}

TEST(TurnQueue, RunsOneJobPerDiskAndTheMostUrgentFirst) {
  TurnQueue queue;
  const SteadyTime now = AtSecond(0);
  auto running = queue.Join(1, Urgency::kBackground, now);
  ASSERT_TRUE(queue.TryStart(running, now));
  const auto pack = queue.Join(1, Urgency::kBackground, now);
  const auto drill = queue.Join(1, Urgency::kBackground, now);
  const auto scheduled = queue.Join(1, Urgency::kScheduled, now);
  const auto alert = queue.Join(1, Urgency::kUrgent, now);
  EXPECT_TRUE(queue.TryStart(queue.Join(2, Urgency::kBackground, now), now));
  for (std::vector waiting = {drill, pack, scheduled, alert}; !waiting.empty();) {
    EXPECT_FALSE(queue.TryStart(waiting.back(), now));
    queue.Leave(running);
    running = waiting.back();
    for (const auto ticket : waiting) EXPECT_EQ(queue.TryStart(ticket, now), ticket == running);
    waiting.pop_back();
  }
}

TEST(TurnQueue, JobsOvertakeAHungJobOneAtATime) {
  TurnQueue queue;
  ASSERT_TRUE(queue.TryStart(queue.Join(1, Urgency::kUrgent, AtSecond(0)), AtSecond(0)));
  const auto first = queue.Join(1, Urgency::kScheduled, AtSecond(0));
  const auto second = queue.Join(1, Urgency::kScheduled, AtSecond(0));
  EXPECT_FALSE(queue.TryStart(first, AtSecond(59)));
  EXPECT_TRUE(queue.TryStart(first, AtSecond(60)));
  EXPECT_FALSE(queue.TryStart(second, AtSecond(62)));
  queue.MakeUrgent(second);
  EXPECT_TRUE(queue.TryStart(second, AtSecond(62)));
}

TEST(TurnQueue, EndlessUrgentBackupsDoNotStarveBackgroundWork) {
  TurnQueue queue;
  const auto pack = queue.Join(1, Urgency::kBackground, AtSecond(0));
  for (int second = 0; second <= 600; second += 2) {
    const SteadyTime now = AtSecond(second);
    ASSERT_TRUE(queue.TryStart(queue.Join(1, Urgency::kUrgent, now), now));
    ASSERT_EQ(queue.TryStart(pack, now), second == 600);
  }
}

TEST(Turn, WaitsUntilReleaseStopOrDeadline) {
  testing::MemoryFiles files;
  const std::stop_source stop;
  const Deadline never{SteadyTime::max(), stop.get_token()};
  HeavyJob job{.directory = "/", .bytes = kHeavyBytes};
  auto first = std::make_unique<Turn>(files, job, never);
  EXPECT_FALSE(first->has_waited());
  EXPECT_FALSE(Turn(files, {.directory = "/", .bytes = 1}, never).has_waited());
  EXPECT_FALSE(Turn(files, job, {SystemClock().Steady(), {}}).has_waited());
  job.is_awaited = [&] {
    first.reset();
    return false;
  };
  const Turn second(files, job, never);
  EXPECT_TRUE(second.has_waited());
  job.is_awaited = [&] { return !stop.request_stop(); };
  EXPECT_TRUE(Turn(files, job, never).has_waited());
}

TEST(RunBulk, LowersThePriorityOfChildrenButNotOfTheCaller) {
  const int nice = ::getpriority(PRIO_PROCESS, 0);
  const long io = ::syscall(SYS_ioprio_get, 1, 0);
  std::string printed;
  Command command;
  command.argv = {"sh", "-c", "nice; ionice"};
  command.sink = [&](std::span<const std::byte> bytes) {
    printed.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    return Status();
  };
  const auto run = [&] { return RunProgram(command, {SteadyTime::max(), {}}); };
  {
    const LowIoPriority for_a_while;
    ASSERT_TRUE(RunBulk(kHeavyBytes, [&] { return RunBulk(kHeavyBytes, run); }).ok());
  }
  EXPECT_EQ(printed, std::to_string(std::min(nice + 5, 19)) + "\nbest-effort: prio 7\n");
  EXPECT_EQ(::getpriority(PRIO_PROCESS, 0), nice);
  EXPECT_EQ(::syscall(SYS_ioprio_get, 1, 0) >> 13, io >> 13);
}

}  // namespace
}  // namespace warden::disk
