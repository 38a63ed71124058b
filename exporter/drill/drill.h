// A restore rehearsed: a backup becomes a data directory in scratch space, a real etcd is started
// on it, and what that answers is compared with the backup. Everything is removed in the end, but
// for the receipt.
//
// The steps, in their order; a receipt names them so:
//   choose            the backup
//   space             room for all of it that leaves enough for the next backup
//   fetch             a copy from its destination (only then)
//   verify            levels 0 to 2, and the digest of the manifest
//   memory            etcd would fit in memory (in a receipt only if it would not)
//   archive           a later state of the continuous archive (not for a backup that is named)
//   write             the data directory of a cluster of one, for the etcd that is found for it
//   verify-directory  what was written, to the last byte
//   start             the etcd, and its first linearizable read: the time to restore ends here
//   hash              HashKV at the backup's revision is what the file says
//   keys              as many keys and leases as in the file
//   samples           keys from everywhere in it, byte by byte
//   probe             the user's own program (only if there is one)
//   stop              the etcd
//   remove            what was made
// Without an etcd that could run it, `start` to `stop` are left out, and the drill has neither
// succeeded nor failed. It fails only if the programs that the user has named cannot be used.
//
// It never asks or changes the live cluster. The restored etcd listens on sockets in a directory
// that only its owner may enter, has no user names (authentication is turned off in the copy), one
// processor, and a low priority.
#pragma once

#include <functional>
#include <stop_token>
#include <string>

#include "exporter/backup/manifest.h"
#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"
#include "exporter/drill/etcd.h"
#include "exporter/drill/receipt.h"
#include "exporter/recovery_point/timelines.h"

namespace warden::drill {

struct DrillRequest {
  std::string cluster;          // the configured name
  config::BackupConfig backup;  // whose directory and destinations are looked at
  config::DrillConfig drill;    // backup.drill, or what the command line made of it
  backup::TriggerKind trigger = backup::TriggerKind::kManual;  // or kSchedule
  // By hand: an id, or "latest", the newest good one. With a schedule it is empty, and the rota of
  // choice.h decides.
  std::string backup_id;
  std::string destination;  // by hand: a copy from there; empty: from the catalogue
  // The timeline that `backup_id` was resolved to. nullopt: the one with the newest backup.
  std::optional<recovery_point::Timeline> timeline = {};
  // For an upgrade check: start this binary without a network, and store nothing.
  std::optional<EtcdProgram> new_etcd = {};
};

// All outlive the drill.
struct DrillContext {
  Env env;
  // Told of each step when it is over, on the calling thread; may be empty.
  std::function<void(const Finding&)> on_step;
  // Gets the error with its remedy as data. The receipt has only the text.
  std::function<void(const Status&)> on_failure = {};
  // If set, the drill waits briefly for another drill of the cluster. This is called once before
  // the wait, with the reason and the limit.
  std::function<void(const Status&, Seconds)> on_wait = {};
  EtcdStarter start = StartEtcd;  // another one in tests only
  Files::Path system_root = "/";  // see ReadSpareMemory
};

// Runs one drill to its end or to the time-out of its configuration, whichever is first, and saves
// its receipt. Whatever goes wrong is in the receipt. Fails only if there was no drill:
// kFailedPrecondition while another one of the cluster runs or if its backup was deleted meanwhile,
// kCancelled if it was stopped from outside (nothing is written down then, and everything is
// removed), or what the directory of receipts says. A backup that proves damaged is put into
// quarantine, unless it was a copy. Logged is only what is found of earlier drills: what came of
// this one is told by whoever asked for it.
Result<DrillReceipt> RunDrill(const DrillRequest& request, const DrillContext& context,
                              const std::stop_token& stop);

}  // namespace warden::drill
