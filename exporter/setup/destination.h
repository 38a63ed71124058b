// Builds a configuration from the settings saved at a destination, so that a host that has lost its
// own configuration can still read the backups.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/config/config.h"
#include "exporter/offsite/description.h"

namespace warden::setup {

inline constexpr const char* kDestinationName = "offsite";

// Whether the text can be a directory, an rclone remote or a URL.
bool MayBeDestinationUrl(std::string_view text);

struct DestinationOptions {
  std::string location;
  Files::Path key_file = {};
  std::string cluster = {};  // a name or ID; needed only if several clusters share the location
  bool accepts_unproven = false;
  Files::Path directory = {};  // becomes the backup directory
  Files::Path rclone_config = {};
  config::StorageSettings storage = {};
  // Whether to fail, instead of calling `warn`, if the key file lacks the destination's newest key.
  bool needs_newest_key = false;
  std::function<void(const std::string&)> warn = {};
};

// Sets `options.storage` from the key file and the environment. `scratch` receives the CA.
Status ReadKeyFileStorage(Files& files, const Files::Path& scratch, DestinationOptions& options);

// Returns the settings in the destination's description or, if an earlier version wrote none, those
// of the newest copy. Returns kNotFound if there are no backups. Other errors say which key is
// missing.
Result<offsite::SavedSettings> ReadDestinationSettings(const DestinationOptions& options,
                                                       Files& files, const Deadline& deadline);
// Returns a cluster with the saved name and endpoints, and the TLS files if this host has them.
config::ClusterConfig ClusterOf(const offsite::SavedSettings& settings);
// Returns a configuration with one cluster, whose only destination is `options.location`.
Result<config::ValidConfig> LoadDestinationConfig(const DestinationOptions& options, Files& files,
                                                  const Deadline& deadline);

}  // namespace warden::setup
