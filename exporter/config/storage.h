// How to reach an object store. The configuration, `init --storage` and recovery.key share these
// settings and their names. Credentials are kept apart, in rclone.conf or in the environment.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "exporter/base/result.h"

namespace warden::config {

// kNone is a directory or a named rclone remote.
enum class StorageScheme { kNone, kS3, kGcs, kAzure };
StorageScheme SchemeOf(std::string_view remote);

// An empty value is unset.
struct StorageSettings {
  std::string endpoint = {};
  std::string region = {};
  std::string provider = {};
  std::string account = {};
  std::string server_side_encryption = {};
  std::string kms_key_id = {};
  std::string storage_class = {};
  std::string ca_file = {};
  std::string proxy_url = {};
  std::string no_proxy = {};

  // Fills in the unset values.
  void AddDefaults(const StorageSettings& defaults);
  friend bool operator==(const StorageSettings&, const StorageSettings&) = default;
};

// Describes one setting: its key in the configuration file, its field, and its rclone options.
struct StorageKey {
  std::string_view name;
  std::string StorageSettings::*value;
  // rclone's option for S3, GCS and Azure. A key without any applies to every remote.
  std::array<std::string_view, 3> options = {};

  // Empty if the backend has no such option.
  std::string_view OptionFor(StorageScheme scheme) const;
};

inline constexpr std::array<StorageKey, 10> kStorageKeys = {{
    {"endpoint", &StorageSettings::endpoint, {"endpoint", "endpoint", "endpoint"}},
    {"region", &StorageSettings::region, {"region"}},
    {"provider", &StorageSettings::provider, {"provider"}},
    {"account", &StorageSettings::account, {"", "", "account"}},
    {"server_side_encryption",
     &StorageSettings::server_side_encryption,
     {"server_side_encryption"}},
    {"kms_key_id", &StorageSettings::kms_key_id, {"sse_kms_key_id"}},
    {"storage_class",
     &StorageSettings::storage_class,
     {"storage_class", "storage_class", "access_tier"}},
    {"ca_file", &StorageSettings::ca_file},
    {"proxy_url", &StorageSettings::proxy_url},
    {"no_proxy", &StorageSettings::no_proxy},
}};

// Validates and sets one value. Errors never quote it, because a proxy URL can contain a password.
Status SetStorageValue(StorageScheme scheme, std::string_view name, const std::string& value,
                       StorageSettings& settings);

}  // namespace warden::config
