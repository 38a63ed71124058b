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

TEST(Tar, RoundTripsAndRejectsTruncatedArchives) {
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
    EXPECT_EQ(Extract(entries, dir / "out", {}).status().code(), Code::kDataLoss);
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
    EXPECT_EQ(Extract(entries, root.path(), {}).status().code(), Code::kAlreadyExists);
    // Writing must also fail if the conflicting file appears after the check.
    EXPECT_FALSE(CreateEntries(root.path(), {entries.back()}).ok());
  }
  EXPECT_TRUE(fs::is_empty(outside.path()));
  EXPECT_EQ(*PosixFiles().ReadAll(root / "key", 10), "old");
}

TEST(Extract, ListsAllDifferencesAndReplacesThemWithoutLosingAny) {
  const testing::TempDir root;
  const testing::TempDir outside;
  root.Write("first", "old");
  fs::create_symlink(outside.Write("target", "old"), root / "second");
  const Entries entries = {
      {.path = "first", .content = "new"}, {.path = "second", .content = "new"}, {.path = "third"}};
  const std::string refusal = Extract(entries, root.path(), {}).status().cause();
  for (const char* name : {"first", "second"}) EXPECT_NE(refusal.find(name), std::string::npos);
  ASSERT_TRUE(Extract(entries, root.path(), {.is_preview = true, .replaces = true}).ok());
  EXPECT_FALSE(fs::exists(root / "third"));

  const Extracted extracted = *Extract(entries, root.path(), {.replaces = true});
  EXPECT_TRUE(Extract(entries, root.path(), {})->written.empty());
  ASSERT_EQ(extracted.kept.size(), 2U);
  for (const fs::path kept : extracted.kept) {
    EXPECT_EQ(*PosixFiles().ReadAll(kept, 10), "old");
    EXPECT_TRUE(kept.filename().string().starts_with('.'));  // or the kubelet would read it
  }
  // A name that is taken must not be reused.
  EXPECT_FALSE(Extract({{.path = "first"}}, root.path(), {.replaces = true}).ok());
  EXPECT_EQ(*PosixFiles().ReadAll(extracted.kept.front(), 10), "old");
}

TEST(Extract, DropsSetuidAndCanBeRepeated) {
  const testing::TempDir root;
  const Entries entries = {{.path = "tool", .mode = 06755, .content = "x"}};
  EXPECT_EQ(Extract(entries, root.path(), {})->written.size(), 1U);
  EXPECT_EQ(InspectPath(root / "tool")->entry.mode, 0755U);
  EXPECT_TRUE(Extract(entries, root.path(), {})->written.empty());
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

TEST(Collect, KeepsADirectoryLinkWhicheverPathComesFirst) {
  const testing::TempDir dir;
  fs::create_directory(dir / "ssl");
  fs::create_symlink(dir / "ssl", dir / "pki");
  dir.Write("ssl/ca.crt", "certificate");
  dir.Write("ssl/ca.key", "key");
  std::vector<fs::path> paths = {dir / "pki", dir / "pki/ca.crt", dir / "ssl/ca.crt"};
  PosixFiles files;
  do {
    const testing::TempDir out;
    const Collected collected = Collect(files, {.paths = paths});
    ASSERT_EQ(Extract(collected.entries, out.path(), {}).status().message(), "");
    const fs::path copy = out.path() / dir.path().relative_path();
    EXPECT_EQ(fs::read_symlink(copy / "pki"), "ssl");
    EXPECT_EQ(*files.ReadAll(copy / "pki/ca.key", 10), "key");
  } while (std::ranges::next_permutation(paths).found);

  // A deletion must not look like a change, or `kubeadm reset` would displace the good version.
  const Collected before = Collect(files, {.paths = {dir / "pki"}});
  fs::remove(dir / "ssl/ca.key");
  const Collected after = Collect(files, {.paths = {dir / "pki"}});
  EXPECT_TRUE(std::ranges::includes(before.version.stamps, after.version.stamps));
}

TEST(Collect, OnlyANeededFileMakesAVersionIncomplete) {
  const testing::TempDir dir;
  dir.Write("haproxy.cfg", "saved");
  for (const char* name : {"audit.log", "audit.log.1.gz", "tmp"}) dir.Write(name, "skipped");
  fs::create_symlink("/nowhere", dir / "broken");
  fs::resize_file(dir.Write("snapshot.db", ""), 9 << 20);
  PosixFiles files;
  const std::vector<std::string> excluded = {dir / "tmp/"};
  const Collected extra = Collect(files, {.extras = {dir.path()}, .excluded = excluded});
  EXPECT_EQ(extra.version.file_count, 1U);
  EXPECT_EQ(extra.version.skipped.size(), 5U);
  EXPECT_TRUE(extra.version.IsComplete());
  const Collected mounted = Collect(files, {.mounted = {dir.path()}, .excluded = excluded});
  EXPECT_EQ(mounted.version.file_count, 1U);
  EXPECT_EQ(mounted.version.omitted.size(), 1U);
}

TEST(Collect, OmitsFilesThatComeFromTheContainerImage) {
  const testing::TempDir node;
  const testing::TempDir image;
  fs::create_symlink(image.Write("target", "wrong"), node / "link");
  PosixFiles files;
  const Collected collected = Collect(
      files, {.paths = {node.path(), image.Write("file", "wrong")}, .visible = {node.path()}});
  EXPECT_EQ(collected.version.file_count, 0U);
  EXPECT_EQ(collected.version.omitted.size(), 2U);
}

}  // namespace
}  // namespace warden::host_files
