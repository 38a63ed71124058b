#include "tests/long/simulation/host.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/assemble.h"
#include "exporter/archive/follower.h"
#include "exporter/archive/keeper.h"
#include "exporter/archive/pulses.h"
#include "exporter/archive/write_moment.h"
#include "exporter/backup/engine.h"
#include "exporter/backup/events.h"
#include "exporter/base/temporary_file.h"
#include "exporter/offsite/copier.h"
#include "exporter/offsite/copy_retention.h"
#include "exporter/offsite/offload.h"
#include "exporter/offsite/rclone_override.h"

namespace warden::simulation {
namespace {

class ObservedWindow final : public backup::ArchiveWindow {
 public:
  ObservedWindow(ArchiveWindow& window, std::function<void()> on_cut, std::set<std::string>& bases)
      : window_(window), on_cut_(std::move(on_cut)), bases_(bases) {}

  Result<std::vector<backup::ArchiveCut>> ListCuts() override {
    WARDEN_ASSIGN_OR_RETURN(std::vector<backup::ArchiveCut> cuts, window_.ListCuts());
    bases_.clear();
    for (const backup::ArchiveCut& cut : cuts) bases_.insert(cut.base);
    return cuts;
  }
  Status NoticeUnseenDeletion() override { return window_.NoticeUnseenDeletion(); }
  void BorrowRoom(std::uint64_t bytes) override { window_.BorrowRoom(bytes); }
  Status CutBefore(const std::string& base) override {
    on_cut_();
    return window_.CutBefore(base);
  }

 private:
  ArchiveWindow& window_;
  const std::function<void()> on_cut_;
  std::set<std::string>& bases_;
};

}  // namespace

// Wired as in app/runtime.cc and archive/archiver.cc.
struct Host::Daemon {
  backup::Catalogue catalog;
  std::shared_ptr<backup::SummaryCache> summary;
  archive::ArchiveStore store;
  archive::Activity activity;
  archive::StandingBoard shared_status;
  backup::Settings settings;
  std::optional<backup::Engine> engine;
  std::optional<offsite::DestinationCopier> copier;
  std::optional<archive::Follower> follower;
  std::optional<archive::Keeper> keeper;
  std::shared_ptr<backup::ArchiveWindow> window;

