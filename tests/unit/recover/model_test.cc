// Runs the decision and the guard on many simulated clusters. The oracle knows the writes of each
// copy, and uses neither the comparison of histories nor the decision.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <sstream>

#include "exporter/diagnosis/data_loss.h"
#include "exporter/doctor/cluster.h"
#include "exporter/etcd/membership.h"
#include "exporter/health/assess.h"
#include "exporter/upkeep/replace_plan.h"
#include "tests/unit/recover/world.h"
#include "tests/unit/support/thorough.h"

namespace warden::recover {
namespace {

constexpr std::uint32_t kWorlds = 100'000;
using Ids = std::set<std::uint32_t>;

// Generates a world deterministically from its number.
class WorldMaker {
 public:
  explicit WorldMaker(std::uint32_t number) : random_(number * 2'654'435'761U + 1) {}

  World Make() {
    // A new leader was elected after the first writes.
    const std::size_t first_term = Below(4);
    main_ = Continue(Continue({}, 1, first_term), 10, Below(4), 3);
    partitioned_ = Continue(First(main_, first_term), 20, 1 + Below(4), 2, false);
    // Hosts were rolled back or bootstrapped again, and may have reused a term.
    branch_ = Continue(First(main_, Below(main_.size() + 1)), 30, Below(4), 3 + Below(2));
    has_branch_ = Below(3) == 0;
    World world;
    const std::size_t count = 1 + Below(5);
    for (std::size_t i = 0; i < count; ++i) world.members.push_back(MakeMember(i, first_term));
    if (Below(3) == 0) StartQuorum(world);
    for (std::size_t states = Below(3); states > 0; --states) {
      const Writes& line = has_branch_ && Below(3) == 0 ? branch_ : main_;
      const bool has_archive = Below(2) == 0;
      world.states.push_back(
          {has_archive ? line : First(line, Below(line.size() + 1)), has_archive});
    }
    for (ModelMember& member : world.members) {
      if (member.damage != Damage::kDatabaseDamaged || Below(3) == 0) continue;
      member.salvageable = Below(2) == 0 ? member.log.size() : Below(member.log.size() + 1);
    }
    return world;
  }

 private:
  std::size_t Below(std::size_t limit) { return (random_() >> 8) % limit; }

  ModelMember MakeMember(std::size_t index, std::size_t first_term) {
    const Writes& line = has_branch_ && Below(2) == 0 ? branch_ : main_;
    ModelMember member{.log = Below(2) == 0 ? line : First(line, Below(line.size() + 1))};
    member.unapplied = std::min(Below(3), member.log.size());
    member.unconfirmed = Below(member.unapplied + 1);
    if (Below(10) == 0) {
      member.log = partitioned_;
      member.unapplied = member.unconfirmed = partitioned_.size() - first_term;
    } else if (Below(20) == 0) {
      member = {.log = Continue({}, 40, Below(3)), .cluster_id = 0xB};
    }
    member.is_compacted = Below(4) == 0;
    if (Below(5) < 2) member.damage = static_cast<Damage>(1 + Below(5));
    const std::size_t role = index == 0 ? 3 : Below(12);
    member.is_learner = role == 0;
    member.is_retired = role == 1;
    if (role == 2) member.clone_of = 0;
    return member;
  }

  void StartQuorum(World& world) {
    const Writes& line = has_branch_ && Below(2) == 0 ? branch_ : main_;
    const Members list = ListOfWorld(world);
    auto needed = std::ranges::count(list, false, &Member::is_learner) / 2 + 1;
    for (ModelMember& member : world.members) {
      if (member.is_learner || member.is_retired || (needed-- <= 0 && Below(2) == 0)) continue;
      member = {.log = line, .is_compacted = member.is_compacted, .works = true};
    }
  }

  std::minstd_rand random_;
  Writes main_;
  Writes partitioned_;
  Writes branch_;
  bool has_branch_ = false;
};

Ids AcknowledgedIn(const Writes& writes) {
  Ids ids;
  for (const Write& write : writes) {
    if (write.is_acknowledged) ids.insert(write.id);
  }
  return ids;
}

// Returns the writes that are still readable on the member's host.
Writes ReadableOn(const ModelMember& member) {
  if (member.is_gone || member.damage == Damage::kErased || member.damage >= Damage::kUnreadable)
    return {};
  return member.damage == Damage::kLogLost ? First(member.log, member.applied()) : member.log;
}

// Returns every log with which the cluster may continue. Raft can elect any voting member whose log
// is at least as new as the logs of a quorum.
std::vector<Writes> ListResults(const World& world, const Decision& decision) {
  if (decision.strategy == Strategy::kRebuild) {
    const ModelMember& source = world.members[decision.source];
    if (source.salvageable) return {First(source.log, *source.salvageable)};
    return {decision.uses_log ? source.log : First(source.log, source.applied())};
  }
  if (decision.strategy == Strategy::kRestore)
    return {world.states[decision.state.value_or(0)].writes};
  for (const ModelMember& member : world.members) {
    if (member.works) return {member.log};
  }
  const auto order = [&](std::size_t i) {
    const Writes& log = world.members[i].log;
    return std::pair(log.empty() ? 1 : log.back().term, log.size());
  };
  Indexes voters = decision.to_start;
  std::erase_if(voters, [&](std::size_t i) { return world.members[i].is_learner; });
  std::vector<Writes> results;
  for (const std::size_t i : voters) {
    const auto votes =
        std::ranges::count_if(voters, [&](std::size_t other) { return order(other) <= order(i); });
    const Members list = ListOfWorld(world, i);
    if (2 * votes > std::ranges::count(list, false, &Member::is_learner))
      results.push_back(world.members[i].log);
  }
  return results;
}

bool NamesInLoss(const Outcome& outcome, const std::string& name) {
  return std::ranges::count(outcome.losses, name, &Loss::copy) > 0;
}

std::string NameOfState(const World& world, std::size_t index) {
  return world.states[index].has_archive ? "the archive" : "backup B" + std::to_string(index);
}

std::string Show(const World& world, const Proposal& proposal) {
  std::ostringstream text;
  const auto show = [&](const Writes& writes) {
    for (const Write& write : writes) text << " " << write.id << "/" << write.term;
    text << "\n";
  };
  for (const ModelMember& each : world.members) {
    text << "member: damage " << static_cast<int>(each.damage) << ", works " << each.works
         << ", unapplied " << each.unapplied << ", unconfirmed " << each.unconfirmed
         << ", compacted " << each.is_compacted << ", learner " << each.is_learner << ", retired "
         << each.is_retired << ", clone " << each.clone_of.has_value() << ", gone " << each.is_gone
         << ", salvageable " << (each.salvageable ? std::to_string(*each.salvageable) : "no")
         << ":";
    show(each.log);
  }
  for (const ModelState& each : world.states) {
    text << (each.has_archive ? "archive:" : "backup:");
    show(each.writes);
  }
  return text.str() + TextOf(proposal);
}

// Returns a copy whose acknowledged writes the plan discards without reporting it, or knowingly but
// without the operator's choice. Returns an empty string if there is none.
std::string FindSilentLoss(const World& world, const Outcome& outcome,
                           const DecisionOptions& options) {
  const Proposal& proposal = outcome.proposal;
  if (!proposal.changes() || options.has_restore_source) return "";
  if (!options.has_chosen() && std::ranges::any_of(outcome.losses, &Loss::is_certain))
    return "a copy, without a choice";
  const std::vector<Writes> results = ListResults(world, outcome.decision);
  if (results.empty()) return "all, because no leader can be elected";
  for (const Writes& result : results) {
    const Ids kept = AcknowledgedIn(result);
    const auto is_silent = [&](const Writes& writes, const std::string& name) {
      return !std::ranges::includes(kept, AcknowledgedIn(writes)) && !NamesInLoss(outcome, name);
    };
    for (std::size_t i = 0; i < world.members.size(); ++i) {
      if (is_silent(ReadableOn(world.members[i]), NameAt(i))) return NameAt(i);
    }
    for (std::size_t i = 0; i < world.states.size(); ++i) {
      if (is_silent(world.states[i].writes, NameOfState(world, i))) return NameOfState(world, i);
    }
  }
  return "";
}

// Makes one copy, or one fact of a copy, unreadable. Returns its member or destination; a
// missing fact can also leave the other side of a comparison unknown, which has the name "".
std::string MakeUnreadable(std::uint32_t number, ClusterSurvey& survey) {
  const std::size_t kind = number % 5;
  if (kind == 4 && !survey.states.empty()) {
    survey.states.pop_back();
    survey.unusable_stores.push_back({"far", Refusal("no answer")});
    return "far";
  }
  MemberFacts& member = survey.members[number / 5 % survey.members.size()];
  if (!member.host_facts) return "";
  MemberData& data = member.host_facts->data;
  if (kind == 2) data.history.samples = {};
  if (kind == 3) data.history.cluster_id.reset();
  if (kind >= 2 || survey.Works(member)) return "";
  data = {.state = DataState::kUnknown, .fault = "unreadable"};
  if (kind == 1) member.host_facts.reset();
  return member.Label();
}

// Applies the refusal's remedy. Returns false if it has none.
bool FollowAdvice(const std::string& refusal, World& world, DecisionOptions& options) {
  const auto has = [&](const std::string& words) {
    return refusal.find(words) != std::string::npos;
  };
  const auto voters = std::ranges::count_if(
      world.members, [](const ModelMember& each) { return !each.is_gone && !each.is_retired; });
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    ModelMember& member = world.members[i];
    if (has("--gone " + NameAt(i)) && voters > 1) return member.is_gone = true;
    // These failures come from Observe.
    const bool is_unknown = (member.damage == Damage::kOffline && has("no route")) ||
                            (member.damage == Damage::kUnreadable && has("unreadable"));
    if (is_unknown && has(" " + NameAt(i) + " ")) {
      member.damage = Damage::kNone;
      return true;
    }
    if (has("`--from-member " + NameAt(i) + "`") && options.from_member != NameAt(i)) {
      options = {.from_member = NameAt(i)};
      return true;
    }
  }
  if (options.has_restore_source) return false;
  options = {.has_restore_source = true};
  return has("`--from ") || has("`--at-") || has("--from FILE");
}

// Whether the plan admits that it cannot judge this copy, or any copy if `name` is empty.
bool ReportsUncertainty(const Outcome& outcome, const std::string& name) {
  for (const Loss& loss : outcome.losses) {
    if (!loss.is_certain && !loss.is_unconfirmed && loss.copy.ends_with(name)) return true;
  }
  for (std::size_t i = 0; i < outcome.survey.members.size(); ++i) {
    const MemberFacts& member = outcome.survey.members[i];
    if (!name.empty() && member.Label() != name) continue;
    const Condition condition = outcome.decision.members[i].condition;
    if (condition == Condition::kNotMember) return true;
    const bool is_unreadable = condition == Condition::kUnknown && member.host_facts;
    if (is_unreadable && !outcome.proposal.blockers.empty()) return true;
  }
  return false;
}

// Returns a description if a missing fact silently made the plan riskier.
std::string FindHiddenUncertainty(std::uint32_t number, const World& world, const Outcome& before) {
  ClusterSurvey survey = Observe(world);
  const std::string name = MakeUnreadable(number, survey);
  const Outcome after = Recover(world, std::move(survey));
  if (!after.proposal.changes() || ReportsUncertainty(after, name)) return "";
  bool is_riskier = !before.proposal.changes() && !before.proposal.blockers.empty();
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    is_riskier = is_riskier || (NamesInLoss(before, NameAt(i)) && !NamesInLoss(after, NameAt(i)));
  }
  return is_riskier ? "without the evidence:\n" + TextOf(after.proposal) : "";
}

// Follows the advice of each refusal. Returns the first property that does not hold.
std::string Simulate(std::uint32_t number, std::set<Strategy>& strategies) {
  constexpr std::size_t kStepsMax = 8;
  World world = WorldMaker(number).Make();
  DecisionOptions options;
  for (std::size_t step = 0;; ++step) {
    const Outcome outcome = Recover(world, Observe(world), options);
    const Proposal& proposal = outcome.proposal;
    strategies.insert(outcome.decision.strategy);
    std::string fault = FindSilentLoss(world, outcome, options);
    if (!fault.empty())
      return "writes of " + fault + " are lost silently\n" + Show(world, proposal);
    if (step == 0) fault = FindHiddenUncertainty(number, world, outcome);
    if (!fault.empty()) return Show(world, proposal) + "\n" + fault;
    if (proposal.blockers.empty()) return "";
    if (step == kStepsMax || !FollowAdvice(proposal.blockers.front().message(), world, options)) {
      return "the refusal leads nowhere\n" + Show(world, proposal);
    }
  }
}

TEST(Model, ReportsEveryLossAndUncertaintyAndEveryRefusalHasAWorkingRemedy) {
  constexpr int kFaultsShown = 5;
  std::set<Strategy> strategies;
  int faults = 0;
  // The step is prime, because MakeUnreadable() chooses by remainders of the number.
  const auto step = static_cast<std::uint32_t>(testing::FaultStep(37));
  for (std::uint32_t number = 0; number < kWorlds && faults < kFaultsShown; number += step) {
    const std::string fault = Simulate(number, strategies);
    if (fault.empty()) continue;
    ++faults;
    ADD_FAILURE() << "world " << number << ": " << fault;
  }
  EXPECT_EQ(strategies.size(), 5U);
}

// Moves a member to a new address in some worlds, and splits the cluster in others.
World MakeDisplacedWorld(std::uint32_t number) {
  World world = WorldMaker(number).Make();
  ModelMember& last = world.members.back();
  last.is_moved = number % 3 == 0 && last.damage == Damage::kNone && !last.clone_of;
  world.is_split = number % 10 == 1 && world.members.size() > 1;
  if (!world.is_split) return world;
  for (ModelMember& member : world.members) member = {.log = member.log, .works = true};
  return world;
}

// Returns the verdict of `member replace` on the cluster's responses, if all hashes agree.
upkeep::Fault JudgeForReplace(const upkeep::Look& polled, const etcd::Member& member) {
  collector::HashCheck hashes;
  for (const etcd::Member& each : polled.members) hashes.agreeing.push_back(each.id);
  hashes.agreeing.push_back(0);  // so that an only member has something to agree with
  const upkeep::ReplaceTarget target{.etcd = {.name = member.name, .peer_urls = member.peer_urls},
                                     .replaces = member.name,
                                     .is_manual = true};
  return upkeep::FindReplacement(polled, target, false, {.compare_hashes = [&] { return hashes; }})
      ->fault;
}

void ExpectSameDataVerdict(const upkeep::Look& polled, const ClusterSurvey& survey,
                           const Outcome& outcome) {
  const diagnosis::DataMark now = diagnosis::MarkOf(polled.Diagnose(), kNow).value();
  const bool keeps_cluster = outcome.decision.kept.kind == KeptData::Kind::kWorking;
  for (const DataCopy& copy : ListCopies(survey)) {
    if (copy.works || !copy.history.revision) continue;
    const bool is_newer = copy.history.cluster_id == kCluster &&
                          diagnosis::FindLoss({kCluster, *copy.history.revision}, now);
    EXPECT_FALSE(is_newer && keeps_cluster) << "`status` finds a loss against " << copy.name;
    if (!copy.member || polled.Find(*copy.member + 1) == nullptr) continue;
    const MemberData& data = survey.members[*copy.member].host_facts.value().data;
    if (data.state != DataState::kIntact) continue;
    const upkeep::Fault fault =
        upkeep::JudgeRejoin({copy.history, data.member_id, {}}, *copy.member + 1, polled).fault;
    EXPECT_EQ(fault == upkeep::Fault::kAhead, is_newer) << copy.name;
    if (!keeps_cluster) continue;
    const bool is_started = std::ranges::count(outcome.decision.to_start, *copy.member) > 0;
    EXPECT_EQ(fault == upkeep::Fault::kStopped, is_started) << copy.name;
  }
}

void ExpectDoctorAgrees(const World& world, const etcd::ClusterView& view) {
  const config::ClusterConfig cluster{.name = "prod"};
  const Env env{};
  collector::CertificateFiles certificates{config::TlsConfig()};
  const health::Sources sources{.config = cluster,
                                .files = env.files,
                                .clock = env.clock,
                                .log = env.log,
                                .certificates = certificates};
  const doctor::ClusterFacts facts{cluster, view,
                                   health::AssessEtcd(health::GatherEtcd(sources, view, {}))};
  if (world.is_split) {
    EXPECT_FALSE(AllOk(doctor::CheckHealth(facts)));
    return;
  }
  const Findings checks = doctor::CheckEndpoints(facts);
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    EXPECT_EQ(checks.at(i).severity == Severity::kOk, world.members[i].works) << checks[i].found;
  }
}

