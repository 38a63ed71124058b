#include "exporter/recover/assess.h"

#include <algorithm>
#include <map>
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

std::size_t QuorumOf(const Members& list) {
  return static_cast<std::size_t>(std::ranges::count(list, false, &Member::is_learner)) / 2 + 1;
}

class Assessor {
 public:
  explicit Assessor(const Situation& situation) : situation_(situation), all_(situation.members) {}

  ClusterAssessment Run() && {
    for (const MemberFacts& member : all_) result_.members.push_back(AssessAlone(member));
    MarkGoneBack();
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
  std::uint64_t ClusterOf(std::size_t i) const {
    if (all_[i].machine) return all_[i].machine->data.cluster_id;
    const LiveView* view = situation_.ViewOf(all_[i]);
    return view == nullptr ? 0 : view->cluster_id;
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

  // Whether a quorum of the list of this member lacks the revision, as the member itself does.
  bool QuorumLacks(std::size_t own, std::uint64_t cluster_id, std::int64_t revision,
                   bool is_recent) const {
    if (RevisionMax(situation_, all_[own]) >= revision) return false;
    const Members list = ListOf(own);
    std::size_t lacking = 0;
    bool began_empty = false;
    bool works = false;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (!HasUsableData(result_.members[i]) || ClusterOf(i) != ClusterOf(own)) continue;
      if (!IsListed(list, all_[i].member) || RevisionMax(situation_, all_[i]) >= revision) continue;
      ++lacking;
      works = works || Works(i);
      began_empty = began_empty || (all_[i].machine && all_[i].machine->data.began_empty);
    }
    if (lacking < QuorumOf(list)) return false;
    // A restored cluster is behind on purpose.
    if (began_empty) return is_recent || RevisionMax(situation_, all_[own]) <= 1;
    return !works && is_recent && cluster_id == ClusterOf(own);
  }

  std::string FindNewerData(std::size_t own) const {
    for (const MemberFacts& other : all_) {
      if (!other.machine) continue;
      const MemberData& data = other.machine->data;
      if (!QuorumLacks(own, data.cluster_id, data.revision, true)) continue;
      return other.Label() + " has revision " + std::to_string(data.revision);
    }
    const bool began_empty = all_[own].machine && all_[own].machine->data.began_empty;
    for (const StoredState& state : situation_.states) {
      if (!state.is_latest && !began_empty) continue;
      const bool is_recent =
          situation_.now - state.time < kAccidentAgeMax || (state.is_latest && !Works(own));
      if (!QuorumLacks(own, state.cluster_id, state.revision, is_recent)) continue;
      return "the backups have revision " + std::to_string(state.revision);
    }
    return "";
  }

  void MarkGoneBack() {
    std::vector<Assessment> judged = result_.members;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const std::string newer = HasUsableData(judged[i]) ? FindNewerData(i) : "";
      if (newer.empty()) continue;
      const std::int64_t revision = RevisionMax(situation_, all_[i]);
      gone_back_to_ = std::max(gone_back_to_, revision);
      judged[i] = {Condition::kLost,
                   "its data was lost or set back: it reaches revision " +
                       std::to_string(revision) + " at most, but " + newer,
                   true};
    }
    result_.members = std::move(judged);
  }

  // Takes the newest history of each place that is not that of members that have begun again.
  void ChooseState() {
    std::map<std::string, const StoredState*> by_place;
    for (const StoredState& state : situation_.states) {
      if (state.revision > gone_back_to_) by_place.emplace(state.destination, &state);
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
      const Rank own{Works(i), ++counts[id] >= QuorumOf(ListOf(i)),
                     result_.state && result_.state->cluster_id == id};
      ranks[id] = std::max(ranks[id], own);
    }
    if (ranks.empty()) return;
    const auto rank_of = [](const auto& each) { return each.second; };
    const auto [id, rank] = *std::ranges::max_element(ranks, {}, rank_of);
    const bool is_left_behind =
        rank == Rank() && std::ranges::count(situation_.states, id, &StoredState::cluster_id) > 0;
    result_.cluster_id = id;
    result_.is_ambiguous = is_left_behind || std::ranges::count(ranks, rank, rank_of) > 1;
    for (std::size_t i = 0; i < all_.size() && !result_.is_ambiguous; ++i) {
      if (!HasUsableData(result_.members[i]) || ClusterOf(i) == id) continue;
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
    const bool is_certain = newest && Works(*newest);
    for (std::size_t i = 0; i < all_.size() && !list.empty(); ++i) {
      const MemberFacts& member = all_[i];
      Assessment& assessment = result_.members[i];
      if (IsListed(list, member.member)) continue;
      if (!is_certain && (HasUsableData(assessment) || assessment.has_gone_back)) {
        list.push_back(member.member);
      } else if (!member.is_named && !(member.machine && member.machine->is_being_replaced)) {
        assessment = {Condition::kOutside};
      } else if (HasUsableData(assessment)) {
        assessment = {Condition::kLost, "the cluster has removed this member"};
      }
    }
    result_.quorum = QuorumOf(list);
  }

  const Situation& situation_;
  const std::vector<MemberFacts>& all_;
  ClusterAssessment result_;
  std::int64_t gone_back_to_ = 0;
};

}  // namespace

std::int64_t RevisionMax(const Situation& situation, const MemberFacts& member) {
  const LiveMember* live = situation.LiveOf(member);
  const MemberData data = member.machine ? member.machine->data : MemberData();
  return std::max(live == nullptr ? 0 : live->revision, data.revision + data.later_entries);
}

ClusterAssessment Assess(const Situation& situation) {
  return Assessor(situation).Run();
}

}  // namespace warden::recover
