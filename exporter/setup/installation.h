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
  Files::Path directory = {};    // has everything; empty: the directories of the system
  std::string destination = {};  // a directory or a remote of rclone; empty: none
  Files::Path rclone_config = {};
  std::vector<std::string> age_recipients = {};
  std::string listen_address = {};
  bool encrypts = false;  // with a key of the key file
  bool is_put_only = false;
  bool adopts = false;        // the cluster has replaced the owner of the destination
  Files::Path key_file = {};  // of an earlier installation; empty: new keys are made
  std::optional<offsite::SavedSettings> saved = {};  // of this installation
  std::optional<std::uint64_t> cluster_id = {};
  bool is_named = false;                          // by a flag
  std::optional<std::uint64_t> replaces = {};     // the id of the owner, for `adopts`
  StorageAccess access = {};                      // set by ResolveDestination
  std::optional<config::FilesConfig> files = {};  // without recipients: those of the destination
};

struct NewFile {
  enum class Kind {
    kPublic,
    kProgram,
    kPrivate,  // only root and the service can read it
    kSecret,   // the same, and an existing file is as good as a new one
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
  bool replaces_sample = false;  // the unchanged file of the package is renamed
  bool has_service = false;      // systemd runs the daemon, as kServiceUser
  std::vector<Files::Path> data_directories = {};
  std::vector<NewFile> files = {};  // the configuration is the last one
  Files::Path catalogue = {};
  std::string remote = {};    // empty: no copies are made
  Files::Path key_file = {};  // a new file that the operator must keep; empty: there is none
  std::vector<std::string> needed_with_key = {};  // a recovery also needs these
};

// kAlreadyExists: there is a configuration in the directory of the options.
Status CheckIsNew(Files& files, const InitOptions& options);

// Changes nothing. kAlreadyExists: there is a configuration. kInvalidArgument is about the options.
Result<Installation> PlanInstallation(Files& files, const InitOptions& options);

// Adds the user, makes the directories, writes the files, and checks that the service can read
// them. Adds each new path to `made`, also if it fails. Can run again after it was killed.
Status Install(Files& files, const Installation& installation, const std::stop_token& stop,
               std::vector<Files::Path>& made);

// Restarts the service if it is running, and returns whether it was. Packages start it with their
// sample configuration, which `systemctl enable --now` would leave in effect. A reload is not
// enough, because it does not apply the unit's new paths and credentials.
Result<bool> RestartRunningService(const Installation& installation, const std::stop_token& stop);

// Writes the drop-ins from PlanServiceUpdate, and starts the watcher if the service is running.
Status UpdateService(Files& files, const std::vector<NewFile>& drop_ins,
                     const std::stop_token& stop);

// Removes what Install has made, except the user, and puts the sample of a package back.
Status Uninstall(Files& files, const Installation& installation,
                 const std::vector<Files::Path>& made, const std::stop_token& stop);

}  // namespace warden::setup
