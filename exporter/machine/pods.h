// The static pods of a node, stopped and started by moving their manifests: the kubelet runs what
// it finds in its directory, and ends what is no longer there.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/machine/member_node.h"

namespace warden::machine {

inline constexpr std::string_view kEtcdPod = "etcd";

struct Pod {
  std::string name;                    // also the name of its container
  std::string file;                    // "etcd.yaml", in either directory
  std::vector<std::string> addresses;  // where it listens on this machine: "127.0.0.1:2379"
  void ListFields(RecordFields& fields) {
    fields("name", name);
    fields("file", file);
    fields("addresses", addresses);
  }
  friend bool operator==(const Pod&, const Pod&) = default;
};

struct PodFiles {
  Files::Path manifests;  // the directory of the kubelet
  Files::Path holding;    // the directory for manifests of stopped pods
  std::vector<Pod> pods;  // in the order in which they start: etcd is the first
  friend bool operator==(const PodFiles&, const PodFiles&) = default;

  const Pod& etcd() const { return pods.front(); }
  // Everything that writes to etcd first, etcd last.
  std::vector<Pod> InStopOrder() const;
};

// The holding directory of one piece of work, such as a restore, in the directory `parent`.
Files::Path HoldingIn(const Files::Path& parent, const std::string& work);

// Where a manifest is.
enum class Whereabouts { kInPlace, kHeld };

// For one thread.
class StaticPods {
 public:
  // How long crictl may fail, at most half of the wait, before ports and locks have to do.
  static constexpr Seconds kCrictlPatience{15};
  // Longer than the 20 seconds between the kubelet's scans of its manifests.
  static constexpr Seconds kTeardownTimeout{30};

  // `node` outlives it. `databases` are the files of which this node's etcd may lock one; not all
  // of them need be there.
  StaticPods(const PodFiles& node, std::vector<Files::Path> databases, NodeContext context)
      : node_(node), databases_(std::move(databases)), context_(std::move(context)) {}
  void set_databases(std::vector<Files::Path> databases) { databases_ = std::move(databases); }

  // kFailedPrecondition if it is in both directories or in none: somebody else was at work.
  Result<Whereabouts> Find(const Pod& pod) const;

  // Moves the manifest aside if it is not, and waits until nothing of the pod is left: no listening
  // port, no lock on a database, no container. `while_waiting` is called again and again.
  Status Stop(const Pod& pod, const std::function<Status()>& while_waiting);
  // That all are stopped, still: waits for what is left of one, but moves nothing.
  // kFailedPrecondition if somebody has put a manifest back.
  Status CheckStopped();
  // Puts the manifest back if it is not.
  Status PutBack(const Pod& pod);
  // All of them, etcd first; one that cannot be does not keep the others from it. The failure has
  // the messages of all.
  Status PutAllBack();
  // Until the pod listens everywhere, or `while_waiting` fails.
  Status WaitUntilItListens(const Pod& pod, const std::function<Status()>& while_waiting = {});
  // Removes the holding directory, once it is empty; one that is not, or is gone, may be.
  Status RemoveHolding();

  // "etcd.yaml is in /etc/kubernetes/manifests, ...": of every pod.
  std::string Describe() const;
  // What was taken for stopped without a look at its containers, and why; empty if nothing was.
  std::string NotLookedAt() const;

 private:
  enum class Wanted { kListening, kGone };

  Status Move(const Files::Path& from, const Files::Path& to, const std::string& file);
  Status WaitUntilGone(const Pod& pod, const std::function<Status()>& while_waiting);
  Status WaitForTeardown(const Pod& pod, const std::function<Status()>& while_waiting);
  // What is not yet as it is wanted; empty if all is.
  Result<std::string> PortMissing(const Pod& pod, Wanted wanted);
  Result<std::string> LockLeft();
  Result<std::string> ContainerLeft(const Pod& pod);
  Result<std::string> WhatIsLeft(const Pod& pod);

  const PodFiles& node_;
  std::vector<Files::Path> databases_;
  const NodeContext context_;
  std::optional<SteadyTime> crictl_fails_since_;
  std::map<std::string, std::string> not_looked_at_;  // a pod, and what crictl said
};

}  // namespace warden::machine
