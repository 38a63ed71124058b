#include "exporter/recover/decide.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/recover/assignment.h"
#include "exporter/recover/distribution_steps.h"
#include "exporter/recover/non_members.h"

namespace warden::recover {
namespace {

using Copies = std::vector<const DataCopy*>;

// Like mvcc::Contains, but if the contents cannot be compared, trusts the revision order within one
// cluster. The guard then reports the copy as not compared.
bool MayContain(const mvcc::HistorySummary& superset, const mvcc::HistorySummary& subset) {
  const mvcc::Answer contains = mvcc::Contains(superset, subset);
  if (contains != mvcc::Answer::kUnknown) return contains == mvcc::Answer::kYes;
  const mvcc::Answer is_same = mvcc::IsSameCluster(superset, subset);
  return is_same == mvcc::Answer::kYes ||
         (is_same == mvcc::Answer::kUnknown && superset.cluster_id);
}

class Decider {
 public:
  Decider(const ClusterSurvey& survey, const DecisionOptions& options)
      : survey_(survey), options_(options), all_(survey.members), copies_(ListCopies(survey)) {
    decision_.members = AssessMembers(survey, copies_);
    groups_ = FindQuorumGroups(survey, copies_, decision_.members);
    for (const DataCopy& copy : copies_) {
      if (!copy.is_outvoted && !IsReplaced(copy)) current_.push_back(&copy);
    }
    std::erase_if(groups_, [&](const QuorumGroup& group) {
      return std::ranges::all_of(group.voters,
                                 [&](const DataCopy* each) { return IsReplaced(*each); });
    });
  }

  Decision Run() && {
    if (options_.has_restore_source) {
      RestoreNamedState();
    } else if (!options_.from_member.empty()) {
      UseNamedMember();
    } else if (const Indexes split = FindSplit(); !split.empty()) {
      AskForChoice(survey_.LabelsOf(split) + " are separate clusters with the same member id");
    } else if (!UseGroup()) {
      UseNewestCopy();
    }
    if (!options_.has_restore_source && !keeps_cluster_) decision_.to_salvage = FindNextSalvage();
    return std::move(decision_);
  }

 private:
  void AddReason(std::string reason) { decision_.reasons.push_back(std::move(reason)); }
  void Refuse(Status blocker) { decision_.blockers.push_back(std::move(blocker)); }
  void Refuse(const std::string& cause, const Remedy& remedy) { Refuse(Refusal(cause, remedy)); }
  void RefuseSecondCluster() {
    const Status checked = CheckNoSecondCluster(survey_, decision_, options_);
    if (!checked.ok()) Refuse(checked);
  }

  Indexes FindSplit() const {
    Indexes split;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (all_[i].is_split) split.push_back(i);
    }
    return split;
  }

  // Whether a restore replaced the copy's cluster, and the new cluster has run since. For example,
  // m3 was offline at revision 100 while the others were restored to revision 80. Its extra writes
  // were given up then, so they must not win now.
  bool IsReplaced(const DataCopy& copy) const {
    return !copy.works && std::ranges::any_of(copies_, [&](const DataCopy& later) {
      return IsSuccessor(survey_, later, copy) &&
             (later.works || (copy.changed && later.changed >= copy.changed));
    });
  }

  // Whether the copy's committed writes survive if the group continues. In a working group, one
  // member with those writes is enough. A stopped group holds an election first, so every possible
  // leader needs them: if m1 has revision 100 and both m2 and m3 were rolled back to 80, m2 can win
  // with m3's vote.
  bool Keeps(const QuorumGroup& group, const DataCopy& copy) const {
    if (group.works && std::ranges::count(group.voters, &copy) > 0) return true;
    if (copy.member && IsSuccessor(survey_, copy, *group.voters.front())) return false;
    const mvcc::HistorySummary confirmed = copy.history.WithoutUnconfirmed();
    const auto has_it = [&](const DataCopy* voter) {
      return MayContain(voter->history, confirmed);
    };
    return group.works ? std::ranges::any_of(group.voters, has_it)
                       : std::ranges::all_of(group.PossibleLeaders(), has_it);
  }

