// objects_test.py compares the decoder with a real API server. These tests cover the inputs that an
// API server cannot produce.
#include "exporter/kubernetes/decode.h"

#include <gtest/gtest.h>

#include "exporter/kubernetes/encryption.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"
#include "exporter/kubernetes/yaml.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

namespace warden::kubernetes {
namespace {

using testing::WireBytes;
using testing::WireVarint;

std::string StoredAs(const std::string& version, const std::string& kind, const std::string& raw) {
  return std::string(kProtobufMark) + WireBytes(1, WireBytes(1, version) + WireBytes(2, kind)) +
         WireBytes(2, raw);
}

TEST(Decode, KeepsZeroAndFalseOnlyWhereTheyWereSet) {
  const std::string spec = WireVarint(1, 0) + WireVarint(5, 0) + WireVarint(7, 0);
  const auto decoded = Decode(StoredAs("apps/v1", "Deployment", WireBytes(2, spec)));
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(DumpJson(decoded->json["spec"]), R"({"replicas":0,"selector":null})");
}

TEST(Decode, ReportsUnknownFieldsAndKinds) {
  const auto decoded = Decode(StoredAs("v1", "Pod", WireBytes(2, WireVarint(999, 1))));
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(decoded->unknown_fields, std::vector<std::string>{"spec.unknownField999"});
  EXPECT_EQ(FieldAt(decoded->json, "spec.unknownField999"), ParsedJson::array({1}));
  const Status unknown = Decode(StoredAs("route.openshift.io/v1", "Route", "")).status();
  EXPECT_TRUE(testing::HasParts(unknown.message(), {"Route", "route.openshift.io/v1"}));
  EXPECT_EQ(Decode(StoredAs("v1", "Pod", WireBytes(2, "\x0a\x7f"))).status().code(),
            Code::kDataLoss);
}

TEST(Yaml, QuotesWhatWouldBeReadAsAnotherType) {
  const auto json =
      ParseJson(R"({"on": "010", "a": [{"b": "x\ny\n", "c": {}}, "", "1e3", "a: b"]})");
  EXPECT_EQ(FormatYaml(*json),
            "a:\n- b: |\n    x\n    y\n  c: {}\n- \"\"\n- \"1e3\"\n- \"a: b\"\n\"on\": \"010\"\n");
}

TEST(Secret, HidesAllValuesButMarksChanges) {
  const auto make = [](const std::string& password) {
    return ParsedJson{{"data", {{"password", password}, {"user", "PRIVATE"}}},
                      {"unknownField9", {"PRIVATE"}},
                      {"metadata", {{"annotations", {{"kapp.k14s.io/original", "{PRIVATE}"}}}}}};
  };
  const ParsedJson before = make("PRIVATE1");
  ParsedJson after = make("PRIVATE2");
  HideSecret(after, &before);
  EXPECT_EQ(DumpJson(after).find("PRIVATE"), std::string::npos);
  EXPECT_EQ(DumpJson(after["data"]),
            R"json({"password":"(hidden, changed)","user":"(hidden)"})json");
}

TEST(Encryption, ErrorsNameTheKeyAndNeverItsSecret) {
  const auto parse = [](const std::string& secret) {
    return EncryptionKeys::Parse(
        "resources:\n- resources: [secrets]\n  providers:\n  - aesgcm: {keys: [{name: k, secret: " +
            secret + "}]}\n",
        "file");
  };
  EXPECT_EQ(parse("PRIVATE").status().code(), Code::kInvalidArgument);
  EXPECT_EQ(parse("PRIVATE").status().message().find("PRIVATE"), std::string::npos);
  const EncryptionKeys keys = *parse("MDEyMzQ1Njc4OWFiY2RlZg==");
  const auto error = [&](const std::string& mark, Code code) {
    const Status status =
        keys.Decrypt("/registry/secrets/a/b", mark + std::string(64, 'x')).status();
    EXPECT_EQ(status.code(), code) << mark;
    return status.message() + "\n";
  };
  std::string messages = error("k8s:enc:aesgcm:v1:k:", Code::kFailedPrecondition);
  messages += error("k8s:enc:aescbc:v1:old:", Code::kFailedPrecondition);
  messages += error("k8s:enc:kms:v2:vault:", Code::kUnimplemented);
  testing::ExpectGoldenText("kubernetes_decryption_errors", messages);
  EXPECT_FALSE(keys.CanRead("/registry/secrets/a/b", "{}")) << "the provider identity is missing";
  EXPECT_TRUE(keys.CanRead("/registry/configmaps/a/b", "{}"));
}

TEST(Clean, LeavesNoTraceOfTheOldBinding) {
  ParsedJson volume =
      *ParseJson(R"({"kind":"PersistentVolume","spec":{"claimRef":{"name":"data","uid":"old"}}})");
  Clean(volume);
  EXPECT_EQ(volume["spec"]["claimRef"], *ParseJson(R"({"name":"data"})"));
  ParsedJson claim =
      *ParseJson(R"({"metadata":{"annotations":{"pv.kubernetes.io/bind-completed":"yes"}}})");
  Clean(claim);
  EXPECT_TRUE(claim["metadata"].empty());
}

}  // namespace
}  // namespace warden::kubernetes
