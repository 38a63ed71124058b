#include "exporter/recover/assess.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "exporter/base/text.h"

namespace warden::recover {
namespace {

// A cluster that has worked for so long since it began empty was probably founded on purpose.
constexpr Seconds kAccidentAgeMax{24 * 3600};

bool HasUsableData(const Assessment& assessment) {
  return assessment.condition <= Condition::kStopped;
}

bool IsListed(const Members& list, const Member& member) {
  return std::ranges::any_of(list, [&](const Member& each) { return IsSameMember(each, member); });
}

bool IsVoter(const Members& list, const Member& member) {
  return std::ranges::any_of(
      list, [&](const Member& each) { return !each.is_learner && IsSameMember(each, member); });
}

std::size_t QuorumOf(const Members& list) {
  return static_cast<std::size_t>(std::ranges::count(list, false, &Member::is_learner)) / 2 + 1;
}

std::set<std::uint64_t> MemberIdsOf(const Members& list) {
  std::set<std::uint64_t> ids;
  for (const Member& each : list) ids.insert(each.id);
  return ids;
}

class Assessor {
 public:
  explicit Assessor(const Situation& situation) : situation_(situation), all_(situation.members) {}

  ClusterAssessment Run() && {
    for (const MemberFacts& member : all_) result_.members.push_back(AssessAlone(member));
    for (const MemberFacts& each : all_) {
      if (!each.machine || !each.machine->journal) continue;
      const Journal& journal = *each.machine->journal;
      if (journal.stage != Stage::kPrepared && journal.updated >= journal_.updated)
        journal_ = journal;
    }
    MarkGoneBack();
    FindSplit();
    ChooseState();
    ChooseCluster();
    MarkOutside();
    return std::move(result_);
  }

 private:
  Assessment AssessAlone(const MemberFacts& member) const {
    const LiveMember* live = situation_.LiveOf(member);
    if (member.is_gone) return {Condition::kGone};
    if (member.machine && member.machine->is_being_replaced) {
      return {Condition::kLost, "its replacement is not finished"};
    }
    const auto& hashes = situation_.hashes;
    if (hashes && !hashes->is_disputed && IsListed(hashes->mismatched, member.member)) {
      return {Condition::kLost, "its data differs from the data of the majority"};
    }
    if (live != nullptr && live->works) return {Condition::kWorks};
    if (!member.machine) return {Condition::kUnknown, member.failure};
    const MemberData& data = member.machine->data;
    if (data.state == DataState::kUnknown) return {Condition::kUnknown, data.fault};
    if (data.state != DataState::kWhole) return {Condition::kLost, data.fault};
    return {member.machine->is_running ? Condition::kRuns : Condition::kStopped};
  }

  bool Works(std::size_t i) const { return result_.members[i].condition == Condition::kWorks; }
  std::uint64_t ClusterOf(std::size_t i) const { return FindClusterId(situation_, all_[i]); }
  // Whether the data of the member is known to be of this cluster.
  bool IsOf(std::size_t i, std::uint64_t id) const { return id != 0 && ClusterOf(i) == id; }
  bool IsOfAnother(std::size_t i, std::uint64_t id) const {
    return id != 0 && ClusterOf(i) != 0 && ClusterOf(i) != id;
  }
  // The members as this member lists them. Old databases can have an empty list.
  Members ListOf(std::size_t i) const {
    if (const LiveView* view = situation_.ViewOf(all_[i])) return view->Listed();
    Members list = all_[i].machine ? all_[i].machine->data.members : Members();
    for (const MemberFacts& each : list.empty() ? all_ : std::vector<MemberFacts>()) {
      list.push_back(each.member);
    }
    return list;
  }

  // Whether the backups or the journal of a recovery have this cluster.
  bool IsKnown(std::uint64_t id) const {
    return id != 0 && (std::ranges::count(situation_.states, id, &StoredState::cluster_id) > 0 ||
                       id == journal_.cluster_id || id == journal_.old_cluster_id);
  }

  // A revision that a member or a backup has.
  struct Evidence {
    std::uint64_t cluster_id = 0;
    std::int64_t revision = 0;
    std::string text;
    bool is_related = true;
  };

  std::vector<Evidence> ListEvidence(std::size_t own) const {
    std::vector<Evidence> found;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      // A member that has dropped the others by force has a history of its own.
      if (!all_[i].machine || !IsListed(ListOf(i), all_[own].member)) continue;
      const std::uint64_t id = ClusterOf(i);
      found.push_back({id, all_[i].machine->data.revision, all_[i].Label() + " has",
                       IsOf(own, id) || IsKnown(id) || (Works(i) && !IsKnown(ClusterOf(own)))});
    }
    const bool is_empty = RevisionMax(situation_, all_[own]) <= 1;
    for (const StoredState& state : situation_.states) {
      const bool is_recent = is_empty || situation_.now - state.time < kAccidentAgeMax ||
                             (state.is_latest && !Works(own));
      const bool has_member = state.members.empty() || IsListed(state.members, all_[own].member);
      if (!is_recent || !has_member || IsUndone(state)) continue;
      if (!state.is_latest && !BeganEmpty(own)) continue;
      found.push_back({state.cluster_id, state.revision, "the backups have"});
    }
    return found;
  }

