// The rules that stand for a webhook section without any.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>

#include "exporter/config/yaml.h"
#include "tests/unit/config/config_file.h"

namespace warden::config {
namespace {

// What the first rule that matches says; "none" if none does.
std::string ActionFor(const std::string& alertname, const std::string& severity = "warning",
                      const std::string& backup = "") {
  const Labels labels = {
      {"alertname", alertname}, {"severity", severity}, {"job", "etcd"}, {"backup", backup}};
  for (const WebhookRule& rule : DefaultRules()) {
    const bool matches = std::ranges::all_of(
        rule.match, [&](const Matcher& matcher) { return matcher.Matches(labels); });
    if (matches) return std::string(RuleActionName(rule.action));
  }
  return "none";
}

TEST(DefaultRules, KnowTheAlertsOfEtcdsOwnMixinAndOurs) {
  const std::pair<const char*, const char*> cases[] = {
      {"etcdInsufficientMembers", "snapshot-all-members"},
      {"etcdNoLeader", "snapshot-all-members"},
      {"EtcdQuorumLost", "snapshot-all-members"},
      {"etcdDatabaseQuotaLowSpace", "pin-before"},
      {"etcdExcessiveDatabaseGrowth", "pin-before"},
      {"EtcdCorruptAlarm", "pin-before"},
      {"etcdMembersDown", "none"},
      {"etcdHighCommitDurations", "none"},
      {"KubePodCrashLooping", "none"},
      {"NodeFilesystemNoSpace", "none"},
      {"notetcdNoLeader", "none"},
      {"Watchdog", "none"},
  };
  for (const auto& [alertname, action] : cases) {
    EXPECT_EQ(ActionFor(alertname), action) << alertname;
  }
  EXPECT_EQ(ActionFor("etcdMembersDown", "critical"), "snapshot");
  EXPECT_EQ(ActionFor("EtcdWardenDown", "critical"), "none");
  EXPECT_EQ(ActionFor("KubeAPIDown", "critical"), "none");
}

std::string ReadAlertsFile(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream(WARDEN_SOURCE_DIR "/alerts/" + name).rdbuf();
  return text.str();
}

std::string TextOf(const TreeNode* mapping, std::string_view key) {
  const TreeNode* node = mapping == nullptr ? nullptr : mapping->Find(key);
  return node == nullptr ? "" : node->text;
}

// The action that the manual's table gives for an alert that it names, or an empty string.
std::string FindDocumentedAction(const std::string& manual, const std::string& alertname) {
  const std::size_t table = manual.find("| Alerts | Default action |");
  const std::size_t name = manual.find("`" + alertname + "`", table);
  if (name > manual.find("\n\n", table)) return "";
  const std::string_view cell = std::string_view(manual).substr(manual.find(" | ", name) + 3);
  if (cell.starts_with("Snapshot every member")) return "snapshot-all-members";
  return cell.starts_with("Pin the previous backup") ? "pin-before" : "none";
}

void ExpectDocumentedAction(const std::string& manual, const TreeNode& rule) {
  const std::string name = TextOf(&rule, "alert");
  const std::string severity = TextOf(rule.Find("labels"), "severity");
  const std::string backup = TextOf(rule.Find("labels"), "backup");
  std::string expected = FindDocumentedAction(manual, name);
  if (expected.empty()) {
    const bool is_forwarded = name.starts_with("Etcd");
    expected = backup == "true" || (is_forwarded && severity == "critical") ? "snapshot" : "none";
  }
  EXPECT_EQ(ActionFor(name, severity, backup), expected) << name;
  // The manual promises a backup for every quota warning, including one that the table forgets.
  if (TextOf(rule.Find("annotations"), "summary").find("quota") != std::string::npos) {
    EXPECT_EQ(expected, "pin-before") << name;
  }
}

TEST(DefaultRules, DoWhatTheManualSaysForEveryShippedAlert) {
  const std::string manual = ReadAlertsFile("README.md");
  int alerts = 0;
  for (const char* file : {"etcd-warden.rules.yml", "etcd-native.rules.yml"}) {
    Problems problems;
    const auto root = ReadYaml(ReadAlertsFile(file), problems);
    ASSERT_NE(root, nullptr) << file;
    for (const TreeNode& group : root->Find("groups")->children) {
      for (const TreeNode& rule : group.Find("rules")->children) {
        if (rule.Find("alert") == nullptr) continue;
        ExpectDocumentedAction(manual, rule);
        ++alerts;
      }
    }
  }
  EXPECT_GT(alerts, 50);
}

TEST(DefaultRules, TakeABackupForAnyAlertThatAsksForOne) {
  EXPECT_EQ(ActionFor("SomeAlertOfYours", "warning", "true"), "snapshot");
  EXPECT_EQ(ActionFor("SomeAlertOfYours", "warning", "false"), "none");
}

TEST(DefaultRules, HoldWhatTheyAskForAndRest) {
  for (const WebhookRule& rule : DefaultRules()) {
    EXPECT_FALSE(rule.match.empty());
    EXPECT_EQ(rule.backup_class, kAlertClass);
    EXPECT_GE(rule.hold, Seconds(7 * 24 * 3600));
    EXPECT_LE(rule.hold, kHoldMax);
    EXPECT_GT(rule.cooldown, Seconds(0));
    EXPECT_FALSE(rule.dry_run);
  }
}

TEST_F(ConfigFile, HasTheDefaultRulesWithoutRules) {
  const std::string text =
      "clusters: [{name: a, endpoints: ['https://e:1'], backup: {directory: b}}]\n"
      "webhook:\n  bearer_token_file: token\n";
  const auto config = LoadText(text);
  ASSERT_TRUE(config.ok()) << config.status().message();
  EXPECT_EQ((**config).webhook->rules.size(), DefaultRules().size());
  const auto own = LoadText(text + "  rules: [{match: ['a=b']}]\n");
  ASSERT_TRUE(own.ok()) << own.status().message();
  EXPECT_EQ((**own).webhook->rules.size(), 1U);
}

}  // namespace
}  // namespace warden::config
