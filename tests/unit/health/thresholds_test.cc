// The thresholds of the status page are those of the alerts.
#include "exporter/health/thresholds.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <string>

#include "exporter/base/text.h"
#include "exporter/config/limits_config.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/disk/policy.h"

namespace warden::health {
namespace {

constexpr config::LimitsConfig kLimits;

// The value in alerts/config.libsonnet; `section` may be empty.
std::string Setting(const std::string& section, const std::string& name) {
  std::ifstream file(std::string(WARDEN_SOURCE_DIR) + "/alerts/config.libsonnet");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  const std::string before = section.empty() ? R"(\n    )" : section + R"(: \{[^}]*\b)";
  std::smatch found;
  if (!std::regex_search(text, found, std::regex(before + name + R"(: '?([0-9.]+[a-z]*))"))) {
    ADD_FAILURE() << section << "." << name << " is not in the configuration of the alerts";
    return "0";
  }
  return found[1];
}

double Number(const std::string& section, const std::string& name) {
  return std::stod(Setting(section, name));
}

Seconds Duration(const std::string& section, const std::string& name) {
  return std::chrono::floor<Seconds>(*ParseDuration(Setting(section, name)));
}

TEST(Thresholds, AreThoseOfTheAlerts) {
  constexpr Seconds kDay{24 * 3600};
  EXPECT_EQ(kLimits.lag_entries, Number("lag", "entries"));
  EXPECT_EQ(kLimits.quota_warning_percent / 100.0, Number("quota", "high"));
  EXPECT_EQ(kLimits.quota_critical_percent / 100.0, Number("quota", "critical"));
  EXPECT_EQ(diagnosis::kCertificateWarning / kDay, Number("certificate", "warningDays"));
  EXPECT_EQ(diagnosis::kCertificateCritical / kDay, Number("certificate", "criticalDays"));
  EXPECT_EQ(diagnosis::kCertificateWarningShare, Number("certificate", "warningShare"));
  EXPECT_EQ(diagnosis::kCertificateCriticalShare, Number("certificate", "criticalShare"));
  EXPECT_EQ(kHashCheckIntervals, Number("", "hashCheckIntervals"));
  EXPECT_EQ(kBackupAgeMax, Duration("backup", "maxAge"));
  EXPECT_EQ(kBackupLate, Duration("backup", "late"));
  // The alert moves the daemon's watermark by the difference from this default.
  EXPECT_EQ(disk::LowWatermark({.database_bytes = 1}, {}) - disk::LowWatermark({}, {}),
            Number("backup", "free"));
  EXPECT_EQ(kDrillIntervals, Number("drill", "intervals"));
  EXPECT_EQ(kArchiveBehind, Duration("archive", "behind"));
  EXPECT_EQ(kDestinationBehind, Duration("archive", "destinationBehind"));
  EXPECT_EQ(kMassDeletionReported, Duration("archive", "massDeletion"));
  EXPECT_EQ(kHeartbeatMax, Duration("", "heartbeat"));
}

TEST(Thresholds, OfTheDiagnosisAreThoseOfTheAlerts) {
  EXPECT_EQ(diagnosis::kQuotaProjectedFrom, Number("quota", "projectedFrom"));
  EXPECT_EQ(diagnosis::kDefragmentationFree, Number("defragmentation", "free"));
  EXPECT_EQ(diagnosis::kDefragmentationUsed, Number("defragmentation", "used"));
  EXPECT_EQ(diagnosis::kDivergenceRevisions, Number("divergence", "revisions"));
  EXPECT_EQ(diagnosis::kDivergenceEntries, Number("divergence", "entries"));
  EXPECT_EQ(diagnosis::kSizeSkewRatio, Number("sizeSkew", "ratio"));
  EXPECT_EQ(kLimits.elections, Number("elections", "count"));
  EXPECT_EQ(diagnosis::kElectionWindow, Duration("elections", "window"));
  EXPECT_EQ(ToSeconds(kLimits.slow_sync), Number("fsyncSeconds", "warning"));
  EXPECT_EQ(diagnosis::kDiskCriticalSeconds, Number("fsyncSeconds", "critical"));
  EXPECT_EQ(kLimits.failed_calls_percent / 100.0, Number("errors", "warning"));
  for (const auto& [name, limit] :
       {std::pair("commitSeconds", ToSeconds(kLimits.slow_commit)),
        std::pair("roundTripSeconds", ToSeconds(kLimits.slow_round_trip)),
        std::pair("requestSeconds", ToSeconds(kLimits.slow_call)),
        std::pair("floor", diagnosis::kCallsPerSecondMin),
        std::pair("failedProposals", diagnosis::kFailedProposals),
        std::pair("pendingProposals", diagnosis::kPendingProposals),
        std::pair("peerSendFailures", diagnosis::kSendFailuresPerSecond),
        std::pair("slowApplies", kLimits.slow_requests_per_minute / 60.0),
        std::pair("files", kLimits.descriptors_percent / 100.0)}) {
    EXPECT_EQ(limit, Number("", "  " + std::string(name))) << name;
  }
}

}  // namespace
}  // namespace warden::health
