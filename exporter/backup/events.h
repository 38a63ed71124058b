// Counts the backups of this process. render.h has the families that come from the catalogue.
#pragma once

#include <cstdint>
#include <string_view>

#include "exporter/backup/manifest.h"
#include "exporter/base/clock.h"
#include "exporter/metrics/instruments.h"
#include "exporter/snapshot/receive.h"

namespace warden::backup {

// The common prefix of the families that this header counts.
inline constexpr std::string_view kEventPrefix = "etcdwarden_backup_";

// The parts of a backup that take time.
enum class TimedStage { kStream, kVerify, kCompress, kEncrypt, kUpload, kPrune };

// Creates the counters with value 0, so that alerts see the first failure as an increase.
void DeclareBackupEvents(metrics::Instruments& instruments, std::string_view cluster);

void CountAttempt(metrics::Instruments& instruments, std::string_view cluster, TriggerKind trigger);
void CountFailure(metrics::Instruments& instruments, std::string_view cluster,
                  snapshot::FailureStage stage);
void CountSuccess(metrics::Instruments& instruments, std::string_view cluster);
// A scheduled run is skipped if the machine was down, or if the previous run still waits.
void CountSkippedRuns(metrics::Instruments& instruments, std::string_view cluster,
                      std::uint64_t runs);
void ObserveStage(metrics::Instruments& instruments, std::string_view cluster, TimedStage stage,
                  Nanoseconds duration);

}  // namespace warden::backup
