// Counts the notifications and alerts that this process has received.
#pragma once

#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/metrics/instruments.h"
#include "exporter/webhook/decide.h"

namespace warden::webhook {

// Creates the series that belong to no cluster, with value 0. Call it once, at start.
void DeclareAlertEvents(metrics::Instruments& instruments);
// Creates the cluster's counters with value 0, so that alerts see the first event as an increase.
void DeclareDecisions(metrics::Instruments& instruments, std::string_view cluster);

void CountAnswer(metrics::Instruments& instruments, int http_code);
void CountAlert(metrics::Instruments& instruments, bool firing);
// `cluster` comes from the alert, so a cluster that is not declared counts under the empty name.
void CountDecision(metrics::Instruments& instruments, std::string_view cluster, Decision decision);
// The alert that always fires has arrived: the path from Alertmanager works.
void SetLastHeartbeat(metrics::Instruments& instruments, WallTime time);

}  // namespace warden::webhook
