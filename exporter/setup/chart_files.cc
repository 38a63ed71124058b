#include "exporter/setup/chart_files.h"

#include <absl/strings/str_replace.h>
#include <crypt.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <memory>

#include "exporter/base/host.h"
#include "exporter/base/json.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/text.h"
#include "exporter/kubernetes/yaml.h"
#include "exporter/machine/backup_disk.h"
#include "exporter/setup/copies_plan.h"
#include "exporter/setup/earlier_chart.h"
#include "exporter/setup/key_file.h"

namespace warden::setup {
namespace {

// tests/deploy/prepare_chart_test.py keeps these equivalent to the files in deploy/kubernetes.
constexpr const char* kChartValues =
    R"(# etcd-warden chart values. Pass this file to every `helm upgrade`. It has no secrets.
defaultsVersion: 2
replicas: {nodes}
nodeTools:
  enabled: true

config:
  clusters:
    - name: "{cluster}"
      endpoints: ["https://127.0.0.1:2379"]
      discover: true
      expected_members: {nodes}
      tls:
        ca_file: /etc/kubernetes/pki/etcd/ca.crt
        cert_file: /etc/kubernetes/pki/etcd/healthcheck-client.crt
        key_file: /etc/kubernetes/pki/etcd/healthcheck-client.key
      backup:
        directory: /var/lib/etcd-warden/{cluster}
        objective: 6h
        schedules: [{{every: 1h, jitter: 5m}}]
        archive: {{keep_within: 24h}}
        drill: {{every: 24h}}{lock}
{floor}
        retention:
          rules:
            - {{keep_last: 3, daily: 7, weekly: 4}}

{choices}
rclone:
  configSecret: {{name: etcd-warden-storage}}
webhook:
  tokenSecret: {{name: etcd-warden-token}}
web:
  configSecret: {{name: etcd-warden-web}}
monitoring:
  basicAuth:
    username: {{name: etcd-warden-scraper, key: username}}
    password: {{name: etcd-warden-scraper, key: password}}
)";
constexpr const char* kChartStackValues = R"(  labels: {{release: "{}"}}
  checkSelectors: true
serviceMonitor: {{enabled: true}}
scrapeConfig: {{memberMetrics: proxy}}
prometheusRule: {{enabled: true}}
alertmanagerConfig: {{enabled: true}}
dashboards: {{enabled: true}}
)";
constexpr const char* kChartStorageMount = "/run/secrets/etcd-warden/rclone/";

Status CheckChartName(const char* flag, const std::string& name, const char* punctuation) {
  const bool is_valid = !name.empty() && name.size() <= 63 && HasOnly(name, punctuation) &&
                        name == ToLower(name) &&
                        HasOnly(std::string{name.front(), name.back()}, "");
  if (is_valid) return {};
  return {Code::kInvalidArgument, fmt::format("{} is not a valid name", flag),
          "use up to 63 lowercase letters and digits, with hyphens between them"};
}

Status CheckChartOptions(const ChartOptions& options) {
  WARDEN_RETURN_IF_ERROR(CheckChartName("--cluster", options.cluster, "-_."));
  WARDEN_RETURN_IF_ERROR(CheckChartName("--namespace", options.kubernetes_namespace, "-"));
  WARDEN_RETURN_IF_ERROR(CheckChartName("--prometheus-release", options.prometheus_release, "-."));
  if (options.destination.find(':') >= options.destination.find('/')) {
    return {Code::kInvalidArgument, "--destination must be storage that all nodes can reach",
            "use a URL such as s3://bucket/prod, or an rclone remote"};
  }
  if (options.directory.empty())
    return {Code::kInvalidArgument, "the directory name is empty", "specify a new directory"};
  if (!options.file_paths.empty() && !options.saves_files)
    return {Code::kInvalidArgument, "--files-path has no effect", "add --control-plane-files"};
  for (const std::string& path : options.file_paths) {
    if (!path.starts_with('/') || path.find(':') != std::string::npos)
      return {Code::kInvalidArgument, "--files-path is not valid",
              "use an absolute path on the nodes"};
  }
  if (options.etcd_image.empty() || !HasOnly(options.etcd_image, "./:@_-"))
    return {Code::kInvalidArgument, "--etcd-image is not valid", "use an image, auto or none"};
  return {};
}

Result<InitOptions> ResolveChartDestination(Files& files, const ChartOptions& options,
                                            const std::optional<EarlierChart>& earlier) {
  InitOptions init{.cluster = {},
                   .destination = options.destination,
                   .rclone_config = options.rclone_config,
                   .encrypts = true};
  init.cluster.name = options.cluster;
  if (earlier) {
    init.key_file = Files::Path(options.directory) / kKeyFileName;
    WARDEN_ASSIGN_OR_RETURN(const std::string recipient, RecipientOf(earlier->backups_key));
    init.age_recipients = {recipient};
  }
  WARDEN_RETURN_IF_ERROR(ResolveDestination(files, options.storage, init));

  // The workstation's proxy is rarely the one that the nodes use.
  config::StorageSettings& storage = init.access.storage.settings;
  const auto sets_proxy = [](const std::string& each) { return each.starts_with("proxy_url="); };
  if (std::ranges::none_of(options.storage, sets_proxy)) {
    storage.proxy_url.clear();
    storage.no_proxy.clear();
  }
  if (storage.proxy_url.find('@') == std::string::npos) return init;
  return Status(Code::kInvalidArgument, "the proxy password would end up in a ConfigMap",
                "omit proxy_url, and set HTTPS_PROXY from a Secret with the envFrom chart value");
}

