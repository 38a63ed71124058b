// Tests what low disk space may delete from the archive, locally and at a directory destination.
#include "exporter/archive/keeper.h"

#include <filesystem>
#include <optional>
#include <string>

#include "exporter/archive/copies.h"
#include "exporter/archive/mass_deletion.h"
#include "exporter/backup/events.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/offsite/copier.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

constexpr std::chrono::hours kWindow{24};

struct KeeperDisk {
  testing::TempDir dir_;
  PosixFiles files_;
};

// Two bases, with archived changes between and after them.
class KeeperTest : public ::testing::Test, protected KeeperDisk, protected ArchiveWriter {
 protected:
  KeeperTest() : ArchiveWriter(files_, dir_ / "backups") {
    destination_.name = "far";
    destination_.remote = (dir_ / "far").string();
    destination_.retention = {.rules = {{.keep_last = 1}}, .keep_verified_min = 1};
    std::filesystem::create_directory(destination_.remote);
    backup::DeclareBackupEvents(instruments_, "prod");

    history_.Play(10);
    first_ = AddBackup(history_, clock_.Now());
    history_.Play(12);
    const testing::History at_second = history_;
    history_.Play(8);
    Record(history_, first_.revision.value_or(0) - 1, 1);
    second_ = AddBackup(at_second, clock_.Now());
    EXPECT_EQ(keeper_.Look({}).message(), "");
  }

  // Uploads and prunes backups and segments.
  void Reconcile() {
    const Deadline deadline{.at = real_clock_.Steady() + Seconds(60)};
    const offsite::CopyContext context{{files_, copier_clock_, log_}, instruments_};
    offsite::DestinationCopier copier({.cluster = "prod", .directory = catalogue_}, destination_,
                                      context);
    ASSERT_EQ(copier.CopyPending(deadline).message(), "");
    SegmentCopier segments({{.clock = real_clock_, .log = log_},
                            "prod",
                            catalogue_,
                            status_,
                            [&] { return keys_; },
                            [] {}},
                           store_, destination_);
    ASSERT_EQ(segments.Look({}).message(), "");
    const ArchiveDestination destination(store_, catalogue_, destination_, keys_);
    const Result<CheckReport> report =
        destination.Check(destination.LoadState(), {.prunes = true}, deadline);
    ASSERT_EQ(report.status().message(), "");
    EXPECT_EQ(report->faults, std::vector<std::string>());
  }
  std::unique_ptr<RemoteArchive> OpenDestination() {
    return *RemoteArchive::Open(files_, {.destination = destination_,
                                         .scratch = dir_ / "scratch",
                                         .deadline = {.at = real_clock_.Steady() + Seconds(60)}});
  }
  // Whether the destination has the first base, and the changes just after it.
  bool CanRestoreFromDestination(const ArchiveStore* local) {
    const auto remote = OpenDestination();
    const auto reader = ArchiveReader::Open(local, remote.get(), keys_);
    const bool has_base = std::filesystem::exists(dir_ / "far" / backup::ManifestName(first_.id));
    return has_base && Find(*reader, EarlyMoment()).ok();
  }
  Moment EarlyMoment() const { return {.revision = first_.revision.value_or(0) + 1}; }
  void SetKeyCount(const backup::Manifest& backup, std::uint64_t keys) {
    const auto change = [&](backup::Manifest& each) { each.contents["keys"]["live"] = keys; };
    ASSERT_TRUE(backup::ChangeManifest(files_, catalogue_, backup.id, change).ok());
  }
  std::optional<MassDeletion> FindReportedDeletion() {
    EXPECT_TRUE(keeper_.ListCuts().ok());
    const auto summary =
        backup::SummaryCache::Of(files_, catalogue_)->Read(backup::Freshness::kFiles);
    return NewestMassDeletion({}, summary->get());
  }

