#include "exporter/setup/rule_overrides.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/config/fields.h"
#include "exporter/setup/template_check.h"

namespace warden::setup {
namespace {

using config::TreeNode;

// The generated expressions mark each adjustable number: "> 14 # threshold: days".
constexpr std::string_view kThresholdMarker = " # threshold: ";

// These labels tell the alerts of one rule apart, so a fixed value would make them collide.
constexpr auto kReservedRuleLabels = std::to_array<std::string_view>(
    {"address", "alert", "alertname", "alertstate", "cause", "destination", "etcd_cluster",
     "etcd_endpoint", "instance", "job", "member", "member_id", "peer", "severity", "use"});

// These two must match clusterLabels and replicaLabels in alerts/config.libsonnet.
std::vector<std::string> DefaultSiteLabels() {
  return {"cluster", "site", "region", "datacenter", "env"};
}

std::vector<std::string> DefaultReplicaLabels() {
  return {"job",     "instance",          "pod", "node", "host", "hostname", "zone",
          "replica", "prometheus_replica"};
}

// It applied only without a daemon's diagnosis, which the quota rules now require.
bool IsDeprecatedThreshold(const PrometheusRule& rule, std::string_view name) {
  return name == "fallback" &&
         (rule.alert == alerts::kQuotaHigh || rule.alert == alerts::kQuotaCritical);
}

// Sets the threshold `name`, and returns the names of all thresholds in `expr`.
std::set<std::string> SetThreshold(std::string& expr, std::string_view name,
                                   std::string_view value) {
  std::set<std::string> names;
  std::vector<std::string> lines;
  for (const std::string_view line : Split(expr, '\n')) {
    lines.emplace_back(line);
    const std::size_t end = line.find(kThresholdMarker);
    if (end == std::string_view::npos) continue;
    const std::string_view marked = line.substr(end + kThresholdMarker.size());
    names.emplace(marked);
    const std::size_t start = line.rfind(' ', end - 1) + 1;
    if (marked == name) lines.back().replace(start, end - start, value);
  }
  expr = Join(lines, "\n");
  return names;
}

class RuleEditor {
 public:
  RuleEditor(PrometheusRules& rules, config::Reading& reading) : rules_(rules), reading_(reading) {}

  void Apply(const TreeNode& root) {
    if (!CheckKeys(root, {"site_labels", "replica_labels", "labels", "runbook_url", "alerts"}))
      return;
    if (const TreeNode* sites = root.Find("site_labels")) SetSiteLabels(*sites);
    if (const TreeNode* url = root.Find("runbook_url")) SetRunbookUrl(*url);
    const RuleStrings labels = ReadLabels(root);
    SetReplicaLabels(root.Find("replica_labels"), labels);
    for (const auto& [name, value] : labels) {
      for (PrometheusRule& rule : rules_) {
        if (!rule.alert.empty()) rule.labels[name] = value;
      }
    }
    for (const TreeNode& alert : Entries(root, "alerts")) EditAlert(alert);
  }

 private:
  // Reports unknown keys, and returns whether the node is a mapping.
  bool CheckKeys(const TreeNode& node, const std::vector<std::string_view>& known) {
    if (!config::Expect(reading_, node, config::Kind::kMapping)) return false;
    for (const TreeNode& child : node.children) {
      if (std::ranges::count(known, child.key) == 0) config::FailUnknownKey(reading_, child, known);
    }
    return true;
  }

  std::span<const TreeNode> Entries(const TreeNode& parent, std::string_view key) {
    const TreeNode* node = parent.Find(key);
    if (node == nullptr || !config::Expect(reading_, *node, config::Kind::kMapping)) return {};
    return node->children;
  }

  void CheckName(const TreeNode& node, const std::string& name) {
    if (!name.empty() && HasOnly(name, "_") && !absl::ascii_isdigit(name.front())) return;
    reading_.Fail(node, "is not a valid Prometheus name",
                  "use letters, digits and underscores, and do not start with a digit");
  }

  void CheckLabelName(const TreeNode& node, const std::string& name) {
    CheckName(node, name);
    if (name == "__name__" || std::ranges::count(kReservedRuleLabels, name) > 0) {
      reading_.Fail(node, "the rules already use this label",
                    name == "severity" ? "set alerts.NAME.severity" : "choose another name");
    }
  }

