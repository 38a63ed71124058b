#include "exporter/recovery_point/leaders.h"

#include <algorithm>
#include <memory>

#include "exporter/base/text.h"

namespace warden::recovery_point {
namespace {

constexpr Seconds kLeaderReadTimeout{3};

// Lists the first names, and counts the others.
std::string ListClaims(std::vector<std::string> names) {
  constexpr std::size_t kNamesMax = 8;
  const std::size_t count = names.size();
  names.resize(std::min(count, kNamesMax));
  return Join(names, ", ") +
         (count > kNamesMax ? " and " + std::to_string(count - kNamesMax) + " more" : "");
}

// Formats the key. For a Patroni leader key, adds the old and the current leader.
std::string NameClaim(const mvcc::Claim& claim, const std::optional<etcd::KeyEntry>& now) {
  constexpr std::size_t kNameBytesMax = 64;
  std::string key = mvcc::PrintableKey(claim.key);
  if (claim.kind != mvcc::Claim::Kind::kPatroniLeader) return key;
  return key + " (" + ToSingleLine(claim.value, kNameBytesMax) +
         (now ? " then, " + ToSingleLine(now->value, kNameBytesMax) + " now)" : " then)");
}

Finding WarnOfPatroni(const std::vector<std::string>& names, LeaderPolicy policy) {
  const std::string text =
      policy == LeaderPolicy::kKeepAll
          ? "these Patroni keys will be restored: " + ListClaims(names) +
                ". If Patroni has failed over since then, an outdated PostgreSQL becomes the "
                "primary and committed rows are lost; delete the keys before Patroni connects"
          : "these Patroni keys are left out because they may point to a former primary: " +
                ListClaims(names) +
                ". Patroni will elect a leader among the reachable nodes: keep Patroni running on "
                "the last primary, or start it there first";
  return {.severity = Severity::kWarning, .subject = "leaders", .found = text};
}

Finding WarnOfLocks(const std::vector<std::string>& names) {
  return {.severity = Severity::kWarning,
          .subject = "locks",
          .found = "these locks may have changed owner: " + ListClaims(names) +
                   ". They are restored and block other clients until their leases expire; "
                   "restart their clients"};
}

}  // namespace

LeaderDecision DecideOnLeaders(const std::vector<mvcc::Claim>& claims, LeaderPolicy policy,
                               etcd::Edits* current, const Deadline& deadline) {
  LeaderDecision decision;
  std::vector<std::string> leaders;
  std::vector<std::string> locks;
  for (const mvcc::Claim& claim : claims) {
    std::optional<etcd::KeyEntry> now;
    if (current != nullptr) {
      const Result<etcd::KeyPage> page = current->Read({.from = claim.key, .end = ""}, deadline);
      if (page.ok() && !page->entries.empty()) now = page->entries.front();
      if (!page.ok()) current = nullptr;
    }
    // Another cluster can have nodes with the same names, but is unlikely to have the same
    // revision.
    const bool is_unchanged = policy == LeaderPolicy::kKeepUnchanged && now &&
                              now->value == claim.value && now->mod_revision == claim.mod_revision;
    if (claim.kind == mvcc::Claim::Kind::kLock) {
      if (!is_unchanged) locks.push_back(NameClaim(claim, now));
    } else if (is_unchanged) {
      decision.kept.push_back(claim);
    } else {
      leaders.push_back(NameClaim(claim, now));
      if (policy != LeaderPolicy::kKeepAll) decision.left_out.push_back(claim.key);
    }
  }
  std::ranges::sort(decision.left_out);
  if (!leaders.empty()) decision.remarks.push_back(WarnOfPatroni(leaders, policy));
  if (!locks.empty()) decision.remarks.push_back(WarnOfLocks(locks));
  return decision;
}

LeaderDecision DecideOnLeaders(const std::vector<mvcc::Claim>& claims, LeaderPolicy policy,
                               const std::optional<etcd::ClusterOptions>& current, const Env& env) {
  const bool asks = !claims.empty() && current && !current->endpoints.empty();
  const std::unique_ptr<etcd::Edits> edits = asks ? etcd::MakeEdits(*current, env.clock) : nullptr;
  return DecideOnLeaders(claims, policy, edits.get(),
                         {.at = env.clock.Steady() + kLeaderReadTimeout, .stop = env.stop});
}

Status ConfirmLeaders(const std::vector<mvcc::Claim>& kept, const etcd::ClusterOptions& current,
                      const Env& env) {
  const LeaderDecision again = DecideOnLeaders(kept, LeaderPolicy::kKeepUnchanged, current, env);
  if (again.left_out.empty()) return {};
  return {Code::kFailedPrecondition,
          "the plan restores " + ToSingleLine(ListClaims(again.left_out)) +
              ", but the cluster no longer confirms these Patroni keys",
          "run the command again"};
}

}  // namespace warden::recovery_point
