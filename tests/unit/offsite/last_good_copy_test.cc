// A newer but useless copy must not make retention delete the last good one.
#include <gtest/gtest.h>

#include <filesystem>

#include "exporter/backup/loss_record.h"
#include "tests/unit/offsite/copies.h"

namespace warden::offsite {
namespace {

class LastGoodCopyTest : public CopiesTest {
 protected:
  std::string StoreAtRevision(int number, std::int64_t revision) {
    backup::Manifest manifest = Store(number);
    manifest.started = manifest.created;
    manifest.revision = revision;
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    return manifest.id;
  }
};

TEST_F(LastGoodCopyTest, OutlivesABackupOfTheEmptyClusterUntilTheLossIsAccepted) {
  KeepLast(1);
  const std::string good = StoreAtRevision(1, 50);
  ASSERT_EQ(Copy().message(), "");
  const std::string empty = StoreAtRevision(900, 1);
  ASSERT_TRUE(backup::UpdateLossRecord(posix_, source_.directory).ok());

  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies(), (Ids{empty, good}));

  ASSERT_TRUE(backup::AcceptLoss(posix_, source_.directory, false, clock_.Now()).ok());
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies(), Ids{empty});
}

TEST_F(LastGoodCopyTest, IsNotDisplacedByATruncatedCopy) {
  const backup::Manifest good = Send(1);
  const backup::Manifest truncated = Send(2);
  std::filesystem::resize_file(dir_ / "far" / (truncated.file + ".zst"), 10);
  KeepLast(1);

  // Nothing has reported the damage yet, so only the listing shows it.
  DestinationCopier copier(source_, destination_, MakeContext());
  for (const bool is_preview : {true, false}) {
    const auto decisions = copier.Prune(is_preview, Patience());
    ASSERT_TRUE(decisions.ok()) << decisions.status().message();
    ASSERT_EQ(decisions->back().id, good.id);
    EXPECT_TRUE(decisions->back().keep) << decisions->back().reason;
  }
  EXPECT_TRUE(Fetch(good.id).ok());
}

}  // namespace
}  // namespace warden::offsite
