#include "exporter/archive/deleted.h"

#include "tests/unit/archive/recorded.h"

namespace warden::archive {
namespace {

class DeletedTest : public ArchiveTest {};

TEST_F(DeletedTest, OnlyWhatRetentionDeletedIsDeleted) {
  const std::string chain = backup::IdOfBackup(0);
  ASSERT_TRUE(files_.MakeDirectories(store_.directory()).ok());
  ASSERT_TRUE(NoteDeleted(store_, {{.chain = chain, .first = 11, .last = 20}}).ok());
  ASSERT_TRUE(NoteDeleted(store_, {{.chain = chain, .first = 1, .last = 10}}).ok());
  EXPECT_TRUE(ReadDeleted(store_).HasExpired(chain, 20));
  EXPECT_FALSE(ReadDeleted(store_).HasExpired(chain, 21));
  EXPECT_FALSE(ReadDeleted(store_).HasExpired(backup::IdOfBackup(1), 1));
  const Result<ArchiveListing> listing = store_.List();
  ASSERT_TRUE(listing.ok());
  EXPECT_TRUE(listing->chains.empty() && listing->segments.empty());

  // Somebody deletes the whole archive: its copies must stay.
  ASSERT_TRUE(files_.RemoveTree(store_.directory()).ok());
  EXPECT_FALSE(ReadDeleted(store_).HasExpired(chain, 1));
}

}  // namespace
}  // namespace warden::archive
