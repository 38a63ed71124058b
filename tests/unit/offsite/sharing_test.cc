// Several hosts with real backup directories share a bucket in memory.
#include "exporter/offsite/sharing.h"

#include <random>

#include "exporter/backup/loss_record.h"
#include "exporter/base/text.h"
#include "exporter/offsite/copy_deletion.h"
#include "exporter/offsite/offload.h"
#include "exporter/offsite/rclone_override.h"
#include "tests/long/simulation/bucket.h"
#include "tests/unit/offsite/copies.h"
#include "tests/unit/support/process.h"

namespace warden::offsite {
namespace {

class SharingTest : public CopiesTest {
 protected:
  SharingTest() {
    destination_.remote = simulation::kRemote;
    destination_.verify_interval = std::chrono::years(200);
    source_.manifest_key_file = dir_.Write("key", "a key that is long enough\n");
    source_.has_lock = true;
    KeepLast(2);
    destination_.retention->is_cluster_wide = true;
    bucket_.on_delete = [](const std::string& /*name*/) {};
    RcloneOverrideForTests() = [this](const Ids& arguments, const Sink& output,
                                      std::string_view input) -> Result<Ended> {
      WARDEN_RETURN_IF_ERROR(before_call_(arguments));
      WARDEN_RETURN_IF_ERROR(bucket_.Run(posix_, arguments, output, input));
      return Ended();
    };
  }
  void TearDown() override { RcloneOverrideForTests() = nullptr; }

  void SwitchToHost(const std::string& host) { source_.directory = dir_ / host; }
  void Sync(const std::string& host) {
    SwitchToHost(host);
    EXPECT_EQ(Copy().message(), "") << host;
  }
  backup::Manifest Take(const std::string& host) {
    SwitchToHost(host);
    clock_.Advance(std::chrono::hours(1));
    backup::Manifest manifest = Store(1);
    const backup::Manifest stored = manifest;
    manifest.id = backup::MakeId(clock_.Now(), 1);
    manifest.file = backup::SnapshotName(manifest.id);
    manifest.started = manifest.created = clock_.Now();
    manifest.revision = ++revision_;
    std::filesystem::rename(source_.directory / stored.file, source_.directory / manifest.file);
    RemoveLocal(stored);
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, manifest).ok());
    return manifest;
  }
  // Returns the ID of a new backup that only the bucket still has.
  std::string Upload(const std::string& host) {
    const backup::Manifest manifest = Take(host);
    Sync(host);
    RemoveLocal(manifest);
    return manifest.id;
  }
  void UploadMany(const std::string& host) {
    for (int i = 0; i < 3; ++i) Upload(host);
  }
  void PassDays(int days, const Ids& hosts) {
    for (int day = 0; day < days; ++day) {
      clock_.Advance(std::chrono::hours(24));
      for (const std::string& host : hosts) Sync(host);
    }
  }
  Status Offload(const std::string& id) {
    return MakeOffloader(source_, {destination_}, MakeContext())->Offload(id, {});
  }
  void MakeBase(const std::string& id) {
    EXPECT_TRUE(backup::Pin(posix_, source_.directory, id,
                            {.kind = backup::PinKind::kArchiveBase,
                             .until = clock_.Now() + std::chrono::days(3)})
                    .ok());
  }
  Ids ListObjects(const std::string& prefix) const {
    Ids names;
    for (const auto& [name, object] : bucket_.objects()) {
      if (name.starts_with(prefix)) names.push_back(name);
    }
    return names;
  }
  void Erase(const std::string& prefix) {
    for (const std::string& name : ListObjects(prefix)) {
      EXPECT_TRUE(
          bucket_.Run(posix_, {"deletefile", destination_.remote + "/" + name}, {}, "").ok());
    }
  }
  std::string RecordOf(const std::string& host) {
    return "meta/hosts/" + HostTable::Load(posix_, dir_ / host, "far")->own.FileName();
  }
  bool Has(const std::string& id) const { return bucket_.HasIntactCopy(id); }
  // Runs a round, and returns the lost copies, including those that other hosts report.
  Ids LostOn(const std::string& host) {
    Sync(host);
    Ledger ledger = TheStore().ReadLedger();
    ledger.lost.merge(ledger.lost_by_others);
    Ids ids;
    for (const auto& [id, fault] : ledger.lost) ids.push_back(id);
    return ids;
  }

