// Lets --destination URL and --key-file stand in for a configuration file.
#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/temporary_directory.h"
#include "exporter/cli/output/console.h"
#include "exporter/config/config.h"

namespace warden::cli {

inline constexpr const char* kDestinationType = "NAME|URL";
inline constexpr const char* kDestinationHelp =
    ": a configured name, a directory, an rclone remote or a bucket URL";

// Declares --key-file unless the command already has it. In such a command, --destination also
// accepts a URL or a path.
void DeclareKeyFile(CLI::App& app);

// The values of --key-file by purpose. recovery.key serves both. Empty if no file has such a key.
struct KeyFiles {
  std::string signing;   // authenticates the backups at a destination
  std::string identity;  // decrypts them
};
KeyFiles ClassifyKeyFiles(const CLI::App& app);

// Builds a configuration from flags that are declared elsewhere. Its backup directory is temporary,
// and is removed with this object.
class DestinationFlags {
 public:
  explicit DestinationFlags(const CLI::App& app) : app_(app) {}
  ~DestinationFlags();
  DestinationFlags(const DestinationFlags&) = delete;
  DestinationFlags& operator=(const DestinationFlags&) = delete;

  // Whether --destination is a URL or a path, rather than the name of a configured destination.
  bool given() const;
  // Returns --destination and --key-file as arguments for a suggested command.
  std::vector<std::string> Arguments() const;
  // Keeps the backup directory if it contains a snapshot, so that a later command can use it.
  void KeepSnapshots() { keeps_snapshots_ = true; }
  // Contacts the destination, and caches the result if that succeeds.
  Result<config::ValidConfig> Load(Console& console);

 private:
  std::string ValueOf(const char* flag) const;

  const CLI::App& app_;
  bool keeps_snapshots_ = false;
  PosixFiles files_;
  std::unique_ptr<TemporaryDirectory> scratch_;
  Files::Path download_directory_;
  std::optional<config::ValidConfig> config_;
};

}  // namespace warden::cli
