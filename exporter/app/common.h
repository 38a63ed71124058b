// What every configuration of this process shares: it lives from start to exit, over all reloads.
#pragma once

#include <stop_token>

#include "exporter/app/instruments.h"
#include "exporter/app/local_etcds.h"
#include "exporter/app/recent_alerts.h"
#include "exporter/app/space_turn.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/base/mutex.h"
#include "exporter/base/permits.h"
#include "exporter/base/resolver.h"

namespace warden::app {

// The machine; all outlive the process' work.
struct Env {
  Files& files;
  const Clock& clock;
  Logger& log;
};

// Thread-safe.
struct Common {
  const Env env;
  DaemonInstruments instruments;
  // Requested once, at shutdown: cancels scrapes and snapshots in flight.
  std::stop_source stop;
  // Decisions about alerts are taken one notification at a time, whichever configuration it began
  // under.
  Mutex decision_mutex;
  RecentAlerts recent_alerts;
  Permits scrapes;  // and everything else that asks etcd for a request
  Permits drills;   // a drill may use what memory and disk it needs
  SpaceTurn space_turn{drills};
  SystemResolver resolver{env.clock};
  LocalEtcds local_etcds{env.files, env.clock};
};

}  // namespace warden::app
