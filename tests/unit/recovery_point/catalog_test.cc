// A state is found wherever it is stored. If it is nowhere, the error names the true nearest one.
#include "exporter/recovery_point/backup_index.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <random>
#include <set>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/loss_record.h"
#include "exporter/base/text.h"
#include "exporter/offsite/offload.h"
#include "exporter/recovery_point/verify.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/recovery_point/backup_directory_fixture.h"
#include "tests/unit/support/has_parts.h"

namespace warden::recovery_point {
namespace {

// Days of backups, and two destinations. The archive is configured, but has expired for these days.
class CatalogTest : public BackupDirectoryFixture {
 protected:
  enum Place { kLocal, kBoth, kOffloaded, kFar, kOther, kNowhere, kPlaces };
  struct State {
    backup::Manifest backup;
    Place place = kLocal;
  };

  CatalogTest() {
    KeepLast(100);
    other_ = destination_;
    other_.name = "other";
    other_.remote = (dir_ / "other").string();
    cluster_.backup->destinations = {destination_, other_};
    cluster_.backup->archive.emplace();
  }

  void Distribute(const std::vector<Place>& places) {
    for (const Place place : places) {
      history_.Play(5);
      const auto days = std::chrono::days(20 - states_.size());
      states_.push_back({writer_.AddBackup(history_, clock_.Now() - days), place});
    }
    CopyOnly(destination_, {kBoth, kOffloaded, kFar});
    CopyOnly(other_, {kOther});
    const auto offloader = offsite::MakeOffloader(source_, {destination_}, MakeContext());
    for (const auto& [backup, place] : states_) {
      if (place == kOffloaded) {
        ASSERT_TRUE(offloader->Offload(backup.id, {}).ok());
      }
      if (place >= kFar) RemoveLocal(backup);
    }
  }

  void CopyOnly(const config::DestinationConfig& destination, const std::set<Place>& places) {
    std::filesystem::create_directories(destination.remote);
    offsite::DestinationStore store(posix_, source_.directory, destination.name);
    offsite::Claims claims;
    for (const auto& [backup, place] : states_) {
      if (!places.contains(place)) continue;
      ASSERT_TRUE(CopyBackup(source_, backup, destination, store, MakeContext(), Patience()).ok());
      claims.uploaded.insert(backup.id);
    }
    ASSERT_TRUE(store.SaveClaims(claims).ok());
  }

  Result<RecoveryPoint> OpenState(Request request) {
    request.cluster = &cluster_;
    return Open(request, Recovery());
  }
  // The SHA-256 of the snapshot, or the error.
  std::string Content(const Request& request) {
    const auto point = OpenState(request);
    if (!point.ok()) return point.error().message();
    return testing::Sha256Hex(*posix_.ReadAll(point->file.path(), 1 << 24));
  }
  // The last state up to this index that is stored somewhere.
  const State* StoredUpTo(std::size_t index) const {
    for (std::size_t i = index + 1; i-- > 0;) {
      if (states_[i].place != kNowhere) return &states_[i];
    }
    return nullptr;
  }
  static RecoveryTarget HourAfter(const backup::Manifest& backup) {
    return {.time = FormatTime(backup.created + std::chrono::hours(1))};
  }

