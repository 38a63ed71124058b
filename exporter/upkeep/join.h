// Builds the settings with which a new member joins a cluster. Pure.
#pragma once

#include <string>
#include <vector>

#include "exporter/etcd/view.h"

namespace warden::upkeep {

// Returns the --initial-cluster value for all members, with `name` at `peer_urls` in place of
// `old`. Member names come from etcd and end up in units and commands, so a duplicate name or one
// with special characters is replaced by the ID. etcd compares only the other members' URLs.
std::string InitialCluster(const etcd::MemberList& members, const etcd::Member* old,
                           const std::string& name, const std::vector<std::string>& peer_urls);

// Returns the member's name for use in a suggested command, or its ID if the name is unsuitable.
std::string NameInCommand(const etcd::MemberList& members, const etcd::Member& member);

// Whether this value of --initial-cluster has the peer URL of one of the members.
bool NamesAMember(const std::string& initial_cluster, const etcd::MemberList& members);

}  // namespace warden::upkeep
