// What one cluster's part of a page is rendered from: plain values, gathered before rendering
// starts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/etcd/view.h"

namespace warden::collector {

class ProblemTextCache;

// A member list that the cluster agreed on, and when.
struct KnownMembers {
  std::uint64_t cluster_id = 0;
  etcd::MemberList members;
  WallTime fetched{};
  SteadyTime began{};  // of the view that told
};

// The expiry times of the certificates that the configuration names; nullopt if the file is not
// configured or cannot be read.
struct CertificateTimes {
  std::optional<WallTime> client;
  std::optional<WallTime> ca;  // the authority that issued the servers' certificates
  WallTime client_not_before{};
  WallTime ca_not_before{};
};

struct Subject {
  std::string cluster;  // the configured name
  const etcd::ClusterView& view;
  // The newest agreed list, this view's or one remembered from before; nullopt if there never was
  // one.
  std::optional<KnownMembers> known;
  Milliseconds budget{};
  bool shared = false;                  // the fan-out was started by another scrape
  std::optional<int> expected_members;  // as configured
  CertificateTimes certificates;
  diagnosis::Verdict verdict;
  std::vector<diagnosis::Incident> incidents = {};  // only a daemon has them
  Nanoseconds observed_for{};
  bool has_message_labels = true;     // scrape.message_labels
  ProblemTextCache* texts = nullptr;  // only a daemon has one

  // The view with the known members, from which the verdict is made.
  diagnosis::Evidence evidence() const {
    return {.view = view,
            .cluster_id = cluster_id(),
            .members = known ? &known->members : nullptr,
            .expected_members = expected_members};
  }

  // The cluster as known from before, for the functions of etcd/membership.h.
  std::optional<std::uint64_t> cluster_id() const {
    return known ? std::optional(known->cluster_id) : std::nullopt;
  }
};

}  // namespace warden::collector
