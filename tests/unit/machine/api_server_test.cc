// Tests the comparison of the API server's files with a snapshot.
#include "exporter/machine/api_server.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_file.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::machine {
namespace {

class ApiServerTest : public ::testing::Test {
 protected:
  ApiServerTest() {
    dir_.Write("pod.yaml",
               "kind: Pod\nspec:\n  containers:\n  - name: kube-apiserver\n"
               "    command: [kube-apiserver, --client-ca-file=/in/ca.crt,\n"
               "              --encryption-provider-config=/in/keys.yaml]\n"
               "    volumeMounts: [{name: files, mountPath: /in}]\n"
               "  volumes: [{name: files, hostPath: {path: " +
                   (dir_ / "ca.crt").parent_path().string() + "}}]\n");
    dir_.Write("ca.crt", "-----BEGIN CERTIFICATE-----\nfirst\n");
    dir_.Write("keys.yaml", "resources: [{resources: [secrets], providers: [{kms: {name: a}}]}]");
    Write("/registry/configmaps/kube-system/kube-root-ca.crt",
          "k8s -----BEGIN CERTIFICATE-----\nfirst\n");
  }

  void Write(const std::string& key, const std::string& value) {
    ++newest_;
    buckets_["key"].values[testing::RevisionKey(newest_)] =
        testing::KeyValue({key, newest_, newest_, 1, value});
  }
  // Returns the findings of this severity, one on each line.
  std::string FindingsText(Severity severity, const std::string& manifest = "pod.yaml") {
    const testing::MemoryFile file(testing::BoltFile(buckets_, {}).bytes());
    const auto keys = mvcc::KeySpace::Open(file, file.size());
    const auto needs = FindApiServerNeeds(*keys, newest_, {});
    std::string text;
    for (const Finding& each : RemarkOnApiServer(ReadApiServer(files_, dir_ / manifest), *needs))
      text += each.severity == severity ? each.found + "\n" : "";
    return text;
  }
  static void ExpectPart(const std::string& text, const std::string& part) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }

  testing::TempDir dir_;
  PosixFiles files_;
  testing::BoltBuckets buckets_ = testing::EtcdBuckets();
  std::int64_t newest_ = 6;
};

TEST_F(ApiServerTest, ReportsThisHostsFilesOrWhatIsNeeded) {
  ExpectPart(FindingsText(Severity::kNote), (dir_ / "keys.yaml").string());
  ExpectPart(FindingsText(Severity::kNote, "absent.yaml"), "control plane certificates");
  EXPECT_EQ(FindingsText(Severity::kWarning) + FindingsText(Severity::kWarning, "absent.yaml"), "");
}

TEST_F(ApiServerTest, DoesNotTakeABrokenManifestForAnAbsentOne) {
  dir_.Write("broken.yaml", "kind: Other");
  ExpectPart(FindingsText(Severity::kWarning, "broken.yaml"), "broken.yaml");
}

TEST_F(ApiServerTest, NeedsOnlyTheKeysOfLiveValues) {
  Write("/registry/secrets/shop/db", "k8s:enc:kms:v1:old:sealed");
  ExpectPart(FindingsText(Severity::kWarning), kubernetes::DescribeMark("k8s:enc:kms:v1:old:"));
  Write("/registry/secrets/shop/db", "k8s:enc:kms:v1:a:sealed");
  EXPECT_EQ(FindingsText(Severity::kWarning), "");
  ExpectPart(FindingsText(Severity::kNote), kubernetes::DescribeMark("k8s:enc:kms:v1:a:"));
}

TEST_F(ApiServerTest, ReportsTheKeysThatItCannotCheck) {
  Write("/registry/secrets/shop/db", "k8s:enc:kms:v1:a:sealed");
  ExpectPart(FindingsText(Severity::kWarning, "absent.yaml"),
             kubernetes::DescribeMark("k8s:enc:kms:v1:a:"));
  dir_.Write("keys.yaml", "kind: Other");
  EXPECT_TRUE(testing::HasParts(FindingsText(Severity::kWarning),
                                {"keys.yaml", "EncryptionConfiguration"}));
}

