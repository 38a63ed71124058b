// "This host cannot see the member" must not be mistaken for "the member is down", or vice versa.
#include <gtest/gtest.h>

#include <random>

#include "tests/unit/diagnosis/pager.h"
#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using etcd::Reason;
using std::chrono::minutes;
using testing::kMemberIds;

// Simulates the peer traffic of three members that m1 leads, whether or not this host sees them.
struct PartlySeenCluster : testing::Incident {
  static constexpr Seconds kScrape{15};
  testing::Pager pager;

  PartlySeenCluster() { Wait(minutes(1)); }

  void Wait(Seconds span) {
    for (; span > Seconds(0); span -= kScrape) {
      Pass(kScrape, [this] { ExchangePeerTraffic(); });
      pager.Evaluate(history.incidents, view.started);
    }
  }
  void Hide(std::size_t index, Reason reason) {
    testing::FailStatus(view.endpoints.at(index), reason);
    view.endpoints.at(index).status.error->tls_fault = etcd::TlsFault::kClientCertificate;
    sends_page.at(index) = false;
  }
  // If the host is gone, its peers keep their connections to it for minutes.
  void Kill(std::size_t index, bool stays_connected) {
    is_running.at(index) = false;
    if (sends_page.at(index)) Stop(index);
    for (std::size_t peer = 0; peer < 3; ++peer) {
      if (peer != index) pages.at(peer).peers[kMemberIds.at(index + 1)].is_active = stays_connected;
    }
  }
  const MemberVerdict& Member(std::size_t index) const {
    return *verdict.Find(kMemberIds.at(index + 1));
  }
  bool HasPaged() const {
    return std::ranges::any_of(pager.sent(),
                               [](const auto& each) { return each.alert.is_critical; });
  }

 private:
  void ExchangePeerTraffic() {
    constexpr double kStreamBytes = 18 * 30;
    constexpr double kRaftBytes = 7000;
    for (std::size_t own = 0; own < 3; ++own) {
      for (std::size_t other = 0; other < 3; ++other) {
        if (own == other) continue;
        auto& peers = pages.at(own).peers;
        etcd::PeerMetrics& peer = peers[kMemberIds.at(other + 1)];
        if (peer.is_active) peer.sent_bytes += kStreamBytes + (own * other == 0 ? kRaftBytes : 0);
        if (!is_running.at(other)) continue;
        peers[0].received_bytes += kStreamBytes;
        if (own == 0) peer.received_bytes += kRaftBytes;
      }
    }
  }
};

// Hides a random, non-empty set of members behind one kind of failure, and returns its cause.
Cause HideSome(PartlySeenCluster& cluster, std::mt19937& random) {
  constexpr std::array kFailures = {std::pair(Reason::kTimeout, Cause::kPathBlocked),
                                    std::pair(Reason::kConnect, Cause::kPathBlocked),
                                    std::pair(Reason::kDns, Cause::kLookupFailed),
                                    std::pair(Reason::kTls, Cause::kClientCertificate)};
  const auto [reason, cause] = kFailures.at(random() % kFailures.size());
  // A firewall in front of all members cannot be told from an outage.
  const auto hidden = 1 + random() % (cause == Cause::kPathBlocked ? 6 : 7);
  for (std::size_t i = 0; i < 3; ++i) {
    if ((hidden >> i & 1U) != 0) cluster.Hide(i, reason);
  }
  return cause;
}

TEST(Visibility, AHiddenMemberIsNeitherBlamedNorHealthyAndOnlyBlindnessPages) {
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    PartlySeenCluster cluster;
    const Cause cause = HideSome(cluster, random);
    cluster.Wait(minutes(20));

    for (std::size_t i = 0; i < 3; ++i) {
      const bool is_seen = cluster.sends_page.at(i);
      EXPECT_EQ(cluster.Member(i).state, is_seen ? MemberState::kWorks : MemberState::kUnknown);
      EXPECT_EQ(cluster.Member(i).blind_spot, is_seen ? Cause::kNone : cause);
    }
    EXPECT_FALSE(cluster.verdict.IsHealthy());
    const bool is_blind = cluster.verdict.voters_working == 0;
    ASSERT_EQ(cluster.pager.ListSent(),
              is_blind ? "EtcdClusterUnreachable critical" : "EtcdMemberUnreachable warning");
    EXPECT_EQ(cluster.pager.sent().at(0).alert.likely_cause, cause);
    const Finding& worst = cluster.history.incidents.incidents().at(0).worst;
    EXPECT_EQ(worst.cause, is_blind ? Cause::kClusterUnreachable : cause);
  }
}

