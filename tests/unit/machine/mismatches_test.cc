// tests/long/misconfigurations checks the same comparison against real etcd.
#include "exporter/machine/mismatches.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/down_etcd.h"
#include "exporter/machine/outdated_end.h"
#include "exporter/machine/restart_check.h"
#include "tests/unit/support/certificates.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"

namespace warden::machine {
namespace {

using MismatchEffect = Mismatch::Effect;
using testing::HasParts;

// Three running members with matching settings, none of which works.
class MismatchesTest : public ::testing::Test {
 protected:
  MismatchesTest() {
    mvcc::MemberList list;
    for (std::size_t i = 0; i < setups_.size(); ++i)
      list.push_back({.id = i + 1, .name = fmt::format("m{}", i + 1), .peer_urls = {UrlOf(i)}});
    for (std::size_t i = 0; i < setups_.size(); ++i) {
      setups_[i] = {.source = "etcd.service",
                    .is_local_by_address = {{fmt::format("10.0.0.{}", i + 1), true}},
                    .binary = "/usr/bin/etcd",
                    .version = "3.5.21",
                    .stored = {i + 1, 0xA, list, "3.5.0", false, true}};
      SetPeerUrls(i, UrlOf(i));
      members_.push_back({.name = list[i].name,
                          .setup = setups_[i],
                          .peer_urls = {UrlOf(i)},
                          .is_running = true,
                          .accepts_peers = true});
    }
  }

  static std::string UrlOf(std::size_t i) { return fmt::format("http://10.0.0.{}:2380", i + 1); }
  void Set(std::size_t i, const std::string& flag, const std::string& value) {
    setups_[i].settings[flag] = {EtcdVariable(flag), value, "/etc/default/etcd"};
  }
  void SetPeerUrls(std::size_t i, const std::string& url) {
    Set(i, "listen-peer-urls", url);
    Set(i, "initial-advertise-peer-urls", url);
  }
  void UseAuthority(std::size_t i, testing::CertificateAuthority& ca,
                    const testing::CertificateOptions& options = {}) {
    Set(i, "peer-cert-file", "/pki/peer.crt");
    Set(i, "peer-trusted-ca-file", "/pki/ca.crt");
    setups_[i].certificates = {{"peer-cert-file", testing::ReadText(ca.Issue("p", options).cert)},
                               {"peer-trusted-ca-file", testing::ReadText(ca.file())}};
  }

  Mismatches MismatchesOf(std::size_t i) const {
    return FindMismatches(members_, MachineClock().Now())[i];
  }
  Mismatch OnlyMismatchOf(std::size_t i) const {
    const Mismatches found = MismatchesOf(i);
    EXPECT_EQ(found.size(), 1U);
    return found.empty() ? Mismatch() : found.front();
  }

  testing::TempDir directory_;
  std::array<EtcdSetup, 3> setups_;
  std::vector<ComparedMember> members_;
};

TEST_F(MismatchesTest, MissingFactsAreNoMismatch) {
  EXPECT_TRUE(MismatchesOf(0).empty());
  setups_[0] = {};
  for (std::size_t i = 0; i < members_.size(); ++i) EXPECT_TRUE(MismatchesOf(i).empty());
}

TEST_F(MismatchesTest, ANewSchemeIsReportedWithFileSettingAndBothValues) {
  SetPeerUrls(0, "https://10.0.0.1:2380");
  EXPECT_TRUE(
      HasParts(OnlyMismatchOf(0).problem.message(),
               {"ETCD_LISTEN_PEER_URLS in /etc/default/etcd", "https://10.0.0.1:2380", UrlOf(0)}));
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kOutage);
  EXPECT_FALSE(OnlyMismatchOf(0).prevents_new_cluster);  // it would get the advertised URL

  Set(0, "initial-advertise-peer-urls", UrlOf(0));
  EXPECT_TRUE(OnlyMismatchOf(0).prevents_new_cluster);
  members_[0].works = true;
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kAtRestart);
}

TEST_F(MismatchesTest, ForwardedStaleAndMovedUrlsAreNoOutage) {
  Set(0, "listen-peer-urls", "http://0.0.0.0:12380");
  EXPECT_TRUE(MismatchesOf(0).empty());
  members_[0].accepts_peers = false;
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kOutage);
  members_[0].is_running = false;
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kPossible);

  Set(1, "initial-advertise-peer-urls", "http://localhost:2380");
  EXPECT_TRUE(MismatchesOf(1).empty());

  SetPeerUrls(2, "http://10.0.9.3:2380");
  setups_[2].is_local_by_address = {{"10.0.0.3", false}, {"10.0.9.3", true}};
  members_[2].accepts_peers = false;
  EXPECT_EQ(OnlyMismatchOf(2).effect, MismatchEffect::kNewAddress);
  EXPECT_TRUE(HasParts(OnlyMismatchOf(2).problem.message(), {"http://10.0.9.3:2380", UrlOf(2)}));
}

