#include "exporter/doctor/cluster.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/doctor/allowed_fields.h"
#include "exporter/health/assess.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/incident.h"
#include "tests/unit/support/transcript.h"
#include "tests/unit/support/view_builder.h"

namespace warden::doctor {
namespace {

using testing::FailStatus;
using testing::FakeClock;
using testing::kForeignClusterId;
using testing::kViewTime;
using testing::MakeList;
using testing::MakeView;

// "severity subject: found -> advice", a line each.
std::string Text(const Findings& checks) {
  std::string text;
  for (const Finding& check : checks) {
    text += std::string(SeverityName(check.severity)) + " " + check.subject + ": " + check.found +
            (check.advice.empty() ? "" : " -> " + check.advice.Format()) + "\n";
  }
  return text;
}

void ExpectChecks(const Findings& checks, Severity worst) {
  EXPECT_EQ(WorstOf(checks), worst) << Text(checks);
  testing::Transcribe(Text(checks));
}

class ClusterCheck : public ::testing::Test {
 protected:
  ClusterFacts Facts() const {
    const FakeClock clock{kViewTime};
    const auto log = MakeStderrLogger(LogLevel::kError, LogFormat::kLogfmt);
    PosixFiles files;
    collector::CertificateFiles none{config::TlsConfig()};
    health::EtcdFacts facts = health::GatherEtcd(
        {.config = config_, .files = files, .clock = clock, .log = *log, .certificates = none},
        view_, {});
    facts.subject.certificates = certificates_;
    if (history_) {
      facts.subject.verdict = diagnosis::Diagnose(
          {.view = view_, .history = &*history_, .configured_quota = config_.quota_backend_bytes});
    }
    return {
        .config = config_, .view = view_, .health = health::AssessEtcd(facts), .now = kViewTime};
  }
  void FindAsDiscovered(std::size_t index) { view_.endpoints[index].discovered = true; }

