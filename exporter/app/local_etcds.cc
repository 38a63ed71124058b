#include "exporter/app/local_etcds.h"

#include <utility>

#include "exporter/base/host.h"

namespace warden::app {

std::shared_ptr<const LocalEtcds::List> LocalEtcds::Get() {
  MutexLock lock(mutex_);
  const SteadyTime now = clock_.Steady();
  if (!read_ || now - *read_ >= kAgeMax) {
    List list;
    list.installed =
        machine::FindInstalled(files_, {.host = HostName()})
            .IgnoreError("the metric is documented as absent if the settings are unreadable")
            .value_or(list.installed);
    for (const machine::InstalledEtcd& etcd : list.installed) {
      if (etcd.runner != machine::Runner::kProcess)
        list.setups.push_back(
            ReadEtcdSetup(etcd, "", {}, true, {.files = files_, .clock = clock_}));
    }
    found_ = std::make_shared<const List>(std::move(list));
    read_ = now;
  }
  return found_;
}

}  // namespace warden::app
