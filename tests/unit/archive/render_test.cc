// The metrics of the continuous archive.
#include "exporter/archive/render.h"

#include <gtest/gtest.h>

#include "tests/unit/backup/backups.h"
#include "tests/unit/support/golden.h"

namespace warden::archive {
namespace {

TEST(ArchivePage, TwoDestinationsAndOneOfThemDown) {
  const ArchiveSubject subject{
      .standing = {.recorded = {.chain = backup::IdOfBackup(1), .revision = 1'500},
                   .is_following = true,
                   .newest = 1'503,
                   .kept = Kept{.size_bytes = 4'096,
                                .gaps = 2,
                                .quarantined = 1,
                                .proven = 1'200,
                                .holes = {"a segment is damaged"},
                                .spans = {{.to = backup::kNow}}},
                   .mass_deletions = {{.time = backup::kNow - Seconds(240), .incident = "480-77aa"},
                                      {.time = backup::kNow, .incident = "48211-9f3e"}}},
      .copies = {{"s3-eu", {.covered = backup::kNow, .holes = std::vector<std::string>()}},
                 {"tape", {.pending = 3, .error = "no route"}}},
      .changes = {{"pods", {.puts = 7, .deletions = 2, .bytes = 9'000}}},
      .mass_deletion = MassDeletion{.time = backup::kNow, .incident = "48211-9f3e"}};
  metrics::Page page;
  Render(page, "prod", subject);
  testing::ExpectGoldenPage("archive", page.Text());
}

}  // namespace
}  // namespace warden::archive
