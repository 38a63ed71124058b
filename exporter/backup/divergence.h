// Finds data loss by comparing the contents of backups. Revisions no longer show a rollback once
// the cluster has passed its old revision, for example while the daemon was down.
#pragma once

#include <optional>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/summary.h"
#include "exporter/base/keyed_digest.h"

namespace warden::backup {

// Returns the mark of a recent backup whose history the newest one contradicts, unless a restore or
// `backup adopt` explains that. nullopt does not rule out a loss: compaction can remove all the
// evidence. Off-site backups count too, if `keys` has the key that signed them. Nothing is
// downloaded.
Result<std::optional<diagnosis::DataMark>> FindContradictedBackup(Files& files,
                                                                  const Files::Path& directory,
                                                                  const Summary& summary,
                                                                  const LossRecord& record,
                                                                  const DigestKeys& keys);

}  // namespace warden::backup
