// The episodes that need several hosts.
#include "tests/long/simulation/year.h"

namespace warden::simulation {

void Year::ReplaceHost() {
  report_.Count("replicas: a host was replaced");
  bucket_check_.NoteRetirement(*chosen_);
  const auto place = std::ranges::find(replicas_, chosen_);
  chosen_ = *place = MakeReplica(chosen_->host.config());
  ScheduledStep(std::chrono::hours(1));
}

// Long enough for the others to consider it retired, but not for them to forget it.
void Year::SwitchHostOff() {
  report_.Count("replicas: a host was off for over a week");
  chosen_->host.Kill();
  chosen_->is_switched_off = true;
  PassQuietDays(dice_.Between(9, 11));
  for (int i = 0; i < 2; ++i) ScheduledStep(std::chrono::hours(1));
  chosen_->is_switched_off = false;
  chosen_->data_check.ForgetArchivedRevisions();
}

void Year::PassQuietDays(int count) {
  for (int day = 0; day < count; ++day) {
    clock_.Advance(std::chrono::hours(24));
    for (const Task task : {Task::kFollow, Task::kKeepArchive, Task::kCopy}) RunAll(task);
  }
}

void Year::Settle() {
  can_crash_ = false;
  crashing_task_.reset();
  bucket_.truncates_next_snapshot = false;
  for (const auto& [step, action] : std::exchange(planned_, {})) action();
  for (const auto& replica : replicas_) LeaveForBackups(*replica, kCapacity / 10);
  const auto back_up_everywhere = [this] {
    Step(std::chrono::hours(1), [this] {
      Write(1);
      for (const auto& replica : replicas_) EnqueueScheduledBackup(*replica);
    });
    if (IsLossOnRecord()) AcceptLoss();
  };
  back_up_everywhere();
  PassQuietDays(32);
  for (int i = 0; i < 2; ++i) back_up_everywhere();
  for (int i = 0; i < 3; ++i) {
    clock_.Advance(std::chrono::minutes(6));
    RunAll(Task::kCopy);
  }
  for (const auto& replica : replicas_) replica->host.TraceCopies();
  bucket_check_.CheckSettled();
}

}  // namespace warden::simulation
