// A lock on the members of a cluster that no other command holds.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "exporter/etcd/lock.h"

namespace warden::testing {

struct FakeLock final : etcd::WorkLock {
  etcd::Claim TryClaim(std::string_view work, const Deadline& /*deadline*/) override {
    if (on_claim) on_claim();
    held.emplace(work);
    return {.verdict = etcd::ClaimVerdict::kOurs, .work = std::string(work)};
  }
  Status Done(etcd::Claim& claim, std::string_view /*result*/, const Deadline& deadline) override {
    return GiveUp(claim, deadline);
  }
  Status GiveUp(etcd::Claim& claim, const Deadline& /*deadline*/) override {
    held.erase(claim.work);
    return {};
  }

  std::function<void()> on_claim;
  std::set<std::string> held;
};

}  // namespace warden::testing