  simulation::Bucket bucket_;
  std::function<Status(const Ids&)> before_call_ = [](const Ids&) { return Status(); };
  std::int64_t revision_ = 100;
};

TEST_F(SharingTest, CountsAllHostsCopiesOnlyAfterEachHasOptedIn) {
  destination_.retention->is_cluster_wide = false;
  const Ids ids = {Upload("a"), Upload("a"), Upload("b"), Upload("b")};
  Sync("a");
  destination_.retention->is_cluster_wide = true;
  Sync("a");
  EXPECT_TRUE(Has(ids[0]));
  Sync("b");
  EXPECT_TRUE(Has(ids[0])) << "only its own host deletes it";
  Sync("a");
  EXPECT_EQ(Known(), (Ids{ids[3], ids[2], ids[1]}));
}

TEST_F(SharingTest, CopiesForAnotherKeyDisplaceNothing) {
  const auto make_key = [&](const std::string& name) {
    EXPECT_EQ(testing::Run({"age-keygen", "-o", dir_ / name}).exit_code, 0);
    return Ids{std::string(Trim(testing::Run({"age-keygen", "-y", dir_ / name}).output))};
  };
  const Ids own_key = destination_.age_recipients = make_key("a.key");
  const Ids own = {Upload("a"), Upload("a")};
  destination_.age_recipients = make_key("b.key");
  UploadMany("b");
  destination_.age_recipients = own_key;
  Sync("a");
  for (const std::string& id : own) {
    ASSERT_TRUE(Has(id)) << "no other copy opens with this host's key";
    const auto copy = dir_.Write("copy", bucket_.objects().at(id + ".db.zst.age").content);
    EXPECT_EQ(testing::Run({"age", "-d", "-i", dir_ / "a.key", copy}).exit_code, 0);
  }
}

// The size is unchanged, so only the record of the host that read the copies shows the damage.
TEST_F(SharingTest, CopiesThatTheirHostFoundDamagedDisplaceNothing) {
  const Ids intact = {Upload("a"), Upload("a")};
  const Ids damaged = {Upload("b"), Upload("b")};
  for (const std::string& id : damaged) bucket_.FlipByte(id + ".db.zst");
  ASSERT_TRUE(
      DestinationCopier(source_, destination_, MakeContext()).Verify(1U << 30, Patience()).ok());
  ASSERT_EQ(LostOn("b"), damaged);
  Sync("a");
  EXPECT_TRUE(Has(intact[0]) && Has(intact[1]));
}

TEST_F(SharingTest, NoHostReportsAManuallyDeletedCopyAsLost) {
  destination_.retention->rules.front().keep_last = 10;
  const std::string own = Take("a").id;
  Sync("a");
  const std::string foreign = Upload("b");
  Upload("b");
  Sync("a");
  auto round =
      ReadDestination(source_, destination_, {.updates_cache = true}, MakeContext(), Patience());
  EXPECT_EQ(ExamineCopy(*round, own)->other_host, "");
  EXPECT_NE(ExamineCopy(*round, foreign)->other_host, "");
  for (const std::string& id : {own, foreign}) EXPECT_EQ(DeleteCopy(*round, id).message(), "");
  for (const char* host : {"b", "a", "b"}) EXPECT_EQ(LostOn(host), Ids()) << host;
  EXPECT_FALSE(Has(own) || Has(foreign));
}

