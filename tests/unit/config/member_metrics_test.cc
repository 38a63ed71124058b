// Tests the `member_metrics` section, which says where to scrape the members.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/config/config_file.h"
#include "tests/unit/support/transcript.h"

namespace warden::config {
namespace {

class MemberMetricsFile : public ConfigFile {
 protected:
  static std::string File(const std::string& section) {
    return "clusters:\n  - name: a\n    endpoints: ['https://e:1']\n    member_metrics: " +
           section + "\n";
  }
};

TEST_F(MemberMetricsFile, TakesAUrlWithOrWithoutThePath) {
  for (const std::string url : {"http://e:2381", "http://e:2381/metrics"}) {
    const auto config = LoadText(File("{urls: ['" + url + "'], interval: 30s, proxy: true}"));
    ASSERT_TRUE(config.ok()) << config.status().message();
    const MemberMetricsConfig& settings = (*config)->clusters[0].member_metrics;
    EXPECT_EQ(settings.urls.at(0).url, "http://e:2381");
    EXPECT_EQ(settings.interval, Seconds(30));
    EXPECT_TRUE(settings.proxy);
  }
}

TEST_F(MemberMetricsFile, SaysWhatIsWrong) {
  for (const char* section :
       {"{interval: 5m}", "{port: 70000}", "{port: 1, scheme: ftp}", "{scheme: https}",
        "{enabled: false, proxy: true}", "{urls: ['http://a:1', 'http://b:1']}"}) {
    testing::Transcribe(section, ErrorsOf(File(section)));
  }
}

}  // namespace
}  // namespace warden::config