TEST_F(MismatchesTest, AMissingAddressIsAnOutageOnlyIfEtcdFailedToBindIt) {
  members_[0].is_running = false;
  setups_[0].is_local_by_address["10.0.0.1"] = false;
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kPossible);
  setups_[0].failure = EtcdEnd{EndCause::kAddressMissing, "bind"};
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kOutage);
}

TEST_F(MismatchesTest, AnOldErrorIsNotStatedAsAPresentFact) {
  EtcdSetup& setup = setups_[0];
  setup.failure = EtcdEnd{EndCause::kAddressMissing,
                          "listen tcp 10.0.0.1:2380: bind: cannot assign requested address"};
  const InstalledEtcd etcd{.source = "etcd.service"};
  setup.resolved_failure = DescribeOutdatedEnd(etcd, setup, Env{});
  const DownEtcd down{.source = etcd.source, .is_running = false, .setup = setup};
  const Finding finding = ExplainDownEtcd(down).value().finding;
  EXPECT_TRUE(HasParts(finding.found + finding.advice.Format(),
                       {"has this address now", "network-online.target"}));
  EXPECT_EQ(finding.found.find("does not have"), std::string::npos);

  setup.is_local_by_address["10.0.0.1"] = false;
  EXPECT_TRUE(DescribeOutdatedEnd(etcd, setup, Env{}).ok());
}

TEST_F(MismatchesTest, OnlyTheSameAndTheNextMinorVersionFitTheData) {
  for (const int minor : {4, 5, 6, 7}) {
    setups_[0].version = fmt::format("3.{}.1", minor);
    EXPECT_EQ(HasEffect(MismatchesOf(0), MismatchEffect::kOutage), minor == 4 || minor == 7)
        << minor;
  }
  EXPECT_TRUE(
      HasParts(OnlyMismatchOf(0).problem.message(), {"3.7.1", "/usr/bin/etcd", "3.5", "3.6"}));
  EXPECT_TRUE(OnlyMismatchOf(0).prevents_new_cluster);

  setups_[1].stored.cluster_version = "3.0.0";  // as in a cluster that has just formed
  EXPECT_TRUE(MismatchesOf(1).empty());
  setups_[0].version = "3.4.1";
  setups_[0].stored.is_downgrading = true;
  EXPECT_TRUE(MismatchesOf(0).empty());
}

TEST_F(MismatchesTest, AnotherAuthorityIsReportedAtTheOddMemberOnly) {
  testing::CertificateAuthority usual(directory_, "usual");
  testing::CertificateAuthority other(directory_, "other");
  for (std::size_t odd = 0; odd < members_.size(); ++odd) {
    for (std::size_t i = 0; i < members_.size(); ++i) UseAuthority(i, i == odd ? other : usual);
    for (std::size_t i = 0; i < members_.size(); ++i) EXPECT_EQ(MismatchesOf(i).empty(), i != odd);
    EXPECT_TRUE(HasParts(OnlyMismatchOf(odd).problem.message(),
                         {"/pki/peer.crt", "ETCD_PEER_CERT_FILE", "CN=other", "CN=usual"}));
    EXPECT_TRUE(OnlyMismatchOf(odd).prevents_new_cluster);
  }
  // During a rotation, all members trust both.
  for (EtcdSetup& setup : setups_) {
    setup.certificates["peer-trusted-ca-file"] =
        testing::ReadText(usual.file()) + testing::ReadText(other.file());
  }
  EXPECT_TRUE(MismatchesOf(2).empty());
}

TEST_F(MismatchesTest, APeerCertificateMustBeCurrentAndValidForClients) {
  testing::CertificateAuthority ca(directory_);
  UseAuthority(0, ca, {.not_after_seconds = -60});
  EXPECT_TRUE(HasParts(OnlyMismatchOf(0).problem.message(), {"/pki/peer.crt", "expired"}));
  UseAuthority(0, ca, {.uses = "serverAuth"});
  EXPECT_TRUE(HasParts(OnlyMismatchOf(0).problem.message(), {"clientAuth"}));
  members_[0].has_peers = false;
  EXPECT_TRUE(MismatchesOf(0).empty());
}

