#include "exporter/keys/claims.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "exporter/kubernetes/resource.h"
#include "exporter/mvcc/claims.h"

namespace warden::keys {
namespace {

using PatroniScopes = std::set<std::string, std::less<>>;

Result<PatroniScopes> FindPatroniScopes(const Past& past, const std::stop_token& stop) {
  PatroniScopes scopes;
  const auto visit = [&](const mvcc::Entry& entry) {
    const std::string_view scope = mvcc::ScopeOfPatroni(entry.record.key, entry.record.value);
    if (!scope.empty()) scopes.emplace(scope);
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(past.ForEach(visit, stop));
  return scopes;
}

bool HasPatroniName(const std::string& key) {
  return mvcc::KindOfClaim(key, /*lease=*/0).has_value();
}

bool ReplacesKubernetesLease(const Difference& difference) {
  if (!difference.is_object || difference.is_missing()) return false;
  const auto key = kubernetes::ParseKey(difference.key);
  return key && key->Is("leases");
}

}  // namespace

Result<bool> IsLivePatroniClaim(const std::string& key, const CompareContext& context) {
  if (!HasPatroniName(key)) return false;
  const std::string scope(mvcc::FolderOfClaim(key));
  const etcd::KeyRange initialize{.from = scope + std::string(mvcc::kPatroniInitializeKey),
                                  .end = {}};
  etcd::KeyRange member = etcd::RangeOfPrefix(scope + std::string(mvcc::kPatroniMembersFolder));
  member.limit = 1;
  for (const etcd::KeyRange& range : {initialize, member}) {
    const Result<etcd::KeyPage> page = context.edits.Read(range, context.Within());
    // A role for Patroni covers its whole scope, so a role for this key alone is not Patroni's.
    if (page.status().code() == Code::kPermissionDenied) continue;
    WARDEN_RETURN_IF_ERROR(page.status());
    const auto identifies_scope = [&](const etcd::KeyEntry& entry) {
      return mvcc::ScopeOfPatroni(entry.key, entry.value) == scope;
    };
    if (std::ranges::any_of(page->entries, identifies_scope)) return true;
  }
  return false;
}

Result<std::vector<UnrestoredKey>> FindClaimsToSkip(const Past& past,
                                                    const std::vector<Difference>& differences,
                                                    const CompareContext& context) {
  PatroniScopes scopes;
  // This reads the whole snapshot, because the selection need not include the rest of the scope.
  if (std::ranges::any_of(differences, HasPatroniName, &Difference::key)) {
    WARDEN_ASSIGN_OR_RETURN(scopes, FindPatroniScopes(past, context.env.stop));
  }
  std::vector<UnrestoredKey> skipped;
  for (const Difference& each : differences) {
    const auto skip = [&](const char* reason) {
      skipped.push_back({.key = each.key, .reason = reason, .is_failure = false});
    };
    WARDEN_ASSIGN_OR_RETURN(const bool is_live_claim, IsLivePatroniClaim(each.key, context));
    if (is_live_claim ||
        (HasPatroniName(each.key) && scopes.contains(mvcc::FolderOfClaim(each.key)))) {
      skip(kPatroniClaimReason);
    } else if (mvcc::KindOfClaim(each.key, each.lease) == mvcc::Claim::Kind::kLock) {
      // If the holder has released the lock but kept its lease, nobody would release it again.
      skip(
          "this is a lock or election key that may have been released; its holder must acquire "
          "it again");
    } else if (ReplacesKubernetesLease(each)) {
      skip("this Lease is in use, and its old value could depose the current leader");
    }
  }
  return skipped;
}

}  // namespace warden::keys
