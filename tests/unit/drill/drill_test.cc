// A drill from its beginning to its end: what is compared, what becomes of a backup that fails, and
// that nothing is left behind.
#include "exporter/drill/drill.h"

#include <algorithm>
#include <functional>

#include "exporter/base/text.h"
#include "exporter/drill/choice.h"
#include "tests/unit/drill/drilled.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

namespace warden::drill {
namespace {

using Steps = std::vector<std::string>;

TEST_F(DrillTest, ComparesAllThatThereIsToCompare) {
  const backup::Manifest backup = StoreBackup(1);
  const DrillReceipt receipt = Run();
  EXPECT_TRUE(receipt.succeeded) << receipt.error;
  EXPECT_EQ(steps_, (Steps{"choose", "space", "verify", "write", "verify-directory", "start",
                           "hash", "keys", "samples", "stop", "remove"}));
  EXPECT_EQ(events_, (std::vector<std::string>{"started 3.6.4 as drill", "stopped"}));
  EXPECT_EQ(receipt.cluster, "prod");
  EXPECT_EQ(receipt.backup_id, backup.id);
  EXPECT_EQ(receipt.Source(), "catalogue");
  EXPECT_EQ(receipt.choice, DrillChoice::kNewest);
  EXPECT_EQ(receipt.etcd_version, "3.6.4");
  EXPECT_EQ(receipt.revision, testing::kDatabaseRevision);
  EXPECT_EQ(receipt.hash, testing::HashOfEtcdDatabase());
  EXPECT_EQ(receipt.hash_compared, true);
  EXPECT_EQ(receipt.hash_not_compared_reason, "");
  EXPECT_EQ(receipt.keys, 2U);
  EXPECT_EQ(receipt.leases, 1U);
  EXPECT_EQ(receipt.samples, 2U);
  EXPECT_TRUE(receipt.restore_duration);
  testing::ExpectGoldenText("drill_notes", Join(receipt.notes, "\n") + "\n");
  EXPECT_EQ(QuarantineOf(backup), "");
  EXPECT_EQ(LeftInScratch(), 0U);
  ASSERT_EQ(Receipts().size(), 1U);
  EXPECT_EQ(ToJson(Receipts()[0]), ToJson(receipt));
  EXPECT_FALSE(std::filesystem::exists(DrillStore(files_, backup_.directory).LogPath(receipt.id)));
}

TEST_F(DrillTest, OnlyTheDefaultTimeoutGrowsWithTheBackup) {
  StoreBackup(1, 32UL << 20);
  const SteadyTime began = clock_.Steady();
  EXPECT_TRUE(Run().succeeded);
  EXPECT_GE(etcd_deadline_, began + drill_.timeout + Seconds(60));
  drill_.timeout = Seconds(600);
  EXPECT_TRUE(Run().succeeded);
  EXPECT_LE(etcd_deadline_, clock_.Steady() + drill_.timeout);
}

TEST_F(DrillTest, SaysWhatEtcdAnswersOtherwise) {
  struct Case {
    std::string step, first_figure, second_figure;
    std::function<void(Lies&)> lie;
  };
  const Case cases[] = {
      {"hash", " 4242", " 1",
       [](Lies& lies) { lies.hash = [](etcd::KvHash& hash) { hash.hash = 1; }; }},
      {"keys", " 3", " 2", [](Lies& lies) { lies.keys = [](std::uint64_t& keys) { ++keys; }; }},
      {"keys", " 0", " 1",
       [](Lies& lies) { lies.leases = [](std::uint64_t& leases) { leases = 0; }; }},
      {"samples", " 6", "",
       [](Lies& lies) { lies.samples = [](auto& found) { found[0]->value = "five"; }; }},
      {"samples", " 4242", "",
       [](Lies& lies) { lies.samples = [](auto& found) { found[1].reset(); }; }},
  };
  int n = 0;
  for (const Case& each : cases) {
    SCOPED_TRACE(each.step + each.first_figure);
    const backup::Manifest backup = StoreBackup(++n);
    lies_ = {};
    each.lie(lies_);
    const DrillReceipt receipt = Run();
    EXPECT_FALSE(receipt.succeeded);
    // The file was proven before: what differs is etcd's doing.
    EXPECT_FALSE(receipt.damaged);
    EXPECT_EQ(receipt.failed_step, each.step);
    EXPECT_TRUE(testing::HasParts(receipt.error, {each.first_figure, each.second_figure}));
    EXPECT_EQ(QuarantineOf(backup), "");
    EXPECT_EQ(events_.back(), "stopped");
    EXPECT_EQ(LeftInScratch(), 0U);
    const auto log =
        files_.ReadAll(DrillStore(files_, backup_.directory).LogPath(receipt.id), 1 << 20);
    ASSERT_TRUE(log.ok()) << log.status().message();
    EXPECT_NE(log->find(receipt.error), std::string::npos);
    EXPECT_NE(log->find("the log of etcd"), std::string::npos);
  }
}

TEST_F(DrillTest, SaysThatItCouldNotCompareTheHash) {
  StoreBackup(1);
  lies_.hash = [](etcd::KvHash& hash) { hash.compact_revision = 9999; };
  const DrillReceipt receipt = Run();
  EXPECT_TRUE(receipt.succeeded) << receipt.error;
  EXPECT_EQ(receipt.hash_compared, false);
  EXPECT_TRUE(testing::HasParts(receipt.hash_not_compared_reason, {"9999", " 0"}));
  const auto step = std::ranges::find(receipt.steps, "hash", &Finding::subject);
  ASSERT_NE(step, receipt.steps.end());
  EXPECT_TRUE(testing::HasParts(step->found, {receipt.hash_not_compared_reason}));
}

TEST_F(DrillTest, DoesNotFailWhereACompactedRevisionIsNotHashed) {
  StoreBackup(1);
  lies_.hash_refused = {Code::kOutOfRange, "required revision has been compacted"};
  const DrillReceipt receipt = Run();
  EXPECT_TRUE(receipt.succeeded) << receipt.error;
  EXPECT_EQ(receipt.hash_compared, false);
  EXPECT_EQ(receipt.hash_not_compared_reason, "required revision has been compacted");
}

TEST_F(DrillTest, FailsIfEtcdDoesNotAnswerForItsHash) {
  StoreBackup(1);
  lies_.hash_refused = {Code::kUnavailable, "gone"};
  const DrillReceipt receipt = Run();
  EXPECT_FALSE(receipt.succeeded);
  EXPECT_EQ(receipt.failed_step, "hash");
}

TEST_F(DrillTest, NeedsRoomForAllThatItsEtcdMayTake) {
  const backup::Manifest backup = StoreBackup(1);
  const DrillReceipt receipt = Run();
  ASSERT_GT(receipt.steps.size(), 1U);
  EXPECT_EQ(receipt.steps[1].subject, "space");
  EXPECT_TRUE(
      testing::HasParts(receipt.steps[1].found, {FormatBytes(EtcdDiskBytes(backup.size_bytes))}));
}

TEST_F(DrillTest, SeesADamagedFile) {
  struct Case {
    std::string error;
    std::function<void(std::string& content)> damage;
  };
  const Case cases[] = {
      // Behind the trees, where only the digest tells.
      {"level 0", [](std::string& content) { content[content.size() - 40] ^= 1; }},
      {"level 0",
       [](std::string& content) {
         content.replace(0, content.size() - 32, content.size() - 32, '\0');
       }},
      // Whole, but another one.
      {"SHA-256",
       [](std::string& content) {
         const std::string database = testing::MakeEtcdDatabase(kDatabaseBytes, 99);
         content = database + testing::Sha256(database);
       }},
  };
  int n = 0;
  for (const Case& each : cases) {
    SCOPED_TRACE(each.error);
    const backup::Manifest backup = StoreBackup(++n);
    std::string content = *files_.ReadAll(backup_.directory / backup.file, 1 << 20);
    each.damage(content);
    dir_.Write("backups/" + backup.file, content);
    const DrillReceipt receipt = Run();
    EXPECT_EQ(receipt.failed_step, "verify");
    EXPECT_NE(receipt.error.find(each.error), std::string::npos) << receipt.error;
    EXPECT_TRUE(backup::ReadManifest(files_, backup_.directory, backup.id)->failed_drill());
    EXPECT_TRUE(events_.empty()) << "nobody needs to start etcd on that";
    EXPECT_EQ(LeftInScratch(), 0U);
  }
}

TEST_F(DrillTest, BlamesNoBackupForWhatIsNotItsFault) {
  struct Case {
    std::string step, error;
    std::function<void(DrillTest&, Lies&, config::DrillConfig&)> trouble;
    std::string remedy = {};
  };
  const backup::Manifest backup = StoreBackup(1);
  std::filesystem::create_directories(dir_ / "etcd/member/snap");
  const Case cases[] = {
      {"verify", "Input/output error",
       [&](DrillTest&, Lies&, config::DrillConfig&) { files_.FailReadsFrom(8192); }},
      {"start", "etcd exited with 1",
       [](DrillTest&, Lies& lies, config::DrillConfig&) {
         lies.ready = [] { return Status(Code::kUnavailable, "etcd exited with 1"); };
       }},
      {"space", (dir_ / "etcd/member").string(),
       [&](DrillTest&, Lies&, config::DrillConfig& drill) {
         drill.scratch = dir_ / "etcd/member";
       }},
      {"probe", " 3",
       [&](DrillTest&, Lies&, config::DrillConfig& drill) {
         drill.probe = {Script("probe", "echo all is lost >&2; exit 3")};
       },
       "drills/"},
      {"probe", "PATH",
       [](DrillTest&, Lies&, config::DrillConfig& drill) { drill.probe = {"no-such-program"}; }},
      {"probe", "/slow",
       [&](DrillTest&, Lies&, config::DrillConfig& drill) {
         drill.timeout = Seconds(8);  // the limit also covers the steps before the probe
         drill.probe = {Script("slow", "exec sleep 60")};
       }},
  };
  const config::DrillConfig before = drill_;
  for (const Case& each : cases) {
    SCOPED_TRACE(each.error);
    lies_ = {};
    drill_ = before;
    files_.FailReadsFrom(testing::FaultyFiles::kNowhere);
    each.trouble(*this, lies_, drill_);
    const DrillReceipt receipt = Run();
    EXPECT_FALSE(receipt.succeeded);
    EXPECT_FALSE(receipt.damaged);
    EXPECT_EQ(receipt.failed_step, each.step);
    EXPECT_TRUE(testing::HasParts(receipt.error, {each.error, each.remedy}));
    EXPECT_EQ(QuarantineOf(backup), "");
    EXPECT_EQ(LeftInScratch(), 0U);
  }
}

TEST_F(DrillTest, WithoutAnEtcdProvesTheFilesAndDoesNotSucceed) {
  const backup::Manifest backup = StoreBackup(1);
  drill_.etcd.clear();
  AddProgram("too-old", "3.5.30");
  drill_.etcd.push_back(dir_ / "nowhere");
  const DrillReceipt receipt = Run();
  EXPECT_FALSE(receipt.succeeded);
  EXPECT_TRUE(receipt.offline);
  EXPECT_EQ(receipt.failed_step, "start");
  EXPECT_TRUE(testing::HasParts(receipt.error, {"3.6", "too-old", "3.5.30"}));
  EXPECT_EQ(steps_, (Steps{"choose", "space", "verify", "write", "verify-directory", "start"}));
  EXPECT_TRUE(receipt.steps[4].ok());
  EXPECT_FALSE(receipt.restore_duration);
  EXPECT_FALSE(receipt.hash_compared) << "it did not come to that";
  EXPECT_EQ(QuarantineOf(backup), "");
  EXPECT_EQ(LeftInScratch(), 0U);
}

TEST_F(DrillTest, TellsTheProbeWhereEtcdIs) {
  const backup::Manifest backup = StoreBackup(1);
  const std::string said = (dir_ / "said").string();
  drill_.probe = {Script("probe",
                         "echo $1 $ETCDCTL_ENDPOINTS $WARDEN_DRILL_ENDPOINT "
                         "$WARDEN_DRILL_BACKUP $WARDEN_DRILL_REVISION > " +
                             said),
                  "with an argument"};
  const DrillReceipt receipt = Run();
  EXPECT_TRUE(receipt.succeeded) << receipt.error;
  EXPECT_NE(std::ranges::find(steps_, "probe"), steps_.end());
  const std::string endpoint =
      "unix://" + (backup_.directory / "scratch" / ("drill-" + receipt.id) / "client:1").string();
  EXPECT_EQ(*files_.ReadAll(said, 4096),
            "with an argument " + endpoint + " " + endpoint + " " + backup.id + " 4242\n");
}

TEST_F(DrillTest, IsNoDrillIfItIsStoppedOrAnotherOneRuns) {
  const backup::Manifest backup = StoreBackup(1);
  std::stop_source source;
  lies_.ready = [&] {
    source.request_stop();
    return Status(Code::kCancelled, "cancelled");
  };
  EXPECT_EQ(TryToRun(Request("latest"), source.get_token()).status().code(), Code::kCancelled);
  EXPECT_EQ(events_.back(), "stopped");
  EXPECT_EQ(LeftInScratch(), 0U);
  const auto lock = DrillStore(files_, backup_.directory).Lock();
  ASSERT_TRUE(lock.ok());
  EXPECT_EQ(TryToRun(Request("latest")).status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(steps_.empty());
  EXPECT_TRUE(Receipts().empty());
  EXPECT_EQ(QuarantineOf(backup), "");
}

TEST_F(DrillTest, WaitsForAnotherDrillUntilItEndsOrIsInterruptedOrTimesOut) {
  StoreBackup(1);
  std::unique_ptr<FileLock> other = *DrillStore(files_, backup_.directory).Lock();

  std::stop_source source;
  on_wait_ = [&](const Status&, Seconds) { source.request_stop(); };
  EXPECT_EQ(TryToRun(Request("latest"), source.get_token()).status().code(), Code::kCancelled);

  int notices = 0;
  on_wait_ = [&](const Status&, Seconds) { ++notices; };
  DrillRequest impatient = Request("latest");
  impatient.drill.timeout = Seconds(1);
  EXPECT_EQ(TryToRun(impatient).status().code(), Code::kFailedPrecondition);
  EXPECT_EQ(notices, 1);
  EXPECT_TRUE(Receipts().empty());

  on_wait_ = [&](const Status&, Seconds) { other.reset(); };
  EXPECT_TRUE(Run().succeeded);
}

TEST_F(DrillTest, IsNoDrillIfRetentionDeletesItsBackupMeanwhile) {
  const std::string left = StoreBackup(1).id;
  const backup::Manifest backup = StoreBackup(2);
  files_.FailWhere([&](testing::FileOperation operation, const Files::Path& path) {
    if (operation != testing::FileOperation::kRead || path.filename() != backup.file) return false;
    std::filesystem::remove(path);
    std::filesystem::remove(backup_.directory / (backup.id + ".json"));
    return false;
  });
  const Status deleted = TryToRun(Request("")).status();
  EXPECT_EQ(deleted.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(deleted.message(), {backup.id}));
  EXPECT_TRUE(Receipts().empty());
  EXPECT_EQ(LeftInScratch(), 0U);
  EXPECT_EQ(Run("").backup_id, left);
}

TEST_F(DrillTest, SaysWhatItWasNotGiven) {
  const Status none = ChooseNamed({}, "latest", backup::kNow).status();
  EXPECT_EQ(Run().error, none.message());
  EXPECT_EQ(Run("").error, none.message());
  StoreBackup(1);
  const std::string other = backup::IdOfBackup(2);
  EXPECT_TRUE(testing::HasParts(Run(other).error, {other}));
  DrillRequest request = Request("latest");
  request.destination = "s3";
  EXPECT_TRUE(testing::HasParts(TryToRun(request)->error, {"s3"}));
  ASSERT_EQ(Receipts().size(), 4U);
  for (const DrillReceipt& receipt : Receipts()) EXPECT_EQ(receipt.failed_step, "choose");
}

TEST_F(DrillTest, NotesANewerBackupThatIsDamaged) {
  const std::string good = StoreBackup(1).id;
  const backup::Manifest damaged = StoreBackup(2);
  std::filesystem::resize_file(backup_.directory / damaged.file, 100);
  for (const char* choice : {"latest", ""}) {
    const DrillReceipt receipt = Run(choice);
    EXPECT_EQ(receipt.backup_id, good);
    ASSERT_FALSE(receipt.notes.empty());
    EXPECT_TRUE(testing::HasParts(receipt.notes[0], {damaged.id}));
  }
}

TEST_F(DrillTest, GoesRoundByItself) {
  std::vector<std::string> ids;
  for (int n = 1; n <= 3; ++n) ids.push_back(StoreBackup(n).id);
  std::vector<std::string> drilled;
  for (int i = 0; i < 8; ++i) drilled.push_back(Run("").backup_id);
  EXPECT_EQ(drilled, (std::vector<std::string>{ids[2], ids[2], ids[2], ids[0], ids[2], ids[2],
                                               ids[2], ids[1]}));
}

TEST_F(DrillTest, AReceiptThatCannotBeReadEndsNoRota) {
  const std::string id = StoreBackup(1).id;
  Run("");
  files_.FailWhere([](testing::FileOperation operation, const Files::Path& path) {
    return operation == testing::FileOperation::kRead && path.parent_path().filename() == "drills";
  });
  const DrillReceipt receipt = Run("");
  EXPECT_TRUE(receipt.succeeded) << receipt.error;
  EXPECT_EQ(receipt.backup_id, id);
  EXPECT_TRUE(testing::HasParts(receipt.notes.front(), {"/drills/"}));
}

TEST_F(DrillTest, SaysThatItTookTooLong) {
  StoreBackup(1);
  drill_.objective = Seconds(0);
  const DrillReceipt receipt = Run();
  EXPECT_TRUE(receipt.succeeded) << "that is for an alert to tell";
  EXPECT_TRUE(testing::HasParts(receipt.notes.back(), {" 0s"}));
}

}  // namespace
}  // namespace warden::drill
