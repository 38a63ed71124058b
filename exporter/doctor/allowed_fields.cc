#include "exporter/doctor/allowed_fields.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <span>

#include "exporter/base/number.h"
#include "exporter/base/redact.h"
#include "exporter/base/text.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/doctor/allowed_logs.h"

namespace warden::doctor {
namespace {

constexpr const char* kOmittedValue = "<omitted>";

// The text of these checks has only figures and member names.
constexpr auto kSubjectsWithFigures = std::to_array<std::string_view>(
    {"backup policy", "clock", "projected disk use", "room for backups"});

constexpr auto kKnownMetricPrefixes =
    std::to_array<std::string_view>({"etcd_", "etcdwarden_", "go_", "grpc_", "os_", "process_"});

// Clients choose the value of etcd's client_api_version, and `resource` can be a key prefix.
constexpr auto kKnownLabels = std::to_array<std::string_view>(
    {"From",         "Local",           "Remote",      "To",
     "Type",         "cluster_version", "code",        "decision",
     "etcd_cluster", "grpc_code",       "grpc_method", "grpc_service",
     "grpc_type",    "handler",         "le",          "op",
     "quantile",     "reason",          "rpc",         "server_go_version",
     "server_id",    "server_version",  "stage",       "state",
     "success",      "trigger",         "version"});

constexpr auto kTextSettings = std::to_array<std::string_view>(
    {"action",    "attest",      "ca_file",   "cert_file", "class",    "compression", "cron",
     "directory", "endpoints",   "etcd",      "key_file",  "name",     "proof",       "scheme",
     "scratch",   "server_name", "time_zone", "urls",      "min_free", "when_full",   "scope"});

constexpr auto kQuantitySettings = std::to_array<std::string_view>({"bandwidth_limit",
                                                                    "compression_level",
                                                                    "cooldown",
                                                                    "daily",
                                                                    "every",
                                                                    "expected_members",
                                                                    "heartbeat",
                                                                    "hold",
                                                                    "hourly",
                                                                    "interval",
                                                                    "jitter",
                                                                    "keep_history",
                                                                    "keep_incidents",
                                                                    "keep_last",
                                                                    "keep_quarantined",
                                                                    "keep_verified_min",
                                                                    "keep_within",
                                                                    "mass_deletion",
                                                                    "max_backups_per_hour",
                                                                    "max_bytes",
                                                                    "max_concurrent",
                                                                    "message_labels",
                                                                    "merge_after",
                                                                    "monthly",
                                                                    "objective",
                                                                    "port",
                                                                    "quota_backend_bytes",
                                                                    "scheduled_bandwidth_limit",
                                                                    "timeout",
                                                                    "timeout_offset",
                                                                    "ttl",
                                                                    "weekly",
                                                                    "yearly"});

bool IsAllowed(std::span<const std::string_view> list, std::string_view name) {
  return std::ranges::count(list, name) > 0;
}

bool HasKnownMetricPrefix(std::string_view name) {
  return std::ranges::any_of(kKnownMetricPrefixes,
                             [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// `label` has the form name="value". Escapes, commas and spaces in a value are never allowed.
bool IsAllowedLabel(std::string_view label) {
  const std::vector<std::string_view> parts = Split(label, '"');
  if (parts.size() != 3 || !parts[0].ends_with('=') || !parts[2].empty()) return false;
  const std::string_view name = parts[0].substr(0, parts[0].size() - 1);
  // A handler is one of the daemon's routes, never the requested path.
  const std::string_view punctuation = name == "handler" ? "/-._{}" : "+-._";
  return IsAllowed(kKnownLabels, name) && HasOnly(parts[1], punctuation);
}

bool IsAllowedSeries(std::string_view line) {
  const std::vector<std::string_view> words = Split(line, ' ');
  if (words.size() != 2 || !ParseNumber<double>(words[1])) return false;
  const std::string_view name = words[0].substr(0, words[0].find('{'));
  if (!HasOnly(name, "_") || !HasKnownMetricPrefix(name)) return false;

  const std::string_view labels = words[0].substr(name.size());
  if (labels.empty()) return true;
  if (!labels.ends_with('}')) return false;
  return std::ranges::all_of(Split(labels.substr(1, labels.size() - 2), ','), IsAllowedLabel);
}

// `setting` is the node itself, or the list that contains it.
Json FilterSetting(const config::TreeNode& node, const config::TreeNode& setting) {
  if (node.kind == config::Kind::kNothing) return nullptr;
  if (node.kind == config::Kind::kMapping) return FilterConfig(node);
  if (node.kind == config::Kind::kList) {
    Json items = Json::array();
    for (const config::TreeNode& item : node.children) items.push_back(FilterSetting(item, node));
    return items;
  }

  if (node.text == "true" || node.text == "false") return node.text == "true";
  if (IsAllowed(kTextSettings, setting.key)) return Redact(node.text);
  const bool takes_quantity =
      IsAllowed(kQuantitySettings, setting.key) || setting.parent->key == "limits";
  return takes_quantity && IsQuantity(node.text) ? node.text : kOmittedValue;
}

}  // namespace

Json FilterFinding(const Finding& finding) {
  // A subject names a check and its endpoint, member, unit or destination. It never quotes data.
  Json filtered{{"severity", SeverityName(finding.severity)},
                {"cluster", finding.cluster},
                {"subject", Redact(finding.subject)},
                {"cause", diagnosis::CauseName(finding.cause)},
                {"alert", finding.alert},
                {"member", Redact(finding.member)},
                {"peer", Redact(finding.peer)},
                {"since", TimeOrNull(finding.since)}};
  if (diagnosis::EntryOf(finding.cause).text == diagnosis::CauseEntry::Text::kFigures ||
      IsAllowed(kSubjectsWithFigures, finding.subject)) {
    filtered["found"] = Redact(finding.found);
  } else if (finding.severity != Severity::kOk) {
    filtered["phrases"] = FindKnownPhrases(finding.found);
  }
  // The text of this check can also quote a TLS error, but its problems are only expiry dates.
  if (finding.subject == "certificates") {
    for (const std::string& problem : finding.problems)
      filtered["expiry"].push_back(Redact(problem));
  }
  return filtered;
}

std::string FilterMetrics(std::string_view exposition) {
  std::string filtered;
  std::size_t omitted = 0;
  for (const std::string_view line : Split(exposition, '\n')) {
    if (line.empty() || line.starts_with('#')) continue;
    if (IsAllowedSeries(line)) {
      filtered.append(line).append("\n");
    } else {
      ++omitted;
    }
  }
  return filtered + fmt::format("# {} series omitted\n", omitted);
}

Json FilterConfig(const config::TreeNode& root) {
  Json settings = Json::object();
  for (const config::TreeNode& child : root.children) {
    settings[child.key] = FilterSetting(child, child);
  }
  return settings;
}

}  // namespace warden::doctor
