#include "exporter/app/local_etcds.h"

#include "exporter/base/host.h"

namespace warden::app {

std::shared_ptr<const LocalEtcds::List> LocalEtcds::Get() {
  MutexLock lock(mutex_);
  const SteadyTime now = clock_.Steady();
  if (!read_ || now - *read_ >= kAgeMax) {
    found_ = std::make_shared<const List>(
        machine::FindInstalled(files_, {.host = HostName()})
            .IgnoreError("the metric is documented as absent if the settings are unreadable")
            .value_or(List()));
    read_ = now;
  }
  return found_;
}

}  // namespace warden::app
