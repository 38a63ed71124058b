// A member whose etcd the operator stops and starts, such as a pod of a StatefulSet or a service of
// compose. The node only says what to do.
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
