// Turns a Decision into what the operator sees before confirming, as text or JSON. Does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/decide.h"

namespace warden::recover {

using Row = std::vector<std::string>;

struct NextStep {
  Remedy text;
  std::string command = {};  // a shell command, printed after the text
  std::string member = {};   // in a manual restore, the command runs on this member's host
};

struct ReadinessLine {
  std::string text;
  bool is_ready = false;
};

struct Proposal {
  std::vector<Row> table;  // the header, then the members, then the backup stores
  std::vector<Remedy> findings;
  std::string strategy;  // StrategyName(), "continue", "undo", "handover" or "manual"
  std::string action;    // one sentence
  std::vector<std::string> reasons;
  std::vector<std::string> losses;
  std::vector<Remedy> risks;
  std::vector<Remedy> notes;
  std::vector<ReadinessLine> readiness;  // one per member, in a dry run on a healthy cluster
  std::vector<Status> blockers;
  std::string outcome = "The cluster is healthy.";
  std::vector<NextStep> next_steps;  // shown after a successful recovery
  // The revision that a rebuild or restore recovers. Unset if the members keep their data.
  std::optional<std::int64_t> kept_revision;
  std::string directory = {};  // holds the files of a manual restore

  bool changes() const { return strategy != StrategyName(Strategy::kNone); }
  // Turns the proposal into a refusal, keeping its findings and reasons.
  void Refuse(Status blocker);
  void AddStep(Remedy text) { next_steps.push_back({std::move(text)}); }
};

// Returns a proposal that contains only the table and changes nothing.
Proposal MakeFactsOnlyProposal(const ClusterSurvey& survey, const Decision& decision);

// Describes the decision and runs the guard (guard.h), which can turn it into a refusal. `plan` is
// set for a rebuild or restore.
Proposal Propose(const ClusterSurvey& survey, const Decision& decision,
                 const DecisionOptions& options, const std::optional<restore::Plan>& plan);

// The command that undoes the restore. The usual target would be the source of a migration.
Invocation UndoCommandFor(const ClusterSurvey& survey, const restore::Plan& plan);

// Sets `kept_revision`, and adds the steps that follow a restore.
void AddPlan(const ClusterSurvey& survey, const restore::Plan& plan, Proposal& proposal);

Status ExplainUnreached(const ClusterSurvey& survey, const MemberFacts& member);

// Adds a blocker for a missing ssh, unless there is one. It concerns this host, and no member.
void AddMissingSsh(const Status& failure, std::vector<Status>& blockers);

// Formats the proposal as lines of text, without the table, blockers and next steps.
std::vector<std::string> Describe(const Proposal& proposal, const CommandPrinter& printer);
Json ToJson(const Proposal& proposal, const ClusterSurvey& survey, const Decision& decision,
            const CommandPrinter& printer);

}  // namespace warden::recover
