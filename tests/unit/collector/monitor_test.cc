// Tests when the members' metrics are read.
#include "exporter/collector/monitor.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>

#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/incident.h"

namespace warden::collector {
namespace {

class MonitorTest : public ::testing::Test {
 protected:
  MonitorTest() {
    for (const auto& each : view_.endpoints) config_.endpoints.push_back(each.endpoint);
    cluster_->read_page = [this](const config::Endpoint& endpoint, const Deadline& deadline) {
      ++readings_;
      if (hangs_) Pause(Seconds(600), deadline.stop);
      if (!has_dns_) {
        return etcd::MetricsPage{.reading = {.finished = clock_.Steady(),
                                             .url = endpoint.url + "/metrics",
                                             .metrics = Status(Code::kUnavailable, "no DNS"),
                                             .is_at_client_port = true,
                                             .has_lookup_failed = true}};
      }
      const auto place = std::ranges::find(config_.endpoints, endpoint) - config_.endpoints.begin();
      const auto metrics = testing::MakeMetrics(static_cast<std::size_t>(place) + 1);
      return etcd::MetricsPage{.reading = {.finished = clock_.Steady(), .metrics = metrics}};
    };
    monitor_ = std::make_shared<Monitor>(config_, cluster_, clock_, &pool_);
  }

  void Observe() { monitor_->Follow(cluster_->Observe({})); }
  void AwaitReadings() { monitor_->AwaitReadings(SystemClock().Steady() + Seconds(600)); }

  etcd::ClusterView view_ = testing::MakeView();
  config::ClusterConfig config_{.name = "prod"};
  testing::FakeClock clock_{testing::kViewTime};
  std::atomic<int> readings_ = 0;
  std::atomic<bool> hangs_ = false;
  std::atomic<bool> has_dns_ = true;
  const std::shared_ptr<testing::FakeCluster> cluster_ = std::make_shared<testing::FakeCluster>();
  std::shared_ptr<Monitor> monitor_;
  TaskPool pool_{4};  // its tasks use the other fields
};

TEST_F(MonitorTest, ReadsMetricsOncePerIntervalHoweverOftenItIsScraped) {
  EXPECT_EQ(readings_, 0);
  for (int scrape = 0; scrape < 30; ++scrape) {
    Observe();
    AwaitReadings();
    clock_.Advance(Seconds(1));
  }
  EXPECT_EQ(readings_, 3 * 3);
}

TEST_F(MonitorTest, CountsADirectReadAsTheReadingOfItsInterval) {
  for (const config::Endpoint& endpoint : config_.endpoints) monitor_->Read(endpoint, {});
  Observe();
  AwaitReadings();
  EXPECT_EQ(readings_, 3);
}

TEST_F(MonitorTest, ReturnsAVerdictWhileMetricsRequestsHang) {
  hangs_ = true;
  Observe();
  const diagnosis::Verdict verdict = monitor_->Diagnose({.view = view_});
  EXPECT_EQ(verdict.voters_working, 3);
  EXPECT_TRUE(verdict.Has(Cause::kMetricsUnreadable));
}

TEST_F(MonitorTest, DoesNotTakeAFailedLookupForAClosedPort) {
  const auto scrape = [&] {
    Observe();
    AwaitReadings();
    view_.began = clock_.Steady();
    diagnosis::Verdict verdict = monitor_->Diagnose({.view = view_});
    clock_.Advance(Seconds(15));
    return verdict;
  };
  scrape();
  has_dns_ = false;
  for (int i = 0; i < 3; ++i) scrape();
  const diagnosis::Verdict verdict = scrape();
  EXPECT_EQ(verdict.voters_working, 3);
  EXPECT_TRUE(verdict.Has(Cause::kLookupFailed));
  EXPECT_FALSE(verdict.Has(Cause::kPathBlocked));
}

TEST_F(MonitorTest, RereadsAPeerCertificateImmediatelyOnANewSuspicion) {
  etcd::MemberList members = testing::MakeList(3);
  members.at(1).peer_urls = {"https://127.0.0.1:2380"};
  testing::FailStatus(view_.endpoints[1]);
  for (const bool is_connected : {true, true, false, true}) {
    view_.endpoints[1].is_connected = is_connected;
    view_.began = clock_.Steady() + Seconds(10);
    monitor_->Diagnose({.view = view_, .cluster_id = testing::kClusterId, .members = &members});
    AwaitReadings();
  }
  EXPECT_EQ(cluster_->peer_certificate_readings, 2);
}

TEST_F(MonitorTest, SuggestsCommandsForItsOwnCluster) {
  view_.endpoints[0].status.value->alarms.push_back({.type = etcd::AlarmType::kNoSpace});
  monitor_->Diagnose({.view = view_});
  const std::string step = monitor_->incidents().at(0).alerts.at(0).message.first_step;
  EXPECT_NE(step.find("defragment --compact-after 5s --cluster prod`"), std::string::npos) << step;
}

TEST_F(MonitorTest, KeepsItsReadingsOverAReload) {
  Observe();
  AwaitReadings();
  const auto next = std::make_shared<Monitor>(config_, cluster_, clock_, nullptr);
  next->Inherit(*monitor_);
  view_.began = clock_.Steady();
  EXPECT_EQ(next->Diagnose({.view = view_}).members.at(0).quota.bytes, 2'147'483'648U);
}

}  // namespace
}  // namespace warden::collector
