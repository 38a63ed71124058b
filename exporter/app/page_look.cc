#include "exporter/app/page_look.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "exporter/app/build.h"
#include "exporter/app/scrape.h"
#include "exporter/health/assess.h"

namespace warden::app {
namespace {

using collector::ClusterObserver;

// Waits for the observation.
health::Cluster Assess(ClusterRuntime& cluster, const collector::Observed& observed,
                       const std::optional<health::BackupFacts>& backups, Runtime& runtime) {
  const auto local = runtime.local_etcds().Get();
  const health::EtcdFacts facts =
      health::GatherEtcd(SourcesOf(cluster, runtime.env()), observed.observation->Wait(),
                         local->installed, local->setups);
  cluster.maintenance->Follow(facts.subject.view);
  health::Cluster assessed = health::AssessEtcd(facts);
  health::AddTimeline(assessed, cluster.monitor->timeline());
  if (backups) health::AddBackups(assessed, *backups);
  health::AddRecovery(assessed,
                      backups ? AssessRecovery(runtime, cluster, *backups, &facts.subject.verdict)
                              : health::AssessWithoutBackups());
  if (cluster.archiver) assessed.changes = cluster.archiver->Recent();
  for (const upkeep::LocalMember& member : facts.local_members) {
    if (!member.founds_cluster) continue;
    assessed.findings.push_back({.severity = Severity::kWarning,
                                 .subject = std::string(health::kEtcd),
                                 .found = upkeep::DescribeFounder(member) + "; " + member.advice});
  }
  return assessed;
}

}  // namespace

page::Model LookAt(Runtime& runtime) {
  const Env& env = runtime.env();
  const SteadyTime began = env.clock.Steady();
  const Milliseconds budget =
      std::min<Milliseconds>(runtime.config()->scrape.timeout, kLookTimeout);
  const Deadline deadline{.at = began + budget, .stop = runtime.stop_token()};
  page::Model model{.at = env.clock.Now(),
                    .has_webhook = runtime.config()->webhook.has_value(),
                    .alerts = runtime.recent_alerts().NewestFirst(),
                    .version = CurrentBuild().version};
  const Runtime::Clusters& clusters = runtime.clusters();
  std::vector<collector::Observed> observed;
  observed.reserve(clusters.size());
  for (const auto& cluster : clusters) {
    observed.push_back(cluster->Observe(deadline, ClusterObserver::Sharing::kJoinOnly));
  }
  // The disk is read while the members answer.
  const auto backups = ReadBackups(runtime, budget);
  for (std::size_t i = 0; i < clusters.size(); ++i) {
    // A person can wait a moment for the first figures, unlike a scrape.
    clusters[i]->monitor->AwaitFirstReadings(began + std::min<Milliseconds>(budget, Seconds(1)));
    model.clusters.push_back(Assess(*clusters[i], observed[i], backups[i], runtime));
  }
  health::Sort(model.clusters);
  model.took = env.clock.Steady() - began;
  return model;
}

// This thread's turn to look: ends with the object, whatever happens.
class PageLooks::Turn {
 public:
  explicit Turn(PageLooks& looks) : looks_(looks) {}
  ~Turn() {
    MutexLock lock(looks_.mutex_);
    looks_.looking_ = false;
    looks_.changed_.NotifyAll();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  PageLooks& looks_;
};

bool PageLooks::IsAtMost(Nanoseconds age, const Runtime& runtime) const {
  return current_ && runtime_ == &runtime && !life_.expired() &&
         runtime.env().clock.Steady() - made_ <= age;
}

bool PageLooks::FindOrWait(Runtime& runtime, Look& found) {
  MutexLock lock(mutex_);
  while (true) {
    if (IsAtMost(looking_ ? kStaleMax : kFresh, runtime)) {
      found = current_;
      return true;
    }
    if (!looking_) break;
    if (waiting_ >= kWaitersMax) return true;
    ++waiting_;
    changed_.Wait(mutex_);
    --waiting_;
  }
  looking_ = true;
  return false;
}

PageLooks::Look PageLooks::Get(Runtime& runtime) {
  Look found;
  if (FindOrWait(runtime, found)) return found;
  const Turn turn(*this);
  std::uint64_t forgotten = 0;
  {
    MutexLock lock(mutex_);
    forgotten = forgotten_;
  }
  const Permits::Permit permit = runtime.Admit();
  if (!permit) {
    MutexLock lock(mutex_);
    return IsAtMost(kStaleMax, runtime) ? current_ : nullptr;
  }
  const SteadyTime began = runtime.env().clock.Steady();
  Look look = std::make_shared<const page::Model>(LookAt(runtime));
  MutexLock lock(mutex_);
  if (forgotten != forgotten_) return look;
  current_ = look;
  made_ = began;
  runtime_ = &runtime;
  life_ = runtime.life();
  return look;
}

void PageLooks::Forget() {
  MutexLock lock(mutex_);
  ++forgotten_;
  current_.reset();
}

}  // namespace warden::app
