#include "exporter/recover/proposal.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/recover/distribution_steps.h"
#include "exporter/recover/host_comparison.h"
#include "exporter/recover/non_members.h"
#include "exporter/recover/salvage_notes.h"
#include "exporter/remote/connection.h"
#include "exporter/restore/run/apart.h"
#include "exporter/upkeep/guard.h"

namespace warden::recover {
namespace {

constexpr const char* kNoChange = "Nothing will be changed.";

// Returns the cells of the REVISION, CHANGED and CLUSTER columns.
Row DescribeCopy(const ClusterSurvey& survey, const DataCopy& copy) {
  const mvcc::HistorySummary& history = copy.history;
  std::string revision = history.revision ? std::to_string(*history.revision) : "";
  if (history.revision && history.pending() > 0) {
    revision += " + " + std::to_string(history.pending()) + " in log";
  }
  return {revision, copy.changed && !copy.works ? survey.Ago(*copy.changed) : "",
          history.cluster_id ? FormatId(*history.cluster_id) : ""};
}

Row RowOf(const ClusterSurvey& survey, const MemberFacts& member,
          const MemberAssessment& assessment, const Row& copy) {
  std::string state = ConditionName(assessment.condition);
  if (!member.host_facts) {
    return {member.Label(), member.host, state, "", copy[0], "", copy[2], "", "", ""};
  }
  const HostFacts& host = *member.host_facts;
  state = host.is_running ? "runs" : "stopped";
  if (survey.Works(member)) state = "works";
  if (assessment.condition == Condition::kNotMember) state = "outside";
  const bool is_wrong =
      assessment.condition == Condition::kLost && host.data.state == DataState::kIntact;
  return {member.Label(),
          member.host.empty() ? "this machine" : member.host,
          state,
          is_wrong ? "wrong" : std::string(DataStateName(host.data.state)),
          copy[0],
          copy[1],
          copy[2],
          host.version,
          host.free_bytes ? FormatBytes(*host.free_bytes) : "unknown",
          member.view.certificate};
}

Status CheckListedAddress(const MemberFacts& member, const Member& listed) {
  const Member& own = member.host_facts.value().member;
  if (member.is_split || SharePeerUrl(own, listed)) return {};
  const std::string urls = Join(own.peer_urls, ",");
  return Refusal(
      fmt::format(" is listed at {}, but advertises {}", Join(listed.peer_urls, ","), urls),
      {"if its address has changed, run ",
       {"member update", {member.Label(), "--peer-urls", urls}}});
}

// The daemon may have seen writes that no backup has, so no comparison of copies shows their loss.
void AddRecordedLoss(const ClusterSurvey& survey, const DecisionOptions& options,
                     Proposal& proposal) {
  if (!survey.loss) return;
  const std::uint64_t before = survey.loss->before.cluster_id;
  // The hosts can have the journal of a restore that the backup directory does not know.
  const auto is_restored = [&](const DataCopy& copy) {
    const std::uint64_t id = copy.history.cluster_id.value_or(0);
    return copy.works && id != before &&
           std::ranges::count(survey.lineage.restores(), id, &backup::RestoredCluster::cluster_id) >
               0;
  };
  if (std::ranges::any_of(ListCopies(survey), is_restored)) return;
  const std::string loss = diagnosis::DescribeLoss(*survey.loss, true).found;
  if (proposal.changes() || options.has_chosen() || !proposal.blockers.empty()) {
    proposal.findings.emplace_back(loss);
    return;
  }
  proposal.Refuse(Refusal(loss, {"if you have a snapshot of the lost data, restore it with --from "
                                 "FILE. If the present data is what you want, run ",
                                 {"backup adopt"}}));
}

std::vector<std::string> FormatAll(const std::vector<Remedy>& texts,
                                   const CommandPrinter& printer) {
  std::vector<std::string> lines;
  lines.reserve(texts.size());
  for (const Remedy& text : texts) lines.push_back(text.Format(printer));
  return lines;
}

void AddFindings(const ClusterSurvey& survey, const Decision& decision, Proposal& proposal) {
  const auto add = [&](Remedy text) { proposal.findings.push_back(std::move(text)); };
  const auto add_failure = [&](const std::string& prefix, const Status& failure) {
    if (!failure.ok()) add(upkeep::JoinRemedies({prefix + failure.cause(), failure.remedy()}));
  };
  // Removing a member needs a quorum, now or after the repair.
  const bool can_remove = decision.strategy == Strategy::kNone
                              ? !decision.With({Condition::kWorking}).empty()
                              : decision.strategy < Strategy::kRebuild;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const MemberFacts& member = survey.members[i];
    const Condition condition = decision.members[i].condition;
    const std::string name = member.Label();
    if (condition == Condition::kNotMember) {
      if (!survey.Works(member)) add(DescribeNonMember(survey, member));
    } else if (condition == Condition::kLost) {
      add(name + ": " + decision.members[i].why);
    } else if (condition == Condition::kWorking && !member.host_facts) {
      if (member.failure.Is(remote::kSshMissing)) {
        add(name + " is healthy, but its host was not inspected: " + member.failure.cause());
      } else {
        add_failure(name + " is healthy, but its host was not inspected: ", member.failure);
      }
    } else if (condition == Condition::kGone && can_remove) {
      add({name + " is marked as gone but is still a member; ",
           {"member remove", {name}},
           " removes it"});
    } else if (condition == Condition::kWorking && member.mismatches.empty()) {
      add_failure(name, CheckListedAddress(member, survey.LiveOf(member)->member));
    }
    if (!member.host_facts) continue;
    const bool is_started = std::ranges::count(decision.to_start, i) > 0;
    for (const Status& each : ListHostFindings(member, is_started)) add_failure(name + ": ", each);
    for (const Status& each : member.host_facts->unchecked)
      add_failure(name + ": not checked: ", each);
  }
  for (const BackupState& state : survey.states) {
    const std::string backups = "backups at " + state.Place() + ": ";
    add_failure(backups, state.failure);
    if (state.restorable) {
      add(backups + "only revision " + std::to_string(*state.restorable) + " can be restored");
    }
  }
  for (const BackupState& state : survey.undone_states) {
    if (decision.to_restore.empty()) break;
    add("backups at " + state.Place() + ": revision " + std::to_string(state.revision()) +
        " is of a restore that was undone; its newest backup is " + state.backup_id);
  }
  for (const UnusableStore& store : survey.unusable_stores) {
    add_failure("backups at " + store.Place() + ": ",
                store.failure.ok() ? Refusal("no backup") : store.failure);
  }
  if (survey.hashes && !survey.hashes->failure.empty()) {
    add("the data of the members was not compared: " + survey.hashes->failure);
  }
}

std::string DescribeAction(const ClusterSurvey& survey, const Decision& decision,
                           const std::optional<restore::Plan>& plan) {
  const std::string all =
      decision.to_restore.empty() ? "the cluster" : survey.LabelsOf(decision.to_restore);
  if (decision.strategy == Strategy::kRebuild) {
    const MemberFacts& source = survey.members[decision.source];
    std::string data = source.salvage.partial_report ? "PARTIAL data" : "data";
    if (source.salvage.report && IsSalvageable(source.host_facts.value().data))
      data = "salvaged data";
    return fmt::format("Rebuild {} from {}'s {}.", all, source.Label(), data);
  }
  if (plan && !decision.data_directory.empty())
    return "Restore " + all + " from the data directory " + decision.data_directory + ".";
  if (plan) {
    const bool is_file = !decision.state && plan->snapshot.backup_id.empty() &&
                         !plan->snapshot.file.starts_with("/proc/");
    const std::string& id = plan->snapshot.backup_id;
    const std::string backups = decision.state || id.empty() ? "the backups" : "backup " + id;
    return "Restore " + all + " from " + (is_file ? plan->snapshot.file : backups) + ".";
  }
  std::vector<std::string> parts;
  if (!decision.to_start.empty()) {
    parts.push_back("Start " + survey.LabelsOf(decision.to_start) + ".");
  }
  if (!decision.to_replace.empty()) {
    parts.push_back("Replace " + survey.LabelsOf(decision.to_replace) + ". This cannot be undone.");
  }
  return Join(parts, " ");
}

void AddRisks(const ClusterSurvey& survey, const Decision& decision, const restore::Plan& plan,
              Proposal& proposal) {
  // The guard has counted the loss, and the stages stop the old members themselves.
  constexpr std::array<std::string_view, 5> kCovered = {"loss", "peers", "revision",
                                                        "earlier states", "backups"};
  for (const Finding& finding : plan.remarks) {
    if (std::ranges::count(kCovered, finding.subject) > 0) continue;
    (finding.severity >= Severity::kWarning ? proposal.risks : proposal.notes)
        .push_back(upkeep::JoinRemedies({finding.subject + ": " + finding.found, finding.advice}));
  }
  if (plan.bump) {
    proposal.notes.emplace_back("revision: bumped to " + std::to_string(plan.new_revision()) +
                                " to invalidate watches and client caches");
  } else {
    proposal.risks.emplace_back(
        "revision: not bumped, so watches and caches will miss changes until their clients "
        "restart");
  }
  if (decision.state) {
    const Remedy newer = SuggestNativeSnapshot(survey, survey.states[*decision.state].time);
    if (!newer.empty()) proposal.risks.push_back(Remedy("newer data may exist: ").Then(newer));
  }
}

// Says how the members that a restore leaves out can return.
void AddGoneMembers(const ClusterSurvey& survey, const Decision& decision, Proposal& proposal) {
  const bool is_kubeadm =
      survey.distribution.empty() &&
      std::ranges::any_of(survey.members, [](const MemberFacts& each) {
        return each.host_facts && each.host_facts->runner == machine::Runner::kStaticPod;
      });
  const Indexes gone = decision.With({Condition::kGone});
  if (is_kubeadm && !gone.empty()) {
    proposal.AddStep(fmt::format(
        "The cluster now has only {}. To bring back {}, delete each old Node with `kubectl delete "
        "node`, reinstall its host or run `kubeadm reset` there, and join it with `kubeadm join "
        "--control-plane`.",
        Count(decision.to_restore.size(), "member"), survey.LabelsOf(gone)));
  }
  for (const std::size_t i : gone) {
    const std::string name = survey.members[i].Label();
    Remedy advice(" To add the host later, run ", {"recover", {"--host", name + "=SSH-TARGET"}},
                  ".");
    if (survey.has_workload) {
      advice = " To add it later, create its pod or container, and run the command again.";
    }
    if (is_kubeadm) advice = " To add the host later, use `kubeadm join --control-plane`.";
    if (!survey.distribution.empty())
      advice = {" To add the host later, see ", {"help", {survey.distribution}}, "."};
    proposal.risks.push_back(
        Remedy(name + " is not in the new cluster, which rejects its old data.").Then(advice));
  }
}

// Describes the revision that a rebuild or restore recovers, and whether later writes are lost.
std::string DescribeKeptState(const ClusterSurvey& survey, const Decision& decision,
                              const restore::Plan& plan) {
  const DataCopy& kept = decision.kept.holders.front();
  std::string text =
      (decision.strategy == Strategy::kRebuild ? "Data is recovered up to revision "
                                               : "The cluster goes back to revision ") +
      std::to_string(plan.RestoredFacts().revision);
  // The time of a snapshot is not that of an earlier revision in it, and the files of a member
  // also change without a write.
  if (kept.state && kept.changed && !plan.moment && !survey.states[*kept.state].restorable) {
    text += " of " + Absolute(*kept.changed) + ", " + survey.Ago(*kept.changed);
  }
  const bool works = std::ranges::any_of(
      survey.members, [&](const MemberFacts& each) { return survey.Works(each); });
  if (works) return text + ". All later writes will be lost, including any made from now on.";
  // An empty member may have been wiped. The guard reports the hosts that were not inspected.
  const auto is_empty = [](const DataCopy& each) {
    return each.member && each.history.revision && !each.history.has_writes();
  };
  const bool has_lost_data = !decision.With({Condition::kLost}).empty() ||
                             std::ranges::any_of(ListCopies(survey), is_empty);
  const bool is_accounted_for = IsDamageAccountedFor(survey, decision);
  if (has_lost_data && !is_accounted_for) {
    return text + (survey.members.size() == 1
                       ? ". The member may have accepted later writes."
                       : ". Members that lost their data may have accepted later writes.");
  }
  if (decision.strategy == Strategy::kRestore && !is_accounted_for)
    return text + ". Any later writes will be lost.";
  const bool has_losses = !FindLosses(survey, decision.kept).empty();
  return text + (has_losses ? "." : ". No known writes will be lost.");
}

void ApplyGuard(const ClusterSurvey& survey, const Decision& decision,
                const DecisionOptions& options, Proposal& proposal) {
  // While both clusters run, nothing is discarded. The blocker says how to get a real plan.
  if (!proposal.changes() && !FindSecondCluster(survey, decision).empty()) return;
  std::vector<std::string> newer;
  bool rolls_back = false;
  bool is_certain = false;
  for (const Loss& loss : FindLosses(survey, decision.kept)) {
    // The findings already mention a former member whose host was not reached.
    if (loss.unreached_member &&
        decision.members[*loss.unreached_member].condition == Condition::kNotMember)
      continue;
    if (decision.strategy == Strategy::kNone && !loss.is_certain) {
      proposal.findings.emplace_back(loss.text);
    } else if (std::ranges::count(proposal.losses, loss.text) == 0) {
      proposal.losses.push_back(loss.text);
    }
    if (loss.needs_choice && !options.has_chosen()) newer.push_back(loss.copy);
    rolls_back = rolls_back || loss.needs_choice;
    is_certain = is_certain || (loss.needs_choice && loss.is_certain);
  }
  if (rolls_back && decision.strategy < Strategy::kRebuild) {
    proposal.risks.emplace_back(
        "revision: not bumped, so restart all clients that saw the lost writes, or "
        "their watches and caches will miss changes");
  }
  if (newer.empty()) return;
  const std::string accept =
      ", or accept the loss with `" + decision.kept.holders.front().selecting_flags + "`";
  const std::string cause = fmt::format("the best plan {} discard newer data in {}",
                                        is_certain ? "would" : "might", Join(newer, ", "));
  proposal.Refuse(Refusal(cause, AdviseOnUnusedWrites(survey).Then(accept)));
}

Json DataToJson(const MemberData& data) {
  const mvcc::HistorySummary& history = data.history;
  const mvcc::LogSummary log = history.log.value_or(mvcc::LogSummary());
  const std::uint64_t applied = std::min(history.applied_index.value_or(0), log.last_index);
  return {{"state", DataStateName(data.state)},
          {"fault", data.fault},
          {"cluster_id", history.cluster_id ? Json(FormatId(*history.cluster_id)) : Json()},
          {"began_empty", data.began_empty},
          {"revision", history.revision.value_or(0)},
          {"later_entries", history.revision ? log.last_index - applied : 0},
          {"last_term", log.last_term},
          {"last_index", log.last_index},
          {"members", WriteValue(data.members)}};
}

}  // namespace

