// Scheduled drills that replay the continuous archive while retention deletes its segments.
#include <cstdint>
#include <filesystem>
#include <string>

#include "exporter/archive/deleted.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/drill/drilled.h"

namespace warden::drill {
namespace {

class DrillArchiveTest : public DrillTest {
 protected:
  DrillArchiveTest() {
    backup_.archive.emplace();
    lies_.hash = [](etcd::KvHash& hash) { hash.current_revision = hash.revision; };
    testing::History history(1);
    history.Play(5);
    archive::ArchiveWriter writer(posix_, backup_.directory);
    base_revision_ = *writer.AddBackup(history, testing::FakeClock().Now()).revision;
    history.Play(12);
    writer.Record(history, base_revision_, 1);
  }

  // Does what retention does once the backup is no longer a base.
  void ExpireSegments() {
    const auto segments = store_.List()->segments;
    ASSERT_TRUE(archive::NoteDeleted(store_, segments).ok());
    for (const auto& segment : segments) ASSERT_TRUE(store_.Remove(segment).ok());
  }

  const archive::ArchiveStore store_{posix_, backup_.directory};
  std::int64_t base_revision_ = 0;
};

TEST_F(DrillArchiveTest, SucceedsWheneverRetentionDeletesTheSegments) {
  const Files::Path saved = dir_ / "saved";
  std::filesystem::copy(store_.directory(), saved, std::filesystem::copy_options::recursive);
  for (int read = 1;; ++read) {
    SCOPED_TRACE("deleted before read " + std::to_string(read));
    int reads_left = read;
    files_.FailWhere([&](testing::FileOperation operation, const Files::Path& path) {
      const bool reads_segment =
          operation == testing::FileOperation::kRead && path.string().ends_with(".seg.zst");
      if (reads_segment && --reads_left == 0) ExpireSegments();
      return false;
    });
    const DrillReceipt receipt = Run("");
    files_.FailNever();
    ASSERT_TRUE(receipt.succeeded) << receipt.failed_step << ": " << receipt.error;
    if (reads_left > 0) {
      EXPECT_GT(read, 2) << "both the replay and the write must read a segment";
      EXPECT_GT(*receipt.revision, base_revision_);
      break;
    }
    std::filesystem::remove_all(store_.directory());
    std::filesystem::copy(saved, store_.directory(), std::filesystem::copy_options::recursive);
  }
}

}  // namespace
}  // namespace warden::drill
