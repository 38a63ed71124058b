// Tests a destination's ownership, its pins and the verification of its copies.
#include "exporter/offsite/destination.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <memory>
#include <string>

#include "exporter/backup/lineage.h"
#include "exporter/backup/reliance.h"
#include "exporter/offsite/old_history.h"
#include "exporter/offsite/render.h"
#include "exporter/offsite/share.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/offsite/fussy_rclone.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/wait.h"

namespace warden::offsite {
namespace {

constexpr std::uint64_t kStaging = 0x57a9;

class DestinationTest : public CopiesTest {
 protected:
  DestinationTest() {
    source_.manifest_key_file = dir_.Write("key", "a key that is long enough\n");
  }

  void SwitchToHost(const std::string& name) { source_.directory = dir_ / name; }
  backup::Manifest StoreOf(std::uint64_t cluster_id, int n) {
    backup::Manifest manifest = Store(n);
    manifest.cluster_id = cluster_id;
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    return manifest;
  }
  Destination OpenDestination() {
    Destination opened(source_, destination_, posix_);
    EXPECT_EQ(opened.Look(Patience()).message(), "");
    return opened;
  }
  void CopyAnHourLater() {
    clock_.Advance(Seconds(3600));
    EXPECT_EQ(Copy().message(), "");
  }
  Files::Path FileOf(const backup::Manifest& backup) const {
    return dir_ / "far" / (backup.file + ".zst");
  }
};

TEST_F(DestinationTest, IsDescribedOnceWithASignature) {
  KeepLast(3);
  const backup::Manifest first = Store(1);
  ASSERT_TRUE(Copy().ok());
  Store(2);
  CopyAnHourLater();
  const DestinationRecords records = OpenDestination().records();
  ASSERT_EQ(records.descriptions.size(), 1U);
  EXPECT_EQ(records.descriptions[0].Ids(), ClusterIds{first.cluster_id});
  EXPECT_EQ(records.descriptions[0].proof, backup::ManifestProof::kProven);
  EXPECT_EQ(records.descriptions[0].settings, source_.SettingsFor(destination_));
}

TEST_F(DestinationTest, RecordsTheCurrentSettingsEvenAfterARevert) {
  Store(1);
  for (const int count : {3, 5, 3}) {
    KeepLast(count);
    ASSERT_TRUE(Copy().ok());
  }
  EXPECT_EQ(OpenDestination().records().descriptions.back().settings,
            source_.SettingsFor(destination_));
}

TEST_F(DestinationTest, APinFromOneHostKeepsAQuarantineFromAnother) {
  const std::string id = Store(1).id;
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("second");
  ASSERT_TRUE(Rebuild({.unproven = Unproven::kAccept}).ok());
  ASSERT_TRUE(Fetch(id, {.unproven = Unproven::kAccept}).ok());
  SwitchToHost("backups");
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, id, [](backup::Manifest& each) {
                each.quarantined = "the voters have other data";
              }).ok());
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("second");
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, id, {.by = "manual"}).ok());
  ASSERT_TRUE(Copy().ok());
  const Marks marks = OpenDestination().records().MarksOf(id, {});
  EXPECT_TRUE(marks.IsPinned(clock_.Now()));
  EXPECT_NE(marks.quarantined, "");
}

TEST_F(DestinationTest, ANewHostCanUnpinAFetchedBackupImmediately) {
  const std::string id = Store(1).id;
  ASSERT_TRUE(Copy().ok());
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, id, {.by = "manual"}).ok());
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("second");
  ASSERT_TRUE(Rebuild({.unproven = Unproven::kAccept}).ok());
  ASSERT_TRUE(Fetch(id, {.unproven = Unproven::kAccept}).ok());
  ASSERT_TRUE(backup::Unpin(posix_, source_.directory, id).ok());
  ASSERT_TRUE(Copy().ok());
  EXPECT_FALSE(OpenDestination().records().MarksOf(id, {}).IsPinned(clock_.Now()));
}

TEST_F(DestinationTest, AnEmptiedDestinationCountsAsUnreadable) {
  Store(1);
  ASSERT_TRUE(Copy().ok());
  EXPECT_TRUE(TheStore().ReadLedger().can_read);
  std::filesystem::remove_all(dir_ / "far");
  clock_.Advance(Seconds(3600));
  EXPECT_FALSE(Copy().ok());
  EXPECT_FALSE(TheStore().ReadLedger().can_read);
}

