// One look at all members of a cluster, before and after each step that takes a member away.
#pragma once

#include <stop_token>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/etcd/cluster.h"

namespace warden::upkeep {

struct Look {
  etcd::ClusterView view;
  etcd::MemberList members;

  diagnosis::Verdict Diagnose() const {
    return diagnosis::Diagnose({.view = view, .members = &members});
  }
};

// Blocks for `timeout` at most. kUnavailable: no member told the member list.
Result<Look> LookAtMembers(etcd::Cluster& cluster, const Clock& clock, Milliseconds timeout,
                           const std::stop_token& stop);

}  // namespace warden::upkeep
