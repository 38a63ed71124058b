#include <gtest/gtest.h>

#include "tests/unit/config/config_file.h"
#include "tests/unit/support/has_parts.h"

namespace warden::config {
namespace {

class DiskConfigFile : public ConfigFile {
 protected:
  Result<DiskConfig> Read(const std::string& disk) {
    WARDEN_ASSIGN_OR_RETURN(const auto config,
                            LoadText("clusters:\n  - name: a\n    endpoints: ['https://e:1']\n"
                                     "    backup: {directory: b, disk: " +
                                     disk + "}\n"));
    return config->clusters[0].backup->disk;
  }
};

TEST_F(DiskConfigFile, TheFloorIsOneTermOrSeveral) {
  EXPECT_EQ(*Read("{}"), DiskConfig());
  EXPECT_EQ(Read("{min_free: 0}")->min_free, MinFree());
  EXPECT_EQ(*Read("{min_free: [etcd, 17%, 2GB], compress: true, when_full: thin}"),
            (DiskConfig{MinFree{true, 17, 2'000'000'000}, true, WhenFull::kThin}));
}

TEST_F(DiskConfigFile, AMistakeNeverRemovesTheFloor) {
  for (const std::string value : {"[]", "''", "null", "-5%", "100%", "1.5%", "kubelet", "[[1%]]"}) {
    EXPECT_TRUE(
        testing::HasParts(Read("{min_free: " + value + "}").status().message(), {"min_free"}))
        << value;
  }
  EXPECT_TRUE(testing::HasParts(Read("{when_full: delete}").status().message(), {"thin"}));
}

}  // namespace
}  // namespace warden::config
