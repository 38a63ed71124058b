#include "exporter/upkeep/local_member.h"

#include <algorithm>
#include <set>
#include <string>

#include "exporter/base/text.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/upkeep/join.h"

namespace warden::upkeep {

bool HasLocalAddress(const etcd::Member& member, const Env& env) {
  return std::ranges::any_of(member.peer_urls, [&](const std::string& url) {
    return machine::ResolvesToThisHost(url, env);
  });
}

Result<etcd::Member> FindMemberOfThisHost(const Look& state,
                                          const std::vector<machine::InstalledEtcd>& installed,
                                          const Env& env) {
  std::set<std::uint64_t> found;
  for (const machine::InstalledEtcd& each : installed) {
    const etcd::Member* member = state.FindAt(each.peer_urls);
    if (member != nullptr && !each.is_hint) found.insert(member->id);
  }
  if (found.size() != 1) {
    found.clear();
    for (const etcd::Member& each : state.members) {
      if (HasLocalAddress(each, env)) found.insert(each.id);
    }
  }

  std::vector<std::string> names;
  for (const etcd::Member& each : state.members) {
    if (found.size() == 1 && found.contains(each.id)) return each;
    names.push_back(NameInCommand(state.members, each));
  }
  return Status(Code::kInvalidArgument,
                found.empty() ? "no member of the cluster was found on this host"
                              : "several members have an address of this host",
                "add the member's name to the command: " + Join(names, ", "));
}

}  // namespace warden::upkeep
