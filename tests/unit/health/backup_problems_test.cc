#include "exporter/health/backup_problems.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/base/text.h"
#include "tests/unit/health/clusters.h"

namespace warden::health {
namespace {

// The samples of etcdwarden_problem while uploads to "s3" fail.
std::string ProblemsWithFreeSpace(std::uint64_t free_bytes) {
  testing::BackupsOf backups;
  backups.free_bytes = free_bytes;
  backups.destinations = {
      {.name = "s3", .state = {.last_attempt = testing::kNow, .failures = 2, .error = "403"}}};
  metrics::Page page;
  RenderBackupProblems(page, backups.ToFacts("prod"), {});

  const std::string text = page.Text();
  std::string problems;
  for (const std::string_view line : Split(text, '\n')) {
    if (line.starts_with("etcdwarden_problem")) problems += line;
  }
  return problems;
}

TEST(BackupProblems, AFailingUploadNamesItsDestination) {
  const std::string problems = ProblemsWithFreeSpace(50'000'000'000);
  EXPECT_NE(problems.find(R"(alert="EtcdBackupCopyFailing")"), std::string::npos);
  EXPECT_NE(problems.find(R"(destination="s3")"), std::string::npos);
}

TEST(BackupProblems, AFullDiskExplainsAFailingUpload) {
  EXPECT_EQ(ProblemsWithFreeSpace(0), "");
}

}  // namespace
}  // namespace warden::health
