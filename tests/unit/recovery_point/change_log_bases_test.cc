// Tests that the archive's change log reads each base from its own backup.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "exporter/history/change_log.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::history {
namespace {

using ValuesByKey = std::map<std::string, std::string>;

ValuesByKey ReadBase(ChangeLog& log, std::int64_t base) {
  ValuesByKey values;
  const auto apply = [&](const Change& change) {
    const std::string key(change.record.key);
    values[key] = change.record.value;
    if (change.record.is_tombstone) values.erase(key);
  };
  const Status visited = log.VisitBase(
      base, [](std::string_view) { return true; }, apply);
  EXPECT_TRUE(visited.ok()) << visited.message();
  return values;
}

ValuesByKey ListWritten(const testing::History& written, std::int64_t revision) {
  ValuesByKey values;
  for (const std::size_t place : written.Visible(revision)) {
    values[written.records()[place].fields.key] = written.records()[place].fields.value;
  }
  return values;
}

TEST(ChangeLogBases, EachVisitReadsTheBaseThatItAsksFor) {
  const testing::TempDir directory;
  config::ClusterConfig cluster;
  cluster.backup.emplace().directory = directory / "backups";
  cluster.backup->archive.emplace();
  PosixFiles files;
  archive::ArchiveWriter writer(files, cluster.backup->directory);
  testing::History written(1);
  written.Play(10);
  const std::int64_t older = writer.AddBackup(written, backup::kNow).revision.value_or(0);
  written.Play(10);
  const std::int64_t newer =
      writer.AddBackup(written, backup::kNow + Milliseconds(1)).revision.value_or(0);
  written.Play(10);
  writer.Record(written, older - 1, 1);
  ASSERT_NE(ListWritten(written, older), ListWritten(written, newer));

  testing::FakeClock clock;
  clock.Advance(Seconds(3'600));
  const Env env{.files = files, .clock = clock};
  const recovery_point::Request request{.source = "latest", .cluster = &cluster};
  const auto log = OpenChangeLog(request, {}, env);
  ASSERT_TRUE(log.ok()) << log.status().message();
  for (const std::int64_t base : {newer, older, older, newer}) {
    ASSERT_EQ((*log)->BaseBefore(base + 1), base);
    EXPECT_EQ(ReadBase(**log, base), ListWritten(written, base)) << "revision " << base;
  }
}

}  // namespace
}  // namespace warden::history
