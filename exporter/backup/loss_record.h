// The record of lost data, in the backup directory. It outlives the daemon, and pauses each
// retention until the data is back or the operator has accepted the loss.
#pragma once

#include <optional>

#include "exporter/backup/manifest.h"
#include "exporter/base/files.h"
#include "exporter/diagnosis/data_loss.h"

namespace warden::backup {

struct LossRecord {
  std::optional<diagnosis::DataLoss> loss = {};  // nullopt: no loss is open
  std::optional<WallTime> settled = {};          // what was seen before this time does not count

  bool Counts(const diagnosis::DataMark& mark) const { return !settled || mark.at > *settled; }
  void ListFields(RecordFields& fields) {
    fields("loss", loss);
    fields("settled", settled);
  }
};

// Without a file, the record is empty.
Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory);
Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record);

// Records a loss that the newest backup shows against the earlier ones, and ends one that a restore
// has ended. Without a daemon, nothing else does this.
Status UpdateLossRecord(Files& files, const Files::Path& directory);

// Records a loss that the newest backup shows against the copy of a backup that this directory has
// not taken: the directory can have been lost together with the data.
Status CompareWithEarlierCopy(Files& files, const Files::Path& directory, const Manifest& newest,
                              const Manifest& copy);

// kFailedPrecondition with the reason, while a loss is open or its record cannot be read.
Status CheckRetentionMayDelete(Files& files, const Files::Path& directory);

// The furthest that the cluster of the newest backup had come before `now`, by the backups and the
// revision marks. Returns nullopt if the directory has no backup that counts.
Result<std::optional<diagnosis::DataMark>> FindLastMark(Files& files, const Files::Path& directory,
                                                        const LossRecord& record, WallTime now);

// Whether a restore that this directory knows, or its undo, has led from one mark to the other.
bool IsRestoreOf(Files& files, const Files::Path& directory, const diagnosis::DataMark& before,
                 const diagnosis::DataMark& found);

// For `backup adopt`. Returns the loss that was open. Its cluster may continue the backups.
Result<std::optional<diagnosis::DataLoss>> AcceptLoss(Files& files, const Files::Path& directory,
                                                      bool is_preview, WallTime now);

}  // namespace warden::backup
