#include "exporter/upkeep/replace_text.h"

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden::upkeep {
namespace {

// What happens if another voter fails before the new member has its vote.
std::string DescribeRisk(const Replacement& replacement) {
  const int others = replacement.voters - (replacement.has_vote ? 1 : 0);
  const int spare = replacement.tolerance;
  const std::string until = "Until the new member is promoted, the cluster has " +
                            std::to_string(others) +
                            (others == 1 ? " voting member" : " voting members");
  if (spare > 0) {
    return until + " and tolerates the failure of " + std::to_string(spare) + " more.";
  }
  return until +
         ". Another failure during that time blocks writes until the failed member is back. If its "
         "data is lost, restore the saved snapshot.";
}

}  // namespace

void ReportReplacement(const Replacement& replacement, const ReplaceJournal& journal,
                       const machine::MemberNode& node, ProgressSink& progress) {
  const std::string data = ShellWord((journal.data_dir / "member").string());
  int number = 0;
  // Leaves out what the journal has.
  const auto add = [&](ReplaceStep done_with, const std::string& step, const std::string& command) {
    if (journal.step >= done_with || command.empty()) return;
    progress.Step(std::to_string(++number) + ". " + step);
    progress.Detail(progress.CommandStep("     ", command));
  };
  add(ReplaceStep::kSaved, "Save a verified snapshot of the cluster.",
      progress.printer()({"snapshot save", {"FILE"}}));
  if (replacement.is_leader) {
    add(ReplaceStep::kRemoving, "Transfer leadership to another member.", "etcdctl move-leader ID");
  }
  add(ReplaceStep::kRemoving, "Stop the member's etcd.", node.StopCommand());
  add(ReplaceStep::kRemoving, "Configure etcd to join the existing cluster.",
      "--initial-cluster-state=existing " +
          ShellWord("--initial-cluster=" + replacement.initial_cluster));
  if (replacement.old_id != 0) {
    add(ReplaceStep::kRemoved, "Remove the member. It can never rejoin with its old data.",
        "etcdctl member remove " + FormatId(replacement.old_id));
  }
  add(ReplaceStep::kMoved, "Move the old data aside.",
      journal.is_manual ? "" : "mv " + data + " " + data + ".replaced");
  add(ReplaceStep::kAdded, "Add the new member as a non-voting learner.",
      "etcdctl member add " + ShellWord(replacement.member) +
          " --learner --peer-urls=" + ShellWord(Join(replacement.peer_urls, ",")));
  add(ReplaceStep::kPromoted,
      journal.is_manual ? "Wait until you start etcd without data. It syncs from the leader."
                        : "Start etcd. It syncs from the leader.",
      node.StartCommand());
  add(ReplaceStep::kPromoted, "Promote the new member once it has caught up.",
      "etcdctl member promote ID");
  add(ReplaceStep::kDone, "Verify that all members have the same data.",
      "etcdctl endpoint hashkv --cluster");
  if (journal.step < ReplaceStep::kPromoted) progress.Step(DescribeRisk(replacement));
}

}  // namespace warden::upkeep
