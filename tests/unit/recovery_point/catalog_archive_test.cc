// Tests that an archived state is found wherever it is stored. Each segment and each base is local,
// off-site, in both places or missing.
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <random>
#include <set>

#include "exporter/archive/copies.h"
#include "exporter/archive/relocate.h"
#include "exporter/history/change_log.h"
#include "exporter/offsite/offload.h"
#include "exporter/offsite/relocate.h"
#include "exporter/recovery_point/download_directory.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/recovery_point/backup_directory_fixture.h"

namespace warden::recovery_point {
namespace {

class SeededArchiveCatalogTest : public BackupDirectoryFixture,
                                 public ::testing::WithParamInterface<int> {
 protected:
  using Values = std::map<std::string, std::string>;
  enum Place { kLocal, kBoth, kFar, kNowhere, kOffloaded };

  void SetUp() override {
    KeepLast(100);
    Configure(true);
    cluster_.backup->archive.emplace();
    std::vector<backup::Manifest> backups;
    for (int n = 0; n < 3; ++n) {
      history_.Play(4);
      backups.push_back(writer_.AddBackup(history_, clock_.Now() + Milliseconds(n)));
    }
    history_.Play(4);
    first_ = *backups.front().revision;
    writer_.Record(history_, first_, Seed());
    clock_.Advance(std::chrono::hours(1));
    ASSERT_EQ(Copy().message(), "");
    ASSERT_EQ(CopySegments().message(), "");

    // Without any backup, there would be nothing to find.
    const std::size_t kept = random_() % backups.size();
    for (std::size_t n = 0; n < backups.size(); ++n) {
      const auto place = static_cast<Place>(random_() % 5);
      PlaceBackup(backups[n], n == kept && place == kNowhere ? kFar : place);
    }
    const std::vector<archive::SegmentFile> segments = store_.List()->segments;
    for (const archive::SegmentFile& segment : segments) {
      PlaceSegment(segment, static_cast<Place>(random_() % 4));
    }
  }

  static std::uint32_t Seed() { return static_cast<std::uint32_t>(GetParam()); }

  Status CopySegments() {
    const archive::StandingBoard board;
    const archive::CopierContext context{
        {.log = log_}, "prod", source_.directory, board, [] { return DigestKeys(); }, [] {}};
    return archive::SegmentCopier(context, store_, destination_).Look({});
  }

  void PlaceBackup(const backup::Manifest& backup, Place place) {
    if (place == kOffloaded) {
      const auto offloader = offsite::MakeOffloader(source_, {destination_}, MakeContext());
      ASSERT_EQ(offloader->Offload(backup.id, {}).message(), "");
    }
    if (place == kFar || place == kNowhere) RemoveLocal(backup);
    if (place == kLocal || place == kNowhere) {
      std::filesystem::remove(dir_ / "far" / backup::ManifestName(backup.id));
      ASSERT_TRUE(TheStore().Forget(backup.id).ok());
    }
    if (place != kNowhere) bases_.insert(*backup.revision);
    layout_ += " backup " + std::to_string(*backup.revision) + ":" + std::to_string(place);
  }

  void PlaceSegment(const archive::SegmentFile& segment, Place place) {
    if (place == kFar || place == kNowhere) {
      std::filesystem::remove(store_.directory() / segment.name);
    }
    if (place == kLocal || place == kNowhere) {
      std::filesystem::remove(dir_ / "far" / "archive" / segment.name);
    }
    for (std::int64_t each = segment.first; each <= segment.last && place != kNowhere; ++each) {
      archived_.insert(each);
    }
    layout_ += " segment to " + std::to_string(segment.last) + ":" + std::to_string(place);
  }

  bool IsStored(std::int64_t revision) const {
    return bases_.contains(revision) || (archived_.contains(revision) && IsStored(revision - 1));
  }
  // 0: none.
  std::int64_t StoredUpTo(std::int64_t revision) const {
    while (revision > 0 && !IsStored(revision)) --revision;
    return revision;
  }
  Values ExpectedAt(std::int64_t revision) const {
    Values values;
    for (const std::size_t i : history_.Visible(revision)) {
      values[history_.records()[i].fields.key] = history_.records()[i].fields.value;
    }
    return values;
  }

  // Readers and previews differ in how they open a state, but not in which one.
  Result<Values> Read(const RecoveryTarget& target) {
    const bool is_preview = random_() % 2 == 0;
    WARDEN_ASSIGN_OR_RETURN(const RecoveryPoint point, Open({.source = "latest",
                                                             .target = target,
                                                             .cluster = &cluster_,
                                                             .is_for_restore = is_preview,
                                                             .is_preview = is_preview,
                                                             .opens_keys = true},
                                                            Recovery()));
    WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(Recovery()));
    Values values;
    for (const testing::Written& each : history_.records()) {
      WARDEN_ASSIGN_OR_RETURN(const auto value, point.snapshot->ValueAt(each.fields.key, revision));
      if (value) values[each.fields.key] = *value;
    }
    return values;
  }

