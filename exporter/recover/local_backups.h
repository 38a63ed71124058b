// Finds backups on this machine without their configuration, which a pod may have had.
#pragma once

#include "exporter/recover/options.h"

namespace warden::recover {

// Gives options that name no cluster the directory below /var/lib/etcd-warden whose newest backup
// has the etcd of this machine as a member. Says which directory it uses, or why it uses none.
void UseLocalBackups(Options& options, const Env& env);

}  // namespace warden::recover
