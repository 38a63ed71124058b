#include "exporter/restore/kubeadm/node_run.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/etcd_log.h"
#include "exporter/restore/run/moves.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

// The step from which on writes may be in the new data.
constexpr std::string_view kHealthy = "etcd healthy";
// Between two looks at whether a peer that is up is one of the new cluster.
constexpr Seconds kNewMemberLook{5};

bool IsSwapped(const Journal& journal) {
  return journal.state == RunState::kSwapped || journal.state == RunState::kDone;
}

// How a run that stands after that step goes on.
std::string WhatGoesOn(KubeadmStep step) {
  struct Next {
    std::string_view later;
    std::string_view what;
  };
  static constexpr std::array<Next, 3> kNext = {
      {{", or with --until swapped or etcd",
        "waits until the other members are down, and then replaces the old data with the new data"},
       {", or with --until etcd", "starts etcd on the new data"},
       {"",
        "waits until etcd is healthy, which needs a quorum of started members, and then starts the "
        "control plane"}}};
  const Next& next = kNext.at(static_cast<std::size_t>(step));
  return "to continue, run the same command without --until" + std::string(next.later) + ": it " +
         std::string(next.what) + "; `restore undo` undoes the restore";
}

std::string Quoted(KubeadmStep step) {
  return "\"" + std::string(KubeadmStepName(step)) + "\"";
}

}  // namespace

std::vector<Path> DatabasesOf(const Journal& journal) {
  std::vector<Path> databases = {datadir::DatabaseIn(journal.data_dir)};
  for (const Move& move : journal.moves) {
    if (move.from == journal.data_dir) databases.push_back(datadir::DatabaseIn(move.to));
    if (move.from == journal.data_dir / "member") databases.push_back(move.to / "snap" / "db");
  }
  return databases;
}

NodeRun::NodeRun(Journal& journal, KubeadmProcedure procedure, const KubeadmOptions& options,
                 const KubeadmTools& tools)
    : journal_(journal),
      procedure_(std::move(procedure)),
      options_(options),
      tools_(tools),
      pods_(procedure_, DatabasesOf(journal),
            {.files = tools.run.files,
             .clock = tools.run.clock,
             .node = tools.node,
             .say = tools.run.say,
             .stop = tools.run.stop,
             .timeout = options.timeout}) {}

bool NodeRun::has_served() const {
  return std::ranges::count(procedure_.steps, kHealthy, &KubeadmProcedure::Made::step) > 0;
}

bool NodeRun::DataIsTouched() const {
  // An undo from before the swap has no moves.
  return journal_.state == RunState::kSwapping || IsSwapped(journal_) ||
         (journal_.state == RunState::kUndoing && !journal_.moves.empty());
}

Status NodeRun::GoOn(const Plan& plan) {
  if (IsPastUntil()) return {};
  if (!IsSwapped(journal_)) WARDEN_RETURN_IF_ERROR(StopAndSwap(plan));
  if (EndsAfter(KubeadmStep::kStopped)) return {};
  if (EndsAfter(KubeadmStep::kSwapped)) return {};
  WARDEN_RETURN_IF_ERROR(StartEtcd());
  if (EndsAfter(KubeadmStep::kEtcd)) return {};
  WARDEN_RETURN_IF_ERROR(WaitUntilHealthy(plan));
  WARDEN_RETURN_IF_ERROR(StartControlPlane());
  runs_ = true;
  WARDEN_RETURN_IF_ERROR(Record("control plane started"));
  WARDEN_RETURN_IF_ERROR(pods_.RemoveHolding());
  WARDEN_RETURN_IF_ERROR(tools_.steps.finish(journal_, tools_.run));
  Say("done: " + journal_.member + " runs on the data of the snapshot; the old data was kept");
  return {};
}

Status NodeRun::GoBack() {
  if (DataIsTouched()) {
    // Before anything is stopped for it.
    WARDEN_RETURN_IF_ERROR(CheckOldIsKept(tools_.run.files, journal_));
    for (const machine::Pod& pod : procedure_.InStopOrder()) {
      WARDEN_RETURN_IF_ERROR(pods_.Stop(pod, [] { return Status(); }));
    }
    Say("put the old data back");
    WARDEN_RETURN_IF_ERROR(tools_.steps.undo(journal_, tools_.run));
  }
  WARDEN_RETURN_IF_ERROR(pods_.PutAllBack());
  // The old data is served again: whatever fails from here on keeps nobody waiting.
  WARDEN_RETURN_IF_ERROR(pods_.RemoveHolding());
  if (journal_.state == RunState::kUndone) return {};
  Say("remove the new data");
  return tools_.steps.undo(journal_, tools_.run)
      .WithContext("all pods are started again, but the new data could not be removed");
}

