// What belongs to this program alone goes with all that is in it, and nothing beside it.
#include "exporter/base/files.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/temp_dir.h"

namespace warden {
namespace {

using testing::FaultyFiles;
using testing::FileOperation;
using testing::TempDir;

TEST(RemoveTree, TakesAllOfItAndNothingThatItLinksTo) {
  const TempDir dir;
  PosixFiles files;
  dir.Write("kept", "x");
  ASSERT_TRUE(files.MakeDirectories(dir / "mine" / "a" / "b").ok());
  dir.Write("mine/a/b/file", "x");
  std::filesystem::create_symlink(dir / "kept", dir / "mine" / "to_a_file");
  std::filesystem::create_directory(dir / "other");
  dir.Write("other/kept", "x");
  std::filesystem::create_directory_symlink(dir / "other", dir / "mine" / "to_a_directory");
  EXPECT_TRUE(files.RemoveTree(dir / "mine").ok());
  EXPECT_FALSE(std::filesystem::exists(dir / "mine"));
  EXPECT_TRUE(std::filesystem::exists(dir / "kept"));
  EXPECT_TRUE(std::filesystem::exists(dir / "other" / "kept"));
  EXPECT_TRUE(files.RemoveTree(dir / "mine").ok()) << "gone already";
}

TEST(RemoveTree, SaysWhatStaysAndGoesOnTheNextTime) {
  const TempDir dir;
  PosixFiles disk;
  FaultyFiles files(disk, Code::kUnknown);
  ASSERT_TRUE(disk.MakeDirectories(dir / "mine" / "a").ok());
  dir.Write("mine/a/file", "x");
  files.FailWhere([](FileOperation operation, const Files::Path& path) {
    return operation == FileOperation::kRemove && path.filename() == "file";
  });
  EXPECT_NE(files.RemoveTree(dir / "mine").message().find("a/file"), std::string::npos);
  EXPECT_TRUE(std::filesystem::exists(dir / "mine" / "a" / "file"));
  files.FailNever();
  EXPECT_TRUE(files.RemoveTree(dir / "mine").ok());
}

TEST(Files, RemovesEmptyDirectoriesOnly) {
  const TempDir dir;
  PosixFiles files;
  ASSERT_TRUE(files.MakeDirectories(dir / "a" / "b").ok());
  EXPECT_EQ(files.RemoveDirectory(dir / "a").code(), Code::kFailedPrecondition);
  EXPECT_TRUE(files.RemoveDirectory(dir / "a" / "b").ok());
  EXPECT_EQ(files.RemoveDirectory(dir / "a" / "b").code(), Code::kNotFound);
}

TEST(Files, RenamesADirectoryButNotOverAnother) {
  const TempDir dir;
  PosixFiles files;
  ASSERT_TRUE(files.MakeDirectories(dir / "a" / "inside").ok());
  ASSERT_TRUE(files.MakeDirectories(dir / "b").ok());
  EXPECT_EQ(files.RenameNew(dir / "a", dir / "b").code(), Code::kAlreadyExists);
  EXPECT_TRUE(files.RenameNew(dir / "a", dir / "c").ok());
  EXPECT_TRUE(std::filesystem::is_directory(dir / "c" / "inside"));
  EXPECT_FALSE(std::filesystem::exists(dir / "a"));
}

TEST(Files, TellsALockedFileFromAFreeOneWithoutMakingOne) {
  const TempDir dir;
  PosixFiles files;
  EXPECT_EQ(files.IsLocked(dir / "db").status().code(), Code::kNotFound);
  EXPECT_FALSE(std::filesystem::exists(dir / "db"));
  {
    const auto lock = files.Lock(dir / "db");
    ASSERT_TRUE(lock.ok());
    EXPECT_TRUE(*files.IsLocked(dir / "db"));
  }
  EXPECT_FALSE(*files.IsLocked(dir / "db"));
  EXPECT_TRUE(files.Lock(dir / "db").ok()) << "asking left no lock behind";
}

TEST(GiveTree, FollowsNoLink) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can give files away";
  const testing::TempDir dir;
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  constexpr FileOwner kOther{.user = 1'234, .group = 1'235};
  ASSERT_TRUE(files.MakeDirectories(dir / "given" / "inner").ok());
  ASSERT_TRUE(files.MakeDirectories(dir / "ours").ok());
  dir.Write("given/inner/file", "x");
  dir.Write("ours/secret", "x");
  std::filesystem::create_symlink(dir / "ours" / "secret", dir / "given" / "file");
  std::filesystem::create_directory_symlink(dir / "ours", dir / "given" / "directory");
  const Status given = files.GiveTree(dir / "given", kOther);
  ASSERT_TRUE(given.ok()) << given.message();
  for (const char* path : {"given", "given/inner", "given/inner/file"}) {
    EXPECT_EQ(*files.Owner(dir / path), kOther) << path;
  }
  EXPECT_EQ(*files.Owner(dir / "ours" / "secret"), FileOwner{});
  EXPECT_EQ(*files.Owner(dir / "ours"), FileOwner{});
  EXPECT_FALSE(files.GiveTree(dir / "given" / "directory", kOther).ok());
  EXPECT_FALSE(files.GiveTree(dir / "given", {.user = 7, .group = 7}).ok()) << "it is not ours";
}

}  // namespace
}  // namespace warden
