// An archive in memory, and random histories for it.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/archive/assemble.h"
#include "exporter/archive/merge.h"
#include "exporter/archive/recorder.h"
#include "exporter/archive/store.h"
#include "exporter/backup/manifest.h"
#include "exporter/backup/summary_cache.h"
#include "tests/unit/archive/mentions.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/mvcc/history.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/memory_files.h"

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

// An archive and its backups in `catalogue`.
class ArchiveWriter {
 public:
  ArchiveWriter(Files& files, const Files::Path& catalogue)
      : store_(files, catalogue), catalogue_(catalogue) {
    EXPECT_TRUE(files.MakeDirectories(catalogue).ok());
  }

  // A linearizable read answers with the revision.
  void Confirm(Recorder& recorder, std::int64_t revision) const {
    recorder.NotePulse({.revision = revision, .at = clock_.Now(), .steady = clock_.Steady()});
  }

  // Follows the history from the revision behind `after` on, in segments of random size.
  void Record(const testing::History& history, std::int64_t after, std::uint32_t seed) {
    std::mt19937 random(seed);
    Recorder recorder(store_, clock_, {.segment_time = Seconds(5), .keys = [&] { return keys_; }});
    ASSERT_TRUE(recorder.Accept(FirstMessage(after)).ok());
    for (std::int64_t revision = after + 1; revision <= history.last(); ++revision) {
      Confirm(recorder, revision - 1);
      clock_.Advance(Milliseconds(500));
      const Status taken = recorder.Accept(MessageWith(history, revision, revision));
      ASSERT_TRUE(taken.ok()) << taken.message();
      clock_.Advance(Seconds(random() % 3));
      ASSERT_TRUE(recorder.Look().ok());
    }
    Confirm(recorder, history.last());
    ASSERT_TRUE(recorder.Finish().ok());
  }

  ArchiveReader OpenReader() const { return *ArchiveReader::Open(&store_, nullptr, keys_); }
  std::vector<backup::Brief> Backups() const {
    return backup::Summarize(*backup::ListBackups(store_.files(), catalogue_))->backups;
  }

  Result<FoundMoment> Find(const ArchiveReader& reader, const Moment& moment) const {
    const auto open = [&](const backup::Brief& backup) {
      return OpenBase(store_.files(), catalogue_, backup, keys_, {});
    };
    const auto load = [&](const backup::Brief& backup) {
      return *backup::LoadManifest(store_.files(), catalogue_, backup);
    };
    return FindMoment({reader, Backups(), open, clock_.Now(), {}, load}, moment);
  }
  Result<FoundMoment> Find(const Moment& moment) const { return Find(OpenReader(), moment); }

  Result<backup::Manifest> Assemble(const Moment& moment) const {
    const ArchiveReader reader = OpenReader();
    WARDEN_ASSIGN_OR_RETURN(const FoundMoment found, Find(reader, moment));
    if (!found.is_replayed()) return found.base.manifest;
    return AssembleBackup(catalogue_, reader, found,
                          {.env = {.files = store_.files(), .clock = clock_}, .keys = keys_});
  }

  // Makes all merges that are due.
  Status MergeAll(const ArchiveStore& store) const {
    WARDEN_ASSIGN_OR_RETURN(const ArchiveListing listing, store_.List());
    const auto facts_of = [&](const SegmentFile& file) {
      const Result<Segment> segment = store_.Read(file);
      return segment.ok() ? std::optional(SegmentFacts::Of(*segment)) : std::nullopt;
    };
    const MergeRules rules{Seconds(300), Seconds(864'000), !keys_.empty()};
    for (const Merge& merge : PlanMerges(listing, facts_of, rules, clock_.Now())) {
      WARDEN_RETURN_IF_ERROR(ExecuteMerge(store, merge, keys_).status());
    }
    return {};
  }

  // Changes a byte in the middle of the file.
  void Damage(const Files::Path& path) const {
    std::string bytes = *store_.files().ReadAll(path, std::size_t{1} << 24);
    bytes[bytes.size() / 2] ^= 1;
    ASSERT_TRUE(WriteAtomically(store_.files(), path, bytes).ok());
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
    backup::Sign(manifest, keys_);
    Files& files = store_.files();
    EXPECT_TRUE(backup::WriteSynced(files, catalogue_ / (manifest.file + ".partial"), file).ok());
    EXPECT_TRUE(backup::PublishBackup(files, catalogue_, manifest).ok());
    return manifest;
  }

 protected:
  testing::FakeClock clock_;
  ArchiveStore store_;
  Files::Path catalogue_;
  DigestKeys keys_;
  int backups_ = 0;
};

struct FilesInMemory {
  testing::MemoryFiles files_;
};

class ArchiveTest : public ::testing::Test, protected FilesInMemory, protected ArchiveWriter {
 protected:
  ArchiveTest() : ArchiveWriter(files_, backup::kDirectory) {}
};

}  // namespace warden::archive