  Daemon(backup::Catalogue opened, const config::BackupConfig& config, const Env& env)
      : catalog(std::move(opened)),
        summary(backup::SummaryCache::Of(env.files, config.directory)),
        store(env.files, config.directory, config.disk),
        activity({}, env.clock.Now()) {}
};

Host::Host(const config::BackupConfig& config, Bytes capacity, Cluster& cluster, Bucket& bucket,
           const Clock& clock, Logger& log)
    : disk_(capacity),
      cluster_(cluster),
      bucket_(bucket),
      env_{.files = disk_, .clock = clock, .log = log} {
  config_.name = "prod";
  config_.backup = config;
  backup::DeclareBackupEvents(instruments_, config_.name);
}

Host::~Host() {
  Kill();
}

void Host::Run(Task task) {
  offsite::RcloneOverrideForTests() = [this](const std::vector<std::string>& arguments,
                                             const offsite::Sink& output,
                                             std::string_view input) -> Result<Ended> {
    WARDEN_RETURN_IF_ERROR(disk_.CountChange());
    WARDEN_RETURN_IF_ERROR(bucket_.Run(disk_, arguments, output, input));
    return Ended();
  };
  if (task == Task::kStart) Start();
  if (task == Task::kFollow && daemon_->follower) Follow();
  if (task == Task::kKeepArchive && daemon_->keeper) daemon_->keeper->Run({});
  if (task == Task::kBackUp) RunNextJob();
  if (task == Task::kMaintain) daemon_->engine->Maintain(daemon_->settings, history_, {});
  if (task == Task::kCopy && daemon_->copier) {
    const Status copied = daemon_->copier->CopyPending({.at = SteadyTime::max(), .stop = {}});
    if (!copied.ok()) env_.log.Log(LogLevel::kError, "cannot copy backups", {{"error", copied}});
  }
  offsite::RcloneOverrideForTests() = nullptr;
}

void Host::Kill() {
  disk_.CrashAfter(1);
  daemon_.reset();
  disk_.CrashAfter(0);
  disk_.Recover();
}

void Host::SetRecipient(const std::string& recipient) {
  Kill();
  config_.backup->destinations.front().age_recipients = {recipient};
}

void Host::Enqueue(const backup::Trigger& trigger, const backup::Order& order) {
  if (!is_running() || std::ranges::count(queue_, trigger, &backup::Job::trigger) > 0) return;
  backup::Job& job = queue_.emplace_back();
  job.created = env_.clock.Now();
  job.id = backup::MakeId(job.created, ++jobs_);
  job.trigger = trigger;
  job.order = order;
}

archive::Recorded Host::archived() const {
  return daemon_ ? daemon_->shared_status.Get().recorded : archive::Recorded();
}

void Host::Start() {
  Result<backup::Catalogue> catalog = backup::Catalogue::Open(disk_, directory(), env_.log);
  if (!catalog.ok()) {
    return env_.log.Log(LogLevel::kError, "cannot start", {{"error", catalog.error()}});
  }
  ++starts_;
  daemon_ = std::make_unique<Daemon>(*std::move(catalog), config(), env_);
  daemon_->engine.emplace(
      config_.name, daemon_->catalog,
      backup::WorkerContext{env_, instruments_, Milliseconds(0), Milliseconds(0)},
      [] { return false; });
  backup::Settings& settings = daemon_->settings;
  settings.cluster = cluster_.client();
  settings.config = config();
  settings.distrust = [this] {
    return cluster_.corruption() == Corruption::kFailedCheck ? "the hashes differ" : "";
  };
  if (config().archive) StartArchive();
  if (config().destinations.empty()) return;

  const offsite::CopySource source = offsite::CopySourceOf(config_);
  const offsite::CopyContext context{env_, instruments_};
  daemon_->copier.emplace(source, config().destinations.front(), context);
  settings.reclaim.offloader = offsite::MakeOffloader(source, config().destinations, context);
  settings.reclaim.clear_scratch = [this, source](const std::stop_token& /*stop*/) {
    offsite::ClearSpool(source, config().destinations.front(), disk_)
        .IgnoreError("the checks notice files that remain");
  };
}

void Host::StartArchive() {
  const auto find_members = [this](const Deadline& deadline) {
    return snapshot::FindSources({.env = env_, .cluster = *cluster_.client()}, deadline);
  };
  archive::RecorderOptions options;
  if (!config().destinations.empty()) options.writer = std::to_string(starts_);
  daemon_->follower.emplace(archive::FollowerContext{.env = env_,
                                                     .cluster = config_.name,
                                                     .find_members = find_members,
                                                     .watcher = cluster_,
                                                     .board = daemon_->shared_status,
                                                     .activity = &daemon_->activity},
                            daemon_->store, options);

  const auto ask_for_backup = [this] {
    Enqueue({.needed_by = "the archive"}, {.backup_class = "scheduled"});
    return Status();
  };
  const auto read_settings = [this](bool /*with_users*/, const std::stop_token& /*stop*/) {
    daemon_->store.NoteDatabaseSize(static_cast<std::uint64_t>(cluster_.database_bytes()));
    return archive::ClusterSettings();
  };
  daemon_->keeper.emplace(
      archive::KeeperContext{
          .env = env_,
          .cluster = config_.name,
          .catalogue = directory(),
          .board = daemon_->shared_status,
          .keep_within = config().archive->keep_within,
          .base_age_max = config().archive->keep_within / 4 * (config().lock ? 1 : 5),
          .ask_for_backup = ask_for_backup,
          .keys = [] { return DigestKeys(); },
          .read_settings = read_settings,
          .activity = &daemon_->activity,
          .mass_deletion = config().archive->mass_deletion,
          .are_copies_pruned =
              std::ranges::any_of(config().destinations, offsite::CanHoldOffloaded)},
      daemon_->store);
  daemon_->window = std::make_shared<ObservedWindow>(*daemon_->keeper, on_cut, cut_bases_);
  daemon_->settings.reclaim.archive = daemon_->window;
  daemon_->settings.on_kept = [this] { daemon_->keeper->Wake(); };
}

void Host::Follow() {
  // The second round replaces a watch that has ended, or gives a new watch its first pulse.
  for (int round = 0; round < 2; ++round) {
    archive::AskForPulse(cluster_, env_.clock, daemon_->shared_status, {});
    const std::optional<Status> end = daemon_->follower->Follow({});
    if (!end) continue;
    daemon_->shared_status.SetFollowing(false, end->message());
    if (round == 0) env_.log.Log(LogLevel::kWarn, "archiving is interrupted", {{"error", *end}});
  }
}

void Host::RunNextJob() {
  backup::Job job = queue_.front();
  job.state = backup::JobState::kRunning;
  job.started = env_.clock.Now();
  daemon_->engine->Prepare(job, daemon_->settings, history_);
  daemon_->engine->CarryOut(
      job, [this] { return daemon_->settings; }, [](const backup::Job& /*waiting*/) {}, {});
  if (disk_.has_crashed()) {
    if (job.backup_ids.empty()) return;  // the next start resumes it
    job.state = backup::JobState::kSucceeded;
  }
  queue_.pop_front();
  history_.push_back(std::move(job));
}

void Host::TraceCopies() {
  const auto round = offsite::Round::Begin(offsite::CopySourceOf(config_),
                                           config().destinations.front(), {env_, instruments_}, {});
  for (const auto& decision : offsite::DecideOnCopies(*round, **round->ReadLocal())) {
    env_.log.Log(LogLevel::kDebug, "copy", {{"backup", decision.id}, {"reason", decision.reason}});
  }
}

Result<archive::FoundMoment> Host::FindRevision(const archive::ArchiveReader& reader,
                                                std::int64_t revision) {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                          backup::ReadSummary(disk_, directory()));
  const auto open = [this](const backup::Brief& base) {
    return archive::OpenBase(disk_, directory(), base, {}, {});
  };
  return archive::FindMoment({reader, summary->backups, open, env_.clock.Now()},
                             {.revision = revision});
}

