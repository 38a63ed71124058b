// What a control-plane node and its neighbours are asked while their etcd is exchanged, and all
// that takes time; another one in tests.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/resolver.h"
#include "exporter/base/result.h"
#include "exporter/base/tcp_probe.h"
#include "exporter/config/config.h"

namespace warden::machine {

// For one thread. A stop ends each call soon, with kCancelled or with what it means anyway.
class NodeProbes {
 public:
  virtual ~NodeProbes() = default;

  // Whether anybody listens there: "host:port" or an URL with both; 2 s at most, for the look-up of
  // a name as well. See MayPass for what fails.
  virtual Result<TcpAnswer> Ask(const std::string& address, const std::stop_token& stop) = 0;

  // The ids of the containers of that name that run for the control plane; nullopt if this machine
  // has no crictl.
  virtual Result<std::optional<std::vector<std::string>>> Containers(
      const std::string& name, const std::stop_token& stop) = 0;
  // Whether crictl lists a ready sandbox for that control plane pod.
  virtual bool SeesSandbox(const std::string& name, const std::stop_token& stop) = 0;

  // Whether CheckHealth of that URL can be asked at all: kInvalidArgument says what is missing
  // or has expired.
  virtual Status CanCheckHealth(const std::string& client_url) = 0;
  // A linearizable read through that member; 5 s at most.
  virtual Status CheckHealth(const std::string& client_url, const std::stop_token& stop) = 0;

  // Of which cluster the member is that serves clients there; 3 s at most.
  virtual Result<std::uint64_t> ClusterAt(const std::string& client_url,
                                          const std::stop_token& stop) = 0;

  // Lets time pass, or returns at a stop.
  virtual void Wait(Milliseconds pause, const std::stop_token& stop) = 0;
};

// Whether what failed may succeed at the next try, as the look-up of a name does when the network
// is back. False for an address that cannot be asked at all, and for a stop.
bool MayPass(const Status& failure);

// Of this machine. `tls` is for https:// URLs; `crictl` is a path, a name in PATH, or empty.
std::unique_ptr<NodeProbes> MakeNodeProbes(const config::TlsConfig& tls, const std::string& crictl,
                                           const Clock& clock);

}  // namespace warden::machine