std::string NodeRun::Describe() const {
  const std::string text =
      pods_.Describe() + "; the data of " + journal_.data_dir.string() + " is ";
  if (!DataIsTouched()) return text + "the old data";
  if (IsSwapped(journal_)) return text + "the new data";
  return text + "partly replaced, as recorded in " + JournalPath(journal_).string();
}

void NodeRun::TellWhatWasNotLookedAt() const {
  const std::string text = pods_.NotLookedAt();
  if (!text.empty()) Say("note: " + text);
}

Status NodeRun::Save() {
  journal_.procedure = ToJson(procedure_);
  return SaveJournal(tools_.run.files, journal_);
}

Status NodeRun::Record(const std::string& step) {
  procedure_.steps.push_back({.step = step, .at = tools_.run.clock.Now()});
  return Save();
}

Status NodeRun::Ask(const std::string& what) {
  if (tools_.run.stop.stop_requested())
    return {Code::kCancelled, "stopped before this step: " + what};
  Say(what);
  WARDEN_ASSIGN_OR_RETURN(const KubeadmAnswer answer, tools_.ask(what));
  if (answer == KubeadmAnswer::kGoOn) return {};
  was_left_ = answer == KubeadmAnswer::kLeave;
  wants_undo_ = answer == KubeadmAnswer::kUndo;
  return {Code::kAborted, was_left_ ? "stopped before this step: " + what
                                    : "the operator chose to undo the restore"};
}

bool NodeRun::EndsAfter(KubeadmStep step) const {
  if (options_.until != step) return false;
  Say("stops here, after step " + Quoted(step) + ": " + WhatGoesOn(step));
  return true;
}

bool NodeRun::IsPastUntil() const {
  if (!options_.until || !IsSwapped(journal_)) return false;
  const Result<machine::Whereabouts> etcd = pods_.Find(procedure_.etcd());
  const bool is_started = etcd.ok() && *etcd == machine::Whereabouts::kInPlace;
  const KubeadmStep reached = is_started ? KubeadmStep::kEtcd : KubeadmStep::kSwapped;
  if (*options_.until >= reached) return false;
  Say("nothing was changed: restore " + journal_.id + " is already past step " +
      Quoted(*options_.until) + ", and its last step was " + Quoted(reached) +
      ": the new data is in " + journal_.data_dir.string() + ", and etcd " +
      (is_started ? "was" : "is not") + " started on it; " + WhatGoesOn(reached));
  return true;
}

Status NodeRun::StopAndSwap(const Plan& plan) {
  KubeadmPeers peers(plan, journal_.member, procedure_, tools_.node, tools_.run.clock);
  WARDEN_RETURN_IF_ERROR(StopAll(peers));
  if (options_.until == KubeadmStep::kStopped) return {};
  WARDEN_RETURN_IF_ERROR(WaitForPeers(peers));
  WARDEN_RETURN_IF_ERROR(Ask("swap: move the old data of " + journal_.data_dir.string() +
                             " aside, and the new data into its place"));
  // The wait and the question may have taken any time. For a swap that was begun, nobody else
  // looks.
  WARDEN_RETURN_IF_ERROR(pods_.CheckStopped());
  WARDEN_RETURN_IF_ERROR(tools_.steps.swap(journal_, plan, tools_.run));
  return Record("swapped");
}

Status NodeRun::StopAll(KubeadmPeers& peers) {
  std::vector<std::string> names;
  bool runs = false;
  for (const machine::Pod& pod : procedure_.InStopOrder()) {
    names.push_back(pod.name);
    WARDEN_ASSIGN_OR_RETURN(const machine::Whereabouts where, pods_.Find(pod));
    runs = runs || where == machine::Whereabouts::kInPlace;
  }
  const std::string what = "stop " + Join(names, ", ") + " of this node";
  if (runs) WARDEN_RETURN_IF_ERROR(Ask(what + ", by moving their manifests away"));
  // From now on a neighbour may be seen to be down that does not wait for this node.
  const auto look = [&] { return LookAtPeers(peers); };
  for (const machine::Pod& pod : procedure_.InStopOrder()) {
    WARDEN_RETURN_IF_ERROR(pods_.Stop(pod, look));
  }
  return runs ? Record("stopped") : Status();
}

Status NodeRun::LookAtPeers(KubeadmPeers& peers) {
  if (options_.peers_stopped || procedure_.peers_stopped) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> found, peers.Look(tools_.run.stop));
  return Note(found);
}

Status NodeRun::Note(const std::vector<std::string>& found) {
  if (found.empty()) return {};
  for (const std::string& line : found) Say("  " + line);
  saw_peers_ = true;
  return Save();
}

