// tests/deploy/rule_overrides_test.py evaluates the edited rules with promtool.
#include "exporter/setup/rule_overrides.h"

#include <gtest/gtest.h>

#include <string>

namespace warden::setup {
namespace {

Result<PrometheusRules> Override(std::string_view yaml) {
  static const Result<PrometheusRules> built_in = LoadBuiltInRules();
  if (!built_in.ok()) return built_in.error();
  return ApplyRuleOverrides(*built_in, yaml, "overrides.yaml");
}

PrometheusRules OverrideAlert(const std::string& name, const std::string& settings) {
  Result<PrometheusRules> rules = Override("alerts: {" + name + ": " + settings + "}");
  if (!rules.ok()) {
    ADD_FAILURE() << rules.error().message();
    return {};
  }
  std::erase_if(*rules, [&](const PrometheusRule& rule) { return rule.alert != name; });
  return *rules;
}

TEST(RuleOverrides, EmptyOverridesChangeNothing) {
  const auto rules = Override("alerts: {}");
  ASSERT_TRUE(rules.ok());
  EXPECT_TRUE(*rules == *LoadBuiltInRules());
}

TEST(RuleOverrides, StagesShareLabelsButNotSeverityOrDelay) {
  const PrometheusRules rules = OverrideAlert(
      "EtcdMemberUnreachable",
      "{for: 7m, severity: critical, labels: {team: db}, escalated: {severity: page}}");
  ASSERT_EQ(rules.size(), 2U);
  EXPECT_EQ(rules[0].labels.at("severity"), "page");
  EXPECT_EQ(rules[0].labels.at("team"), "db");
  EXPECT_NE(rules[0].pending_for, "7m");
  EXPECT_EQ(rules[1].labels.at("severity"), "critical");
  EXPECT_EQ(rules[1].pending_for, "7m");
}

TEST(RuleOverrides, StagesWithEqualSeverityBecomeOneRule) {
  EXPECT_EQ(OverrideAlert("EtcdMemberUnreachable", "{severity: critical}").size(), 1U);
}

TEST(RuleOverrides, DisablingRemovesBothStages) {
  EXPECT_TRUE(OverrideAlert("EtcdMemberUnreachable", "{enabled: false}").empty());
}

TEST(RuleOverrides, SiteLabelsAreReplacedEverywhere) {
  const auto rules = Override("{site_labels: [tenant], labels: {env: prod}}");
  ASSERT_TRUE(rules.ok());
  const std::string text = FormatRules(*rules);
  EXPECT_EQ(text.find("datacenter"), std::string::npos);
  EXPECT_NE(text.find("(tenant, etcd_cluster)"), std::string::npos);
}

TEST(RuleOverrides, StillAcceptsTheDeprecatedQuotaThreshold) {
  EXPECT_TRUE(Override("alerts: {EtcdQuotaHigh: {thresholds: {fallback: 0.7}}}").ok());
}

TEST(LinkRuleFileTo, KeepsThePublicLinkOfADeadDaemon) {
  const std::string text = LinkRuleFileTo("etcd-warden.rules.yml", "http://backup:12379");
  EXPECT_NE(text.find("runbook_url: http://backup:12379/docs/EtcdQuorumLost\n"), std::string::npos);
  EXPECT_NE(text.find("/alerts/runbooks/EtcdWardenDown.md\n"), std::string::npos);
  EXPECT_TRUE(text.ends_with('\n'));
}

TEST(RuleOverrides, RejectsInvalidOverrides) {
  for (const char* yaml : {
           "[",
           "text",
           "alert: {}",
           "alerts: [EtcdQuorumLost]",
           "alerts: {EtcdQuorumLots: {for: 1m}}",
           "alerts: {'': {for: 1m}}",
           "alerts: {EtcdQuorumLost: false}",
           "alerts: {EtcdQuorumLost: {for: 5}}",
           "alerts: {EtcdQuorumLost: {enabled: maybe}}",
           "alerts: {EtcdQuorumLost: {severity: 'a b'}}",
           "alerts: {EtcdQuorumLost: {escalated: {for: 1m}}}",
           "alerts: {EtcdQuorumLost: {labels: {severity: page}}}",
           "alerts: {EtcdQuorumLost: {annotations: {a-b: c}}}",
           "alerts: {EtcdQuotaHigh: {thresholds: {share: 0.7}}}",
           "alerts: {EtcdCertificateExpiring: {thresholds: {days: 30d}}}",
           "alerts: {EtcdCertificateExpiring: {thresholds: {days: -1}}}",
           "alerts: {EtcdCertificateExpiring: {thresholds: {lifetime_share: 20}}}",
           "labels: {env: prod}",
           "replica_labels: [region]",
           "replica_labels: [member_id]",
           "runbook_url: https://wiki.example.com",
           "site_labels: region",
           "site_labels: [[region]]",
           "site_labels: [instance]",
       }) {
    EXPECT_EQ(Override(yaml).status().code(), Code::kInvalidArgument) << yaml;
  }
}

}  // namespace
}  // namespace warden::setup
