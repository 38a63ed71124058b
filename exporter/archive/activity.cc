#include "exporter/archive/activity.h"

#include <utility>

#include "exporter/archive/segment.h"
#include "exporter/kubernetes/resource.h"

namespace warden::archive {
namespace {

constexpr std::size_t kResourcesMax = 200;
constexpr std::size_t kIncidentsKept = 100;

}  // namespace

Activity::Activity(std::vector<std::string> named_prefixes, WallTime now)
    : named_prefixes_(std::move(named_prefixes)),
      recent_{.since = now},
      tracker_(no_keys_, kIncidentsKept) {}

ChangeCounts& Activity::CountsOf(std::string_view key) {
  const std::string name = kubernetes::PublicNameOf(key, named_prefixes_);
  const bool has_room = totals_.size() < kResourcesMax || totals_.contains(name);
  return totals_[has_room ? name : std::string(kubernetes::kOtherKeys)];
}

void Activity::Add(const etcd::WatchMessage& message, std::int64_t known, WallTime now) {
  const MutexLock lock(mutex_);
  std::deque<RecentChanges::Minute>& minutes = recent_.minutes;
  const WallTime minute = std::chrono::floor<std::chrono::minutes>(now);
  for (const etcd::KeyEvent& event : message.events) {
    if (event.revision <= known) continue;
    const ArchivedRecord archived{.is_delete = event.is_delete, .record = event.record};
    const mvcc::Record change = archived.Parse(event.revision);
    if (minutes.empty() || minutes.back().begin < minute) minutes.push_back({.begin = minute});
    ++(event.is_delete ? minutes.back().deletions : minutes.back().puts);
    ChangeCounts& counts = CountsOf(change.key);
    ++(event.is_delete ? counts.deletions : counts.puts);
    counts.bytes += event.record.size();
    tracker_.Add(change, now);
  }
  while (!minutes.empty() && minutes.front().begin < now - kActivitySpan) minutes.pop_front();
}

CountsByResource Activity::Totals() const {
  const MutexLock lock(mutex_);
  return totals_;
}

std::vector<Incident> Activity::Incidents() const {
  const MutexLock lock(mutex_);
  return tracker_.List();
}

RecentChanges Activity::Recent() const {
  const MutexLock lock(mutex_);
  return {.since = recent_.since, .minutes = recent_.minutes, .incidents = tracker_.List()};
}

}  // namespace warden::archive
