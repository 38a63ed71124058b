#include "exporter/manual/values.h"

#include <gtest/gtest.h>

#include "exporter/manual/markdown.h"

namespace warden::manual {
namespace {

std::string Filled(std::string_view text, const Values& values) {
  Block page = ParseMarkdown(text);
  FillIn(page, values);
  return PlainText(page.children.at(0).runs);
}

const Values kValues{
    .cluster = "staging",
    .variables = {
        {"CLUSTER", "staging"}, {"ENDPOINT", "https://10.0.0.13:2379"}, {"NAME", "a'b $(reboot)"}}};

TEST(ManualValues, AreFilledIntoCommands) {
  EXPECT_EQ(Filled("```sh\nx --cluster \"$CLUSTER\" $ENDPOINT\n```", kValues),
            "x --cluster staging https://10.0.0.13:2379\n");
}

TEST(ManualValues, CannotBecomeCommands) {
  EXPECT_EQ(Filled("```sh\nx \"$NAME\"\n```", kValues), "x 'a'\\''b $(reboot)'\n");
  EXPECT_EQ(Filled("```sh\nx \"/a/$NAME\"\n```", kValues), "x \"/a/$NAME\"\n")
      << "inside other quotes the value would be read";
}

TEST(ManualValues, UnknownVariablesStay) {
  EXPECT_EQ(Filled("```sh\nR=$(id -u) \"$REVISION\" '^etcd$'\n```", kValues),
            "R=$(id -u) \"$REVISION\" '^etcd$'\n");
}

TEST(ManualValues, ReplaceTheExampleOfTheEnvironment) {
  constexpr std::string_view kExample = "```sh\nexport CLUSTER=prod\nexport ETCDCTL_CERT=x\n```";
  Values values = kValues;
  EXPECT_EQ(Filled(kExample, values), "export CLUSTER=prod\nexport ETCDCTL_CERT=x\n")
      << "unknown values leave the example";
  values.environment = "export CLUSTER=staging";
  EXPECT_EQ(Filled(kExample, values), "export CLUSTER=staging\n");
  EXPECT_EQ(Filled("```\nexport CLUSTER=prod\n```", values), "export CLUSTER=prod\n")
      << "no commands";
}

TEST(ManualValues, QueriesNameTheCluster) {
  EXPECT_EQ(
      Filled("```promql\nup{etcd_cluster=\"prod\"} + up{etcd_cluster=\"prod\"}\n```", kValues),
      "up{etcd_cluster=\"staging\"} + up{etcd_cluster=\"staging\"}\n");
}

}  // namespace
}  // namespace warden::manual
