// Which backups are copied where, what is let go there, and what a restart remembers.
#include "exporter/offsite/copier.h"

#include <gtest/gtest.h>

#include <thread>

#include "exporter/backup/lineage.h"
#include "exporter/backup/loss_record.h"
#include "exporter/offsite/mounted.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/offsite/fussy_rclone.h"
#include "tests/unit/support/wait.h"

namespace warden::offsite {
namespace {

class CopierTest : public CopiesTest {};

TEST_F(CopierTest, CopiesWhatIsVerifiedAndNotYetThere) {
  const std::string first = Store(1).id;
  Store(2, 1);
  Store(3, 2, "mismatch");
  const std::string newest = Store(4).id;
  const Status copied = Copy();
  ASSERT_TRUE(copied.ok()) << copied.message();
  EXPECT_EQ(WholeCopies(), (Ids{newest, first}));
  EXPECT_EQ(Known(), (Ids{newest, first}));
  const backup::Manifest copy = TheStore().List()->front();
  EXPECT_EQ(copy.stored->file, copy.file + ".zst");
  EXPECT_EQ(copy.stored->compression, "zstd");
  EXPECT_EQ(copy.stored->encryption, "none");
  EXPECT_EQ(copy.stored->proof, "hash");
  const CopyState expected{.last_attempt = clock_.Now(),
                           .last_success = clock_.Now(),
                           .remote = destination_.remote,
                           .mount_point = *MountPointOf(destination_.remote, posix_)};
  EXPECT_EQ(TheStore().State(), expected);
  EXPECT_TRUE(TheStore().State().up());
  EXPECT_TRUE(log_.Contains("destination=far backup=" + newest + " bytes="));
}

// Whoever may read the destination, and cannot open the copy, learns no names.
TEST_F(CopierTest, BesideAnEncryptedCopyNothingTellsWhatItHolds) {
  backup::Manifest manifest = Store(1);
  manifest.contents = {
      {"keys", {{"live", 3}, {"prefixes", {{{"prefix", "/of-alice/"}}}}}},
      {"auth", {{"user_count", 1}, {"users", {"alice"}}, {"roles", {"of-alice"}}}}};
  ASSERT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
  const std::string file = "far/" + backup::ManifestName(manifest.id);
  ASSERT_TRUE(Copy().ok());
  EXPECT_NE(posix_.ReadAll(dir_ / file, 1 << 20)->find("alice"), std::string::npos)
      << "that of a copy which everybody can open";

  destination_.name = "encrypted";
  destination_.age_recipients = {"age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"};
  const Status copied = Copy();
  ASSERT_TRUE(copied.ok()) << copied.message();
  const std::string text = *posix_.ReadAll(dir_ / file, 1 << 20);
  EXPECT_EQ(text.find("alice"), std::string::npos) << text;
  EXPECT_EQ(TheStore().List()->front().contents["keys"]["live"], 3);
}

// A crash can come between the upload and its record, and each encryption gives other bytes.
TEST_F(CopierTest, RecordsAnIntactCopyAndReplacesADamagedOne) {
  source_.manifest_key_file = dir_.Write("key", "0123456789abcdef");
  destination_.age_recipients = {"age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"};
  const backup::Manifest manifest = Store(1);
  ASSERT_TRUE(Copy().ok());
  const backup::StoredForm first = TheStore().Find(manifest.id)->stored.value();

  ASSERT_TRUE(TheStore().Forget(manifest.id).ok());
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), Ids{manifest.id});
  EXPECT_EQ(TheStore().Find(manifest.id)->stored->sha256, first.sha256);

  ASSERT_TRUE(TheStore().Forget(manifest.id).ok());
  dir_.Write("far/" + first.file, std::string(first.size_bytes, 'x'));
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), Ids{manifest.id});
  EXPECT_NE(TheStore().Find(manifest.id)->stored->sha256, first.sha256);
}

