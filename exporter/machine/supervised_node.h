// A MemberNode for an etcd in a pod or container. This binary runs in a helper container that
// shares etcd's volumes, while the operator's host stops and starts etcd. etcd's settings are never
// changed.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "exporter/machine/member_node.h"
#include "exporter/machine/workload_etcd.h"

namespace warden::machine {

enum class Control : std::uint8_t {
  kReadLog,       // returns the tail of etcd's log
  kDescribeExit,  // returns the state of a container that has exited; empty: running or unknown
  kCheckStop,     // checks that a stop is allowed and does no harm
  kStop,
  kStart,
  kRelease,  // reverts the changes of kStop, and starts etcd only if this cannot be avoided
};
std::string_view ControlName(Control control);

// Thread-safe.
class Supervisor {
 public:
  virtual ~Supervisor() = default;
  virtual const WorkloadEtcd& workload() const = 0;
  // Each operation is idempotent, and has taken effect when the call returns.
  virtual Result<std::string> Execute(Control control) = 0;
};

// Requires `etcd.supervisor` to be set.
std::unique_ptr<MemberNode> MakeSupervisedNode(const InstalledEtcd& etcd,
                                               const NodeContext& context);

}  // namespace warden::machine
