// What the service manager is told while the daemon serves, and whether it is told at all: a
// watchdog is fed only after the daemon has proven that it would still answer.
#pragma once

#include <string>

#include "exporter/app/host.h"
#include "exporter/base/resolver.h"
#include "exporter/base/service_manager.h"
#include "exporter/http/server.h"

namespace warden::app {

// Reloading and Reloaded may be called on another thread than the rest. All that it is made from
// outlives it.
class Supervision {
 public:
  // `listen_address` is the server's first, `port` the one it uses.
  Supervision(const ServiceManager& manager, Host& host, std::string listen_address, int port)
      : manager_(manager),
        host_(host),
        listen_address_(std::move(listen_address)),
        port_(port),
        status_("serving on " + listen_address_) {}

  // The daemon serves.
  void Started() { Note(manager_.Ready(status_)); }
  void Reloading() { Note(manager_.Reloading(host_.common().env.clock.Steady())); }
  void Reloaded(const Status& reloaded);
  void Stopping() { Note(manager_.Stopping()); }

  // Time between two checks; zero: there is no watchdog.
  Nanoseconds interval() const { return manager_.watchdog() / kChecks; }
  // Once an interval: feeds the watchdog if a connection to our own listener is taken up and the
  // configuration in use can be had; says why not otherwise, and the manager ends the process after
  // some of those. Returns the time until the next check, above zero. Takes an interval at most,
  // unless the process hangs, which is what the watchdog is for. Nothing that waits for etcd, a
  // disk or a destination is asked: a slow one is no reason to be restarted.
  Nanoseconds CheckIfDue();

 private:
  // Of them, all but one may fail.
  static constexpr int kChecks = 4;

  void Check(SteadyTime until);
  // A manager that cannot be told is no reason to stop serving.
  void Note(const Status& told);

  const ServiceManager& manager_;
  Host& host_;
  const std::string listen_address_;
  const int port_;
  const std::string status_;
  // The self-check has its own resolver: hanging look-ups of probes would starve the watchdog.
  SystemResolver resolver_{host_.common().env.clock};
  SteadyTime next_{};  // of the checks
};

}  // namespace warden::app