TEST_F(CopierTest, ALimitOfBytesCountsTheCompressedFiles) {
  for (const int n : {1, 2, 3}) Store(n);
  ASSERT_TRUE(Copy().ok());
  KeepLast(10);
  std::uint64_t stored = 0;
  for (const std::string& id : Known()) stored += TheStore().Find(id)->stored->size_bytes;
  ASSERT_LT(stored, 3 * TheStore().List()->front().size_bytes);
  destination_.retention->rules[0].max_bytes = stored;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies().size(), 3U);
}

TEST_F(CopierTest, SendsNothingTwice) {
  const backup::Manifest manifest = Store(1);
  ASSERT_TRUE(Copy().ok());
  // Also by another process, which has only the files.
  const auto written =
      std::filesystem::last_write_time(dir_ / "far" / backup::ManifestName(manifest.id));
  DestinationCopier copier(source_, destination_, MakeContext());
  ASSERT_TRUE(copier.CopyPending(Patience()).ok());
  EXPECT_EQ(std::filesystem::last_write_time(dir_ / "far" / backup::ManifestName(manifest.id)),
            written);
  const WallTime first = *TheStore().State().last_attempt;
  clock_.Advance(Seconds(60));
  ASSERT_TRUE(copier.CopyPending(Patience()).ok());
  EXPECT_EQ(TheStore().State().last_attempt, first) << "a look around is no attempt";
}

TEST_F(CopierTest, TheFirstRoundNoticesAnEmptiedDestination) {
  Store(1);
  ASSERT_TRUE(Copy().ok());
  std::filesystem::remove_all(dir_ / "far");
  EXPECT_FALSE(Copy().ok());
  EXPECT_FALSE(TheStore().ReadLedger().can_read);
}

TEST_F(CopierTest, ANewInstallationLearnsFromTheDestinationThatDataIsLost) {
  for (const auto& [number, revision] : {std::pair(1, 50), std::pair(900, 1)}) {
    std::filesystem::remove_all(source_.directory);
    backup::Manifest manifest = Store(number);
    manifest.started = manifest.created;
    manifest.revision = revision;
    ASSERT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    ASSERT_TRUE(Copy().ok());
  }
  EXPECT_TRUE(backup::LoadLossRecord(posix_, source_.directory)->loss);
}

TEST_F(CopierTest, ANewInstallationLearnsThatARestoredClusterIsLost) {
  const backup::RestoredCluster restored{.cluster_id = 0xb2, .from = 0xa1, .plan_id = {}};
  const auto copy = [&](int number, std::uint64_t cluster_id, std::int64_t revision) {
    backup::Manifest manifest = Store(number);
    manifest.started = manifest.created;
    manifest.cluster_id = cluster_id;
    manifest.revision = revision;
    ASSERT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    ASSERT_EQ(Copy().message(), "");
  };
  copy(1, restored.from, 50);
  ASSERT_TRUE(backup::AddRestored(posix_, source_.directory, restored).ok());
  copy(2, restored.cluster_id, 1000);

  source_.directory = dir_ / "new";
  copy(900, restored.from, 1);

  EXPECT_TRUE(backup::LoadLossRecord(posix_, source_.directory)->loss);
  const auto lineage = backup::Lineage::Load(posix_, source_.directory);
  EXPECT_TRUE(lineage->AreRelated(restored.from, restored.cluster_id));
}

TEST_F(CopierTest, ComparesWithEarlierCopiesOnceTheyCanBeRead) {
  const auto copy = [&](int number, std::int64_t revision) {
    backup::Manifest manifest = Store(number);
    manifest.started = manifest.created;
    manifest.revision = revision;
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    EXPECT_EQ(Copy().message(), "");
    return manifest.id;
  };
  const std::string earlier = copy(1, 50);
  for (const char* error : {"connection refused", "AccessDenied"}) {
    SCOPED_TRACE(error);
    source_.directory = dir_ / error;
    {
      const FussyRclone rclone(backup::ManifestName(earlier), error);
      const std::string first = copy(900, 1);
      EXPECT_EQ(Known(), Ids{first});
      EXPECT_EQ(TheStore().State().uncompared, first);
    }
    // New writes must not hide the loss.
    copy(901, 60);
    EXPECT_TRUE(backup::LoadLossRecord(posix_, source_.directory)->loss);
    EXPECT_EQ(TheStore().State().uncompared, "");
    for (const std::string& id : Known()) {
      if (id != earlier) std::filesystem::remove(dir_ / "far" / backup::ManifestName(id));
    }
  }
}