  SystemClock real_clock_;
  offsite::WallClock copier_clock_;  // rclone needs real deadlines
  testing::RecordingLogger log_;
  metrics::Instruments instruments_;
  config::DestinationConfig destination_;
  testing::History history_{1};
  backup::Manifest first_;
  backup::Manifest second_;
  StandingBoard status_;
  Activity activity_{{}, clock_.Now()};
  Keeper keeper_{{.env = {files_, clock_, log_},
                  .cluster = "prod",
                  .catalogue = catalogue_,
                  .board = status_,
                  .keep_within = kWindow,
                  .base_age_max = kWindow,
                  .ask_for_backup = [] { return Status(); },
                  .keys = [this] { return keys_; },
                  .activity = &activity_,
                  .mass_deletion = 100,
                  .are_copies_pruned = true},
                 store_};
};

TEST_F(KeeperTest, TheDestinationKeepsWhatIsCutLocallyUntilTheWindowHasPassed) {
  Reconcile();
  ASSERT_TRUE(CanRestoreFromDestination(nullptr));
  ASSERT_EQ(keeper_.CutBefore(second_.id).message(), "");
  ASSERT_EQ(keeper_.Look({}).message(), "");
  const std::int64_t first_local = store_.List()->segments.front().first;

  const auto let_time_pass = [&](Nanoseconds time, bool is_recording) {
    clock_.Advance(time);
    copier_clock_.Advance(clock_.Now() - copier_clock_.Now());
    if (is_recording) status_.SetRecorded({.covered = clock_.Now()});
    ASSERT_EQ(keeper_.Look({}).message(), "");
    Reconcile();
  };
  let_time_pass(kWindow, true);
  EXPECT_TRUE(CanRestoreFromDestination(nullptr));
  EXPECT_TRUE(CanRestoreFromDestination(&store_));
  EXPECT_EQ(store_.List()->segments.front().first, first_local) << "a repair would undo the cut";

  const auto first_remote = [&] { return OpenDestination()->listing().segments.front().first; };
  let_time_pass(kWindow, false);
  EXPECT_LT(first_remote(), first_local);
  let_time_pass(Seconds(1), true);
  EXPECT_EQ(first_remote(), first_local);
  EXPECT_FALSE(CanRestoreFromDestination(nullptr));
}

TEST_F(KeeperTest, ACutPinsTheBasesThatTheDestinationsWindowNeeds) {
  ASSERT_EQ(keeper_.CutBefore(second_.id).message(), "");
  const std::vector<backup::Hold> pins = backup::ReadManifest(files_, catalogue_, first_.id)->holds;
  ASSERT_EQ(pins.size(), 1U);
  EXPECT_EQ(pins[0].kind, backup::PinKind::kOffsiteBase);
  EXPECT_TRUE(pins[0].IsActive(clock_.Now() + kWindow));
}

TEST_F(KeeperTest, NoCutDropsWhatLeadsToTheStateBeforeAMassDeletion) {
  ASSERT_FALSE(keeper_.ListCuts()->empty());
  etcd::WatchMessage deletion{.cluster_id = kClusterId, .ends_a_revision = true};
  for (int i = 0; i < 500; ++i) {
    const testing::Written tombstone{.revision = {.main = history_.last() + 1, .sub = i},
                                     .fields = {.key = "/app/" + std::to_string(i)},
                                     .is_tombstone = true};
    deletion.events.push_back(EventOf(tombstone));
  }
  activity_.Add(deletion, 0, clock_.Now());
  clock_.Advance(std::chrono::minutes(10));

  const std::int64_t before_deletion = history_.last();
  const std::int64_t after_second = second_.revision.value_or(0) + 1;
  AddBackup(history_, clock_.Now());

  const auto cuts = *keeper_.ListCuts();
  ASSERT_FALSE(cuts.empty());
  EXPECT_EQ(keeper_.CutBefore(cuts.back().base).message(), "");
  EXPECT_TRUE(Find({.revision = after_second}).ok());
  EXPECT_TRUE(Find({.revision = before_deletion}).ok());
}