TEST_F(DestinationTest, RefusesAnotherClusterUntilItIsAdopted) {
  const backup::Manifest owner = Store(1);
  ASSERT_TRUE(Copy().ok());
  for (const bool is_described : {true, false}) {
    if (!is_described) std::filesystem::remove_all(dir_ / "far" / "meta");
    SwitchToHost(is_described ? "staging" : "other");
    StoreOf(kStaging, 2);
    EXPECT_NE(Copy().message().find("backup adopt --destination far"), std::string::npos);
    EXPECT_EQ(WholeCopies(), Ids{owner.id});
  }
  ASSERT_TRUE(OpenDestination().Adopt(kStaging, 0, Patience()).ok());
  EXPECT_EQ(Copy().message(), "");
  EXPECT_EQ(OpenDestination().records().ListClusters().size(), 1U);
}

TEST_F(DestinationTest, PinsTheLastCopyOfAHistoryThatOnlyTheDestinationHas) {
  Store(1);
  const backup::Manifest last = Store(2);
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("staging");
  StoreOf(kStaging, 3);
  metrics::Instruments instruments;
  Result<Round> round =
      ReadDestination(source_, OpenDestination().config(), {}, {{}, instruments}, Patience());
  ASSERT_TRUE(round.ok()) << round.status().message();
  const backup::Brief* copy = FindLastCopyOfOthers(*round, kStaging);
  ASSERT_NE(copy, nullptr);
  ASSERT_TRUE(PinCopy(*round, *copy, backup::MakeOldHistoryPin(clock_.Now())).ok());

  ASSERT_TRUE(OpenDestination().Adopt(kStaging, 0, Patience()).ok());
  ASSERT_EQ(Copy().message(), "");
  const Marks marks = OpenDestination().records().MarksOf(last.id, {});
  EXPECT_TRUE(marks.IsPinned(clock_.Now() + std::chrono::days(29)));
  EXPECT_FALSE(marks.IsPinned(clock_.Now() + std::chrono::days(31)));
}

TEST_F(DestinationTest, AnAdoptionDoesNotReplaceADamagedPinRecord) {
  const std::string id = Send(1).id;
  dir_.Write("far/meta/" + MarksPrefix(id) + "1.json", "damaged");
  SwitchToHost("staging");
  StoreOf(kStaging, 2);
  metrics::Instruments instruments;
  Result<Round> round =
      ReadDestination(source_, OpenDestination().config(), {}, {{}, instruments}, Patience());
  ASSERT_TRUE(round.ok()) << round.status().message();
  const backup::Brief* copy = FindLastCopyOfOthers(*round, kStaging);
  ASSERT_NE(copy, nullptr);
  EXPECT_FALSE(PinCopy(*round, *copy, backup::MakeOldHistoryPin(clock_.Now())).ok());
  EXPECT_TRUE(OpenDestination().records().HasUnknownMarks(id)) << "retention keeps such a copy";
}

TEST_F(DestinationTest, RefusesTheSameIdWithAnotherKey) {
  const backup::Manifest owner = Store(1);
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("staging");
  source_.manifest_key_file = dir_.Write("staging.key", "the key of another installation\n");
  Store(2);
  EXPECT_TRUE(testing::HasParts(Copy().message(), {"backup adopt --destination far"}));
  EXPECT_EQ(WholeCopies(), Ids{owner.id});
}

TEST_F(DestinationTest, AcceptsARestoredCluster) {
  const backup::Manifest first = Store(1);
  ASSERT_TRUE(Copy().ok());
  ASSERT_TRUE(backup::AddRestored(posix_, source_.directory,
                                  {.cluster_id = kStaging, .from = first.cluster_id})
                  .ok());
  StoreOf(kStaging, 2);
  EXPECT_EQ(Copy().message(), "");
  EXPECT_EQ(OpenDestination().records().ListClusters().at(0),
            (ClusterIds{first.cluster_id, kStaging}));
}

TEST_F(DestinationTest, AReaderDoesNotChooseBetweenTwoClusters) {
  const backup::Manifest owner = Store(1);
  ASSERT_TRUE(Copy().ok());
  // Simulate write-only credentials, which cannot see the owner.
  std::filesystem::rename(dir_ / "far", dir_ / "hidden");
  SwitchToHost("staging");
  StoreOf(kStaging, 2);
  ASSERT_TRUE(Copy().ok());
  std::filesystem::copy(dir_ / "hidden", dir_ / "far", std::filesystem::copy_options::recursive);
  SwitchToHost("new");
  std::vector<std::string> refused;
  const auto newest = [&] {
    return AskForNewest(source_, destination_, Unproven::kRefuse, posix_, Patience(), refused);
  };
  EXPECT_NE(newest().status().message().find("--cluster ID"), std::string::npos);
  source_.cluster = FormatId(owner.cluster_id);
  EXPECT_EQ(newest()->manifest.id, owner.id);
}

