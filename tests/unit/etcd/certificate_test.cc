// What is seen of server certificates, and how to do without them.
#include <gtest/gtest.h>

#include <map>

#include "exporter/etcd/connections.h"
#include "tests/unit/etcd/fixture.h"
#include "tests/unit/support/certificates.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::etcd {
namespace {

using testing::CertificateAuthority;
using testing::CertificateFiles;
using testing::FakeEtcd;
using testing::FakeEtcdTls;
using testing::Rpc;
using testing::TempDir;

constexpr Seconds kMinute{60};

class Certificate : public ::testing::Test {
 protected:
  static FakeEtcdTls Serve(const CertificateFiles& files) {
    return {.cert = files.cert, .key = files.key, .client_ca = {}};
  }
  ClusterOptions Options(const config::Endpoint& endpoint) const {
    ClusterOptions options = OptionsFor({endpoint});
    options.tls.ca_file = authority_.file();
    return options;
  }
  // Within a minute, since certificates count whole seconds from when they were made.
  static void ExpectIn(Seconds expected, WallTime time) {
    EXPECT_LE(time, TestClock().Now() + expected);
    EXPECT_GT(time, TestClock().Now() + expected - kMinute);
  }

  const TempDir directory_;
  CertificateAuthority authority_{directory_};
};

TEST_F(Certificate, OfTheServerIsSeenWithTheChainThatIsVerified) {
  const CertificateFiles files = authority_.Issue("server", {.not_after_seconds = 7200});
  // Behind the server's own stands one that has nothing to do with it.
  const CertificateFiles old = authority_.Issue("old", {.not_after_seconds = -3600});
  for (const bool has_old : {false, true}) {
    FakeEtcdTls serve = Serve(files);
    if (has_old) {
      serve.cert = directory_.Write("bundle.crt",
                                    testing::ReadText(files.cert) + testing::ReadText(old.cert));
    }
    FakeEtcd member(serve);
    const EndpointView endpoint =
        ObserveOnce(Options(member.endpoint()), Within(kPlenty)).endpoints.at(0);
    ASSERT_TRUE(endpoint.status.ok()) << endpoint.status.error->message;
    ASSERT_TRUE(endpoint.certificate);
    ExpectIn(Seconds(7200), endpoint.certificate->leaf_not_after);
    ExpectIn(Seconds(7200), endpoint.certificate->chain_not_after);
    ASSERT_TRUE(endpoint.certificate->ca_not_after);
    ExpectIn(Seconds(24 * 3600), *endpoint.certificate->ca_not_after);
  }
}

TEST_F(Certificate, IsSeenAlsoIfTheCallIsRefused) {
  FakeEtcd member(Serve(authority_.Issue("server")));
  member.Fail(Rpc::kStatus, {grpc::StatusCode::PERMISSION_DENIED, "etcdserver: permission denied"});
  const auto cluster = MakeCluster(Options(member.endpoint()), TestClock());
  const EndpointView endpoint = cluster->Observe(Within(kPlenty))->Wait().endpoints.at(0);
  EXPECT_FALSE(endpoint.status.ok());
  EXPECT_TRUE(endpoint.certificate);
}

// Old connections live on, whatever becomes of the certificate that they began with.
TEST_F(Certificate, IsLookedAtAgainWhileTheConnectionLives) {
  FakeEtcdTls serve = Serve(authority_.Issue("server", {.not_after_seconds = 3600}));
  serve.reads_again = true;
  FakeEtcd member(serve);
  SkippingClock clock;
  const auto cluster = MakeCluster(Options(member.endpoint()), clock);
  const auto look = [&] { return cluster->Observe(clock.Within(kPlenty))->Wait().endpoints.at(0); };
  ExpectIn(Seconds(3600), look().certificate->leaf_not_after);

  authority_.Issue("server", {.not_after_seconds = -60});
  EXPECT_TRUE(look().status.ok()) << "the connection is the same";
  // The server takes a moment to read its files.
  const Deadline patience = Within(kPlenty);
  EndpointView endpoint = look();
  while (endpoint.status.ok() && TestClock().Steady() < patience.at) {
    clock.Skip(Seconds(5 * 60));
    endpoint = look();
  }
  ASSERT_TRUE(endpoint.status.error);
  EXPECT_EQ(endpoint.status.error->tls_fault, TlsFault::kExpired) << endpoint.status.error->message;
  ASSERT_TRUE(endpoint.certificate);
  EXPECT_LT(endpoint.certificate->leaf_not_after, TestClock().Now());
}

TEST(TlsConnections, AreNotAllRenewedInOneScrape) {
  const Dialer dialer{config::TlsConfig()};
  std::map<Seconds, int> renewals;
  for (int port = 1; port <= 100; ++port) {
    // A channel connects only when it is used.
    const auto endpoint = *config::ParseEndpoint("https://127.0.0.1:" + std::to_string(port));
    SystemResolver resolver(TestClock());
    const Connection connection(endpoint, Traffic::kAnswers, false, dialer, resolver, TestClock());
    const SteadyTime opened = TestClock().Steady();
    Seconds age{0};
    while (age < Seconds(600) && !connection.IsOutdated(opened + age)) age += Seconds(15);
    ++renewals[age];
  }
  for (const auto& [age, count] : renewals) {
    EXPECT_LE(age, Seconds(300));
    EXPECT_LT(count, 50);
  }
}

TEST_F(Certificate, IsSeenAnewAfterTheServerChangedIt) {
  auto member =
      std::make_unique<FakeEtcd>(Serve(authority_.Issue("old", {.not_after_seconds = 3600})));
  const auto cluster = MakeCluster(Options(member->endpoint()), TestClock());
  ExpectIn(Seconds(3600),
           cluster->Observe(Within(kPlenty))->Wait().endpoints.at(0).certificate->leaf_not_after);
  const int port = member->port();
  member.reset();
  member =
      std::make_unique<FakeEtcd>(Serve(authority_.Issue("new", {.not_after_seconds = 7200})), port);
  const Deadline patience = Within(kPlenty);
  EndpointView endpoint;
  while (!endpoint.status.ok() && TestClock().Steady() < patience.at) {
    endpoint = cluster->Observe(Within(kPlenty))->Wait().endpoints.at(0);
  }
  ASSERT_TRUE(endpoint.certificate);
  ExpectIn(Seconds(7200), endpoint.certificate->leaf_not_after);
}

TEST_F(Certificate, IsNotSeenWithoutTlsOrConnection) {
  FakeEtcd plain;
  EXPECT_FALSE(ObserveOnce(Options(plain.endpoint()), Within(kPlenty)).endpoints.at(0).certificate);
  const testing::TcpPort nobody(testing::TcpPort::Kind::kRefuses);
  EXPECT_FALSE(
      ObserveOnce(Options(nobody.endpoint(true)), Within(kPlenty)).endpoints.at(0).certificate);
}

TEST_F(Certificate, IsSeenWhileItKeepsUsOut) {
  FakeEtcd expired(Serve(authority_.Issue("expired", {.not_after_seconds = -3600})));
  const auto endpoint = ObserveOnce(Options(expired.endpoint()), Within(kPlenty)).endpoints.at(0);
  EXPECT_FALSE(endpoint.status.ok());
  ASSERT_TRUE(endpoint.certificate);
  ExpectIn(Seconds(-3600), endpoint.certificate->leaf_not_after);
}

TEST_F(Certificate, IsAcceptedUnverifiedOnlyOnRequest) {
  CertificateAuthority stranger(directory_, "stranger");
  const std::pair<const char*, CertificateFiles> cases[] = {
      {"foreign", stranger.Issue("foreign")},
      {"self-signed", CertificateAuthority(directory_, "alone").SelfSigned()},
      {"expired", authority_.Issue("expired", {.not_after_seconds = -60})},
      {"another name", authority_.Issue("elsewhere", {.names = "DNS:etcd.example"})},
      {"no name", authority_.Issue("nameless", {.names = ""})},
  };
  for (const auto& [what, files] : cases) {
    FakeEtcd member(Serve(files));
    for (const bool trusts_authority : {true, false}) {
      ClusterOptions options = Options(member.endpoint());
      if (!trusts_authority) options.tls.ca_file.clear();
      const auto refused = ObserveOnce(options, Within(kPlenty)).endpoints.at(0);
      EXPECT_EQ(ReasonOf(refused.status.error), Reason::kTls) << what;
      options.tls.insecure_skip_verify = true;
      const auto accepted = ObserveOnce(options, Within(kPlenty)).endpoints.at(0);
      EXPECT_TRUE(accepted.status.ok()) << what << ": " << accepted.status.error->message;
      EXPECT_TRUE(accepted.certificate) << what;
    }
  }
}

TEST_F(Certificate, OfTheClientIsShownAlsoToAServerThatIsNotVerified) {
  CertificateAuthority stranger(directory_, "stranger");
  FakeEtcdTls serve = Serve(stranger.Issue("server"));
  serve.client_ca = authority_.file();
  FakeEtcd member(serve);
  ClusterOptions options = Options(member.endpoint());
  options.tls.insecure_skip_verify = true;
  const CertificateFiles client = authority_.Issue("client");
  options.tls.cert_file = client.cert;
  options.tls.key_file = client.key;
  const auto status = ObserveOnce(options, Within(kPlenty)).endpoints.at(0).status;
  EXPECT_TRUE(status.ok()) << status.error->message;
}

TEST_F(Certificate, OfTheClientMayBeEmptyWhileItIsRewritten) {
  FakeEtcdTls serve = Serve(authority_.Issue("server"));
  serve.client_ca = authority_.file();
  FakeEtcd member(serve);
  for (const bool empties_key : {true, false}) {
    const CertificateFiles client = authority_.Issue("client");
    const auto truncate = [&] {
      std::filesystem::resize_file(empties_key ? client.key : client.cert, 0);
    };
    ClusterOptions options = Options(member.endpoint());
    options.tls.cert_file = client.cert;
    options.tls.key_file = client.key;
    SkippingClock clock;
    truncate();
    const auto cluster = MakeCluster(options, clock);
    const auto connects = [&] {
      return cluster->Observe(clock.Within(kPlenty))->Wait().endpoints.at(0).status.ok();
    };
    EXPECT_FALSE(connects());

    authority_.Issue("client");
    EXPECT_TRUE(connects()) << "the new files are used at once";

    truncate();
    clock.Skip(Seconds(5 * 60));
    EXPECT_TRUE(connects()) << "the renewed connection uses the previous content";
  }
}

TEST_F(Certificate, OfANewAuthorityIsTrustedOnceTheFileHasIt) {
  CertificateAuthority next(directory_, "next");
  FakeEtcd member(Serve(next.Issue("server")));
  SkippingClock clock;
  const auto cluster = MakeCluster(Options(member.endpoint()), clock);
  const auto connects = [&] {
    return cluster->Observe(clock.Within(kPlenty))->Wait().endpoints.at(0).status.ok();
  };
  const auto trust = [&](const CertificateAuthority& ca) {
    std::filesystem::copy_file(ca.file(), authority_.file(),
                               std::filesystem::copy_options::overwrite_existing);
  };
  EXPECT_FALSE(connects());

  trust(next);
  EXPECT_TRUE(connects());

  trust(CertificateAuthority(directory_, "last"));
  clock.Skip(Seconds(5 * 60));
  EXPECT_FALSE(connects()) << "the renewed connection no longer trusts the removed authority";
}

TEST_F(Certificate, OfAForeignClientIsRefused) {
  CertificateAuthority stranger(directory_, "stranger");
  FakeEtcdTls serve = Serve(authority_.Issue("server"));
  serve.client_ca = authority_.file();
  FakeEtcd member(serve);
  ClusterOptions options = Options(member.endpoint());
  const CertificateFiles client = stranger.Issue("client");
  options.tls.cert_file = client.cert;
  options.tls.key_file = client.key;
  const auto status = ObserveOnce(options, Within(kPlenty)).endpoints.at(0).status;
  EXPECT_EQ(ReasonOf(status.error), Reason::kTls) << status.error->message;
  EXPECT_EQ(member.Count(Rpc::kStatus), 0);
}

TEST_F(Certificate, WithoutANameIsRefused) {
  FakeEtcd member(Serve(authority_.Issue("nameless", {.names = ""})));
  const auto status = ObserveOnce(Options(member.endpoint()), Within(kPlenty)).endpoints[0].status;
  EXPECT_EQ(ReasonOf(status.error), Reason::kTls) << status.error->message;
  EXPECT_NE(status.error->message.find("127.0.0.1"), std::string::npos) << status.error->message;
}

}  // namespace
}  // namespace warden::etcd
