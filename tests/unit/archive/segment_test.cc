#include "exporter/archive/segment.h"

#include <gtest/gtest.h>

#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

constexpr WallTime kTime{Seconds(1'795'428'900)};

std::string ContentOf(std::int64_t revision) {
  return EncodeRevision(revision, {{.revision = revision, .record = "put"},
                                   {.revision = revision, .is_delete = true, .record = "deleted"}});
}

// Three revisions from 5 on, and a lease.
std::string OpenSegment() {
  std::string bytes = EncodeHeader({.cluster_id = 7, .first = 5, .link = LinkTo(ContentOf(4))});
  for (std::int64_t revision = 5; revision < 8; ++revision) {
    bytes += EncodeFrame(kTime + Seconds(revision), ContentOf(revision));
    if (revision == 6) bytes += EncodeLease(kTime, 99, 3'600);
  }
  return bytes;
}

TEST(Segment, HasWhatWasWritten) {
  const auto open = Segment::ParseUnfinished(OpenSegment());
  ASSERT_TRUE(open.ok());
  const auto file = Compress(open->Finish({}));
  ASSERT_TRUE(file.ok());
  const auto segment = Decompress(*file);
  ASSERT_TRUE(segment.ok()) << segment.status().message();
  EXPECT_EQ(segment->header().cluster_id, 7U);
  EXPECT_EQ(segment->header().link, LinkTo(ContentOf(4)));
  EXPECT_EQ(segment->last(), 7);
  std::vector<std::int64_t> revisions;
  segment->ForEach([&](const ArchivedRevision& revision) {
    revisions.push_back(revision.revision);
    EXPECT_EQ(revision.time, kTime + Seconds(revision.revision));
    std::vector<std::string> records;
    const Status read = ForEachRecord(revision.content, [&](const ArchivedRecord& record) {
      EXPECT_EQ(record.sub, static_cast<std::int64_t>(records.size()));
      EXPECT_EQ(record.is_delete, record.record == "deleted");
      records.emplace_back(record.record);
    });
    EXPECT_TRUE(read.ok());
    EXPECT_EQ(records, (std::vector<std::string>{"put", "deleted"}));
    return revision.revision < 6;
  });
  EXPECT_EQ(revisions, (std::vector<std::int64_t>{5, 6}));
  ASSERT_EQ(segment->leases().size(), 1U);
  EXPECT_EQ(segment->leases().front().seconds, 3'600);
}

TEST(Segment, EndsBeforeTheFrameThatACrashCut) {
  const std::string whole = OpenSegment();
  std::int64_t last = 4;
  for (std::size_t size = 0; size <= whole.size(); ++size) {
    const auto segment = Segment::ParseUnfinished(whole.substr(0, size));
    if (!segment.ok()) {
      EXPECT_EQ(segment.error().code(), Code::kDataLoss);
      EXPECT_EQ(last, 4);
      continue;
    }
    EXPECT_GE(segment->last(), last);
    last = segment->last();
  }
  EXPECT_EQ(last, 7);
}

TEST(Segment, RefusesEveryChangedByte) {
  const std::string file = Segment::ParseUnfinished(OpenSegment())->Finish({});
  ASSERT_TRUE(Segment::Parse(file).ok());
  // The last bytes are the keyed digest, which nothing else proves.
  for (std::size_t at = 0; at + 64 < file.size(); ++at) {
    std::string damaged = file;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_EQ(Segment::Parse(damaged).status().code(), Code::kDataLoss) << at;
    EXPECT_FALSE(Segment::Parse(file.substr(0, at)).ok()) << at;
  }
}

TEST(Segment, EndsBeforeATimeThatNoClockHas) {
  const auto segment =
      Segment::ParseUnfinished(OpenSegment() + EncodeFrame(WallTime::max(), ContentOf(8)));
  ASSERT_TRUE(segment.ok());
  EXPECT_EQ(segment->last(), 7);
}

TEST(Segment, IsProvenByTheKeyThatItWasWrittenWith) {
  const testing::TempDir directory;
  const auto ours = DigestKeys::Read(directory.Write("ours", "a key that is long enough\n"));
  const auto others = DigestKeys::Read(directory.Write("others", "another key of that length\n"));
  ASSERT_TRUE(ours.ok() && others.ok());
  const auto segment = Segment::Parse(Segment::ParseUnfinished(OpenSegment())->Finish(*ours));
  ASSERT_TRUE(segment.ok());
  EXPECT_EQ(segment->Prove(*ours), backup::ManifestProof::kProven);
  EXPECT_EQ(segment->Prove(*others), backup::ManifestProof::kForged);
  EXPECT_EQ(Segment::Parse(Segment::ParseUnfinished(OpenSegment())->Finish({}))->Prove(*ours),
            backup::ManifestProof::kUnsigned);
}

}  // namespace
}  // namespace warden::archive