  // Repairs the first group that keeps all current copies. If a group has writes but lacks some,
  // the operator must choose. Returns false if a rebuild or restore is needed, which includes
  // members that were all wiped and have formed an empty cluster.
  bool UseGroup() {
    const auto has_writes = [](const QuorumGroup& group) {
      return group.voters.front()->history.has_writes();
    };
    if (std::ranges::count_if(
            groups_, [&](const QuorumGroup& each) { return each.works && has_writes(each); }) > 1) {
      AskForChoice(groups_[0].voters.front()->name + " and " + groups_[1].voters.front()->name +
                   " accept writes in two separate clusters");
      return true;
    }
    std::string conflict;
    for (const QuorumGroup& group : groups_) {
      const auto missing = std::ranges::find_if(
          current_, [&](const DataCopy* copy) { return !Keeps(group, *copy); });
      if (missing == current_.end()) {
        Repair(group);
        return true;
      }
      if (has_writes(group) && conflict.empty()) conflict = DescribeConflict(group, **missing);
    }
    if (!conflict.empty()) AskForChoice(conflict);
    return !conflict.empty();
  }

  std::string DescribeConflict(const QuorumGroup& group, const DataCopy& missing) const {
    Indexes lacking;
    for (const DataCopy* voter : group.voters) {
      if (voter != &missing && !MayContain(voter->history, missing.history)) {
        lacking.push_back(voter->member.value());
      }
    }
    if (lacking.empty()) {
      return group.voters.front()->name + " belongs to the pre-restore cluster";
    }
    return missing.name + " has writes that are missing on " + survey_.LabelsOf(lacking) +
           ", whose data was lost, rolled back or restored manually";
  }

  // Returns the part of the copy that can be turned into a snapshot, if any. An archive that
  // reaches revision 100 with a hole after 90 counts as 90, and a member whose WAL cannot be
  // replayed counts as its database alone.
  std::optional<DataCopy> UsablePart(DataCopy copy) const {
    if (!copy.history.revision) return std::nullopt;
    if (copy.state) {
      const BackupState& state = survey_.states[*copy.state];
      if (state.restorable) copy.history = copy.history.Until(*state.restorable);
      return state.failure.ok() ? std::optional(copy) : std::nullopt;
    }
    const MemberFacts& member = all_[copy.member.value()];
    if (!member.salvage.database_failure.ok()) return std::nullopt;
    if (copy.works) return copy;
    if (!member.host_facts) return std::nullopt;
    if (member.salvage.has_snapshot()) return copy;
    const MemberData& data = member.host_facts->data;
    if (data.state == DataState::kIntact && member.salvage.log_failure.ok()) return copy;
    // The database looks sound, but the salvage has rejected it.
    if (member.salvage.database_flaw()) return std::nullopt;
    copy.history = copy.history.Until(data.history.revision.value_or(0));
    return copy;
  }

  // Whether `copy` is one of several timelines in its store, and not known to be part of the stored
  // state `other`. If the cluster reached revision 100, was rolled back to 50 and then reached 60,
  // the backup at 100 does not contain the one at 60.
  bool IsOtherTimeline(const DataCopy& copy, const DataCopy& other) const {
    if (!copy.state || !other.state || !copy.history.has_writes()) return false;
    const BackupState& state = survey_.states[*copy.state];
    const auto is_rival = [&](const BackupState& each) {
      return &each != &state && each.Place() == state.Place() && each.history.has_writes();
    };
    return std::ranges::any_of(survey_.states, is_rival) &&
           survey_.states[*other.state].backup_id != state.backup_id &&
           mvcc::Contains(other.history, copy.history) == mvcc::Answer::kUnknown;
  }

