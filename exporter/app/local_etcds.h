// The etcds that are installed on this machine, read from their units and manifests now and then.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/mutex.h"
#include "exporter/machine/etcd_setup.h"

namespace warden::app {

// Thread-safe.
class LocalEtcds {
 public:
  struct List {
    std::vector<machine::InstalledEtcd> installed;
    std::vector<machine::EtcdSetup> setups;
  };

  // Both outlive the object.
  LocalEtcds(Files& files, const Clock& clock) : files_(files), clock_(clock) {}

  // What was found in the last kAgeMax.
  std::shared_ptr<const List> Get() WARDEN_EXCLUDES(mutex_);

  // Well below the delay of EtcdMemberAtRisk, so that a corrected setting raises no alert.
  static constexpr Seconds kAgeMax{120};

 private:
  Files& files_;
  const Clock& clock_;
  Mutex mutex_;
  std::optional<SteadyTime> read_ WARDEN_GUARDED_BY(mutex_);
  std::shared_ptr<const List> found_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::app
