#include "exporter/setup/key_file.h"

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "exporter/base/key_source.h"
#include "exporter/offsite/age.h"
#include "exporter/setup/copies_plan.h"
#include "exporter/setup/destination.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::setup {
namespace {

std::string WrapKeyText(const std::string& text, std::size_t width) {
  std::string wrapped;
  std::size_t column = 0;
  for (const char each : text) {
    column = each == '\n' ? 0 : column + 1;
    if (column > width) {
      wrapped += '\n';
      column = 1;
    }
    wrapped += each;
  }
  return wrapped;
}

std::vector<std::string> PastedVersions(const std::string& text) {
  std::string utf16 = "\xff\xfe";
  for (const char each : text) utf16 += {each, '\0'};
  std::vector<std::string> versions = {text, utf16, "\xEF\xBB\xBF" + text};
  for (const char* end : {"", " ", "\r", "\r\n", "\n\n  "})
    versions.push_back(absl::StrReplaceAll(text, {{"\n", end}}));
  for (const char* space : {"\n", "\xC2\xA0"})
    versions.push_back(absl::StrReplaceAll(text, {{" ", space}}));
  for (std::size_t width = 20; width <= 100; ++width) {
    versions.push_back(WrapKeyText(text, width));
    versions.push_back(WrapKeyText(absl::StrReplaceAll(text, {{"\n", " "}}), width));
  }
  return versions;
}

class KeyFileTest : public ::testing::Test {
 protected:
  KeyFileTest() { keys.SetStorage("s3://bucket/prod", storage); }
  std::string Text() const {
    return keys.Format("prod", "etcd-warden recover --destination s3://bucket/prod", {"A remark."});
  }
  Result<KeyFile> Read(const std::string& text) const {
    return KeyFile::Read(dir.Write("key", text));
  }
  Result<bool> Decrypts(const Files::Path& file) const {
    return offsite::CanOpen(file, {*RecipientOf(keys.age_identity)},
                            {.at = SystemClock().Steady() + Seconds(60), .stop = {}});
  }

