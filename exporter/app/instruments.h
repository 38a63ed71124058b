// The instruments of the daemon: the events of all modules, each with its series from the start.
#pragma once

#include <string_view>

#include "exporter/backup/events.h"
#include "exporter/metrics/instruments.h"
#include "exporter/webhook/events.h"

namespace warden::app {

class DaemonInstruments : public metrics::Instruments {
 public:
  DaemonInstruments() { webhook::DeclareAlertEvents(*this); }

  // Adding a cluster again keeps its counts.
  void AddCluster(std::string_view cluster, bool has_backup) {
    DeclareCluster(cluster, has_backup ? "" : backup::kEventPrefix);
    webhook::DeclareDecisions(*this, cluster);
    if (has_backup) backup::DeclareBackupEvents(*this, cluster);
  }
};

}  // namespace warden::app
