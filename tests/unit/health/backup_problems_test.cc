#include "exporter/health/backup_problems.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "tests/unit/health/clusters.h"

namespace warden::health {
namespace {

using Samples = std::vector<std::string>;

Samples RenderFamily(const BackupFacts& facts, const std::string& family) {
  metrics::Page page;
  collector::ProblemTextCache texts;
  RenderBackupProblems(page, facts, {}, texts);
  const std::string text = page.Text();
  Samples samples;
  for (const std::string_view line : Split(text, '\n')) {
    if (line.starts_with("etcdwarden_" + family + "{")) samples.emplace_back(line);
  }
  return samples;
}

bool IsOneWith(const Samples& samples, std::initializer_list<const char*> parts) {
  return samples.size() == 1 && std::ranges::all_of(parts, [&](const char* part) {
           return samples.front().find(part) != std::string::npos;
         });
}

testing::BackupsOf WithFailingUploads() {
  testing::BackupsOf backups;
  backups.destinations = {
      {.name = "s3", .state = {.last_attempt = testing::kNow, .failures = 2, .error = "403"}}};
  return backups;
}

TEST(BackupProblems, ABrokenDestinationIsOneProblemWhicheverUploadsFail) {
  for (const auto& [backups_fail, archive_fails] :
       {std::pair(true, false), std::pair(false, true), std::pair(true, true)}) {
    BackupFacts facts =
        (backups_fail ? WithFailingUploads() : testing::BackupsOf()).ToFacts("prod");
    facts.archive = archive::ArchiveSubject{
        .standing = {}, .copies = {{"s3", {.error = archive_fails ? "403" : ""}}}};
    EXPECT_TRUE(IsOneWith(RenderFamily(facts, "problem"),
                          {R"(alert="EtcdBackupCopyFailing")", R"(destination="s3")"}));
    EXPECT_TRUE(IsOneWith(RenderFamily(facts, "problem_info"), {R"(destination="s3")", ": 403."}));
  }
}

TEST(BackupProblems, AFullDiskExplainsAFailingUpload) {
  testing::BackupsOf backups = WithFailingUploads();
  backups.free_bytes = 0;
  EXPECT_EQ(RenderFamily(backups.ToFacts("prod"), "problem"), Samples());
}

TEST(BackupProblems, VanishedBackupsAreNoFailureUntilAJobFails) {
  testing::BackupsOf backups(0);
  const auto is_suppressed = [&] {
    const Samples samples = RenderFamily(backups.ToFacts("prod"), "alert_suppressed");
    return Join(samples, "\n").find("EtcdBackupFailing") != std::string::npos;
  };
  EXPECT_FALSE(is_suppressed()) << "the first backup may be about to fail";
  backups.jobs.emplace_back().state = backup::JobState::kSucceeded;
  EXPECT_TRUE(is_suppressed());
  backups.jobs.emplace_back().state = backup::JobState::kFailed;
  EXPECT_FALSE(is_suppressed());
}

TEST(BackupProblems, AFailedBackupIsDescribedWithItsError) {
  testing::BackupsOf backups;
  backup::Job& job = backups.jobs.emplace_back();
  job.state = backup::JobState::kFailed;
  job.stage = "auth";
  job.error = "user name is empty";
  EXPECT_TRUE(IsOneWith(RenderFamily(backups.ToFacts("prod"), "problem_info"),
                        {R"(alert="EtcdBackupFailing")", "user name is empty"}));
}

}  // namespace
}  // namespace warden::health
