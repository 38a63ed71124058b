// The part of Engine that runs between jobs: compression, freeing space and releasing pins.
#include "exporter/backup/engine.h"
#include "exporter/backup/housekeeper.h"
#include "exporter/backup/trouble.h"
#include "exporter/base/background.h"

namespace warden::backup {

Housekeeper Engine::MakeHousekeeper(const Settings& settings, const std::stop_token& stop) const {
  // A clock that has just jumped ahead must not end pins early.
  const Nanoseconds step = ClockStep();
  const WallTime now = context_.env.clock.Now();
  const auto find_live_trouble = [this, &settings, stop] {
    constexpr Seconds kTimeout{5};
    std::string mismatch = settings.distrust ? settings.distrust() : "";
    if (!mismatch.empty()) return mismatch;
    return FindTrouble(
        settings.cluster->Observe(context_.env.WithStop(stop).After(kTimeout))->Wait());
  };
  return Housekeeper({.env = context_.env.WithStop(stop),
                      .cluster = cluster_name_,
                      .directory = catalogue_.directory(),
                      .config = settings.config,
                      .sources = settings.reclaim,
                      .now = step > kClockSkewMax ? now - step : now,
                      .is_awaited = is_awaited_,
                      .find_live_trouble = find_live_trouble,
                      .poll = context_.poll});
}

Nanoseconds Engine::Maintain(const Settings& settings, const std::vector<Job>& history,
                             const std::stop_token& stop) {
  constexpr Seconds kResumeAfter{5};
  constexpr Seconds kInterval{60};
  Housekeeper housekeeper = MakeHousekeeper(settings, stop);
  const Status released = has_new_backup_ ? housekeeper.ReleaseAlertPins(history) : Status();

  // Compression comes first, because it frees space without giving anything up.
  Status compressed = needs_compression_ ? housekeeper.CompressOlderBackups() : Status();
  if (compressed.code() == Code::kAborted) return kResumeAfter;
  // After a refusal, the database may have outgrown the newest backup, and room for one of that
  // size would not help. The next job makes room for the real size.
  const bool was_refused = !history.empty() && history.back().state == JobState::kFailed &&
                           history.back().database_bytes.has_value();
  const Status reclaimed = was_refused ? Status() : housekeeper.KeepHeadroom(has_new_backup_);
  if (reclaimed.code() == Code::kAborted) return kResumeAfter;
  if (compressed.code() == Code::kResourceExhausted)
    compressed = housekeeper.CompressOlderBackups();
  has_new_backup_ = false;
  needs_compression_ = false;

  Status failure = reclaimed;
  if (failure.ok()) failure = compressed;
  if (failure.ok()) failure = released;
  if (!failure.ok() && !stop.stop_requested() && failure.message() != last_failure_) {
    context_.env.log.Log(LogLevel::kWarn,
                         reclaimed.ok() ? "cannot reduce the disk use of the backups"
                                        : "cannot make room for the next backup",
                         {{"etcd_cluster", cluster_name_}, {"error", failure}});
  }
  last_failure_ = failure.ok() ? "" : failure.message();
  if (settings.config.disk.when_full == config::WhenFull::kRefuse) return kUntilWoken;
  return kInterval;
}

}  // namespace warden::backup
