#include "exporter/setup/key_file.h"

#include <absl/strings/str_replace.h>
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "exporter/base/base64.h"
#include "exporter/base/json.h"
#include "exporter/base/key_source.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/health/key_record.h"
#include "exporter/machine/systemd.h"
#include "exporter/offsite/url.h"

namespace warden::setup {
namespace {

constexpr Seconds kKeygenTime{30};
// A comment, so that age and earlier versions skip the line.
constexpr std::string_view kDestinationLabel = "# destination:";

Result<std::string> RunKeygen(std::vector<std::string> argv, std::string_view input) {
  Result<std::string> output = machine::ReadOutput(std::move(argv), kKeygenTime, {}, input);
  if (output.status().code() == Code::kNotFound) {
    return Status(Code::kInvalidArgument, "encryption requires age-keygen, which is not in PATH",
                  "install age");
  }
  return output;
}

// Ignores shell quoting, and any whitespace that pasting has added or removed.
std::string WithoutSpacesAndQuotes(std::string_view text) {
  std::string dense = absl::StrReplaceAll(std::string(text), {{"\xC2\xA0", ""}});
  std::erase_if(dense, [](char each) {
    return std::string_view(" \t\n'\"\\").find(each) != std::string_view::npos;
  });
  return dense;
}

// Pasting can join or wrap lines, so the value ends at the next '#', which is therefore escaped.
std::string FormatDestinationField(const std::string& destination) {
  return fmt::format("{} {}\n", kDestinationLabel,
                     absl::StrReplaceAll(destination, {{"%", "%25"}, {"#", "%23"}}));
}

std::optional<std::string> FindDestinationField(const std::string& text) {
  const std::string label = WithoutSpacesAndQuotes(kDestinationLabel);
  std::size_t begin = text.find(label);
  if (begin == std::string::npos) return std::nullopt;
  begin += label.size();
  const std::string value = text.substr(begin, text.find('#', begin) - begin);
  return absl::StrReplaceAll(value, {{"%25", "%"}, {"%23", "#"}});
}

// adapter: files from earlier versions have their destination only in the recovery command.
std::string FindDestinationInCommand(const std::string& text) {
  constexpr std::string_view kBefore = "recover--destination";
  std::size_t begin = text.find(kBefore);
  if (begin == std::string::npos) return "";
  begin += kBefore.size();
  if (text[begin] == '=') ++begin;
  const std::size_t end = text.find("--key-file", begin);
  return end == std::string::npos ? "" : text.substr(begin, end - begin);
}

void ReadKeyFileDestination(std::string_view bytes, KeyFile& keys) {
  const auto plain = ToPlainText(bytes).IgnoreError("a binary key has no destination");
  const std::string text = WithoutSpacesAndQuotes(plain.value_or(""));
  const std::optional<std::string> field = FindDestinationField(text);
  if (!field) {
    keys.destination = FindDestinationInCommand(text);
    return;
  }
  keys.destination = *field;
  // The operator runs the command, so updating only the field would still restore stale backups.
  const std::string flags = fmt::format("--destination{}--key-file", *field);
  keys.is_inconsistent = text.find(flags) == std::string::npos;
}

// A value that is not configured may come from the environment, so it cannot be compared.
bool IsSameStore(const config::StorageSettings& saved, config::StorageSettings configured) {
  configured.AddDefaults(saved);
  return saved.endpoint == configured.endpoint && saved.region == configured.region &&
         saved.account == configured.account;
}

doctor::KeyOrigin FindKeyOrigin(const Files::Path& file, const config::BackupConfig& backup) {
  const auto is_same = [&](const Files::Path& other) {
    std::error_code ignored;
    return std::filesystem::equivalent(file, other, ignored);
  };
  if (is_same(backup.manifest_key_file)) return doctor::KeyOrigin::kDaemonsOwn;
  const auto on_host = health::ListKeyFilesOnHost(MachineFiles(), backup)
                           .IgnoreError("`init` writes to a directory that its users can list");
  return on_host && std::ranges::any_of(*on_host, is_same) ? doctor::KeyOrigin::kWrittenByInit
                                                           : doctor::KeyOrigin::kSavedCopy;
}

}  // namespace

Result<KeyFile> KeyFile::Read(const Files::Path& file) {
  WARDEN_RETURN_IF_ERROR(DigestKeys::Read(file).status());
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, ReadKeyBytes(file));
  const KeyText text = ParseKeyText(bytes);
  if (text.manifest_keys.empty()) {
    return Status(Code::kInvalidArgument, file.string() + " has only an age private key",
                  "use recovery.key, which also has the signing key, or give `doctor` a saved copy "
                  "of manifest.key with a second --key-file");
  }
  KeyFile read{.manifest_keys = text.manifest_keys,
               .age_identity = text.age_identities.empty() ? "" : text.age_identities.front(),
               .cluster = text.cluster,
               .storage = text.storage};
  ReadKeyFileDestination(bytes, read);
  read.manifest_keys.insert(read.manifest_keys.end(), text.signing_comments.begin(),
                            text.signing_comments.end());
  if (!text.age_identities.empty())
    read.other_identities.assign(text.age_identities.begin() + 1, text.age_identities.end());
  return read;
}

bool KeyFile::PointsTo(const std::string& remote) const {
  if (is_inconsistent) return false;
  return offsite::RemoteOfUrl(destination) == offsite::RemoteOfUrl(WithoutSpacesAndQuotes(remote));
}

