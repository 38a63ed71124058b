// Finds the daemon that runs with a configuration on this machine, and asks it for its findings. It
// knows what one look cannot show: restarts, leaks, growth, and when a fault began.
#pragma once

#include <optional>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/base/result.h"

namespace warden::doctor {

// The flags of `serve` that say how to reach it, and where its TLS files come from.
struct DaemonFlags {
  std::string listen_address = ":12379";
  std::string web_config_file = {};
  std::string route_prefix = {};
  Files::Path credentials_directory = {};  // of the running process; empty: none, or unknown
  bool has_installed_config = false;
};

// Reads the flags of the running process or, for the installed configuration, those that the
// service will get. Returns nullopt if this machine shows neither.
std::optional<DaemonFlags> FindDaemon(Files& files, const Files::Path& config_file,
                                      bool is_installed_config);

// The body of a page of the daemon. Its certificate is not verified, because the request contains
// nothing secret.
Result<std::string> FetchFromDaemon(const DaemonFlags& daemon, const std::string& target,
                                    const Deadline& deadline);

// The findings of the diagnosis about one cluster. The error says what cannot be seen without them.
Result<Findings> AskDaemon(const std::optional<DaemonFlags>& daemon, const std::string& cluster,
                           const Deadline& deadline);

}  // namespace warden::doctor
