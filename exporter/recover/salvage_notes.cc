#include "exporter/recover/salvage_notes.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/upkeep/guard.h"

namespace warden::recover {
namespace {

void AddSalvageFindings(const MemberFacts& member, Proposal& proposal) {
  const SalvageAttempts& attempts = member.salvage;
  const auto add_failure = [&](const char* prefix, const Status& failure) {
    if (failure.ok()) return;
    proposal.findings.push_back(upkeep::JoinRemedies({prefix + failure.cause(), failure.remedy()}));
  };
  const bool is_complete = attempts.report && attempts.report->is_complete();
  for (const salvage::Rejection& each : attempts.rejected) {
    if (is_complete && each.base.kind != salvage::BaseKind::kSnapshot) continue;
    // The member's own finding already describes a database that cannot be opened.
    const bool is_own = each.base.kind == salvage::BaseKind::kDatabase ||
                        each.base.kind == salvage::BaseKind::kOlderMetaPage;
    const bool is_readable = member.host_facts.value().data.history.revision.has_value();
    if (is_own && !is_readable && each.flaw == salvage::Flaw::kDamaged) continue;
    proposal.findings.emplace_back(fmt::format("{}: cannot use {}: {}", member.Label(),
                                               salvage::Describe(each.base), each.detail));
  }
  if (!attempts.lacks_base()) add_failure("the WAL cannot be replayed on ", attempts.log_failure);
  add_failure("the database cannot be used on ", attempts.database_failure);
  add_failure("a partial rebuild failed on ", attempts.partial_failure);
  if (!attempts.report) return;
  add_failure("the WAL cannot be replayed on ",
              attempts.report->not_replayed.WithContext(member.Label()));
  for (const std::string& damage : attempts.report->wal_damage) {
    proposal.findings.emplace_back(fmt::format("{}: {}", member.Label(), damage));
  }
}

std::string DescribeRecovered(const salvage::Report& report) {
  return fmt::format("recovered {} from {} and {} in the WAL",
                     Count(report.keys.value_or(0), "key"), salvage::Describe(report.base),
                     Count(report.replayed_writes, "later write"));
}

std::vector<std::string> ListRisksOfBase(const salvage::Report& report) {
  std::vector<std::string> risks;
  if (!report.suspicion.empty()) risks.push_back("the base may be damaged: " + report.suspicion);
  if (report.unverified_records > 0) risks.push_back(salvage::DescribeUnverified(report));
  return risks;
}

void AddRecovered(const salvage::Report& report, Proposal& proposal) {
  proposal.notes.emplace_back("salvage: " + DescribeRecovered(report));
  for (const std::string& risk : ListRisksOfBase(report))
    proposal.risks.emplace_back("salvage: " + risk);
}

void AddPartiallyRecovered(const salvage::PartialReport& report, Proposal& proposal) {
  std::vector<std::string> resources;
  resources.reserve(report.resources.size());
  for (const salvage::PartialResource& each : report.resources) {
    resources.push_back(fmt::format("{} {}", each.keys, each.name));
  }
  std::string found = "salvage: found " + Count(report.keys, "key");
  if (resources.size() > 1) found += ": " + Join(resources, ", ");
  proposal.notes.emplace_back(found);
  for (const std::string& risk : salvage::DescribeRisks(report)) proposal.risks.emplace_back(risk);
  proposal.outcome = "The cluster is running with PARTIAL data. Review it before you rely on it.";
}

void SuggestBase(const ClusterSurvey& survey, const Decision& decision,
                 const DecisionOptions& options, Proposal& proposal) {
  Indexes with_wal;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const std::optional<HostFacts>& host_facts = survey.members[i].host_facts;
    if (!host_facts || !IsSalvageable(host_facts->data) || !host_facts->data.member_id) continue;
    if (decision.kept.LaterWritesOf(i) != 0) with_wal.push_back(i);
  }
  if (with_wal.empty()) return;
  proposal.risks.emplace_back(fmt::format(
      "--from ignores the WAL on {}. To recover the writes since the snapshot too, use `--base {}` "
      "instead.",
      survey.LabelsOf(with_wal), ShellWord(options.from_file)));
}

}  // namespace

