#include "exporter/archive/archiver.h"

#include <stop_token>
#include <utility>

#include "exporter/archive/follower.h"
#include "exporter/archive/standing.h"
#include "exporter/base/clock.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {
namespace {

// With destinations, a segment is complete soon, so that a copy of it can leave the machine.
constexpr Seconds kCopiedSegmentTime{10};
constexpr Seconds kSegmentTime{60};

constexpr Milliseconds kPulsePause{1'000};
constexpr Seconds kPulseTime{5};
// Questions in one round.
constexpr std::size_t kLeasesAtOnce = 50;

// Asks the cluster every second or two for its newest revision, so that it is known up to which
// time the archive has everything, and for the lives of new leases. Runs until `stop` is requested.
void KeepAsking(etcd::Watcher& watcher, const Clock& clock, StandingBoard& board,
                const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const WallTime at = clock.Now();
    const SteadyTime steady = clock.Steady();
    const Deadline deadline{.at = steady + kPulseTime, .stop = stop};
    const auto newest = watcher.Newest(deadline);
    if (newest.ok()) board.SawNewest(newest->cluster_id, newest->revision, at, steady);
    for (const std::int64_t lease : board.TakeAskedLeases(newest.ok() ? kLeasesAtOnce : 0)) {
      const auto seconds = watcher.LeaseLife(lease, deadline);
      if (seconds.ok()) {
        board.AnswerLease({.lease = lease, .seconds = *seconds});
      } else {
        board.AskForLeases({lease});
      }
    }
    Pause(kPulsePause, stop);
  }
}

}  // namespace

Archiver::Archiver(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
                   std::function<Status()> ask_for_backup, const ArchiverTools& tools)
    : config_(config),
      cluster_(std::move(cluster)),
      tools_(tools),
      watcher_(etcd::MakeWatcher(etcd::OptionsOf(config), tools.clock)),
      store_(tools.files, config.backup->directory),
      keeper_({.cluster = config.name,
               .catalogue = config.backup->directory,
               .files = tools.files,
               .clock = tools.clock,
               .log = tools.log,
               .board = board_,
               .keep_within = config.backup->archive->keep_within,
               .ask_for_backup = std::move(ask_for_backup)},
              store_) {
  for (const config::DestinationConfig& destination : config.backup->destinations) {
    copiers_.push_back(std::make_unique<SegmentCopier>(
        config.name, store_, config.backup->directory, destination, tools.clock, tools.log));
  }
}

Archiver::~Archiver() {
  Stop();
}

ArchiveSubject Archiver::Subject() const {
  ArchiveSubject subject{.standing = board_.Get(), .copies = {}};
  for (const auto& copier : copiers_) subject.copies[copier->destination()] = copier->state();
  return subject;
}

void Archiver::Stop() {
  for (Background& thread : threads_) thread.RequestStop();
  threads_.clear();
}

DigestKeys Archiver::ReadKeys() const {
  const Result<DigestKeys> keys = DigestKeys::Read(config_.backup->manifest_key_file);
  if (keys.ok()) return *keys;
  // A segment that is not proven is better than none.
  tools_.log.Log(LogLevel::kError, "a segment of the archive has no keyed digest",
                 {{"etcd_cluster", config_.name}, {"error", keys.error()}});
  return {};
}

void Archiver::Start(const std::stop_token& stop) {
  threads_.emplace_back().Start(stop, [this](const std::stop_token& own) {
    const bool is_copied = !config_.backup->destinations.empty();
    Follower follower({.cluster = config_.name,
                       .members = cluster_,
                       .watcher = *watcher_,
                       .files = tools_.files,
                       .clock = tools_.clock,
                       .log = tools_.log,
                       .board = board_},
                      store_,
                      {.segment_time = is_copied ? kCopiedSegmentTime : kSegmentTime,
                       .keys = [this] { return ReadKeys(); }});
    follower.Run(own);
  });
  threads_.emplace_back().Start(stop, [this](const std::stop_token& own) {
    KeepAsking(*watcher_, tools_.clock, board_, own);
  });
  threads_.emplace_back().Start(stop, [this](const std::stop_token& own) { keeper_.Run(own); });
  for (const auto& copier : copiers_) {
    threads_.emplace_back().Start(stop,
                                  [&copier](const std::stop_token& own) { copier->Run(own); });
  }
}

}  // namespace warden::archive