void Proposal::Refuse(Status blocker) {
  if (changes() && !action.empty())
    reasons.push_back("Once the problem below is fixed, the plan would be: " + action);
  strategy = StrategyName(Strategy::kNone);
  action = kNoChange;
  risks.clear();
  notes.clear();
  kept_revision.reset();
  blockers.insert(blockers.begin(), std::move(blocker));
}

Proposal MakeFactsOnlyProposal(const ClusterSurvey& survey, const Decision& decision) {
  Proposal proposal{.strategy = std::string(StrategyName(Strategy::kNone)), .action = kNoChange};
  std::vector<Row>& table = proposal.table;
  const std::vector<DataCopy> copies = ListCopies(survey);
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const auto copy = std::ranges::find(copies, std::optional(i), &DataCopy::member);
    if (copy == copies.end() && decision.members[i].condition == Condition::kNotMember) continue;
    table.push_back(RowOf(survey, survey.members[i], decision.members[i],
                          copy == copies.end() ? Row(3) : DescribeCopy(survey, *copy)));
  }
  std::ranges::sort(table);
  for (const DataCopy& copy : copies) {
    if (!copy.state) continue;
    const BackupState& state = survey.states[*copy.state];
    const Row cells = DescribeCopy(survey, copy);
    table.push_back({"backups", state.Place(), state.has_newest_backup ? "latest" : "earlier",
                     state.has_archive ? "archive" : "backup", cells[0], cells[1], cells[2], "", "",
                     ""});
  }
  for (const UnusableStore& store : survey.unusable_stores) {
    table.push_back({"backups", store.Place(), store.failure.ok() ? "none" : "unknown", "", "", "",
                     "", "", "", ""});
  }
  table.insert(table.begin(), {"NAME", "PLACE", "STATE", "DATA", "REVISION", "CHANGED", "CLUSTER",
                               "ETCD", "FREE", "CERT"});
  return proposal;
}

