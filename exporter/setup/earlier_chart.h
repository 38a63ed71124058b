// Reads back what `prepare-chart` wrote, so that another run keeps its keys and passwords.
#pragma once

#include <optional>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/json.h"

namespace warden::setup {

inline constexpr std::size_t kChartBytesMax = std::size_t{1} << 20;
inline constexpr const char* kChartSecretPrefix = "etcd-warden-";
// In the key file, this line separates the part for the Secret from the last key.
inline constexpr const char* kFilesKeyComment =
    "# The next key decrypts the control plane files. Never put it in a Secret.\n";

struct EarlierChart {
  std::string shared_keys = {};  // the key file up to that line
  std::string backups_key = {};  // the age private key in that part
  std::string files_key = {};
  ParsedJson secrets = ParsedJson::object();  // each Secret's data, by its name without the prefix
};

// nullopt if the directory is missing or empty. Fails if it has files but no usable keys, because
// new keys would not match the Secrets that the cluster may already have.
Result<std::optional<EarlierChart>> ReadEarlierChart(Files& files, const Files::Path& directory);

}  // namespace warden::setup