TEST_F(KeeperTest, BackupsRevealAMassDeletionThatTheStoppedArchiveMissed) {
  SetKeyCount(first_, 5'000);
  SetKeyCount(second_, 4'000);
  EXPECT_FALSE(FindReportedDeletion()) << "the archive has seen the changes, and judged them";

  status_.SetFollowing(false, "no space");
  SetKeyCount(second_, 4'800);
  EXPECT_FALSE(FindReportedDeletion());
  SetKeyCount(second_, 4'000);
  EXPECT_TRUE(FindReportedDeletion());
  const auto pins = backup::ReadManifest(files_, catalogue_, first_.id)->holds;
  EXPECT_EQ(std::ranges::count(pins, backup::PinKind::kNearDeletion, &backup::Hold::kind), 1);
}

// The clock went back after a restore.
TEST_F(KeeperTest, ABackupOfAnotherClusterDoesNotHideAMassDeletion) {
  const backup::Manifest between = AddBackup(history_, first_.created + Milliseconds(1));
  ASSERT_LT(between.id, second_.id);
  const auto change = [](backup::Manifest& each) { ++each.cluster_id; };
  ASSERT_TRUE(backup::ChangeManifest(files_, catalogue_, between.id, change).ok());
  status_.SetFollowing(false, "no space");
  SetKeyCount(first_, 5'000);
  SetKeyCount(second_, 4'000);
  EXPECT_TRUE(FindReportedDeletion());
}

TEST_F(KeeperTest, BackupsRevealAMassDeletionThatIsTheLinkOfANewChain) {
  SetKeyCount(first_, 5'000);
  SetKeyCount(second_, 4'000);
  Chain chain = store_.List()->chains.at(0);
  chain.after = first_.revision.value_or(0);
  ASSERT_TRUE(store_.Save(chain).ok());
  status_.SetRecorded({.chain = chain.id, .after = chain.after});
  EXPECT_FALSE(FindReportedDeletion()) << "the archive has judged every change since the backup";

  chain.begins_with_link = true;
  ASSERT_TRUE(store_.Save(chain).ok());
  EXPECT_TRUE(FindReportedDeletion());
}

// A new archive without a base, while a backup job is pending.
class FirstBaseTest : public ArchiveTest {
 protected:
  FirstBaseTest() {
    history_.Play(10);
    Record(history_, history_.last() - 1, 1);
    status_.SetRecorded({.chain = store_.List()->chains.at(0).id});
    keeper_.Run({});
  }
  Status CountRequest() {
    ++requests_;
    return {};
  }

  testing::RecordingLogger log_;
  testing::History history_{1};
  StandingBoard status_;
  bool has_job_ = true;
  int requests_ = 0;
  Keeper keeper_{{.env = {files_, clock_, log_},
                  .cluster = "prod",
                  .catalogue = catalogue_,
                  .board = status_,
                  .keep_within = kWindow,
                  .base_age_max = kWindow,
                  .ask_for_backup = [this] { return CountRequest(); },
                  .keys = [this] { return keys_; },
                  .has_backup_job = [this] { return has_job_; }},
                 store_};
};

TEST_F(FirstBaseTest, ThePendingBackupBecomesTheBase) {
  const backup::Manifest base = AddBackup(history_, clock_.Now());
  has_job_ = false;
  keeper_.Run({});
  EXPECT_EQ(requests_, 0);
  EXPECT_TRUE(
      HasArchiveHold(backup::Brief::Of(*backup::ReadManifest(files_, catalogue_, base.id))));
}

TEST_F(FirstBaseTest, BackupsFromBeforeTheArchiveDoNotEndTheWait) {
  testing::History earlier(1);
  earlier.Play(3);
  AddBackup(earlier, clock_.Now() - Seconds(600));
  keeper_.Wake();
  keeper_.Run({});
  EXPECT_EQ(requests_, 0);
}

TEST_F(FirstBaseTest, ABaseIsRequestedAsSoonAsTheJobEndsWithoutOne) {
  EXPECT_LT(keeper_.Run({}), Seconds(1));
  EXPECT_EQ(requests_, 0);
  has_job_ = false;
  keeper_.Run({});
  EXPECT_EQ(requests_, 1);
}

}  // namespace
}  // namespace warden::archive