  bool IsUndone(const StoredState& state) const {
    return journal_.stage == Stage::kUndone && state.cluster_id == journal_.cluster_id;
  }
  bool BeganEmpty(std::size_t i) const {
    return all_[i].machine && all_[i].machine->data.began_empty;
  }

  // The members of the list of this member that lack the revision, if they are a quorum with it.
  std::vector<std::size_t> QuorumWithout(std::size_t own, std::int64_t revision) const {
    const Members list = ListOf(own);
    std::vector<std::size_t> lacking;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (!HasUsableData(result_.members[i]) || !IsOf(i, ClusterOf(own))) continue;
      if (IsVoter(list, all_[i].member) && RevisionMax(situation_, all_[i]) < revision) {
        lacking.push_back(i);
      }
    }
    if (lacking.size() < QuorumOf(list) || std::ranges::count(lacking, own) == 0) lacking.clear();
    return lacking;
  }

  // Returns why the member has lost its data; empty if nothing proves that.
  std::string FindLoss(std::size_t own) {
    for (const Evidence& each : ListEvidence(own)) {
      const std::vector<std::size_t> quorum = QuorumWithout(own, each.revision);
      if (quorum.empty()) continue;
      std::string text = "reaches revision " + std::to_string(RevisionMax(situation_, all_[own])) +
                         " at most, but " + each.text + " revision " +
                         std::to_string(each.revision);
      const bool began_empty = std::ranges::any_of(quorum, [&](auto i) { return BeganEmpty(i); });
      const bool works = std::ranges::any_of(quorum, [&](auto i) { return Works(i); });
      if (began_empty && each.is_related) return text;
      // A restored cluster is behind on purpose, but so is an old image of a machine.
      const bool is_in_doubt =
          began_empty ? !IsKnown(ClusterOf(own)) : !works && IsOf(own, each.cluster_id);
      if (is_in_doubt) result_.ambiguity = "a quorum with " + all_[own].Label() + " " + text;
    }
    return "";
  }

