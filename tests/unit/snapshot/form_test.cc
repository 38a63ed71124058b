// Files that people take for snapshots, and the advice they get.
#include "exporter/snapshot/form.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/support/etcd_database.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/process.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::snapshot {
namespace {

using std::string_literals::operator""s;
using Kind = Explanation::Kind;

class FormTest : public ::testing::Test {
 protected:
  Explanation Explain(const std::string& content, const std::string& name = "it") {
    const std::filesystem::path path = dir_.Write("file", content);
    const auto file = PosixFiles().Open(path);
    auto explained = ExplainFile(**file, content.size(), name);
    EXPECT_TRUE(explained.ok()) << explained.status().message();
    if (explained.ok() && !explained->remedy.empty()) explained->text += "; " + explained->remedy;
    return explained.ok() ? *explained : Explanation();
  }
  // Runs the last command that the text has in backticks, which makes a file of that name.
  std::string Mend(const std::string& text) {
    const std::size_t end = text.rfind('`');
    const std::size_t begin = text.rfind('`', end - 1) + 1;
    const std::string command =
        "cd " + dir_.path().string() + " && " + text.substr(begin, end - begin);
    EXPECT_EQ(testing::Run({"bash", "-c", command}).exit_code, 0) << command;
    return *PosixFiles().ReadAll(dir_ / "snapshot.db", 1 << 24);
  }

  const testing::TempDir dir_;
  const std::string database_ = testing::MakeEtcdDatabase(64 << 10);
};

std::string WithCarriageReturns(const std::string& text) {
  std::string converted;
  for (const char c : text) converted += c == '\n' ? "\r\n"s : std::string(1, c);
  return converted;
}

TEST_F(FormTest, ASoundDatabaseIsExplainedByNothing) {
  EXPECT_EQ(Explain(database_).text, "");
  EXPECT_TRUE(BeginsAsDatabase(database_));
  EXPECT_EQ(PackingOf(database_), Packing::kNone);
}

TEST_F(FormTest, ArchivesAreNamedWithTheCommandThatOpensThem) {
  const std::string tar = std::string(257, 'x') + "ustar\0"s;
  for (const auto& [content, what, command] : {
           std::tuple{"PK\3\4more"s, "zip", "unzip -p 'a b.db' -x"},
           {tar, "tar", "tar -xf 'a b.db'"},
           {"\xfd"
            "7zXZ\0more"s,
            "xz", "xz -dc 'a b.db' >"},
           {"BZh91AY"s, "bzip2", "bzip2 -dc"},
           {"\x04\x22\x4d\x18more"s, "lz4", "lz4 -dc"},
           {"7z\xbc\xaf\x27\x1cmore"s, "7z", "7z x"},
           {"\x85\x01\x0c\x03more"s, "gpg", "gpg --decrypt"},
           {"\x8c\x0d\x04\x09more"s, "gpg", "gpg --decrypt"},
           {"-----BEGIN PGP MESSAGE-----\n"s, "gpg", "gpg --decrypt"},
           {"Salted__12345678"s, "openssl", "openssl enc -d"},
       }) {
    const Explanation explained = Explain(content, "a b.db");
    EXPECT_EQ(explained.kind, Kind::kArchive) << what;
    EXPECT_NE(explained.text.find(what), std::string::npos) << explained.text;
    EXPECT_NE(explained.text.find(command), std::string::npos) << explained.text;
  }
}

TEST_F(FormTest, WhatATerminalHasDamagedIsMendedByTheCommand) {
  const std::string line = "Defaulted container \"etcd\" out of: etcd, helper.\n";
  for (const std::string& damaged :
       {WithCarriageReturns(database_), line + database_, WithCarriageReturns(line + database_)}) {
    const Explanation explained = Explain(damaged, "file");
    EXPECT_EQ(explained.kind, Kind::kDamaged) << explained.text;
    EXPECT_NE(explained.text.find("kubectl exec -t"), std::string::npos) << explained.text;
    EXPECT_EQ(Mend(explained.text), database_) << explained.text;
  }
}

TEST_F(FormTest, WhatAnEncodingHasDamagedIsSaid) {
  const std::string text = testing::Run({"iconv", "-f", "latin1", "-t", "utf-8"}, database_).output;
  const Explanation latin = Explain(text, "file");
  EXPECT_EQ(latin.kind, Kind::kDamaged);
  EXPECT_EQ(Mend(latin.text), database_) << latin.text;
  const std::string base64 = testing::Run({"base64"}, database_).output;
  EXPECT_EQ(Mend(Explain(base64, "file").text), database_);
  EXPECT_NE(Explain("\xff\xfe\0\0\0\0"s).text.find("PowerShell"), std::string::npos);
}

TEST_F(FormTest, AnswersInsteadOfASnapshotAreQuoted) {
  std::string messages;
  for (const auto& [content, said] : {
           std::pair{"<!DOCTYPE html>\n<html><title>Sign in</title>"s, "Sign in"},
           {"<?xml version=\"1.0\"?>\n<Error><Code>NoSuchKey</Code></Error>"s, "NoSuchKey"},
           {"{\"message\": \"Not Found\"}"s, "JSON"},
           {"{\n  \"schema\": 1,\n  \"id\": \"1\"}"s, "--plan FILE"},
           {"Error from server (NotFound): pods \"etcd-1\" not found\n"s, "pods \"etcd-1\" not"},
           {""s, ""},
           {std::string(8192, '\0'), ""},
       }) {
    const Explanation explained = Explain(content);
    EXPECT_EQ(explained.kind, Kind::kForeign) << explained.text;
    EXPECT_NE(explained.text.find(said), std::string::npos) << explained.text;
    messages += explained.text + "\n";
  }
  testing::ExpectGoldenText("snapshot/foreign-files", messages);
}

TEST_F(FormTest, TextThatMayBeASecretIsNotQuoted) {
  EXPECT_EQ(Explain("AGE-SECRET-KEY-1ABC\n").text.find("1ABC"), std::string::npos);
  EXPECT_EQ(Explain("{\"password\": \"1ABC\"}").text.find("1ABC"), std::string::npos);
}

}  // namespace
}  // namespace warden::snapshot
