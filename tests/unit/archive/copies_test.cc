// The archive at a destination, which is a real directory that rclone writes to.
#include "exporter/archive/copies.h"

#include <filesystem>

#include "exporter/archive/deleted.h"
#include "exporter/archive/inspector.h"
#include "exporter/offsite/store.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/offsite/fussy_rclone.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

struct FilesOnDisk {
  testing::TempDir dir_;
  PosixFiles files_;
};

class ArchiveCopiesTest : public ::testing::Test, protected FilesOnDisk, protected ArchiveWriter {
 protected:
  ArchiveCopiesTest() : ArchiveWriter(files_, dir_ / "backups") {
    keys_ = *DigestKeys::Read(dir_.Write("key", "a key that is long enough\n"));
    destination_.name = "far";
    MoveTo("far");
    history_.Play(10);
    base_ = AddBackup(history_, clock_.Now());
    history_.Play(12);
    Record(history_, *base_.revision - 1, 1);
    segments_ = store_.List()->segments;
    EXPECT_GE(segments_.size(), 3U);
    Copy();
  }

  void MoveTo(const std::string& name) {
    std::filesystem::create_directory(dir_ / name);
    destination_.remote = (dir_ / name).string();
  }
  // One round of a copier that has just started.
  void Copy() {
    SegmentCopier copier({{.clock = real_clock_, .log = log_},
                          "prod",
                          catalogue_,
                          status_,
                          [&] { return keys_; },
                          [] {}},
                         store_, destination_);
    const Status round = copier.Look({});
    EXPECT_TRUE(round.ok()) << round.message();
  }
  Deadline InAMinute() const { return {.at = real_clock_.Steady() + Seconds(60)}; }
  CheckReport Check() const {
    const ArchiveDestination destination(store_, catalogue_, destination_, keys_);
    const Result<CheckReport> report = destination.Check(destination.LoadState(), {}, InAMinute());
    EXPECT_TRUE(report.ok()) << report.status().message();
    return report.ok() ? *report : CheckReport();
  }
  // Restores as a new host would, which has only the backup.
  Result<std::int64_t> RestoreFromRemote(std::int64_t revision, offsite::Unproven unproven) {
    WARDEN_ASSIGN_OR_RETURN(const auto remote,
                            RemoteArchive::Open(files_, {.destination = destination_,
                                                         .keys = keys_,
                                                         .fetch = {.unproven = unproven},
                                                         .scratch = dir_ / "scratch",
                                                         .deadline = InAMinute()}));
    WARDEN_ASSIGN_OR_RETURN(const auto reader, ArchiveReader::Open(nullptr, remote.get(), keys_));
    WARDEN_ASSIGN_OR_RETURN(const FoundMoment found, Find(reader, {.revision = revision}));
    return found.revision;
  }
  Result<std::int64_t> RestoreFromRemote() { return RestoreFromRemote(history_.last(), {}); }
  // Merges all segments but the newest.
  SegmentFile MergeLocally() {
    clock_.Advance(std::chrono::hours(48));
    EXPECT_TRUE(MergeAll(store_).ok());
    EXPECT_EQ(store_.List()->segments.size(), 2U);
    return store_.List()->segments[0];
  }
  Status ReplaceParts() const {
    const ArchiveDestination destination(store_, catalogue_, destination_, keys_);
    return destination
        .Check(destination.LoadState(), {.suspects = std::vector<Hole>(), .merges = true},
               InAMinute())
        .status();
  }
  std::unique_ptr<RemoteArchive> OpenRemote(bool lists_on_demand) {
    return *RemoteArchive::Open(files_, {.destination = destination_,
                                         .keys = keys_,
                                         .scratch = dir_ / "scratch",
                                         .deadline = InAMinute(),
                                         .lists_on_demand = lists_on_demand});
  }
  Files::Path LocalPath(std::size_t i) const { return store_.directory() / segments_[i].name; }
  Files::Path RemotePath(std::size_t i) const {
    return Files::Path(destination_.remote) / "archive" / segments_[i].name;
  }

  SystemClock real_clock_;
  testing::RecordingLogger log_;
  StandingBoard status_;
  config::DestinationConfig destination_;
  testing::History history_{3};
  backup::Manifest base_;
  std::vector<SegmentFile> segments_;
};

TEST_F(ArchiveCopiesTest, ANewRemoteGetsEverything) {
  MoveTo("other");
  Copy();
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
}

