// Host names to addresses, within a time limit.
#pragma once

#include <functional>
#include <future>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/ip_address.h"
#include "exporter/base/mutex.h"
#include "exporter/base/result.h"

namespace warden {

class Resolver {
 public:
  virtual ~Resolver() = default;
  // All addresses of the host, at least one. kNotFound: there is no such name; kUnavailable: nobody
  // could say now; kDeadlineExceeded: no answer in time; kResourceExhausted: too many are asked.
  virtual Result<std::vector<IpAddress>> Resolve(const std::string& host, SteadyTime deadline) = 0;
};

// The machine's own resolver (files, DNS, whatever nsswitch.conf says). Thread-safe. A look-up that
// did not end in time continues in its thread, because the C library cannot interrupt it. While
// kPendingMax such look-ups run, Resolve returns kResourceExhausted.
class SystemResolver final : public Resolver {
 public:
  using LookUp = std::function<Result<std::vector<IpAddress>>(const std::string& host)>;
  explicit SystemResolver(const Clock& clock);
  // For tests: `look_up` replaces the C library, and may block.
  SystemResolver(const Clock& clock, LookUp look_up);
  Result<std::vector<IpAddress>> Resolve(const std::string& host, SteadyTime deadline) override;
  static constexpr std::size_t kPendingMax = 32;

 private:
  // Makes room for one more, or fails.
  Status Reap() WARDEN_EXCLUDES(mutex_);

  const Clock& clock_;
  const LookUp look_up_;
  Mutex mutex_;
  std::vector<std::future<Result<std::vector<IpAddress>>>> abandoned_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden
