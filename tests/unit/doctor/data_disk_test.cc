#include "exporter/doctor/data_disk.h"

#include <gtest/gtest.h>

#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/view_builder.h"

namespace warden::doctor {
namespace {

TEST(DataDisks, AreReportedWhenFullAndOnlyForThisCluster) {
  testing::MemoryFiles files;
  std::vector<machine::InstalledEtcd> installed(2);
  installed[0].peer_urls = testing::MakeMember(2).peer_urls;
  installed[0].data_dir = "/data";
  installed[0].wal_dir = "/wal";
  installed[1].peer_urls = testing::MakeMember(4).peer_urls;
  installed[1].data_dir = "/other";

  files.SetFreeBytes(100'000'000);
  EXPECT_TRUE(CheckDataDisks(files, installed, testing::MakeList(3)).empty());

  files.SetFreeBytes(1'000'000);
  const Findings findings = CheckDataDisks(files, installed, testing::MakeList(3));
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(WorstOf(findings), Severity::kWarning);
  EXPECT_TRUE(testing::HasParts(findings[0].subject + findings[0].found, {"m2", "/data"}));
  EXPECT_TRUE(testing::HasParts(findings[1].found, {"/wal"}));
}

TEST(DataDisks, MakeAMemberUnhealthyWhenFull) {
  testing::MemoryFiles files;
  const etcd::Member listed = testing::MakeMember(1);
  ASSERT_TRUE(files.MakeDirectories("/etc/systemd/system").ok());
  const std::string unit =
      "[Service]\nExecStart=/usr/bin/etcd --data-dir=/data --initial-advertise-peer-urls=" +
      listed.peer_urls.at(0) + "\n";
  ASSERT_TRUE(WriteAtomically(files, "/etc/systemd/system/etcd.service", unit).ok());
  diagnosis::Verdict verdict;
  diagnosis::MemberVerdict& member = verdict.members.emplace_back();
  member.listed = listed;
  member.state = diagnosis::MemberState::kWorks;
  member.answers = true;

  files.SetFreeBytes(100'000'000);
  AddFullDisks(files, verdict);
  EXPECT_TRUE(verdict.IsHealthy());
  files.SetFreeBytes(1'000'000);
  AddFullDisks(files, verdict);
  EXPECT_FALSE(verdict.IsHealthy());
}

}  // namespace
}  // namespace warden::doctor