TEST_F(ArchiveCopiesTest, LosingTheCacheUploadsOnlyWhatIsMissing) {
  const auto written = std::filesystem::last_write_time(RemotePath(0));
  std::filesystem::remove(RemotePath(segments_.size() - 1));
  std::filesystem::remove_all(catalogue_ / backup::kCopiesName);
  Copy();
  EXPECT_EQ(std::filesystem::last_write_time(RemotePath(0)), written);
  EXPECT_EQ(*RestoreFromRemote(), history_.last());

  MergeLocally();
  std::filesystem::remove_all(catalogue_ / backup::kCopiesName);
  ASSERT_EQ(ReplaceParts().message(), "");
  EXPECT_EQ(OpenRemote(false)->listing().segments.size(), 2U);
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
}

TEST_F(ArchiveCopiesTest, EncryptedCopiesAreCheckedAndMergedWithoutTheCacheOrAKey) {
  destination_.age_recipients = {"age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"};
  MoveTo("encrypted");
  Copy();
  std::filesystem::remove_all(catalogue_ / backup::kCopiesName);
  Damage(RemotePath(1).string() + ".age");
  const CheckReport report = Check();
  EXPECT_EQ(report.unchecked, 0U);
  EXPECT_EQ(report.repairs.size(), 1U);

  MergeLocally();
  ASSERT_EQ(ReplaceParts().message(), "");
  EXPECT_EQ(OpenRemote(false)->listing().segments.size(), 2U);
}

TEST_F(ArchiveCopiesTest, UploadRecordsOfEarlierVersionsAreMovedOutOfTheCache) {
  const Files::Path legacy = catalogue_ / "copies/far/archive";
  std::filesystem::rename(catalogue_ / "claims/far.archive", legacy);
  const auto records = UploadDigests::Read(files_, catalogue_, "far");
  EXPECT_TRUE(records->Matches(segments_[0].name, *files_.ReadAll(RemotePath(0), 1 << 24)));
  const auto is_first = [&](const std::string& name) { return name == segments_[0].name; };
  ASSERT_TRUE(records->Remove(files_, is_first).ok());
  EXPECT_TRUE(std::filesystem::is_empty(legacy));

  std::filesystem::remove_all(catalogue_ / backup::kCopiesName);
  const auto moved = UploadDigests::Read(files_, catalogue_, "far");
  EXPECT_FALSE(moved->Has(segments_[0].name));
  EXPECT_TRUE(moved->Matches(segments_[1].name, *files_.ReadAll(RemotePath(1), 1 << 24)));
}

TEST_F(ArchiveCopiesTest, AChainRecordInColdStorageIsReportedAndDoesNotBlockTheOthers) {
  const std::string chain = segments_[0].chain;
  Chain older = *store_.Load(chain);
  older.id = backup::MakeId(clock_.Now() - std::chrono::hours(24), 1);
  dir_.Write("far/archive/" + NewChainRecordName(older), FormatChainCopy(older, keys_));
  ASSERT_TRUE(OpenRemote(false)->AuthenticateChain(older.id).ok());

  const offsite::FussyRclone rclone(older.id, "InvalidObjectState: status code: 403",
                                    offsite::FussyRclone::Batches::kSkipTheFile);
  const auto remote = OpenRemote(false);
  EXPECT_FALSE(remote->unread_records().ok());
  EXPECT_FALSE(remote->AuthenticateChain(older.id).ok());
  EXPECT_TRUE(remote->AuthenticateChain(chain).ok());
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
}

TEST_F(ArchiveCopiesTest, ARestartRereadsOnlyTheLocalFilesThatChanged) {
  const auto count_unread_at_start = [&] {
    Inspector inspector(files_, clock_, catalogue_, Inspector::Mode::kResume);
    const ArchiveReader reader = OpenReader();
    const Inspection first = inspector.Inspect(reader, Backups(), keys_, {.at = clock_.Steady()});
    inspector.Inspect(reader, Backups(), keys_, {.at = SteadyTime::max()});
    inspector.SaveScrub();
    return first.unchecked;
  };
  EXPECT_EQ(count_unread_at_start(), segments_.size());
  EXPECT_EQ(count_unread_at_start(), 0U);
  Damage(LocalPath(1));
  EXPECT_EQ(count_unread_at_start(), 1U);
  keys_ = {};
  EXPECT_EQ(count_unread_at_start(), segments_.size());
}

