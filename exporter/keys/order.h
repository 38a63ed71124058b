// The order in which objects must be written, so that Kubernetes keeps them. Pure.
//
// - The garbage collector deletes an object whose owner is missing, so owners come first.
// - No controller can create anything in a missing namespace, so Namespaces come last.
// - In a living namespace, a controller creates what its workload lacks, so data comes first.
// - A namespace or a definition that is still being deleted takes its objects along, so it is
// first.
// - A volume without its claim is released and perhaps deleted, so volumes follow all claims.
#pragma once

#include <cstddef>
#include <limits>
#include <set>
#include <string>
#include <vector>

#include "exporter/keys/comparison.h"
#include "exporter/kubernetes/object.h"

namespace warden::keys {

inline constexpr int kRankOfNamespaces = std::numeric_limits<int>::max();
inline constexpr int kRankOfVolumes = kRankOfNamespaces - 1;
// The owners of encrypted objects are unknown. Keys with this rank are written one after the other
// in the order of their creation, because most owners are older than their objects.
inline constexpr int kRankByAge = kRankOfNamespaces - 2;

struct RestoredObject {
  std::size_t index = 0;  // of its difference
  kubernetes::Object object;
};
using Uids = std::set<std::string, std::less<>>;

// Returns a rank for each difference: lower ranks are written first. `objects` are the differences
// that could be read. `hidden_owners` can be among the other differences.
std::vector<int> RankDifferences(const std::vector<Difference>& differences,
                                 const std::vector<RestoredObject>& objects,
                                 const Uids& hidden_owners);

}  // namespace warden::keys