Result<std::string> HashScraperPassword(const std::string& password) {
  constexpr int kCost = 10;
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> salt{};
  const auto scratch = std::make_unique<crypt_data>();
  const char* hash = nullptr;
  if (crypt_gensalt_rn("$2y$", kCost, nullptr, 0, salt.data(), CRYPT_GENSALT_OUTPUT_SIZE))
    hash = crypt_rn(password.c_str(), salt.data(), scratch.get(), sizeof(crypt_data));
  if (hash != nullptr) return std::string(hash);
  return Status(Code::kUnknown, "libcrypt cannot compute a bcrypt hash", "use a release binary");
}

bool HasCredentials(const std::string& rclone_config) {
  return rclone_config.find("env_auth = true") == std::string::npos;
}

// Returns the data of each Secret, by its name without the prefix. The cluster may already have the
// `earlier` ones, so their passwords are kept.
Result<ParsedJson> MakeChartSecrets(const StorageAccess& access, const std::string& key_file,
                                    const ParsedJson& earlier) {
  WARDEN_ASSIGN_OR_RETURN(const std::string token, MakeRandomKey());
  WARDEN_ASSIGN_OR_RETURN(const std::string password, MakeRandomKey());
  WARDEN_ASSIGN_OR_RETURN(const std::string hash, HashScraperPassword(password));
  ParsedJson secrets;
  secrets["key"][kKeyFileName] = key_file;
  secrets["storage"][kRcloneConfigName] = access.rclone_config;
  if (!access.storage.ca_pem.empty()) secrets["storage"][kStorageCaName] = access.storage.ca_pem;
  secrets["token"]["token"] = token;
  secrets["web"]["web.yaml"] = fmt::format("basic_auth_users:\n  prometheus: '{}'\n", hash);
  secrets["scraper"] = {{"username", "prometheus"}, {"password", password}};
  for (const auto& secret : earlier.items()) {
    if (secret.key() != "key" && secret.key() != "storage") secrets[secret.key()] = secret.value();
  }
  return secrets;
}