  void CheckTemplateOf(const TreeNode& node) {
    const Status checked = CheckTemplate(node.text);
    if (!checked.ok()) reading_.Fail(node, checked.cause(), checked.remedy());
  }

  RuleStrings ReadLabels(const TreeNode& parent) {
    RuleStrings labels;
    for (const TreeNode& label : Entries(parent, "labels")) {
      CheckLabelName(label, label.key);
      if (std::ranges::count(site_labels_, label.key) > 0) {
        reading_.Fail(label, "is a site label, which alerts inherit from the metrics",
                      "set it in the scrape job, or set site_labels to a list without it");
      }
      config::ReadTextInto(reading_, label, labels[label.key]);
      CheckTemplateOf(label);
    }
    return labels;
  }

  RuleStrings ReadAnnotations(const TreeNode& parent) {
    RuleStrings annotations;
    for (const TreeNode& annotation : Entries(parent, "annotations")) {
      CheckName(annotation, annotation.key);
      if (config::Expect(reading_, annotation, config::Kind::kText)) {
        annotations[annotation.key] = annotation.text;
        CheckTemplateOf(annotation);
      }
    }
    return annotations;
  }

  std::vector<std::string> ReadLabelNames(const TreeNode& node) {
    if (config::IsEmptyList(node) || !config::Expect(reading_, node, config::Kind::kList))
      return {};
    std::vector<std::string> labels;
    for (const TreeNode& label : node.children) {
      CheckLabelName(label, label.text);
      labels.push_back(label.text);
    }
    return labels;
  }

  void SetSiteLabels(const TreeNode& node) {
    std::vector<std::string> labels = ReadLabelNames(node);
    const std::string old_list = Join(site_labels_, ", ");
    const std::string new_list = Join(labels, ", ");
    const RuleStrings edits = {{old_list + ", ", labels.empty() ? "" : new_list + ", "},
                               {old_list + ")", new_list + ")"}};
    for (PrometheusRule& rule : rules_) absl::StrReplaceAll(edits, &rule.expr);
    site_labels_ = std::move(labels);
  }

  void SetReplicaLabels(const TreeNode* more, const RuleStrings& fixed) {
    std::vector<std::string> labels = DefaultReplicaLabels();
    std::erase_if(labels,
                  [&](const auto& each) { return std::ranges::count(site_labels_, each) > 0; });
    const auto add = [&](const std::string& label) {
      if (std::ranges::count(labels, label) == 0) labels.push_back(label);
    };
    if (more != nullptr) {
      for (const std::string& label : ReadLabelNames(*more)) {
        if (std::ranges::count(site_labels_, label) > 0)
          reading_.Fail(*more, label + " is a site label", "set site_labels to a list without it");
        add(label);
      }
    }
    // Prometheus fails a rule whose alerts differ only in a label that it overwrites.
    for (const auto& label : fixed) add(label.first);
    const RuleStrings edit = {{Join(DefaultReplicaLabels(), ", "), Join(labels, ", ")}};
    for (PrometheusRule& rule : rules_) absl::StrReplaceAll(edit, &rule.expr);
  }

  void SetRunbookUrl(const TreeNode& node) {
    if (node.text.find("%s") == std::string::npos || node.text.find("{{") != std::string::npos) {
      return reading_.Fail(node, "must be a plain URL with %s in place of the alert's name",
                           "for example, https://wiki.example.com/etcd/%s");
    }
    for (PrometheusRule& rule : rules_) {
      if (rule.alert.empty()) continue;
      rule.annotations["runbook_url"] = absl::StrReplaceAll(node.text, {{"%s", rule.alert}});
    }
  }

