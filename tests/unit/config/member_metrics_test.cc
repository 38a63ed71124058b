// The section that says where the members' metrics pages are.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/config/config_file.h"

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
    const MemberMetricsConfig& pages = (*config)->clusters[0].member_metrics;
    EXPECT_EQ(pages.urls.at(0).url, "http://e:2381");
    EXPECT_EQ(pages.interval, Seconds(30));
    EXPECT_TRUE(pages.proxy);
  }
}

TEST_F(MemberMetricsFile, SaysWhatIsWrong) {
  for (const auto& [section, error] :
       {std::pair("{interval: 5m}", "must be from 1s to 2m"),
        std::pair("{port: 70000}", "from 1 to 65535"),
        std::pair("{port: 1, scheme: ftp}", "must be http or https"),
        std::pair("{scheme: https}", "has no effect without port"),
        std::pair("{enabled: false, proxy: true}", "contradicts enabled: false"),
        std::pair("{urls: ['http://a:1', 'http://b:1']}", "needs one URL for each endpoint")}) {
    const std::string errors = ErrorsOf(File(section));
    EXPECT_NE(errors.find(error), std::string::npos) << errors;
  }
}

}  // namespace
}  // namespace warden::config
