// The commands on copies: their choices and their output.
#include <gtest/gtest.h>

#include "exporter/base/text.h"
#include "exporter/offsite/file_versions.h"
#include "tests/unit/cli/commands.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/transcript.h"

namespace warden::cli {
namespace {

class CopyCommandTest : public CommandTest {};

TEST_F(CopyCommandTest, CountsCopies) {
  const backup::Manifest first = Store(1);
  testing::Transcribe(Run({"backup", "copy"}).out);
  Store(2);
  testing::Transcribe(Run({"backup", "copy"}).out);
  std::filesystem::remove(dir_ / "far" / backup::ManifestName(first.id));
  const Output rebuilt = Run({"backup", "rebuild"});
  EXPECT_EQ(rebuilt.exit_code, kSuccess) << rebuilt.err;
  testing::Transcribe(rebuilt.out);
}

TEST_F(CopyCommandTest, ForgetsAllCopiesOnlyOnRequest) {
  Send(1);
  std::filesystem::remove_all(dir_ / "far");
  std::filesystem::create_directory(dir_ / "far");
  const Output refused = Run({"backup", "rebuild"});
  EXPECT_EQ(refused.exit_code, kFailed);
  EXPECT_NE(refused.err.find("`etcd-warden backup rebuild --forget-all --destination far"),
            std::string::npos)
      << refused.err;
  EXPECT_EQ(Run({"backup", "rebuild", "--forget-all"}).exit_code, kSuccess);
  EXPECT_EQ(Known(), offsite::Ids());
}

// The clock of the machine that took the backup was wrong.
TEST_F(CopyCommandTest, FetchesTheLatestCopyThatIsNotFromTheFuture) {
  const backup::Manifest good = Store(1);
  const backup::Manifest future = Store(2);
  Change(good.id,
         [](backup::Manifest& manifest) { manifest.created = *ParseTime("2001-01-01T00:00:00Z"); });
  Change(future.id,
         [](backup::Manifest& manifest) { manifest.created = *ParseTime("2099-01-01T00:00:00Z"); });
  ASSERT_TRUE(Copy().ok());
  RemoveLocal(good);
  RemoveLocal(future);
  const Output fetched = Run({"backup", "fetch", "latest"});
  EXPECT_EQ(fetched.out, (source_.directory / good.file).string() + "\n") << fetched.err;
}

TEST_F(CopyCommandTest, AFailedDrillHasAHintWithTheTarget) {
  Store(1);
  const Output failed = Run({"drill", "--destination", "far"});
  EXPECT_EQ(failed.exit_code, kFailed);
  const std::string hint = "\nhint: `etcd-warden backup rebuild --destination far --config.file ";
  EXPECT_NE(failed.err.find(hint), std::string::npos) << failed.err;
}

TEST_F(CopyCommandTest, FilesFromAnEarlierReleaseAreNotListedAsComplete) {
  offsite::FileVersion version{.id = Store(1).id, .host = "cp", .has_api_server = true};
  std::filesystem::create_directory(source_.directory / "files");
  const auto list = [&] {
    dir_.Write("backups/files/" + version.RecordName(), version.FormatSigned({}));
    const Output listed = Run({"files", "list"});
    return listed.out + listed.err;
  };
  EXPECT_TRUE(testing::HasParts(list(), {"unknown"}));
  version.manifests.emplace();
  EXPECT_TRUE(testing::HasParts(list(), {"yes"}));
}

// A failed drill would raise an alert.
TEST_F(CopyCommandTest, ADrillOfEncryptedCopiesWithoutAKeyIsRefusedAndNotRecorded) {
  Send(1);
  const std::string recipient = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
  config_ = dir_.Write(
      "warden.yaml",
      "clusters: [{name: prod, endpoints: ['http://127.0.0.1:1'], backup: {directory: backups, "
      "destinations: [{name: far, remote: " +
          destination_.remote + ", age_recipients: [" + recipient + "]}]}}]\n");
  const Output refused = Run({"drill", "--destination", "far"});
  EXPECT_EQ(refused.exit_code, kUsage);
  EXPECT_TRUE(testing::HasParts(refused.err, {"are encrypted", "--key-file"}));
  EXPECT_EQ(Trim(Run({"drill", "--history", "-w", "json"}).out), "[]");
}

TEST_F(CopyCommandTest, SaysWhereIdsAre) {
  const Output refused = Run({"backup", "fetch", "newest"});
  EXPECT_EQ(refused.exit_code, kUsage);
  EXPECT_TRUE(testing::HasParts(
      refused.err, {"newest", "`etcd-warden backup list --destination far --config.file " +
                                  config_.string() + "`"}));
}

}  // namespace
}  // namespace warden::cli
