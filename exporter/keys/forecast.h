// What will happen to keys after they were written: in which order Kubernetes keeps them, and what
// the user must know of missing owners and namespaces.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/keys/comparison.h"
#include "exporter/keys/order.h"

namespace warden::keys {

struct Forecast {
  // For each difference: keys with a lower rank must be written first.
  std::vector<int> ranks;
  // Sentences for people; empty if nothing is known to happen.
  std::vector<std::string> remarks;
  // Keys outside of the selection that the cluster lacks, and that can come back with it.
  std::set<std::string> related;
  std::set<std::string> owned;  // the differences that have an owner
  // The differences that Kubernetes would delete again.
  std::set<std::string> ownerless;
  std::set<std::string> in_dying_namespaces;
};

// "a, b, c, d, e and 3 more"
std::string ListNames(const std::vector<std::string>& names);

// Looks for owners and namespaces among the differences, in the snapshot and in the cluster. If the
// cluster refuses an answer, a remark says so. Fails as Past::ForEach.
Result<Forecast> Foresee(const Past& past, const std::vector<Difference>& differences,
                         bool drops_leases, const CompareContext& context);

}  // namespace warden::keys
