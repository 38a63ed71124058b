#include "exporter/base/resolver.h"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include "exporter/base/no_signals.h"

namespace warden {
namespace {

using Addresses = Result<std::vector<IpAddress>>;

IpAddress AddressOf(const sockaddr& address) {
  if (address.sa_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(address);
    return MapIpv4(reinterpret_cast<const std::uint8_t*>(&v4.sin_addr));
  }
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(address);
  IpAddress result{};
  std::copy(std::begin(v6.sin6_addr.s6_addr), std::end(v6.sin6_addr.s6_addr), result.begin());
  return result;
}

// Whether another try may well succeed: the name servers did not answer, or the machine is short of
// something.
bool IsPassing(int failure) {
  return failure == EAI_AGAIN || failure == EAI_SYSTEM || failure == EAI_MEMORY;
}

// Blocks until the C library has an answer.
Addresses AskCLibrary(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;  // each address once
  addrinfo* list = nullptr;
  if (const int failure = getaddrinfo(host.c_str(), nullptr, &hints, &list); failure != 0) {
    return Status(IsPassing(failure) ? Code::kUnavailable : Code::kNotFound,
                  "look up " + host + ": " + gai_strerror(failure));
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(list, &freeaddrinfo);
  std::vector<IpAddress> addresses;
  for (const addrinfo* each = list; each != nullptr; each = each->ai_next) {
    if (each->ai_family == AF_INET || each->ai_family == AF_INET6) {
      addresses.push_back(AddressOf(*each->ai_addr));
    }
  }
  if (addresses.empty())
    return Status(Code::kNotFound, "look up " + host + ": the name has no address");
  return addresses;
}

}  // namespace

SystemResolver::SystemResolver(const Clock& clock) : SystemResolver(clock, AskCLibrary) {}

SystemResolver::SystemResolver(const Clock& clock, LookUp look_up)
    : clock_(clock), look_up_(look_up ? std::move(look_up) : AskCLibrary) {}

Status SystemResolver::Reap() {
  MutexLock lock(mutex_);
  std::erase_if(abandoned_, [](const auto& answer) {
    return answer.wait_for(Seconds(0)) == std::future_status::ready;
  });
  if (abandoned_.size() < kPendingMax) return {};
  return {Code::kResourceExhausted, "too many DNS lookups are pending"};
}

SystemResolver::Pending SystemResolver::Spawn(const std::string& host) const {
  std::packaged_task<Addresses()> lookup([look_up = look_up_, host] {
    Addresses found = look_up(host);
    return found.ok() ? found : Addresses(found.error().WithReason(kHostLookupFailed));
  });
  Pending answer = lookup.get_future();
  try {
    // The thread may outlive this resolver, and must not take signals that other threads wait for.
    const NoSignals no_signals;
    std::thread(std::move(lookup)).detach();
  } catch (const std::system_error& error) {
    std::promise<Addresses> failure;
    failure.set_value(
        Status(Code::kUnavailable,
               "look up " + host + ": cannot start a thread: " + error.code().message(),
               "raise the limits for processes and memory", kHostLookupFailed));
    return failure.get_future();
  }
  return answer;
}

SystemResolver::Pending SystemResolver::Start(const std::string& host) {
  MutexLock lock(mutex_);
  std::erase_if(started_, [](const auto& each) {
    return each.second.wait_for(Seconds(0)) == std::future_status::ready;
  });
  if (!started_.contains(host)) started_.emplace(host, Spawn(host));
  return started_.at(host);
}

Addresses SystemResolver::Resolve(const std::string& host, SteadyTime deadline) {
  WARDEN_RETURN_IF_ERROR(Reap().WithContext("look up " + host).WithReason(kHostLookupFailed));
  Pending answer = Spawn(host);
  if (answer.wait_for(deadline - clock_.Steady()) == std::future_status::ready) return answer.get();
  MutexLock lock(mutex_);
  abandoned_.push_back(std::move(answer));
  return Status(Code::kDeadlineExceeded, "look up " + host + ": the DNS lookup timed out", {},
                kHostLookupFailed);
}

}  // namespace warden
