// A pin on a backup.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "exporter/backup/kinds.h"
#include "exporter/base/clock.h"
#include "exporter/base/record.h"

namespace warden::backup {

// Exempts a backup from retention. A pin without an end lasts until it is removed.
struct Hold {
  PinKind kind = PinKind::kOperator;
  std::string by;  // "manual", or the requester, such as "alert etcdNoLeader"
  WallTime since{};
  std::optional<WallTime> until;
  std::string reason;
  std::string incident = {};  // the ID of a mass deletion
  // The pin was stored without a kind. It is written back that way, because it may be signed.
  bool is_legacy = false;

  // Creates a pin of one of the kinds that have a fixed `by`.
  static Hold Of(PinKind kind, WallTime since, std::optional<WallTime> until, std::string reason) {
    return {kind, std::string(RulesOf(kind).by), since, until, std::move(reason)};
  }

  const PinRules& rules() const { return RulesOf(kind); }
  bool IsActive(WallTime now) const { return !until || now < *until; }
  // A pin without an end is the operator's choice, whatever set it.
  bool KeepsFile(WallTime now) const { return IsActive(now) && (rules().keeps_file || !until); }
  void ListFields(RecordFields& fields);
  // An earlier version drops the newer fields when it rewrites a pin, which is still the same pin.
  friend bool operator==(const Hold& a, const Hold& b) {
    return std::tie(a.by, a.since, a.until, a.reason) == std::tie(b.by, b.since, b.until, b.reason);
  }
};

}  // namespace warden::backup
