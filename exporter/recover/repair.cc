#include "exporter/recover/repair.h"

#include <algorithm>
#include <array>

#include "exporter/etcd/scan_time.h"
#include "exporter/upkeep/look.h"

namespace warden::recover {
namespace {

constexpr Seconds kStartTimeout{120};
constexpr Seconds kNoticeInterval{15};
constexpr Seconds kFinalCheckTimeout{30};

// Another run would produce a different plan only if the data caused the failure.
Remedy AdviseOnFailedStart(const MemberFacts& member, machine::EndCause cause) {
  if (NeedsOperator(cause)) return AdviseOnEnd(cause, member.Label());
  using machine::EndCause;
  constexpr std::array kRepairable = {EndCause::kRolledBack, EndCause::kDatabaseBehind,
                                      EndCause::kSnapshotMissing, EndCause::kWalCorrupt,
                                      EndCause::kDatabaseCorrupt};
  if (std::ranges::count(kRepairable, cause) == 0) return "fix the error in its log and start etcd";
  return {"run ", {"recover"}, " again for a plan that does not start etcd on this data"};
}

Status ExplainFailedStart(const MemberFacts& member, const StartResult& start) {
  const std::string etcd = "etcd on " + member.Label();
  if (!start.end) {
    return {Code::kAborted, etcd + " exited, and the cause is unknown",
            "check its log and start etcd"};
  }
  return {start.has_ended ? Code::kAborted : Code::kDeadlineExceeded,
          etcd + (start.has_ended ? " exited with " : " reports ") + DescribeEnd(*start.end),
          AdviseOnFailedStart(member, start.end->cause)};
}

// A given plan can list the member at another URL than the one that its host had.
const LiveMember* FindInOwnView(const LiveView& view, const MemberFacts& member) {
  const Member& own = member.host_facts.value().member;
  if (const LiveMember* live = view.Find(own)) return live;
  return view.Find({.name = own.name});
}

// Why the member does not count as working in this view.
Status ExplainNotWorking(const LiveView& view, const LiveMember* live) {
  const Status& why = live == nullptr ? view.failure : live->fault;
  return why.ok() ? Refusal("reads through it fail", "check its etcd log") : why;
}

Status ReplaceInTurn(AgentPool& agents, const Decision& decision, const Options& options) {
  Indexes intact =
      decision.With({Condition::kWorking, Condition::kNotWorking, Condition::kStopped});
  const Indexes& lost = decision.to_replace;
  Indexes reached = lost;
  std::ranges::copy_if(intact, std::back_inserter(reached),
                       [&](std::size_t i) { return agents.member(i).host_facts.has_value(); });
  const auto await = [&](const Indexes& members) {
    return AgentPool::ForAll(reached, [&](std::size_t i) {
      return agents.Ask(i, {.step = Step::kAwait, .members = agents.MembersAt(members)}).status();
    });
  };
  // Most etcd versions refuse to add a member while another voting member is down. To replace m4
  // and m5, first remove m5, then replace m4, and then add m5 again.
  if (lost.size() > 1) WARDEN_RETURN_IF_ERROR(await(lost));
  for (std::size_t later = 1; later < lost.size(); ++later) {
    const std::string title = "Remove " + agents.member(lost[later]).Label() + " until its turn";
    WARDEN_RETURN_IF_ERROR(agents.AskAll(
        title, {lost[later]}, {.step = Step::kRemove, .members = agents.MembersAt(intact)}));
  }
  for (const std::size_t next : lost) {
    const MemberFacts& member = agents.member(next);
    const AgentRequest request =
        ReplaceRequest(Step::kReplace, agents.MembersAt(intact), member.member, options.ignored);
    WARDEN_RETURN_IF_ERROR(agents.AskAll("Replace " + member.Label(), {next}, request));
    intact.push_back(next);
  }
  return lost.empty() ? Status() : await({});
}

// etcd starts normally on a database with a corrupt value, so only the hashes reveal it.
Status CheckHashes(AgentPool& agents, const Indexes& members) {
  if (members.size() < 2) return {};
  WARDEN_ASSIGN_OR_RETURN(
      const auto hashes,
      agents.AskFor<HashComparison>(
          members.front(), {.step = Step::kCompare, .members = agents.MembersAt(members)}));
  if (!hashes.failure.empty()) {
    agents.Print("RISK the data of the members was not compared: " + hashes.failure);
  }
  if (hashes.mismatched.empty()) return {};
  return {Code::kDataLoss,
          "the data of " + hashes.mismatched.front().name + " differs from the other members",
          {"run ", {"recover"}, " again to compare all copies"}};
}

}  // namespace

Status AwaitMember(AgentPool& agents, std::size_t index, SteadyTime end, const Env& env) {
  const MemberFacts& member = agents.member(index);
  SteadyTime next_notice = env.clock.Steady() + WaitNotice::kDelay;
  std::string printed;
  while (!env.stop.stop_requested()) {
    WARDEN_ASSIGN_OR_RETURN(const auto view,
                            agents.AskFor<LiveView>(index, {.step = Step::kQueryCluster}));
    const LiveMember* live = FindInOwnView(view, member);
    if (live != nullptr && live->works) return {};
    const bool is_late = env.clock.Steady() >= end;
    WARDEN_ASSIGN_OR_RETURN(const auto start,
                            agents.AskFor<StartResult>(
                                index, {.step = is_late ? Step::kGiveUpStart : Step::kCheckStart}));
    if (start.has_ended && !start.end) {
      agents.Ask(index, {.step = Step::kShowLog}).IgnoreError("the log only illustrates the error");
    }
    if (start.has_ended || start.end) return ExplainFailedStart(member, start);
    if (env.stop.stop_requested()) break;
    const Status why = ExplainNotWorking(view, live);
    if (is_late) {
      if (why.Is(upkeep::kNeedsLogin)) {
        return {Code::kUnauthenticated,
                member.Label() + " is running, but checking its health requires a login",
                "start etcd-warden if it has the login, or add --user, and run the command again"};
      }
      return why.WithContext(member.Label() + " is unhealthy").WithCode(Code::kDeadlineExceeded);
    }
    if (env.clock.Steady() >= next_notice && why.cause() != printed) {
      printed = why.cause();
      next_notice = env.clock.Steady() + kNoticeInterval;
      agents.Print("  " + member.Label() + ": waiting for a linearizable read: " + printed);
    }
    Pause(Milliseconds(300), env.stop);
  }
  return {Code::kCancelled, "interrupted"};
}

Status AwaitMembers(AgentPool& agents, const Indexes& members, Milliseconds limit, const Env& env) {
  const SteadyTime end = env.clock.Steady() + limit;
  return agents.RunOnAll("Wait for " + agents.survey().LabelsOf(members) + " to become healthy",
                         members, [&](std::size_t i) { return AwaitMember(agents, i, end, env); });
}

Result<std::size_t> ExecuteRepair(AgentPool& agents, const Decision& decision,
                                  const Options& options, const Env& env) {
  std::int64_t largest = 0;
  for (const std::size_t i : decision.to_start) {
    const std::optional<Readiness>& readiness = agents.member(i).readiness;
    if (!readiness) continue;
    largest = std::max(largest, static_cast<std::int64_t>(readiness->database_bytes));
  }
  const Milliseconds limit =
      std::min<Milliseconds>(options.timeout, kStartTimeout + etcd::ScanTime(largest));
  const Indexes& started = decision.to_start;
  if (!started.empty()) {
    const auto start = [&](std::size_t i) {
      return agents.Ask(i, {.step = Step::kStart}).status();
    };
    WARDEN_RETURN_IF_ERROR(agents.RunOnAll("Start etcd", started, start, AgentPool::kRequested));
    WARDEN_RETURN_IF_ERROR(AwaitMembers(agents, started, limit, env));
  }
  WARDEN_RETURN_IF_ERROR(ReplaceInTurn(agents, decision, options));
  Indexes others = decision.to_replace;
  // If there is a blocker, a member that is running but not working is not expected to recover.
  for (const std::size_t i : decision.With({Condition::kWorking, Condition::kNotWorking})) {
    const bool should_work =
        decision.blockers.empty() || decision.members[i].condition == Condition::kWorking;
    if (agents.member(i).host_facts && should_work) others.push_back(i);
  }
  if (!others.empty()) WARDEN_RETURN_IF_ERROR(AwaitMembers(agents, others, limit, env));
  Indexes working = started;
  std::ranges::copy(others, std::back_inserter(working));
  WARDEN_RETURN_IF_ERROR(CheckHashes(agents, working));
  return working.front();
}

Status CheckNoProblemRemains(AgentPool& agents, std::size_t member, const Env& env) {
  // Wait first, because a single query could coincide with an election.
  WARDEN_RETURN_IF_ERROR(AwaitMember(agents, member, env.clock.Steady() + kFinalCheckTimeout, env));
  std::vector<LiveView> views(agents.survey().members.size());
  WARDEN_RETURN_IF_ERROR(AgentPool::ForAll(agents.Reached(), [&](std::size_t i) {
    WARDEN_ASSIGN_OR_RETURN(views[i], agents.AskFor<LiveView>(i, {.step = Step::kQueryCluster}));
    return Status();
  }));
  if (env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
  const auto find_working = [&](std::size_t i) -> const LiveMember* {
    const LiveMember* live = FindInOwnView(views[i], agents.member(i));
    return live != nullptr && live->works ? live : nullptr;
  };
  const std::string name = agents.member(member).Label();
  const Remedy again("run ", {"recover"}, " again");
  const LiveMember* own = find_working(member);
  if (own == nullptr) return Refusal(name + " has become unhealthy again", again);
  if (!own->fault.ok()) {
    return Refusal("the members run, but " + name + " " + own->fault.cause(), own->fault.remedy());
  }
  Indexes in_other_cluster = agents.Reached();
  std::erase_if(in_other_cluster, [&](std::size_t i) {
    return find_working(i) == nullptr || views[i].cluster_id == views[member].cluster_id;
  });
  if (in_other_cluster.empty()) return {};
  return Refusal("a second cluster accepts writes on " + agents.survey().LabelsOf(in_other_cluster),
                 again);
}

Status TakeBackup(AgentPool& agents, std::size_t member,
                  const std::function<Result<std::string>()>& take_backup,
                  const CommandPrinter& printer) {
  WARDEN_RETURN_IF_ERROR(agents.Begin("Take a backup"));
  if (take_backup) {
    const Result<std::string> id = take_backup();
    if (id.status().code() == Code::kCancelled) return id.error();
    agents.Print(id.ok() ? "  backup " + *id
                         : "  RISK it was not saved to the backup directory: " +
                               id.error().Format(printer));
    if (id.ok()) return {};
  }
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson saved, agents.Ask(member, {.step = Step::kSave}));
  agents.Print("  " + agents.member(member).Label() + ": saved " +
               FindString(saved, "path").value_or("") + "; copy this file to another host");
  return {};
}

}  // namespace warden::recover
