#include "exporter/recover/dry_run.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "exporter/base/scratch_file.h"
#include "exporter/base/text.h"
#include "exporter/machine/preflight.h"
#include "exporter/recover/planning.h"
#include "exporter/recover/stages.h"
#include "exporter/remote/connection.h"

namespace warden::recover {
namespace {

Status CollectReadiness(AgentPool& agents, const Decision& decision) {
  const Indexes members = decision.With(
      {Condition::kWorking, Condition::kNotWorking, Condition::kStopped, Condition::kLost});
  return AgentPool::ForAll(members, [&](std::size_t i) {
    MemberFacts& member = agents.survey().members[i];
    if (!member.host_facts) return Status();
    WARDEN_ASSIGN_OR_RETURN(member.readiness,
                            agents.AskFor<Readiness>(i, {.step = Step::kCheckRepair,
                                                         .members = agents.MembersAt(members)}));
    return Status();
  });
}

// The dry run of `member replace` queries the cluster, so the other voting members must work.
void PreviewReplacement(AgentPool& agents, std::size_t index, Indexes others,
                        const Options& options) {
  std::optional<Readiness>& readiness = agents.survey().members[index].readiness;
  if (!readiness || !readiness->replace.empty()) return;
  std::erase(others, index);
  const AgentRequest request = ReplaceRequest(Step::kPreviewReplace, agents.MembersAt(others),
                                              agents.member(index).member, options.ignored);
  const auto previewed = agents.Ask(index, request, {.prefixes_errors = false});
  if (!previewed.ok()) readiness->replace.push_back(previewed.error());
}

// Plans a rebuild from a snapshot as large as the largest database. The preflight needs only the
// plan, so a readiness check does not have to download the cluster's data.
Result<Journal> PlanTrialRebuild(AgentPool& agents, const Indexes& members, const Env& env) {
  restore::ReadFacts source;
  restore::SnapshotFacts& snapshot = source.facts;
  snapshot.members = agents.MembersAt(members);
  for (const std::size_t i : members) {
    const Readiness& found = agents.member(i).readiness.value();
    snapshot.size_bytes = std::max(snapshot.size_bytes, found.database_bytes);
    snapshot.cluster_version = std::max(snapshot.cluster_version, found.cluster_version);
  }
  snapshot.database_bytes = snapshot.size_bytes;
  snapshot.tree_bytes = snapshot.size_bytes;
  // The real snapshot would pass through this host.
  WARDEN_RETURN_IF_ERROR(
      machine::CheckRoom(env.files, ScratchDirectory(), snapshot.size_bytes).status());

  restore::PlanWishes settings;
  SetMembers(agents.survey(), members, settings);
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan,
                          restore::MakePlan(source, settings, env.clock.Now()));
  Journal journal;
  journal.id = plan.id;
  journal.plan = DumpJson(restore::ToJson(plan));
  return journal;
}

Status PreviewRebuild(AgentPool& agents, const Decision& decision, const Options& options,
                      const Env& env) {
  Indexes members = decision.With({Condition::kWorking});
  std::erase_if(members, [&](std::size_t i) { return !agents.member(i).readiness; });
  const Result<Journal> journal = PlanTrialRebuild(agents, members, env);
  RestoreCoordinator coordinator(agents, options, env);
  return AgentPool::ForAll(members, [&](std::size_t i) {
    const auto note = [&](const Status& checked) {
      if (!checked.ok()) agents.survey().members[i].readiness.value().rebuild.push_back(checked);
    };
    note(agents.Ask(i, {.step = Step::kCheckSalvage}, {.prefixes_errors = false}).status());
    // A distribution restores the snapshot with its own commands.
    if (!agents.survey().needs_handover) {
      note(journal.ok() ? coordinator.PreviewMember(i, decision, *journal) : journal.status());
    }
    return Status();
  });
}

std::string JoinWithOr(const std::vector<std::string>& words) {
  if (words.size() < 2) return Join(words, "");
  return Join(std::vector(words.begin(), words.end() - 1), ", ") + " or " + words.back();
}

}  // namespace

Status DryRunRepair(AgentPool& agents, const Decision& decision, const Options& options) {
  WARDEN_RETURN_IF_ERROR(CollectReadiness(agents, decision));
  const Indexes working = decision.With({Condition::kWorking});
  if (decision.to_start.empty() && decision.to_replace.size() == 1 && !working.empty()) {
    PreviewReplacement(agents, decision.to_replace.front(), working, options);
  }
  return {};
}

Result<Indexes> DryRunAllStrategies(AgentPool& agents, const Decision& decision,
                                    const Options& options, const Env& env) {
  WARDEN_RETURN_IF_ERROR(CollectReadiness(agents, decision));
  WARDEN_RETURN_IF_ERROR(PreviewRebuild(agents, decision, options, env));
  const Indexes working = decision.With({Condition::kWorking});
  if (!agents.survey().CanReplace(working)) return working;
  for (const std::size_t i : working) PreviewReplacement(agents, i, working, options);
  return working;
}

void AddReadiness(const ClusterSurvey& survey, const Indexes& members, Proposal& proposal) {
  for (const std::size_t i : members) {
    const MemberFacts& member = survey.members[i];
    if (member.failure.Is(remote::kSshMissing)) {
      AddMissingSsh(member.failure, proposal.blockers);
      proposal.readiness.push_back({member.Label() + ": cannot be reached without ssh", false});
      continue;
    }
    const Status unreached = ExplainUnreached(survey, member);
    std::set<std::string> reported;  // one problem can block several strategies
    const Readiness ready =
        member.readiness.value_or(Readiness{{unreached}, {unreached}, {unreached}, {}});
    std::vector<std::string> passed;
    std::vector<std::string> failed;
    const auto judge = [&](const char* method, std::vector<Status> faults,
                           const std::vector<Status>& more) {
      faults.insert(faults.end(), more.begin(), more.end());
      for (const Status& fault : faults) {
        if (!reported.insert(fault.message()).second) continue;
        proposal.blockers.push_back(fault.WithContext(member.Label()));
      }
      (faults.empty() ? passed : failed).emplace_back(method);
    };
    judge("started", ready.start, {});
    if (survey.CanReplace(members)) judge("replaced", ready.replace, ready.login);
    judge("rebuilt", ready.rebuild, ready.login);
    const std::string result =
        failed.empty() ? "can be " + JoinWithOr(passed) : "cannot be " + JoinWithOr(failed);
    proposal.readiness.push_back({fmt::format("{}: {}", member.Label(), result), failed.empty()});
  }
  std::ranges::sort(proposal.readiness, {}, &ReadinessLine::text);
  if (proposal.blockers.empty()) return;
  const bool lacks_only_ssh =
      proposal.blockers.size() == 1 && proposal.blockers.front().Is(remote::kSshMissing);
  proposal.action = lacks_only_ssh
                        ? "The cluster is healthy. A recovery would need ssh on this host, or "
                          "manual steps on the others."
                        : "The cluster is healthy, but a recovery would fail.";
}

}  // namespace warden::recover
