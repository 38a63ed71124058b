// Tests the `limits` section, which has the thresholds of the diagnosis.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/config/config_file.h"
#include "tests/unit/support/transcript.h"

namespace warden::config {
namespace {

class LimitsFile : public ConfigFile {
 protected:
  static std::string File(const std::string& section) {
    return "clusters:\n  - name: a\n    endpoints: ['https://e:1']\n    limits: " + section + "\n";
  }
};

TEST_F(LimitsFile, ChangesOnlyTheNamedLimits) {
  const auto config = LoadText(File("{restarts: 2, slow_round_trip: 400ms}"));
  ASSERT_TRUE(config.ok()) << config.status().message();
  EXPECT_EQ((*config)->clusters[0].limits,
            (LimitsConfig{.restarts = 2, .slow_round_trip = Milliseconds(400)}));
}

TEST_F(LimitsFile, BoundsTheTimeThatAMemberMayBeDown) {
  const auto config = LoadText(File("{member_down_critical: 1h}"));
  ASSERT_TRUE(config.ok()) << config.status().message();
  EXPECT_EQ((*config)->clusters[0].limits.member_down_critical, Seconds(3600));
  for (const std::string bad : {"soon", "-1m", "31d"})
    EXPECT_FALSE(LoadText(File("{member_down_critical: " + bad + "}")).ok()) << bad;
}

TEST_F(LimitsFile, SaysWhatIsWrong) {
  for (const char* section :
       {"{slow_sync: 5ms}", "{descriptors_percent: 120}", "{quota_warning_percent: 99}"}) {
    testing::Transcribe(section, ErrorsOf(File(section)));
  }
}

}  // namespace
}  // namespace warden::config
