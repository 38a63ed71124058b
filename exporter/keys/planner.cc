#include "exporter/keys/planner.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "exporter/keys/claims.h"
#include "exporter/keys/conflicts.h"
#include "exporter/keys/effects.h"
#include "exporter/keys/forecast.h"
#include "exporter/keys/volumes.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/mvcc/census.h"

namespace warden::keys {
namespace {

// Returns whether the plan has changed.
bool LeaveOut(const std::vector<UnrestoredKey>& losses, KeyRestorePlan& planned) {
  std::map<std::string_view, const UnrestoredKey*> by_key;
  for (const UnrestoredKey& each : losses) by_key.emplace(each.key, &each);
  const auto is_left_out = [&](const Difference& each) {
    const auto loss = by_key.find(each.key);
    if (loss == by_key.end()) return false;
    planned.losses.push_back(*loss->second);
    Comparison& comparison = planned.comparison;
    for (Counts* counts :
         {&comparison.total, &comparison.prefixes[std::string(mvcc::PrefixOf(each.key))]}) {
      counts->bytes -= each.bytes();
    }
    return true;
  };
  return std::erase_if(planned.plan.differences, is_left_out) > 0;
}

Result<std::vector<UnrestoredKey>> FindExpiredLeases(const std::vector<Difference>& differences,
                                                     const CompareContext& context) {
  std::vector<UnrestoredKey> losses;
  if (std::ranges::none_of(differences, &Difference::lease)) return losses;
  WARDEN_ASSIGN_OR_RETURN(
      const auto leases,
      context.edits.Leases(context.Within())
          .WithContext("list the leases; --leases drop writes keys without their leases"));
  for (const Difference& each : differences) {
    if (each.lease == 0 || leases.contains(each.lease)) continue;
    losses.push_back(
        {.key = each.key,
         .reason = "the lease has expired; --leases drop restores the key without an expiry",
         .is_failure = false});
  }
  return losses;
}

std::string AdviseOnOwnerless(const kubernetes::ObjectKey& key) {
  const std::string otherwise =
      key.is_claim()
          ? "find the released volume with `kubectl get pv`, run " + FormatRelease("VOLUME") +
                ", and let the workload create the claim again, for example by scaling it up"
          : "take the content from `keys show --clean`, and write it with kubectl";
  return "if the owner is missing and --with-related is not given, add it; otherwise " + otherwise;
}

// Returns the objects that Kubernetes would delete again. They must not replace live objects.
std::vector<UnrestoredKey> FindObjectsKubernetesWouldDelete(
    const Forecast& forecast, const std::vector<Difference>& differences, bool is_incident) {
  std::vector<UnrestoredKey> losses;
  for (const Difference& each : differences) {
    const auto key = each.is_object ? kubernetes::ParseKey(each.key) : std::nullopt;
    if (!key) continue;
    if (forecast.in_dying_namespaces.contains(each.key)) {
      losses.push_back({.key = each.key,
                        .reason = "the namespace is still being deleted",
                        .remedy = "do not wait: `keys history --deleted` shows the incident, and "
                                  "`keys restore --incident ID` without other names cancels the "
                                  "deletion before it reaches the volumes"});
    } else if (forecast.ownerless.contains(each.key) && (is_incident || !each.is_missing())) {
      losses.push_back({.key = each.key,
                        .reason = "the owner is gone or was replaced, so Kubernetes would delete "
                                  "the object",
                        .is_failure = key->is_data() || !key->is_derived(),
                        .remedy = AdviseOnOwnerless(*key)});
    }
  }
  return losses;
}

}  // namespace

Result<KeyRestorePlan> PlanKeys(const Past& past, const Selection& selection,
                                const PlanOptions& options, const CompareContext& context) {
  KeyRestorePlan planned;
  WARDEN_ASSIGN_OR_RETURN(planned.comparison, Compare(past, selection, options.with_changed,
                                                      context, options.is_incident));
  std::vector<Difference>& differences = planned.plan.differences;
  differences = std::exchange(planned.comparison.differences, {});
  planned.plan.revision = planned.comparison.revision;
  WARDEN_ASSIGN_OR_RETURN(planned.losses, FindReplaced(past, planned.comparison.recreated,
                                                       options.is_incident, context));
  WARDEN_ASSIGN_OR_RETURN(const auto claims, FindClaimsToSkip(past, differences, context));
  LeaveOut(claims, planned);
  if (options.keep_leases) {
    WARDEN_ASSIGN_OR_RETURN(const auto ended, FindExpiredLeases(differences, context));
    LeaveOut(ended, planned);
  }
  WARDEN_ASSIGN_OR_RETURN(const FinishedWorkCheck work,
                          CheckFinishedWork(past, differences, options.find_finished, context));
  LeaveOut(work.skipped, planned);
  // Skipping one object can make another unsafe, so repeat until nothing changes. For example, once
  // a PVC is skipped, its volume has no claim, and a Delete reclaim policy would destroy the
  // storage.
  Forecast forecast;
  std::set<std::string> related;
  Conflicts conflicts;
  for (bool has_changed = true; has_changed;) {
    WARDEN_ASSIGN_OR_RETURN(const auto writes, ListGuardedWrites(past, differences, context));
    WARDEN_ASSIGN_OR_RETURN(const auto unsafe,
                            FindUnsafeWrites(writes, options.is_incident, context));
    if (LeaveOut(unsafe, planned)) continue;
    WARDEN_ASSIGN_OR_RETURN(conflicts, FindConflicts(writes, {}, context));
    has_changed = LeaveOut(conflicts.refused, planned);
    WARDEN_ASSIGN_OR_RETURN(forecast, Foresee(past, differences, !options.keep_leases, context));
    related.merge(forecast.related);
    has_changed |= LeaveOut(
        FindObjectsKubernetesWouldDelete(forecast, differences, options.is_incident), planned);
  }
  for (const Difference& each : differences) {
    const auto key = each.is_object ? kubernetes::ParseKey(each.key) : std::nullopt;
    if (key && !conflicts.checked_kinds.contains(key->Resource())) {
      planned.unchecked_kinds.insert(key->Resource());
    }
  }
  planned.plan.ranks = std::move(forecast.ranks);
  planned.owned = std::move(forecast.owned);
  planned.remarks = std::move(forecast.remarks);
  std::ranges::copy(work.ListWarnings(differences), std::back_inserter(planned.remarks));
  std::ranges::copy_if(related, std::back_inserter(planned.related), [&](const std::string& key) {
    return !selection.Contains(key) && !selection.keys.contains(key);
  });
  WARDEN_ASSIGN_OR_RETURN(planned.effects, DescribeEffects(past, differences, context));
  return planned;
}

}  // namespace warden::keys