Invocation UndoCommandFor(const ClusterSurvey& survey, const restore::Plan& plan) {
  Invocation undo{"recover", {"--undo"}};
  if (!restore::StandsApart(plan) || survey.has_workload) return undo;
  std::vector<std::string> endpoints;
  for (const MemberFacts& each : survey.members) {
    if (plan.PlaceOf(each.member.name) == nullptr || each.member.client_urls.empty()) continue;
    const std::string& url = each.member.client_urls.front();
    const bool is_local_url = machine::IsLoopbackUrl(url) || url.find("//0.0.0.0") != url.npos;
    if (is_local_url && !each.host.empty()) {
      undo.arguments.insert(undo.arguments.end(), {"--host", each.Label() + "=" + each.host});
    } else {
      endpoints.push_back(url);
    }
  }
  if (!endpoints.empty())
    undo.arguments.insert(undo.arguments.end(), {"--endpoints", Join(endpoints, ",")});
  return undo;
}

void AddPlan(const ClusterSurvey& survey, const restore::Plan& plan, Proposal& proposal) {
  proposal.kept_revision = plan.RestoredFacts().revision;
  proposal.AddStep(plan.bump
                       ? "Restart any clients that do not recover from their cancelled watches."
                       : "Restart all clients that keep watches or caches.");
  // A daemon cannot tell such a cluster from a clone, so it does not accept it by itself.
  if (restore::StandsApart(plan)) {
    proposal.AddStep(
        {"All members have new peer URLs, so the old cluster's daemon does not back them up. To "
         "move it here, update its "
         "`endpoints`, restart it, and run ",
         {.command = "backup adopt", .needs_root = true, .runs_elsewhere = true},
         " on its host."});
  }
  proposal.AddStep({"If the data is wrong, roll back with ", UndoCommandFor(survey, plan), "."});
}