  config::ClusterConfig config_{.name = "prod"};
  etcd::ClusterView view_ = MakeView(3, "3.6.1");
  collector::CertificateTimes certificates_;
  std::optional<diagnosis::Trends> history_;
};

TEST_F(ClusterCheck, SaysWhoAnswersAtEachEndpoint) {
  ExpectChecks(CheckEndpoints(Facts()), Severity::kOk);
  ExpectChecks(CheckCoverage(Facts()), Severity::kOk);
  ExpectChecks(CheckHealth(Facts()), Severity::kOk);
}

TEST_F(ClusterCheck, HasAnAdviceForEveryReasonButOurOwnStop) {
  for (int reason = 0; reason < etcd::kReasonCount; ++reason) {
    FailStatus(view_.endpoints[1], static_cast<etcd::Reason>(reason));
    const Finding check = CheckEndpoints(Facts())[1];
    EXPECT_EQ(check.severity, Severity::kError) << check.found;
    EXPECT_FALSE(check.advice.empty()) << check.found;
  }
}

TEST_F(ClusterCheck, DoesNotAdviseStartingARemovedMember) {
  config_.discover = true;
  view_.endpoints.push_back(testing::MakeEndpoint(4, "3.6.1", {}));
  FailStatus(view_.endpoints[3], etcd::Reason::kConnect);
  const Finding check = CheckEndpoints(Facts())[3];
  EXPECT_EQ(check.severity, Severity::kWarning);
  testing::Transcribe(check.advice.Format());
}

TEST_F(ClusterCheck, SaysThatBackupsDoNotCompareTheLeader) {
  config_.backup.emplace();
  EXPECT_EQ(CheckHealth(Facts()).back().subject, "consistency");
}

TEST_F(ClusterCheck, NoticesAnEndpointOfAnotherCluster) {
  view_.endpoints[2].status.value->cluster_id = kForeignClusterId;
  const Finding check = CheckEndpoints(Facts())[2];
  EXPECT_EQ(check.severity, Severity::kError);
  EXPECT_TRUE(testing::HasParts(check.found, {"cdf818194e3a8c32"}));
}

TEST_F(ClusterCheck, NamesMembersThatNoEndpointReaches) {
  FindAsDiscovered(2);
  ExpectChecks(CheckCoverage(Facts()), Severity::kWarning);
  config_.discover = true;
  ExpectChecks(CheckCoverage(Facts()), Severity::kOk);
  FailStatus(view_.endpoints[2]);
  EXPECT_EQ(CheckCoverage(Facts()).front().severity, Severity::kError);
}

TEST_F(ClusterCheck, DoesNotCriticizeTheEndpointsWithoutAConfiguration) {
  config_.name.clear();
  FindAsDiscovered(2);
  EXPECT_EQ(WorstOf(CheckCoverage(Facts())), Severity::kOk);
  FailStatus(view_.endpoints[2]);
  EXPECT_EQ(WorstOf(CheckCoverage(Facts())), Severity::kError);
}

TEST_F(ClusterCheck, ASharedAddressCoversOnlyTheMemberThatResponds) {
  etcd::MemberList list = MakeList(3);
  view_.endpoints[0].endpoint.url = "https://etcd.example:2379";
  for (etcd::Member& member : list) member.client_urls.push_back(view_.endpoints[0].endpoint.url);
  testing::SetList(view_, list);
  EXPECT_EQ(WorstOf(CheckCoverage(Facts())), Severity::kOk) << "each has its own endpoint";
  FindAsDiscovered(1);
  FindAsDiscovered(2);
  EXPECT_EQ(CheckCoverage(Facts()).size(), 2U);
  EXPECT_EQ(WorstOf(CheckCoverage(Facts())), Severity::kWarning);
  config_.discover = true;
  EXPECT_EQ(WorstOf(CheckCoverage(Facts())), Severity::kOk);
}

TEST_F(ClusterCheck, DoesNotBlameAMemberBehindAFirewall) {
  FailStatus(view_.endpoints[2]);
  for (const bool is_discovered : {false, true}) {
    view_.endpoints[2].discovered = is_discovered;
    ClusterFacts facts = Facts();
    facts.health.members.at(2).blind_spot = Cause::kPathBlocked;
    const Finding check = is_discovered ? CheckCoverage(facts).at(0) : CheckEndpoints(facts).at(2);
    EXPECT_EQ(check.severity, Severity::kError);
    EXPECT_EQ(check.found.find("not responding"), std::string::npos) << check.found;
    EXPECT_TRUE(testing::HasParts(check.advice.Format(), {"\"health\""}));
  }
}

// It is one endpoint's trouble, and said there.
TEST_F(ClusterCheck, DoesNotCallASilentEndpointsMemberUncovered) {
  FailStatus(view_.endpoints[2]);
  ExpectChecks(CheckCoverage(Facts()), Severity::kOk);
}

TEST_F(ClusterCheck, KnowsAMemberThatWasNeverStarted) {
  etcd::MemberList list = MakeList(3);
  list.push_back({.id = 0xffffffffffffffff, .peer_urls = {"https://10.0.0.14:2380"}});
  testing::SetList(view_, list);
  ExpectChecks(CheckCoverage(Facts()), Severity::kWarning);
}

TEST_F(ClusterCheck, SaysOfHealthWhatTheStatusPageSays) {
  testing::ReportError(view_, "memberID:9372538179322589801 alarm:NOSPACE ");
  const Findings checks = CheckHealth(Facts());
  ASSERT_FALSE(checks.empty());
  EXPECT_EQ(checks.front().severity, Severity::kError);
  EXPECT_NE(checks.front().found.find("NOSPACE"), std::string::npos);
  EXPECT_TRUE(testing::HasParts(checks.front().advice.Format(), {"EtcdAlarmNoSpace"}));
}

TEST_F(ClusterCheck, CountsTheDaysOfCertificates) {
  EXPECT_TRUE(CheckCertificates(Facts()).empty()) << "there are none";
  certificates_ = {.client = kViewTime + Seconds(90L * 24 * 3600),
                   .ca = kViewTime + Seconds(3000L * 24 * 3600)};
  view_.endpoints[0].certificate =
      etcd::ServerCertificate{.leaf_not_after = kViewTime + Seconds(40L * 24 * 3600),
                              .chain_not_after = kViewTime + Seconds(40L * 24 * 3600)};
  ExpectChecks(CheckCertificates(Facts()), Severity::kOk);
  certificates_.client = kViewTime + Seconds(5L * 24 * 3600);
  EXPECT_EQ(CheckCertificates(Facts()).front().severity, Severity::kWarning);
  certificates_.client = kViewTime - Seconds(5L * 24 * 3600);
  const Finding over = CheckCertificates(Facts()).front();
  EXPECT_EQ(over.severity, Severity::kError);
  testing::Transcribe(over.found);
}

TEST_F(ClusterCheck, ABundleNamesTheEndpointAndCertificateButQuotesNoError) {
  view_.endpoints[0].certificate =
      etcd::ServerCertificate{.leaf_not_after = kViewTime, .chain_not_after = kViewTime};
  FailStatus(view_.endpoints[1], etcd::Reason::kTls);
  view_.endpoints[1].status.error->message = "CANARY";
  view_.endpoints[1].status.error->tls_fault = etcd::TlsFault::kExpired;
  const ClusterFacts facts = Facts();

  const std::string endpoint = DumpJson(FilterFinding(CheckEndpoints(facts)[1]));
  EXPECT_TRUE(testing::HasParts(endpoint, {view_.endpoints[1].endpoint.url}));
  EXPECT_EQ(CheckEndpoints(facts)[1].member, facts.health.members[1].Label());
  const std::string certificates = DumpJson(FilterFinding(CheckCertificates(facts).at(0)));
  EXPECT_TRUE(testing::HasParts(certificates, {facts.health.members[0].Label()}));
  EXPECT_EQ((endpoint + certificates).find("CANARY"), std::string::npos);
}

TEST_F(ClusterCheck, TellsTheExpiryOfAMemberFromThatOfItsCa) {
  view_.endpoints[0].certificate =
      etcd::ServerCertificate{.leaf_not_after = kViewTime + Seconds(40L * 24 * 3600),
                              .chain_not_after = kViewTime + Seconds(25L * 24 * 3600)};
  EXPECT_TRUE(testing::HasParts(CheckCertificates(Facts()).front().found, {"40", "25"}));
}

TEST_F(ClusterCheck, SaysWhyTlsKeepsUsOut) {
  for (const std::size_t i : {0U, 1U}) {
    FailStatus(view_.endpoints[i], etcd::Reason::kTls);
    view_.endpoints[i].status.error->message = "the server's certificate expired on 2026-01-01";
    view_.endpoints[i].status.error->tls_fault = etcd::TlsFault::kExpired;
    view_.endpoints[i].status.error->remedy = "renew it";
  }
  const Findings checks = CheckCertificates(Facts());
  ASSERT_EQ(checks.size(), 1U);
  EXPECT_EQ(checks[0].severity, Severity::kError);
  EXPECT_EQ(checks[0].found, view_.endpoints[0].endpoint.url + ", " +
                                 view_.endpoints[1].endpoint.url +
                                 ": the server's certificate expired on 2026-01-01");
  EXPECT_EQ(checks[0].advice.Format(), "renew it");
}

TEST_F(ClusterCheck, SaysWhenNobodyKnowsTheQuota) {
  const auto quota = [&] {
    std::string found;
    for (const Finding& check : CheckHealth(Facts())) {
      if (check.subject == "quota") found = check.found;
    }
    return found;
  };
  history_.emplace();
  config_.quota_backend_bytes = 2'000'000'000;
  EXPECT_EQ(quota(), "");
  config_.quota_backend_bytes.reset();
  for (auto& endpoint : view_.endpoints) endpoint.status.value->quota_bytes.reset();
  EXPECT_TRUE(testing::HasParts(quota(), {"m2"}));
}

TEST_F(ClusterCheck, TellsWhomThisVersionAnswers) {
  view_.auth_enabled = false;
  ExpectChecks(CheckRights(Facts(), Status()), Severity::kOk);
  view_.auth_enabled = true;
  ExpectChecks(CheckRights(Facts(), std::nullopt), Severity::kOk);
  for (auto& endpoint : view_.endpoints) FailStatus(endpoint, etcd::Reason::kUnauthenticated);
  const Finding without = CheckRights(Facts(), std::nullopt).front();
  EXPECT_EQ(without.severity, Severity::kError);
  EXPECT_TRUE(testing::HasParts(without.advice.Format(), {"`auth`", "--user"}));
  config_.auth = config::AuthConfig{.username = "monitor", .password = Secret::Literal("x")};
  EXPECT_NE(
      CheckRights(Facts(), std::nullopt).front().advice.Format().find("grant-role monitor root"),
      std::string::npos);
}

TEST_F(ClusterCheck, WantsSnapshotsWhereBackupsAreTaken) {
  const Status refused(Code::kPermissionDenied, "permission denied");
  EXPECT_EQ(CheckRights(Facts(), refused).back().severity, Severity::kNote);
  config_.backup = config::BackupConfig{};
  EXPECT_EQ(CheckRights(Facts(), refused).back().severity, Severity::kError);
}

TEST_F(ClusterCheck, TellsWhoseClockIsWrongAndHow) {
  EXPECT_TRUE(CheckClocks(Facts()).empty()) << "no page was read";
  testing::Incident incident;
  incident.clock_offsets = {Seconds(37), Seconds(0), Seconds(0)};
  incident.Pass(Seconds(15));
  view_ = incident.view;
  history_ = incident.history;
  ExpectChecks(CheckClocks(Facts()), Severity::kWarning);
}

TEST_F(ClusterCheck, CallsNoEndpointOkWhoseMemberDoesNotWork) {
  testing::FailRead(view_.endpoints[1]);
  EXPECT_EQ(CheckEndpoints(Facts())[1].severity, Severity::kError);
  EXPECT_EQ(CheckHealth(Facts()).front().member, "m2");
}

}  // namespace
}  // namespace warden::doctor
