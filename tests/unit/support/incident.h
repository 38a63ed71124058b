// Simulates three members and their metrics over time. A test changes what they report, advances
// the clock, and reads the verdict.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <string>

#include "exporter/diagnosis/diagnose.h"
#include "tests/unit/support/view_builder.h"

namespace warden::testing {

// The metrics of member n in a healthy cluster that has run for a day.
inline etcd::MemberMetrics MakeMetrics(std::size_t n) {
  etcd::MemberMetrics page{.member_id = kMemberIds.at(n),
                           .started = ToUnixSeconds(kViewTime) - 86'400,
                           .quota_bytes = 2'147'483'648.0,
                           .has_leader = 1,
                           .leader_changes = 1,
                           .committed = 5000,
                           .applied = 5000,
                           .pending = 0,
                           .failed_proposals = 0,
                           .slow_requests = 0,
                           .ranges = 0,
                           .sent_bytes = 0,
                           .keys = 4000,
                           .revision = 4242,
                           .compact_revision = 4000,
                           .watchers = 300,
                           .leases_granted = 30,
                           .leases_revoked = 10,
                           .resident_bytes = 100e6,
                           .heap_bytes = 50e6,
                           .open_files = 100,
                           .files_max = 1024,
                           .syncs = {.count = 1000, .seconds = 2},
                           .commits = {.count = 1000, .seconds = 4}};
  for (std::size_t peer = 1; peer <= 3; ++peer) {
    if (peer != n) page.peers[kMemberIds.at(peer)].is_active = true;
  }
  return page;
}

struct Incident {
  etcd::ClusterView view = MakeView(3, "3.5.21");
  etcd::MemberList members = MakeList(3);
  std::array<etcd::MemberMetrics, 3> pages = {MakeMetrics(1), MakeMetrics(2), MakeMetrics(3)};
  std::array<Seconds, 3> clock_offsets{};
  std::array<bool, 3> sends_page = {true, true, true};
  std::array<bool, 3> is_running = {true, true, true};
  // Between two readings, each member finishes ten syncs of this duration; none if it is 0.
  std::array<double, 3> sync_seconds = {0.002, 0.002, 0.002};
  config::LimitsConfig limits;
  diagnosis::BackupContents backup_contents;
  diagnosis::Trends history;
  diagnosis::Verdict verdict;

  // Scrapes all members and runs the diagnosis every 15 s. `change` runs before each reading.
  void Pass(
      Seconds span, const std::function<void()>& change = [] {}) {
    for (constexpr Seconds kStep{15}; span > Seconds(0); span -= kStep) {
      view.began += kStep;
      view.started += kStep;
      change();
      for (std::size_t i = 0; i < std::min(pages.size(), view.endpoints.size()); ++i) Read(i);
      verdict = DiagnoseNow();
      history.Add(verdict, view);
    }
  }

  void Stop(std::size_t index) {
    FailStatus(view.endpoints.at(index), etcd::Reason::kConnect);
    sends_page.at(index) = is_running.at(index) = false;
  }
  void StartAll() {
    view.endpoints = MakeView(3, "3.5.21").endpoints;
    sends_page = is_running = {true, true, true};
  }

  diagnosis::Verdict DiagnoseNow() const {
    return diagnosis::Diagnose({.view = view,
                                .cluster_id = kClusterId,
                                .members = &members,
                                .history = &history,
                                .read_contents = [this] { return backup_contents; },
                                .limits = limits});
  }

 private:
  void Read(std::size_t i) {
    etcd::Durations& syncs = pages.at(i).syncs;
    syncs.count += sync_seconds.at(i) > 0 ? 10 : 0;
    syncs.seconds += 10 * sync_seconds.at(i);
    for (auto& [id, peer] : pages.at(i).peers) {
      if (i > 0 && id == kMemberIds[1] && peer.is_active && is_running[0])
        peer.received_bytes += 7000;  // heartbeats
    }
    pages.at(i).commits.count += sync_seconds.at(i) > 0 ? 10 : 0;
    syncs.sluggish += sync_seconds.at(i) > 0.064 ? 10 : 0;
    syncs.slow += sync_seconds.at(i) > ToSeconds(limits.slow_sync) ? 10 : 0;
    const std::string& url = view.endpoints.at(i).endpoint.url;
    etcd::MetricsReading reading{.finished = view.began,
                                 .time = view.started,
                                 .url = url + "/metrics",
                                 .metrics = Status(Code::kUnavailable, "connection refused"),
                                 .is_at_client_port = true,
                                 .was_connected = sends_page.at(i),
                                 .clock_offset = clock_offsets.at(i)};
    if (sends_page.at(i)) reading.metrics = pages.at(i);
    history.readings[url].Add(reading);
  }
};

}  // namespace warden::testing