TEST_F(SharingTest, DistinguishesPrunedFromLostCopiesAfterARebuild) {
  destination_.retention->is_cluster_wide = false;
  const std::string pruned = Upload("a");
  const std::string lost = Upload("a");
  UploadMany("b");
  ASSERT_TRUE(Rebuild().ok());
  Sync("b");
  EXPECT_TRUE(Has(pruned));
  Upload("a");
  EXPECT_FALSE(Has(pruned));
  Upload("b");
  EXPECT_EQ(LostOn("b"), Ids());

  Erase(lost);
  EXPECT_EQ(LostOn("a"), Ids{lost});
  EXPECT_EQ(LostOn("b"), Ids{lost});
}

TEST_F(SharingTest, ARetiredHostsCopiesExpireInTwoStages) {
  source_.may_offload = true;
  const std::string pinned = Take("a").id;
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, pinned, {.by = "manual"}).ok());
  const std::string base = Take("a").id;
  MakeBase(base);
  const std::string plain = Upload("a");
  const std::string offloaded = Take("a").id;
  Sync("a");
  ASSERT_EQ(Offload(offloaded).message(), "");  // its record does not say so yet
  UploadMany("b");
  Upload("c");

  PassDays(6, {"b", "c"});
  EXPECT_TRUE(Has(plain));
  PassDays(2, {"b", "c"});
  EXPECT_FALSE(Has(plain));
  PassDays(21, {"b"});
  EXPECT_TRUE(Has(base) && Has(offloaded));
  Upload("b");
  EXPECT_EQ(LostOn("c"), Ids());
  PassDays(3, {"b", "c"});
  EXPECT_FALSE(Has(base) || Has(offloaded));
  EXPECT_TRUE(Has(pinned));
  EXPECT_EQ(ListObjects("meta/hosts/").size(), 2U);
  EXPECT_EQ(LostOn("b"), Ids());
  EXPECT_EQ(LostOn("a"), Ids());
}

TEST_F(SharingTest, ReportsWhatVanishedWhileItsHostWasSilent) {
  for (const bool is_cluster_wide : {false, true}) {
    SCOPED_TRACE(is_cluster_wide);
    Erase("");
    for (const char* host : {"a", "b"}) std::filesystem::remove_all(dir_ / host);
    destination_.retention->is_cluster_wide = is_cluster_wide;
    Upload("a");  // it prunes this one itself
    const Ids ids = {Upload("a"), Upload("a")};
    Upload("b");
    Erase(ids[0]);
    EXPECT_EQ(LostOn("b"), Ids()) << "a running host may upload it again";
    PassDays(1, {"b"});
    EXPECT_EQ(LostOn("b"), Ids{ids[0]});

    Erase(ids[1] + ".db");
    PassDays(1, {"b"});
    EXPECT_EQ(LostOn("b"), ids);
    ASSERT_TRUE(Rebuild().ok());
    PassDays(7, {"b"});
    EXPECT_EQ(LostOn("b"), Ids());
  }
}

TEST_F(SharingTest, AHostThatReturnsWithTheBackupEndsTheLoss) {
  const std::string id = Take("a").id;
  Sync("a");
  Upload("b");
  Erase(id);
  PassDays(1, {"b"});
  ASSERT_EQ(LostOn("b"), Ids{id});
  Sync("a");
  EXPECT_EQ(LostOn("b"), Ids());
}

TEST_F(SharingTest, NeitherAClockStepNorAFullBucketRetiresAHost) {
  const std::string id = Upload("a");
  UploadMany("b");
  clock_.Advance(std::chrono::days(400));
  Sync("b");
  const std::string own = Known().at(1);
  destination_.retention->rules.front().keep_last = 1;
  before_call_ = [](const Ids& arguments) {
    const bool uploads = arguments[0].starts_with("copy") && arguments[1].starts_with('/');
    return uploads ? Status(Code::kResourceExhausted, "full") : Status();
  };
  for (int day = 0; day < 9; ++day) {
    clock_.Advance(std::chrono::hours(24));
    EXPECT_EQ(Copy().code(), Code::kResourceExhausted);
  }
  EXPECT_FALSE(Has(own)) << "a full bucket is still pruned";
  before_call_ = [](const Ids&) { return Status(); };
  PassDays(2, {"b"});
  EXPECT_TRUE(Has(id));
}

