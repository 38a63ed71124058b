// The file of a run, and what is cleared away before the next one.
#include "exporter/restore/run/journal.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/base/record_store.h"
#include "tests/unit/restore/run/planned.h"

namespace warden::restore {
namespace {

using testing::MemoryFiles;
using Path = Files::Path;

Journal Whole() {
  Journal journal{.id = kId, .plan_id = "p", .plan_digest = "d", .member = "b"};
  journal.state = RunState::kSwapping;
  journal.cluster = {.cluster_id = 1, .from = 2, .revision = 3, .plan_id = "p"};
  journal.peer_urls = {"http://b:1", "http://b:2"};
  journal.data_dir = "/d/etcd";
  journal.wal_dir = "/w/log";
  journal.snapshot = "/s.db";
  journal.writer = "/usr/bin/etcdutl";
  journal.writer_version = "3.5.21";
  journal.staging = {.name = "b", .data_dir = "/d/etcd.restore-" + kId, .wal_dir = "/w/x"};
  journal.moves = {{"/a", "/b"}, {"/c", "/d"}};
  journal.moved = 1;
  journal.error = "none";
  return journal;
}

TEST(Journal, SurvivesItsFile) {
  const Journal journal = Whole();
  const Result<Journal> read = ParseRecord<Journal>(DumpJson(ToJson(journal)));
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(DumpJson(ToJson(*read)), DumpJson(ToJson(journal)));
  EXPECT_EQ(read->peer_urls, journal.peer_urls);
  EXPECT_EQ(read->writer_version, journal.writer_version);
  EXPECT_EQ(read->cluster, journal.cluster);
  EXPECT_EQ(read->staging, journal.staging);
  EXPECT_EQ(read->moves, journal.moves);
}

TEST(Journal, MayLackWhatCameLater) {
  ParsedJson json = ToJson(Whole());
  json.erase("peer_urls");
  json.erase("writer_version");
  json.erase("cluster");
  EXPECT_TRUE(ParseRecord<Journal>(json.dump()).ok());
  json.erase("writer");
  EXPECT_EQ(ParseRecord<Journal>(json.dump()).status().code(), Code::kDataLoss);
}

TEST(LockRuns, RemovesWhatACrashHasLeftHalfWritten) {
  MemoryFiles files;
  const std::vector<Path> half = {"/d/etcd.restore-" + kId + ".json.partial",
                                  "/d/etcd.restore-probe.partial",
                                  "/d/etcd/restore-" + kId + ".json.partial",
                                  "/d/etcd/etcd.restore-probe.partial",
                                  "/w/etcd.restore-probe.partial",
                                  "/w/log/etcd.restore-probe.partial"};
  const std::vector<Path> others = {"/d/etcd.restore-" + kId + ".json",
                                    "/d/etcd.restore-x.json.partial",
                                    "/d/other.restore-probe.partial",
                                    "/d/etcd/member/snap/db",
                                    "/w/log/0.wal",
                                    "/w/log/0.wal.partial",
                                    "/w/etcd.restore-" + kId + ".json.partial"};
  for (const auto* paths : {&half, &others}) {
    for (const Path& path : *paths) Put(files, path, "x");
  }
  ASSERT_TRUE(LockRuns(files, "/d/etcd", "/w/log").ok());
  for (const Path& path : half) EXPECT_FALSE(files.Stat(path).ok()) << path;
  for (const Path& path : others) EXPECT_TRUE(files.Stat(path).ok()) << path;
}

TEST(LockRuns, LetsNobodyElseIn) {
  MemoryFiles files;
  ASSERT_TRUE(files.MakeDirectories("/d").ok());
  const auto first = LockRuns(files, "/d/etcd");
  ASSERT_TRUE(first.ok());
  EXPECT_EQ(LockRuns(files, "/d/etcd").status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(LockRuns(files, "/d/other").ok());
}

}  // namespace
}  // namespace warden::restore
