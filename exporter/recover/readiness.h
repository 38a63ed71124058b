// Read-only checks that the agent runs to predict whether a start or a replacement would fail.
// General host checks, such as addresses and certificates, are in machine/preflight.h.
#pragma once

#include <string>
#include <vector>

#include "exporter/machine/member_node.h"
#include "exporter/recover/facts.h"

namespace warden::recover {

// Fails unless etcd runs as a service, static pod or container whose settings could be parsed.
Status CheckIsManaged(const machine::InstalledEtcd& etcd);

// Dry-runs the settings change with which this etcd would join `members`, and checks that its old
// data can be set aside.
std::vector<Status> FindJoinBlockers(const machine::InstalledEtcd& etcd, const Members& members,
                                     machine::MemberNode& node, Files& files);

}  // namespace warden::recover
