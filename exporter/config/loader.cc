#include "exporter/config/loader.h"

#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/config/sections.h"
#include "exporter/config/shown.h"

namespace warden::config {
namespace {

// Of the HTTP server's threads a few stay free for health, reload and the webhook.
constexpr int kScrapesMax = 50;
constexpr int kRequestsPerHourMax = 1000;

// scrape

constexpr Field<ScrapeConfig> kScrapeFields[] = {
    {"timeout", false,
     [](Reading& reading, const TreeNode& node, ScrapeConfig& scrape) {
       const auto timeout = ReadDuration(reading, node);
       if (timeout == Milliseconds(0)) {
         reading.Fail(node, "must be greater than zero");
       } else if (timeout) {
         scrape.timeout = *timeout;
       }
     }},
    {"timeout_offset", false,
     [](Reading& reading, const TreeNode& node, ScrapeConfig& scrape) {
       if (const auto offset = ReadDuration(reading, node)) scrape.timeout_offset = *offset;
     }},
    {"message_labels", false,
     [](Reading& reading, const TreeNode& node, ScrapeConfig& scrape) {
       scrape.message_labels = ReadFlag(reading, node).value_or(true);
     }},
    {"max_concurrent", false,
     [](Reading& reading, const TreeNode& node, ScrapeConfig& scrape) {
       if (const auto most = ReadNumber(reading, node, 1, kScrapesMax)) {
         scrape.max_concurrent = *most;
       }
     }},
};

void ReadScrape(Reading& reading, const TreeNode& node, Config& config) {
  ReadMapping(reading, node, kScrapeFields, config.scrape);
  if (config.scrape.timeout_offset < config.scrape.timeout) return;
  const TreeNode* offset = node.Find("timeout_offset");
  const TreeNode* timeout = node.Find("timeout");
  const TreeNode* culprit = offset != nullptr ? offset : timeout;
  reading.Fail(culprit == nullptr ? node : *culprit,
               "timeout_offset (" + FormatDuration(config.scrape.timeout_offset) +
                   ") must be smaller than timeout (" + FormatDuration(config.scrape.timeout) +
                   ")");
}

// api

// An empty list is valid: then no user may act.
void ReadOperators(Reading& reading, const TreeNode& node, ApiConfig& api) {
  std::vector<std::string>& operators = api.operators.emplace();
  if (node.kind == Kind::kList && node.children.empty()) return;
  if (!Expect(reading, node, Kind::kList)) return;
  for (const TreeNode& child : node.children) {
    if (auto name = ReadText(reading, child)) operators.push_back(*std::move(name));
  }
}

constexpr Field<ApiConfig> kApiFields[] = {
    {"bearer_token_file", false,
     [](Reading& reading, const TreeNode& node, ApiConfig& api) {
       ReadSecretInto(reading, node, api.bearer_token.emplace(Secret::Literal({})));
     }},
    {"operators", false, ReadOperators},
    {"max_backups_per_hour", false,
     [](Reading& reading, const TreeNode& node, ApiConfig& api) {
       if (const auto most = ReadNumber(reading, node, 1, kRequestsPerHourMax)) {
         api.max_backups_per_hour = *most;
       }
     }},
};

void ReadApi(Reading& reading, const TreeNode& node, Config& config) {
  ReadMapping(reading, node, kApiFields, config.api);
  if (node.kind != Kind::kMapping || !node.children.empty()) return;
  reading.problems.Add(node.at, PathOf(node, "bearer_token_file"), "is required without operators");
}

// top level

constexpr Field<Config> kTopFields[] = {
    {"clusters", true, ReadClusters}, {"scrape", false, ReadScrape}, {"probe", false, ReadProbe},
    {"webhook", false, ReadWebhook},  {"api", false, ReadApi},
};

// A rule that frees space needs a cluster that allows it.
void CheckSpaceRules(Reading& reading, const TreeNode* webhook, const Config& config) {
  const bool is_allowed = std::ranges::any_of(
      config.clusters, [](const ClusterConfig& each) { return each.space.has_value(); });
  if (is_allowed || !config.webhook) return;
  for (std::size_t i = 0; i < config.webhook->rules.size(); ++i) {
    if (config.webhook->rules[i].action != RuleAction::kFreeSpace) continue;
    reading.Fail(*webhook->Find("rules")->children[i].Find("action"),
                 "is not enabled for any cluster",
                 "add `space: {}` to each cluster that allows it");
  }
}

Config ReadConfig(Reading& reading, const TreeNode& root) {
  Config config;
  ReadMapping(reading, root, kTopFields, config);
  const TreeNode* webhook = root.Find("webhook");
  const bool stores =
      std::any_of(config.clusters.begin(), config.clusters.end(),
                  [](const ClusterConfig& each) { return each.backup.has_value(); });
  if (webhook != nullptr && !config.clusters.empty() && !stores) {
    reading.problems.Add(webhook->key_at, PathOf(*webhook),
                         "cannot store backups, because no cluster has a backup directory");
  }
  CheckSpaceRules(reading, webhook, config);
  return config;
}

}  // namespace

Reading Loader::MakeReading(bool check_files) const {
  std::error_code ignored;  // leaves an empty, hence relative, directory if there is no current one
  return {std::filesystem::absolute(file_, ignored).parent_path(), check_files, {}};
}

Result<ValidConfig> Loader::Load(std::vector<std::string>& warnings) const {
  PosixFiles files;
  std::string text = text_;
  if (text.empty()) {
    WARDEN_ASSIGN_OR_RETURN(text, ReadTextFile(files, file_, kFileBytesMax));
  }
  Reading reading = MakeReading(true);
  Config config;
  const std::unique_ptr<const TreeNode> root = ReadYaml(text, reading.problems);
  if (root != nullptr) config = ReadConfig(reading, *root);
  WARDEN_RETURN_IF_ERROR(reading.problems.ToStatus(file_.string()));
  warnings = reading.problems.Warnings(file_.string());
  return ValidConfig(std::move(config), std::move(text), ShowYaml(*root),
                     ShowYaml(*root, Audience::kStrangers));
}

Status Loader::CheckText(std::string_view text) const {
  return ParseText(text).status();
}

Result<Config> Loader::ParseText(std::string_view text) const {
  Reading reading = MakeReading(false);
  const std::unique_ptr<const TreeNode> root = ReadYaml(text, reading.problems);
  Config config;
  if (root != nullptr) config = ReadConfig(reading, *root);
  WARDEN_RETURN_IF_ERROR(reading.problems.ToStatus(file_.string()));
  return config;
}

std::vector<std::string> KnownKeys() {
  std::vector<std::string> keys;
  AppendKeys(keys, "", kTopFields);
  AppendClusterKeys(keys);
  AppendKeys(keys, "scrape.", kScrapeFields);
  AppendProbeKeys(keys);
  AppendWebhookKeys(keys);
  AppendKeys(keys, "api.", kApiFields);
  return keys;
}

Result<ValidConfig> Load(const std::filesystem::path& file) {
  std::vector<std::string> ignored;
  return Loader(file).Load(ignored);
}

}  // namespace warden::config
