#include "exporter/setup/rclone_settings.h"

#include <gtest/gtest.h>

#include "exporter/doctor/destinations.h"
#include "exporter/offsite/rclone_errors.h"
#include "exporter/offsite/storage_variables.h"
#include "exporter/setup/copies_plan.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::setup {
namespace {

class StorageAccessTest : public ::testing::Test {
 protected:
  StorageAccess Resolve() { return *ResolveAccess(files, sources); }

  PosixFiles files;
  const testing::TempDir dir;
  AccessSources sources{.remote = "s3://bucket/etcd", .variables = {{"HOME", dir.path()}}};
};

TEST_F(StorageAccessTest, PrefersFlagsThenVariablesThenTheKeyFileThenTheProfile) {
  sources.variables["AWS_CONFIG_FILE"] = dir.Write("config", "[default]\nregion = profile\n");
  EXPECT_EQ(Resolve().storage.settings.region, "profile");
  sources.saved.settings.region = "saved";
  EXPECT_EQ(Resolve().storage.settings.region, "saved");
  sources.variables["AWS_REGION"] = "variable";
  EXPECT_EQ(Resolve().storage.settings.region, "variable");
  sources.chosen.region = "flag";
  EXPECT_EQ(Resolve().storage.settings.region, "flag");
}

TEST_F(StorageAccessTest, CopiesStaticKeysAndLeavesOtherProfilesToRclone) {
  sources.variables["AWS_CONFIG_FILE"] =
      dir.Write("config",
                "[default]\naws_access_key_id = \"id\"\naws_secret_access_key = a#b # note\n"
                "[profile sso]\ncredential_process = login\n");
  EXPECT_TRUE(testing::HasParts(Resolve().rclone_config, {"= id\n", "= a#b\n"}));
  sources.variables["AWS_PROFILE"] = "sso";
  EXPECT_TRUE(testing::HasParts(Resolve().rclone_config, {"env_auth = true", "profile = sso"}));
}

TEST_F(StorageAccessTest, ReadsUpperCaseAwsKeys) {
  sources.variables["AWS_PROFILE"] = "Prod";
  sources.variables["AWS_SHARED_CREDENTIALS_FILE"] =
      dir.Write("credentials", "[Prod]\nAWS_ACCESS_KEY_ID=Id\nAWS_SECRET_ACCESS_KEY=Secret\n");
  EXPECT_EQ(Resolve().rclone_config,
            "[s3]\naccess_key_id = Id\nsecret_access_key = Secret\ntype = s3\n\n");
}

class AzureAccessTest : public StorageAccessTest {
 protected:
  AzureAccessTest() { sources.remote = "azblob://box/prod"; }

