// Runs the CredentialWatcher under systemd. The service starts it as a transient unit, so there is
// nothing to enable or uninstall, and it exists only on hosts where the service has credentials.
#pragma once

#include <functional>
#include <stop_token>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/result.h"

namespace warden::setup {

// Starts the unit if the service needs it. Safe to repeat.
Status StartWatcherUnit(Files& files);

// The main loop of the unit. Runs until `stop`, and logs each change of state once.
Status RunWatcherUnit(Files& files, const std::function<void(const std::string&)>& log,
                      const std::stop_token& stop);

}  // namespace warden::setup
