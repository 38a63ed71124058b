// A MemberNode for an etcd that the operator stops and starts manually, such as a StatefulSet pod
// or a Compose service. It only prints instructions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "exporter/machine/member_node.h"

namespace warden::machine {

std::unique_ptr<MemberNode> MakeManualNode(std::string name, ProgressSink& progress);

// A node that the operator has stopped before a restore or an undo, and starts afterwards.
std::unique_ptr<MemberNode> MakeStoppedNode();

}  // namespace warden::machine