TEST_F(CopierTest, AnUnreadableRecordIsNotAMissingCopy) {
  const std::string id = Send(1).id;
  files_.FailWhere([&](testing::FileOperation operation, const Files::Path& path) {
    return operation == testing::FileOperation::kRead &&
           path.filename() == backup::ManifestName(id);
  });
  EXPECT_EQ(TheStore().List().status().code(), Code::kUnknown);
  EXPECT_EQ(Fetch(id).status().code(), Code::kUnknown);
  const Result<Rebuilt> rebuilt = Rebuild();
  ASSERT_TRUE(rebuilt.ok()) << rebuilt.status().message();
  EXPECT_EQ(rebuilt->complaints.size(), 1U);
  EXPECT_EQ(Known(), Ids{id});
}

TEST_F(CopierTest, AMistypedPlaceDoesNotEraseTheRecords) {
  const backup::Manifest only_there = Send(1);
  const backup::Manifest newest = Store(2);
  const std::string right = std::exchange(destination_.remote, "/proc/mistyped");
  EXPECT_FALSE(Copy().ok());
  destination_.remote = right;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(Known(), (Ids{newest.id, only_there.id}));
}

TEST_F(CopierTest, ACopyOutlivesItsBackup) {
  const backup::Manifest manifest = Store(1);
  ASSERT_TRUE(Copy().ok());
  RemoveLocal(manifest);
  Store(2);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies().size(), 2U);
}

TEST_F(CopierTest, SendsNothingThatTheDestinationWouldLetGoAtOnce) {
  KeepLast(2);
  Ids ids;
  for (int n = 1; n <= 5; ++n) ids.insert(ids.begin(), Store(n).id);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), (Ids{ids[0], ids[1]}));
  EXPECT_TRUE(log_.Contains(ids[1]));
  for (const std::string& id : {ids[2], ids[3], ids[4]}) EXPECT_FALSE(log_.Contains(id));
  const std::string next = Store(6).id;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), (Ids{next, ids[0]}));
  EXPECT_EQ(Known(), (Ids{next, ids[0]}));
  EXPECT_EQ(NamesIn(dir_ / "far").size(), 5U) << "two files each, and the directory meta";
}

TEST_F(CopierTest, AHoldOfTheLocalManifestProtectsTheCopy) {
  KeepLast(1);
  const std::string pinned = Store(1).id;
  ASSERT_TRUE(Copy().ok());
  const auto set_hold = [&](bool hold) {
    ASSERT_TRUE(
        backup::ChangeManifest(posix_, source_.directory, pinned, [&](backup::Manifest& manifest) {
          manifest.holds.clear();
          if (hold) manifest.holds = {{.by = "manual"}};
        }).ok());
  };
  set_hold(true);
  const std::string second = Store(2).id;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), (Ids{second, pinned}));
  set_hold(false);
  const std::string third = Store(3).id;
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies(), Ids{third});
}

TEST_F(CopierTest, NeverDeletesWhereItMayOnlyPut) {
  Store(1);
  ASSERT_TRUE(Copy().ok());
  KeepLast(1);
  destination_.put_only = true;
  Store(2);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(WholeCopies().size(), 2U);
}

TEST_F(CopierTest, RemembersItsFailuresOverARestart) {
  Store(1);
  dir_.Write("far", "a file in the way");
  for (int n = 1; n <= 3; ++n) {
    EXPECT_FALSE(Copy().ok());
    const CopyState state = TheStore().State();
    EXPECT_EQ(state.failures, n);
    EXPECT_FALSE(state.up());
    EXPECT_TRUE(state.error.ends_with("Not a directory")) << state.error;
    EXPECT_EQ(state.last_success, std::nullopt);
  }
  std::filesystem::remove(dir_ / "far");
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(TheStore().State().failures, 0);
  EXPECT_EQ(TheStore().State().error, "");
}

