#include "exporter/doctor/upgrade_steps.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warden::doctor {
namespace {

using Subjects = std::vector<std::string>;

Subjects ListStepSubjects(const config::Config& config,
                          const std::optional<InstalledService>& service) {
  Subjects subjects;
  for (const Finding& step : ListUpgradeSteps(config, service)) {
    EXPECT_EQ(step.severity, Severity::kNote) << "an upgrade must not change the exit code";
    subjects.push_back(step.subject);
  }
  return subjects;
}

// Several instances share a destination, with the defaults of 0.1.
config::Config MakeSharedConfig() {
  config::Config config;
  config::BackupConfig& backup = config.clusters.emplace_back().backup.emplace();
  backup.lock.emplace();
  backup.destinations.emplace_back().retention.emplace();
  return config;
}

TEST(UpgradeSteps, DisappearAsTheyAreTaken) {
  config::Config config = MakeSharedConfig();
  InstalledService service{.has_outdated_filter = true};
  EXPECT_EQ(ListStepSubjects(config, service),
            (Subjects{"system calls", "OOM score", "retention scope", "message labels"}));

  service = {.sets_oom_score = true};
  EXPECT_EQ(ListStepSubjects(config, service), (Subjects{"retention scope", "message labels"}));

  config.clusters[0].backup->destinations[0].retention->is_cluster_wide = true;
  config.scrape.message_labels = false;
  EXPECT_EQ(ListStepSubjects(config, service), Subjects());
}

TEST(UpgradeSteps, LeaveOutWhatTheInstallationDoesNotUse) {
  config::Config config = MakeSharedConfig();
  config.clusters[0].backup->lock.reset();
  EXPECT_EQ(ListStepSubjects(config, std::nullopt), Subjects{"message labels"});
}

}  // namespace
}  // namespace warden::doctor
