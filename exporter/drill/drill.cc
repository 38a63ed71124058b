#include "exporter/drill/drill.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <thread>

#include "exporter/backup/changes.h"
#include "exporter/backup/queue.h"
#include "exporter/base/text.h"
#include "exporter/drill/steps.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::drill {
namespace {

// A stop of the drill's own: requested when somebody wants it to end, or when its time is over.
class TimeLimit {
 public:
  TimeLimit(Milliseconds longest, const std::stop_token& outer)
      : watch_([this, longest](const std::stop_token& ended) {
          Pause(longest, ended);
          Pause(extension(), ended);
          if (ended.stop_requested()) return;
          is_over_ = true;
          source_.request_stop();
        }),
        on_outer_(outer, [this] { source_.request_stop(); }) {}

  std::stop_token token() const { return source_.get_token(); }
  bool is_over() const { return is_over_; }
  Seconds extension() const { return extension_; }
  void Extend(Seconds extension) { extension_ = extension; }

 private:
  std::stop_source source_;
  std::atomic<bool> is_over_ = false;
  std::atomic<Seconds> extension_ = Seconds(0);
  // Last: they use all of the above.
  std::jthread watch_;
  std::stop_callback<std::function<void()>> on_outer_;
};

// The default timeout grows by half an hour per GB. If a memory limit keeps the database out of the
// page cache, etcd reads it twice in single pages, and a cloud disk needs a millisecond for each.
Seconds ExtensionFor(const config::DrillConfig& drill, std::uint64_t backup_bytes) {
  if (drill.timeout != config::DrillConfig().timeout) return Seconds(0);
  constexpr std::uint64_t kBytesPerMinute = 1'000'000'000 / 30;
  constexpr std::uint64_t kMinutesMax = 12UL * 60;
  return std::chrono::minutes(std::min(backup_bytes / kBytesPerMinute, kMinutesMax));
}

// The daemon's first drill follows the first backup, which is also when an operator runs one.
// The wait is short, because a script may rely on a prompt refusal while a long drill runs.
Result<std::unique_ptr<FileLock>> LockOrWait(const DrillStore& store, Seconds timeout,
                                             const DrillContext& context,
                                             const std::stop_token& stop) {
  constexpr Seconds kWaitMax{30};
  constexpr Milliseconds kPollInterval{100};
  Result<std::unique_ptr<FileLock>> lock = store.Lock();
  const auto is_taken = [&] { return lock.status().code() == Code::kFailedPrecondition; };
  if (!is_taken() || !context.on_wait) return lock;
  const Seconds longest = std::min(timeout, kWaitMax);
  context.on_wait(lock.error(), longest);
  const SteadyTime end = context.env.clock.Steady() + longest;
  while (is_taken() && context.env.clock.Steady() < end) {
    Pause(kPollInterval, stop);
    if (stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
    lock = store.Lock();
  }
  return lock;
}

// Goes through the steps up to the first that fails.
Status GoThrough(DrillSteps& steps, std::span<const DrillSteps::Step> part,
                 const DrillContext& context, DrillReceipt& receipt) {
  for (const DrillSteps::Step& each : part) {
    const SteadyTime began = context.env.clock.Steady();
    const Result<DrillSteps::Found> found = steps.Run(each);
    if (found.ok() && !*found) continue;
    receipt.steps.push_back({.severity = found.ok() ? Severity::kOk : Severity::kError,
                             .subject = std::string(each.name),
                             .found = found.ok() ? **found : found.error().message(),
                             .took = context.env.clock.Steady() - began});
    if (context.on_step) context.on_step(receipt.steps.back());
    if (found.ok()) continue;
    receipt.failed_step = each.name;
    receipt.damaged = each.proves_backup && found.error().code() == Code::kDataLoss;
    return found.error();
  }
  return {};
}

// By retention, say: there are others, and nothing is wrong with them.
bool WasDeleted(const DrillRequest& request, Files& files, const Status& failure,
                const DrillReceipt& receipt) {
  if (failure.Is(snapshot::kOffloadedBackup)) return true;
  if (failure.code() != Code::kNotFound) return false;
  if (receipt.backup_id.empty() || !receipt.destination.empty()) return false;
  const auto manifest = backup::ReadManifest(files, request.backup.directory, receipt.backup_id);
  return manifest.status().code() == Code::kNotFound;
}

// It satisfies no rule any more, and stays as evidence.
void Quarantine(const DrillRequest& request, Files& files, DrillReceipt& receipt) {
  const std::string why = "drill " + receipt.id + ": " + receipt.failed_step + ": " + receipt.error;
  const auto quarantine = [&](backup::Manifest& manifest) {
    if (!manifest.quarantined.empty()) return;
    manifest.quarantined = why;
    manifest.quarantine_cause = backup::QuarantineCause::kFailedDrill;
  };
  const auto changed =
      backup::ChangeManifest(files, request.backup.directory, receipt.backup_id, quarantine);
  receipt.notes.push_back(changed.ok() ? "the backup was quarantined"
                                       : "the backup could not be quarantined: " +
                                             changed.error().message());
}

// What there is to say besides the steps; `removed` is how the cleaning up went.
void AddNotes(const DrillRequest& request, const Status& removed, DrillReceipt& receipt) {
  if (receipt.restore_duration && request.drill.objective &&
      *receipt.restore_duration > *request.drill.objective) {
    receipt.notes.push_back("the test restore took longer than its objective of " +
                            FormatDuration(*request.drill.objective));
  }
  if (!removed.ok())
    receipt.notes.push_back("the drill could not remove all its files: " + removed.message());
}

std::string Header(const DrillReceipt& receipt) {
  return "drill " + receipt.id + " of backup " + receipt.backup_id + " (" + receipt.Source() +
         ") failed at " + FormatTime(receipt.finished) + "\n" + receipt.failed_step + ": " +
         receipt.error + "\n";
}

}  // namespace

Result<DrillReceipt> RunDrill(const DrillRequest& request, const DrillContext& context,
                              const std::stop_token& stop) {
  const DrillStore store(context.env.files, request.backup.directory);
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> lock,
                          LockOrWait(store, request.drill.timeout, context, stop));
  TimeLimit limit(request.drill.timeout, stop);
  Deadline deadline{.at = context.env.clock.Steady() + request.drill.timeout,
                    .stop = limit.token()};
  DrillReceipt receipt{.id = backup::NewId(context.env.clock),
                       .cluster = request.cluster,
                       .backup_id = {},
                       .destination = {},
                       .trigger = request.trigger,
                       .started = context.env.clock.Now()};
  DrillSteps steps(request, context, store, deadline, receipt);
  Status failure = GoThrough(steps, DrillSteps::All().first(1), context, receipt);
  if (failure.ok()) {
    limit.Extend(ExtensionFor(request.drill, steps.backup_bytes()));
    deadline.at += limit.extension();
    failure = GoThrough(steps, DrillSteps::All().subspan(1), context, receipt);
  }
  receipt.succeeded = failure.ok() && !receipt.offline;
  const std::string said = receipt.succeeded ? "" : steps.Evidence();
  const Status removed = steps.CleanUp();
  if (!failure.ok() && stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
  if (WasDeleted(request, context.env.files, failure, receipt)) {
    return Status(Code::kFailedPrecondition,
                  "backup " + receipt.backup_id + " was deleted during the drill");
  }
  if (limit.is_over()) {
    failure = failure.WithContext("the drill did not finish within " +
                                  FormatDuration(request.drill.timeout + limit.extension()));
  }
  receipt.error = ToSingleLine(failure.message());
  if (!failure.ok() && context.on_failure) context.on_failure(failure);
  if (request.new_etcd) return receipt;
  AddNotes(request, removed, receipt);
  if (receipt.damaged && receipt.destination.empty())
    Quarantine(request, context.env.files, receipt);
  receipt.finished = context.env.clock.Now();
  WARDEN_RETURN_IF_ERROR(store.Save(receipt, said.empty() ? "" : Header(receipt) + said)
                             .WithContext("save the drill report"));
  return receipt;
}

}  // namespace warden::drill
