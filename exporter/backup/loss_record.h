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
  std::string doubt = {};                        // why a loss can no longer be ruled out

  bool Counts(const diagnosis::DataMark& mark) const { return !settled || mark.at > *settled; }
  void ListFields(RecordFields& fields) {
    fields("loss", loss);
    fields("settled", settled);
    fields("doubt", doubt, Presence::kOptional);
  }
};

// Without a file, the record is empty. kDataLoss: the file is damaged, or the daemon has left it
// empty because the disk was full. Either way, a loss may be open.
Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory);
Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record);

// Records a loss that the newest backup shows against the earlier ones, and ends one that a restore
// has ended. Without a daemon, nothing else does this. Backups dated after `now` are not the
// newest.
Status UpdateLossRecord(Files& files, const Files::Path& directory, WallTime now = WallTime::max());

// Records a loss that the newest backup shows against the copy of a backup that this directory has
// not taken: the directory can have been lost together with the data.
Status CompareWithEarlierCopy(Files& files, const Files::Path& directory, const Manifest& newest,
                              const Manifest& copy);

// kFailedPrecondition with the reason, while a loss is open or its record cannot be read.
Status CheckRetentionMayDelete(Files& files, const Files::Path& directory);

// The furthest that the cluster of the newest backup had come before `now`, by the backups and the
// revision marks.
struct LastMark {
  std::optional<diagnosis::DataMark> mark = {};  // nullopt: no backup counts
  Status unread = {};  // after a failure, `mark` can still show a loss, but not rule one out
};
LastMark FindLastMark(Files& files, const Files::Path& directory, const LossRecord& record,
                      WallTime now);

// Whether a restore that this directory knows, or its undo, has led from one mark to the other.
Result<bool> IsRestoreOf(Files& files, const Files::Path& directory,
                         const diagnosis::DataMark& before, const diagnosis::DataMark& found);

// Returns the recorded loss, or else the one that `now` shows against FindLastMark, unless a
// recorded restore explains it. Fails if there is no evidence of a loss and a file is unreadable.
Result<std::optional<diagnosis::DataLoss>> FindOpenLoss(
    Files& files, const Files::Path& directory, const std::optional<diagnosis::DataMark>& now);

// For `backup adopt`. Returns the loss that was open. Its cluster may continue the backups.
Result<std::optional<diagnosis::DataLoss>> AcceptLoss(Files& files, const Files::Path& directory,
                                                      bool is_preview, WallTime now);

}  // namespace warden::backup
