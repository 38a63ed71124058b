// Two destinations get the same random history. One keeps losing its local cache, between rounds
// and in the middle of them, and must still match the other.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/thorough.h"

namespace warden::offsite {
namespace {

class CacheLossTest : public CopiesTest {
 protected:
  void ChangeLocalBackups(int step) {
    clock_.Advance(Seconds(1));
    if (local_.empty() || random_() % 3 == 0) {
      local_.push_back(Store(step));
      return;
    }
    const auto chosen = local_.begin() + static_cast<std::ptrdiff_t>(random_() % local_.size());
    if (chosen->holds.empty() && random_() % 3 > 0) {
      const backup::Hold pin{.by = "manual", .since = clock_.Now()};
      *chosen = *backup::Pin(posix_, source_.directory, chosen->id, pin);
    } else if (random_() % 3 > 0) {
      *chosen = *backup::Unpin(posix_, source_.directory, chosen->id);
    }
    if (random_() % 3 == 0) {
      RemoveLocal(*chosen);
      local_.erase(chosen);
    }
  }

  // Whether each copy is pinned, as `backup list --destination` shows it.
  std::map<std::string, bool> ListPins(const config::DestinationConfig& destination) {
    const auto round = ReadDestination(source_, destination, {}, MakeContext(), Patience());
    const auto copies = round->ListManifests();
    std::map<std::string, bool> pins;
    for (const backup::Manifest& copy : *copies) pins[copy.id] = copy.pinned(clock_.Now());
    return pins;
  }

  std::map<std::string, std::string> ExplainRetention(DestinationCopier& copier) {
    const auto decisions = copier.Prune(true, Patience());
    std::map<std::string, std::string> reasons;
    for (const backup::RetentionDecision& each : *decisions) reasons[each.id] = each.reason;
    return reasons;
  }

  Ids ListLost() {
    const Ledger ledger = TheStore().ReadLedger();
    Ids ids;
    for (const auto& entry : ledger.lost) ids.push_back(entry.first);
    return ids;
  }

  void DeleteCache() { std::filesystem::remove_all(source_.directory / "copies" / "far"); }

  void CopyWhileTheCacheVanishes(DestinationCopier& copier) {
    auto countdown = static_cast<int>(random_() % 150);
    files_.FailWhere([&](testing::FileOperation, const Files::Path&) {
      if (countdown-- == 0) DeleteCache();
      return false;
    });
    copier.CopyPending(Patience()).IgnoreError("the next round must succeed");
    files_.FailNever();
  }

  std::mt19937 random_{77};
  std::vector<backup::Manifest> local_;
};

TEST_F(CacheLossTest, LosesNoCopyAndChangesNoPinOrRetentionDecision) {
  source_.manifest_key_file = dir_.Write("key", "a key that is long enough\n");
  KeepLast(2);
  config::DestinationConfig control = destination_;
  control.name = "control";
  control.remote = (dir_ / "control").string();
  DestinationCopier undisturbed(source_, control, MakeContext());
  DestinationCopier copier(source_, destination_, MakeContext());
  const int steps = 100 / testing::FaultStep(7);
  for (int step = 1; step <= steps; ++step) {
    SCOPED_TRACE(step);
    ChangeLocalBackups(step);
    ASSERT_EQ(undisturbed.CopyPending(Patience()).message(), "");
    CopyWhileTheCacheVanishes(copier);
    ASSERT_EQ(copier.CopyPending(Patience()).message(), "");
    ASSERT_EQ(Known(), WholeCopies());
    ASSERT_EQ(ListLost(), Ids());

    if (random_() % 2 == 0) DeleteCache();
    ASSERT_EQ(ListPins(destination_), ListPins(control));
    ASSERT_EQ(ExplainRetention(copier), ExplainRetention(undisturbed));
  }
}

TEST_F(CacheLossTest, CopiesThatVanishWithTheCacheAreReportedUntilARebuild) {
  KeepLast(9);
  const backup::Manifest missing = Send(1);
  const backup::Manifest truncated = Send(2);
  Send(3);
  DeleteCache();
  std::filesystem::remove(dir_ / "far" / backup::ManifestName(missing.id));
  std::filesystem::resize_file(dir_ / "far" / (truncated.file + ".zst"), 1);
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(ListLost(), (Ids{missing.id, truncated.id}));

  ASSERT_TRUE(Rebuild().ok());
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(ListLost(), Ids());
}

TEST_F(CacheLossTest, WithoutRetentionVerifyReportsOnlyThePinnedCopy) {
  const backup::Manifest pinned = Store(1);
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, pinned.id, {.by = "manual"}).ok());
  const backup::Manifest expired = Send(2);
  RemoveLocal(pinned);
  Send(3);
  DeleteCache();
  for (const std::string& id : {pinned.id, expired.id})
    std::filesystem::remove(dir_ / "far" / backup::ManifestName(id));
  EXPECT_EQ(InspectCopies(source_, destination_, {}, files_, Patience())->unknown, 1U);

  DestinationCopier copier(source_, destination_, MakeContext());
  EXPECT_EQ(copier.Verify(0, Patience())->faults.size(), 1U);
  EXPECT_EQ(ListLost(), Ids{pinned.id});
}

TEST_F(CacheLossTest, AnUnmountedDiskIsStillRefused) {
  Send(1);
  DeleteCache();
  std::filesystem::rename(dir_ / "far", dir_ / "unmounted");
  std::filesystem::create_directory(dir_ / "far");
  const std::string id = Store(2).id;
  for (int round = 0; round < 2; ++round) EXPECT_EQ(Copy().code(), Code::kUnavailable);
  EXPECT_EQ(NamesIn(dir_ / "far"), Ids());

  ASSERT_TRUE(Rebuild({.forget_all = true}).ok());
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies(), Ids{id});
}

}  // namespace
}  // namespace warden::offsite