Proposal Propose(const ClusterSurvey& survey, const Decision& decision,
                 const DecisionOptions& options, const std::optional<restore::Plan>& plan) {
  Proposal proposal = MakeFactsOnlyProposal(survey, decision);
  AddFindings(survey, decision, proposal);
  proposal.strategy = StrategyName(decision.strategy);
  proposal.reasons = decision.reasons;
  proposal.blockers = decision.blockers;
  // No repair ends a restart loop, so the plan runs, but the command still fails.
  for (const MemberFacts& each : survey.members) {
    const Status& loop = each.view.restart_loop;
    if (!loop.ok()) proposal.blockers.push_back(loop.WithContext(each.Label()));
  }
  if (proposal.changes()) proposal.action = DescribeAction(survey, decision, plan);
  if (plan) {
    AddPlan(survey, *plan, proposal);
    AddRisks(survey, decision, *plan, proposal);
    AddGoneMembers(survey, decision, proposal);
    proposal.losses = {DescribeKeptState(survey, decision, *plan)};
  }
  const Indexes gone = decision.With({Condition::kGone});
  const std::size_t listed =
      decision.members.size() - decision.With({Condition::kNotMember}).size();
  if (decision.strategy >= Strategy::kRebuild && 2 * gone.size() > listed) {
    proposal.risks.emplace_back(survey.LabelsOf(gone) +
                                " can still form a quorum. If they start with their old "
                                "data, the result is a split brain. " +
                                (survey.has_workload
                                     ? "Delete their claims or volumes before they come back."
                                     : "Keep etcd stopped on these hosts."));
  }
  for (const std::size_t i : plan ? decision.to_restore : decision.to_replace) {
    if (decision.members[i].is_learner) {
      proposal.risks.emplace_back("Learner " + survey.members[i].Label() + " will be promoted.");
    }
  }
  if (!decision.to_replace.empty()) {
    proposal.AddStep("Once you no longer need the old data, delete *.replaced-* on " +
                     survey.LabelsOf(decision.to_replace) + ".");
  }
  if (decision.strategy >= Strategy::kRebuild) proposal.AddStep(AdviseOnOldData(survey, decision));
  AddSalvageNotes(survey, decision, options, proposal);
  ApplyGuard(survey, decision, options, proposal);
  AddRecordedLoss(survey, options, proposal);
  // Containers that were only guessed may belong to another project, unless they are empty.
  const auto may_have_data = [](const MemberFacts& each) {
    if (!each.host_facts) return false;
    const MemberData& data = each.host_facts->data;
    return data.history.has_writes() || (!data.history.revision && data.state != DataState::kLost);
  };
  if (!options.unconfirmed.ok() && proposal.changes() &&
      std::ranges::any_of(survey.members, may_have_data)) {
    proposal.Refuse(options.unconfirmed);
  }
  if (proposal.changes() && proposal.losses.empty()) proposal.losses = {"No writes will be lost."};
  const bool has_no_findings =
      proposal.blockers.empty() && proposal.findings.empty() && proposal.losses.empty();
  if (proposal.changes() || !has_no_findings) return proposal;
  // Only the backups show that all members have lost data.
  proposal.action = survey.states.empty() && survey.unusable_stores.empty()
                        ? "Nothing is wrong with the members. Data loss was not checked, because "
                          "no backups are known; specify them with --config.file or --destination."
                        : "Nothing is wrong.";
  return proposal;
}

