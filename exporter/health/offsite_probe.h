// Finds out what the command in recovery.key would restore from a destination. It asks the resolver
// that `recover` uses, which takes several requests, so the result is stored in
// copies/<destination>/.probe. `status`, the status page and the metrics all read that file.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/record.h"
#include "exporter/config/config.h"

namespace warden::health {

struct OffsiteProbe {
  struct Timeline {
    std::string host = {};  // may be empty
    WallTime last_seen{};

    void ListFields(RecordFields& fields);
  };

  std::string remote = {};
  WallTime probed{};
  std::string newest_copy = {};          // the ID of the newest cached copy before the probe
  std::vector<Timeline> timelines = {};  // those that `latest` could mean, newest first
  bool is_own = false;                   // the newest of them is the one that this host backs up
  std::string refusal = {};              // why a recovery would stop; empty if it would not
  bool is_unreadable = false;  // the credentials of a `put_only` destination can only list it
  // The mount points of the local directories behind the remote.
  std::vector<std::string> mount_points = {};
  // The latest state that the listed files can restore. It is not stored, because it grows with
  // every upload.
  std::optional<WallTime> restorable_until = {};

  bool passed() const { return refusal.empty() && is_own; }
  bool failed() const { return !passed() && !is_unreadable; }
  void ListFields(RecordFields& fields);
};

// nullopt if the destination has not been probed at its current location, or the file is unusable.
std::optional<OffsiteProbe> LoadOffsiteProbe(Files& files, const config::BackupConfig& backup,
                                             const config::DestinationConfig& destination);

// Probes the destination and stores the result. A refusal is a result, whereas an error means that
// nothing was found out. The caller must act as the owner of the backup directory.
Result<OffsiteProbe> ProbeOffsite(config::ClusterConfig cluster,
                                  const config::DestinationConfig& destination, const Env& env);

// Whether the destination has copies, and the credentials can list them.
bool CanProbeOffsite(const config::BackupConfig& backup,
                     const config::DestinationConfig& destination, Files& files);
// Whether it can be probed, and the stored result may be outdated. Both read only local files.
bool IsOffsiteProbeDue(const config::BackupConfig& backup,
                       const config::DestinationConfig& destination, const Env& env);

}  // namespace warden::health
