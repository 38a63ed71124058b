#include "exporter/archive/archiver.h"

#include <random>
#include <stop_token>
#include <utility>

#include "exporter/archive/pulses.h"
#include "exporter/archive/standing.h"
#include "exporter/backup/preflight.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/clock.h"
#include "exporter/etcd/watch.h"
#include "exporter/offsite/offload.h"
#include "exporter/snapshot/take.h"

namespace warden::archive {
namespace {

// Without destinations, nothing waits for a segment to be complete.
constexpr Seconds kSegmentTime{60};

constexpr Seconds kSettingsTime{3};

// With a lock, other etcd-wardens may take all scheduled backups.
Seconds BaseAgeMax(const config::BackupConfig& backup) {
  return backup.lock ? backup.archive->keep_within / 4 : backup.archive->keep_within / 4 * 5;
}

// Why the copies of the base do not open with today's keys of a destination; empty: they do.
std::string FindOtherRecipients(const config::BackupConfig& backup, Files& files,
                                const std::string& base) {
  for (const config::DestinationConfig& destination : backup.destinations) {
    const auto copy =
        offsite::DestinationStore(files, backup.directory, destination.name).Find(base);
    if (!copy.ok() || !destination.encrypts()) continue;
    const std::vector<std::string>& before = copy->stored->recipients;
    const std::vector<std::string> now = offsite::ListRecipients(destination);
    if (copy->stored->encryption == "none" || (!before.empty() && !now.empty() && before != now))
      return "the copy of backup " + base + " at " + destination.name +
             " is encrypted for different recipients";
  }
  return "";
}

}  // namespace

Archiver::Archiver(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
                   std::function<Status()> ask_for_backup, const ArchiverContext& context)
    : config_(config),
      cluster_(std::move(cluster)),
      context_(context),
      watcher_(etcd::MakeWatcher(etcd::OptionsOf(config), context.env.clock)),
      store_(context.env.files, config.backup->directory, config.backup->disk),
      activity_(config.backup->named_prefixes, context.env.clock.Now()),
      follower_(MakeFollowerContext(), store_,
                {.segment_time = config.backup->destinations.empty()
                                     ? kSegmentTime
                                     : config.backup->archive->upload_interval,
                 .keys = [this] { return ReadKeys(); },
                 .writer = config.backup->destinations.empty() ? "" : backup::ThisWriter()}),
      keeper_({.env = context.env,
               .cluster = config.name,
               .catalogue = config.backup->directory,
               .board = board_,
               .keep_within = config.backup->archive->keep_within,
               .base_age_max = BaseAgeMax(*config.backup),
               .ask_for_backup = std::move(ask_for_backup),
               .keys = [this] { return ReadKeys(); },
               .read_settings =
                   [this](bool with_users, const std::stop_token& stop) {
                     return ReadSettings(with_users, stop);
                   },
               .merge_after = config.backup->archive->merge_after,
               .on_judgement = [this] { following_.Wake(); },
               .activity = &activity_,
               .mass_deletion = config.backup->archive->mass_deletion,
               .find_key_change =
                   [this](const std::string& base) {
                     return FindOtherRecipients(*config_.backup, context_.env.files, base);
                   },
               .are_copies_pruned =
                   std::ranges::any_of(config.backup->destinations, offsite::CanHoldOffloaded),
               .has_backup_job = context.has_backup_job},
              store_) {
  const auto& drill = config.backup->drill;
  const CopierContext copier_context{.env = context.env,
                                     .cluster = config.name,
                                     .catalogue = config.backup->directory,
                                     .board = board_,
                                     .keys = [this] { return ReadKeys(); },
                                     .on_repair = [this] { Wake(); },
                                     .identity_file = drill ? drill->age_identity_file : "",
                                     .merge_after = config.backup->archive->merge_after,
                                     .manifest_key_file = config.backup->manifest_key_file};
  for (const config::DestinationConfig& destination : config.backup->destinations) {
    copiers_.push_back(std::make_unique<SegmentCopier>(copier_context, store_, destination));
    copying_.emplace_back();
  }
}

Archiver::~Archiver() {
  Stop();
}

ArchiveSubject Archiver::Subject() const {
  ArchiveSubject subject{.standing = board_.Get(), .copies = {}, .changes = activity_.Totals()};
  for (const auto& copier : copiers_) subject.copies[copier->destination()] = copier->state();
  return subject;
}

void Archiver::Stop() {
  std::vector<Background*> all = {&following_, &pulses_, &leases_, &keeping_};
  for (Background& each : copying_) all.push_back(&each);
  for (Background* each : all) each->RequestStop();
  for (Background* each : all) each->Stop();
}

void Archiver::Wake() {
  keeper_.Wake();
  keeping_.Wake();
}

FollowerContext Archiver::MakeFollowerContext() {
  const auto find_members =
      [this](const Deadline& deadline) -> Result<std::vector<snapshot::Source>> {
    snapshot::Context context{.env = context_.env, .cluster = *cluster_};
    auto found = snapshot::FindSources(context, deadline);
    const std::uint64_t archived = board_.Get().recorded.cluster_id;
    if (!found.ok() || archived == 0 || found->front().status.cluster_id == archived) return found;
    // In a split brain, stay with the archived cluster for as long as it works.
    context.cluster_id = archived;
    auto own = snapshot::FindSources(context, deadline);
    if (own.ok() && own->front().works) return own;

    // An unreadable backup directory is reported elsewhere, and does not stop the archive.
    const Files::Path directory = config_.backup->directory;
    const auto summary = backup::ReadSummary(context_.env.files, directory);
    if (!summary.ok() || !(*summary)->newest_good) return found;
    const std::optional<backup::Manifest>& newest = (*summary)->newest_good;
    Status allowed = backup::CheckNotAbandoned(*cluster_, found->front().status.cluster_id, *newest,
                                               directory, context_.env.WithStop(deadline.stop));
    if (allowed.code() == Code::kFailedPrecondition) return allowed;
    return found;
  };
  const auto on_change = [this](const Recorded& before, const Recorded& now) {
    if (now.chain != before.chain || now.period_from != before.period_from) keeping_.Wake();
    for (Background& each : copying_) each.Wake();
  };
  return {.env = context_.env,
          .cluster = config_.name,
          .find_members = find_members,
          .watcher = *watcher_,
          .board = board_,
          .wake = [this] { following_.Wake(); },
          .on_leases = [this] { leases_.Wake(); },
          .on_change = on_change,
          .activity = &activity_,
          .on_other_history = context_.on_other_history};
}

DigestKeys Archiver::ReadKeys() const {
  const Result<DigestKeys> keys = DigestKeys::Read(config_.backup->manifest_key_file);
  const bool was_readable = keys_are_readable_.exchange(keys.ok());
  if (keys.ok()) return *keys;
  if (!was_readable) return {};
  // A segment that is not proven is better than none.
  context_.env.log.Log(LogLevel::kError, "an archive segment has no keyed digest",
                       {{"etcd_cluster", config_.name}, {"error", keys.error()}});
  return {};
}

ClusterSettings Archiver::ReadSettings(bool with_users, const std::stop_token& stop) const {
  const Deadline deadline{.at = context_.env.clock.Steady() + kSettingsTime, .stop = stop};
  const auto observation = cluster_->Observe(deadline);
  // A write storm grows the database, and with it the room that the archive must leave.
  if (const auto members = snapshot::RankSources(observation->Wait()); !members.empty()) {
    store_.NoteDatabaseSize(static_cast<std::uint64_t>(members.front().status.db_bytes));
  }
  ClusterSettings settings = SettingsOf(observation->Wait());
  if (!with_users) return settings;
  const Result<std::uint64_t> revision = watcher_->AuthRevision(deadline);
  if (revision.ok()) settings.auth_revision = *revision;
  return settings;
}

void Archiver::Start(const std::stop_token& stop) {
  following_.Start(stop, {.round = std::bind_front(&Follower::Run, &follower_),
                          .finish = [this] { follower_.Finish(); }});
  const auto asking = [this](auto ask) {
    return [this, ask](const std::stop_token& own) {
      return ask(*watcher_, context_.env.clock, board_, own);
    };
  };
  pulses_.Start(stop, {.round = asking(&AskForPulse)});
  leases_.Start(stop, {.round = asking(&AskForLeases)});
  keeping_.Start(stop, {.round = std::bind_front(&Keeper::Run, &keeper_),
                        .finish = [this] { keeper_.Finish(); }});
  for (std::size_t i = 0; i < copiers_.size(); ++i) {
    copying_[i].Start(stop, {.round = std::bind_front(&SegmentCopier::Run, copiers_[i].get())});
  }
}

}  // namespace warden::archive
