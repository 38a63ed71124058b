#include "exporter/recover/backup_records.h"

#include "exporter/recover/daemon_store.h"
#include "exporter/recover/planning.h"

namespace warden::recover {

void BackupRecords::PrintRisk(const std::string& what, const Status& failure) {
  if (!failure.ok()) agents_.Print("RISK " + what + failure.Format(env_.progress.printer()));
}

void BackupRecords::PinSource(const restore::Plan& plan) {
  if (plan.snapshot.backup_id.empty()) return;
  const bool is_of_daemon = options_.daemon && !options_.cluster.backup;
  const Result<std::string> pinned =
      is_of_daemon ? options_.daemon->PinSource(plan) : PinPlannedBackup(plan, options_, env_);
  PrintRisk("", pinned.status());
  if (pinned.ok() && !pinned->empty()) agents_.Print(*pinned);
}

void BackupRecords::RecordRestore(const restore::Plan& plan) {
  Status adopted = AdoptPlan(plan, options_, env_);
  if (adopted.ok() && options_.daemon) adopted = options_.daemon->Adopt(plan);
  PrintRisk("the backup directory does not know the new cluster: ", adopted);
}

void BackupRecords::RecordUndo(const restore::Plan& plan) {
  const std::string risk = "the undo could not be recorded, so it will be reported as data loss: ";
  PrintRisk(risk, RecordUndoOfPlan(plan, options_, env_));
  if (options_.daemon) PrintRisk(risk, options_.daemon->RecordUndo(plan));
}

}  // namespace warden::recover
