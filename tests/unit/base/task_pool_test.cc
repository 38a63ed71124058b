#include "exporter/base/task_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <string>

namespace warden {
namespace {

TEST(TaskPool, RunsTasksConcurrently) {
  std::latch all(4);
  TaskPool pool(3);
  for (int i = 0; i < 3; ++i) {
    pool.RunAfter({}, [&](const std::stop_token&) { all.arrive_and_wait(); });
  }
  all.arrive_and_wait();
  EXPECT_TRUE(all.try_wait());
}

TEST(TaskPool, RunsADueTaskBeforeAnOlderTaskThatIsNotDue) {
  std::string order;
  std::latch done(1);
  {
    TaskPool pool(1);
    pool.RunAfter(std::chrono::hours(1), [&](const std::stop_token&) { order += "late"; });
    pool.RunAfter(Milliseconds(1), [&](const std::stop_token&) {
      order += "soon";
      done.count_down();
    });
    done.wait();
  }
  EXPECT_EQ(order, "soon");
}

TEST(TaskPool, DestructorCancelsRunningTasks) {
  std::atomic<bool> was_cancelled = false;
  std::latch begun(1);
  {
    TaskPool pool(2);
    pool.RunAfter({}, [&](const std::stop_token& stop) {
      begun.count_down();
      Pause(Seconds(600), stop);
      was_cancelled = stop.stop_requested();
    });
    begun.wait();
  }
  EXPECT_TRUE(was_cancelled);
}

}  // namespace
}  // namespace warden
