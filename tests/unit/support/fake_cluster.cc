#include "tests/unit/support/fake_cluster.h"

namespace warden::testing {

StreamScript FakeCluster::Begin(const std::string& url, Milliseconds idle_timeout) {
  MutexLock lock(mutex_);
  asked_.push_back(url);
  idle_timeout_ = idle_timeout;
  const auto own = scripts_.find(url);
  return own != scripts_.end() ? own->second : scripts_[""];
}

bool FakeCluster::Hang(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] {
    MutexLock lock(mutex_);
    changed_.NotifyAll();
  });
  MutexLock lock(mutex_);
  ++hanging_;
  changed_.NotifyAll();
  while (!resumed_ && !stop.stop_requested()) changed_.Wait(mutex_);
  --hanging_;
  return resumed_;
}

}  // namespace warden::testing
