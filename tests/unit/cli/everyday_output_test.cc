// What a terminal says about the schedule, failed jobs, pending uploads and restored keys.
#include <gtest/gtest.h>

#include <sstream>

#include "exporter/base/text.h"
#include "exporter/cli/backup/activity.h"
#include "exporter/cli/keys/report.h"
#include "tests/unit/cli/commands.h"
#include "tests/unit/support/has_parts.h"

namespace warden::cli {
namespace {

class BackupListScreen : public CommandTest {
 protected:
  std::string List() const { return Run({"backup", "list", "-w", "summary"}).out; }
};

TEST_F(BackupListScreen, ShowsAnUploadAsPendingUntilItIsDone) {
  Store(1);
  EXPECT_TRUE(testing::HasParts(List(), {"pending"}));
  ASSERT_EQ(Run({"backup", "copy"}).exit_code, kSuccess);
  EXPECT_EQ(List().find("pending"), std::string::npos);
  Store(2);
  Configure(false);
  EXPECT_EQ(List().find("pending"), std::string::npos);
}

TEST_F(BackupListScreen, ShowsNoDueTimeWithoutADaemon) {
  Store(1);
  config_ = dir_.Write("warden.yaml",
                       "clusters: [{name: prod, endpoints: ['http://127.0.0.1:1'], "
                       "backup: {directory: backups, schedules: [{every: 1h}]}}]\n");
  const std::string screen = List();
  EXPECT_TRUE(testing::HasParts(screen, {"daemon"}));
  EXPECT_EQ(screen.find("next backup is due in"), std::string::npos) << screen;
  EXPECT_EQ(screen.find("due now."), std::string::npos) << screen;
}

backup::Job MakeEndedJob(backup::JobState state, WallTime time, const std::string& error = "") {
  return {.state = state, .created = time, .finished = time, .error = error};
}

TEST(RecentActivity, AFailureStaysUntilALaterJobHasSucceededAndADayHasPassed) {
  const WallTime failed = *ParseTime("2026-12-24T12:00:00Z");
  const WallTime next_week = failed + std::chrono::days(7);
  std::vector jobs = {MakeEndedJob(backup::JobState::kFailed, failed, "no quorum")};
  EXPECT_TRUE(testing::HasParts(DescribeLastFailure(jobs, next_week), {"no quorum"}));
  jobs.push_back(MakeEndedJob(backup::JobState::kSucceeded, failed + Seconds(60)));
  EXPECT_NE(DescribeLastFailure(jobs, failed + Seconds(120)), "");
  EXPECT_EQ(DescribeLastFailure(jobs, next_week), "");
  jobs.back().state = backup::JobState::kSkipped;
  EXPECT_EQ(DescribeLastFailure(jobs, next_week), "") << "another instance took the backup";
}

TEST(RecentActivity, RoutineJobsDoNotHideAFailure) {
  const WallTime now = *ParseTime("2026-12-24T12:00:00Z");
  DaemonActivity activity{.jobs = {MakeEndedJob(backup::JobState::kFailed, now, "no quorum")},
                          .incidents = Status(Code::kDataLoss, "damaged")};
  activity.jobs.resize(100, MakeEndedJob(backup::JobState::kSucceeded, now));
  std::ostringstream out;
  const std::string text = FormatRecentActivity(activity, {.out = out, .err = out});
  EXPECT_TRUE(testing::HasParts(text, {"no quorum", "UNKNOWN"}));
  EXPECT_LT(Split(text, '\n').size(), 20U);
}

TEST(KeysRestoreScreen, ListsARecreatedObjectOnce) {
  keys::RestoreReport report;
  report.is_applied = true;
  report.receipt = "undo.json";
  report.losses = {{"/registry/pods/shop/web", "a controller recreated the object first", false}};
  report.restored.left = {{"/registry/pods/shop/web"}, {"/plain/key"}};
  std::ostringstream out;
  Console console{.out = out, .err = out};
  PrintRestored(console, report);
  EXPECT_TRUE(testing::HasParts(out.str(), {"shop/web", "/plain/key"}));
  EXPECT_EQ(out.str().find("shop/web"), out.str().rfind("shop/web")) << out.str();
}

}  // namespace
}  // namespace warden::cli
