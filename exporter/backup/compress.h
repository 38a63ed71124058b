// Replaces a backup's "<id>.db" with "<id>.db.zst". The manifest does not change.
#pragma once

#include <string>

#include "exporter/base/env.h"
#include "exporter/disk/policy.h"

namespace warden::backup {

// The plain file is removed only after the compressed one is durable and matches the manifest.
// Other processes may read or delete the backup meanwhile, but only the owner of the Catalogue may
// call this. Does nothing if the backup is already compressed or offloaded. Errors:
//   kResourceExhausted  the compressed file does not fit above the floor
//   kDataLoss           the plain file is damaged, and is left as it is
//   kNotFound           the backup was deleted
Status CompressBackup(const Env& env, const Files::Path& directory, const std::string& id,
                      const disk::Budget& budget);

}  // namespace warden::backup
