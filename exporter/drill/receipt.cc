#include "exporter/drill/receipt.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/base/redact.h"
#include "exporter/base/text.h"

namespace warden::drill {
namespace {

constexpr std::string_view kLockName = ".lock";
constexpr std::string_view kCopyPrefix = "copy ";
// No rota will ever be longer.
constexpr int kTurnMax = 1'000;

struct StepFields {
  Finding step;
  void ListFields(RecordFields& fields) {
    bool passed = step.ok();
    fields("name", step.subject);
    fields("passed", passed);
    fields("seconds", step.took);
    fields("found", step.found);
    if (fields.from() == nullptr) return;
    step.severity = passed ? Severity::kOk : Severity::kError;
    step.found = Redact(step.found);
  }
};

}  // namespace

std::string_view DrillChoiceName(DrillChoice choice) {
  constexpr std::array<std::string_view, 4> kNames = {"named", "newest", "least_recent", "copy"};
  return kNames.at(static_cast<std::size_t>(choice));
}

std::string FormatTook(Nanoseconds duration) {
  return FormatDuration(std::chrono::ceil<Milliseconds>(duration));
}

std::string DrillReceipt::Source() const {
  return destination.empty() ? "catalogue" : std::string(kCopyPrefix) + destination;
}

void DrillReceipt::ListFields(RecordFields& fields) {
  fields.Schema();
  fields("id", id);
  if (!backup::IsId(id)) fields.Complain("id");
  fields("cluster", cluster);
  fields("backup_id", backup_id, Presence::kNullable);
  std::string source = Source();
  fields("source", source);
  if (fields.from() != nullptr && source.starts_with(kCopyPrefix)) {
    destination = source.substr(kCopyPrefix.size());
  }
  fields("choice", Named{choice, DrillChoiceName, DrillChoice::kCopy}, Presence::kAdded);
  fields("trigger", Named{trigger, backup::TriggerName, backup::TriggerKind::kManual});
  fields("turn", turn, Presence::kAdded);
  if (turn < -1 || turn > kTurnMax) fields.Complain("turn");
  fields("started", started);
  fields("finished", finished);
  fields("succeeded", succeeded);
  fields("offline", offline);
  fields("failed_step", failed_step, Presence::kNullable);
  fields("error", error, Presence::kNullable);
  // Earlier versions have stored what other programs said as it was.
  if (fields.from() != nullptr) error = Redact(error);
  fields("damaged", damaged);
  fields("etcd_version", etcd_version, Presence::kNullable);
  fields("etcd_program", etcd_program, Presence::kNullable);
  fields("restore_seconds", restore_duration);
  fields("fetch_seconds", fetch_duration);
  fields("revision", revision);
  fields("hash", hash);
  fields("hash_compared", hash_compared);
  fields("hash_not_compared_reason", hash_not_compared_reason, Presence::kNullable);
  fields("keys", keys);
  fields("leases", leases);
  fields("samples", samples);
  std::vector<StepFields> list;
  for (const Finding& step : steps) list.push_back({step});
  fields("steps", list);
  if (fields.from() != nullptr) {
    for (StepFields& each : list) steps.push_back(std::move(each.step));
  }
  fields("notes", notes);
}

Result<KeptReceipts> DrillStore::Load(Logger& log) const {
  KeptReceipts kept;
  WARDEN_ASSIGN_OR_RETURN(kept.receipts, receipts_.Load(log, &kept.unread));
  std::ranges::reverse(kept.receipts);
  return kept;
}

Result<std::unique_ptr<FileLock>> DrillStore::Lock() const {
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory()));
  const Files::Path path = directory() / kLockName;
  Result<std::unique_ptr<FileLock>> lock = files_->Lock(path);
  if (!lock.ok()) {
    if (lock.error().code() != Code::kFailedPrecondition) return lock.error();
    return Status(Code::kFailedPrecondition,
                  "another drill of this cluster is running and holds " + path.string(),
                  {"wait for it to finish, and see the result with ", Invocation{"status"}});
  }
  WARDEN_RETURN_IF_ERROR(RemoveHalfWritten(*files_, directory(), ""));
  return lock;
}

Status DrillStore::Save(const DrillReceipt& receipt, std::string_view evidence) const {
  if (!evidence.empty()) {
    WARDEN_RETURN_IF_ERROR(WriteAtomically(*files_, LogPath(receipt.id), evidence));
  }
  WARDEN_RETURN_IF_ERROR(receipts_.Save(receipt));
  return RemoveOld();
}

Status DrillStore::RemoveOld() const {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> ids, receipts_.Ids());
  for (std::size_t i = 0; i + kDrillReceiptsKept < ids.size(); ++i) {
    WARDEN_RETURN_IF_ERROR(RemoveIfThere(*files_, LogPath(ids[i])));
    WARDEN_RETURN_IF_ERROR(receipts_.Remove(ids[i]));
  }
  return {};
}

}  // namespace warden::drill