  config::DestinationConfig other_;
  archive::ArchiveWriter writer_{posix_, source_.directory};
  testing::History history_{1};
  std::vector<State> states_;
};

class SeededCatalogTest : public CatalogTest, public ::testing::WithParamInterface<int> {};

TEST_P(SeededCatalogTest, FindsEveryStateOrNamesTheNearest) {
  std::mt19937 random(static_cast<std::uint32_t>(GetParam()));
  std::vector<Place> places = {kLocal, kBoth, kOffloaded, kFar, kOther, kNowhere};
  std::ranges::shuffle(places, random);
  Distribute(places);
  // The archive knows only a later hour, and continues no backup.
  history_.Play(5);
  const std::int64_t gap = history_.last();
  history_.Play(5);
  writer_.Record(history_, gap, 1);
  const bool has_index = GetParam() % 2 == 0;
  if (!has_index) std::filesystem::remove_all(source_.directory / backup::kCopiesName);

  if (has_index) {
    const backup::Manifest& newest = StoredUpTo(states_.size() - 1)->backup;
    EXPECT_EQ(Content({.source = "latest"}), newest.sha256);
  }
  for (std::size_t i = 0; i < states_.size(); ++i) {
    const auto& [backup, place] = states_[i];
    SCOPED_TRACE("state " + std::to_string(i) + " in place " + std::to_string(place));
    // Readers and previews differ in how they open a state, but not in which one.
    const bool is_preview = random() % 2 == 0;
    Request request{.source = backup.id, .is_for_restore = is_preview, .is_preview = is_preview};
    if (place == kNowhere) {
      EXPECT_EQ(OpenState(request).status().code(), Code::kNotFound);
    } else {
      EXPECT_EQ(Content(request), backup.sha256);
      if (has_index) {
        EXPECT_TRUE(VerifyBackups(cluster_, {backup.id}, Recovery())->ok);
      }
      request.source = "latest";
      request.target = {.revision = backup.revision};
      EXPECT_EQ(Content(request), backup.sha256);
    }
    request.source = "latest";
    request.target = HourAfter(backup);
    const State* nearest = StoredUpTo(i);
    const std::string error = Content(request);
    const std::string earlier = "the nearest earlier state is revision ";
    EXPECT_TRUE(nearest == nullptr
                    ? !Contains(error, earlier)
                    : Contains(error, earlier + std::to_string(*nearest->backup.revision) + " "))
        << error;
  }
  for (const auto& [backup, place] : states_) {
    EXPECT_EQ(std::filesystem::exists(PathOf(backup)), place <= kBoth) << "reading keeps nothing";
    if (place == kNowhere) continue;
    EXPECT_EQ(Content({.source = backup.id, .is_for_restore = true}), backup.sha256);
    EXPECT_TRUE(std::filesystem::exists(PathOf(backup)));
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, SeededCatalogTest, ::testing::Values(1, 2, 4));

TEST_F(CatalogTest, AMissingDestinationIsReportedAndLeavesTheLocalStates) {
  Distribute({kFar, kLocal, kFar});
  std::filesystem::rename(dir_ / "far", dir_ / "unmounted");
  const auto latest = OpenState({.source = "latest", .is_for_restore = true});
  ASSERT_TRUE(latest.ok()) << latest.status().message();
  EXPECT_EQ(latest->location.manifest->id, states_[1].backup.id);
  EXPECT_TRUE(archive::HasRisk(latest->location.remarks, "backup"));
  EXPECT_TRUE(
      testing::HasParts(Content({.source = "latest", .target = HourAfter(states_[0].backup)}),
                        {states_[0].backup.id, "far"}));
}

TEST_F(CatalogTest, AReaderOfADamagedBackupIsToldAboutItsCopy) {
  Distribute({kBoth});
  const backup::Manifest& backup = states_[0].backup;
  std::string bytes = *posix_.ReadAll(PathOf(backup), 1 << 24);
  bytes[bytes.find(history_.records().back().Value()) + history_.records().back().Value().size() -
        1] ^= 1;
  ASSERT_TRUE(WriteAtomically(posix_, PathOf(backup), bytes).ok());
  auto point = OpenState({.source = backup.id, .opens_keys = true});
  const Status read = point.ok() ? point->snapshot.value().CheckDigest() : point.error();
  EXPECT_TRUE(testing::HasParts(read.message(), {"backup fetch " + backup.id}));
}

TEST_F(CatalogTest, AnotherHostsCopyDoesNotBecomeLatest) {
  Distribute({kLocal, kFar});
  ASSERT_TRUE(TheStore().SaveClaims({}).ok());
  EXPECT_EQ(Content({.source = "latest"}), states_[0].backup.sha256);
  EXPECT_TRUE(archive::HasRisk(OpenState({.source = "latest"})->location.remarks, "history"));
  EXPECT_TRUE(testing::HasParts(Content({.source = "latest", .is_for_restore = true}),
                                {"choose", states_[1].backup.id, states_[0].backup.id}));
  EXPECT_EQ(Content({.source = states_[1].backup.id}), states_[1].backup.sha256);
}

// Two hosts with their own backup directories, and one destination.
class ReplicaCatalogTest : public CatalogTest {
 protected:
  ReplicaCatalogTest() {
    source_.manifest_key_file = dir_.Write("key", "a key that is long enough\n");
    source_.has_lock = true;
    cluster_.backup->manifest_key_file = source_.manifest_key_file;
    cluster_.backup->lock.emplace();
    Configure(true);
  }

  backup::Manifest TakeOn(const std::string& host, const testing::History& history) {
    clock_.Advance(std::chrono::hours(1));
    source_.directory = dir_ / host;
    backup::Manifest taken =
        archive::ArchiveWriter(posix_, source_.directory).AddBackup(history, clock_.Now());
    taken.contents["compact_revision"] = history.compacted();
    EXPECT_TRUE(backup::WriteManifest(posix_, source_.directory, taken).ok());
    EXPECT_EQ(Copy().message(), "");
    return taken;
  }
};

TEST_F(ReplicaCatalogTest, LatestIsTheReplicasBackupUnlessItHasLostWrites) {
  testing::History emptied = history_;
  emptied.Play(2);
  history_.Play(5);
  TakeOn("replica", history_);
  TakeOn("backups", history_);
  history_.Play(5);
  // This host has not listed the destination since.
  const backup::Manifest newer = TakeOn("replica", history_);
  EXPECT_EQ(Content({.source = "latest"}), newer.sha256);

  TakeOn("replica", emptied);
  EXPECT_EQ(Content({.source = "latest"}), newer.sha256);
}

// The earlier backup exists only at the destination, which is never contacted for the comparison.
TEST_F(ReplicaCatalogTest, ARollbackIsFoundAgainstACopyAndNeverInvented) {
  for (std::uint32_t seed = 0; seed < 12; ++seed) {
    SCOPED_TRACE(seed);
    const bool is_rolled_back = seed % 2 == 0;
    const std::string host = "host" + std::to_string(seed);
    destination_.remote = (dir_ / (host + "-copies")).string();
    testing::History history(seed);
    history.Play(20);
    testing::History later = history;
    history.Play(3);
    const backup::Manifest earlier = TakeOn(host, history);
    RemoveLocal(earlier);
    std::filesystem::remove_all(destination_.remote);

    if (!is_rolled_back) later = history;
    later.Reseed(seed + 100);
    later.Play(10);
    const bool is_compacted = seed >= 4;
    if (is_compacted) later.Compact(*earlier.revision + 1 - later.Random(6), seed % 3 != 0);
    clock_.Advance(std::chrono::hours(1));
    archive::ArchiveWriter(posix_, source_.directory).AddBackup(later, clock_.Now());

    ASSERT_TRUE(
        backup::UpdateLossRecord(posix_, source_.directory, clock_.Now(), source_.manifest_key_file)
            .ok());
    const bool is_paused = !backup::CheckRetentionMayDelete(posix_, source_.directory).ok();
    EXPECT_TRUE(is_paused == is_rolled_back || (is_compacted && !is_paused));
  }
}

TEST_F(CatalogTest, AMarkerStandsForItsBackupAndKeepsItsPin) {
  Distribute({kOffloaded});
  const backup::Manifest& backup = states_[0].backup;
  const auto pin = backup::Hold::Of(backup::PinKind::kOperator, clock_.Now(), {}, "audit");
  ASSERT_TRUE(backup::Pin(posix_, source_.directory, backup.id, pin).ok());
  const Files::Path marker =
      source_.directory / backup::LocalFileName(backup.id, backup::LocalForm::kOffloaded);
  EXPECT_EQ(Content({.source = marker, .is_for_restore = true}), backup.sha256);
  EXPECT_EQ(backup::ReadManifest(posix_, source_.directory, backup.id)->holds[0].reason, "audit");
}

}  // namespace
}  // namespace warden::recovery_point