TEST_F(ArchiveCopiesTest, DeletedSegmentsStayAtTheDestinationUntilANewerBackupIsCopied) {
  offsite::DestinationStore copies(files_, catalogue_, destination_.name);
  const auto prune_with_copy_of = [&](backup::Manifest base) {
    base.stored =
        backup::StoredForm{base.file, "none", "none", base.size_bytes, base.sha256, "hash"};
    ASSERT_TRUE(copies.Record(base).ok());
    ASSERT_TRUE(backup::WriteManifest(files_, destination_.remote, base).ok());
    const ArchiveDestination destination(store_, catalogue_, destination_, keys_);
    ASSERT_TRUE(WriteAtomically(files_, Files::Path(destination_.remote) / base.file,
                                *files_.ReadAll(catalogue_ / base.file, 1 << 24))
                    .ok());
    ASSERT_EQ(destination.Check(destination.LoadState(), {.prunes = true}, InAMinute())
                  .status()
                  .message(),
              "");
  };
  ASSERT_TRUE(NoteDeleted(store_, segments_).ok());
  const ArchiveDestination without_records(store_, catalogue_, destination_, keys_);
  ASSERT_TRUE(
      without_records.Check(without_records.LoadState(), {.prunes = true}, InAMinute()).ok());
  prune_with_copy_of(base_);
  EXPECT_TRUE(std::filesystem::exists(RemotePath(segments_.size() - 1)));
  clock_.Advance(Seconds(60));
  prune_with_copy_of(AddBackup(history_, clock_.Now()));
  EXPECT_FALSE(std::filesystem::exists(RemotePath(segments_.size() - 1)));
}

TEST_F(ArchiveCopiesTest, ARecordFromBeforeTheFirstPulseIsNotCopied) {
  MoveTo("other");
  SegmentCopier copier({{.clock = real_clock_, .log = log_},
                        "prod",
                        catalogue_,
                        status_,
                        [&] { return keys_; },
                        [] {}},
                       store_, destination_);
  Chain later = store_.List()->chains[0];
  later.ended.clear();
  Chain first = later;
  first.periods.clear();
  first.covered = {};
  first.covered_revision = 0;
  later.covered_revision += 1;  // this revision is still in the open segment
  for (const Chain& each : {first, later}) {
    ASSERT_TRUE(store_.Save(each).ok());
    status_.SetRecorded({.chain = each.id, .covered = each.covered});
    ASSERT_TRUE(copier.Look({}).ok());
  }
  EXPECT_TRUE(std::filesystem::exists(RemotePath(0)));
  EXPECT_TRUE(OpenRemote(false)->listing().chains.empty());
}

TEST_F(ArchiveCopiesTest, EachSideIsRepairedFromTheOther) {
  Damage(RemotePath(0));
  std::filesystem::remove(RemotePath(1));
  Damage(LocalPath(2));
  EXPECT_FALSE(RestoreFromRemote().ok());
  const CheckReport report = Check();
  EXPECT_EQ(report.repairs.size(), 3U);
  EXPECT_TRUE(report.faults.empty());
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
  EXPECT_EQ(Find({})->revision, history_.last());
}

TEST_F(ArchiveCopiesTest, TheRecordOfAChainIsRepairedOnEitherSide) {
  const std::string name = backup::ManifestName(segments_[0].chain);
  for (const auto& entry : std::filesystem::directory_iterator(RemotePath(0).parent_path())) {
    if (entry.path().extension() == ".json") Damage(entry.path());
  }
  EXPECT_EQ(Check().repairs.size(), 1U);
  std::filesystem::remove(store_.directory() / name);
  EXPECT_EQ(Check().repairs.size(), 1U);
  EXPECT_TRUE(Check().repairs.empty());
  EXPECT_EQ(Find({.time = clock_.Now()})->revision, history_.last());
}

TEST_F(ArchiveCopiesTest, ASegmentThatBothSidesLackIsAHole) {
  Damage(LocalPath(1));
  std::filesystem::remove(RemotePath(1));
  EXPECT_EQ(Check().holes.at(0).first, segments_[1].first);
  EXPECT_EQ(*RestoreFromRemote(segments_[0].last, {}), segments_[0].last);
}

TEST_F(ArchiveCopiesTest, AMergedSegmentReplacesItsPartsAlsoForAReaderThatHasListedThem) {
  const SegmentFile merged = MergeLocally();
  EXPECT_TRUE(Check().repairs.empty()) << "the parts are as good";
  const std::unique_ptr<RemoteArchive> early = OpenRemote(false);
  ASSERT_EQ(ReplaceParts().message(), "");
  EXPECT_EQ(OpenRemote(false)->listing().segments.size(), 2U);
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
  EXPECT_EQ(early->Read(segments_[1])->last(), merged.last);
  EXPECT_TRUE(Check().repairs.empty());
}

