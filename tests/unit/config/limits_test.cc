// The section with the limits of the findings.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/config/config_file.h"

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

TEST_F(LimitsFile, SaysWhatIsWrong) {
  for (const auto& [section, error] :
       {std::pair("{slow_sync: 5ms}", "must be from 100ms to 8s"),
        std::pair("{descriptors_percent: 120}", "from 1 to 100"),
        std::pair("{quota_warning_percent: 99}", "is above quota_critical_percent")}) {
    const std::string errors = ErrorsOf(File(section));
    EXPECT_NE(errors.find(error), std::string::npos) << errors;
  }
}

}  // namespace
}  // namespace warden::config
