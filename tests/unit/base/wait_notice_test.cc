#include "exporter/base/wait_notice.h"

#include <gtest/gtest.h>

#include <future>

namespace warden {
namespace {

TEST(WaitNotice, ReportsWhileTheCallerIsBlocked) {
  std::promise<void> reported;
  const std::future<void> report = reported.get_future();
  const WaitNotice notice([&] { reported.set_value(); }, Milliseconds(1));
  EXPECT_EQ(report.wait_for(Seconds(60)), std::future_status::ready);
}

TEST(WaitNotice, NeitherReportsNorProlongsAShortWait) {
  const WaitNotice notice([] { ADD_FAILURE(); }, Seconds(3600));
}

}  // namespace
}  // namespace warden
