#include "exporter/archive/merge.h"

#include "exporter/archive/coverage.h"
#include "exporter/archive/index.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

// An archive with many small segments.
class SmallSegments : protected FilesInMemory, public ArchiveWriter {
 public:
  explicit SmallSegments(DigestKeys keys = {}) : ArchiveWriter(files_, backup::kDirectory) {
    keys_ = std::move(keys);
    history_.Play(10);
    first_ = history_.last();
    AddBackup(history_, clock_.Now());
    history_.Play(60);
    Record(history_, first_ - 1, 1);
    clock_.Advance(std::chrono::hours(48));
  }

  // The content and time of each revision that can be reached, and the revision that its time
  // resolves to.
  std::vector<std::string> ReadAll() const {
    const ArchiveReader reader = OpenReader();
    std::vector<std::string> all;
    const auto visit = [&](const ArchivedRevision& each) {
      const auto found = Find(reader, {.time = each.time});
      all.push_back(std::string(each.content) + FormatTime(each.time) +
                    (found.ok() ? std::to_string(found->revision) : found.error().message()));
      return true;
    };
    const History history(reader, {.cluster_id = kClusterId});
    EXPECT_TRUE(history.ForEachAfter({kClusterId, first_}, visit, {}).ok());
    return all;
  }
  std::vector<SegmentFile> Segments() const { return store_.List()->segments; }

  using ArchiveWriter::keys_;
  using ArchiveWriter::store_;
  using FilesInMemory::files_;

 private:
  testing::History history_{5};
  std::int64_t first_ = 0;
};

DigestKeys KeysForMerges() {
  const testing::TempDir dir;
  return *DigestKeys::Read(dir.Write("key", "a key that is long enough\n"));
}

TEST(Merge, KeepsEveryRevisionAndItsTime) {
  SmallSegments archive(KeysForMerges());
  const std::vector<std::string> before = archive.ReadAll();
  ASSERT_EQ(before.size(), 60U);
  ASSERT_GT(archive.Segments().size(), 10U);
  ASSERT_TRUE(archive.MergeAll(archive.store_).ok());
  ASSERT_EQ(archive.Segments().size(), 2U) << "the newest segment stays for the recorder";
  EXPECT_EQ(archive.ReadAll(), before);
  EXPECT_EQ(archive.store_.Read(archive.Segments()[0])->Prove(archive.keys_),
            backup::ManifestProof::kProven);
}

TEST(Merge, APowerCutAtAnyStepLosesNothing) {
  for (int step = 1;; ++step) {
    SmallSegments archive;
    const std::vector<std::string> before = archive.ReadAll();
    testing::FaultyFiles dying(archive.files_);
    dying.FailFrom(step);
    archive.MergeAll(ArchiveStore(dying, backup::kDirectory)).ok();
    if (!dying.failed()) break;
    archive.files_.CutPower(
        [step](std::size_t change) { return (change + static_cast<std::size_t>(step)) % 2 == 0; });
    ASSERT_EQ(archive.ReadAll(), before) << step;
    ASSERT_TRUE(archive.MergeAll(archive.store_).ok()) << step;
    ASSERT_EQ(std::ranges::count(archive.Segments(), false, &SegmentFile::is_open), 2) << step;
    ASSERT_EQ(archive.ReadAll(), before) << step;
  }
}

TEST(Merge, AReaderThatHasListedThePartsFindsTheirRevisions) {
  SmallSegments archive;
  const ArchiveReader early = archive.OpenReader();
  const std::int64_t last = archive.Segments().back().last;
  ASSERT_TRUE(archive.MergeAll(archive.store_).ok());
  EXPECT_EQ(archive.Find(early, {})->revision, last);
}

TEST(Merge, ADamagedSegmentStaysAHoleOfItsOwnSize) {
  SmallSegments archive;
  const SegmentFile damaged = archive.Segments()[5];
  archive.Damage(archive.store_.directory() / damaged.name);
  ASSERT_TRUE(archive.MergeAll(archive.store_).ok());
  ASSERT_EQ(archive.Segments().size(), 4U);
  EXPECT_EQ(archive.Segments()[1].name, damaged.name);
  EXPECT_EQ(archive.Find({.revision = damaged.first - 1})->revision, damaged.first - 1);
}

TEST(Merge, SignsNothingThatWasUnsignedAndLosesNoSignature) {
  SmallSegments before_key;
  before_key.keys_ = KeysForMerges();
  ASSERT_TRUE(before_key.MergeAll(before_key.store_).ok());
  ASSERT_EQ(before_key.Segments().size(), 2U);
  EXPECT_FALSE(before_key.store_.Read(before_key.Segments()[0])->is_signed());
  SmallSegments lost_key(KeysForMerges());
  const std::size_t count = lost_key.Segments().size();
  lost_key.keys_ = {};
  ASSERT_TRUE(lost_key.MergeAll(lost_key.store_).ok());
  EXPECT_EQ(lost_key.Segments().size(), count);
}

TEST(Merge, LeavesFewSegmentsOfEachDay) {
  const Chain chain{.id = backup::IdOfBackup(1)};
  ArchiveListing listing{.chains = {chain}, .segments = {}};
  const WallTime midnight = std::chrono::floor<std::chrono::days>(backup::kNow);
  // A day, an hour, five minutes and a minute of segments of ten seconds.
  for (std::int64_t n = 0; n < 8'640 + 360 + 30 + 6; ++n) {
    listing.segments.push_back(
        {.name = SegmentName(chain.id, n, n), .chain = chain.id, .first = n, .last = n});
  }
  const auto facts_of = [&](const SegmentFile& file) {
    return SegmentFacts{.time = midnight + Seconds(10 * file.first), .plain_bytes = 1'000};
  };
  const WallTime now = facts_of(listing.segments.back()).time;
  std::vector<std::size_t> sizes;
  for (const Merge& merge : PlanMerges(listing, facts_of, {Seconds(300), Seconds(864'000)}, now)) {
    sizes.push_back(merge.parts.size());
  }
  EXPECT_EQ(sizes, (std::vector<std::size_t>{3'960, 3'960, 720, 360, 30}));
}

TEST(SegmentIndex, HasTheKeysAndTimesOfTheMergedSegment) {
  SmallSegments archive(KeysForMerges());
  ASSERT_TRUE(archive.MergeAll(archive.store_).ok());
  const SegmentFile file = archive.Segments()[0];
  const Segment segment = *archive.store_.Read(file);
  ChangedKeys expected;
  segment.ForEach([&](const ArchivedRevision& each) {
    const auto count = [&](const ArchivedRecord& record) {
      KeyChanges& changes = expected[std::string(record.key())];
      (record.is_delete ? changes.deletions : changes.puts) += 1;
      changes.bytes += record.record.size();
    };
    return ForEachRecord(each.content, count).ok();
  });
  const auto all = [](std::string_view /*key*/) { return true; };
  EXPECT_EQ(*ReadIndexKeys(archive.store_, file, all, archive.keys_), expected);
  EXPECT_TRUE(ReadIndexKeys(archive.store_, file, std::not_fn(all), archive.keys_)->empty());
  EXPECT_EQ(ReadIndexTimes(archive.store_, file)->last, TimesOf(segment).last);
  const std::vector<std::string> before = archive.ReadAll();
  archive.Damage(archive.store_.IndexPath(file));
  EXPECT_EQ(ReadIndexKeys(archive.store_, file, all, archive.keys_).status().code(),
            Code::kDataLoss);
  EXPECT_EQ(archive.ReadAll(), before);
}

}  // namespace
}  // namespace warden::archive
