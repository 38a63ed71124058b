#include "exporter/setup/alert_rules.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "exporter/base/alert_names.h"
#include "exporter/base/json.h"
#include "exporter/base/text.h"
#include "exporter/config/yaml.h"
#include "exporter/manual/pages.h"

namespace warden::setup {
namespace {

constexpr std::size_t kRuleFileBytesMax = 16 << 20;
constexpr std::string_view kRunbookPath = "/docs/";

std::string ReadRuleField(const config::TreeNode& node, std::string_view key) {
  const config::TreeNode* field = node.Find(key);
  return field == nullptr ? "" : field->text;
}

RuleStrings ReadRuleStrings(const config::TreeNode& rule, std::string_view key) {
  RuleStrings strings;
  if (const config::TreeNode* mapping = rule.Find(key)) {
    for (const config::TreeNode& entry : mapping->children) strings[entry.key] = entry.text;
  }
  return strings;
}

// A literal block is easier to read, but cannot hold every text.
bool FitsLiteralBlock(const std::string& text) {
  const auto is_plain = [](char each) { return each == '\n' || absl::ascii_isprint(each); };
  return text == absl::StripAsciiWhitespace(text) && std::ranges::all_of(text, is_plain);
}

std::string FormatRuleField(std::size_t indent, std::string_view key, const std::string& value) {
  const std::string margin(indent, ' ');
  const bool needs_escapes = value.find_first_of("\n\"") != std::string::npos;
  // A JSON string is also a quoted YAML string.
  if (!needs_escapes || !FitsLiteralBlock(value))
    return fmt::format("{}{}: {}\n", margin, key, DumpJson(Json(value)));
  std::string text = fmt::format("{}{}: |-\n", margin, key);
  for (const std::string_view line : Split(value, '\n'))
    text += fmt::format("{}  {}\n", margin, line);
  return text;
}

std::string FormatRule(const PrometheusRule& rule) {
  const std::string expr =
      FormatRuleField(4, "expr", std::string(absl::StripAsciiWhitespace(rule.expr)));
  if (rule.alert.empty()) return fmt::format("  - record: {}\n{}", rule.record, expr);

  std::string text = fmt::format("  - alert: {}\n{}", rule.alert, expr);
  if (!rule.pending_for.empty()) text += fmt::format("    for: {}\n", rule.pending_for);
  std::vector<std::string> labels;
  for (const auto& [name, value] : rule.labels)
    labels.push_back(fmt::format("{}: {}", name, DumpJson(Json(value))));
  text += fmt::format("    labels: {{{}}}\n    annotations:\n", Join(labels, ", "));
  for (const auto& [name, value] : rule.annotations) text += FormatRuleField(6, name, value);
  return text;
}

// These fire while the daemon cannot serve its runbooks.
bool FiresWithoutDaemon(std::string_view alert) {
  return alert == alerts::kWardenDown || alert == alerts::kWardenInstanceDown ||
         alert == alerts::kWardenAbsent || alert == alerts::kNoLeader;
}

// Returns the URL of the daemon that most runbook links point to. A single link is not enough,
// because it may come from an override.
std::optional<std::string> FindLinkedDaemon(std::string_view rule_file) {
  constexpr std::string_view kKey = "runbook_url: ";
  std::map<std::string_view, int> counts;
  int links = 0;
  for (const std::string_view line : Split(rule_file, '\n')) {
    std::string_view link = Trim(line);
    if (!link.starts_with(kKey)) continue;
    ++links;
    link.remove_prefix(kKey.size());
    // FormatRules quotes the links, and LinkRuleFileTo does not.
    if (link.starts_with('"') && link.size() > 2) link = link.substr(1, link.size() - 2);
    const std::size_t path = link.rfind(kRunbookPath);
    if (!link.starts_with("http") || path == std::string_view::npos) continue;
    if (HasOnly(link.substr(path + kRunbookPath.size()), "")) ++counts[link.substr(0, path)];
  }
  for (const auto& [url, count] : counts) {
    if (2 * count > links) return std::string(url);
  }
  return std::nullopt;
}

}  // namespace

std::vector<std::string> RuleFileNames() {
  return {"etcd-warden.rules.yml", "etcd-native.rules.yml"};
}

Result<PrometheusRules> LoadBuiltInRules() {
  PrometheusRules rules;
  for (const std::string& file : RuleFileNames()) {
    config::Problems problems;
    const auto root = config::ReadYaml(manual::FindPage(file)->file(), problems);
    WARDEN_RETURN_IF_ERROR(problems.ToStatus(file));
    for (const config::TreeNode& group : root->Find("groups")->children) {
      for (const config::TreeNode& rule : group.Find("rules")->children) {
        rules.push_back({.file = file,
                         .group = ReadRuleField(group, "name"),
                         .alert = ReadRuleField(rule, "alert"),
                         .record = ReadRuleField(rule, "record"),
                         .expr = ReadRuleField(rule, "expr"),
                         .pending_for = ReadRuleField(rule, "for"),
                         .labels = ReadRuleStrings(rule, "labels"),
                         .annotations = ReadRuleStrings(rule, "annotations")});
      }
    }
  }
  return rules;
}

std::string LinkRuleFileTo(const std::string& name, const std::string& daemon_url) {
  const std::string file(manual::FindPage(name)->file());
  std::vector<std::string> lines;
  std::string_view alert;
  for (const std::string_view line : Split(file, '\n')) {
    constexpr std::string_view kAlert = "  - alert: ";
    constexpr std::string_view kLink = "      runbook_url: ";
    if (line.starts_with(kAlert)) alert = line.substr(kAlert.size());
    const bool is_replaced = line.starts_with(kLink) && !FiresWithoutDaemon(alert);
    lines.push_back(is_replaced ? fmt::format("{}{}{}{}", kLink, daemon_url, kRunbookPath, alert)
                                : std::string(line));
  }
  return Join(lines, "\n");
}

Status KeepRunbookLinks(Files& files, const Files::Path& directory, PrometheusRules& rules) {
  WARDEN_ASSIGN_OR_RETURN(
      const auto installed,
      IfPresent(files.ReadAll(directory / RuleFileNames().front(), kRuleFileBytesMax)));
  const std::optional<std::string> daemon_url = FindLinkedDaemon(installed.value_or(""));
  if (!daemon_url) return {};
  for (PrometheusRule& rule : rules) {
    if (rule.alert.empty() || FiresWithoutDaemon(rule.alert)) continue;
    rule.annotations["runbook_url"] = fmt::format("{}{}{}", *daemon_url, kRunbookPath, rule.alert);
  }
  return {};
}

std::string FormatRules(const PrometheusRules& rules) {
  std::string text = "# Generated file. Change your overrides instead of editing it.\n";
  text += rules.empty() ? "groups: []\n" : "groups:\n";
  std::string_view group;
  for (const PrometheusRule& rule : rules) {
    if (rule.group != group) text += fmt::format("- name: {}\n  rules:\n", rule.group);
    group = rule.group;
    text += FormatRule(rule);
  }
  return text;
}

}  // namespace warden::setup