TEST_F(DestinationTest, RetentionRespectsAPinFromAnotherHost) {
  KeepLast(1);
  const std::string pinned = Store(1).id;
  ASSERT_TRUE(Copy().ok());
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, pinned, {.by = "manual"}).ok());
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("new");
  ASSERT_TRUE(Rebuild().ok());
  const std::string second = Store(2).id;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), (Ids{second, pinned}));
  SwitchToHost("backups");
  ASSERT_TRUE(backup::Unpin(posix_, source_.directory, pinned).ok());
  // With retention, this host would announce that it is back and manages its own copies.
  destination_.retention.reset();
  ASSERT_TRUE(Copy().ok());
  KeepLast(1);
  SwitchToHost("new");
  CopyAnHourLater();
  EXPECT_EQ(WholeCopies(), Ids{second});
}

TEST_F(DestinationTest, AReaderDoesNotPutCopiesUnderRetention) {
  KeepLast(1);
  const std::string earlier = Store(1).id;
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("new");
  ASSERT_TRUE(Rebuild({.hands_to_retention = false}).ok());
  const std::string own = Store(2).id;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), (Ids{own, earlier}));
  ASSERT_TRUE(Rebuild().ok());
  CopyAnHourLater();
  EXPECT_EQ(WholeCopies(), Ids{own});
}

TEST_F(DestinationTest, AReplacementHostPrunesOnlyTheHistoryThatItContinues) {
  const auto store_at = [&](int n, std::int64_t revision) {
    backup::Manifest manifest = Store(n);
    manifest.revision = revision;
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    return manifest.id;
  };
  const std::string before_a_loss = store_at(1, testing::kDatabaseRevision + 9);
  store_at(2, 5);
  const std::string last = store_at(3, testing::kDatabaseRevision);
  ASSERT_TRUE(Copy().ok());
  const backup::Manifest original = *TheStore().Find(last);
  backup::Manifest other_data = original;
  other_data.stored->last_writes = "the same cluster ID and revision, but other writes";
  backup::Sign(other_data, OpenDestination().keys());
  ASSERT_TRUE(backup::WriteManifest(posix_, dir_ / "far", other_data).ok());

  KeepLast(1);
  SwitchToHost("new");
  const std::string own = store_at(4, testing::kDatabaseRevision);
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies().size(), 4U);
  EXPECT_EQ(Known(), WholeCopies());

  ASSERT_TRUE(backup::WriteManifest(posix_, dir_ / "far", original).ok());
  ASSERT_TRUE(TheStore().Forget(last).ok());
  for (int round = 0; round < 2; ++round) {
    CopyAnHourLater();
    EXPECT_EQ(WholeCopies(), (Ids{own, before_a_loss}));
  }
}

TEST_F(DestinationTest, PruneExplainsEachExemptionAndMatchesItsDryRun) {
  const std::string foreign = Send(1).id;
  SwitchToHost("new");
  const std::string pinned = Store(2).id;
  const std::string expired = Store(3).id;
  const std::string last_good = Store(4).id;
  const std::string quarantined = Store(5).id;
  ASSERT_EQ(Copy().message(), "");
  // The destination has received neither change.
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, pinned, {.by = "manual"}).ok());
  const auto quarantine = [](backup::Manifest& each) { each.quarantined = "the hashes differ"; };
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, quarantined, quarantine).ok());

  KeepLast(1);
  DestinationCopier copier(source_, destination_, MakeContext());
  const auto preview = copier.Prune(true, Patience());
  std::set<std::string> reasons;
  for (const backup::RetentionDecision& decision : *preview) {
    EXPECT_EQ(decision.keep, decision.id != expired) << decision.id;
    reasons.insert(decision.reason);
  }
  EXPECT_EQ(reasons.size(), 5U) << "each copy has a different reason";
  EXPECT_EQ(WholeCopies().size(), 5U);
  ASSERT_TRUE(copier.Prune(false, Patience()).ok());
  EXPECT_EQ(WholeCopies(), (Ids{quarantined, last_good, pinned, foreign}));
}

