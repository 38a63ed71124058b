// The one file that an operator keeps in a safe place. It has the keys that prove backups, the
// private key of age, and the command for a recovery. age accepts it as an identity file.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"

namespace warden::setup {

inline constexpr const char* kKeyFileName = "recovery.key";

struct KeyFile {
  std::vector<std::string> manifest_keys = {};
  std::string age_identity = {};  // empty: the file has no private key
  std::string cluster = {};       // the name in the comment; empty: the file has none
  bool has_several_identities = false;

  // Also reads a file that has only manifest keys.
  static Result<KeyFile> Read(Files& files, const Files::Path& file);
  // `command` is the command for a recovery, without --key-file.
  std::string Format(const std::string& name, const std::string& command,
                     const std::vector<std::string>& remarks) const;
};

Result<std::string> MakeAgeIdentity();
Result<std::string> RecipientOf(const std::string& age_identity);

}  // namespace warden::setup
