// Receipts for those who ask often.
#include "exporter/drill/history.h"

#include <gtest/gtest.h>

#include "exporter/backup/manifest.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/recording_logger.h"

namespace warden::drill {
namespace {

class DrillHistoryTest : public ::testing::Test {
 protected:
  void Save(int n) {
    const auto lock = store_.Lock();
    ASSERT_TRUE(lock.ok()) << lock.error().message();
    const DrillReceipt receipt{.id = backup::IdOfBackup(n), .cluster = "prod"};
    ASSERT_TRUE(store_.Save(receipt, "").ok());
  }
  std::vector<std::string> Ids() {
    std::vector<std::string> ids;
    const DrillHistory::Receipts receipts = history_.Read();
    if (!receipts->ok()) return {receipts->error().message()};
    for (const DrillReceipt& receipt : **receipts) ids.push_back(receipt.id);
    return ids;
  }
  void FailAt(testing::FileOperation failing) {
    files_.FailWhere([failing](testing::FileOperation operation, const Files::Path&) {
      return operation == failing;
    });
  }
  // How many receipts are read from now on is counted.
  void CountReads() {
    files_.FailWhere([this](testing::FileOperation operation, const Files::Path&) {
      if (operation == testing::FileOperation::kRead) ++reads_;
      return false;
    });
  }

  testing::MemoryFiles disk_;
  testing::FaultyFiles files_{disk_, Code::kUnknown};
  testing::RecordingLogger log_;
  DrillStore store_{files_, "/backups"};
  DrillHistory history_{files_, "/backups", log_};
  int reads_ = 0;
};

TEST_F(DrillHistoryTest, IsEmptyBeforeTheFirstDrill) {
  EXPECT_TRUE(Ids().empty());
  EXPECT_TRUE(log_.lines().empty());
}

TEST_F(DrillHistoryTest, SeesWhatAnyProcessWrites) {
  Save(1);
  EXPECT_EQ(Ids(), std::vector{backup::IdOfBackup(1)});
  Save(2);
  EXPECT_EQ(Ids(), (std::vector{backup::IdOfBackup(2), backup::IdOfBackup(1)}));
  ASSERT_TRUE(disk_.Remove(store_.directory() / (backup::IdOfBackup(1) + ".json")).ok());
  EXPECT_EQ(Ids(), std::vector{backup::IdOfBackup(2)});
}

TEST_F(DrillHistoryTest, ReadsNothingTwice) {
  Save(1);
  CountReads();
  EXPECT_EQ(Ids().size(), 1U);
  EXPECT_EQ(reads_, 1);
  EXPECT_EQ(Ids().size(), 1U);
  EXPECT_EQ(reads_, 1);
  Save(2);
  reads_ = 0;
  EXPECT_EQ(Ids().size(), 2U);
  EXPECT_EQ(reads_, 2);
}

TEST_F(DrillHistoryTest, IsUnknownWhileItCannotBeReadAndTriedAgain) {
  Save(1);
  const std::string id = backup::IdOfBackup(1);
  for (const auto failing : {testing::FileOperation::kList, testing::FileOperation::kRead}) {
    FailAt(failing);
    EXPECT_NE(Ids().front().find("Input/output error"), std::string::npos) << Ids().front();
    EXPECT_EQ(log_.lines().size(), 1U) << "the first of them in a row";
  }
  files_.FailNever();
  EXPECT_EQ(Ids(), std::vector{id});
  FailAt(testing::FileOperation::kList);
  EXPECT_NE(Ids(), std::vector{id}) << "what it was before may be no longer so";
  EXPECT_EQ(log_.lines().size(), 2U);
}

TEST_F(DrillHistoryTest, ComplainsOnceOfWhatMakesNoSense) {
  Save(1);
  const std::string name = backup::IdOfBackup(2) + ".json";
  ASSERT_TRUE(backup::WriteSynced(disk_, store_.directory() / name, "{").ok());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Ids(), std::vector{backup::IdOfBackup(1)});
  EXPECT_EQ(log_.lines().size(), 1U);
  EXPECT_TRUE(log_.Contains(name));
}

}  // namespace
}  // namespace warden::drill
