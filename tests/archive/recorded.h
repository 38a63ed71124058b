// An archive in memory, and random histories for it.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/archive/recorder.h"
#include "exporter/archive/store.h"
#include "exporter/backup/manifest.h"
#include "tests/backup/backups.h"
#include "tests/mvcc/history.h"
#include "tests/support/fake_clock.h"
#include "tests/support/memory_files.h"

namespace warden::archive {

inline constexpr std::uint64_t kClusterId = 0xef37ad9dc622a7c4;

inline etcd::KeyEvent EventOf(const testing::Written& written) {
  return {.revision = written.revision.main,
          .is_delete = written.is_tombstone,
          .record = written.Value(),
          .lease = written.fields.lease};
}

inline etcd::WatchMessage FirstMessage(std::int64_t revision) {
  return {
      .cluster_id = kClusterId, .revision = revision, .is_first = true, .ends_a_revision = true};
}

// The changes of the revisions from `first` to `last`, in one message.
inline etcd::WatchMessage MessageWith(const testing::History& history, std::int64_t first,
                                      std::int64_t last) {
  etcd::WatchMessage message{
      .cluster_id = kClusterId, .revision = history.last(), .ends_a_revision = true};
  for (const testing::Written& written : history.records()) {
    const std::int64_t revision = written.revision.main;
    if (revision >= first && revision <= last) message.events.push_back(EventOf(written));
  }
  return message;
}

class ArchiveTest : public ::testing::Test {
 protected:
  ArchiveTest() { EXPECT_TRUE(files_.MakeDirectories(backup::kDirectory).ok()); }

  // Follows the history from the revision behind `after` on, in segments of random size.
  void Record(const testing::History& history, std::int64_t after, std::uint32_t seed) {
    std::mt19937 random(seed);
    Recorder recorder(store_, clock_, {.segment_time = Seconds(5)});
    ASSERT_TRUE(recorder.Accept(FirstMessage(after)).ok());
    for (std::int64_t revision = after + 1; revision <= history.last(); ++revision) {
      const Status taken = recorder.Accept(MessageWith(history, revision, revision));
      ASSERT_TRUE(taken.ok()) << taken.message();
      clock_.Advance(Seconds(random() % 3));
      ASSERT_TRUE(recorder.Look().ok());
    }
    ASSERT_TRUE(recorder.Sync().ok());
  }

  // A backup with that database.
  backup::Manifest AddBackup(const testing::History& history, WallTime created) {
    const std::string database = testing::BoltFile(history.Buckets(), {.page_size = 1024}).bytes();
    const std::string file = database + testing::Sha256(database);
    backup::Manifest manifest =
        backup::MakeManifest(backup::MakeId(created, static_cast<std::uint32_t>(++backups_)), file);
    manifest.cluster_id = kClusterId;
    manifest.revision = history.last();
    manifest.verification_level = 2;
    manifest.created = created;
    manifest.started = created;
    EXPECT_TRUE(
        backup::WriteSynced(files_, backup::kDirectory / (manifest.file + ".partial"), file).ok());
    EXPECT_TRUE(backup::PublishBackup(files_, backup::kDirectory, manifest).ok());
    return manifest;
  }

  testing::MemoryFiles files_;
  testing::FakeClock clock_;
  ArchiveStore store_{files_, backup::kDirectory};
  int backups_ = 0;
};

}  // namespace warden::archive