TEST_F(DestinationTest, AnUnpinOutlivesItsBackup) {
  const backup::Manifest pinned = Store(1);
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, pinned.id, {.by = "manual"}).ok());
  ASSERT_TRUE(Copy().ok());
  ASSERT_TRUE(backup::Unpin(posix_, source_.directory, pinned.id).ok());
  RemoveLocal(pinned);
  KeepLast(1);
  const std::string newest = Store(2).id;
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies(), Ids{newest});
}

TEST_F(DestinationTest, UnreadablePinsKeepTheCopyAndDoNotBlockAFetch) {
  const std::string id = Send(1).id;
  for (int n = 0; n < 20; ++n)
    dir_.Write("far/meta/" + MarksPrefix(id) + std::to_string(n) + ".json",
               std::string(1'000'000, 'x'));
  EXPECT_EQ(OpenDestination().records().unreadable.size(), 4U) << "the total size is limited";
  KeepLast(1);
  const std::string newest = Store(2).id;
  ASSERT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies(), (Ids{newest, id}));
  EXPECT_EQ(Fetch(id).status().message(), "");
}

TEST_F(DestinationTest, AnArchivedDescriptionDoesNotBlockAFetch) {
  destination_.rclone_config = dir_.Write("rclone.conf", "[store]\ntype = local\n");
  destination_.remote = "store:" + destination_.remote;
  const std::string id = Send(1).id;
  for (const char* error : {"InvalidObjectState: status code: 403", "Object in GLACIER"}) {
    const FussyRclone rclone("description.", error);
    SwitchToHost(error);
    const Destination opened = OpenDestination();
    EXPECT_TRUE(opened.can_read());
    EXPECT_FALSE(opened.records().CheckReadable().ok());
    ASSERT_EQ(Rebuild().status().message(), "");
    EXPECT_EQ(Fetch(id).status().message(), "");
  }
}

TEST_F(DestinationTest, CopiesFromAnEarlierHostDoNotHideALoss) {
  KeepLast(3);
  Store(1);
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("new");
  const backup::Manifest own = Store(2);
  Store(3);
  ASSERT_TRUE(Copy().ok());
  std::filesystem::remove(FileOf(own));
  std::filesystem::remove(source_.directory / own.file);
  std::filesystem::remove(source_.directory / backup::ManifestName(own.id));
  CopyAnHourLater();
  EXPECT_TRUE(TheStore().ReadLedger().lost.contains(own.id));
  std::filesystem::remove_all(TheStore().directory());
  CopyAnHourLater();
  EXPECT_TRUE(TheStore().ReadLedger().lost.contains(own.id)) << "also without the cache";
}

TEST_F(DestinationTest, TheLossOfACopyThatWasHandedOverIsCounted) {
  KeepLast(3);
  const backup::Manifest earlier = Store(1);
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("new");
  Store(2);
  ASSERT_TRUE(Copy().ok());
  ASSERT_TRUE(Rebuild().ok());
  std::filesystem::remove(FileOf(earlier));
  CopyAnHourLater();
  EXPECT_TRUE(TheStore().ReadLedger().lost.contains(earlier.id));
}

TEST_F(DestinationTest, AnotherHostSkipsAQuarantinedCopy) {
  const std::string good = Store(1).id;
  const std::string bad = Store(2).id;
  ASSERT_TRUE(Copy().ok());
  ASSERT_TRUE(backup::ChangeManifest(posix_, source_.directory, bad, [](backup::Manifest& each) {
                each.quarantined = "the voters have other data";
              }).ok());
  ASSERT_TRUE(Copy().ok());
  SwitchToHost("new");
  std::vector<std::string> refused;
  EXPECT_EQ(AskForNewest(source_, destination_, Unproven::kRefuse, posix_, Patience(), refused)
                ->manifest.id,
            good);
}