// The directory that a disk is mounted at also exists without the disk. Copies in it would be
// hidden after the mount.
TEST_F(CopierTest, ADamagedBackupIsNotCopied) {
  const backup::Manifest manifest = Store(1);
  std::string file = *posix_.ReadAll(source_.directory / manifest.file, 1 << 24);
  file[file.size() / 2] ^= 1;
  ASSERT_TRUE(posix_.Remove(source_.directory / manifest.file).ok());
  ASSERT_TRUE(backup::WriteSynced(posix_, source_.directory / manifest.file, file).ok());
  for (const bool compress : {true, false}) {
    destination_.compress = compress;
    EXPECT_EQ(Copy().code(), Code::kDataLoss);
    EXPECT_EQ(NamesIn(dir_ / "far"), Ids());
  }
}

TEST_F(CopierTest, LeavesADestinationToTheOneThatIsAtIt) {
  Store(1);
  const auto lock = TheStore().Lock();
  ASSERT_TRUE(lock.ok());
  EXPECT_EQ(Copy().code(), Code::kFailedPrecondition);
  EXPECT_EQ(TheStore().State(), CopyState()) << "no failure of the destination";
}

TEST_F(CopierTest, CopiesByItselfAndWhenWoken) {
  Store(1);
  Copier copier(source_, {destination_}, MakeContext());
  copier.Start({});
  testing::WaitWhile([&] { return Known().size() < 1; });
  Store(2);
  copier.Wake();
  testing::WaitWhile([&] { return Known().size() < 2; });
  EXPECT_EQ(WholeCopies().size(), 2U);
}

TEST_F(CopierTest, KnocksAgainOnlyAfterThePause) {
  Store(1);
  dir_.Write("far", "a file in the way");
  Copier copier(source_, {destination_}, MakeContext());
  copier.Start({});
  const auto failures = [&] { return TheStore().State().failures; };
  testing::WaitWhile([&] { return failures() < 1; });
  copier.Wake();
  clock_.Advance(RetryPause(1) - Seconds(1));
  std::this_thread::sleep_for(Milliseconds(50));
  EXPECT_EQ(failures(), 1);
  clock_.Advance(Seconds(1));
  testing::WaitWhile([&] { return failures() < 2; });
}

TEST_F(CopierTest, ANewBackupGetsOneTryDuringThePause) {
  Store(1);
  dir_.Write("far", "a file in the way");
  Copier copier(source_, {destination_}, MakeContext());
  copier.Start({});
  const auto failures = [&] { return TheStore().State().failures; };
  testing::WaitWhile([&] { return failures() < 1; });
  clock_.Advance(Seconds(2));
  Store(1001);  // one second after the failure
  copier.Wake();
  testing::WaitWhile([&] { return failures() < 2; });
  std::this_thread::sleep_for(Milliseconds(50));
  EXPECT_EQ(failures(), 2);
}

TEST_F(CopierTest, ARestartRetriesWithoutThePause) {
  Store(1);
  dir_.Write("far", "a file in the way");
  ASSERT_FALSE(Copy().ok());
  std::filesystem::remove(dir_ / "far");
  Copier copier(source_, {destination_}, MakeContext());
  copier.Start({});
  testing::WaitWhile([&] { return !TheStore().State().up(); });
  EXPECT_EQ(WholeCopies().size(), 1U);
}

TEST(RetryPauses, DoubleUpToAnHour) {
  const std::pair<int, int> cases[] = {{0, 30},   {1, 30},   {2, 60},     {3, 120},
                                       {7, 1920}, {8, 3600}, {100, 3600}, {1'000'000, 3600}};
  for (const auto& [failures, seconds] : cases) {
    EXPECT_EQ(RetryPause(failures), Seconds(seconds)) << failures;
  }
}

}  // namespace
}  // namespace warden::offsite