Status NodeRun::WaitForPeers(KubeadmPeers& peers) {
  if (options_.peers_stopped && !procedure_.peers_stopped) {
    procedure_.peers_stopped = true;
    WARDEN_RETURN_IF_ERROR(Record("peers stopped, according to --peers-stopped"));
  }
  if (procedure_.peers_stopped) return {};
  const std::string how =
      "; stop these members on their machines, or add --peers-stopped if they are stopped or "
      "already restored";
  Say("wait until the other members of the old cluster are down");
  SteadyTime next_question = tools_.run.clock.Steady();
  const Status waited = pods_.WaitFor([&]() -> Result<std::string> {
    WARDEN_ASSIGN_OR_RETURN(std::vector<std::string> found, peers.Look(tools_.run.stop));
    if (found.empty() && tools_.run.clock.Steady() >= next_question) {
      WARDEN_ASSIGN_OR_RETURN(found, peers.AskForNewMember(tools_.run.stop));
      // Where one is, there are more.
      if (found.empty()) next_question = tools_.run.clock.Steady() + kNewMemberLook;
    }
    WARDEN_RETURN_IF_ERROR(Note(found));
    const std::string missing = peers.Missing();
    return missing.empty() ? missing : "these members may still run: " + missing + how;
  });
  if (!waited.ok()) return waited.WithContext("wait for the peers");
  // Without peers there is nobody who would have to see this node.
  if (!saw_peers_) return {};
  tools_.node.Wait(options_.settle, tools_.run.stop);
  return Record("peers down");
}

Status NodeRun::StartEtcd() {
  WARDEN_ASSIGN_OR_RETURN(const machine::Whereabouts where, pods_.Find(procedure_.etcd()));
  if (where == machine::Whereabouts::kHeld) {
    WARDEN_RETURN_IF_ERROR(Ask("start etcd on the new data"));
    WARDEN_RETURN_IF_ERROR(pods_.PutBack(procedure_.etcd()));
    WARDEN_RETURN_IF_ERROR(Record("etcd started"));
  }
  // Before it has a quorum, it serves its peers only.
  machine::Pod peer_side = procedure_.etcd();
  peer_side.addresses = {procedure_.peer_url};
  return WithLog(pods_.WaitUntilItListens(peer_side));
}

Status NodeRun::WithLog(const Status& start) {
  if (start.code() != Code::kDeadlineExceeded) return start;
  for (const std::string& line : machine::DescribePodLog(tools_.run.files)) Say(line);
  return start;
}

Status NodeRun::WaitUntilHealthy(const Plan& plan) {
  const std::size_t count = plan.cluster.members.size();
  Say("wait for a linearizable read through " + procedure_.client_url + ", which needs " +
      std::to_string(count / 2 + 1) + " of " + std::to_string(count) + " restored members");
  const Status healthy = pods_.WaitFor([&]() -> Result<std::string> {
    const Status read = tools_.node.CheckHealth(procedure_.client_url, tools_.run.stop);
    if (read.ok()) return std::string();
    const std::string missing = WhoIsMissing(plan);
    return "etcd is not healthy" + (missing.empty() ? ": " + read.message() : missing);
  });
  if (!healthy.ok()) return WithLog(healthy.WithContext("start etcd"));
  return Record(std::string(kHealthy));
}

// The other members at whose addresses nobody listens.
std::string NodeRun::WhoIsMissing(const Plan& plan) const {
  std::vector<std::string> missing;
  for (const MemberPlace& place : plan.places) {
    const datadir::NewMember* member = plan.cluster.Find(place.name);
    if (member == nullptr || member->name == journal_.member) continue;
    for (const std::string& url : member->peer_urls) {
      const Result<TcpAnswer> answer = tools_.node.Ask(url, tools_.run.stop);
      const bool listens = answer.ok() && *answer == TcpAnswer::kAccepted;
      if (!listens) missing.push_back(member->name + " (" + url + ")");
    }
  }
  return missing.empty() ? "" : "; these members do not listen yet: " + Join(missing, ", ");
}

Status NodeRun::StartControlPlane() {
  bool is_held = false;
  std::vector<std::string> names;
  for (const machine::Pod& pod : procedure_.pods) {
    if (pod.name == machine::kEtcdPod) continue;
    names.push_back(pod.name);
    WARDEN_ASSIGN_OR_RETURN(const machine::Whereabouts where, pods_.Find(pod));
    is_held = is_held || where == machine::Whereabouts::kHeld;
  }
  if (names.empty()) return {};
  if (is_held) WARDEN_RETURN_IF_ERROR(Ask("start " + Join(names, ", ")));
  for (const machine::Pod& pod : procedure_.pods) {
    if (pod.name == machine::kEtcdPod) continue;
    WARDEN_RETURN_IF_ERROR(pods_.PutBack(pod));
    WARDEN_RETURN_IF_ERROR(pods_.WaitUntilItListens(pod));
  }
  return {};
}

}  // namespace warden::restore