TEST_F(MismatchesTest, TheDaemonReportsARenewedCertificateOfAWorkingMemberButNotItsExpiry) {
  testing::CertificateAuthority ca(directory_);
  setups_[1].uses_data_dir = true;
  const auto find = [&] {
    return FindRestartProblems({setups_[1]}, setups_[1].stored.members, MachineClock().Now());
  };
  UseAuthority(1, ca);
  EXPECT_TRUE(find().empty());
  UseAuthority(1, ca, {.uses = "serverAuth"});
  EXPECT_TRUE(HasParts(find()[2].message(), {"/pki/peer.crt", "clientAuth"}));
  UseAuthority(1, ca, {.not_after_seconds = -60});
  EXPECT_TRUE(find().empty());
}

TEST_F(MismatchesTest, TheAllowedNamesMustCoverThePeers) {
  testing::CertificateAuthority ca(directory_);
  for (std::size_t i = 0; i < members_.size(); ++i) UseAuthority(i, ca);
  Set(0, "peer-cert-allowed-cn", "other,p");
  EXPECT_TRUE(MismatchesOf(0).empty());
  Set(0, "peer-cert-allowed-cn", "other");
  EXPECT_TRUE(
      HasParts(OnlyMismatchOf(0).problem.message(), {"ALLOWED_CN", "other", "m2, m3", "\"p\""}));
}

TEST_F(MismatchesTest, AnInitialClusterIsComparedOnlyWithHostsOfAnotherCluster) {
  Set(0, "initial-cluster", "m1=" + UrlOf(0) + ",m2=" + UrlOf(1) + ",retired=http://10.0.0.9:2380");
  setups_[0].stored.members.resize(1);
  EXPECT_TRUE(MismatchesOf(0).empty());
  setups_[1].stored.cluster_id = 0xB;
  EXPECT_TRUE(
      HasParts(OnlyMismatchOf(0).problem.message(), {"ETCD_INITIAL_CLUSTER", "m2", "only m1"}));
}

TEST_F(MismatchesTest, SystemdsReasonLastsUntilEtcdIsReady) {
  std::vector<std::string> journal = {
      "etcd.service: start operation timed out. Terminating.",
      "etcd.service: Failed with result 'timeout'.", "Failed to start etcd.service - etcd.",
      "Starting etcd.service - etcd...", R"({"level":"info","msg":"Running: "})"};
  ServiceExit exit = FindServiceExit(journal).value();
  exit.limit = {"TimeoutStartSec", "5", "/etc/systemd/system/etcd.service"};
  setups_[0].service_exit = exit;
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kLastExit);
  EXPECT_TRUE(
      HasParts(OnlyMismatchOf(0).problem.message(), {"timed out", "raise TimeoutStartSec"}));
  SetPeerUrls(0, "https://10.0.0.1:2380");  // the timeout is then a symptom
  EXPECT_EQ(OnlyMismatchOf(0).effect, MismatchEffect::kOutage);

  journal.emplace_back(R"({"level":"info","msg":"ready to serve client requests"})");
  EXPECT_FALSE(FindServiceExit(journal));
  journal.emplace_back("etcd.service: Failed with result 'oom-kill'.");
  EXPECT_EQ(FindServiceExit(journal).value().reason, ServiceExit::Reason::kOutOfMemory);
}

TEST_F(MismatchesTest, OnlyRecentErrorsAreQuotedAndEachOnce) {
  const std::vector<std::string> journal = {
      "2026-01-02T03:00:00+0100 h etcd[7]: 2026-01-02 W | rafthttp: long ago",
      "2026-01-02T04:00:00+0100 h etcd[7]: 2026-01-02 W | rafthttp: peer 1a failed",
      "2026-01-02T04:00:01+0100 h etcd[7]: 2026-01-02 W | rafthttp: peer 2b failed",
      "2026-01-02T04:00:02+0100 h etcd[7]: 2026-01-02 E | etcdserver: request timed out"};
  setups_[0].errors =
      ListCurrentErrors(KeepRecentLines(journal, *ParseTime("2026-01-02T03:01:00Z")));
  ASSERT_EQ(setups_[0].errors.size(), 2U);
  EXPECT_TRUE(HasParts(DescribeUnknownCause(setups_[0]), {"unknown", "peer 2b", "timed out"}));
}

