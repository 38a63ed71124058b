#include "exporter/upkeep/join.h"

#include <algorithm>

#include "exporter/base/text.h"

namespace warden::upkeep {

std::string NameInCommand(const etcd::MemberList& members, const etcd::Member& member) {
  const std::string& name = member.name;
  const bool is_plain = !name.empty() && !name.starts_with('-') && HasOnly(name, "._-");
  const bool is_unique = std::ranges::count(members, name, &etcd::Member::name) == 1;
  return is_plain && is_unique ? name : FormatId(member.id);
}

std::string InitialCluster(const etcd::MemberList& members, const etcd::Member* old,
                           const std::string& name, const std::vector<std::string>& peer_urls) {
  std::vector<std::string> entries;
  const auto add = [&](const std::string& label, const std::vector<std::string>& urls) {
    for (const std::string& url : urls) entries.push_back(Join({label, url}, "="));
  };
  for (const etcd::Member& each : members) {
    if (&each == old) continue;
    add(each.name == name ? FormatId(each.id) : NameInCommand(members, each), each.peer_urls);
  }
  add(name, peer_urls);
  return Join(entries, ",");
}

bool NamesAMember(const std::string& initial_cluster, const etcd::MemberList& members) {
  return std::ranges::any_of(Split(initial_cluster, ','), [&](std::string_view entry) {
    const std::string_view url = Trim(entry.substr(entry.find('=') + 1));
    return std::ranges::any_of(members, [&](const etcd::Member& member) {
      return std::ranges::count(member.peer_urls, url) > 0;
    });
  });
}

}  // namespace warden::upkeep