  void MarkGoneBack() {
    std::vector<Assessment> judged = result_.members;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const std::string loss = HasUsableData(judged[i]) ? FindLoss(i) : "";
      if (loss.empty()) continue;
      gone_back_to_ = std::max(gone_back_to_, RevisionMax(situation_, all_[i]));
      judged[i] = {Condition::kLost, "its data was lost or set back: it " + loss, true};
    }
    result_.members = std::move(judged);
  }

  void FindSplit() {
    std::vector<std::size_t> working;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const LiveMember* live = situation_.LiveOf(all_[i]);
      if (live != nullptr && live->works && !result_.members[i].has_gone_back) working.push_back(i);
    }
    for (const std::size_t one : working) {
      for (const std::size_t other : working) {
        if (!IsOfAnother(one, ClusterOf(other)) && IsListed(ListOf(one), all_[other].member))
          continue;
        result_.ambiguity = all_[one].Label() + " and " + all_[other].Label() +
                            " accept writes in two separate clusters";
      }
    }
  }

  // Takes the newest history of each place that is not that of members that have begun again.
  void ChooseState() {
    std::map<std::string, const StoredState*> by_place;
    for (const StoredState& state : situation_.states) {
      if (state.revision > gone_back_to_ && !IsUndone(state))
        by_place.emplace(state.destination, &state);
    }
    std::optional<StoredState>& best = result_.state;
    for (const auto& [place, state] : by_place) {
      const bool is_better =
          !best || (state->cluster_id == best->cluster_id ? state->revision > best->revision
                                                          : state->time > best->time);
      if (is_better) best = *state;
    }
  }

  void ChooseCluster() {
    // Members that work count most, then a quorum, then the cluster of the newest backups.
    using Rank = std::tuple<bool, bool, bool>;
    std::map<std::uint64_t, Rank> ranks;
    std::map<std::uint64_t, std::size_t> counts;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (!HasUsableData(result_.members[i])) continue;
      const std::uint64_t id = ClusterOf(i);
      if (id == 0 && !Works(i)) {
        result_.ambiguity = "the log of " + all_[i].Label() + " does not tell its cluster";
      }
      if (id == 0) continue;
      const Rank own{Works(i), ++counts[id] >= QuorumOf(ListOf(i)),
                     result_.state && result_.state->cluster_id == id};
      ranks[id] = std::max(ranks[id], own);
    }
    if (ranks.empty()) return;
    const auto rank_of = [](const auto& each) { return each.second; };
    const auto [id, rank] = *std::ranges::max_element(ranks, {}, rank_of);
    result_.cluster_id = id;
    std::uint64_t newest = result_.state ? result_.state->cluster_id : 0;
    const bool is_restored = journal_.stage == Stage::kDone || journal_.stage == Stage::kUndoing;
    if (is_restored && id == journal_.old_cluster_id) newest = journal_.cluster_id;
    const bool is_left_behind = rank == Rank() && IsKnown(id) && id != journal_.cluster_id;
    if (newest != 0 && newest != id && (is_left_behind || ranks.contains(newest))) {
      result_.ambiguity = "the best data of the members belongs to cluster " + FormatId(id) +
                          ", but the newest backup or recovery belongs to cluster " +
                          FormatId(newest);
    } else if (std::ranges::count(ranks, rank, rank_of) > 1 && result_.ambiguity.empty()) {
      result_.ambiguity = "the members have data of different clusters";
    }
    for (std::size_t i = 0; i < all_.size() && result_.ambiguity.empty(); ++i) {
      if (!HasUsableData(result_.members[i]) || !IsOfAnother(i, id)) continue;
      result_.members[i] = {Condition::kLost,
                            "its data belongs to another cluster, " + FormatId(ClusterOf(i)), true};
    }
  }

  // The list of the newest data decides who is a member, or else that of the newest backup.
  void MarkOutside() {
    std::optional<std::size_t> newest;
    const auto order = [&](std::size_t i) {
      return std::pair(Works(i), RevisionMax(situation_, all_[i]));
    };
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (HasUsableData(result_.members[i]) && (!newest || order(i) > order(*newest))) newest = i;
    }
    Members list = newest ? ListOf(*newest) : Members();
    if (!newest && result_.state) list = result_.state->members;
    const bool is_certain = newest && Works(*newest) && result_.ambiguity.empty();
    for (std::size_t i = 0; i < all_.size() && !list.empty(); ++i) {
      const MemberFacts& member = all_[i];
      Assessment& assessment = result_.members[i];
      assessment.is_related = IsKnown(ClusterOf(i)) || member.is_awaited;
      assessment.is_learner = IsListed(list, member.member) && !IsVoter(list, member.member);
      if (IsListed(list, member.member)) continue;
      if (!is_certain && (HasUsableData(assessment) || assessment.has_gone_back)) {
        assessment.is_learner = member.member.is_learner;
        list.push_back(member.member);
      } else if (!member.is_named && !member.is_awaited &&
                 !(member.machine && member.machine->is_being_replaced)) {
        assessment = {Condition::kOutside};
      } else if (HasUsableData(assessment)) {
        assessment.condition = Condition::kLost;
        assessment.why = "the cluster has removed this member";
      }
    }
    result_.quorum = QuorumOf(list);
  }

  const Situation& situation_;
  const std::vector<MemberFacts>& all_;
  ClusterAssessment result_;
  Journal journal_;  // of the last recovery
  std::int64_t gone_back_to_ = 0;
};

}  // namespace

std::uint64_t FindClusterId(const Situation& situation, const MemberFacts& member) {
  const MemberData data = member.machine ? member.machine->data : MemberData();
  if (data.cluster_id != 0) return data.cluster_id;
  const LiveView* view = situation.ViewOf(member);
  if (view != nullptr && view->cluster_id != 0) return view->cluster_id;
  const std::set<std::uint64_t> ids = MemberIdsOf(data.members);
  if (ids.empty() || ids.contains(0)) return 0;
  std::set<std::uint64_t> clusters;
  for (const StoredState& state : situation.states) {
    if (MemberIdsOf(state.members) == ids) clusters.insert(state.cluster_id);
  }
  for (const MemberFacts& each : situation.members) {
    if (each.machine && MemberIdsOf(each.machine->data.members) == ids) {
      clusters.insert(each.machine->data.cluster_id);
    }
  }
  clusters.erase(0);
  return clusters.size() == 1 ? *clusters.begin() : 0;
}

std::int64_t RevisionMax(const Situation& situation, const MemberFacts& member) {
  const LiveMember* live = situation.LiveOf(member);
  const MemberData data = member.machine ? member.machine->data : MemberData();
  return std::max(live == nullptr ? 0 : live->revision, data.revision + data.later_entries);
}

ClusterAssessment Assess(const Situation& situation) {
  return Assessor(situation).Run();
}

}  // namespace warden::recover