TEST_F(SharingTest, ADeletionWaitsUntilItCanBeRecorded) {
  const Ids own = {Upload("a"), Upload("a")};
  UploadMany("b");
  SwitchToHost("a");
  files_.FailWhere([](testing::FileOperation, const Files::Path& path) {
    return path.native().find("far.hosts.") != std::string::npos;
  });
  EXPECT_FALSE(Copy().ok());
  EXPECT_TRUE(Has(own[0]));
  files_.FailNever();
  EXPECT_EQ(LostOn("a"), Ids());
  EXPECT_FALSE(Has(own[0]));
}

TEST_F(SharingTest, ASingleHostDoesNotMissWhatItPrunedOnAFullDisk) {
  source_.has_lock = false;
  for (const bool is_cluster_wide : {false, true}) {
    SCOPED_TRACE(is_cluster_wide);
    KeepLast(2);
    destination_.retention->is_cluster_wide = is_cluster_wide;
    const Ids ids = {Upload("a"), Upload("a")};
    destination_.retention->rules.front().keep_last = 1;
    files_.FailWhere([](testing::FileOperation operation, const Files::Path& /*path*/) {
      return operation == testing::FileOperation::kAppend;
    });
    for (int round = 0; round < 2; ++round) Copy().IgnoreError("nothing can be saved");
    EXPECT_FALSE(Has(ids[0]));
    files_.FailNever();
    EXPECT_EQ(LostOn("a"), Ids());
    EXPECT_EQ(Known(), Ids{ids[1]});
  }
}

TEST_F(SharingTest, BackupsOfAWipedClusterDisplaceNothing) {
  const Ids before = {Upload("a"), Upload("a")};
  revision_ = 1;
  UploadMany("b");
  Sync("a");
  PassDays(9, {"b"});
  EXPECT_TRUE(Has(before[0]) && Has(before[1]));
}

TEST_F(SharingTest, NoCopyCountsWhileAnotherHostSuspectsDataLoss) {
  const Ids before = {Upload("a"), Upload("a")};
  UploadMany("b");
  Upload("c");
  ASSERT_TRUE(backup::SaveLossRecord(posix_, source_.directory, {.uncertainty = "unknown"}).ok());
  Sync("c");
  Sync("a");
  EXPECT_TRUE(Has(before[0]));
}

TEST_F(SharingTest, ADisplacedBackupIsUploadedAgainOnlyIfItIsPinned) {
  const std::string id = Take("a").id;
  Upload("a");
  UploadMany("b");
  Sync("a");
  Upload("b");
  bucket_.FlipByte(RecordOf("b"));
  Sync("a");
  EXPECT_FALSE(Has(id));
  MakeBase(id);
  Sync("a");
  EXPECT_TRUE(Has(id));
}

TEST_F(SharingTest, AClonedHostsCopiesDoNotCount) {
  Upload("a");
  std::filesystem::copy(dir_ / "a", dir_ / "clone", std::filesystem::copy_options::recursive);
  const Ids own = {Upload("a"), Upload("a")};
  UploadMany("clone");
  Sync("a");
  EXPECT_TRUE(Has(own[0]));
  EXPECT_EQ(ListObjects("meta/hosts/").size(), 2U);
}

TEST_F(SharingTest, EarlierDisksOfAHostAreNotCountedAsPeers) {
  Upload("first disk");
  Upload("second disk");
  const Ledger ledger = TheStore().ReadLedger();
  EXPECT_EQ(ledger.other_hosts.size(), 1U);
  EXPECT_EQ(ledger.running_peers, 0U) << "both records have this host's name";
}