  // Returns the usable copies that no other copy contains, so several results mean diverging
  // timelines. Among equal copies, prefers a working member, then one with a WAL, then a voting
  // member.
  std::vector<DataCopy> FindNewestCopies() const {
    std::vector<DataCopy> usable;
    for (const DataCopy* copy : current_) {
      if (auto subset = UsablePart(*copy)) usable.push_back(*std::move(subset));
    }
    std::ranges::stable_sort(usable, std::greater(), [&](const DataCopy& each) {
      const bool is_voter = each.member && !all_[*each.member].member.is_learner;
      return std::tuple(each.history.reach(), each.works, each.history.log.has_value(), is_voter,
                        each.history.applied_index);
    });
    std::vector<DataCopy> newest;
    for (DataCopy& copy : usable) {
      if (copy.member && !copy.history.has_writes()) continue;
      const auto has_it = [&](const DataCopy& other) {
        return MayContain(other.history, copy.history) && !IsOtherTimeline(copy, other);
      };
      if (std::ranges::any_of(newest, has_it)) continue;
      std::erase_if(newest, [&](const DataCopy& other) {
        return mvcc::Contains(copy.history, other.history) == mvcc::Answer::kYes;
      });
      newest.push_back(std::move(copy));
    }
    return newest;
  }

  // The damaged members whose files could add to the usable copies, the newest WAL first.
  Indexes ListWorthSalvaging(const std::vector<DataCopy>& newest) const {
    const auto is_superseded = [&](const DataCopy& own) {
      // Without a readable WAL, only a salvage shows how far the member got.
      const auto has_it = [&](const DataCopy& other) {
        return mvcc::ContainsLog(other.history, own.history) == mvcc::Answer::kYes;
      };
      return IsReplaced(own) || std::ranges::any_of(newest, has_it);
    };
    Indexes damaged;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const MemberFacts& member = all_[i];
      if (!member.host_facts || survey_.Works(member)) continue;
      if (!IsSalvageable(member.host_facts->data)) continue;
      const auto own = std::ranges::find(copies_, std::optional(i), &DataCopy::member);
      const bool is_wanted = options_.from_member.empty()
                                 ? own == copies_.end() || !is_superseded(*own)
                                 : member.Label() == options_.from_member;  // typed: a name
      if (is_wanted) damaged.push_back(i);
    }
    std::ranges::stable_sort(damaged, std::greater(), [&](std::size_t i) {
      const auto log = all_[i].host_facts.value().data.history.log.value_or(mvcc::LogSummary());
      return std::pair(log.last_term, log.last_index);
    });
    return damaged;
  }

  std::optional<SalvageRequest> FindNextSalvage() const {
    const std::vector<DataCopy> newest = FindNewestCopies();
    const Indexes damaged = ListWorthSalvaging(newest);
    for (const std::size_t i : damaged) {
      const SalvageAttempts& attempts = all_[i].salvage;
      if (!attempts.applied && attempts.log_failure.ok()) return SalvageRequest{i};
    }
    // A higher revision does not make partial data better than verified data.
    const bool is_last_resort = newest.empty() || !options_.from_member.empty();
    if (!options_.allows_partial || !is_last_resort) return std::nullopt;
    for (const std::size_t i : damaged) {
      const SalvageAttempts& attempts = all_[i].salvage;
      if (attempts.lacks_base() && !attempts.partial_report && attempts.partial_failure.ok()) {
        return SalvageRequest{.member = i, .is_partial = true};
      }
    }
    return std::nullopt;
  }

