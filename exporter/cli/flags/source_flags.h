// Flags that select a snapshot or backup, and the point in time to read from it.
#pragma once

#include <CLI/App.hpp>
#include <cstdint>
#include <string>

#include "exporter/base/result.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/history/values.h"
#include "exporter/recovery_point/recovery_point.h"

namespace warden::cli {

// The private key for files that are encrypted with age: --key-file, or the older --identity.
class IdentityFlag {
 public:
  void Declare(CLI::App& app);
  // Empty if no given file has a private key.
  std::string file() const;
  offsite::FetchOptions ForFetch(bool accepts_unverified = false) const;

 private:
  const CLI::App* app_ = nullptr;
  std::string file_;
};

// The flags --at-revision and --at-time.
class MomentFlags {
 public:
  // `action` is the verb for the help texts, such as "Restore".
  void Declare(CLI::App& app, const std::string& action);
  const recovery_point::RecoveryTarget& target() const { return target_; }
  // Fails with kInvalidArgument if both flags were given.
  Status Check() const { return target_.Parse().status(); }

 private:
  recovery_point::RecoveryTarget target_;
};

// The flags of commands that read a snapshot: the point in time, the configuration that locates the
// backups and the archive, and the decryption key.
class ReadFlags {
 public:
  void Declare(CLI::App& app, const std::string& action);
  bool has_target() const { return moment_.target().given(); }

  struct Use {
    bool with_target = true;
    // Whether the command reads the snapshot's records. Unrelated to encryption keys.
    bool opens_keys = true;
  };
  // `name` is a file, a backup ID or "latest". An existing file takes precedence. kInvalidArgument
  // indicates a usage error.
  Result<recovery_point::RecoveryPoint> Open(const std::string& name, CommandEnv& command,
                                             const Use& use) const;
  // Like Open, but also resolves the revision. The snapshot's digest is computed in the background,
  // so the caller must call CheckDigest() on the snapshot before it trusts what it has read.
  Result<history::State> OpenState(const std::string& name, CommandEnv& command,
                                   const Use& use) const;

 private:
  // Returns the backup directory of --config.file, or an empty path without this flag.
  Result<Files::Path> BackupDirectory(Console& console) const;

  MomentFlags moment_;
  ConfigFlags config_;
  std::string destination_;
  bool accepts_unverified_ = false;
  IdentityFlag identity_;
};

// For a dry run: resolves the request without storing anything, and returns the source's name.
Result<std::string> PreviewState(const recovery_point::Request& request, const Env& env);

CLI::Option* DeclareRevision(CLI::App& app, const std::string& flag,
                             std::optional<std::int64_t>& revision, const std::string& help);
// Declares --destination, --key-file and --unproven for commands that read backups.
void DeclareDestination(CLI::App& app, std::string& destination, bool& unproven);

// For the `transform` of an option with a number, because CLI11 reads "041" as an octal number.
std::string DropLeadingZeros(std::string number);

inline constexpr const char* kStateHelp =
    "A snapshot file (optionally compressed or encrypted), member/snap/db, a backup ID, or "
    "\"latest\" for the newest backup and archive";

}  // namespace warden::cli
