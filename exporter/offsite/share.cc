#include "exporter/offsite/share.h"

#include <future>
#include <map>
#include <thread>
#include <utility>

#include "exporter/base/file_system_probe.h"
#include "exporter/base/mutex.h"
#include "exporter/base/no_signals.h"
#include "exporter/offsite/rclone_errors.h"

namespace warden::offsite {
namespace {

constexpr Seconds kPingTime{10};
constexpr Milliseconds kStopPoll{50};
// An access that is not hanging needs this time after its deadline to stop and remove its files.
constexpr Seconds kCleanupTime{3};

// Tracks the abandoned accesses, so that a hanging directory costs only a few threads.
class HungAccesses {
 public:
  void Add(const std::string& directory, std::future<Status> access) {
    const MutexLock lock(mutex_);
    accesses_[directory] = std::move(access);
  }
  bool Has(const std::string& directory) {
    const MutexLock lock(mutex_);
    std::erase_if(accesses_, [](const auto& each) {
      return each.second.wait_for(Seconds(0)) == std::future_status::ready;
    });
    return accesses_.contains(directory);
  }

 private:
  Mutex mutex_;
  std::map<std::string, std::future<Status>> accesses_ WARDEN_GUARDED_BY(mutex_);
};

Status ShareNotResponding(const std::string& directory) {
  return {Code::kUnavailable, directory + " is not responding",
          "if it is a mounted share, check its server", kRemoteUnreachable};
}

}  // namespace

Status AccessShare(const std::string& directory, std::function<Status()> access,
                   const Deadline& deadline) {
  static HungAccesses hung;
  if (hung.Has(directory)) return ShareNotResponding(directory);
  std::packaged_task<Status()> task(std::move(access));
  std::future<Status> result = task.get_future();
  std::thread thread = [&] {
    const NoSignals for_thread;
    return std::thread(std::move(task));
  }();
  const auto ends_within = [&](Milliseconds time) {
    return result.wait_for(time) == std::future_status::ready;
  };
  while (!ends_within(kStopPoll)) {
    if (SystemClock().Steady() < deadline.at && !deadline.stop.stop_requested()) continue;
    if (ends_within(kCleanupTime)) break;
    thread.detach();
    hung.Add(directory, std::move(result));
    return deadline.stop.stop_requested() ? Status(Code::kCancelled, "cancelled")
                                          : ShareNotResponding(directory);
  }
  thread.join();
  return result.get();
}

Status PingShare(const std::string& remote, const std::stop_token& stop) {
  if (!remote.starts_with('/')) return {};
  const auto ping = [remote] { return AwaitFileSystem(remote); };
  return AccessShare(remote, ping, {.at = SystemClock().Steady() + kPingTime, .stop = stop});
}

}  // namespace warden::offsite