  // Succeeds if no attempt to use the member's files has failed.
  Status ExplainUnusable(const MemberFacts& member) const {
    const SalvageAttempts& attempts = member.salvage;
    if (!attempts.database_failure.ok()) return attempts.database_failure;
    if (!attempts.lacks_base()) return attempts.log_failure;
    const HostFacts& host_facts = member.host_facts.value();
    if (!host_facts.data.member_id) {
      return attempts.log_failure
          .WithCause(member.Label() + " has neither a usable database nor a readable WAL")
          .WithRemedy(fmt::format(
              "restore a snapshot with --from FILE{}. If the cluster never held data, "
              "as after a crash during its first start, move {} aside and start etcd",
              options_.allows_partial ? "" : ", or try --allow-partial as a last resort",
              (host_facts.data_dir / "member").string()));
    }
    std::string remedy = options_.has_base
                             ? "pass a newer snapshot of this cluster to --base, or "
                               "restore one without the WAL with --from FILE"
                             : "pass a snapshot with --base FILE to replay the WAL on "
                               "it, or with --from FILE to restore it as it is";
    if (attempts.database_flaw() == salvage::Flaw::kSuspect) {
      remedy +=
          ". If you trust the database, pass it to `snapshot salvage --base`, and restore the "
          "result with --from";
    }
    if (!options_.allows_partial)
      remedy += ". As a last resort, --allow-partial rebuilds from the readable database pages";
    return attempts.log_failure
        .WithCause(member.Label() +
                   " has no usable database, and no known snapshot matches its WAL")
        .WithRemedy(remedy);
  }

  void AskForChoice(const std::string& conflict) {
    std::vector<DataCopy> offered = FindNewestCopies();
    for (const QuorumGroup& group : groups_) {
      const auto is_voter = [&](const DataCopy& each) {
        return std::ranges::count(group.voters, each.member, &DataCopy::member) > 0;
      };
      if (std::ranges::none_of(offered, is_voter)) offered.push_back(*group.voters.front());
    }
    std::vector<std::string> choices;
    choices.reserve(offered.size());
    for (const DataCopy& copy : offered) choices.push_back(DescribeChoice(survey_, copy));
    Refuse(recovery_point::AskForChoice(conflict, choices));
  }

  // Applies the member list. An unlisted host is left alone, unless it is meant to join: for
  // example, because of --host or an unfinished replacement.
  void UseList(const Members& list) {
    for (std::size_t i = 0; i < all_.size(); ++i) {
      const MemberFacts& member = all_[i];
      MemberAssessment& assessment = decision_.members[i];
      const Member* listed = FindIn(list, member.member);
      assessment.is_learner = listed != nullptr && listed->is_learner;
      if (listed != nullptr) continue;
      if (!member.is_named && !member.is_awaited && !member.is_split &&
          !(member.host_facts && member.host_facts->is_being_replaced)) {
        assessment = {Condition::kNotMember};
      } else if (assessment.has_intact_data()) {
        assessment = {Condition::kLost, "not a cluster member"};
      }
    }
  }

  void Repair(const QuorumGroup& group) {
    keeps_cluster_ = true;
    UseList(group.list);
    for (const DataCopy& copy : copies_) {
      if (!copy.member || !decision_.members[*copy.member].has_intact_data()) continue;
      if (std::ranges::count(group.voters, &copy) > 0) continue;
      std::string wrong = FindRejoinBlocker(survey_, copy, group);
      if (wrong.empty() && !Keeps(group, copy)) {
        wrong = "its data has diverged from the cluster";
      }
      if (!wrong.empty()) decision_.members[*copy.member] = {Condition::kLost, wrong};
    }
    AddReason(group.works
                  ? "The cluster has a quorum, so no restore is needed."
                  : "Enough members have intact data to form a quorum, so no restore is needed.");
    if (survey_.hashes && survey_.hashes->is_disputed) {
      return Refuse("the members have different data, and no majority agrees",
                    {"compare them with ",
                     {"backup take", {"--all-members"}},
                     " and `snapshot diff`, then choose one with --from-member NAME"});
    }
    PlanRepair(survey_, options_, group, decision_);
    RefuseSecondCluster();
    if (!group.works && decision_.strategy == Strategy::kNone) return;
    decision_.kept.kind = group.works ? KeptData::Kind::kWorking : KeptData::Kind::kElection;
    for (const DataCopy* holder : group.works ? group.voters : group.PossibleLeaders()) {
      decision_.kept.holders.push_back(*holder);
    }
  }

