// Process-wide shared objects that exist only while someone uses them.
#pragma once

#include <map>
#include <memory>

#include "exporter/base/mutex.h"

namespace warden {

// Thread-safe.
template <typename Key, typename Value>
class SharedByKey {
 public:
  // Returns the existing object for this key, or creates one with `make()`.
  template <typename Make>
  std::shared_ptr<Value> Get(const Key& key, const Make& make) WARDEN_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (std::shared_ptr<Value> existing = values_[key].lock()) return existing;
    std::erase_if(values_, [](const auto& each) { return each.second.expired(); });
    std::shared_ptr<Value> created = make();
    values_[key] = created;
    return created;
  }

 private:
  Mutex mutex_;
  std::map<Key, std::weak_ptr<Value>> values_ WARDEN_GUARDED_BY(mutex_);
};

// Returns the shared instance of this type. The arguments are used only if it must be created.
template <typename Value, typename... Arguments>
std::shared_ptr<Value> GetShared(const Arguments&... arguments) {
  static SharedByKey<bool, Value> instances;
  return instances.Get(true, [&] { return std::make_shared<Value>(arguments...); });
}

}  // namespace warden
