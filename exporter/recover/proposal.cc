#include "exporter/recover/proposal.h"

#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/recover/assess.h"

namespace warden::recover {
namespace {

std::string ConditionName(Condition condition) {
  constexpr std::array<const char*, 7> kNames = {"works",   "runs", "stopped", "lost",
                                                 "unknown", "gone", "outside"};
  return kNames.at(static_cast<std::size_t>(condition));
}

std::string Ago(const Situation& situation, WallTime time) {
  const auto age = std::max(std::chrono::round<Seconds>(situation.now - time), Seconds(1));
  return FormatDuration(age) + " ago";
}

std::string IdOrBlank(std::uint64_t id) {
  return id == 0 ? "" : FormatId(id);
}

Row RowOf(const Situation& situation, const MemberFacts& member, const Assessment& assessment) {
  const LiveMember* live = situation.LiveOf(member);
  const bool works = live != nullptr && live->works;
  const std::string host = member.host.empty() && member.machine ? "this machine" : member.host;
  if (!member.machine) {
    return {member.Label(),
            host,
            ConditionName(assessment.condition),
            "",
            works ? std::to_string(live->revision) : "",
            "",
            "",
            ""};
  }
  const MachineFacts& machine = *member.machine;
  const MemberData& data = machine.data;
  std::string revision = data.revision == 0 ? "" : std::to_string(data.revision);
  if (data.later_entries > 0) revision += " + " + std::to_string(data.later_entries) + " in log";
  const bool is_wrong = assessment.condition == Condition::kLost && data.state == DataState::kWhole;
  const std::string state = machine.is_running ? "runs" : "stopped";
  return {member.Label(),
          host,
          works ? "works" : state,
          is_wrong ? "wrong" : std::string(DataStateName(data.state)),
          works ? std::to_string(live->revision) : revision,
          IdOrBlank(data.cluster_id),
          machine.free_bytes ? FormatBytes(*machine.free_bytes) : "unknown",
          member.view.certificate};
}

void AddTable(const Situation& situation, const Decision& decision, Proposal& proposal) {
  proposal.table = {{"NAME", "PLACE", "STATE", "DATA", "REVISION", "CLUSTER", "FREE", "CERT"}};
  for (std::size_t i = 0; i < situation.members.size(); ++i) {
    const MemberFacts& member = situation.members[i];
    const Assessment& assessment = decision.members[i];
    if (assessment.condition == Condition::kOutside) {
      proposal.findings.push_back(member.Label() + " is in an old list, but not in the cluster");
      continue;
    }
    proposal.table.push_back(RowOf(situation, member, assessment));
    if (assessment.condition == Condition::kLost) {
      proposal.findings.push_back(member.Label() + ": " + assessment.why);
    } else if (assessment.condition == Condition::kWorks && !member.machine) {
      proposal.findings.push_back(member.Label() +
                                  " works, but its machine was not looked at: " + member.failure);
    }
  }
  std::sort(proposal.table.begin() + 1, proposal.table.end());
  for (const StoredState& state : situation.states) {
    const std::string place = state.destination.empty() ? "this machine" : state.destination;
    if (!state.failure.empty()) {
      proposal.table.push_back({"backups", place, "none", "", "", "", "", ""});
      proposal.findings.push_back("backups at " + place + ": " + state.failure);
    } else if (state.is_latest ||
               (decision.state && decision.state->backup_id == state.backup_id)) {
      proposal.table.push_back(
          {"backups", place, Ago(situation, state.time), state.has_archive ? "archive" : "backup",
           std::to_string(state.revision), IdOrBlank(state.cluster_id), "", ""});
    }
  }
}

std::string LabelsOf(const Situation& situation, const std::vector<std::size_t>& members) {
  std::vector<std::string> names;
  names.reserve(members.size());
  for (const std::size_t i : members) names.push_back(situation.members[i].Label());
  std::ranges::sort(names);
  return Join(names, ", ");
}

void AddSideEffects(const Situation& situation, const Decision& decision, Proposal& proposal) {
  for (std::size_t i = 0; i < situation.members.size(); ++i) {
    const MemberFacts& member = situation.members[i];
    const LiveMember* live = situation.LiveOf(member);
    if (decision.members[i].has_gone_back) {
      proposal.losses.push_back("Writes that only " + member.Label() + " has accepted" +
                                (live != nullptr && live->works ? " and still accepts" : "") +
                                " are left out. Its files are kept.");
    }
    if (decision.members[i].is_learner && std::ranges::count(decision.to_restore, i) > 0) {
      proposal.risks.push_back("The learner " + member.Label() + " becomes a voter.");
    }
    if (member.is_gone && !decision.to_restore.empty()) {
      proposal.risks.push_back(member.Label() + " is not in the new cluster, which rejects its " +
                               "old data. To add the machine later, run `recover --host " +
                               member.Label() + "=SSH-TARGET`.");
    }
  }
}

void ProposeRebuild(const Situation& situation, const Decision& decision, Proposal& proposal) {
  const MemberFacts& source = situation.members[decision.source];
  const MemberData& data = source.machine.value().data;
  proposal.action = "Rebuild " + LabelsOf(situation, decision.to_restore) + " from the data of " +
                    source.Label() + ".";
  proposal.kept_revision = data.revision;
  const std::int64_t later = decision.uses_log ? data.later_entries : 0;
  proposal.losses.push_back(
      "The cluster keeps revision " + std::to_string(data.revision) +
      (later == 0 ? "" : ", and the writes among " + std::to_string(later) + " more log entries") +
      ". It cannot be known whether the other members had accepted later writes.");
  const std::uint64_t cluster_id = FindClusterId(situation, source);
  for (const MemberFacts& each : situation.members) {
    if (!each.machine || cluster_id == 0 || FindClusterId(situation, each) != cluster_id) continue;
    const MemberData& other = each.machine->data;
    if (other.state != DataState::kDamaged || other.last_index <= data.last_index) continue;
    proposal.losses.push_back(
        "The log of " + each.Label() + " has " +
        std::to_string(other.last_index - data.last_index) +
        " later entries. Their writes are lost, because its data is damaged.");
  }
  if (decision.known_revision > data.revision + later) {
    const auto lost = static_cast<std::uint64_t>(decision.known_revision - data.revision - later);
    proposal.losses.push_back("The loss is at least " + Count(lost, "revision") + ".");
  }
}

}  // namespace

void AddLosses(const Situation& situation, const Decision& decision, const restore::Plan& plan,
               Proposal& proposal) {
  const std::int64_t kept = plan.moment ? plan.moment->revision : plan.snapshot.revision;
  proposal.kept_revision = kept;
  std::optional<WallTime> time = plan.moment ? std::nullopt : plan.snapshot.taken;
  if (decision.state && decision.state->revision == kept) time = decision.state->time;
  proposal.losses.push_back(
      "The cluster goes back to revision " + std::to_string(kept) +
      (time ? " of " + Absolute(*time) + " UTC, " + Ago(situation, *time) : "") + ".");
  const bool works =
      std::ranges::count(decision.members, Condition::kWorks, &Assessment::condition) > 0;
  const std::int64_t lost = decision.known_revision - kept;
  if (lost > 0) {
    proposal.losses.push_back("The loss is " + std::string(works ? "" : "at least ") +
                              Count(static_cast<std::uint64_t>(lost), "revision") +
                              (works ? ", and each write until the members stop." : "."));
  } else {
    proposal.losses.emplace_back(works ? "Each write until the members stop is lost."
                                       : "Later writes are lost; their number cannot be known.");
  }
  for (const Finding& remark : plan.remarks) {
    if (remark.severity < Severity::kWarning || remark.subject == "loss") continue;
    proposal.risks.push_back(remark.subject + ": " + remark.found);
  }
}

Proposal Propose(const Situation& situation, const Decision& decision, const Options& options,
                 const std::optional<restore::Plan>& plan) {
  Proposal proposal{.way = std::string(WayName(decision.way)),
                    .reasons = decision.reasons,
                    .obstacles = decision.obstacles};
  AddTable(situation, decision, proposal);
  if (decision.way == Way::kNone) {
    proposal.action = decision.obstacles.empty() ? "Nothing is wrong." : "Nothing will be changed.";
    return proposal;
  }
  if (decision.way == Way::kRebuild) ProposeRebuild(situation, decision, proposal);
  if (decision.way == Way::kRestore && plan) {
    const std::string& id = plan->snapshot.backup_id;
    const bool is_file = options.plan || (!options.source.source.empty() && id.empty() &&
                                          options.source.source != "latest");
    proposal.action = "Restore " + LabelsOf(situation, decision.to_restore) + " from " +
                      (is_file ? plan->snapshot.file : "the backups") + ".";
    AddLosses(situation, decision, *plan, proposal);
  }
  if (!decision.to_start.empty()) {
    proposal.action = "Start " + LabelsOf(situation, decision.to_start) + ".";
  }
  if (!decision.to_replace.empty()) {
    proposal.action += std::string(proposal.action.empty() ? "" : " ") + "Replace " +
                       LabelsOf(situation, decision.to_replace) + "; --undo cannot take this back.";
  }
  AddSideEffects(situation, decision, proposal);
  if (proposal.losses.empty()) proposal.losses.emplace_back("No write is lost.");
  return proposal;
}

std::vector<std::string> Describe(const Proposal& proposal) {
  std::vector<std::string> lines;
  const auto add = [&](const char* label, const std::vector<std::string>& texts) {
    for (const std::string& text : texts) lines.push_back(label + text);
  };
  add("FOUND  ", proposal.findings);
  add("WHY    ", proposal.reasons);
  add("PLAN   ", {proposal.action});
  add("LOSS   ", proposal.losses);
  add("RISK   ", proposal.risks);
  return lines;
}

Json ToJson(const Proposal& proposal, const Situation& situation, const Decision& decision) {
  Json members = Json::array();
  for (std::size_t i = 0; i < situation.members.size(); ++i) {
    const MemberFacts& each = situation.members[i];
    members.push_back({{"name", each.Label()},
                       {"host", each.host},
                       {"condition", ConditionName(decision.members[i].condition)},
                       {"why", decision.members[i].why},
                       {"data", each.machine ? WriteRecord(each.machine->data) : Json()}});
  }
  return {{"way", proposal.way},
          {"action", proposal.action},
          {"kept_revision", WriteValue(proposal.kept_revision)},
          {"members", members},
          {"findings", proposal.findings},
          {"reasons", proposal.reasons},
          {"losses", proposal.losses},
          {"risks", proposal.risks},
          {"obstacles", proposal.obstacles}};
}

}  // namespace warden::recover