  // Takes the new cluster's members from the newest member lists of these copies. A configured
  // endpoint without data may have joined later, so it is included: a backup that lists m1 and m2
  // is also restored to a wiped m3. Returns false if there is a blocker.
  bool ChooseMembers(const std::vector<DataCopy>& sources) {
    Members list;
    for (const DataCopy& source : sources) {
      const DataCopy& newest = FindNewestMemberList(source, copies_);
      list.insert(list.end(), newest.members.begin(), newest.members.end());
      for (std::size_t i = 0; i < all_.size(); ++i) {
        const auto own = std::ranges::find(copies_, std::optional(i), &DataCopy::member);
        const bool has_data = own != copies_.end() && own->history.has_writes();
        const bool can_be_new = !newest.works && !has_data && (newest.state || !all_[i].host_facts);
        if (newest.members.empty() || (all_[i].is_configured && can_be_new)) {
          list.push_back(all_[i].member);
        }
      }
    }
    if (!sources.empty()) UseList(list);
    PlanRestoreOfAll(survey_, options_, decision_);
    RefuseSecondCluster();
    return decision_.blockers.empty();
  }

  void RestoreNamedState() {
    AddReason("You selected the data to restore.");
    std::vector<DataCopy> newest = FindNewestCopies();
    // A cluster that was bootstrapped again took its members from settings, which may be stale.
    const auto was_bootstrapped_again = [&](const DataCopy& each) {
      return each.member && all_[*each.member].host_facts &&
             all_[*each.member].host_facts->data.began_empty;
    };
    if (!std::ranges::all_of(newest, was_bootstrapped_again))
      std::erase_if(newest, was_bootstrapped_again);
    if (ChooseMembers(newest)) decision_.strategy = Strategy::kRestore;
  }

  // Whether a member's cluster cannot be repaired, even if it works. The parts of a split cluster
  // cannot join each other, because they have the same peer URL, and a stale member cannot be
  // removed.
  bool NeedsRebuild(const DataCopy& copy) const {
    return all_[copy.member.value()].is_split || !CheckMemberListIsClean(survey_).ok();
  }

  void UseNamedMember() {
    const std::string flag = "--from-member " + options_.from_member;
    const auto named = std::ranges::find(copies_, options_.from_member, &DataCopy::name);
    if (named == copies_.end() || !named->member || !named->history.revision) {
      const auto member = std::ranges::find(all_, options_.from_member, &MemberFacts::Label);
      const Status failure = member == all_.end() ? Status() : ExplainUnusable(*member);
      if (!failure.ok()) return Refuse(failure.WithContext(flag));
      return Refuse(flag + ": no member with this name has an intact database",
                    "choose one from the table");
    }
    AddReason("You selected the data to keep.");
    const bool needs_rebuild = NeedsRebuild(*named);
    const bool is_disputed = survey_.hashes && survey_.hashes->is_disputed;
    for (const QuorumGroup& group : groups_) {
      if (group.works && !is_disputed && !needs_rebuild &&
          std::ranges::count(group.voters, &*named) > 0) {
        return Repair(group);
      }
    }
    if (named->works && !needs_rebuild)
      return Refuse(flag + ": the member still accepts writes", "stop it");
    const std::optional<DataCopy> usable = UsablePart(*named);
    if (!usable) return Refuse(ExplainUnusable(all_[*named->member]).WithContext(flag));
    Use(*usable);
  }