TEST(Model, AllCommandsAgreeOnHealthAndOnTheNewestData) {
  constexpr std::uint32_t kDiagnosedWorlds = 5'000;
  for (std::uint32_t number = 0; number < kDiagnosedWorlds && !HasFailure(); ++number) {
    const World world = MakeDisplacedWorld(number);
    const etcd::ClusterView view = QueryEndpoints(world);
    const diagnosis::Verdict status = diagnosis::Diagnose({.view = view});
    const ClusterSurvey survey = Observe(world, view);
    const Outcome outcome = Recover(world, survey);
    SCOPED_TRACE(fmt::format("world {}\n{}", number, Show(world, outcome.proposal)));
    const upkeep::Look polled{view, etcd::AgreedMembers(view).value_or(etcd::MemberList())};

    ExpectDoctorAgrees(world, view);
    EXPECT_EQ(status.Has(Cause::kDuplicateMember), world.is_split);
    EXPECT_EQ(std::ranges::any_of(survey.members, &MemberFacts::is_split), world.is_split);
    if (world.is_split) {
      EXPECT_FALSE(outcome.proposal.changes());
      EXPECT_FALSE(outcome.proposal.blockers.empty());
      EXPECT_EQ(JudgeForReplace(polled, polled.members.front()), upkeep::Fault::kUnknown);
      continue;
    }
    for (std::size_t i = 0; i < world.members.size(); ++i) {
      EXPECT_EQ(status.Works(i + 1), world.members[i].works);
      EXPECT_EQ(survey.Works(survey.members[i]), world.members[i].works);
    }
    for (const etcd::Member& member : polled.members) {
      EXPECT_EQ(JudgeForReplace(polled, member) == upkeep::Fault::kNone, status.Works(member.id));
    }
    if (status.has_quorum == true) ExpectSameDataVerdict(polled, survey, outcome);
  }
}

}  // namespace
}  // namespace warden::recover
