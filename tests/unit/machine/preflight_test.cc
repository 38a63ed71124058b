// The preflight checks must report each setting that would keep etcd from starting or joining.
#include "exporter/machine/preflight.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/base/text.h"
#include "exporter/machine/etcd_log.h"
#include "tests/unit/support/certificates.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/no_resolver.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::machine {
namespace {

class StartChecks : public ::testing::Test {
 protected:
  // The subjects of the errors.
  std::string Errors() {
    std::string subjects;
    for (const Finding& each : CheckStart(
             etcd_, conditions_, {.files = files_, .clock = clock_, .resolver = resolver_})) {
      if (each.severity == Severity::kError) subjects += each.subject;
    }
    return subjects;
  }

  testing::TempDir directory_;
  PosixFiles files_;
  SystemClock clock_;
  testing::NoResolver resolver_;
  InstalledEtcd etcd_{.source = "etcd.service",
                      .peer_urls = {"http://127.0.0.1:2380"},
                      .settings = {.flags = {{"name", "a"}}, .environment = {}},
                      .image_version = "3.5.21"};
  StartConditions conditions_{.version = "3.5.9", .other_peer_urls = {"http://127.0.0.2:2380"}};
};

TEST_F(StartChecks, RefuseSettingsThatStopEtcdOrItsCluster) {
  EXPECT_EQ(Errors(), "");
  etcd_.settings.environment = {{"ETCD_NAME", "a"}};
  EXPECT_EQ(Errors(), "flags");
  etcd_.settings.environment = {{"ETCD_FORCE_NEW_CLUSTER", "true"}};
  EXPECT_EQ(Errors(), "force-new-cluster");
  etcd_.settings.environment.clear();
  conditions_.version = "3.6.4";
  EXPECT_EQ(Errors(), "version");
}

TEST_F(StartChecks, RefuseAddressesThatOtherMembersCannotReach) {
  conditions_.other_peer_urls = {"http://192.0.2.2:2380"};
  EXPECT_EQ(Errors(), "address") << "the peer URL is a loopback address";
  etcd_.peer_urls = {"http://192.0.2.1:2380"};
  EXPECT_EQ(Errors(), "address") << "etcd listens only at localhost by default";
  etcd_.settings.flags["listen-peer-urls"] = "http://192.0.2.1:2380";
  EXPECT_EQ(Errors(), "address") << "the address is not on this machine";
  etcd_.settings.flags["listen-peer-urls"] = "http://0.0.0.0:2380";
  EXPECT_EQ(Errors(), "") << "NAT can pass the address on";
  conditions_.live_peer_urls = {"http://127.0.0.1:1"};
  EXPECT_EQ(Errors(), "address");
}

TEST_F(StartChecks, RefuseAPeerCertificateThatOtherMembersWouldRefuse) {
  testing::CertificateAuthority authority(directory_, "ca");
  testing::CertificateAuthority untrusted_ca(directory_, "stranger");
  etcd_.peer_urls = {"https://127.0.0.1:2380"};
  etcd_.peer_ca_file = authority.file();
  etcd_.peer_cert_file = authority.Issue("good").cert;
  EXPECT_EQ(Errors(), "");
  for (const auto& file : {authority.Issue("expired", {.not_after_seconds = -60}).cert,
                           authority.Issue("moved", {.names = "IP:192.0.2.1"}).cert,
                           untrusted_ca.Issue("foreign").cert, directory_.path() / "missing"}) {
    etcd_.peer_cert_file = file;
    EXPECT_EQ(Errors(), "peer-certificate") << file;
  }
}

TEST_F(StartChecks, FailUnlessTheirErrorsAreIgnored) {
  const Findings findings = {
      {.severity = Severity::kError, .subject = kSpaceCheck, .found = "full"},
      {.severity = Severity::kNotChecked, .subject = kVersionCheck, .found = "unknown"}};
  testing::RecordedProgress progress;
  const Status refused = ReportPreflight(findings, {}, progress);
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.message(), {"full", "--ignore space"}));
  testing::ExpectGoldenText("machine_preflight", Join(progress.steps, "\n") + "\n");
  EXPECT_TRUE(ReportPreflight(findings, {"space"}, progress).ok());
}

TEST_F(StartChecks, ReadPodLogFindsTheKubeletsLogFile) {
  const Files::Path logs = directory_.path() / "kube-system_etcd-cp-1_0a1b" / "etcd";
  ASSERT_TRUE(files_.MakeDirectories(logs).ok());
  ASSERT_TRUE(
      WriteAtomically(files_, logs / "3.log", "panic: no space\nmain.main()\n\tmain.go:1\n").ok());
  EXPECT_EQ(ReadPodLog(files_, directory_.path()).lines.at(0), "panic: no space");
}

}  // namespace
}  // namespace warden::machine