  const char* ExplainMissingQuorum(bool are_all_known) const {
    const auto is_voter = [](const MemberFacts& each) { return !each.member.is_learner; };
    const auto intact = std::ranges::count_if(current_, [&](const DataCopy* copy) {
      return copy->member && is_voter(all_[*copy->member]) && copy->history.has_writes() &&
             decision_.members[*copy->member].has_intact_data();
    });
    if (2 * intact > std::ranges::count_if(all_, is_voter))
      return "The members with intact data cannot form a quorum together.";
    if (!are_all_known) return "Too few members are known to have intact data to form a quorum.";
    return all_.size() == 1 ? "The only member has no intact data to start from."
                            : "Too few members have intact data to form a quorum.";
  }

  void UseNewestCopy() {
    const std::vector<DataCopy> newest = FindNewestCopies();
    if (newest.size() > 1) {
      const std::string& name = newest[0].name;
      return AskForChoice(name == newest[1].name
                              ? name + " has diverging timelines"
                              : name + " and " + newest[1].name + " have diverging timelines");
    }
    const recovery_point::Transitions transitions{survey_.lineage, survey_.loss};
    if (!newest.empty() && newest[0].state &&
        transitions.IsAfterLoss(survey_.states[newest[0].state.value()])) {
      return AskForChoice(diagnosis::DescribeLoss(survey_.loss.value(), true).found);
    }
    const bool are_all_known = decision_.With({Condition::kUnknown, Condition::kGone}).empty();
    AddReason(ExplainMissingQuorum(are_all_known));
    if (!newest.empty()) {
      const char* known = are_all_known ? "" : " known";
      AddReason(fmt::format("The newest{} data is {} {}.", known,
                            newest.front().member ? "on" : "in", newest.front().name));
      return Use(newest.front());
    }
    if (!ChooseMembers({})) return;
    std::vector<Status> failures;
    for (const BackupState& state : survey_.states) failures.push_back(state.failure);
    for (const MemberFacts& member : all_) failures.push_back(ExplainUnusable(member));
    for (const UnusableStore& store : survey_.unusable_stores) failures.push_back(store.failure);
    const auto failure = std::ranges::find(failures, false, &Status::ok);
    const Remedy native = SuggestNativeSnapshot(survey_);
    if (failure != failures.end()) return Refuse(failure->AndRemedy(native));
    if (!native.empty()) return Refuse("no member has usable data", native);
    Refuse("no member has usable data, and no backup was found",
           "pass a snapshot with --from FILE, or the backup configuration with --config.file");
  }

  void Use(const DataCopy& source) {
    if (source.works && !NeedsRebuild(source)) {
      return Refuse(source.name + " still accepts writes", "stop it, and run the command again");
    }
    if (!ChooseMembers({source})) return;
    decision_.kept = {.holders = {source}};
    decision_.strategy = source.member ? Strategy::kRebuild : Strategy::kRestore;
    decision_.state = source.state;
    decision_.source = source.member.value_or(0);
    const bool is_salvaged = source.member && all_[*source.member].salvage.has_snapshot();
    decision_.uses_log = is_salvaged || (source.history.log && !source.works);
    if (source.member && !decision_.uses_log && !source.works) {
      AddReason("The database of " + source.name + " is used without its WAL.");
    }
  }

  const ClusterSurvey& survey_;
  const DecisionOptions& options_;
  const std::vector<MemberFacts>& all_;
  const std::vector<DataCopy> copies_;
  Copies current_;  // the copies whose writes must be kept
  std::vector<QuorumGroup> groups_;
  Decision decision_;
  bool keeps_cluster_ = false;
};

}  // namespace

std::string_view StrategyName(Strategy strategy) {
  constexpr std::array<std::string_view, 5> kNames = {"none", "start", "replace", "rebuild",
                                                      "restore"};
  return kNames.at(static_cast<std::size_t>(strategy));
}

Indexes Decision::With(std::initializer_list<Condition> conditions) const {
  Indexes found;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (std::ranges::count(conditions, members[i].condition) > 0) found.push_back(i);
  }
  return found;
}

Decision Decide(const ClusterSurvey& survey, const DecisionOptions& options) {
  return Decider(survey, options).Run();
}

}  // namespace warden::recover
