// Snapshots in the forms that people keep them in, made by the stock programs.
#include "exporter/offsite/unpacked.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/base/text.h"
#include "tests/unit/offsite/packing.h"
#include "tests/unit/support/etcd_database.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/process.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::offsite {
namespace {

class UnpackedTest : public ::testing::Test {
 protected:
  // The output of a shell's command with the database as its input.
  std::filesystem::path Make(const std::string& command, const std::string& name = "packed") {
    const std::string line = "cd " + dir_.path().string() + " && " + command + " >" + name;
    const testing::Outcome made = testing::Run({"bash", "-c", line}, database_);
    EXPECT_EQ(made.exit_code, 0) << made.output;
    return dir_ / name;
  }
  Result<UnpackedFile> Open(const std::filesystem::path& path, const std::string& identity = "") {
    return UnpackedFile::Open(files_, path,
                              {.identity_file = identity.empty() ? "" : dir_ / identity,
                               .scratch = dir_.path(),
                               .deadline = Patience()});
  }
  std::string Read(const std::filesystem::path& path) {
    const auto text = files_.ReadAll(path, 1 << 28);
    return text.ok() ? *text : text.status().message();
  }
  std::size_t FilesInScratch() { return files_.List(dir_.path())->size(); }

  const testing::TempDir dir_;
  PosixFiles files_;
  const std::string database_ = testing::MakeEtcdDatabase(300 << 10);
};

TEST_F(UnpackedTest, AFileThatIsNotPackedIsItself) {
  const auto opened = Open(Make("cat"));
  ASSERT_TRUE(opened.ok()) << opened.status().message();
  EXPECT_FALSE(opened->is_packed());
  EXPECT_EQ(opened->path(), dir_ / "packed");
}

TEST_F(UnpackedTest, OpensEachFormByItsContent) {
  ASSERT_EQ(testing::Run({"age-keygen", "-o", dir_ / "key"}).exit_code, 0);
  const std::string age = "age -R <(age-keygen -y key)";
  for (const auto& [command, layers] : std::vector<std::pair<std::string, std::string>>{
           {"gzip", "gzip"},
           {"python3 -c 'import sys, zlib; i = sys.stdin.buffer.read(); "
            "sys.stdout.buffer.write(zlib.compress(i))'",
            "gzip"},
           {"split -b 100000 --filter=gzip", "gzip"},  // several members
           {"zstd", "zstd"},
           {"split -b 100000 --filter=zstd", "zstd"},
           {age, "age"},
           {age + " -a", "age"},
           {"zstd | " + age, "age, zstd"},
           {"gzip | " + age, "age, gzip"},
           {"gzip | zstd", "zstd, gzip"},
       }) {
    const std::filesystem::path packed = Make(command);
    const std::size_t files = FilesInScratch();
    const auto opened = Open(packed, "key");
    ASSERT_TRUE(opened.ok()) << command << ": " << opened.status().message();
    EXPECT_EQ(Join(opened->layers(), ", "), layers) << command;
    EXPECT_EQ(Read(opened->path()), database_) << command;
    EXPECT_EQ(FilesInScratch(), files) << "the scratch file has no name";
  }
}

TEST_F(UnpackedTest, DamagedFilesAreErrorsWithTheirCause) {
  for (const std::string program : {"gzip", "zstd"}) {
    const std::string whole = Read(Make(program));
    for (const std::size_t left : {whole.size() / 2, whole.size() - 1, std::size_t{40}}) {
      const auto cut = Open(dir_.Write("cut", whole.substr(0, left)));
      EXPECT_EQ(cut.status().code(), Code::kDataLoss) << program << " " << left;
      EXPECT_TRUE(testing::HasParts(cut.status().message(), {"/cut", program}));
    }
    std::string changed = whole;
    changed[changed.size() / 2] ^= 1;
    EXPECT_EQ(Open(dir_.Write("changed", changed)).status().code(), Code::kDataLoss) << program;
  }
}

TEST_F(UnpackedTest, AnEncryptedFileNeedsTheRightIdentity) {
  ASSERT_EQ(testing::Run({"age-keygen", "-o", dir_ / "key"}).exit_code, 0);
  ASSERT_EQ(testing::Run({"age-keygen", "-o", dir_ / "other"}).exit_code, 0);
  const std::filesystem::path packed = Make("age -R <(age-keygen -y key)");
  const Status none = Open(packed).status();
  EXPECT_EQ(none.code(), Code::kInvalidArgument);
  EXPECT_NE(none.message().find("--key-file FILE"), std::string::npos) << none.message();
  EXPECT_EQ(Open(packed, "other").status().code(), Code::kPermissionDenied);
}

TEST_F(UnpackedTest, WhatIsMadeToFillTheDiskDoesNot) {
  // A database with much of nothing behind it, and nothing alone.
  const auto bomb = Open(Make("cat - <(head -c 100M /dev/zero) | zstd"));
  EXPECT_EQ(bomb.status().code(), Code::kDataLoss);
  EXPECT_TRUE(testing::HasParts(bomb.status().message(), {FormatBytes(database_.size())}));
  const auto nothing = Open(Make("head -c 100M /dev/zero | zstd"));
  ASSERT_TRUE(nothing.ok()) << nothing.status().message();
  EXPECT_LT(std::filesystem::file_size(nothing->path()), 20U << 20);
}

TEST_F(UnpackedTest, MessagesNameTheFileAndNotItsScratch) {
  const auto opened = Open(Make("gzip", "a.gz"));
  ASSERT_TRUE(opened.ok()) << opened.status().message();
  const std::string scratch = opened->path().string();
  const std::string name = (dir_ / "a.gz").string();
  EXPECT_EQ(opened->Named("read " + scratch + ": repair it with `tail " + scratch + " >b`"),
            "read " + name + ": repair it with `tail <(gzip -dc " + name + ") >b`");
}

TEST_F(UnpackedTest, WithoutAPlaceToUnpackItSaysWhatToDo) {
  const auto opened = UnpackedFile::Open(files_, Make("gzip"), {.scratch = dir_ / "missing"});
  EXPECT_TRUE(testing::HasParts(opened.status().remedy().Format(), {"TMPDIR"}));
}

}  // namespace
}  // namespace warden::offsite
