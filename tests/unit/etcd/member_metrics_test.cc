#include "exporter/etcd/member_metrics.h"

#include <gtest/gtest.h>

#include <cmath>
#include <string>

#include "exporter/etcd/metrics_reader.h"
#include "tests/unit/etcd/fixture.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::etcd {
namespace {

constexpr std::string_view kIdLine = "etcd_server_id{server_id=\"8e9e05c52164694d\"} 1\n";

MemberMetrics ParseLines(const std::string& lines) {
  const Result<MemberMetrics> parsed = ParseMemberMetrics(std::string(kIdLine) + lines);
  EXPECT_TRUE(parsed.ok()) << parsed.status().message();
  return parsed.ok() ? *parsed : MemberMetrics();
}

TEST(MemberMetrics, IncludeScalarsPeersAndCalls) {
  const MemberMetrics page = ParseLines(R"(# HELP etcd_server_has_leader Whether a leader exists.
etcd_server_quota_backend_bytes 2.147483648e+09
etcd_network_active_peers{Local="8e9e05c52164694d",Remote="a1"} 1
etcd_network_active_peers{Local="8e9e05c52164694d",Remote="b2"} 0
etcd_network_peer_received_bytes_total{From="0"} 600
grpc_server_handled_total{grpc_code="OK",grpc_method="Txn",grpc_type="unary"} 90
grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Txn",grpc_type="unary"} 10
grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Watch",grpc_type="bidi_stream"} 7
)");
  EXPECT_EQ(page.member_id, 0x8e9e05c52164694dU);
  EXPECT_EQ(page.Quota(), 2'147'483'648);
  EXPECT_TRUE(page.peers.at(0xa1).is_active);
  EXPECT_FALSE(page.peers.at(0xb2).is_active);
  EXPECT_EQ(page.Peer(0).received_bytes, 600);
  ASSERT_EQ(page.calls.size(), 1U);
  EXPECT_EQ(page.calls.at("Txn").all, 100);
  EXPECT_EQ(page.calls.at("Txn").failed, 10);
  EXPECT_TRUE(std::isnan(page.has_leader));
  EXPECT_FALSE(page.missing.empty());
}

TEST(MemberMetrics, CountSlowSamplesAsPrometheusInterpolates) {
  const MemberMetrics page =
      ParseLines(R"(etcd_disk_wal_fsync_duration_seconds_bucket{le="0.064"} 70
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.25"} 80
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.75"} 90
etcd_disk_wal_fsync_duration_seconds_bucket{le="2.048"} 96
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 100
etcd_disk_wal_fsync_duration_seconds_sum 20
etcd_disk_wal_fsync_duration_seconds_count 100
)");
  EXPECT_EQ(page.syncs.Mean(), 0.2);
  EXPECT_EQ(page.syncs.slow, 15);
  EXPECT_EQ(page.syncs.sluggish, 30);
  EXPECT_EQ(page.syncs.stalls, 4);
}

TEST(MemberMetrics, SkipDamagedLines) {
  for (const char* line :
       {"{", " ", "etcd_server_quota_backend_bytes", "x{a=\" 1",
        "etcd_server_quota_backend_bytes NaN", "etcd_server_quota_backend_bytes 0",
        "etcd_server_quota_backend_bytes 1e300", "etcd_network_active_peers 1"}) {
    const MemberMetrics page = ParseLines(line);
    EXPECT_EQ(page.Quota(), std::nullopt) << line;
    EXPECT_TRUE(page.peers.empty()) << line;
  }
  EXPECT_FALSE(ParseMemberMetrics("<html>node_exporter</html>").ok());
}

TEST(MetricsServers, AreTheEndpointOrWhatIsConfigured) {
  const config::Endpoint usual = *config::ParseEndpoint("https://m1.example:2379");
  const config::Endpoint other = *config::ParseEndpoint("https://m2.example:4001");
  ClusterOptions options = OptionsFor({usual});
  const auto urls = [&](const config::Endpoint& endpoint) {
    std::string text;
    for (const auto& server : FindMetricsServers(options, endpoint)) text += server.url + " ";
    return text;
  };
  EXPECT_EQ(urls(usual),
            "https://m1.example:2379 http://m1.example:2381 https://m1.example:2381 "
            "https://m1.example:2383 ");
  EXPECT_EQ(urls(*config::ParseEndpoint("http://127.0.0.2:2379")),
            "http://127.0.0.2:2379 http://127.0.0.2:2381 http://127.0.0.1:2381 ")
      << "it is an address of this host";
  EXPECT_EQ(urls(other), "https://m2.example:4001 ");
  options.member_metrics.port = 9000;
  options.member_metrics.urls = {*config::ParseEndpoint("http://proxy.example:1")};
  EXPECT_EQ(urls(usual), "http://proxy.example:1 ");
  EXPECT_EQ(urls(other), "http://m2.example:9000 ") << "a discovered endpoint has no URL";
  options.member_metrics.enabled = false;
  EXPECT_EQ(urls(usual), "");
}

TEST(MetricsServers, SupplyTheQuotaToLaterObservations) {
  const std::string body = "etcd_server_id{server_id=\"1\"} 1\netcd_server_quota_backend_bytes 7\n";
  const testing::TcpPort page("HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) +
                              "\r\n\r\n" + body);
  testing::FakeEtcd member;
  member.SetStatus(testing::MakeStatusResponse(1, 1, "3.4.23"));
  ClusterOptions options = OptionsFor({member.endpoint()});
  options.member_metrics.urls = {page.endpoint()};
  const auto cluster = MakeCluster(options, TestClock());
  const auto quota = [&] {
    return cluster->Observe(Within(kPlenty))->Wait().endpoints[0].status.value->quota_bytes;
  };
  EXPECT_EQ(quota(), std::nullopt);
  EXPECT_EQ(cluster->ReadMetrics(member.endpoint(), Within(kPlenty)).text, body);
  EXPECT_EQ(quota(), 7);
}

}  // namespace
}  // namespace warden::etcd
