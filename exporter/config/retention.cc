#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/config/sections.h"

namespace warden::config {
namespace {

constexpr int kCountMax = 100'000;

// A key that holds a number of backups or periods.
template <int RetentionRule::*kCount>
void ReadCount(Reading& reading, const TreeNode& node, RetentionRule& rule) {
  if (const auto count = ReadNumber(reading, node, 0, kCountMax)) rule.*kCount = *count;
}

constexpr Field<RetentionRule> kRetentionRuleFields[] = {
    {"class", false,
     [](Reading& reading, const TreeNode& node, RetentionRule& rule) {
       if (auto name = ReadName(reading, node)) rule.backup_class = *std::move(name);
     }},
    {"keep_last", false, ReadCount<&RetentionRule::keep_last>},
    {"keep_within", false,
     [](Reading& reading, const TreeNode& node, RetentionRule& rule) {
       const auto within = ReadSeconds(reading, node);
       if (!within) return;
       rule.keep_within = *within;
       WarnOfMinutes(reading, node);
     }},
    {"hourly", false, ReadCount<&RetentionRule::hourly>},
    {"daily", false, ReadCount<&RetentionRule::daily>},
    {"weekly", false, ReadCount<&RetentionRule::weekly>},
    {"monthly", false, ReadCount<&RetentionRule::monthly>},
    {"yearly", false, ReadCount<&RetentionRule::yearly>},
    {"max_bytes", false,
     [](Reading& reading, const TreeNode& node, RetentionRule& rule) {
       const auto bytes = ReadBytes(reading, node);
       if (!bytes) return;
       rule.max_bytes = *bytes;
       WarnOfMissingUnit(reading, node);
     }},
};

void ReadRules(Reading& reading, const TreeNode& node, RetentionConfig& retention) {
  if (IsEmptyList(node) || !Expect(reading, node, Kind::kList)) return;
  std::set<std::string> classes;
  for (const TreeNode& child : node.children) {
    RetentionRule& rule = retention.rules.emplace_back();
    ReadMapping(reading, child, kRetentionRuleFields, rule);
    if (child.kind != Kind::kMapping) continue;
    if (rule.KeepsNothing()) {
      reading.Fail(
          child, "would delete every backup",
          "set keep_last, keep_within, hourly, daily, weekly, monthly, yearly or max_bytes");
    }
    if (!classes.insert(rule.backup_class).second) {
      reading.Fail(child, rule.backup_class.empty()
                              ? "is the second rule without a class"
                              : "is the second rule of class " + Quoted(rule.backup_class));
    }
  }
}

constexpr Field<RetentionConfig> kRetentionFields[] = {
    {"rules", true, ReadRules},
    {"keep_verified_min", false,
     [](Reading& reading, const TreeNode& node, RetentionConfig& retention) {
       if (const auto count = ReadNumber(reading, node, 1, kCountMax)) {
         retention.keep_verified_min = *count;
       }
     }},
    {"keep_quarantined", false,
     [](Reading& reading, const TreeNode& node, RetentionConfig& retention) {
       if (const auto count = ReadNumber(reading, node, 0, kCountMax)) {
         retention.keep_quarantined = *count;
       }
     }},
    {"keep_incidents", false,
     [](Reading& reading, const TreeNode& node, RetentionConfig& retention) {
       retention.keep_incidents = ReadNumber(reading, node, 0, kCountMax).value_or(0);
     }},
    {"scope", false,
     [](Reading& reading, const TreeNode& node, RetentionConfig& retention) {
       const auto text = ReadText(reading, node);
       if (!text) return;
       retention.is_cluster_wide = *text == "cluster";
       if (*text != "cluster" && *text != "host") {
         reading.Fail(node, "must be host or cluster, not " + Quoted(*text));
       }
     }},
    {"time_zone", false,
     [](Reading& reading, const TreeNode& node, RetentionConfig& retention) {
       retention.time_zone = ReadTimeZone(reading, node);
     }},
};

}  // namespace

TimeZone ReadTimeZone(Reading& reading, const TreeNode& node) {
  const auto name = ReadText(reading, node);
  if (!name) return {};
  const Result<TimeZone> zone = TimeZone::Load(*name);
  return reading.Check(node, zone.status()) ? *zone : TimeZone();
}

RetentionConfig ReadRetention(Reading& reading, const TreeNode& node) {
  RetentionConfig retention;
  ReadMapping(reading, node, kRetentionFields, retention);
  return retention;
}

void CheckClasses(Reading& reading, const TreeNode& node, const RetentionConfig& retention,
                  const std::vector<ScheduleConfig>& schedules) {
  const TreeNode* rules = node.Find("rules");
  if (rules == nullptr || retention.rules.empty()) return;
  std::vector<std::string_view> known;
  for (const RetentionRule& rule : retention.rules) known.push_back(rule.backup_class);
  if (std::ranges::find(known, "") != known.end()) return;
  std::set<std::string_view> unknown;
  for (const ScheduleConfig& schedule : schedules) {
    const std::string& name = schedule.backup_class;
    if (std::ranges::find(known, name) != known.end() || !unknown.insert(name).second) continue;
    const auto is_same = [&](std::string_view each) { return ToLower(each) == ToLower(name); };
    const auto same = std::ranges::find_if(known, is_same);
    const std::string_view meant = same != known.end() ? *same : NearestWord(name, known);
    reading.Warn(*rules, "there is no rule for class " + Quoted(name) +
                             ", which a schedule uses, so its backups are never deleted" +
                             (meant.empty() ? "" : "; there is a rule for class " + Quoted(meant)));
  }
}

void AppendRetentionKeys(std::vector<std::string>& keys, const std::string& prefix) {
  AppendKeys(keys, prefix, kRetentionFields);
  AppendKeys(keys, prefix + "rules[].", kRetentionRuleFields);
}

}  // namespace warden::config