  void SetThresholds(const TreeNode& node, PrometheusRule& rule) {
    for (const TreeNode& threshold : Entries(node, "thresholds")) {
      if (IsDeprecatedThreshold(rule, threshold.key)) continue;
      const double value = ParseNumber<double>(threshold.text).value_or(-1);
      const auto names = SetThreshold(rule.expr, threshold.key, fmt::format("{}", value));
      if (!names.contains(threshold.key)) {
        const std::string known = names.empty() ? "none" : Join({names.begin(), names.end()}, ", ");
        reading_.Fail(threshold, fmt::format("unknown threshold; this alert has {}", known),
                      "member, quota and latency thresholds are under clusters[].limits in the "
                      "etcd-warden configuration");
      } else if (value < 0) {
        reading_.Fail(threshold, "must be a non-negative number without a unit");
      } else if (threshold.key.ends_with("share") && value > 1) {
        reading_.Fail(threshold, "must be from 0 to 1", "write 80% as 0.8");
      }
    }
  }

  // `for` and `severity` apply to the last of `stages`, and labels and annotations to all of them.
  void EditStages(const TreeNode& node, std::span<PrometheusRule> stages) {
    if (const TreeNode* wait = node.Find("for")) {
      if (config::ReadDuration(reading_, *wait)) stages.back().pending_for = wait->text;
    }
    if (const TreeNode* severity = node.Find("severity")) {
      if (auto name = config::ReadName(reading_, *severity))
        stages.back().labels["severity"] = *name;
    }
    const RuleStrings labels = ReadLabels(node);
    const RuleStrings annotations = ReadAnnotations(node);
    for (PrometheusRule& rule : stages) {
      for (const auto& [name, value] : labels) rule.labels[name] = value;
      for (const auto& [name, value] : annotations) rule.annotations[name] = value;
    }
  }

  void FailUnknownAlert(const TreeNode& node) {
    std::vector<std::string_view> names;
    for (const PrometheusRule& rule : rules_) {
      if (!rule.alert.empty()) names.emplace_back(rule.alert);
    }
    const std::string_view nearest = config::NearestWord(node.key, names);
    reading_.Fail(node, "unknown alert",
                  nearest.empty() ? Remedy("", {"help", {"runbooks"}}, " lists the alerts")
                                  : Remedy(fmt::format("did you mean {}?", nearest)));
  }

  void EditAlert(const TreeNode& node) {
    // An alert that escalates has two adjacent rules, with the escalated one first.
    const auto first = std::ranges::find(rules_, node.key, &PrometheusRule::alert);
    if (node.key.empty() || first == rules_.end()) return FailUnknownAlert(node);
    const auto end = first + std::ranges::count(rules_, node.key, &PrometheusRule::alert);
    const std::span<PrometheusRule> stages(first, end);
    const bool escalates = stages.size() > 1;
    PrometheusRule& initial = stages.back();

    if (!CheckKeys(node, {"enabled", "for", "severity", "labels", "annotations", "thresholds",
                          "escalated"})) {
      return;
    }
    EditStages(node, stages);
    SetThresholds(node, initial);
    if (const TreeNode* escalated = node.Find("escalated")) {
      if (!escalates) {
        reading_.Fail(*escalated, "this alert has only one severity", "move its keys up one level");
      } else if (CheckKeys(*escalated, {"for", "severity", "labels", "annotations"})) {
        EditStages(*escalated, stages.first(1));
      }
    }

    const TreeNode* enabled = node.Find("enabled");
    if (enabled != nullptr && config::ReadFlag(reading_, *enabled) == false) {
      rules_.erase(first, end);
    } else if (escalates && first->labels["severity"] == initial.labels["severity"]) {
      // Only the severity tells the two stages apart, so one rule now has to cover both.
      absl::StrReplaceAll({{R"(, severity="warning")", ""}}, &initial.expr);
      initial.expr = fmt::format("max without (severity) ({})", initial.expr);
      rules_.erase(first);
    }
  }

  PrometheusRules& rules_;
  config::Reading& reading_;
  std::vector<std::string> site_labels_ = DefaultSiteLabels();
};

}  // namespace

Result<PrometheusRules> ApplyRuleOverrides(PrometheusRules rules, std::string_view yaml,
                                           std::string_view file_name) {
  config::Reading reading;
  const auto root = config::ReadYaml(yaml, reading.problems);
  if (root != nullptr && root->kind != config::Kind::kNothing) {
    RuleEditor(rules, reading).Apply(*root);
  }
  WARDEN_RETURN_IF_ERROR(reading.problems.ToStatus(file_name));
  return rules;
}

}  // namespace warden::setup
