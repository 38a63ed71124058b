#include "exporter/keys/order.h"

#include <algorithm>
#include <map>

#include "exporter/kubernetes/resource.h"

namespace warden::keys {
namespace {

constexpr int kRankOfCancelledDeletions = 1;
// Kubernetes deletes a token whose service account is missing.
constexpr int kRankOfAccounts = 10;
constexpr int kRankOfData = 20;
constexpr int kRankOfOthers = 100;
constexpr int kRankOfWorkloads = 200;

int RankOfResource(std::string_view name) {
  const auto key = kubernetes::ParseKey(name);
  if (!key) return kRankOfOthers;
  if (key->is_namespace()) return kRankOfNamespaces;
  if (key->IsIn(kubernetes::kVolumes)) return kRankOfVolumes;
  if (key->Is("serviceaccounts") || key->IsIn(kubernetes::kCrdFolder)) return kRankOfAccounts;
  if (key->is_data() || key->Is("endpoints")) return kRankOfData;
  // The API server deletes an address whose Service is missing.
  return key->is_workload() || key->Is("ipaddresses") ? kRankOfWorkloads : kRankOfOthers;
}

int RankAfter(int rank) {
  return std::min(rank, kRankByAge - 1) + 1;
}

// Ranks each object after all of its restored owners. One is not enough: if an object with owners A
// and B is written between them, the garbage collector permanently removes its reference to B.
void RankByOwners(const std::vector<RestoredObject>& objects, const Uids& hidden_owners,
                  std::vector<int>& ranks) {
  constexpr int kChainMax = 20;  // a longer chain of owners is a cycle
  std::map<std::string_view, std::size_t> by_uid;
  for (const RestoredObject& each : objects) by_uid[each.object.uid] = each.index;
  bool has_changed = true;
  for (int round = 0; has_changed && round < kChainMax; ++round) {
    has_changed = false;
    for (const RestoredObject& each : objects) {
      for (const kubernetes::Owner& owner : each.object.owners) {
        const auto found = by_uid.find(owner.uid);
        int least = hidden_owners.contains(owner.uid) ? kRankByAge : 0;
        if (found != by_uid.end() && found->second != each.index) {
          least = RankAfter(ranks[found->second]);
        }
        has_changed = has_changed || least > ranks[each.index];
        ranks[each.index] = std::max(ranks[each.index], least);
      }
    }
  }
}

// What determines the rank of one namespace's encrypted data objects.
struct NamespaceFacts {
  bool is_missing = false;
  // Custom resources are the usual owners of data.
  std::int64_t oldest_custom = std::numeric_limits<std::int64_t>::max();
  int after_custom = 0;
};

void RankUnreadableData(const std::vector<Difference>& differences,
                        const std::vector<bool>& is_readable, std::vector<int>& ranks) {
  std::map<std::string_view, NamespaceFacts> namespaces;
  for (std::size_t i = 0; i < differences.size(); ++i) {
    const auto key = kubernetes::ParseKey(differences[i].key);
    if (!key) continue;
    NamespaceFacts& facts = namespaces[key->Scope()];
    if (key->is_namespace()) facts.is_missing = differences[i].is_missing();
    if (!key->is_custom()) continue;
    facts.oldest_custom = std::min(facts.oldest_custom, differences[i].create_revision);
    facts.after_custom = std::max(facts.after_custom, RankAfter(ranks[i]));
  }
  for (std::size_t i = 0; i < differences.size(); ++i) {
    const auto key = kubernetes::ParseKey(differences[i].key);
    if (is_readable[i] || !differences[i].is_object || !key || !key->is_data()) continue;
    const NamespaceFacts& facts = namespaces[key->name_space];
    if (facts.is_missing) continue;
    const bool can_be_owned = facts.oldest_custom < differences[i].create_revision;
    ranks[i] = can_be_owned ? facts.after_custom : RankOfResource(differences[i].key);
  }
}

}  // namespace

std::vector<int> RankDifferences(const std::vector<Difference>& differences,
                                 const std::vector<RestoredObject>& objects,
                                 const Uids& hidden_owners) {
  std::vector<bool> is_readable(differences.size());
  for (const RestoredObject& each : objects) is_readable[each.index] = true;
  std::vector<int> ranks(differences.size());
  for (std::size_t i = 0; i < differences.size(); ++i) {
    if (!differences[i].is_object) continue;
    ranks[i] = std::max(RankOfResource(differences[i].key), is_readable[i] ? 0 : kRankByAge);
  }
  for (std::size_t i = 0; i < differences.size(); ++i) {
    if (differences[i].rescues_container()) ranks[i] = kRankOfCancelledDeletions;
  }
  RankByOwners(objects, hidden_owners, ranks);
  RankUnreadableData(differences, is_readable, ranks);
  return ranks;
}

}  // namespace warden::keys
