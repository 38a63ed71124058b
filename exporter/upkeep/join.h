// The settings with which a new member joins a cluster. Pure.
#pragma once

#include <string>
#include <vector>

#include "exporter/etcd/view.h"

namespace warden::upkeep {

// The value of --initial-cluster that names all members, `name` with these peer URLs instead of
// `old`. Names come from etcd and go into units and commands. So a name with special characters, or
// one that two members share, is replaced by the id; etcd compares only the URLs of other members.
std::string InitialCluster(const etcd::MemberList& members, const etcd::Member* old,
                           const std::string& name, const std::vector<std::string>& peer_urls);

// How a command that is printed for people names the member: by its name, or else by its id.
std::string NameInCommand(const etcd::MemberList& members, const etcd::Member& member);

// Whether this value of --initial-cluster has the peer URL of one of the members.
bool NamesAMember(const std::string& initial_cluster, const etcd::MemberList& members);

}  // namespace warden::upkeep
