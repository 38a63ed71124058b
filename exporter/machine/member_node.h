// The etcd of this machine, which can be stopped, told to join a cluster, and started: a static pod
// of the kubelet, or a systemd service.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/preflight.h"
#include "exporter/machine/probes.h"

namespace warden::machine {

// For one thread.
class MemberNode {
 public:
  virtual ~MemberNode() = default;

  // Makes the checks of preflight.h, and tries the edit of SetJoin on a copy. Changes nothing.
  virtual Findings CheckStart(const StartConditions& conditions,
                              const std::string& initial_cluster) = 0;

  // Stops etcd and waits until nothing of it is left. Does nothing if etcd is stopped.
  virtual Status Stop() = 0;
  // Starts etcd with its settings as they are on the disk now. Does not wait until etcd answers.
  virtual Status Start() = 0;
  // Changes the settings, so that an etcd without data joins a cluster with these members and
  // never founds a new one. Call it while etcd is stopped. Fails and changes nothing if the
  // settings are in a form that is not known.
  virtual Status SetJoin(const std::string& initial_cluster) = 0;
  // Changes the settings of a member that has joined. With the state "existing", an etcd that loses
  // its data comes back under its old id, and its vote can count for entries that it no longer has.
  // With the state "new" and all members in `initial_cluster`, it does not come back. Does nothing
  // if the change would restart etcd.
  virtual Status SetJoined(const std::string& initial_cluster) = 0;

  // The end of the log of etcd, as lines for people.
  virtual std::vector<std::string> DescribeLog() = 0;

  // The commands with which a person does the same. StopCommand is empty if there is no such step.
  virtual std::string StopCommand() const = 0;
  virtual std::string StartCommand() const = 0;
};

// What the work on the machine needs; all outlive the node.
struct NodeTools {
  Files& files;
  const Clock& clock;
  NodeProbes& probes;
  Resolver& resolver;
  std::function<void(const std::string& line)> say;
  std::stop_token stop;
  Milliseconds timeout{600'000};  // for etcd to stop
};

// Where to look for the etcd of this machine, also while its work is in progress.
InstalledOptions MachineOptions(const Files::Path& manifests);

// kFailedPrecondition: etcd is neither a static pod nor a systemd service.
Result<std::unique_ptr<MemberNode>> OpenNode(const InstalledEtcd& etcd,
                                             const InstalledOptions& options,
                                             const NodeTools& tools);

}  // namespace warden::machine
