// Requested backups and how they went, one JSON file each, so that an accepted request survives a
// crash and is carried out once.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/clock.h"
#include "exporter/base/record_store.h"
#include "exporter/config/webhook_config.h"

namespace warden::backup {

enum class JobState { kQueued, kRunning, kSucceeded, kFailed, kSkipped };
// "queued", "running", "succeeded", "failed", "skipped"
std::string_view JobStateName(JobState state);

// What a job is to do.
struct Order {
  config::RuleAction action = config::RuleAction::kSnapshot;
  std::string backup_class{config::kManualClass};
  // How long its backups are held, and for kPinBefore the one of before; 0: the former not at all,
  // the latter until it is unpinned.
  Seconds hold{0};
  bool skip_if_unchanged = false;
  bool may_cross_floor = false;  // only an operator's command sets it; see disk/policy.h
  std::string reason = {};       // from `backup take --reason`; becomes a backup's first note

  void ListFields(RecordFields& fields);
  friend bool operator==(const Order&, const Order&) = default;
};

struct Job {
  static constexpr std::string_view kFileName = "the file of a job";

  std::string id;  // of the same form as a backup's
  std::string cluster;
  JobState state = JobState::kQueued;
  Trigger trigger;
  Order order;
  WallTime created{};
  std::optional<WallTime> started;
  std::optional<WallTime> finished;
  // The backups it took; also of a job that failed, if only some could be taken or trusted. Of one
  // that was skipped since nothing had changed: the backup that holds it all.
  std::vector<std::string> backup_ids;
  std::string stage;  // where it failed
  std::string error;  // why it failed or was skipped, one line
  // While it runs: when it tries again after a failure, which `stage` and `error` describe.
  std::optional<WallTime> next_try;
  std::vector<std::string> notes;            // what else it did
  std::optional<std::uint64_t> freed_bytes;  // kFreeSpace: what the members gave back
  // The two parts of `error`, if it has a remedy. A waiting command adds its own flags to that.
  std::string cause = {};
  Remedy remedy = {};
  // The size of a database that did not fit, since no backup shows how far it has grown.
  std::optional<std::uint64_t> database_bytes = {};

  Status failure() const { return {Code::kUnknown, remedy.empty() ? error : cause, remedy}; }
  bool ended() const { return state != JobState::kQueued && state != JobState::kRunning; }
  // With `lock`: the backup is where that one keeps its own.
  bool done_by_another_warden() const {
    return state == JobState::kSkipped && backup_ids.empty() &&
           order.action != config::RuleAction::kFreeSpace;
  }
  // Whether it has its backup, and now frees space.
  bool is_freeing_space() const {
    return state == JobState::kRunning && order.action == config::RuleAction::kFreeSpace &&
           !backup_ids.empty();
  }
  void ListFields(RecordFields& fields);
  friend bool operator==(const Job&, const Job&) = default;
};

inline Json ToJson(const Job& job) {
  Json json = WriteRecord(job);
  for (const char* internal : {"cause", "remedy"}) json.erase(internal);
  return json;
}

// Finished jobs of each kind of trigger, kept for the history and for telling duplicates; the
// oldest go first.
inline constexpr std::size_t kJobsKept = 1'000;

using JobStore = RecordStore<Job>;

}  // namespace warden::backup