Result<std::string> Host::AssembleRevision(std::int64_t revision) {
  const archive::ArchiveStore store(disk_, directory());
  WARDEN_ASSIGN_OR_RETURN(const auto reader, archive::ArchiveReader::Open(&store, nullptr, {}));
  WARDEN_ASSIGN_OR_RETURN(const archive::FoundMoment moment, FindRevision(reader, revision));
  if (!moment.is_replayed()) return std::string();
  WARDEN_ASSIGN_OR_RETURN(const backup::Manifest assembled,
                          archive::AssembleBackup(directory(), reader, moment, {.env = env_}));
  return assembled.id;
}

Result<std::string> Host::RestoreRevision(std::int64_t revision) {
  const archive::ArchiveStore store(disk_, directory());
  WARDEN_ASSIGN_OR_RETURN(const auto reader, archive::ArchiveReader::Open(&store, nullptr, {}));
  WARDEN_ASSIGN_OR_RETURN(const archive::FoundMoment moment, FindRevision(reader, revision));
  env_.log.Log(LogLevel::kDebug, "restoring",
               {{"base", moment.base.manifest.id}, {"base_revision", moment.position.revision}});
  const TemporaryFile output(disk_, directory().parent_path() / "restored.db");
  WARDEN_ASSIGN_OR_RETURN(const auto file, disk_.Create(output.path()));
  WARDEN_RETURN_IF_ERROR(archive::WriteMoment(reader, moment, {disk_, *file, output.path()}));
  return disk_.ReadAll(output.path(), std::string::npos);
}

}  // namespace warden::simulation
