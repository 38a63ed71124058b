#include "exporter/config/storage.h"

#include <algorithm>
#include <vector>

#include "exporter/base/text.h"

namespace warden::config {
namespace {

bool IsOfflineClass(StorageScheme scheme, const std::string& storage_class) {
  const std::string name = ToLower(storage_class);
  if (scheme == StorageScheme::kAzure) return name == "archive";
  return name == "glacier" || name == "deep_archive";
}

Status CheckStorageValue(StorageScheme scheme, const StorageKey& key, const std::string& value) {
  const bool is_backend_option = key.options != decltype(key.options){};
  if (is_backend_option && key.OptionFor(scheme).empty()) {
    return {Code::kInvalidArgument, "does not apply to this kind of destination",
            "remove it. A named remote takes its options from rclone.conf"};
  }
  if (key.name == "ca_file") return {};
  // Values are also written to the recovery.key file, whose lines may get wrapped when it is
  // copied. Its parser can undo that only because no value contains whitespace.
  if (!HasOnly(value, "-._~:/?#[]@!$&'()*+,;=%<>")) {
    return {Code::kInvalidArgument, "must not contain spaces or special characters",
            "remove or percent-encode them"};
  }
  if (key.name == "endpoint" && value.find_first_of("@?") != std::string::npos) {
    return {Code::kInvalidArgument, "must not contain credentials or a query",
            "put the credentials in rclone.conf or in the environment"};
  }
  if (key.name == "proxy_url" && value.find("://") == std::string::npos)
    return {Code::kInvalidArgument, "is not a URL", "use the form http://HOST:PORT"};
  if (key.name == "storage_class" && IsOfflineClass(scheme, value)) {
    return {Code::kInvalidArgument, "is an offline class, so copies could not be read back",
            "choose a class with immediate access"};
  }
  return {};
}

}  // namespace

StorageScheme SchemeOf(std::string_view remote) {
  if (remote.starts_with("s3://")) return StorageScheme::kS3;
  if (remote.starts_with("gs://")) return StorageScheme::kGcs;
  if (remote.starts_with("azblob://")) return StorageScheme::kAzure;
  return StorageScheme::kNone;
}

void StorageSettings::AddDefaults(const StorageSettings& defaults) {
  for (const StorageKey& key : kStorageKeys) {
    if ((this->*key.value).empty()) this->*key.value = defaults.*key.value;
  }
}

std::string_view StorageKey::OptionFor(StorageScheme scheme) const {
  if (scheme == StorageScheme::kNone) return {};
  return options.at(static_cast<std::size_t>(scheme) - 1);
}

Status SetStorageValue(StorageScheme scheme, std::string_view name, const std::string& value,
                       StorageSettings& settings) {
  std::vector<std::string> names;
  for (const StorageKey& key : kStorageKeys) {
    names.emplace_back(key.name);
    if (key.name != name) continue;
    WARDEN_RETURN_IF_ERROR(CheckStorageValue(scheme, key, value));
    settings.*key.value = value;
    return {};
  }
  return {Code::kInvalidArgument, "unknown key", "valid keys: " + Join(names, ", ")};
}

}  // namespace warden::config
