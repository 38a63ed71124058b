// Host names to addresses, within a time limit.
#pragma once

#include <functional>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/ip_address.h"
#include "exporter/base/mutex.h"
#include "exporter/base/result.h"

namespace warden {

// Marks every failure of SystemResolver, so that it is not mistaken for a failure of the server.
inline constexpr ErrorReason kHostLookupFailed{"host_lookup_failed"};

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
  // For tests: `look_up`, unless it is empty, replaces the C library. It may block.
  SystemResolver(const Clock& clock, LookUp look_up);
  Result<std::vector<IpAddress>> Resolve(const std::string& host, SteadyTime deadline) override;
  static constexpr std::size_t kPendingMax = 32;

  // Starts a lookup without waiting for it, or joins the one that an earlier call has started for
  // this host. A name that hangs therefore takes only one thread. Dropping the result never blocks.
  using Pending = std::shared_future<Result<std::vector<IpAddress>>>;
  Pending Start(const std::string& host) WARDEN_EXCLUDES(mutex_);

 private:
  Pending Spawn(const std::string& host) const;
  // Makes room for one more, or fails.
  Status Reap() WARDEN_EXCLUDES(mutex_);

  const Clock& clock_;
  const LookUp look_up_;
  Mutex mutex_;
  std::vector<Pending> abandoned_ WARDEN_GUARDED_BY(mutex_);
  std::map<std::string, Pending> started_ WARDEN_GUARDED_BY(mutex_);  // by host
};

}  // namespace warden
