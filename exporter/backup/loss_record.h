// Records data loss in the backup directory. The record survives restarts, and pauses all retention
// until the data is restored or the operator accepts the loss.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/files.h"
#include "exporter/diagnosis/data_loss.h"

namespace warden::backup {

struct LossRecord {
  std::optional<diagnosis::DataLoss> loss = {};  // the unresolved loss, if any
  std::optional<WallTime> settled = {};          // observations before this time are ignored
  std::string uncertainty = {};                  // why a loss can no longer be ruled out

  // The timestamps of earlier observations that are also ignored, although a wrong clock dated them
  // after `settled`.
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
    fields("doubt", uncertainty, Presence::kOptional);
    fields("misdated", misdated, Presence::kOptional);
    fields("baseline", baseline, Presence::kOptional);
  }
};

// Returns a record that ignores every observation made so far, whatever its timestamp.
LossRecord Settle(Files& files, const Files::Path& directory, WallTime now);
// Returns `record` with `settled` moved back to `now`, so that observations count again.
LossRecord Redate(Files& files, const Files::Path& directory, const LossRecord& record,
                  WallTime now);

// Without a file, the record is empty. kDataLoss: the file is damaged, or the daemon has left it
// empty because the disk was full. Either way, a loss may be open.
Result<LossRecord> LoadLossRecord(Files& files, const Files::Path& directory);
Status SaveLossRecord(Files& files, const Files::Path& directory, const LossRecord& record);

// Compares the newest backup with the earlier ones, and records any loss. Without a daemon, nothing
// else does this. Backups dated after `now` are not considered the newest. Off-site backups are
// compared only if `manifest_key_file` has the key that signed them.
Status UpdateLossRecord(Files& files, const Files::Path& directory, WallTime now = WallTime::max(),
                        const Files::Path& manifest_key_file = {});

// Compares the newest backup with an off-site copy that did not come from this directory, and
// records any loss. This matters if the directory was lost together with the cluster's data.
Status CompareWithEarlierCopy(Files& files, const Files::Path& directory, const Manifest& newest,
                              const Manifest& copy);

// Returns kFailedPrecondition while a loss is unresolved or cannot be ruled out.
Status CheckRetentionMayDelete(Files& files, const Files::Path& directory);

// The highest revision seen before `now`, according to the backups and the recorded revisions
// (DataMark). It refers to the baseline's cluster, or else to the newest backup's.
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