Status KeyFile::CheckLocation(const std::vector<config::DestinationConfig>& destinations) const {
  if (is_inconsistent) {
    return {Code::kFailedPrecondition, "its command does not match its `# destination:` line",
            "use the current destination in both"};
  }
  std::string cause = fmt::format("it recovers from {}, which is not a configured destination",
                                  ToSingleLine(destination, 128));
  for (const config::DestinationConfig& each : destinations) {
    if (!PointsTo(each.remote)) continue;
    WARDEN_ASSIGN_OR_RETURN(const auto saved, StorageFor(each.remote));
    if (IsSameStore(saved ? saved->settings : config::StorageSettings(), each.storage)) return {};
    cause = "its bucket, endpoint, region or account does not match destination " + each.name;
  }
  return {Code::kFailedPrecondition, cause,
          "update the file's command, and any `# destination:` and `# storage:` lines"};
}

Result<std::optional<offsite::PortableStorage>> KeyFile::StorageFor(
    const std::string& remote) const {
  std::optional<offsite::PortableStorage> portable;
  if (storage.empty() || remote.starts_with('/')) return portable;
  Status damaged(Code::kInvalidArgument, "the storage settings in the key file are damaged",
                 "copy the whole file again, or delete its `# storage:` line and use variables "
                 "such as AWS_ENDPOINT_URL",
                 kKeyFileDamaged);
  const Result<ParsedJson> json = ParseJson(storage);
  if (!json.ok() || !FindString(*json, "bucket")) return damaged;
  std::string bucket = offsite::BucketOf(remote);
  std::erase(bucket, ' ');  // as the parser does
  if (FindString(*json, "bucket") != bucket) return portable;
  const auto ca_pem = ParseBase64(FindString(*json, "ca").value_or(""));
  if (!ca_pem) return damaged;
  portable = offsite::PortableStorage{.ca_pem = *ca_pem};
  for (const config::StorageKey& key : config::kStorageKeys) {
    const std::optional<std::string> value = FindString(*json, key.name);
    if (!value) continue;
    const Status set =
        config::SetStorageValue(config::SchemeOf(remote), key.name, *value, portable->settings);
    if (!set.ok()) return damaged;
  }
  return portable;
}

void KeyFile::SetStorage(const std::string& remote, const offsite::PortableStorage& portable) {
  Json json = {{"bucket", offsite::BucketOf(remote)}};
  for (const config::StorageKey& key : config::kStorageKeys) {
    const std::string& value = portable.settings.*key.value;
    if (!value.empty()) json[std::string(key.name)] = value;
  }
  if (!portable.ca_pem.empty()) json["ca"] = FormatBase64(portable.ca_pem);
  storage = json.size() > 1 ? DumpJson(json) : "";
}

std::string KeyFile::Format(const std::string& name, const std::string& command,
                            const std::vector<std::string>& notes) const {
  std::string text =
      fmt::format("{}{}{} and store it off-site.\n", kBeforeCluster, name, kAfterCluster);
  if (!destination.empty()) text += FormatDestinationField(destination);
  text += "# If the cluster and the etcd-warden host are lost, run:\n";
  text += fmt::format("#\n#   {} --key-file {}\n#\n", command, kKeyFileName);
  for (const std::string& note : notes) text += "# " + note + "\n";
  if (!storage.empty()) text += std::string(kStorageLabel) + " " + storage + "\n";
  for (const std::string& key : manifest_keys) text += std::string(kKeyLabel) + " " + key + "\n";
  if (!age_identity.empty()) text += age_identity + "\n";
  for (const std::string& identity : other_identities) text += identity + "\n";
  return text;
}

Result<doctor::SavedKey> ReadSavedKey(const Files::Path& file, const Files::Path& identity_file,
                                      const config::ClusterConfig& cluster) {
  if (!cluster.backup || cluster.backup->destinations.empty()) {
    return Status(Code::kInvalidArgument,
                  fmt::format("cluster {} has no destination to test the key with", cluster.name));
  }
  const std::vector<config::DestinationConfig>& all = cluster.backup->destinations;
  WARDEN_ASSIGN_OR_RETURN(const KeyFile keys, KeyFile::Read(file));
  doctor::SavedKey saved{.kit = {.identity_file = identity_file}, .destination = all.front().name};
  WARDEN_ASSIGN_OR_RETURN(saved.kit.keys, DigestKeys::Read(file));
  saved.file = file;
  saved.origin = FindKeyOrigin(file, *cluster.backup);
  if (keys.destination.empty()) return saved;
  saved.location = keys.CheckLocation(all);
  for (const config::DestinationConfig& each : all) {
    if (!keys.CheckLocation({each}).ok()) continue;
    saved.destination = each.name;
    WARDEN_ASSIGN_OR_RETURN(saved.kit.storage, keys.StorageFor(each.remote));
    // A long CA bundle does not fit in the file, so the operator keeps it separately.
    if (saved.kit.storage && saved.kit.storage->ca_pem.empty())
      saved.kit.storage->settings.ca_file = each.storage.ca_file;
    break;
  }
  return saved;
}

Result<std::string> MakeAgeIdentity() {
  WARDEN_ASSIGN_OR_RETURN(const std::string output, RunKeygen({"age-keygen"}, ""));
  const KeyText text = ParseKeyText(output);
  if (text.age_identities.empty()) return Status(Code::kUnknown, "age-keygen printed no key");
  return text.age_identities.front();
}

Result<std::string> RecipientOf(const std::string& age_identity) {
  WARDEN_ASSIGN_OR_RETURN(const std::string output,
                          RunKeygen({"age-keygen", "-y"}, age_identity + "\n"));
  return std::string(Trim(output));
}

}  // namespace warden::setup
