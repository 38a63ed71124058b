#include "exporter/doctor/down_members.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "exporter/doctor/host_problems.h"
#include "exporter/workload/containers.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::doctor {
namespace {

constexpr const char* kDownUrl = "http://127.0.0.1:2379";

diagnosis::Verdict OneUnreachable() {
  diagnosis::Verdict verdict;
  diagnosis::MemberVerdict& member = verdict.members.emplace_back();
  member.endpoint = kDownUrl;
  member.state = diagnosis::MemberState::kUnreachable;
  member.remedies = {"network"};
  verdict.findings = {{.cause = Cause::kNoConnection, .advice = "network", .member = kDownUrl}};
  return verdict;
}

machine::DownEtcd CrashedService() {
  return {.source = "etcd.service",
          .urls = {"http://0.0.0.0:2379"},
          .is_running = false,
          .log = {.lines = {"panic: invalid database"}}};
}

TEST(DownMembers, GetStartupFailureAdviceInsteadOfNetworkAdvice) {
  diagnosis::Verdict verdict = OneUnreachable();
  ASSERT_EQ(ExplainDownMembers({CrashedService()}, verdict).size(), 1U);
  EXPECT_EQ(verdict.findings.at(0).advice, FailureOf(machine::EndCause::kDatabaseCorrupt).advice);
  EXPECT_TRUE(verdict.findings.at(1).advice.empty());
  EXPECT_TRUE(verdict.members.at(0).remedies.empty());
}

TEST(DownMembers, LoseTheNetworkAdviceOnlyIfEnoughContainersAreStopped) {
  diagnosis::Verdict verdict = OneUnreachable();
  AccountForStoppedMembers(0, verdict);
  EXPECT_EQ(verdict.findings, OneUnreachable().findings);
  AccountForStoppedMembers(1, verdict);
  EXPECT_TRUE(verdict.findings.at(0).advice.empty());
}

TEST(DownMembers, AreNotExplainedWithoutEvidence) {
  machine::DownEtcd other = CrashedService();
  other.urls = {"http://127.0.0.1:2383"};
  machine::DownEtcd running = CrashedService();
  running.is_running = true;
  const machine::DownEtcd unreadable{.source = "etcd.service", .urls = {kDownUrl}};

  diagnosis::Verdict verdict = OneUnreachable();
  EXPECT_TRUE(ExplainDownMembers({other, running, unreadable}, verdict).empty());
  EXPECT_EQ(verdict.findings, OneUnreachable().findings);
  EXPECT_EQ(verdict.unchecked.size(), 1U);
}

TEST(DownMembers, IncludeARestartingContainerWithALongStackOnStderr) {
  const testing::TempDir directory;
  const std::filesystem::path engine = directory.Write(
      "engine", "#!/bin/sh\nexec >&2\necho 'panic: invalid database'\nseq -f %080g 500\n");
  std::filesystem::permissions(engine, std::filesystem::perms::owner_all);
  const workload::EtcdContainer container{
      .name = "etcd",
      .object = *ParseJson(R"({"State": {"Status": "restarting", "Running": true}})"),
      .published = "127.0.0.1:2379"};
  PosixFiles files;
  const auto containers = workload::OpenContainers(files, {engine, {container}});

  diagnosis::Verdict verdict = OneUnreachable();
  const auto down = ExplainDownMembers(containers->ListDown(), verdict);
  ASSERT_EQ(down.size(), 1U);
  EXPECT_EQ(down[0].end.value_or(machine::EtcdEnd()).cause, machine::EndCause::kDatabaseCorrupt);
}

TEST(HostProblems, ForceNewClusterFailsOnceListedHostsAreNotMembers) {
  const auto check = [](const std::string& flag, const std::string& initial_cluster) {
    testing::MemoryFiles files;
    const std::string unit = "[Service]\nExecStart=/usr/bin/etcd --name=a --data-dir=/data " +
                             flag + " --initial-cluster=" + initial_cluster + "\n";
    EXPECT_TRUE(files.MakeDirectories("/etc/systemd/system").ok());
    EXPECT_TRUE(WriteAtomically(files, "/etc/systemd/system/etcd.service", unit).ok());
    diagnosis::Verdict verdict;
    diagnosis::MemberVerdict& member = verdict.members.emplace_back();
    member.endpoint = kDownUrl;
    member.state = diagnosis::MemberState::kWorks;
    member.listed.emplace().name = "a";
    AddHostProblems(files, WallTime(), verdict);
    return verdict;
  };
  const std::string both = "a=http://a:2380,b=http://b:2380";
  const diagnosis::Verdict removed = check("--force-new-cluster", both);
  EXPECT_FALSE(removed.IsHealthy());
  EXPECT_TRUE(testing::HasParts(removed.findings.at(0).found, {"etcd.service", "not members: b"}));

  const diagnosis::Verdict alone = check("--force-new-cluster", "a=http://a:2380");
  EXPECT_TRUE(alone.IsHealthy());
  EXPECT_EQ(WorstOf(alone.findings), Severity::kWarning);

  EXPECT_TRUE(check("--force-new-cluster=false", "a=http://a:2380").findings.empty());
  const diagnosis::Verdict cleaned = check("", both);
  EXPECT_TRUE(cleaned.IsHealthy());
  EXPECT_TRUE(testing::HasParts(cleaned.findings.at(0).found, {"only member", "also lists b"}));
}

}  // namespace
}  // namespace warden::doctor