  const testing::TempDir dir;
  const offsite::PortableStorage storage{
      .settings = {.endpoint = "https://store.test:9000", .region = "eu-1"},
      .ca_pem = std::string(400, 'c')};
  KeyFile keys{.manifest_keys = {*MakeRandomKey(), *MakeRandomKey()},
               .age_identity = *MakeAgeIdentity(),
               .destination = "s3://bucket/prod"};
};

TEST_F(KeyFileTest, SurvivesPasting) {
  for (const std::string& json : {keys.storage, std::string()}) {
    keys.storage = json;
    for (const std::string& text : PastedVersions(Text())) {
      SCOPED_TRACE(text);
      const Result<KeyFile> read = Read(text);
      ASSERT_TRUE(read.ok()) << read.error().message();
      ASSERT_EQ(read->manifest_keys, keys.manifest_keys);
      ASSERT_EQ(read->age_identity, keys.age_identity);
      ASSERT_EQ(read->cluster, "prod");
      ASSERT_TRUE(read->PointsTo("s3://bucket/prod"));
      ASSERT_EQ(read->storage, json);
    }
  }
}

TEST_F(KeyFileTest, ReadsTheDestinationFromItsField) {
  for (const char* remote : {"s3://bucket/prod", "/mnt/two words", "/mnt/#1", "/mnt/%23"}) {
    keys.destination = remote;
    const std::string command = "another-command --destination '" + keys.destination + "'";
    EXPECT_TRUE(Read(keys.Format("prod", command, {}))->PointsTo(remote)) << remote;
  }
}

TEST_F(KeyFileTest, ReadsTheDestinationOfAReleasedFileFromItsCommand) {
  const Result<std::string> released = ReadKeyBytes(
      WARDEN_SOURCE_DIR
      "/tests/released/f946b4a/stored/machines/installed/etc/etcd-warden/recovery.key");
  ASSERT_TRUE(released.ok());
  EXPECT_TRUE(Read(*released)->PointsTo("/var/lib/copies/prod"));

  keys.destination.clear();
  for (const std::string& text : PastedVersions(Text()))
    ASSERT_TRUE(Read(text)->PointsTo("s3://bucket/prod")) << text;
}

TEST_F(KeyFileTest, IsOutdatedIfTheFieldAndTheCommandDisagree) {
  keys.destination = "s3://bucket/pro";
  const KeyFile read = *Read(Text());
  for (const char* remote : {"s3://bucket/pro", "s3://bucket/prod"}) {
    const config::DestinationConfig bucket{.name = "s3", .remote = remote};
    EXPECT_FALSE(read.PointsTo(remote));
    EXPECT_EQ(read.CheckLocation({bucket}).code(), Code::kFailedPrecondition);
  }
}

TEST_F(KeyFileTest, IsAnIdentityFileForAge) {
  const Result<std::string> recipient = RecipientOf(Text());
  ASSERT_TRUE(recipient.ok()) << recipient.error().message();
  EXPECT_EQ(*recipient, *RecipientOf(keys.age_identity));
}

TEST_F(KeyFileTest, AppliesStorageSettingsOnlyToTheirBucket) {
  EXPECT_TRUE(*keys.StorageFor("s3://bucket/other") == storage);
  EXPECT_FALSE(keys.StorageFor("s3://replica/prod")->has_value());
  keys.storage.erase(3, 10);
  EXPECT_TRUE(keys.StorageFor("s3://bucket/prod").status().Is(kKeyFileDamaged));
}

TEST_F(KeyFileTest, WarnsIfItsSettingsAreForAnotherBucket) {
  PosixFiles files;
  int warnings = 0;
  DestinationOptions options{.location = "s3://moved/prod",
                             .key_file = dir.Write("key", Text()),
                             .warn = [&](const std::string&) { ++warnings; }};
  ASSERT_TRUE(ReadKeyFileStorage(files, dir.path(), options).ok());
  EXPECT_EQ(warnings, 1);
  EXPECT_EQ(options.storage.endpoint, "");
}

TEST_F(KeyFileTest, DetectsAMovedDestination) {
  KeyFile read = *Read(Text());
  const auto matches = [&](const std::string& remote, const config::StorageSettings& settings) {
    const config::DestinationConfig nas{.name = "nas", .remote = "/mnt"};
    const config::DestinationConfig bucket{.name = "s3", .remote = remote, .storage = settings};
    return read.CheckLocation({nas, bucket}).ok();
  };
  EXPECT_TRUE(matches("s3://bucket/prod/", storage.settings));
  EXPECT_FALSE(matches("s3://bucket/prod2", storage.settings));
  EXPECT_FALSE(matches("s3://bucket/prod", {.endpoint = "https://other.test"}));
  read.destination = "s3://moved/prod";  // the storage line still has the old bucket
  EXPECT_FALSE(matches("s3://moved/prod", storage.settings));
}

TEST_F(KeyFileTest, InitTestsWithTheGivenFileIfItIsCurrent) {
  PosixFiles files;
  const InitOptions options{.destination = "s3://bucket/prod",
                            .key_file = dir.Write("given", Text()),
                            .access = {.storage = storage}};
  Installation plan{.config_file = dir / "warden.yaml"};
  ASSERT_TRUE(PlanCopies(files, options, plan).ok());
  EXPECT_TRUE(plan.key_file.empty());
  EXPECT_TRUE(ReadRecoveryKit(options, plan)->storage == storage);
}

TEST_F(KeyFileTest, InitWritesAllKeysToANewFileIfTheSettingsChanged) {
  PosixFiles files;
  keys.other_identities = {*MakeAgeIdentity()};
  const Files::Path old = dir.Write(kKeyFileName, Text());
  InitOptions options{.destination = "s3://bucket/prod",
                      .age_recipients = {*RecipientOf(keys.age_identity)},
                      .access = {.storage = storage}};
  options.cluster.name = "prod";
  options.access.storage.settings.endpoint = "https://moved.test";
  // The old file is either passed with --key-file, or left over from an earlier run.
  for (const Files::Path& given : {old, Files::Path()}) {
    options.key_file = given;
    Installation plan{.config_file = dir / "warden.yaml"};
    ASSERT_TRUE(PlanCopies(files, options, plan).ok());
    ASSERT_FALSE(std::filesystem::exists(plan.key_file));
    ASSERT_TRUE(WriteAtomically(files, plan.key_file, plan.files.back().content).ok());

    EXPECT_TRUE(ReadRecoveryKit(options, plan)->storage == options.access.storage);
    const KeyFile written = *KeyFile::Read(plan.key_file);
    EXPECT_EQ(written.manifest_keys, keys.manifest_keys);
    EXPECT_EQ(written.age_identity, keys.age_identity);
    EXPECT_EQ(written.other_identities, keys.other_identities);
  }
}

TEST_F(KeyFileTest, ReportsTruncationAsDamage) {
  const std::string text = Text();
  for (std::size_t size = 0; size < text.find(keys.manifest_keys[0]) + kKeyBytesMin; ++size)
    ASSERT_TRUE(Read(text.substr(0, size)).status().Is(kKeyFileDamaged)) << size;
  EXPECT_TRUE(
      Decrypts(dir.Write("cut", text.substr(0, text.size() - 5))).status().Is(kKeyFileDamaged));
}

TEST_F(KeyFileTest, AcceptsTheDocumentedEditsOfAPlainFile) {
  const std::string plain = keys.manifest_keys[1] + "\n" + keys.age_identity + "\n";
  EXPECT_EQ(Read(plain)->manifest_keys, std::vector{keys.manifest_keys[1]});
  EXPECT_TRUE(*Decrypts(dir / "key"));
  EXPECT_EQ(Read("# manifest key: " + keys.manifest_keys[0] + "\n" + plain)->manifest_keys,
            keys.manifest_keys);
}

TEST_F(KeyFileTest, KeepsEveryKeyThatEarlierVersionsSignedWith) {
  const std::string hex = keys.manifest_keys[0];
  for (const std::string& line :
       {"\xEF\xBB\xBF" + hex, hex + " the old one", hex + hex, hex.substr(32), hex.substr(16),
        std::string("binary\rdata\x80\x81 as a key"), keys.age_identity}) {
    const auto read = DigestKeys::Read(dir.Write("key", line + "\n0123456789abcdef\n"));
    ASSERT_TRUE(read.ok()) << line;
    EXPECT_EQ(std::ranges::count(read->keys(), line), 1) << line;
  }
}

TEST_F(KeyFileTest, ReadsAPipeOnceForAllUses) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  const std::string text = WrapKeyText(Text(), 72);
  ASSERT_EQ(::write(ends[1], text.data(), text.size()), std::ssize(text));
  ::close(ends[1]);
  const Files::Path path = "/dev/fd/" + std::to_string(ends[0]);
  PreloadKeyFile(path);
  PreloadKeyFile(path);
  EXPECT_EQ(KeyFile::Read(path)->manifest_keys, keys.manifest_keys);
  EXPECT_TRUE(*Decrypts(path));
  ::close(ends[0]);
}

}  // namespace
}  // namespace warden::setup