TEST_F(SharingTest, ARenamedDestinationKeepsItsRecordAndItsCopies) {
  const Ids before = {Upload("a"), Upload("a")};
  destination_.name = "renamed";
  const Ids after = {Upload("a"), Upload("a")};
  EXPECT_EQ(ListObjects("meta/hosts/").size(), 1U);
  EXPECT_EQ(DestinationStore(posix_, source_.directory, "renamed").ReadLedger().other_hosts, Ids());
  for (const std::string& id : before) EXPECT_FALSE(Has(id)) << "retention still applies to it";
  for (const std::string& id : after) EXPECT_TRUE(Has(id));
}

TEST_F(SharingTest, AVanishedOrDamagedRecordReleasesNothing) {
  const std::string first = Upload("a");
  UploadMany("b");
  ASSERT_TRUE(Rebuild().ok());
  Erase(RecordOf("a"));
  Sync("b");
  EXPECT_TRUE(Has(first));

  const std::string second = Upload("a");
  bucket_.FlipByte(RecordOf("a"));
  UploadMany("b");
  ASSERT_TRUE(Rebuild().ok());
  Sync("b");
  EXPECT_TRUE(Has(second));
}

TEST_F(SharingTest, ToleratesAHostWithoutARecord) {
  source_.may_offload = true;
  const auto upload_unrecorded = [&] {
    const auto retention = std::exchange(destination_.retention, std::nullopt);
    std::string id = Upload("old");
    destination_.retention = retention;
    return id;
  };
  const std::string pruned = upload_unrecorded();
  const std::string own = Take("a").id;
  Sync("a");
  ASSERT_TRUE(Rebuild().ok());
  Sync("a");
  const std::string last = upload_unrecorded();
  Erase(pruned);
  EXPECT_EQ(LostOn("a"), Ids());
  EXPECT_EQ(Offload(own).code(), Code::kFailedPrecondition) << "the other host may delete the copy";

  PassDays(8, {"a"});
  UploadMany("a");
  EXPECT_TRUE(Has(last));
  clock_.Advance(std::chrono::days(23));
  UploadMany("a");
  EXPECT_FALSE(Has(last));
  EXPECT_EQ(HostTable::Load(posix_, source_.directory, "far")->archive_cutoff,
            clock_.Now() - kHostForgottenAfter);
}

// Before any call to the bucket, another host can take a backup and run a whole round.
TEST_F(SharingTest, InterleavedRoundsKeepWhatAnyHostNeeds) {
  source_.may_offload = true;
  std::mt19937 random(92);
  const Ids hosts = {"a", "b", "c"};
  std::set<std::string> busy;
  Ids needed;
  Ids plain;
  int steps = 45;
  const auto step = [&] {
    const std::string& host = hosts[random() % hosts.size()];
    if (steps <= 0 || !busy.insert(host).second) return;
    --steps;
    const backup::Manifest taken = Take(host);
    const auto fate = random() % 6;
    if (fate == 0) MakeBase(taken.id);
    EXPECT_EQ(LostOn(host), Ids());
    const bool is_needed = fate == 0 || (fate == 1 && Offload(taken.id).ok());
    (is_needed ? needed : plain).push_back(taken.id);
    if (!is_needed) RemoveLocal(taken);
    busy.erase(host);
  };
  before_call_ = [&](const Ids& arguments) {
    const Files::Path interrupted = source_.directory;
    // The upload of a snapshot runs in another thread.
    if (arguments[0] != "copyto" && random() % 10 == 0) step();
    source_.directory = interrupted;
    return Status();
  };
  while (steps > 0) {
    step();
    std::ranges::sort(plain, std::greater());
    for (const std::string& id : needed) ASSERT_TRUE(Has(id)) << id;
    ASSERT_TRUE(plain.size() < 2 || Has(plain[0]));
    ASSERT_GE(std::ssize(ListObjects("2")) / 2, std::min<std::ptrdiff_t>(std::ssize(plain), 2));
  }
  for (const std::string& host : hosts) EXPECT_EQ(LostOn(host), Ids());
  EXPECT_LE(std::ranges::count_if(plain, [&](const std::string& id) { return Has(id); }), 4);
}

}  // namespace
}  // namespace warden::offsite
