// What a scrape says of the copies.
#include "exporter/offsite/render.h"

#include <gtest/gtest.h>

#include "tests/unit/backup/backups.h"
#include "tests/unit/support/golden.h"

namespace warden::offsite {
namespace {

backup::Manifest Copy(int n, std::uint64_t bytes) {
  backup::Manifest copy = backup::MakeManifest(backup::IdOfBackup(n), backup::SnapshotFile());
  copy.created = backup::kNow + Seconds(n);
  copy.stored = backup::StoredForm{.file = copy.file, .size_bytes = bytes, .sha256 = copy.sha256};
  copy.verification_level = 2;
  return copy;
}

TEST(CopyPages, OneThatIsUpOneThatIsDownAndOneNeverTried) {
  const WallTime now = backup::kNow + Seconds(100);
  metrics::Page page;
  Render(page, "prod",
         {{.name = "s3-eu",
           .state = {.last_attempt = now, .last_success = now},
           .copies = backup::Summarize({.backups = {Copy(20, 700), Copy(10, 300)}}),
           .ledger = {.can_read = true, .lost = {{backup::IdOfBackup(5), "is missing"}}},
           .archived = now},
          {.name = "tape",
           .state = {.last_attempt = now, .failures = 2, .error = "no route"},
           .pending = 2},
          {.name = "vault"}});
  testing::ExpectGoldenPage("copies", page.Text());
}

TEST(CopyPages, ACopyFromAClockThatWasAheadDoesNotCount) {
  const DestinationSubject destination{
      .copies = backup::Summarize({.backups = {Copy(9'000'000, 700), Copy(10, 300)}}),
      .archived = backup::kNow + Seconds(9'000'000),
      .latest_plausible = backup::kNow + Seconds(100)};
  EXPECT_EQ(destination.NewestCopy(), backup::kNow + Seconds(10));
  EXPECT_LE(destination.RestorableUntil().value(), backup::kNow + Seconds(10));
}

}  // namespace
}  // namespace warden::offsite
