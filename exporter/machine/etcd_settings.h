// The settings of an etcd, from its flags, its environment variables or its configuration file.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"

namespace warden::machine {

// Values by name; the names have no dashes.
using ProgramFlags = std::map<std::string, std::string, std::less<>>;

// Reads "--name=a", "-name=a" and "--name a". A flag without a value is "true". The last value of a
// repeated flag counts.
ProgramFlags ReadFlags(const std::vector<std::string>& words);

// "ETCD_DATA_DIR" of "data-dir".
std::string EtcdVariable(std::string_view flag);

struct EtcdSettings {
  ProgramFlags flags;
  ProgramFlags environment;
  // Settings in the file that --config-file names. If there is one, etcd ignores the other two.
  std::optional<ProgramFlags> file = {};

  // The value that etcd uses, or nullptr if the setting is not given.
  const std::string* Find(std::string_view flag) const;
  std::string Get(std::string_view flag) const;                   // empty if it is not given
  std::vector<std::string> GetList(std::string_view flag) const;  // the parts between commas
  bool IsOn(std::string_view flag) const;
};

// Reads the top-level texts of an etcd.conf.yml, and those of its two sections for TLS under the
// names of their flags. kInvalidArgument names the line that is not valid, or whose meaning is in
// doubt.
Result<ProgramFlags> ParseEtcdFile(std::string_view text, std::string_view file);

}  // namespace warden::machine