TEST_F(ApiServerTest, WarnsOfAnotherCertificateAuthority) {
  dir_.Write("ca.crt", "-----BEGIN CERTIFICATE-----\nsecond\n");
  const std::string foreign = FindingsText(Severity::kWarning);
  ExpectPart(foreign, "ca.crt");
  ExpectPart(foreign, "files extract");
  dir_.Write("ca.crt", "");
  ExpectPart(FindingsText(Severity::kWarning), "ca.crt");
  EXPECT_NE(FindingsText(Severity::kWarning), foreign);
}

TEST_F(ApiServerTest, ComparesTheWholeCertificateAndAcceptsABundle) {
  const std::string begin = "-----BEGIN CERTIFICATE-----\n";
  dir_.Write("ca.crt", begin + "first\nanother key\n");
  ExpectPart(FindingsText(Severity::kWarning), "ca.crt");
  dir_.Write("ca.crt", begin + "second\n-----END CERTIFICATE-----\n" + begin + "first\n");
  EXPECT_EQ(FindingsText(Severity::kWarning), "");
}

TEST_F(ApiServerTest, UnencryptedSecretsNeedTheIdentityProvider) {
  Write("/registry/secrets/shop/db", "k8s plain");
  ExpectPart(FindingsText(Severity::kWarning), "identity");
  dir_.Write("keys.yaml", "resources: [{resources: [secrets], providers: [{identity: {}}]}]");
  EXPECT_EQ(FindingsText(Severity::kWarning), "");
}

ApiServerFiles NodeWith(const std::string& ca, const std::string& providers,
                        const std::string& etcd_ca = "etcd") {
  const std::string begin = "-----BEGIN CERTIFICATE-----\n";
  return {.is_here = true,
          .ca_file = "ca.crt",
          .encryption_file = "keys.yaml",
          .ca = begin + ca,
          .keys = kubernetes::EncryptionKeys::Parse(
              "resources: [{resources: [secrets], providers: [" + providers + "]}]", "keys.yaml"),
          .etcd_ca_file = "etcd/ca.crt",
          .etcd_ca = begin + etcd_ca};
}

TEST(ApiServersTest, NamesOnlyTheNodesThatDoNotFitUnlessTheirCheckIsIgnored) {
  const ApiServerNeeds needs{.published_ca = "ours",
                             .samples = {{"/registry/secrets/a/b", "k8s:enc:kms:v1:old:x"}}};
  const std::map<std::string, ApiServerFiles> nodes = {
      {"node-1", NodeWith("ours", "{kms: {name: old}}")},
      {"node-2", NodeWith("ours", "{kms: {name: new}}")},
      {"node-3", NodeWith("theirs", "{kms: {name: old}}")}};

  const std::string refusal = CheckApiServers(nodes, needs, {}).status().message();
  EXPECT_TRUE(testing::HasParts(refusal, {"node-3", "node-2", "--ignore ca,encryption"}));
  EXPECT_EQ(refusal.find("node-1"), std::string::npos) << refusal;
  EXPECT_FALSE(CheckApiServers(nodes, needs, {"ca"}).ok());
  EXPECT_EQ(CheckApiServers(nodes, needs, {"ca", "encryption"})->size(), 2);
}

TEST(ApiServersTest, ComparesTheNodesWithEachOtherWhereTheSnapshotShowsNothing) {
  const std::string one = "{kms: {name: one}}";
  const std::string two = "{kms: {name: two}}";
  const auto agrees = [&](const ApiServerFiles& other) {
    return CheckApiServers({{"a", NodeWith("ours", one)}, {"b", other}}, {}, {}).ok();
  };
  EXPECT_TRUE(agrees(NodeWith("ours", one + "," + two))) << "the first step of a rotation";
  EXPECT_FALSE(agrees(NodeWith("ours", two + "," + one)));
  EXPECT_FALSE(agrees(NodeWith("ours", "{identity: {}}," + one)));
  EXPECT_FALSE(agrees(NodeWith("theirs", one)));
  EXPECT_FALSE(agrees(NodeWith("ours", one, "other")));
}

}  // namespace
}  // namespace warden::machine