TEST_F(DestinationTest, TheHourlyCheckCopiesAgainOrReportsTheLoss) {
  KeepLast(9);
  destination_.verify_interval = Seconds(3600);
  const backup::Manifest damaged = Store(1);
  const backup::Manifest missing = Store(2);
  const backup::Manifest lost = Send(3);
  std::string bytes = *posix_.ReadAll(FileOf(damaged), 1 << 24);
  bytes[bytes.size() / 2] ^= 1;
  ASSERT_TRUE(WriteAtomically(posix_, FileOf(damaged), bytes).ok());
  std::filesystem::remove(FileOf(missing));
  std::filesystem::remove(FileOf(lost));
  std::filesystem::remove(dir_ / "far" / backup::ManifestName(lost.id));
  CopyAnHourLater();
  EXPECT_EQ(WholeCopies(), (Ids{missing.id, damaged.id}));
  EXPECT_EQ(Known(), WholeCopies());
  const DestinationSubject subject{.name = "far",
                                   .state = {},
                                   .copies = *TheStore().summary().Read(backup::Freshness::kFiles),
                                   .ledger = TheStore().ReadLedger()};
  EXPECT_TRUE(subject.is_known());
  EXPECT_EQ(subject.ledger.lost.count(lost.id), 1U);
  EXPECT_EQ(subject.RestorableUntil(), subject.copies->Find(missing.id)->started);
  ASSERT_TRUE(Rebuild().ok());
  EXPECT_TRUE(TheStore().ReadLedger().lost.empty());
}

TEST_F(DestinationTest, AfterDowntimeTheDaemonVerifiesCopiesInSteps) {
  KeepLast(9);
  destination_.verify_interval = std::chrono::hours(24);
  const std::vector backups = {Store(1), Store(2), Store(3), Store(4), Store(5), Store(6)};
  ASSERT_TRUE(Copy().ok());
  for (const backup::Manifest& backup : backups) {
    const std::string damage(std::filesystem::file_size(FileOf(backup)), 'x');
    ASSERT_TRUE(WriteAtomically(posix_, FileOf(backup), damage).ok());
  }
  const auto count_damaged_after_round = [&] {
    DestinationCopier copier(source_, destination_, MakeContext());
    EXPECT_TRUE(copier.CopyPending(Patience(), ScrubPace::kOneStep).ok());
    return std::ranges::count_if(backups, [&](const backup::Manifest& backup) {
      return posix_.ReadAll(FileOf(backup), 1 << 24)->starts_with("xxxx");
    });
  };
  clock_.Advance(std::chrono::days(120));
  EXPECT_GT(count_damaged_after_round(), 0);
  count_damaged_after_round();
  count_damaged_after_round();
  EXPECT_EQ(count_damaged_after_round(), 0);
}

TEST_F(DestinationTest, AWrongKeyReplacesNoCopy) {
  backup::Manifest manifest = Store(1);
  backup::Sign(manifest, *DigestKeys::Read(source_.manifest_key_file));
  ASSERT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
  ASSERT_TRUE(Copy().ok());
  const Files::Path file = dir_ / "far" / backup::ManifestName(manifest.id);
  const std::string before = *posix_.ReadAll(file, 1 << 20);
  source_.manifest_key_file = dir_.Write("wrong", "another key that is long\n");
  ASSERT_TRUE(Rebuild().ok());
  CopyAnHourLater();
  EXPECT_EQ(*posix_.ReadAll(file, 1 << 20), before);
}

TEST_F(DestinationTest, IsPrunedEvenIfUploadsFail) {
  Store(1);
  const std::string kept = Store(2).id;
  ASSERT_TRUE(Copy().ok());
  KeepLast(1);
  std::filesystem::create_directories(FileOf(Store(3)) / "in the way");
  EXPECT_FALSE(Copy().ok());
  EXPECT_EQ(WholeCopies(), Ids{kept});
}

TEST_F(DestinationTest, ARejectedUploadDoesNotBlockAPutOnlyDestination) {
  destination_.put_only = true;
  const std::string oldest = Store(1).id;
  std::filesystem::create_directories(FileOf(Store(2)) / "in the way");
  EXPECT_FALSE(Copy().ok());
  const std::string newest = Store(3).id;
  EXPECT_EQ(Copy().message(), "");
  EXPECT_EQ(WholeCopies(), (Ids{newest, oldest}));
}

TEST(Share, AHungAccessIsAbandonedAndBlocksNoOtherDirectory) {
  std::promise<void> server;
  const auto hang = [back = server.get_future().share()] {
    back.wait();
    return Status();
  };
  const Deadline now{.at = SystemClock().Steady(), .stop = {}};
  EXPECT_EQ(AccessShare("/hung", hang, now).code(), Code::kUnavailable);
  EXPECT_EQ(PingShare("/hung").code(), Code::kUnavailable);
  EXPECT_TRUE(PingShare("/another").ok());
  server.set_value();
  testing::WaitWhile([&] { return !PingShare("/hung").ok(); });
}

}  // namespace
}  // namespace warden::offsite
