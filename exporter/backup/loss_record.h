// The record of lost data, in the backup directory. It outlives the daemon, and pauses each
// retention until the data is back or the operator has accepted the loss.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/files.h"
#include "exporter/diagnosis/data_loss.h"

namespace warden::backup {

struct LossRecord {
  std::optional<diagnosis::DataLoss> loss = {};  // nullopt: no loss is open
  std::optional<WallTime> settled = {};          // what was seen before this time does not count
  std::string doubt = {};                        // why a loss can no longer be ruled out

  // The dates of earlier observations that do not count either. A wrong clock put them after
  // `settled`.
  std::vector<WallTime> misdated = {};
  // The first observation after a restore or an undo. Until the next one, or an adoption, any other
  // cluster ID is a loss, even if it has the newest backup.
  std::optional<diagnosis::DataMark> baseline = {};

  bool Counts(const diagnosis::DataMark& mark) const;
  void SetBaseline(const diagnosis::DataMark& found);
  // Whether the clock went back, so that `settled` would hide new observations. See Redate.
  bool IsDatedAfter(WallTime now) const { return !loss && settled > now; }
  void ListFields(RecordFields& fields) {
    fields("loss", loss);
    fields("settled", settled);
    fields("doubt", doubt, Presence::kOptional);
    fields("misdated", misdated, Presence::kOptional);
    fields("baseline", baseline, Presence::kOptional);
  }
};

// Returns a record under which nothing that the directory has seen so far counts, whatever its
// date.
LossRecord Settle(Files& files, const Files::Path& directory, WallTime now);
// Returns `record` with `settled` moved back to `now`, so that observations count again.
LossRecord Redate(Files& files, const Files::Path& directory, const LossRecord& record,
                  WallTime now);

// Without a file, the record is empty. kDataLoss: the file is damaged, or the daemon has left it
// empty because the disk was full. Either way, a loss may be open.
Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory);
Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record);

// Records a loss that the newest backup shows against the earlier ones. Without a daemon, nothing
// else does this. Backups dated after `now` are not the newest. Off-site backups are
// compared only with the file of the keys that signed them.
Status UpdateLossRecord(Files& files, const Files::Path& directory, WallTime now = WallTime::max(),
                        const Files::Path& manifest_key_file = {});

// Records a loss that the newest backup shows against the copy of a backup that this directory has
// not taken: the directory can have been lost together with the data.
Status CompareWithEarlierCopy(Files& files, const Files::Path& directory, const Manifest& newest,
                              const Manifest& copy);

// kFailedPrecondition with the reason, while a loss is open or its record cannot be read.
Status CheckRetentionMayDelete(Files& files, const Files::Path& directory);

// The furthest that the cluster had come before `now`, by the backups and the revision marks. That
// is the cluster of the baseline, or else of the newest backup.
struct LastMark {
  std::optional<diagnosis::DataMark> mark = {};  // nullopt: no backup counts
  Status unread = {};  // after a failure, `mark` can still show a loss, but not rule one out
};
LastMark FindLastMark(Files& files, const Files::Path& directory, const LossRecord& record,
                      WallTime now);

// Returns the recorded loss, or else the one that `now` shows against FindLastMark, unless a
// restore or an undo explains it. Fails if there is no evidence of a loss and a file is unreadable.
Result<std::optional<diagnosis::DataLoss>> FindOpenLoss(
    Files& files, const Files::Path& directory, const std::optional<diagnosis::DataMark>& now);

// For `backup adopt`. Returns the loss that was open. Its cluster may continue the backups.
Result<std::optional<diagnosis::DataLoss>> AcceptLoss(Files& files, const Files::Path& directory,
                                                      bool is_preview, WallTime now);

}  // namespace warden::backup