void AddSalvageNotes(const ClusterSurvey& survey, const Decision& decision,
                     const DecisionOptions& options, Proposal& proposal) {
  bool has_tried_base = false;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const MemberFacts& member = survey.members[i];
    const SalvageAttempts& attempts = member.salvage;
    AddSalvageFindings(member, proposal);
    if (!member.host_facts || !IsSalvageable(member.host_facts->data)) continue;
    has_tried_base = has_tried_base || attempts.report || !attempts.log_failure.ok();

    if (decision.strategy == Strategy::kRebuild && decision.source == i &&
        attempts.has_snapshot()) {
      if (attempts.report) AddRecovered(*attempts.report, proposal);
      if (attempts.partial_report) AddPartiallyRecovered(*attempts.partial_report, proposal);
    } else if (options.allows_partial && attempts.lacks_base() &&
               decision.strategy >= Strategy::kRebuild) {
      proposal.findings.emplace_back(
          fmt::format("other data was preferred to a partial rebuild of {}; to override this, add "
                      "`--from-member {}`",
                      member.Label(), ShellWord(member.Label())));
    }
  }
  if (options.has_base && !has_tried_base) {
    proposal.findings.emplace_back(
        "--base was not used, because it only serves to replay the WAL of a damaged member that "
        "has "
        "the newest data; to restore the snapshot as it is, use --from");
  }
  if (!options.from_file.empty() && proposal.changes()) {
    SuggestBase(survey, decision, options, proposal);
  }
}

Findings DescribeSalvagedCopy(const Files::Path& data_dir, const salvage::Report& report) {
  std::vector<std::string> risks = ListRisksOfBase(report);
  if (!report.not_replayed.ok()) risks.push_back(report.not_replayed.message());
  if (const std::int64_t left_out = CountUnsalvaged(report); left_out > 0)
    risks.push_back(fmt::format("up to {} could not be replayed",
                                Count(static_cast<std::uint64_t>(left_out), "write")));
  if (report.wal_end != salvage::WalEnd::kClean)
    risks.emplace_back("its WAL is incomplete, so later writes may be missing");
  if (report.has_v2_keys) risks.emplace_back("keys from the v2 API are not restored");

  Findings notes = {{.severity = Severity::kNote,
                     .subject = data_dir.string(),
                     .found = DescribeRecovered(report)}};
  for (const std::string& risk : risks)
    notes.push_back({.severity = Severity::kWarning, .subject = data_dir.string(), .found = risk});
  return notes;
}

bool LeavesDataBehind(const ClusterSurvey& survey, const Decision& decision) {
  return std::ranges::any_of(FindLosses(survey, decision.kept), [&](const Loss& loss) {
    const auto member = std::ranges::find(survey.members, loss.copy, &MemberFacts::Label);
    return member != survey.members.end() && member->host_facts &&
           IsSalvageable(member->host_facts->data);
  });
}

Remedy AdviseOnOldData(const ClusterSurvey& survey, const Decision& decision) {
  if (LeavesDataBehind(survey, decision)) {
    return "Keep the *.pre-restore-* directories: they may hold the only copy of the missing data.";
  }
  return "Once you no longer need to roll back, delete the *.pre-restore-* directories on each "
         "host.";
}

Remedy AdviseOnUnusedWrites(const ClusterSurvey& survey) {
  for (const MemberFacts& member : survey.members) {
    const SalvageAttempts& attempts = member.salvage;
    const Status& failure = attempts.report ? attempts.report->not_replayed : attempts.log_failure;
    const bool has_gap = attempts.report && failure.ok() && CountUnsalvaged(*attempts.report) > 0;
    if (has_gap || attempts.lacks_base()) return "pass a newer snapshot with --base FILE";
    if (!failure.remedy().empty()) return failure.remedy();
  }
  return "repair the cluster manually";
}

bool IsDamageAccountedFor(const ClusterSurvey& survey, const Decision& decision) {
  const Indexes damaged = decision.With({Condition::kLost, Condition::kUnknown, Condition::kGone});
  return !damaged.empty() && std::ranges::all_of(damaged, [&](std::size_t i) {
    const std::optional<salvage::Report>& report = survey.members[i].salvage.report;
    return (report && report->is_complete()) || decision.kept.LaterWritesOf(i);
  });
}

}  // namespace warden::recover