TEST_F(ArchiveCopiesTest, RemotePartsRepairADamagedMergedSegment) {
  Damage(store_.directory() / MergeLocally().name);
  ASSERT_TRUE(ReplaceParts().ok());
  EXPECT_EQ(OpenRemote(false)->listing().segments.size(), segments_.size());
  EXPECT_TRUE(Check().faults.empty());
  EXPECT_EQ(Find({})->revision, history_.last());
  EXPECT_TRUE(store_.Read(MergeLocally()).ok());
}

TEST_F(ArchiveCopiesTest, AMergedSegmentRepairsItsRemoteParts) {
  const SegmentFile merged = MergeLocally();
  Damage(RemotePath(0));
  EXPECT_TRUE(Check().faults.empty());
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
  // A part that both sides lack is a hole, although a local file has its name.
  std::filesystem::remove(RemotePath(0).parent_path() / merged.name);
  Damage(store_.directory() / merged.name);
  EXPECT_EQ(Check().holes.at(0).last, segments_[0].last);
}

TEST_F(ArchiveCopiesTest, ADestinationThatIsPutOnlyHasAFolderForEachLaterDay) {
  MoveTo("append");
  destination_.put_only = true;
  testing::FakeClock days;
  days.Advance(real_clock_.Steady() - days.Steady());
  for (const SegmentFile& each : segments_) {
    std::filesystem::rename(store_.directory() / each.name, dir_ / each.name);
  }
  for (const SegmentFile& each : segments_) {
    std::filesystem::rename(dir_ / each.name, store_.directory() / each.name);
    SegmentCopier copier(
        {{.clock = days, .log = log_}, "prod", catalogue_, status_, [&] { return keys_; }, [] {}},
        store_, destination_);
    ASSERT_EQ(copier.Look({}).message(), "");
    days.Advance(std::chrono::hours(25));
  }
  EXPECT_FALSE(std::filesystem::exists(RemotePath(1)));
  EXPECT_EQ(*RestoreFromRemote(), history_.last());
  const std::unique_ptr<RemoteArchive> remote = OpenRemote(true);
  const SegmentFile folder = remote->listing().segments[1];
  ASSERT_TRUE(folder.is_folder);
  EXPECT_EQ(folder.last, segments_[1].last);
  EXPECT_EQ(remote->Read(folder).status().code(), Code::kAborted);
  EXPECT_TRUE(*remote->ListWanted());
  EXPECT_EQ(remote->listing().segments[1].name, segments_[1].name);
  EXPECT_FALSE(*remote->ListWanted());
}

TEST_F(ArchiveCopiesTest, AFolderThatBeginsWithAMergedSegmentFollowsTheEarlierFolders) {
  SegmentFile segment = segments_[0];
  segment.first = 78;
  const UploadFolder first = UploadFolder().For(segment, 77, clock_.Now());
  segment.first = 45;
  const UploadFolder second = first.For(segment, 120, clock_.Now() + std::chrono::hours(25));
  const std::vector<SegmentFile> folders = ParseFolders({first.name, second.name});
  ASSERT_EQ(folders.size(), 2U);
  EXPECT_EQ(folders[0].last, 120);
  EXPECT_EQ(folders[1].name, second.name);
}

TEST_F(ArchiveCopiesTest, AQuarantineReachesTheDestination) {
  Chain chain = *store_.Load(segments_[0].chain);
  chain.quarantined = "a backup has other data";
  ASSERT_TRUE(store_.Save(chain).ok());
  Copy();
  EXPECT_TRUE(Mentions(RestoreFromRemote().status().message(), "a backup has other data"));
}

TEST_F(ArchiveCopiesTest, AWrongSignatureIsRefusedWithEveryFlag) {
  const auto sign_with = [&](const DigestKeys& keys) {
    return WriteAtomically(files_, RemotePath(1),
                           *Compress(store_.Read(segments_[1])->Finish(keys)));
  };
  ASSERT_TRUE(sign_with({}).ok());
  EXPECT_EQ(RestoreFromRemote().status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(RestoreFromRemote(history_.last(), offsite::Unproven::kAccept).ok());
  ASSERT_TRUE(sign_with(*DigestKeys::Read(dir_.Write("other", "another key that is long\n"))).ok());
  EXPECT_EQ(RestoreFromRemote(history_.last(), offsite::Unproven::kAccept).status().code(),
            Code::kUnauthenticated);
}

}  // namespace
}  // namespace warden::archive
