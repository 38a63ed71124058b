#include "exporter/setup/installation.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "tests/unit/support/temp_dir.h"

namespace warden::setup {
namespace {

TEST(UninstallTest, RemovesTheDirectoriesOfRcloneOnlyIfTheyAreEmpty) {
  const testing::TempDir dir;
  const Files::Path home = dir / "home";
  std::filesystem::create_directories(home / ".config/rclone");
  const Files::Path settings = dir.Write("home/.config/rclone/rclone.conf", "[s3]\n");
  PosixFiles files;
  EXPECT_FALSE(Uninstall(files, {}, {home}, {}).ok());
  EXPECT_TRUE(std::filesystem::remove(settings)) << "the file was kept";
  EXPECT_TRUE(Uninstall(files, {}, {home}, {}).ok());
  EXPECT_FALSE(std::filesystem::exists(home));
}

}  // namespace
}  // namespace warden::setup