  // What rclone gets on a recovery host, which has the variables but no rclone.conf.
  Variables Apply() {
    return offsite::ApplyStorage(sources.remote, Resolve().storage.settings, false,
                                 sources.variables);
  }
  void ExpectSasUrl(const std::string& url) {
    EXPECT_EQ(Resolve().rclone_config, "[azblob]\nsas_url = " + url + "\ntype = azureblob\n\n");
    EXPECT_EQ(Apply()["RCLONE_AZUREBLOB_SAS_URL"], url);
  }
};

TEST_F(AzureAccessTest, TurnsASasTokenIntoTheContainerUrl) {
  sources.variables["AZURE_STORAGE_SAS_TOKEN"] = "?sp=rcw&sig=a%3D";
  sources.saved.settings.account = "acct";
  ExpectSasUrl("https://acct.blob.core.windows.net/box?sp=rcw&sig=a%3D");
  sources.chosen.endpoint = "http://store.test/acct/";
  ExpectSasUrl("http://store.test/acct/box?sp=rcw&sig=a%3D");
}

TEST_F(AzureAccessTest, ReadsConnectionStrings) {
  std::string& text = sources.variables["AZURE_STORAGE_CONNECTION_STRING"];
  text = "AccountName=acct;AccountKey=a2V5==;EndpointSuffix=core.windows.net;";
  EXPECT_EQ(Resolve().rclone_config, "[azblob]\nkey = a2V5==\ntype = azureblob\n\n");
  EXPECT_TRUE(Resolve().storage.settings == config::StorageSettings{.account = "acct"});
  text = "AccountName=acct;AccountKey=a2V5==;EndpointSuffix=cloud.test";
  EXPECT_EQ(Apply()["RCLONE_AZUREBLOB_ENDPOINT"], "https://acct.blob.cloud.test");
  text = "BlobEndpoint=https://acct.blob.cloud.test/;SharedAccessSignature=sp=rcw&sig=a";
  ExpectSasUrl("https://acct.blob.cloud.test/box?sp=rcw&sig=a");
}

TEST_F(AzureAccessTest, IgnoresTheConnectionStringOfAnotherAccount) {
  sources.saved.settings.account = "acct";
  sources.variables["AZURE_STORAGE_CONNECTION_STRING"] =
      "AccountName=other;AccountKey=a2V5;BlobEndpoint=https://other.test";
  EXPECT_EQ(Resolve().rclone_config, "[azblob]\nenv_auth = true\ntype = azureblob\n\n");
  EXPECT_EQ(Apply()["RCLONE_AZUREBLOB_ACCOUNT"], "acct");
  EXPECT_EQ(Apply()["RCLONE_AZUREBLOB_ENDPOINT"], "");
}

TEST_F(AzureAccessTest, SavesAServicePrincipalOnlyIfItIsCompleteAndNeeded) {
  sources.variables = {{"AZURE_TENANT_ID", "t"}, {"AZURE_CLIENT_ID", "c"}};
  EXPECT_EQ(Resolve().rclone_config, "[azblob]\nenv_auth = true\ntype = azureblob\n\n");
  sources.variables["AZURE_CLIENT_SECRET"] = "s";
  EXPECT_EQ(Resolve().rclone_config,
            "[azblob]\nclient_id = c\nclient_secret = s\ntenant = t\ntype = azureblob\n\n");
  sources.variables["AZURE_STORAGE_KEY"] = "k";
  EXPECT_EQ(Resolve().rclone_config, "[azblob]\nkey = k\ntype = azureblob\n\n");
}

TEST_F(AzureAccessTest, AdviceCoversTheLimitsOfRclone) {
  const auto advise = [&](ErrorReason reason) {
    const Status failure(Code::kUnknown, "failed", {}, reason);
    const Remedy advice =
        doctor::AdviseOnFailedTry(failure, {.remote = sources.remote, .put_only = true});
    return failure.WithRemedy(advice).message();
  };
  EXPECT_TRUE(testing::HasParts(advise(offsite::kRemoteAccessDenied), {"read permission"}));
  EXPECT_TRUE(testing::HasParts(advise(offsite::kRemoteCredentialsMissing), {"1.60"}));
}

TEST_F(StorageAccessTest, MovesSettingsOutOfAnExistingSection) {
  sources.rclone_config =
      dir.Write("c", "[s3]\ntype=s3\nprovider=Ceph\nendpoint=http://store.test\n");
  sources.variables["http_proxy"] = "plain.test:3128";
  sources.variables["https_proxy"] = "tls.test:3128";
  const config::StorageSettings expected{
      .endpoint = "http://store.test", .provider = "Ceph", .proxy_url = "http://plain.test:3128"};
  EXPECT_TRUE(Resolve().storage.settings == expected);
  EXPECT_EQ(Resolve().rclone_config, "[s3]\ntype = s3\n\n");
  EXPECT_FALSE(Resolve().has_other_options);
}

TEST_F(StorageAccessTest, KeepsOnlyTheCertificatesOfACaFile) {
  const std::string pem = "-----BEGIN CERTIFICATE-----\nabc\n-----END CERTIFICATE-----\n";
  sources.chosen.ca_file = dir.Write("ca", pem + "a private key\n" + pem);
  EXPECT_EQ(Resolve().storage.ca_pem, pem);
  sources.chosen.ca_file = dir.Write("empty", "");
  EXPECT_FALSE(ResolveAccess(files, sources).ok());
}

TEST_F(StorageAccessTest, GivesRcloneTheSameSettingsInAnyShell) {
  sources.chosen = {.endpoint = "https://storage.googleapis.com",
                    .kms_key_id = "alias/etcd",
                    .proxy_url = "http://proxy.test"};
  const Variables shell = {
      {"AWS_REGION", "elsewhere"}, {"HTTPS_PROXY", "other"}, {"NO_PROXY", "*"}};
  Variables applied =
      offsite::ApplyStorage(sources.remote, Resolve().storage.settings, true, shell);
  EXPECT_EQ(applied["RCLONE_S3_PROVIDER"], "GCS");
  EXPECT_EQ(applied["RCLONE_S3_SERVER_SIDE_ENCRYPTION"], "aws:kms");
  EXPECT_EQ(applied["RCLONE_S3_SSE_KMS_KEY_ID"], "alias/etcd");
  EXPECT_EQ(applied["RCLONE_S3_REGION"], "");
  EXPECT_EQ(applied["HTTPS_PROXY"], "http://proxy.test");
  EXPECT_EQ(applied["NO_PROXY"].find('*'), std::string::npos);
}

TEST_F(StorageAccessTest, AsksToKeepTheRcloneConfigOfANamedRemote) {
  sources.remote = "vault:etcd";
  sources.rclone_config = dir.Write("c", "[vault]\ntype = crypt\n");
  const InitOptions options{.destination = sources.remote, .access = Resolve()};
  Installation plan{.config_file = dir / "warden.yaml"};
  ASSERT_TRUE(PlanCopies(files, options, plan).ok());
  EXPECT_EQ(plan.needed_with_key.size(), 1U);
}

TEST_F(StorageAccessTest, RejectsALinkIntoTheBackupDirectory) {
  std::filesystem::create_directory(dir / "backups");
  std::filesystem::create_symlink(dir / "backups", dir / "link");
  const Installation plan{.backup_directory = dir / "backups", .remote = dir / "link"};
  EXPECT_EQ(CheckDestinationOwner(files, {}, plan, {}).code(), Code::kInvalidArgument);
}

TEST(StorageSettings, RejectsBadValuesWithoutQuotingThem) {
  const std::map<std::string, std::string> bad = {{"endpoint", "https://a:hunter2@store.test"},
                                                  {"proxy_url", "a:hunter2@proxy.test"},
                                                  {"region", "hunter2 }"},
                                                  {"account", "hunter2"},
                                                  {"secret", "hunter2"},
                                                  {"storage_class", "GLACIER"}};
  for (const auto& [name, value] : bad) {
    config::StorageSettings settings;
    const Status set = config::SetStorageValue(config::StorageScheme::kS3, name, value, settings);
    EXPECT_EQ(set.code(), Code::kInvalidArgument) << name;
    EXPECT_EQ(set.message().find("hunter2"), std::string::npos) << name;
  }
}

}  // namespace
}  // namespace warden::setup
