// Decides when the service must restart to pick up renewed certificates. The sandboxed daemon
// cannot read the originals, and systemd refreshes its read-only copies only at a start.
//
// It polls and compares contents. A path unit would miss the swap of a symlinked directory, and
// would fire between the writes of the certificate and the key.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/doctor/installed_service.h"

namespace warden::setup {

// Not thread-safe. `files` outlives the object.
class CredentialWatcher {
 public:
  // `marker` is a file that records the last restart, because the watcher restarts too.
  CredentialWatcher(Files& files, doctor::InstalledService service, Files::Path marker)
      : files_(files), service_(std::move(service)), marker_(std::move(marker)) {}

  // Calls `restart` once renewed files are usable and have not changed since the previous poll.
  // An error says why the service keeps its old copies for now.
  Status Poll(WallTime now, const std::function<Status()>& restart);

 private:
  // Returns a fingerprint of the renewed files, or an empty string if all copies are current.
  Result<std::string> FindRenewal(WallTime now) const;
  Status CheckServiceCanStart() const;

  Files& files_;
  const doctor::InstalledService service_;
  const Files::Path marker_;
  std::string pending_;  // the fingerprint from the previous poll
};

}  // namespace warden::setup
