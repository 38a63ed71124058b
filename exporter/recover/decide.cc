#include "exporter/recover/decide.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/recover/assess.h"

namespace warden::recover {
namespace {

class Decider {
 public:
  Decider(const Situation& situation, const Wishes& wishes)
      : situation_(situation),
        wishes_(wishes),
        all_(situation.members),
        cluster_(Assess(situation)) {
    decision_.members = cluster_.members;
    if (!wishes.names_state) decision_.state = cluster_.state;
  }

  Decision Run() && {
    FindKnownRevision();
    const auto& hashes = situation_.hashes;
    // The alarm CORRUPT stops all reads, but the cluster still has its quorum.
    const bool has_quorum =
        !With({Condition::kWorks}).empty() || (hashes && !hashes->mismatched.empty());
    const std::size_t whole = CountVoters(With({Condition::kRuns, Condition::kStopped}));
    if (wishes_.names_state || !wishes_.from_member.empty()) {
      Say("The command names the data to restore.");
      RestoreAll();
    } else if (!cluster_.ambiguity.empty()) {
      Refuse("the current data is unknown: " + cluster_.ambiguity +
             "; stop the members with wrong data and start the others, or choose the data for all "
             "members with --from-member NAME or --from latest");
    } else if (has_quorum || (whole > 0 && whole >= cluster_.quorum)) {
      Say(has_quorum ? "A quorum works, so no restore is needed."
                     : "Enough members have whole data for a quorum, so no restore is needed.");
      Repair(has_quorum);
    } else {
      if (whole > 0) {
        Say("A start or a replacement cannot help: a quorum needs " +
            Count(cluster_.quorum, "voter") + " with whole data, and the cluster has " +
            std::to_string(whole) + ".");
      }
      RestoreAll();
    }
    return std::move(decision_);
  }

 private:
  void Say(std::string reason) { decision_.reasons.push_back(std::move(reason)); }
  void Refuse(std::string obstacle) { decision_.obstacles.push_back(std::move(obstacle)); }

