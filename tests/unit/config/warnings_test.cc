#include "exporter/config/warnings.h"

#include <gtest/gtest.h>

#include "tests/unit/config/config_file.h"

namespace warden::config {
namespace {

class Warnings : public ConfigFile {
 protected:
  // By whom they are about: "a auth", "tls insecure_skip_verify", "probe.allowed_targets".
  std::vector<std::string> Of(const std::string& text) {
    const auto config = LoadText(text);
    EXPECT_TRUE(config.ok()) << config.status().message();
    std::vector<std::string> found;
    if (!config.ok()) return found;
    for (const Finding& warning : FindWarnings(**config)) {
      const std::string who = warning.cluster + warning.subject;
      found.push_back((who.empty() ? "" : who + " ") +
                      warning.found.substr(0, warning.found.find(':')));
    }
    return found;
  }
};
using Strings = std::vector<std::string>;

TEST_F(Warnings, AreOfPasswordsThatAnybodyMayGet) {
  const std::string auth = ", auth: {username: u, password_file: password}";
  const auto cluster = [](const std::string& endpoints, const std::string& more) {
    return "clusters: [{name: a, endpoints: [" + endpoints + "]" + more + "}]\n";
  };
  EXPECT_EQ(Of(cluster("'https://e:1'", auth)), Strings());
  EXPECT_EQ(Of(cluster("'http://e:1'", "")), Strings());
  EXPECT_EQ(Of(cluster("'unix:///e'", auth)), Strings());
  EXPECT_EQ(Of(cluster("'https://d:1', 'http://e:1'", auth)), Strings{"a auth"});
  EXPECT_EQ(Of(cluster("'e:1'", ", auth: {backup: {username: u, password_file: password}}")),
            Strings{"a auth"});
  EXPECT_EQ(Of(cluster("'https://e:1'", auth + ", tls: {insecure_skip_verify: true}")),
            Strings{"a insecure_skip_verify"});
}

TEST_F(Warnings, AreOfProbesThatAskTooMuch) {
  const std::string auth = "auth: {username: u, password_file: password}";
  const auto probe = [](const std::string& allowed, const std::string& module) {
    return "clusters: [{name: a, endpoints: ['https://e:1']}]\nprobe: {allowed_targets: [" +
           allowed + "], modules: [{name: m" + module + "}]}\n";
  };
  EXPECT_EQ(Of(probe("'e:2379'", "")), Strings());
  EXPECT_EQ(Of(probe("'e:2379', f", "")), Strings{"probe.allowed_targets"});
  EXPECT_EQ(Of(probe("'e:2379'", ", tls: {}, " + auth)), Strings());
  EXPECT_EQ(Of(probe("'e:2379'", ", " + auth)), Strings{"m auth"});
  EXPECT_EQ(Of(probe("'e:2379'", ", tls: {insecure_skip_verify: true}, " + auth)),
            Strings{"m auth"});
  EXPECT_EQ(Of(probe("'e:2379'", ", tls: {insecure_skip_verify: true}")),
            Strings{"m insecure_skip_verify"});
}

TEST_F(Warnings, AreOfASectionThatNothingUses) {
  const auto text = [](const std::string& space, const std::string& webhook) {
    return "clusters: [{name: a, endpoints: ['https://e:1'], backup: {directory: b}, space: " +
           space + "}]\n" + webhook;
  };
  const std::string rule =
      "webhook: {bearer_token_file: password, rules: [{match: ['a=b'], action: free-space}]}\n";
  EXPECT_EQ(Of(text("{}", "")), Strings{"a space"});
  EXPECT_EQ(Of(text("{every: 1d}", "")), Strings());
  EXPECT_EQ(Of(text("{}", rule)), Strings());
}

}  // namespace
}  // namespace warden::config