void AddMissingSsh(const Status& failure, std::vector<Status>& blockers) {
  const auto is_same = [](const Status& each) { return each.Is(remote::kSshMissing); };
  if (std::ranges::any_of(blockers, is_same)) return;
  blockers.push_back(
      failure.WithContext("the other hosts cannot be inspected")
          .WithRemedy(Remedy("add --no-ssh to get the commands for each host instead, or ")
                          .Then(failure.remedy())));
}

Status ExplainUnreached(const ClusterSurvey& survey, const MemberFacts& member) {
  if (survey.has_workload || member.failure.Is(kNoEtcdOnHost)) return member.failure;
  return member.failure.WithContext("its host could not be inspected")
      .AndRemedy("fix SSH access, or set the SSH target with --host " + ShellWord(member.Label()) +
                 "=SSH-TARGET");
}

std::vector<std::string> Describe(const Proposal& proposal, const CommandPrinter& printer) {
  std::vector<std::string> lines;
  const auto add = [&](const char* label, const std::vector<std::string>& texts) {
    for (const std::string& text : texts) lines.push_back(label + text);
  };
  add("FOUND  ", FormatAll(proposal.findings, printer));
  add("WHY    ", proposal.reasons);
  add("PLAN   ", {proposal.action});
  add("NOTE   ", FormatAll(proposal.notes, printer));
  add("LOSS   ", proposal.losses);
  add("RISK   ", FormatAll(proposal.risks, printer));
  for (const ReadinessLine& each : proposal.readiness) {
    add(each.is_ready ? "READY  " : "NOT READY  ", {each.text});
  }
  return lines;
}

