// One node with a journal: forward to the end, or back to where it was (kubeadm.h says how).
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/machine/pods.h"
#include "exporter/restore/kubeadm/kubeadm.h"
#include "exporter/restore/kubeadm/peers.h"
#include "exporter/restore/kubeadm/procedure.h"
#include "exporter/restore/run/journal.h"
#include "exporter/restore/run/plan.h"

namespace warden::restore {

// Every file of which the node's etcd may hold the lock: what is in place, and what a swap has
// moved aside, on which an etcd that was started at the wrong moment runs on. Pure.
std::vector<Files::Path> DatabasesOf(const Journal& journal);

// For one thread. The references outlive it.
class NodeRun {
 public:
  // `procedure` has a holding directory.
  NodeRun(Journal& journal, KubeadmProcedure procedure, const KubeadmOptions& options,
          const KubeadmTools& tools);
  NodeRun(const NodeRun&) = delete;
  NodeRun& operator=(const NodeRun&) = delete;

  // To the end, or to `until`. What failed is not undone here.
  Status GoOn(const Plan& plan);
  // From wherever it stands. Nothing of it is done twice, so a second call goes on with the first.
  Status GoBack();

  // Whether it was left at somebody's word, which is no failure to undo.
  bool was_left() const { return was_left_; }
  bool wants_undo() const { return wants_undo_; }
  // Whether all of it runs, and only notes on that could not be made.
  bool runs() const { return runs_; }
  // Whether etcd has served the new data, in this run or before: then writes may be in it that an
  // undo would put aside, which is somebody's decision and no consequence of a failure.
  bool has_served() const;

  // What stands where, for whoever has to clear up.
  std::string Describe() const;
  // Says what was taken for stopped without all the looks there are; once, at the end.
  void TellWhatWasNotLookedAt() const;
  Status RemoveHolding() { return pods_.RemoveHolding(); }

 private:
  void Say(const std::string& line) const { tools_.run.say(line); }
  // Whether the data directory is, or may be, another than before.
  bool DataIsTouched() const;

  // The journal learns how far it is.
  Status Save();
  Status Record(const std::string& step);

  // Success: go on.
  Status Ask(const std::string& what);
  bool EndsAfter(KubeadmStep step) const;
  // Whether an earlier run came further than this one is to; says then how far.
  bool IsPastUntil() const;

  Status StopAndSwap(const Plan& plan);
  Status StopAll(KubeadmPeers& peers);
  Status LookAtPeers(KubeadmPeers& peers);
  Status WaitForPeers(KubeadmPeers& peers);
  // What was found out about peers.
  Status Note(const std::vector<std::string>& found);
  Status StartEtcd();
  Status WaitUntilHealthy(const Plan& plan);
  std::string WhoIsMissing(const Plan& plan) const;
  // Reports the end of the log of etcd if its start has timed out.
  Status WithLog(const Status& start);
  Status StartControlPlane();

  Journal& journal_;
  KubeadmProcedure procedure_;
  const KubeadmOptions& options_;
  const KubeadmTools& tools_;
  machine::StaticPods pods_;
  bool was_left_ = false;
  bool wants_undo_ = false;
  bool runs_ = false;
  bool saw_peers_ = false;  // go down, in this run
};

}  // namespace warden::restore