  std::vector<std::size_t> With(std::initializer_list<Condition> conditions) const {
    std::vector<std::size_t> found;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (std::ranges::count(conditions, cluster_.members[i].condition) > 0) found.push_back(i);
    }
    return found;
  }
  std::size_t CountVoters(const std::vector<std::size_t>& members) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        members, [&](std::size_t i) { return !cluster_.members[i].is_learner; }));
  }
  std::string Names(const std::vector<std::size_t>& members) const {
    std::vector<std::string> names;
    names.reserve(members.size());
    for (const std::size_t i : members) names.push_back(all_[i].Label());
    return Join(names, ", ");
  }
  // Whether the files are those of the cluster, or of no known cluster.
  bool IsOwn(std::size_t i) const {
    if (!all_[i].machine || cluster_.members[i].has_gone_back) return false;
    if (cluster_.members[i].condition == Condition::kOutside) return false;
    const std::uint64_t id = cluster_.cluster_id != 0 || !cluster_.state
                                 ? cluster_.cluster_id
                                 : cluster_.state->cluster_id;
    return id == 0 || ClusterIdOf(i) == id;
  }
  std::uint64_t ClusterIdOf(std::size_t i) const { return FindClusterId(situation_, all_[i]); }

  void FindKnownRevision() {
    std::int64_t& known = decision_.known_revision;
    const auto& state = cluster_.state;
    if (state && (cluster_.cluster_id == 0 || state->cluster_id == cluster_.cluster_id)) {
      known = state->revision;
    }
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const LiveMember* live = situation_.LiveOf(all_[i]);
      if (IsOwn(i)) known = std::max(known, all_[i].machine->data.revision);
      if (IsOwn(i) && live != nullptr) known = std::max(known, live->revision);
    }
  }

  // Whether ssh reaches other machines, and all of them drop the packets of this machine.
  bool IsCutOff(std::size_t own) const {
    const std::vector<std::string>& silent = all_[own].view.silent;
    const auto is_other = [&](const MemberFacts& each) {
      return each.machine && &each != &all_[own];
    };
    return !wishes_.ignores_network && std::ranges::any_of(all_, is_other) &&
           std::ranges::all_of(all_, [&](const MemberFacts& each) {
             const auto& urls = each.member.peer_urls;
             return !is_other(each) || std::ranges::find_first_of(urls, silent) != urls.end();
           });
  }
  bool RefuseIfCutOff(std::size_t i) {
    if (!IsCutOff(i)) return false;
    Refuse(all_[i].Label() +
           " has no connection to the peer URLs of the other members; check the network and the "
           "firewall, or add --ignore address");
    return true;
  }

  // Returns whether the member has an obstacle.
  bool AddObstaclesOf(std::size_t i) {
    if (cluster_.members[i].condition != Condition::kWorks && RefuseIfCutOff(i)) return true;
    for (const std::string& each : all_[i].view.obstacles) Refuse(all_[i].Label() + ": " + each);
    return !all_[i].view.obstacles.empty();
  }

  // Says why a member with whole data runs and does not work.
  void Explain(std::size_t own) {
    if (AddObstaclesOf(own)) return;
    const MemberFacts& member = all_[own];
    std::vector<std::size_t> cut;
    for (const std::size_t i : With({Condition::kWorks, Condition::kRuns})) {
      const auto& urls = all_[i].member.peer_urls;
      const bool listens = std::ranges::find_first_of(urls, member.view.listening) != urls.end();
      if (i != own && !listens) cut.push_back(i);
    }
    const LiveMember* live = situation_.LiveOf(member);
    if (!cut.empty()) {
      Refuse(member.Label() + " runs with whole data, but has no connection to the peer URL of " +
             Names(cut) + "; check the network and the firewall");
    } else if (live != nullptr && !live->fault.empty()) {
      Refuse(member.Label() + " " + live->fault);
    } else {
      Refuse(member.Label() + " runs with whole data, but does not answer: " + member.view.failure +
             "; read the log of its etcd, and check the certificates and the user");
    }
  }

  void RefuseUnknown(std::size_t i, const std::string& remedy) {
    const MemberFacts& member = all_[i];
    const std::string name = ShellWord(member.Label());
    const std::string& why = cluster_.members[i].why;
    if (member.machine) {
      Refuse("the data of " + member.Label() + " cannot be judged: " + why +
             "; stop its etcd, and run the command again");
      return;
    }
    Refuse("the state of " + member.Label() + " is unknown: " + why +
           "; repair the access, correct it with --host " + name + "=SSH-TARGET, or " + remedy);
  }

  void Repair(bool has_quorum) {
    if (situation_.hashes && situation_.hashes->is_disputed) {
      Refuse(
          "the members have different data, and no majority agrees; compare them with `backup "
          "take --all-members` and `snapshot diff`, then choose one with --from-member NAME");
      return;
    }
    for (const std::size_t i : With({Condition::kStopped})) {
      if (!AddObstaclesOf(i)) decision_.to_start.push_back(i);
    }
    std::vector<std::size_t> running = With({Condition::kRuns});
    std::erase_if(running, [&](std::size_t i) { return IsCutOff(i); });
    const std::size_t able = CountVoters(running) + CountVoters(decision_.to_start);
    const bool gets_quorum = has_quorum || (!decision_.to_start.empty() && able >= cluster_.quorum);
    if (!gets_quorum) decision_.to_start.clear();
    ExplainRunning(has_quorum || (!gets_quorum && able >= cluster_.quorum));
    for (const std::size_t i : With({Condition::kUnknown})) {
      RefuseUnknown(i, "run `etcd-warden recover` on its machine");
    }
    for (const std::size_t i : With({Condition::kLost})) {
      if (gets_quorum && all_[i].machine && !AddObstaclesOf(i)) decision_.to_replace.push_back(i);
      if (!all_[i].machine) RefuseUnknown(i, "run `etcd-warden recover` on its machine");
    }
    if (!decision_.to_start.empty()) {
      decision_.way = Way::kStart;
      Say("The etcd of " + Names(decision_.to_start) + " is stopped, and its data is whole.");
    }
    if (!decision_.to_replace.empty()) {
      decision_.way = Way::kReplace;
      Say("A start cannot help " + Names(decision_.to_replace) + ", whose data is not usable.");
    }
    for (const std::size_t i : With({Condition::kGone})) {
      Say(all_[i].Label() + " stays in the member list; `etcd-warden member remove` removes it.");
    }
    if (situation_.hashes && !situation_.hashes->failure.empty()) {
      Say("The data of the members was not compared: " + situation_.hashes->failure + ".");
    }
  }

  // A member that only waits for a quorum needs no explanation.
  void ExplainRunning(bool should_work) {
    const bool has_mismatch = situation_.hashes && !situation_.hashes->mismatched.empty();
    for (const std::size_t i : With({Condition::kRuns})) {
      if ((should_work || IsCutOff(i)) && !has_mismatch) Explain(i);
    }
    for (const std::size_t i : With({Condition::kWorks})) {
      const LiveMember* live = situation_.LiveOf(all_[i]);
      if (!live->fault.empty() && !has_mismatch) Refuse(all_[i].Label() + " " + live->fault);
      AddObstaclesOf(i);
    }
  }

  void CheckAllAreKnown() {
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const Condition condition = cluster_.members[i].condition;
      const MemberFacts& member = all_[i];
      if (condition == Condition::kOutside || condition == Condition::kGone) continue;
      if (member.machine && (condition != Condition::kUnknown || wishes_.names_state)) {
        decision_.to_restore.push_back(i);
        RefuseIfCutOff(i);
        continue;
      }
      if (!member.machine) cluster_.members[i].why = member.failure;
      RefuseUnknown(
          i, "add --gone " + ShellWord(member.Label()) + " if the machine is lost and stays off");
    }
    for (const std::size_t gone : With({Condition::kGone})) {
      const auto& urls = all_[gone].member.peer_urls;
      const bool listens = std::ranges::any_of(all_, [&](const MemberFacts& each) {
        return std::ranges::find_first_of(urls, each.view.listening) != urls.end();
      });
      if (!listens) continue;
      Refuse(all_[gone].Label() + " is declared gone, but a server listens at " + Join(urls, ",") +
             "; stop this etcd, or switch its machine off");
    }
  }

  // By raft, the log with the highest term and then the highest index has all committed entries.
  std::optional<std::size_t> FindNewestMember() {
    std::optional<std::size_t> best;
    const auto order = [&](std::size_t i) {
      const MemberData& data = all_[i].machine->data;
      return std::tuple(data.last_term, data.last_index, !cluster_.members[i].is_learner);
    };
    for (const std::size_t i : With({Condition::kRuns, Condition::kStopped})) {
      if (!best || order(i) > order(*best)) best = i;
    }
    std::int64_t reached = best ? RevisionMax(situation_, all_[*best]) : 1;
    for (const std::size_t i : With({Condition::kLost})) {
      if (!IsOwn(i) || all_[i].machine->data.revision <= reached) continue;
      reached = all_[i].machine->data.revision;
      best = i;
    }
    return best;
  }

  // A database of an unknown cluster can be the newest data, or foreign. Returns whether one has
  // more than this revision.
  bool RefuseIfNewerIsUnknown(std::int64_t revision) {
    for (const std::size_t i : With({Condition::kLost})) {
      if (!all_[i].machine || ClusterIdOf(i) != 0 || IsOwn(i)) continue;
      const std::int64_t own = all_[i].machine->data.revision;
      if (own <= revision) continue;
      Refuse(
          "the database of " + all_[i].Label() + " has the later revision " + std::to_string(own) +
          ", but its cluster is unknown without its log; choose this data with --from-member " +
          ShellWord(all_[i].Label()) + ", or other data with --from-member NAME or --from latest");
    }
    return !decision_.obstacles.empty();
  }

  void ChooseSource() {
    const std::optional<StoredState>& state = decision_.state;
    const std::optional<std::size_t> best = FindNewestMember();
    const std::int64_t reached = best ? RevisionMax(situation_, all_[*best]) : 1;
    const bool is_related =
        best && state && state->cluster_id != 0 && ClusterIdOf(*best) == state->cluster_id;
    const bool uses_state = state && (!best || (is_related && state->revision > reached));
    if (RefuseIfNewerIsUnknown(uses_state ? state->revision : reached)) return;
    if (best && !uses_state) {
      Rebuild(*best);
      Say(decision_.uses_log
              ? "The newest data is on " + all_[*best].Label() + "."
              : "The newest data is the database of " + all_[*best].Label() + ", without its log.");
      if (!is_related) decision_.state.reset();
    } else if (state) {
      decision_.way = Way::kRestore;
      Say(best ? "The backups are newer than the data of " + all_[*best].Label() + "."
               : "No member has usable data, so only the backups can help.");
    } else {
      Refuse(
          "no member has usable data, and no backup was found; give a snapshot with --from "
          "FILE, or the configuration of the backups with --config.file");
    }
  }

  void Rebuild(std::size_t source) {
    decision_.way = Way::kRebuild;
    decision_.source = source;
    decision_.uses_log = all_[source].machine->data.state == DataState::kWhole;
  }

  void RestoreAll() {
    CheckAllAreKnown();
    if (!decision_.obstacles.empty()) return;
    const auto named = std::ranges::find(all_, wishes_.from_member, &MemberFacts::Label);
    if (decision_.to_restore.empty()) {
      Refuse("no machine is left for the cluster; name the machines with --host NAME=SSH-TARGET");
    } else if (wishes_.names_state) {
      decision_.way = Way::kRestore;
    } else if (wishes_.from_member.empty()) {
      ChooseSource();
    } else if (named == all_.end() || !named->machine || named->machine->data.revision == 0) {
      Refuse("--from-member " + wishes_.from_member +
             ": no member with this name has a whole database; choose one from the table");
    } else if (const LiveMember* live = situation_.LiveOf(*named); live != nullptr && live->works) {
      Refuse("--from-member " + wishes_.from_member + ": the member still accepts writes; stop it");
    } else {
      decision_.state.reset();
      Rebuild(static_cast<std::size_t>(named - all_.begin()));
    }
  }

  const Situation& situation_;
  const Wishes& wishes_;
  const std::vector<MemberFacts>& all_;
  ClusterAssessment cluster_;
  Decision decision_;
};

}  // namespace

std::string_view WayName(Way way) {
  constexpr std::array<std::string_view, 5> kNames = {"none", "start", "replace", "rebuild",
                                                      "restore"};
  return kNames.at(static_cast<std::size_t>(way));
}

Decision Decide(const Situation& situation, const Wishes& wishes) {
  return Decider(situation, wishes).Run();
}

}  // namespace warden::recover