Json ToJson(const Proposal& proposal, const ClusterSurvey& survey, const Decision& decision,
            const CommandPrinter& printer) {
  Json blockers = Json::array();
  for (const Status& each : proposal.blockers) blockers.push_back(each.Format(printer));
  Json readiness = Json::array();
  for (const ReadinessLine& each : proposal.readiness) readiness.push_back(each.text);
  Json steps = Json::array();
  Json commands = Json::array();
  for (const NextStep& each : proposal.next_steps) {
    steps.push_back(each.text.Format(printer) + each.command);
    if (each.member.empty()) continue;
    commands.push_back({{"member", each.member}, {"command", each.command}});
  }
  Json members = Json::array();
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const MemberFacts& each = survey.members[i];
    members.push_back({{"name", each.Label()},
                       {"host", each.host},
                       {"condition", ConditionName(decision.members[i].condition)},
                       {"why", decision.members[i].why},
                       {"salvage", WriteValue(each.salvage.report)},
                       {"partial", WriteValue(each.salvage.partial_report)},
                       {"data", each.host_facts ? DataToJson(each.host_facts->data) : Json()}});
  }
  return {{"way", proposal.strategy},
          {"action", proposal.action},
          {"kept_revision", WriteValue(proposal.kept_revision)},
          {"members", members},
          {"findings", FormatAll(proposal.findings, printer)},
          {"reasons", proposal.reasons},
          {"losses", proposal.losses},
          {"risks", FormatAll(proposal.risks, printer)},
          {"notes", FormatAll(proposal.notes, printer)},
          {"rehearsal", readiness},
          {"obstacles", blockers},
          {"next_steps", steps},
          {"directory", proposal.directory},
          {"commands", commands}};
}

}  // namespace warden::recover
