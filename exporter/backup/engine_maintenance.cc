// The part of Engine that runs between jobs: compression, freeing space and releasing pins.
#include "exporter/backup/engine.h"
#include "exporter/backup/housekeeper.h"
#include "exporter/base/background.h"

namespace warden::backup {

Housekeeper Engine::MakeHousekeeper(const Settings& settings, const std::stop_token& stop,
                                    bool expects_quarantine) const {
  // A clock that has just jumped ahead must not end pins early.
  const Nanoseconds step = ClockStep();
  const WallTime now = context_.env.clock.Now();
  return Housekeeper({.env = context_.env.WithStop(stop),
                      .cluster = cluster_name_,
                      .directory = catalogue_.directory(),
                      .config = settings.config,
                      .sources = settings.reclaim,
                      .now = step > kClockSkewMax ? now - step : now,
                      .is_awaited = is_awaited_,
                      .expects_quarantine = expects_quarantine,
                      .poll = context_.poll});
}

Nanoseconds Engine::Maintain(const Settings& settings, const std::vector<Job>& history,
                             const std::stop_token& stop) {
  constexpr Seconds kResumeAfter{5};
  constexpr Seconds kInterval{60};
  Housekeeper housekeeper = MakeHousekeeper(settings, stop);
  const Status released = has_new_backup_ ? housekeeper.ReleaseAlertPins(history) : Status();
  // A new snapshot may have taken the archive's room, and the work below can take minutes.
  if (has_new_backup_) housekeeper.LendRoomToArchive();

  // The archive can add a backup too, when it keeps the state before a mass deletion.
  const bool compresses = needs_compression_ || housekeeper.IsShortOfSpace();
  const Status compressed = compresses ? housekeeper.CompressBackups(tried_to_compress_) : Status();
  const Status reclaimed =
      compressed.code() == Code::kAborted ? compressed : housekeeper.OffloadForHeadroom();
  if (!is_awaited_()) housekeeper.LendRoomToArchive();
  if (reclaimed.code() == Code::kAborted || stop.stop_requested()) return kResumeAfter;
  has_new_backup_ = false;
  needs_compression_ = false;

  Status failure = reclaimed;
  if (failure.ok()) failure = compressed;
  if (failure.ok()) failure = released;
  if (!failure.ok() && failure.message() != last_failure_) {
    context_.env.log.Log(LogLevel::kWarn, "cannot reduce the disk use of the backups",
                         {{"etcd_cluster", cluster_name_}, {"error", failure}});
  }
  last_failure_ = failure.ok() ? "" : failure.message();
  if (settings.config.disk.when_full == config::WhenFull::kRefuse) return kUntilWoken;
  return kInterval;
}

}  // namespace warden::backup