TEST_F(MismatchesTest, SetupRecordsTheOverridingFileAndNoPrivateKey) {
  testing::CertificateAuthority ca(directory_);
  const testing::CertificateFiles pair = ca.Issue("peer");
  const auto both =
      directory_.Write("both.pem", testing::ReadText(pair.key) + testing::ReadText(pair.cert));
  InstalledEtcd etcd{.source = "etcd.service", .data_dir = both.parent_path() / "data"};
  etcd.settings.environment = {{"ETCD_LISTEN_PEER_URLS", "https://127.0.0.1:2380"},
                               {"ETCD_PEER_CERT_FILE", both.string()},
                               {"ETCD_PEER_KEY_FILE", ca.Issue("other").key.string()},
                               {"ETCD_AUTH_TOKEN", "secret"}};
  etcd.peer_cert_file = both;
  etcd.settings_files = {directory_.Write("unit", "Environment=ETCD_LISTEN_PEER_URLS=a\n"),
                         directory_.Write("env", "ETCD_LISTEN_PEER_URLS=b\n"),
                         directory_.Write("comments", "# ETCD_LISTEN_PEER_URLS=c\n")};
  const EtcdSetup setup = ReadEtcdSetup(etcd, "3.5.21", {}, false, Env{});
  EXPECT_EQ(setup.Get("listen-peer-urls").file, etcd.settings_files[1].string());
  EXPECT_EQ(setup.certificates.at("peer-cert-file"), testing::ReadText(pair.cert));
  EXPECT_EQ(setup.key_errors.size(), 1U);
  EXPECT_EQ(DumpJson(WriteRecord(setup)).find("secret"), std::string::npos);
}

TEST_F(MismatchesTest, V2DataLeadsToARebuildOnlyIfNoMemberIsRunning) {
  EXPECT_TRUE(HasParts(AdviseOnEnd(EndCause::kV2Data, "m1").Format(),
                       {"member replace m1 --force",
                        "Only if no member is running, `etcd-warden recover --from-member m1`"}));
}

TEST_F(MismatchesTest, ADiskIsNoLongerFullOnceAWalFileFits) {
  testing::MemoryFiles files;
  ASSERT_TRUE(files.MakeDirectories("/data").ok());
  const InstalledEtcd etcd{.source = "etcd.service", .data_dir = "/data"};
  setups_[0].failure = EtcdEnd{EndCause::kDiskFull, "no space left on device"};
  files.SetFreeBytes(datadir::kWalFileBytes - 1);
  EXPECT_TRUE(DescribeOutdatedEnd(etcd, setups_[0], {.files = files}).ok());
  files.SetFreeBytes(datadir::kWalFileBytes);
  EXPECT_TRUE(
      HasParts(DescribeOutdatedEnd(etcd, setups_[0], {.files = files}).message(), {"free now"}));
}

TEST_F(MismatchesTest, MissingAndV2DataAreCheckedAgain) {
  const InstalledEtcd etcd{.source = "etcd.service"};
  EtcdSetup setup{.version = "3.6.1"};
  const auto explain = [&] {
    setup.resolved_failure = DescribeOutdatedEnd(etcd, setup, Env{});
    const DownEtcd down{.source = etcd.source, .is_running = false, .setup = setup};
    return ExplainDownEtcd(down).value().finding.found;
  };
  setup.failure = EtcdEnd{EndCause::kV2Data, "illegal v2store content"};
  EXPECT_TRUE(HasParts(explain(), {"v2 API data", "as of that exit"}));
  setup.version = "3.5.21";
  EXPECT_TRUE(HasParts(explain(), {"3.5.21 accepts v2 data"}));

  setup.failure = EtcdEnd{EndCause::kDataMissing, "member 1 has already been bootstrapped"};
  EXPECT_TRUE(HasParts(explain(), {"is empty", "as of that exit"}));
  setup.stored.id = 1;
  EXPECT_TRUE(HasParts(explain(), {"has a member's data now"}));
}

TEST_F(MismatchesTest, ARejectedFlagIsLocatedInItsOwnFile) {
  const auto unit = directory_.Write("unit", "ExecStart=/usr/bin/etcd --old-token=secret\n");
  InstalledEtcd etcd{.source = "etcd.service", .data_dir = unit.parent_path() / "data"};
  etcd.settings = {.flags = {{"old-token", "secret"}}, .environment = {{"ETCD_DATA_DIR", "data"}}};
  etcd.settings_files = {unit, directory_.Write("env", "ETCD_DATA_DIR=data\n")};
  const EtcdLog log{.lines = {"flag provided but not defined: -old-token"},
                    .command = "journalctl"};
  const EtcdSetup setup = ReadEtcdSetup(etcd, "3.6.1", log, false, Env{});
  const std::string advice = AdviseOnEndIn(setup, setup.failure.value(), "m1").Format();
  EXPECT_TRUE(advice.ends_with("The flag is in " + unit.string())) << advice;
  EXPECT_EQ(DumpJson(WriteRecord(setup)).find("secret"), std::string::npos);
}

}  // namespace
}  // namespace warden::machine
