#include "exporter/archive/archiver.h"

#include <stop_token>
#include <utility>

#include "exporter/archive/follower.h"
#include "exporter/archive/pulses.h"
#include "exporter/archive/standing.h"
#include "exporter/base/clock.h"
#include "exporter/etcd/watch.h"
#include "exporter/snapshot/take.h"

namespace warden::archive {
namespace {

// With destinations, a segment is complete soon, so that a copy of it can leave the machine.
constexpr Seconds kCopiedSegmentTime{10};
constexpr Seconds kSegmentTime{60};

constexpr Seconds kSettingsTime{3};

// With a lock, other etcd-wardens may take all scheduled backups.
Seconds BaseAgeMax(const config::BackupConfig& backup) {
  return backup.lock ? backup.archive->keep_within / 4 : backup.archive->keep_within / 4 * 5;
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
               .base_age_max = BaseAgeMax(*config.backup),
               .ask_for_backup = std::move(ask_for_backup),
               .keys = [this] { return ReadKeys(); },
               .read_settings =
                   [this](bool with_users, const std::stop_token& stop) {
                     return ReadSettings(with_users, stop);
                   }},
              store_) {
  const auto& drill = config.backup->drill;
  const CopierTools copier_tools{.cluster = config.name,
                                 .catalogue = config.backup->directory,
                                 .clock = tools.clock,
                                 .log = tools.log,
                                 .board = board_,
                                 .keys = [this] { return ReadKeys(); },
                                 .on_repair = [this] { keeper_.Wake(); },
                                 .identity_file = drill ? drill->age_identity_file : ""};
  for (const config::DestinationConfig& destination : config.backup->destinations) {
    copiers_.push_back(std::make_unique<SegmentCopier>(copier_tools, store_, destination));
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
  const bool was_readable = keys_are_readable_.exchange(keys.ok());
  if (keys.ok()) return *keys;
  if (!was_readable) return {};
  // A segment that is not proven is better than none.
  tools_.log.Log(LogLevel::kError, "a segment of the archive has no keyed digest",
                 {{"etcd_cluster", config_.name}, {"error", keys.error()}});
  return {};
}

ClusterSettings Archiver::ReadSettings(bool with_users, const std::stop_token& stop) const {
  const Deadline deadline{.at = tools_.clock.Steady() + kSettingsTime, .stop = stop};
  ClusterSettings settings = SettingsOf(cluster_->Observe(deadline)->Wait());
  if (!with_users) return settings;
  const Result<std::uint64_t> revision = watcher_->AuthRevision(deadline);
  if (revision.ok()) settings.auth_revision = *revision;
  return settings;
}

void Archiver::Start(const std::stop_token& stop) {
  threads_.emplace_back().Start(stop, [this](const std::stop_token& own) {
    const bool is_copied = !config_.backup->destinations.empty();
    Follower follower({.cluster = config_.name,
                       .find_members =
                           [this](const Deadline& deadline) {
                             return snapshot::FindSources(
                                 {*cluster_, tools_.files, tools_.clock, tools_.log}, deadline);
                           },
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
    AskForPulsesAndLeases(*watcher_, tools_.clock, board_, own);
  });
  threads_.emplace_back().Start(stop, [this](const std::stop_token& own) { keeper_.Run(own); });
  for (const auto& copier : copiers_) {
    threads_.emplace_back().Start(stop,
                                  [&copier](const std::stop_token& own) { copier->Run(own); });
  }
}

}  // namespace warden::archive
