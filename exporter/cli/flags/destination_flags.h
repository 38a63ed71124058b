// The flags --destination and --key-file, where they replace a configuration.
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

// Declares --key-file unless the command has it. With it, --destination also accepts a place.
void DeclareKeyFile(CLI::App& app);

// The values of --key-file by purpose. recovery.key serves both. Empty if no file has such a key.
struct KeyFiles {
  std::string signing;   // authenticates the backups at a place
  std::string identity;  // decrypts them
};
KeyFiles ClassifyKeyFiles(const CLI::App& app);

// Reads the flags of a command that others have declared. The backup directory of a place is
// temporary, and lives as long as this object.
class DestinationFlags {
 public:
  explicit DestinationFlags(const CLI::App& app) : app_(app) {}
  ~DestinationFlags();
  DestinationFlags(const DestinationFlags&) = delete;
  DestinationFlags& operator=(const DestinationFlags&) = delete;

  // Whether --destination is a place, and not a name of the configuration.
  bool given() const;
  // The two flags for another command.
  std::vector<std::string> Arguments() const;
  // The command leaves a snapshot for a later command, so the directory stays if it has one.
  void KeepSnapshots() { keeps_snapshots_ = true; }
  // Asks the destination only once.
  Result<config::ValidConfig> Load(Console& console);

 private:
  std::string ValueOf(const char* flag) const;

  const CLI::App& app_;
  bool keeps_snapshots_ = false;
  PosixFiles files_;
  std::unique_ptr<TemporaryDirectory> scratch_;
  Files::Path kept_;
  std::optional<config::ValidConfig> config_;
};

}  // namespace warden::cli
