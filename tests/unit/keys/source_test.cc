// Tests the source of a key restore from the archive: a base that is read in place, and its
// changes.
#include "exporter/keys/source.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/unit/archive/recorded.h"
#include "tests/unit/keys/fake_edits.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::keys {
namespace {

class ArchivedSourceTest : public ::testing::Test {
 protected:
  using Versions = std::map<std::string, std::pair<std::int64_t, std::string>>;

  ArchivedSourceTest() {
    history_.Play(30);
    base_ = writer_.AddBackup(history_, backup::kNow);
    history_.Play(30);
    writer_.Record(history_, *base_.revision - 1, 1);
    config_.backup.emplace().directory = catalogue_;
    config_.backup->archive.emplace();
    clock_.Advance(Seconds(3'600));
  }

  Result<std::unique_ptr<OpenedSource>> OpenAt(std::int64_t revision) {
    SourceOptions wanted{.request = request_};
    wanted.request.target.revision = revision;
    return OpenSource(wanted, {}, options_, context_, context_.env);
  }

  static Versions Read(const RestoreSource& source) {
    Versions versions;
    const auto add = [&](const mvcc::Entry& entry) {
      const mvcc::Record& record = entry.record;
      const auto version = std::pair(record.revision.main, std::string(record.value));
      EXPECT_TRUE(versions.emplace(record.key, version).second) << record.key;
      return Status();
    };
    EXPECT_TRUE(Past::At(source.keys, source.revision, {}, source.changes)->ForEach(add, {}).ok());
    EXPECT_TRUE(source.verify().ok());
    return versions;
  }

  Versions Written(std::int64_t revision) const {
    Versions versions;
    for (const std::size_t place : history_.Visible(revision)) {
      const testing::Written& each = history_.records()[place];
      versions[each.fields.key] = {each.revision.main, each.fields.value};
    }
    return versions;
  }

  const testing::TempDir directory_;
  const Files::Path catalogue_ = directory_ / "backups";
  PosixFiles files_;
  archive::ArchiveWriter writer_{files_, catalogue_};
  testing::History history_{1};
  backup::Manifest base_;
  config::ClusterConfig config_;
  const recovery_point::Request request_{
      .source = "latest", .cluster = &config_, .prefers_backup = true, .opens_keys = true};
  testing::FakeClock clock_;
  testing::FakeCluster cluster_;
  testing::FakeEdits edits_;
  const Context context_{{.files = files_, .clock = clock_}, cluster_, edits_};
  RestoreOptions options_;
};

TEST_F(ArchivedSourceTest, ConnectsBeforeItEntersTheBackupDirectory) {
  // The backup is gone if it is opened after the first contact.
  cluster_.OnObserve([&](const Deadline& deadline) {
    files_.Remove(catalogue_ / base_.file).IgnoreError("an earlier call has removed it");
    return std::make_shared<testing::FinishedObservation>(etcd::ClusterView(), deadline.at);
  });
  EXPECT_EQ(OpenAt(history_.last()).status().code(), Code::kNotFound);
}

TEST_F(ArchivedSourceTest, HasTheKeysOfEveryRevision) {
  for (std::int64_t revision = *base_.revision; revision <= history_.last(); ++revision) {
    const auto opened = OpenAt(revision);
    ASSERT_TRUE(opened.ok()) << opened.status().message();
    EXPECT_EQ(Read((*opened)->source.value()), Written(revision)) << revision;
  }
}

TEST_F(ArchivedSourceTest, WritesNeitherTheBaseNorOverwrittenValues) {
  const auto opened = OpenAt(history_.last());
  ASSERT_TRUE(opened.ok()) << opened.status().message();
  const Versions visible = Written(history_.last());
  const auto check = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    EXPECT_GT(record.revision.main, *base_.revision);
    EXPECT_TRUE(record.is_tombstone ||
                visible.at(std::string(record.key)).first == record.revision.main);
    return true;
  };
  EXPECT_TRUE((*opened)->point.snapshot->keys().ForEach(check, {}).ok());
}

TEST_F(ArchivedSourceTest, ReusesTheBaseThatTheSearchForTheDeletionHasVerified) {
  const auto& records = history_.records();
  const auto deleted = std::find_if(records.rbegin(), records.rend(),
                                    [](const testing::Written& each) { return each.is_tombstone; });
  kubernetes::Selector selector{.names = {deleted->fields.key}};
  auto before = history::FindStateBefore(request_, {}, selector, {}, context_.env);
  ASSERT_TRUE(before.ok()) << before.status().message();
  ASSERT_NE(before->request.known_base, nullptr);
  const auto opened =
      OpenSource({.request = before->request}, {}, options_, context_, context_.env);
  ASSERT_TRUE(opened.ok()) << opened.status().message();
  EXPECT_EQ(&(*opened)->source->keys, before->request.known_base->snapshot->keys.get());
}

TEST_F(ArchivedSourceTest, RefusesADamagedBase) {
  // Only the checksum can reveal a change of the last byte of a page.
  std::string bytes = *files_.ReadAll(catalogue_ / base_.file, 1 << 20);
  bytes[bytes.size() - kSha256Bytes - 1] ^= 1;
  std::ofstream(catalogue_ / base_.file) << bytes;
  for (const std::int64_t revision : {*base_.revision, history_.last()}) {
    EXPECT_EQ(OpenAt(revision).status().code(), Code::kDataLoss);
  }
}

TEST_F(ArchivedSourceTest, RefusesADamagedSegment) {
  for (const auto& entry : std::filesystem::recursive_directory_iterator(catalogue_)) {
    if (entry.path().string().ends_with(".seg.zst")) writer_.Damage(entry.path());
  }
  EXPECT_EQ(OpenAt(history_.last()).status().code(), Code::kDataLoss);
}

}  // namespace
}  // namespace warden::keys
