// What is said about each revision of random histories, against plain answers.
#include "exporter/mvcc/moment.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/unit/mvcc/history.h"
#include "tests/unit/support/memory_file.h"

namespace warden::mvcc {
namespace {

using testing::BoltFile;
using testing::History;
using testing::MemoryFile;

constexpr std::uint64_t kLeaseOfEtcdBuckets = 0x77;

TEST(Moment, HasWhatAReaderOfThatRevisionSees) {
  for (std::uint32_t seed = 0; seed < 30; ++seed) {
    History history(seed);
    history.Play(50);
    if (seed % 3 != 0) history.Compact(10, seed % 3 == 1);
    const MemoryFile file(BoltFile(history.Buckets(), {.page_size = 1024}).bytes());
    const auto keys = KeySpace::Open(file, file.size());
    ASSERT_TRUE(keys.ok()) << keys.status().message();
    for (std::int64_t revision = 0; revision <= history.last() + 1; ++revision) {
      SCOPED_TRACE(std::to_string(seed) + " at " + std::to_string(revision));
      const auto moment = ReadMoment(*keys, revision, {});
      const bool is_there = revision <= history.last() && revision >= history.compacted();
      ASSERT_EQ(moment.ok(), is_there && revision > 0);
      if (!moment.ok()) {
        EXPECT_EQ(moment.error().code(), Code::kFailedPrecondition);
        continue;
      }
      const std::set<std::size_t> visible = history.Visible(revision);
      std::set<std::uint64_t> leases;
      std::uint64_t leased = 0;
      for (const std::size_t i : visible) {
        const std::int64_t lease = history.records()[i].fields.lease;
        if (lease == 0) continue;
        leases.insert(static_cast<std::uint64_t>(lease));
        ++leased;
      }
      EXPECT_EQ(moment->keys, visible.size());
      EXPECT_EQ(moment->ended_leases, std::vector<std::uint64_t>(leases.begin(), leases.end()));
      EXPECT_EQ(moment->keys_of_ended_leases, leased);
      std::set<std::string> changed;
      for (const testing::Written& each : history.records()) {
        if (each.revision.main > revision) changed.insert(each.fields.key);
      }
      for (const std::size_t keys_at_once : {3UL, kKeysAtOnce}) {
        EXPECT_EQ(*CountChangedKeys(*keys, revision, {}, keys_at_once), changed.size());
      }
    }
  }
}

TEST(Moment, DoesNotCallALeaseEndedThatIsThere) {
  testing::BoltBuckets buckets = testing::EtcdBuckets();
  const auto ended = [&] {
    const MemoryFile file(BoltFile(buckets).bytes());
    const auto keys = KeySpace::Open(file, file.size());
    return ReadMoment(*keys, 4, {})->ended_leases;
  };
  EXPECT_TRUE(ended().empty());
  buckets["lease"].values.clear();
  EXPECT_EQ(ended(), std::vector<std::uint64_t>{kLeaseOfEtcdBuckets});
}

}  // namespace
}  // namespace warden::mvcc