  void ExpectFindsOrNamesNearest(std::int64_t revision) {
    SCOPED_TRACE("revision " + std::to_string(revision));
    const Result<Values> found = Read({.revision = revision});
    const std::string error = found.status().message();
    ASSERT_EQ(found.ok(), IsStored(revision)) << error;
    if (found.ok()) {
      EXPECT_EQ(*found, ExpectedAt(revision));
      return;
    }
    const std::string earlier = "the nearest earlier state is revision ";
    const std::int64_t nearest = StoredUpTo(revision);
    EXPECT_EQ(Contains(error, earlier + std::to_string(nearest) + " "), nearest != 0) << error;
  }

  void ExpectLatestAndHistory() {
    const Result<Values> latest = Read({});
    ASSERT_TRUE(latest.ok()) << latest.status().message();
    EXPECT_EQ(*latest, ExpectedAt(StoredUpTo(history_.last())));

    const Request request{.source = "latest", .cluster = &cluster_};
    const Env env = Recovery();
    const auto log = history::OpenChangeLog(request, {.since = {.revision = first_}}, env);
    ASSERT_TRUE(log.ok()) << log.status().message();
    std::set<std::int64_t> listed;
    for (const history::Revisions& part : (*log)->WantedParts()) {
      const auto add = [&](const history::Change& each) {
        listed.insert(each.record.revision.main);
      };
      ASSERT_TRUE((*log)
                      ->Visit(
                          part, [](std::string_view) { return true; }, add)
                      .ok());
    }
    EXPECT_EQ(listed, archived_);
  }

  void MoveToAnotherDestination() {
    const config::DestinationConfig from = destination_;
    destination_.name = "new";
    destination_.remote = (dir_ / "new").string();
    std::filesystem::create_directory(destination_.remote);
    ASSERT_EQ(Copy().message(), "");
    // The old destination may have no backup.
    offsite::RelocateCopies(source_, from, destination_, false, MakeContext(), Patience())
        .IgnoreError("the states are compared afterwards");
    for (const bool is_repeated : {false, true}) {
      const auto copied =
          archive::RelocateArchive(source_, from, destination_, false, Recovery(), Patience());
      ASSERT_TRUE(copied.ok()) << copied.status().message();
      EXPECT_TRUE(!is_repeated || *copied == 0);
    }
    std::filesystem::remove_all(from.remote);
    Configure(true);
  }

  std::mt19937 random_{Seed()};
  archive::ArchiveWriter writer_{posix_, source_.directory};
  archive::ArchiveStore store_{posix_, source_.directory};
  testing::History history_{Seed()};
  std::int64_t first_ = 0;
  std::set<std::int64_t> bases_;
  std::set<std::int64_t> archived_;
  std::string layout_;
};

TEST_P(SeededArchiveCatalogTest, FindsEveryStateOrNamesTheNearest) {
  SCOPED_TRACE(layout_);
  if (GetParam() % 3 == 0) MoveToAnotherDestination();
  ExpectLatestAndHistory();
  for (std::int64_t revision = first_; revision <= history_.last(); ++revision) {
    ExpectFindsOrNamesNearest(revision);
  }
}

TEST_P(SeededArchiveCatalogTest, OnlyADownloadDirectoryGivesUpTheBaseOfARestore) {
  history_.Play(4);
  const backup::Manifest base = writer_.AddBackup(history_, clock_.Now());
  history_.Play(20);
  writer_.Record(history_, *base.revision, Seed() + 100);
  clock_.Advance(std::chrono::hours(1));
  ASSERT_EQ(Copy().message(), "");
  ASSERT_EQ(CopySegments().message(), "");
  // The history fits only into the larger quota, and is otherwise compacted into a new file.
  const auto restore_into = [&](const std::string& name, std::uint64_t quota_bytes) {
    cluster_.backup->directory = dir_ / name;
    std::filesystem::create_directory(dir_ / name);
    const auto point = Open({.source = "latest",
                             .cluster = &cluster_,
                             .destination = destination_.name,
                             .is_for_restore = true,
                             .opens_keys = true,
                             .quota_bytes = quota_bytes},
                            Recovery());
    EXPECT_EQ(point.status().message(), "");
    if (!point.ok()) return std::uint64_t{0};
    EXPECT_TRUE(snapshot::VerifyFile(posix_, point->location.path, {})->ok());
    for (const auto& [key, value] : ExpectedAt(history_.last()))
      EXPECT_EQ(*point->snapshot->ValueAt(key, history_.last()), value);
    EXPECT_EQ(posix_.Stat(dir_ / name / base.file).ok(), !IsDownloadDirectory(name));
    return point->location.manifest->size_bytes;
  };
  const std::string downloads = kDownloadDirectoryPrefix;
  const std::uint64_t rewritten = restore_into("configured", 1 << 30);
  EXPECT_GT(restore_into(downloads + "appended", 1 << 30), rewritten);
  EXPECT_LE(restore_into(downloads + "compacted", 1), rewritten);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SeededArchiveCatalogTest, ::testing::Range(1, 9));

}  // namespace
}  // namespace warden::recovery_point
