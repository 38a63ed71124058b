// Tests that an undo excuses no rollback once the operator has accepted the running cluster.
#include <gtest/gtest.h>

#include <cstdint>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/transitions.h"
#include "exporter/restore/run/succession.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/memory_files.h"

namespace warden::restore {
namespace {

constexpr std::uint64_t kOriginalId = 0xa1;
constexpr std::uint64_t kRestoredId = 0xb2;

TEST(AdoptAfterUndo, ALaterReturnOfTheOldClusterIsNotExpected) {
  testing::MemoryFiles files;
  const Files::Path directory = "/backups";
  ASSERT_TRUE(files.MakeDirectories(directory).ok());
  backup::Manifest newest = backup::MakeManifest(backup::IdOfBackup(1), "data");
  newest.cluster_id = kRestoredId;
  ASSERT_TRUE(backup::WriteSynced(files, directory / newest.file, "data").ok());
  ASSERT_TRUE(backup::WriteManifest(files, directory, newest).ok());
  const backup::RestoredCluster restore{
      .cluster_id = kRestoredId,
      .from = kOriginalId,
      .revision = 1'000,
      .plan_id = "plan",
      .at = backup::kNow,
      .progress = backup::RestoreProgress{.replaced_id = kOriginalId, .replaced_revision = 50}};
  ASSERT_TRUE(backup::AddRestored(files, directory, restore).ok());
  const auto is_return_expected = [&] {
    return *backup::IsExpected(files, directory, {.cluster_id = kRestoredId, .revision = 1'010},
                               {.cluster_id = kOriginalId, .revision = 50});
  };

  // The undo is recorded, but the restored cluster keeps running, and the operator accepts that.
  ASSERT_TRUE(*backup::RecordUndo(files, directory, kRestoredId, backup::kNow));
  ASSERT_TRUE(is_return_expected());
  const auto adopted = AdoptCluster(files, directory, {.cluster_id = "b2"}, backup::kNow);
  ASSERT_TRUE(adopted.ok()) << adopted.status().message();
  EXPECT_FALSE(is_return_expected());
}

}  // namespace
}  // namespace warden::restore
