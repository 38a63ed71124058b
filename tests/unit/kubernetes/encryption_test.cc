// Keys are matched as the API server matches them, and Secrets stay hidden.
#include "exporter/kubernetes/encryption.h"

#include <gtest/gtest.h>

#include "exporter/kubernetes/present.h"

namespace warden::kubernetes {
namespace {

std::string RuleFor(const std::string& resource, const std::string& name) {
  return "- {resources: ['" + resource + "'], providers: [{secretbox: {keys: [{name: '" + name +
         "', secret: YQ==}]}}]}\n";
}

TEST(EncryptionKeys, UsesOnlyTheMostSpecificRuleAndWholeNames) {
  const std::string hour = "key-2026-02-12T22:";
  const auto keys = EncryptionKeys::Parse("resources:\n" + RuleFor("secrets", hour + "27:05Z") +
                                              RuleFor("*.apps", "apps") + RuleFor("*.", "core") +
                                              RuleFor("*.*", "any"),
                                          "file");
  ASSERT_TRUE(keys.ok()) << keys.status().message();
  const auto reads = [&](const std::string& resource, const std::string& name) {
    return keys->CanRead("/kubernetes.io/" + resource + "/a/b",
                         "k8s:enc:secretbox:v1:" + name + ":\x01");
  };
  EXPECT_TRUE(reads("secrets", hour + "27:05Z"));
  EXPECT_FALSE(reads("secrets", hour + "41:00Z"));
  EXPECT_FALSE(reads("secrets", "any"));
  EXPECT_TRUE(reads("deployments", "apps"));
  EXPECT_FALSE(reads("deployments", "core"));
  EXPECT_TRUE(reads("configmaps", "core"));
  EXPECT_FALSE(reads("configmaps", "any"));
  EXPECT_TRUE(reads("jobs", "any"));
}

TEST(EncryptionMark, IncludesColonsInTheKeyNameButNotInTheCiphertext) {
  for (const std::string provider : {"aescbc", "aesgcm"}) {
    for (const char* name : {"key1", "key-2026-02-12T22:27:05Z"}) {
      const std::string mark = "k8s:enc:" + provider + ":v1:" + name + ":";
      EXPECT_EQ(EncryptionMark(mark + std::string(32, '\x01')), mark);
    }
    const std::string mark = "k8s:enc:" + provider + ":v1:key1:";
    EXPECT_EQ(EncryptionMark(mark + "a:" + std::string(30, '\x01')), mark);
  }
}

TEST(HideSecret, ShowsOnlyAnnotationsThatAreKnownToBeHarmless) {
  ParsedJson secret = *ParseJson(
      R"({"metadata":{"annotations":{"a.io/copy":"UFJJVg==","meta.helm.sh/release-name":"x"}}})");
  HideSecret(secret);
  EXPECT_EQ(secret["metadata"]["annotations"]["a.io/copy"], "(hidden)");
  EXPECT_EQ(secret["metadata"]["annotations"]["meta.helm.sh/release-name"], "x");
}

}  // namespace
}  // namespace warden::kubernetes
