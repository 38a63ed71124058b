// Plans the files of a new installation, and writes them. No file is ever overwritten.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/config/config.h"
#include "exporter/offsite/description.h"
#include "exporter/setup/rclone_settings.h"

namespace warden::setup {

inline constexpr const char* kServiceUser = "etcd-warden";

struct InitOptions {
  config::ClusterConfig cluster;
  Files::Path directory = {};    // holds all files; empty: use the system directories
  std::string destination = {};  // a directory or an rclone remote; empty: none
  Files::Path rclone_config = {};
  std::vector<std::string> age_recipients = {};
  std::string listen_address = {};
  bool encrypts = false;  // encrypt the copies with the key file's age key
  bool is_put_only = false;
  bool adopts = false;        // the cluster has replaced the owner of the destination
  Files::Path key_file = {};  // from an earlier installation; empty: generate new keys
  std::optional<offsite::SavedSettings> saved = {};  // as read from the destination
  std::optional<std::uint64_t> cluster_id = {};
  bool is_named = false;                          // a flag gave the cluster's name
  std::optional<std::uint64_t> replaces = {};     // the previous owner's cluster ID, for `adopts`
  StorageAccess access = {};                      // set by ResolveDestination
  std::optional<config::FilesConfig> files = {};  // recipients default to the destination's
};

struct NewFile {
  enum class Kind {
    kPublic,
    kExecutable,
    kPrivate,  // only root and the service can read it
    kSecret,   // like kPrivate, but an existing file may have any content
    kKept,     // an existing file stays, and the service cannot read it
  };
  Files::Path path;
  std::string content;
  Kind kind = Kind::kPublic;
  bool exists = false;   // the existing file stays
  bool differs = false;  // the existing file has other content
};

struct Installation {
  Files::Path config_file;
  bool replaces_sample = false;  // the package's unchanged sample is renamed
  bool has_service = false;      // systemd runs the daemon, as kServiceUser
  std::vector<Files::Path> data_directories = {};
  std::vector<NewFile> files = {};  // the configuration is the last one
  Files::Path backup_directory = {};
  std::string remote = {};    // empty: no copies are made
  Files::Path key_file = {};  // a new file that the operator must keep; empty: there is none
  std::vector<std::string> needed_with_key = {};  // a recovery also needs these
};

// Returns kAlreadyExists if the target directory already has a configuration.
Status CheckIsNew(Files& files, const InitOptions& options);

// Changes nothing. Returns kAlreadyExists if there is a configuration, and kInvalidArgument for
// invalid options.
Result<Installation> PlanInstallation(Files& files, const InitOptions& options);

// Adds the user, creates the directories, writes the files, and checks that the service can read
// them. Adds each new path to `created`, even on failure. Can run again after it was killed.
Status Install(Files& files, const Installation& installation, const std::stop_token& stop,
               std::vector<Files::Path>& created);

// Restarts the service if it is running, and returns whether it was. Packages start it with their
// sample configuration, which `systemctl enable --now` would leave in effect. A reload is not
// enough, because it does not apply the unit's new paths and credentials.
Result<bool> RestartRunningService(const Installation& installation, const std::stop_token& stop);

// Writes the drop-ins from PlanServiceUpdate, and starts the watcher if the service is running.
Status UpdateService(Files& files, const std::vector<NewFile>& drop_ins,
                     const std::stop_token& stop);

// Removes what Install has created, except the user, and restores the package's sample.
Status Uninstall(Files& files, const Installation& installation,
                 const std::vector<Files::Path>& created, const std::stop_token& stop);

}  // namespace warden::setup