TEST(Visibility, ADeadMemberPagesWhateverElseIsHidden) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    PartlySeenCluster cluster;
    HideSome(cluster, random);
    cluster.Wait(minutes(random() % 4));
    const std::size_t dead = 1 + random() % 2;
    cluster.Kill(dead, /*stays_connected=*/random() % 2 == 0);
    cluster.Wait(PartlySeenCluster::kScrape);
    EXPECT_FALSE(cluster.Member(dead).is_seen_running);

    cluster.Wait(minutes(17));
    EXPECT_TRUE(cluster.HasPaged());
    EXPECT_TRUE(cluster.Member(dead).is_down() || cluster.verdict.voters_working == 0);
  }
}

TEST(Visibility, PeerSamplesFromBeforeAFailureAreIgnored) {
  PartlySeenCluster cluster;
  cluster.Stop(2);
  cluster.view.began += Seconds(5);
  EXPECT_TRUE(cluster.DiagnoseNow().Find(kMemberIds[3])->is_down());
}

TEST(Visibility, TimeInABlindSpotIsNotDowntime) {
  PartlySeenCluster cluster;
  cluster.Hide(2, Reason::kTimeout);
  cluster.Wait(minutes(30));
  cluster.Kill(2, /*stays_connected=*/false);
  cluster.Wait(minutes(10));
  EXPECT_FALSE(cluster.HasPaged());
}

TEST(Visibility, ATimeoutWhileTheObserverStallsIsInconclusive) {
  PartlySeenCluster cluster;
  const auto stall_for = [&](Nanoseconds stall) {
    for (etcd::EndpointView& each : cluster.view.endpoints) {
      testing::FailRead(each);
      each.observer_stall = stall;
    }
    return cluster.DiagnoseNow();
  };
  EXPECT_TRUE(stall_for(Milliseconds(300)).Has(Cause::kNoQuorum));
  EXPECT_FALSE(stall_for(Seconds(2)).Has(Cause::kNoQuorum));
  cluster.Wait(minutes(10));
  EXPECT_FALSE(cluster.verdict.IsHealthy());
  EXPECT_EQ(cluster.pager.ListSent(), "EtcdMemberUnreachable warning");
  cluster.Wait(minutes(7));
  ASSERT_TRUE(cluster.HasPaged()) << "the cluster is not monitored";
  EXPECT_EQ(cluster.pager.sent().back().alert.likely_cause, Cause::kObserverOverloaded);
}

TEST(MetricsHistory, OverlappingReadingsCountEachRestartOnce) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    const bool restarts = seed % 2 == 0;
    std::vector<etcd::MetricsReading> readings;
    for (int sampled = 0; sampled < 10'000; sampled += 20) {
      const Milliseconds before(random() % 100);
      const Milliseconds after(random() % 100);
      etcd::MemberMetrics page = testing::MakeMetrics(1);
      page.syncs.count = restarts ? sampled % 5000 : sampled;
      if (restarts && sampled >= 5000) page.started += 3600;
      readings.push_back({.finished = SteadyTime(Seconds(1) + Milliseconds(sampled) + after),
                          .metrics = page,
                          .duration = before + after + Nanoseconds(1)});
    }
    std::ranges::sort(readings, {}, &etcd::MetricsReading::finished);
    MetricsHistory history;
    for (const etcd::MetricsReading& each : readings) history.Add(each);
    EXPECT_EQ(history.restarts().size(), restarts ? 1U : 0U) << "seed " << seed;
  }
}

}  // namespace
}  // namespace warden::diagnosis
