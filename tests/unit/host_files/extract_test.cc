#include "exporter/host_files/extract.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <random>

#include "exporter/base/tar.h"
#include "exporter/host_files/collect.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::host_files {
namespace {

namespace fs = std::filesystem;
using Entries = std::vector<TreeEntry>;
constexpr auto kFolder = TreeEntry::Kind::kDirectory;
constexpr auto kSymlink = TreeEntry::Kind::kLink;

TEST(Tar, ReadsWhatItWritesAndNoTruncatedArchive) {
  std::mt19937 random(1);
  for (int round = 0; round < 200; ++round) {
    const Entries entries = {
        {.path = std::string(1 + random() % 155, 'd') + "/" + std::string(1 + random() % 100, 'f'),
         .mode = static_cast<unsigned>(random() % 010000),
         .owner = {static_cast<std::uint32_t>(random()), 7},
         .modified = WallTime(Seconds(random())),
         .content = std::string(random() % 4 * 256, '\0')},
        {.path = "link", .kind = kSymlink, .content = "target"}};
    const std::string tar = *WriteTar(entries);
    EXPECT_TRUE(*ReadTar(tar) == entries);
    EXPECT_FALSE(ReadTar(tar.substr(0, random() % tar.size())).ok());
  }
  EXPECT_FALSE(WriteTar({{.path = std::string(101, 'f')}}).ok());
}

TEST(Extract, WritesNothingIfAnEntryCouldLeaveTheDirectory) {
  const testing::TempDir dir;
  for (Entries entries : std::vector<Entries>{
           {{.path = "../escaped"}},
           {{.path = "..", .kind = kFolder}, {.path = "../escaped"}},
           {{.path = dir / "escaped"}},
           {{.path = "a", .kind = kSymlink, .content = ".."}},
           {{.path = "a", .kind = kSymlink, .content = dir.path()}},
           {{.path = "a", .kind = kSymlink, .content = "b"}, {.path = "a/escaped"}},
           {{.path = "a", .kind = kSymlink, .content = "b"}, {.path = "a"}}}) {
    entries.insert(entries.begin(), TreeEntry{.path = "harmless"});
    EXPECT_EQ(Extract(entries, dir / "out", false).status().code(), Code::kDataLoss);
    EXPECT_TRUE(fs::is_empty(dir.path()));
  }
}

TEST(Extract, NeitherFollowsLinksNorOverwrites) {
  const testing::TempDir root;
  const testing::TempDir outside;
  fs::create_symlink(outside.path(), root / "etc");
  fs::create_symlink(outside / "new", root / "dangling");
  root.Write("key", "old");
  for (const Entries& entries :
       std::vector<Entries>{{{.path = "etc", .kind = kFolder}, {.path = "etc/key"}},
                            {{.path = "dangling"}},
                            {{.path = "key", .content = "new"}}}) {
    EXPECT_EQ(Extract(entries, root.path(), false).status().code(), Code::kAlreadyExists);
    // The same if the obstacle appears after the check.
    EXPECT_FALSE(CreateEntries(root.path(), {entries.back()}).ok());
  }
  EXPECT_TRUE(fs::is_empty(outside.path()));
  EXPECT_EQ(*PosixFiles().ReadAll(root / "key", 10), "old");
}

TEST(Extract, DropsSetuidAndCanBeRepeated) {
  const testing::TempDir root;
  const Entries entries = {{.path = "tool", .mode = 06755, .content = "x"}};
  EXPECT_EQ(Extract(entries, root.path(), false)->size(), 1U);
  EXPECT_EQ(InspectPath(root / "tool")->entry.mode, 0755U);
  EXPECT_TRUE(Extract(entries, root.path(), false)->empty());
}

TEST(Collect, KeepsTheKeysDespiteBadPaths) {
  const testing::TempDir dir;
  fs::resize_file(dir.Write("large", ""), 9 << 20);
  fs::create_directory(dir / "loops");
  for (const char* name : {"loops/a", "loops/b"}) fs::create_symlink(".", dir / name);
  PosixFiles files;
  const Collected collected = Collect(
      files,
      {.paths = {dir / "large", dir / "missing", dir.Write("key", "secret"), dir / "loops"}});
  EXPECT_EQ(collected.version.file_count, 1U);
  EXPECT_EQ(std::ranges::count(collected.entries, "secret", &TreeEntry::content), 1);
  EXPECT_GE(collected.version.omitted.size(), 3U);
}

}  // namespace
}  // namespace warden::host_files
