// Objects that all parts of the process share while at least one part uses them.
#pragma once

#include <map>
#include <memory>

#include "exporter/base/mutex.h"

namespace warden {

// Thread-safe.
template <typename Key, typename Value>
class SharedByKey {
 public:
  // Returns the living object with this key, or else the result of `make()`.
  template <typename Make>
  std::shared_ptr<Value> Get(const Key& key, const Make& make) WARDEN_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (std::shared_ptr<Value> living = values_[key].lock()) return living;
    std::erase_if(values_, [](const auto& each) { return each.second.expired(); });
    std::shared_ptr<Value> made = make();
    values_[key] = made;
    return made;
  }

 private:
  Mutex mutex_;
  std::map<Key, std::weak_ptr<Value>> values_ WARDEN_GUARDED_BY(mutex_);
};

// The one living object of this type. The arguments are used if there is none.
template <typename Value, typename... Arguments>
std::shared_ptr<Value> GetShared(const Arguments&... arguments) {
  static SharedByKey<bool, Value> one;
  return one.Get(true, [&] { return std::make_shared<Value>(arguments...); });
}

}  // namespace warden
