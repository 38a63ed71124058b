#include "exporter/app/scrape.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "exporter/app/build.h"
#include "exporter/archive/render.h"
#include "exporter/backup/render.h"
#include "exporter/backup/resources.h"
#include "exporter/base/text.h"
#include "exporter/collector/budget.h"
#include "exporter/collector/render.h"
#include "exporter/drill/render.h"
#include "exporter/etcd/membership.h"
#include "exporter/health/backup_problems.h"
#include "exporter/offsite/render.h"
#include "exporter/upkeep/founders.h"
#include "exporter/upkeep/render.h"

namespace warden::app {
namespace {

Self ReadSelf(Runtime& runtime) {
  Self self{.has_webhook = runtime.config()->webhook.has_value(),
            .instruments = runtime.instruments(),
            .build = CurrentBuild(),
            .process = metrics::ReadProcess(runtime.env().files)};
  for (const auto& cluster : runtime.clusters()) {
    for (const auto& [state, count] : cluster->cluster->CountChannels()) {
      self.channels[state] += count;
    }
    if (cluster->worker) self.queued += cluster->worker->QueueDepth();
  }
  return self;
}

}  // namespace

Result<Selection> ParseSelection(const http::Query& query) {
  const auto [begin, end] = query.equal_range("collect[]");
  if (begin == end) return Selection{.clusters = true, .backups = true, .self = true};
  Selection selection;
  for (auto value = begin; value != end; ++value) {
    const std::string& name = value->second;
    if (name == "clusters") {
      selection.clusters = true;
    } else if (name == "backups") {
      selection.backups = true;
    } else if (name == "self") {
      selection.self = true;
    } else {
      return Status(Code::kInvalidArgument,
                    "collect[]: \"" + ToSingleLine(name, 64) +
                        "\" is unknown; the collectors are clusters, backups, self");
    }
  }
  return selection;
}

Milliseconds RequestBudget(Runtime& runtime, const http::Request& request) {
  const auto header = request.headers.find(collector::kTimeoutHeader);
  std::optional<std::string_view> timeout;
  if (header != request.headers.end()) timeout = header->second;
  const collector::Budget budget = collector::ScrapeBudget(timeout, runtime.config()->scrape);
  if (!budget.valid_header) runtime.instruments().ScrapeRejected(metrics::Rejection::kBadTimeout);
  return budget.time;
}

health::Sources SourcesOf(const ClusterRuntime& cluster, const Env& env) {
  return {
      .config = cluster.config,
      .files = env.files,
      .clock = env.clock,
      .log = env.log,
      .certificates = *cluster.certificates,
      .observer = cluster.observer.get(),
      .monitor = cluster.monitor.get(),
      .hash_checker = cluster.hash_checker.get(),
      .worker = cluster.worker.get(),
      .copier = cluster.copier.get(),
      .archiver = cluster.archiver.get(),
      .drills = cluster.drills.get(),
      .drill_history = cluster.drill_history.get(),
      .last_backups = [&cluster] { return cluster.disk ? cluster.disk->LastBackups() : nullptr; },
      .data_watch = cluster.data_watch.get(),
      .incident_store = cluster.incident_store.get()};
}

std::unique_ptr<health::DiskReader> MakeDiskReader(const ClusterRuntime& cluster, const Env& env) {
  if (!cluster.config.backup) return nullptr;
  return std::make_unique<health::DiskReader>(
      [&cluster, env] { return health::ReadDisk(SourcesOf(cluster, env)); });
}

std::vector<std::optional<health::BackupFacts>> ReadBackups(
    const std::vector<const ClusterRuntime*>& clusters, const Env& env, Milliseconds budget) {
  const SteadyTime until = SystemClock().Steady() + budget;
  std::vector<std::uint64_t> readings;
  readings.reserve(clusters.size());
  for (const ClusterRuntime* cluster : clusters) {
    readings.push_back(cluster->disk ? cluster->disk->Request() : 0);
  }
  std::vector<std::optional<health::BackupFacts>> facts(clusters.size());
  for (std::size_t i = 0; i < clusters.size(); ++i) {
    if (!clusters[i]->disk) continue;
    facts[i] = health::GatherBackups(SourcesOf(*clusters[i], env),
                                     clusters[i]->disk->Await(readings[i], until));
  }
  return facts;
}

std::vector<std::optional<health::BackupFacts>> ReadBackups(Runtime& runtime, Milliseconds budget) {
  std::vector<const ClusterRuntime*> clusters;
  for (const auto& cluster : runtime.clusters()) clusters.push_back(cluster.get());
  return ReadBackups(clusters, runtime.env(), budget);
}

collector::Subject RenderCluster(metrics::Page& page, Runtime& runtime, ClusterRuntime& cluster,
                                 const collector::Observed& observed, Milliseconds budget) {
  const etcd::ClusterView& view = observed.observation->Wait();
  const auto local = runtime.local_etcds().Get();
  health::EtcdFacts facts =
      health::GatherEtcd(SourcesOf(cluster, runtime.env()), view, local->installed, local->setups);
  facts.subject.budget = budget;
  facts.subject.shared = observed.shared;
  facts.subject.observed_for = cluster.monitor->ObservedFor();
  facts.subject.has_message_labels = runtime.config()->scrape.message_labels;
  facts.subject.texts = &cluster.problem_texts;
  cluster.endpoint_log.Note(view, runtime.env());
  collector::Render(page, facts.subject);
  cluster.maintenance->Follow(view);
  cluster.maintenance->Render(page, cluster.config.name, view);
  upkeep::RenderLocalMembers(page, cluster.config.name, facts.local_members);
  if (facts.check_interval) {
    collector::RenderHashKv(page, cluster.config.name, *facts.check_interval, facts.check);
  }
  return std::move(facts.subject);
}

std::optional<SavedState> RenderBackups(metrics::Page& page, const Env& env,
                                        const ClusterRuntime& cluster,
                                        const std::optional<health::BackupFacts>& found) {
  if (!found) return std::nullopt;
  const health::BackupFacts& facts = *found;
  const backup::Subject& catalogue = facts.catalogue;
  if (!catalogue.listing) {
    env.log.Log(LogLevel::kError, "cannot list the backups",
                {{"etcd_cluster", cluster.config.name}, {"error", facts.unreadable}});
  }
  backup::Render(page, catalogue);
  if (cluster.config.space) upkeep::RenderSpace(page, catalogue.cluster, catalogue.jobs);
  if (cluster.copier) offsite::Render(page, catalogue.cluster, facts.destinations);
  if (facts.archive) archive::Render(page, catalogue.cluster, *facts.archive);
  drill::RenderDrills(
      page, {.cluster = catalogue.cluster, .plan = facts.drill_plan, .now = catalogue.now},
      *facts.drills);
  health::RenderBackupProblems(page, facts, cluster.monitor->incidents(), cluster.problem_texts);
  if (!catalogue.listing) return std::nullopt;
  const std::optional<backup::Manifest>& newest = catalogue.listing->newest_good;
  if (!newest || !newest->revision) return std::nullopt;
  backup::RenderResources(page, catalogue.cluster, *newest, cluster.config.backup->named_prefixes);
  return SavedState{.cluster_id = newest->cluster_id, .revision = *newest->revision};
}

void RenderAtRisk(metrics::Page& page, const ClusterRuntime& cluster,
                  const collector::Observed& observed, const std::optional<SavedState>& saved) {
  const auto known = cluster.observer->Known();
  const auto answers = etcd::StatusByMember(
      observed.observation->Wait(), known ? std::optional(known->cluster_id) : std::nullopt);
  std::optional<std::int64_t> live;
  for (const auto& [id, endpoint] : answers) {
    const etcd::MemberStatus& status = *endpoint->status.value;
    if (saved && status.cluster_id == saved->cluster_id) {
      live = std::max(live.value_or(0), status.revision);
    }
  }
  if (live) backup::RenderAtRisk(page, cluster.config.name, saved->revision, *live);
}

health::Recoverability AssessRecovery(const Runtime& runtime, const ClusterRuntime& cluster,
                                      const health::BackupFacts& backups,
                                      const diagnosis::Verdict* verdict) {
  return health::AssessRecovery({.config = *cluster.config.backup,
                                 .backups = backups,
                                 .verdict = verdict,
                                 .daemon = runtime.has_failed_reload()
                                               ? health::DaemonState::kReloadFailed
                                               : health::DaemonState::kRunning});
}

void RenderSelf(metrics::Page& page, const Self& self) {
  page.Gauge("webhook_enabled", "1 if the webhook is configured.", self.has_webhook ? 1 : 0, {});
  page.Gauge("webhook_queue_depth", "Queued backups that have not started.",
             static_cast<double>(self.queued), {});
  collector::RenderChannels(page, self.channels);
  page.Add(self.instruments.Collect());
  metrics::RenderBuildInfo(page, self.build);
  metrics::RenderProcess(page, self.process);
}

metrics::Page Scrape(Runtime& runtime, const Selection& selection, Milliseconds budget) {
  metrics::Page page;
  std::vector<collector::Observed> observed;
  if (selection.clusters) {
    const Deadline deadline = runtime.After(budget);
    for (const auto& cluster : runtime.clusters()) {
      observed.push_back(cluster->Observe(deadline));
    }
  }
  // The disk is read while the clusters answer.
  std::vector<std::optional<health::BackupFacts>> facts(runtime.clusters().size());
  if (selection.backups) facts = ReadBackups(runtime, budget);
  std::vector<std::optional<SavedState>> saved(facts.size());
  for (std::size_t i = 0; i < facts.size(); ++i) {
    saved[i] = RenderBackups(page, runtime.env(), *runtime.clusters()[i], facts[i]);
  }
  for (std::size_t i = 0; i < facts.size(); ++i) {
    ClusterRuntime& cluster = *runtime.clusters()[i];
    std::optional<diagnosis::Verdict> verdict;
    if (selection.clusters) {
      verdict = RenderCluster(page, runtime, cluster, observed[i], budget).verdict;
      RenderAtRisk(page, cluster, observed[i], saved[i]);
    }
    if (!facts[i]) continue;
    health::RenderRecoverability(
        page, cluster.config.name,
        AssessRecovery(runtime, cluster, *facts[i], verdict ? &*verdict : nullptr),
        &cluster.problem_texts);
  }
  if (selection.self) RenderSelf(page, ReadSelf(runtime));
  return page;
}

http::Response PageResponse(const metrics::Page& page) {
  return {.code = 200, .content_type = std::string(metrics::kTextFormat), .body = page.Text()};
}

http::Response BusyResponse() {
  http::Response response = http::ErrorResponse(
      503, "too many concurrent scrapes; scrape less often, or raise scrape.max_concurrent");
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

http::Response AnswerMetrics(Runtime& runtime, const http::Request& request) {
  const Result<Selection> selection = ParseSelection(request.query);
  if (!selection.ok()) return http::ErrorResponse(400, selection.error().message());
  Permits::Permit permit;
  if (selection->clusters || selection->backups) {
    permit = runtime.Admit();
    if (!permit) return BusyResponse();
  }
  return PageResponse(Scrape(runtime, *selection, RequestBudget(runtime, request)));
}

void RenderPageInfo(metrics::Page& page, const std::string& url) {
  page.Gauge("exporter_page_info", "Status page URL used in alert links. Always 1.", 1,
             {{"url", url}});
}

}  // namespace warden::app