std::string FormatChartSecrets(const std::string& name_space, const ParsedJson& secrets) {
  ParsedJson space = {{"apiVersion", "v1"}, {"kind", "Namespace"}};
  space["metadata"]["name"] = name_space;
  space["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] = "privileged";
  std::string text =
      "# Use `kubectl create`, because `apply` could replace a key that is in use.\n";
  text += kubernetes::FormatYaml(space);
  for (const auto& secret : secrets.items()) {
    ParsedJson object = {{"apiVersion", "v1"}, {"kind", "Secret"}, {"stringData", secret.value()}};
    object["metadata"] = {{"name", kChartSecretPrefix + secret.key()}, {"namespace", name_space}};
    text += "---\n" + kubernetes::FormatYaml(object);
  }
  return text;
}

// REPOSITORY[:TAG][@DIGEST], where the repository can have a port.
ParsedJson SplitChartImage(std::string name) {
  ParsedJson image;
  if (const std::size_t at = name.find('@'); at != std::string::npos) {
    image["digest"] = name.substr(at + 1);
    name.resize(at);
  }
  if (const std::size_t at = name.find_last_of(":/"); at != std::string::npos && name[at] == ':') {
    image["tag"] = name.substr(at + 1);
    name.resize(at);
  }
  image["repository"] = name;
  return image;
}

// The chart cannot read the kubelet's settings, but this command can if it runs on a node. K3s on a
// workstation says nothing about the kubeadm cluster that the values are for.
std::string FormatChartFloor(Files& files) {
  const auto kubelet = machine::ReadKubeletLimits(files).IgnoreError("the comment covers this");
  const std::string usual = machine::FormatNodeFloor({});
  const bool is_node = kubelet && *kubelet && !(*kubelet)->is_rancher;
  const std::string floor = is_node ? machine::FormatNodeFloor(**kubelet) : usual;
  if (floor != usual) {
    return fmt::format("        disk: {{min_free: {}}}  # for the eviction thresholds of {}", floor,
                       HostName());
  }
  return fmt::format(
      "        # disk: {{min_free: {}}}  # the default; raise it if the kubelets evict pods "
      "earlier",
      usual);
}

std::string FormatChartValues(Files& files, const ChartOptions& options, BackupChoices backups,
                              const std::string& files_recipient) {
  ParsedJson choices;
  choices["controlPlaneFiles"]["enabled"] = options.saves_files;
  choices["controlPlaneFiles"]["ageRecipients"].push_back(files_recipient);
  if (!options.file_paths.empty()) choices["controlPlaneFiles"]["paths"] = options.file_paths;
  if (options.etcd_image != "none") choices["etcd"]["image"] = options.etcd_image;
  if (!options.image.empty()) choices["image"] = SplitChartImage(options.image);
  choices["backups"] = {{"destination", backups.remote}, {"ageRecipients", backups.age_recipients}};
  choices["backups"]["keySecret"]["name"] = "etcd-warden-key";
  if (!backups.storage.ca_file.empty()) backups.storage.ca_file.insert(0, kChartStorageMount);
  for (const config::StorageKey& key : config::kStorageKeys) {
    const std::string& value = backups.storage.*key.value;
    if (!value.empty()) choices["backups"]["storage"][std::string(key.name)] = value;
  }

  std::string text = fmt::format(fmt::runtime(kChartValues), fmt::arg("nodes", options.nodes),
                                 fmt::arg("cluster", options.cluster),
                                 fmt::arg("lock", options.nodes > 1 ? "\n        lock: {}" : ""),
                                 fmt::arg("floor", FormatChartFloor(files)),
                                 fmt::arg("choices", kubernetes::FormatYaml(choices)));
  if (options.prometheus_release != "none")
    text += fmt::format(kChartStackValues, options.prometheus_release);
  return text;
}

// Forgetting to export the credentials again must not remove them from the Secret.
Status CheckKeepsCredentials(const StorageAccess& access, const ParsedJson& earlier) {
  const auto storage = earlier.find("storage");
  if (storage == earlier.end() || HasCredentials(access.rclone_config)) return {};
  const std::optional<std::string> config = FindString(*storage, kRcloneConfigName);
  if (!config || !HasCredentials(*config)) return {};
  return {
      Code::kInvalidArgument,
      fmt::format("{} has storage credentials, but none were found now", kChartSecretsName),
      fmt::format("export them again. To switch to a cloud role, move {} away", kChartSecretsName)};
}

// Returns the key file for the Secret, which omits the key for the control plane files.
std::string ChooseSharedKeys(const Installation& plan, const std::optional<EarlierChart>& earlier) {
  // PlanCopies formats a new file unless the earlier one has the same destination.
  if (plan.key_file.empty()) return earlier->shared_keys;
  const std::string& text = std::ranges::find(plan.files, plan.key_file, &NewFile::path)->content;
  return earlier ? absl::StrReplaceAll(text, {{earlier->files_key + "\n", ""}}) : text;
}

Status CompareChartFiles(Files& files, std::vector<NewFile>& planned) {
  for (NewFile& file : planned) {
    WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(files.ReadAll(file.path, kChartBytesMax)));
    file.exists = text.has_value();
    file.differs = text && *text != file.content && file.kind != NewFile::Kind::kKept;
  }
  return {};
}

}  // namespace

Result<ChartFiles> PlanChartFiles(Files& files, const ChartOptions& options) {
  WARDEN_RETURN_IF_ERROR(CheckChartOptions(options));
  const Files::Path directory = options.directory;
  WARDEN_ASSIGN_OR_RETURN(const auto earlier, ReadEarlierChart(files, directory));
  const ParsedJson old_secrets = earlier ? earlier->secrets : ParsedJson::object();
  WARDEN_ASSIGN_OR_RETURN(const InitOptions init, ResolveChartDestination(files, options, earlier));
  WARDEN_RETURN_IF_ERROR(CheckKeepsCredentials(init.access, old_secrets));
  Installation plan{.config_file = directory / kChartValuesName};
  WARDEN_ASSIGN_OR_RETURN(const BackupChoices backups, PlanCopies(files, init, plan));
  const std::string shared_keys = ChooseSharedKeys(plan, earlier);
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson secrets,
                          MakeChartSecrets(init.access, shared_keys, old_secrets));

  // The daemon decrypts backups for restore tests, but must not be able to read the cluster's CA
  // key. This second key is therefore not in the Secret.
  WARDEN_ASSIGN_OR_RETURN(const std::string files_key,
                          earlier ? Result<std::string>(earlier->files_key) : MakeAgeIdentity());
  WARDEN_ASSIGN_OR_RETURN(const std::string files_recipient, RecipientOf(files_key));
  const std::string keys = shared_keys + kFilesKeyComment + files_key + "\n";
  const std::string ignored = Join({kKeyFileName, kChartSecretsName, ""}, "\n");
  ChartFiles result{
      .files = {{directory / ".gitignore", ignored, NewFile::Kind::kKept},
                {directory / kKeyFileName, keys,
                 plan.key_file.empty() ? NewFile::Kind::kKept : NewFile::Kind::kPrivate},
                {directory / kChartSecretsName,
                 FormatChartSecrets(options.kubernetes_namespace, secrets)},
                {directory / kChartValuesName,
                 FormatChartValues(files, options, backups, files_recipient)}},
      .has_credentials = HasCredentials(init.access.rclone_config),
      .reuses_keys = earlier.has_value()};
  WARDEN_RETURN_IF_ERROR(CompareChartFiles(files, result.files));
  return result;
}

}  // namespace warden::setup
