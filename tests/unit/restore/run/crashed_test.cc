// Tests the risk that a plan reports for the database of a crashed member.
#include "exporter/restore/run/crashed.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/datadir/encode.h"
#include "exporter/datadir/wal.h"
#include "tests/unit/restore/run/planned.h"
#include "tests/unit/support/has_parts.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

const Path kOwnDatabase = kDataDir / "member" / "snap" / "db";

// Makes a log file with a request at each index, and entries without requests after each.
std::string LogWith(const std::vector<std::uint64_t>& indexes) {
  constexpr std::uint64_t kEntry = 2;
  std::string bytes;
  const auto add = [&](const datadir::MessageWriter& entry) {
    const std::string record =
        datadir::MessageWriter().Varint(1, kEntry).Varint(2, 0).Bytes(3, entry.bytes()).bytes();
    const std::uint64_t padding = (8 - record.size() % 8) % 8;
    bytes += datadir::LittleEndian64((padding == 0 ? 0 : 0x80 | padding) << 56 | record.size());
    bytes += record + std::string(padding, '\0');
  };
  for (const std::uint64_t index : indexes) {
    add(datadir::MessageWriter().Varint(1, 0).Varint(2, 1).Varint(3, index).Bytes(4, "a request"));
    add(datadir::MessageWriter().Varint(1, 0).Varint(2, 1).Varint(3, index + 1));
    add(datadir::MessageWriter()
            .Varint(1, 1)
            .Varint(2, 1)
            .Varint(3, index + 2)
            .Bytes(4, "a member"));
  }
  return bytes + std::string(4096, '\0');
}

class CrashedTest : public ::testing::Test {
 protected:
  std::string TextOf(const Path& database, std::uint64_t index) {
    const auto remark = RemarkOnLog(disk_, database, index);
    EXPECT_TRUE(!remark || (remark->severity == Severity::kWarning && remark->subject == "log"));
    return remark ? remark->found : "";
  }
  testing::MemoryFiles disk_;
};

TEST_F(CrashedTest, CountsWhatOnlyTheLogHas) {
  Put(disk_, kDataDir / "member" / "wal" / "0000000000000000-0000000000000000.wal",
      LogWith({10, 20, 30}));
  Put(disk_, kDataDir / "member" / "wal" / "0000000000000001-0000000000000021.wal",
      LogWith({40, 50}));
  const std::string text = TextOf(kOwnDatabase, 20);
  EXPECT_TRUE(testing::HasParts(text, {"/disk/etcd/member/wal", " 3 "}));
  for (const char* part : {" /disk/etcd,", "snapshot salvage"}) {
    EXPECT_NE(text.find(part), std::string::npos) << part;
  }
  EXPECT_EQ(TextOf(kOwnDatabase, 50), "") << "the file has all of it";
  EXPECT_TRUE(testing::HasParts(TextOf(kOwnDatabase, 40), {"/disk/etcd/member/wal", " 1 "}));
}

TEST_F(CrashedTest, CannotTellWithoutTheLog) {
  EXPECT_TRUE(testing::HasParts(TextOf(kOwnDatabase, 1), {"(member/wal)", "snapshot salvage"}));
  EXPECT_TRUE(testing::HasParts(TextOf("/copied/db", 1), {"(member/wal)", "snapshot salvage"}));
}

// A new leader can replace the last entries of a leader that lost its quorum.
TEST(WalRequests, AreThoseThatWereNotWrittenOver) {
  EXPECT_EQ(datadir::RequestsIn(LogWith({10, 20, 30, 15})), (std::vector<std::uint64_t>{10, 15}));
  EXPECT_TRUE(datadir::RequestsIn("no log").empty());
}

}  // namespace
}  // namespace warden::restore
