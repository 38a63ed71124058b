#include "exporter/app/runtime.h"

#include <algorithm>
#include <utility>

#include "exporter/app/idle_observer.h"
#include "exporter/app/reclaim_sources.h"
#include "exporter/app/space.h"
#include "exporter/app/targets.h"
#include "exporter/base/descriptors.h"
#include "exporter/base/host.h"
#include "exporter/drill/drill.h"
#include "exporter/drill/programs.h"
#include "exporter/offsite/stranded.h"

namespace warden::app {
namespace {

constexpr int kOpenTries = 20;
constexpr Milliseconds kOpenPause{100};

// One endpoint in common: the same cluster as before, reached in another way.
bool LooksTheSame(const config::ClusterConfig& one, const config::ClusterConfig& other) {
  return std::ranges::find_first_of(one.endpoints, other.endpoints) != one.endpoints.end();
}

void ProvideDescriptors(const config::Config& config, Logger& log) {
  std::uint64_t needed = 128;  // for listeners, requests and other programs
  for (const config::ClusterConfig& cluster : config.clusters) {
    // Each member has a connection for calls and one for its metrics page.
    needed += 2 * cluster.endpoints.size();
    if (!cluster.backup) continue;
    needed += 4 + 4 * cluster.backup->destinations.size() + (cluster.backup->archive ? 4 : 0);
  }
  const std::uint64_t limit = RaiseDescriptorLimit();
  if (limit >= needed) return;
  log.Log(LogLevel::kWarn,
          "the hard limit on open files is too low for this configuration; raise it with "
          "LimitNOFILE in the unit, or with --ulimit nofile for a container",
          {{"limit", limit}, {"needed", needed}});
}

// Null without a backup section, or one without destinations.
std::shared_ptr<offsite::Copier> MakeCopier(const config::ClusterConfig& config, const Env& env,
                                            metrics::Instruments& instruments) {
  if (!config.backup || config.backup->destinations.empty()) return nullptr;
  auto copier =
      std::make_shared<offsite::Copier>(offsite::CopySourceOf(config), config.backup->destinations,
                                        offsite::CopyContext{env, instruments});
  for (const auto& each : copier->destinations()) each->store().summary().Maintain();
  return copier;
}

// Key files can be replaced without a reload, so the check is repeated.
void StartKeyCheck(ClusterRuntime& cluster, const Env& env, const std::stop_token& stop) {
  const auto round = [&config = cluster.config, env](const std::stop_token& own) -> Nanoseconds {
    const Status checked =
        health::RefreshKeyRecord(env.files, *config.backup, env.WithStop(own).After(Seconds(60)));
    if (!checked.ok() && !own.stop_requested()) {
      env.log.Log(LogLevel::kWarn, "cannot check the backup keys",
                  {{"etcd_cluster", config.name}, {"error", checked}});
    }
    return std::chrono::hours(1);
  };
  cluster.key_check.Start(stop, {.round = round});
}

void StartOffsiteProbe(ClusterRuntime& cluster, const Env& env, const std::stop_token& stop) {
  static constexpr Seconds kPoll{2};
  static constexpr std::chrono::minutes kPauseAfterError{5};
  // However often backups are taken, probes use at most a tenth of the time.
  static constexpr int kPauseFactor = 10;
  const auto round = [&config = cluster.config, env](const std::stop_token& own) -> Nanoseconds {
    Nanoseconds pause = kPoll;
    for (const config::DestinationConfig& each : config.backup->destinations) {
      if (!health::IsOffsiteProbeDue(*config.backup, each, env)) continue;
      const SteadyTime began = env.clock.Steady();
      const Status probed = health::ProbeOffsite(config, each, env.WithStop(own)).status();
      pause += kPauseFactor * (env.clock.Steady() - began);
      if (probed.ok() || own.stop_requested()) continue;
      pause += kPauseAfterError;
      env.log.Log(LogLevel::kWarn, "cannot check which data a recovery would restore",
                  {{"etcd_cluster", config.name}, {"destination", each.name}, {"error", probed}});
    }
    return std::min<Nanoseconds>(pause, std::chrono::hours(1));
  };
  cluster.offsite_probe.Start(stop, {.round = round});
}

}  // namespace

ClusterRuntime::ClusterRuntime(config::ClusterConfig its_config,
                               std::shared_ptr<etcd::Cluster> its_cluster, const Env& env,
                               metrics::Instruments& instruments,
                               std::shared_ptr<backup::Worker> its_worker,
                               std::shared_ptr<drill::DrillWorker> its_drills, TaskPool* readers)
    : config(std::move(its_config)),
      cluster(std::move(its_cluster)),
      observer(std::make_unique<collector::ClusterObserver>(config.name, *cluster, instruments,
                                                            config.discover)),
      monitor(std::make_shared<collector::Monitor>(config, cluster, env.clock, readers)),
      maintenance(std::make_shared<MaintenanceTracker>(cluster, env, readers)),
      data_watch(
          std::make_unique<health::DataWatch>(config, cluster, env.files, env.clock, env.log)),
      incident_store(config.backup ? std::make_unique<health::IncidentStore>(
                                         monitor, config.backup->directory, env.files, env.log)
                                   : nullptr),
      certificates(std::make_unique<collector::CertificateFiles>(config.tls)),
      hash_checker(config.hashkv ? std::make_unique<collector::HashChecker>(
                                       config.name, config.hashkv->interval,
                                       collector::HashContext{env, *cluster, instruments,
                                                              [known_to = observer.get()] {
                                                                return known_to->Known();
                                                              }},
                                       env.log)
                                 : nullptr),
      worker(std::move(its_worker)),
      copier(MakeCopier(config, env, instruments)),
      archiver(MakeArchiver(config, cluster, worker, *data_watch, env)),
      drills(std::move(its_drills)),
      drill_history(config.backup ? std::make_unique<drill::DrillHistory>(
                                        env.files, config.backup->directory, env.log)
                                  : nullptr),
      endpoint_log(config.name),
      disk(MakeDiskReader(*this, env)),
      files_keeper(config, env, [this] {
        if (copier) copier->Wake();
      }) {}

collector::Observed ClusterRuntime::Observe(const Deadline& deadline, Sharing sharing) const {
  collector::Observed observed = observer->Observe(deadline, sharing);
  if (!observed.shared) monitor->Follow(observed.observation);
  return observed;
}

Result<std::shared_ptr<Runtime>> Runtime::Build(config::ValidConfig config, Common& common,
                                                const Runtime* previous) {
  std::shared_ptr<Runtime> runtime(new Runtime(std::move(config), common));  // NOLINT: private
  ProvideDescriptors(*runtime->config(), common.env.log);
  for (const config::ClusterConfig& cluster : runtime->config()->clusters) {
    WARDEN_RETURN_IF_ERROR(runtime->Add(cluster, previous).WithContext("cluster " + cluster.name));
  }
  if (const auto& probe = runtime->config()->probe; probe) {
    const bool same = previous && previous->targets_ && previous->targets_->config() == *probe;
    runtime->targets_ =
        same ? previous->targets_ : std::make_shared<Targets>(*probe, common.resolver, common.env);
  }
  return runtime;
}

Status Runtime::Add(const config::ClusterConfig& config, const Runtime* previous) {
  std::shared_ptr<ClusterRuntime> before;
  if (previous != nullptr) before = previous->FindCluster(config.name);
  if (before && before->config == config) {
    clusters_.push_back(std::move(before));
    return {};
  }
  metrics::Instruments& instruments = common_.instruments;
  etcd::ClusterOptions options = etcd::OptionsOf(config);
  options.on_token_refresh = [&instruments, name = config.name] {
    instruments.TokenRefreshed(name);
  };
  std::shared_ptr<etcd::Cluster> cluster = etcd::MakeCluster(options, env().clock);
  std::shared_ptr<backup::Worker> worker;
  if (config.backup) {
    WARDEN_ASSIGN_OR_RETURN(worker, TakeOrOpenWorker(config, cluster, previous));
  }
  auto runtime = std::make_shared<ClusterRuntime>(
      config, std::move(cluster), env(), instruments, std::move(worker),
      TakeOrMakeDrills(config, previous), &common_.readers);
  if (before && LooksTheSame(before->config, config)) {
    runtime->observer->Inherit(*before->observer);
    runtime->monitor->Inherit(*before->monitor);
    runtime->data_watch->Inherit(*before->data_watch);
    if (runtime->hash_checker && before->hash_checker) {
      runtime->hash_checker->Inherit(*before->hash_checker);
    }
  }
  clusters_.push_back(std::move(runtime));
  return {};
}

Result<std::shared_ptr<backup::Worker>> Runtime::TakeOrOpenWorker(
    const config::ClusterConfig& config, const std::shared_ptr<etcd::Cluster>& cluster,
    const Runtime* previous) const {
  const Files::Path& directory = config.backup->directory;
  for (const auto& before : previous != nullptr ? previous->clusters() : Clusters()) {
    if (!before->worker || before->worker->directory() != directory) continue;
    if (before->config.name == config.name) return before->worker;
    return Status(Code::kFailedPrecondition,
                  directory.string() + ": the directory still has the backups of cluster " +
                      before->config.name,
                  "to use the directory for another cluster, first remove it from the "
                  "configuration and reload");
  }
  // At a start, a command that takes a backup by itself may be about to end.
  const int tries = previous == nullptr ? kOpenTries : 1;
  for (int i = 1;; ++i) {
    auto worker =
        backup::Worker::Open(config.name, directory, {.cluster = cluster, .config = *config.backup},
                             {env(), common_.instruments});
    if (worker.ok()) return std::shared_ptr<backup::Worker>(*std::move(worker));
    if (i == tries || worker.error().code() != Code::kFailedPrecondition) return worker.error();
    Pause(kOpenPause, stop_token());
  }
}

std::shared_ptr<drill::DrillWorker> Runtime::TakeOrMakeDrills(const config::ClusterConfig& config,
                                                              const Runtime* previous) const {
  if (!config.backup || !config.backup->drill) return nullptr;
  const std::shared_ptr<ClusterRuntime> before =
      previous != nullptr ? previous->FindCluster(config.name) : nullptr;
  if (before && before->drills && before->drills->Serves(config.name, *config.backup)) {
    return before->drills;
  }
  const Env& env = common_.env;
  return std::make_shared<drill::DrillWorker>(
      config.name, *config.backup,
      drill::DrillWorkerContext{
          .env = env,
          .drills = common_.drills,
          .run =
              [env](const drill::DrillRequest& request, const std::stop_token& stop) {
                return drill::RunDrill(request, {.env = env, .on_step = {}}, stop);
              },
          .find =
              [](const auto& named, const Deadline& deadline) {
                return drill::FindEtcdPrograms(named, deadline);
              }});
}

void Runtime::StartDrills(const Runtime* previous) {
  // First, for what they were at is told by files that the next ones read.
  for (const auto& before : previous != nullptr ? previous->clusters() : Clusters()) {
    if (before->drills && !Uses(*before->drills)) before->drills->Stop();
  }
  for (const auto& cluster : clusters_) {
    const bool runs = previous != nullptr && cluster->drills && previous->Uses(*cluster->drills);
    if (cluster->drills && !runs) cluster->drills->Start(stop_token());
  }
}

backup::Settings Runtime::MakeSettings(const ClusterRuntime& cluster) const {
  const config::ClusterConfig& config = cluster.config;
  backup::Settings settings{.cluster = cluster.cluster, .config = *config.backup};
  if (cluster.hash_checker) {
    settings.distrust = [mismatched = cluster.hash_checker->mismatched()] {
      const int members = mismatched->load();
      if (members == 0) return std::string();
      return "the last consistency check found " + std::to_string(members) +
             " members with inconsistent data";
    };
  }
  if (const auto& lock = config.backup->lock) {
    settings.lock = etcd::MakeWorkLock(
        etcd::OptionsOf(config),
        {.prefix = lock->prefix, .holder = ProcessName(), .ttl = lock->ttl}, env().clock);
  }
  settings.highest_revision =
      [highest = cluster.observer->highest_revision()]() -> std::optional<backup::RevisionMark> {
    const auto seen = highest->Get();
    if (!seen) return std::nullopt;
    return backup::RevisionMark{
        .cluster_id = seen->cluster_id, .revision = seen->revision, .at = seen->at};
  };
  settings.discovers = config.discover;
  settings.quota_bytes = config.quota_backend_bytes;
  if (config.space) {
    settings.space = MakeSpaceWork(config, cluster.observer->highest_revision(), common_);
    settings.space_schedule = config.space->schedule;
  }
  settings.reclaim = MakeReclaimSources(config, {env(), common_.instruments});
  if (cluster.archiver) {
    settings.reclaim.archive =
        std::shared_ptr<backup::ArchiveWindow>(cluster.archiver, &cluster.archiver->window());
  }
  settings.on_kept = [copier = std::weak_ptr(cluster.copier),
                      archiver = std::weak_ptr(cluster.archiver)] {
    if (const auto alive = copier.lock()) alive->Wake();
    if (const auto alive = archiver.lock()) alive->Wake();
  };
  return settings;
}

void Runtime::Declare() {
  for (const auto& cluster : clusters_) {
    common_.instruments.AddCluster(cluster->config.name, cluster->worker != nullptr);
  }
}

void Runtime::Start(const Runtime* previous) {
  for (const auto& cluster : clusters_) {
    const bool is_new = !previous || previous->FindCluster(cluster->config.name) != cluster;
    if (is_new && cluster->hash_checker) cluster->hash_checker->Start(stop_token());
    if (is_new) cluster->data_watch->Start(stop_token());
    if (is_new && cluster->incident_store) cluster->incident_store->Start(stop_token());
    if (!cluster->worker) continue;
    if (is_new) {
      StartIdleObserver(*cluster, env().clock, stop_token());
      const Status set_aside =
          offsite::SetRemovedIndexesAside(*cluster->config.backup, env().files);
      if (!set_aside.ok()) {
        env().log.Log(LogLevel::kWarn, "the copies at a removed destination are still listed",
                      {{"etcd_cluster", cluster->config.name}, {"error", set_aside}});
      }
    }
    if (previous != nullptr && previous->Uses(*cluster->worker)) {
      if (is_new) cluster->worker->Use(MakeSettings(*cluster));
    } else {
      cluster->worker->Use(MakeSettings(*cluster));
      cluster->worker->Start(stop_token());
    }
    if (is_new && cluster->copier) cluster->copier->Start(stop_token());
    if (is_new && cluster->copier) StartKeyCheck(*cluster, env(), stop_token());
    if (is_new && cluster->copier) StartOffsiteProbe(*cluster, env(), stop_token());
    if (is_new) cluster->files_keeper.Start(stop_token());
    if (!is_new || !cluster->archiver) continue;
    // Only one works in a catalogue.
    const auto before = previous != nullptr ? previous->FindCluster(cluster->config.name) : nullptr;
    if (before && before->archiver) before->archiver->Stop();
    cluster->archiver->Start(stop_token());
  }
  StartDrills(previous);
}

void Runtime::Retire(const Runtime& previous) {
  for (const auto& before : previous.clusters()) {
    if (before->worker && !Uses(*before->worker)) before->worker->Retire();
    if (!FindCluster(before->config.name)) instruments().ForgetCluster(before->config.name);
  }
}

bool Runtime::Uses(const backup::Worker& worker) const {
  return std::any_of(clusters_.begin(), clusters_.end(),
                     [&](const auto& cluster) { return cluster->worker.get() == &worker; });
}

bool Runtime::Uses(const drill::DrillWorker& drills) const {
  return std::any_of(clusters_.begin(), clusters_.end(),
                     [&](const auto& cluster) { return cluster->drills.get() == &drills; });
}

std::shared_ptr<ClusterRuntime> Runtime::FindCluster(std::string_view name) const {
  for (const auto& cluster : clusters_) {
    if (cluster->config.name == name) return cluster;
  }
  return nullptr;
}

std::optional<backup::Job> Runtime::FindJob(std::string_view id) const {
  for (const auto& cluster : clusters_) {
    if (!cluster->worker) continue;
    if (auto job = cluster->worker->Find(id)) return job;
  }
  return std::nullopt;
}

Permits::Permit Runtime::Admit() {
  Permits::Permit permit = common_.scrapes.TryTake(config()->scrape.max_concurrent);
  if (!permit) instruments().ScrapeRejected(metrics::Rejection::kOverload);
  return permit;
}

}  // namespace warden::app
