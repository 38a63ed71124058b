#include "exporter/base/finding.h"

#include <gtest/gtest.h>

namespace warden {
namespace {

TEST(Findings, AreOkIfThereAreNone) {
  EXPECT_EQ(WorstOf({}), Severity::kOk);
  EXPECT_TRUE(AllOk({}));
  EXPECT_EQ(FirstProblem({}), "");
}

TEST(Findings, AreAsBadAsTheWorstAtAnyPlace) {
  const Findings findings = {
      {.severity = Severity::kWarning, .subject = "space", .found = "the disk is nearly full"},
      {.severity = Severity::kError, .subject = "alarms", .found = "1 is left"},
      {.severity = Severity::kUnknown, .subject = "leader", .found = "no member answered"}};
  EXPECT_EQ(WorstOf(findings), Severity::kError);
  EXPECT_FALSE(AllOk(findings));
  EXPECT_EQ(FirstProblem(findings), "alarms: 1 is left");
}

}  // namespace
}  // namespace warden
