#include "tests/unit/recover/world.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/recover/inspection.h"
#include "exporter/salvage/salvage.h"
#include "tests/unit/support/view_builder.h"

namespace warden::recover {
namespace {

Member MemberAt(const World& world, std::size_t index) {
  const std::string name = NameAt(index);
  return {index + 1, name, {"http://" + name}, {}, world.members[index].is_learner};
}

}  // namespace

Members ListOfWorld(const World& world, std::optional<std::size_t> own) {
  if (world.is_split) return {{1, NameAt(own.value_or(0)), {"http://localhost:2380"}, {}}};
  Members list;
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    if (!world.members[i].is_retired || own == i) list.push_back(MemberAt(world, i));
  }
  return list;
}

// The log begins with an entry that is not a write, so write n has index and revision n + 1.
mvcc::HistorySummary SummaryOf(const Writes& writes, std::uint64_t cluster_id, bool is_compacted) {
  const auto revision = static_cast<std::int64_t>(writes.size() + 1);
  mvcc::HistorySummary history{.cluster_id = cluster_id,
                               .revision = revision,
                               .compacted = is_compacted ? revision : 0,
                               .applied_index = writes.size() + 1};
  for (std::size_t i = is_compacted && writes.size() > 2 ? writes.size() - 2 : 0; i < writes.size();
       ++i) {
    history.samples.records.push_back({{static_cast<std::int64_t>(i + 2), 0}, writes[i].id});
  }
  return history;
}

void AddLog(const ModelMember& member, mvcc::HistorySummary& history) {
  const std::size_t size = member.log.size();
  history.log = {.last_term = member.log.empty() ? 1 : member.log.back().term,
                 .last_index = size + 1,
                 .all = {size + 1, static_cast<std::int64_t>(member.unapplied)},
                 .confirmed = {size + 1 - member.unconfirmed,
                               static_cast<std::int64_t>(member.unapplied - member.unconfirmed)}};
  history.samples.entries = {{1, 1, 0}};
  for (std::size_t i = 0; i < size; ++i)
    history.samples.entries.push_back({i + 2, member.log[i].term, member.log[i].id});
}

namespace {

MemberData DataOf(const World& world, std::size_t index) {
  const ModelMember& member = world.members[index];
  if (member.damage == Damage::kErased) return {.state = DataState::kLost, .fault = "missing"};
  if (member.damage == Damage::kUnreadable)
    return {.state = DataState::kUnknown, .fault = "unreadable"};
  MemberData data{
      .state = member.damage == Damage::kNone ? DataState::kIntact : DataState::kDamaged,
      .fault = "damaged",
      .member_id = world.is_split ? 1 : member.clone_of.value_or(index) + 1,
      .age = Seconds(60),
      .members = ListOfWorld(world, index),
      .history =
          SummaryOf(First(member.log, member.applied()), member.cluster_id, member.is_compacted)};
  data.history.member_ids = IdsOf(data.members);
  if (member.damage == Damage::kDatabaseDamaged) {
    data.members.clear();
    data.history = {.cluster_id = member.cluster_id};
  }
  if (member.damage == Damage::kLogLost) {
    data.state = DataState::kLost;
    data.member_id.reset();
    data.history.cluster_id.reset();
  } else {
    AddLog(member, data.history);
  }
  return data;
}

void SalvageInWorld(const ModelMember& member, bool is_partial, MemberFacts& facts) {
  const MemberData& data = facts.host_facts.value().data;
  SalvageAttempts& attempts = facts.salvage;
  if (is_partial) {
    attempts.partial_report.emplace();
    attempts.applied = {.cluster_id = member.cluster_id, .revision = std::ssize(member.log) + 1};
    return;
  }
  const bool is_intact = member.damage == Damage::kNone;
  if (!is_intact && !member.salvageable) {
    attempts.log_failure = Refusal("no base").WithReason(salvage::kNoBase);
    return;
  }

  const std::size_t first = is_intact ? member.applied() : 0;
  const std::size_t end = member.salvageable.value_or(member.log.size());
  salvage::Report& report = attempts.report.emplace();
  report.base.revision = first + 1;
  report.revision = end + 1;
  report.last_index = end + 1;
  report.replayed_writes = end - first;
  report.unconfirmed_writes = end - std::min(end, member.log.size() - member.unconfirmed);
  report.lost_writes = member.log.size() - end;
  mvcc::HistorySummary& applied = attempts.applied.emplace(SummarizeSalvaged(data, report));
  for (std::size_t i = first; i < end; ++i) {
    applied.samples.records.push_back({{static_cast<std::int64_t>(i + 2), 0}, member.log[i].id});
  }
}

}  // namespace

ClusterSurvey Observe(const World& world) {
  ClusterSurvey survey{.now = kNow};
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    const ModelMember& member = world.members[i];
    MemberFacts& facts = survey.members.emplace_back(MemberFacts{
        .member = MemberAt(world, i), .is_configured = true, .is_gone = member.is_gone});
    if (member.damage == Damage::kOffline || member.is_gone) {
      facts.failure = Refusal("no route");
      continue;
    }
    if (member.is_moved)
      facts.member = {.name = NameAt(i), .peer_urls = {"http://new-" + NameAt(i)}};
    facts.host_facts = {.member = facts.member,
                        .is_running = member.works,
                        .data = DataOf(world, i),
                        .configured_peer_urls = facts.member.peer_urls};
    if (world.is_split) facts.host_facts->member = facts.member = ListOfWorld(world, i).front();
    if (!member.works) continue;
    facts.view.cluster_id = member.cluster_id;
    for (const Member& each : ListOfWorld(world, i)) {
      const bool is_own = each.name == facts.member.name;
      facts.view.members.push_back({each, is_own, is_own, is_own ? std::ssize(member.log) + 1 : 0});
    }
  }
  for (const ModelState& state : world.states) {
    BackupState stored;
    stored.history = SummaryOf(state.writes, state.cluster_id, false);
    stored.cluster_id = state.cluster_id;
    stored.backup_id = "B" + std::to_string(survey.states.size());
    stored.last_revision = stored.restorable_revision = stored.revision();
    stored.began = stored.time = kNow - Seconds(90);
    stored.has_archive = state.has_archive;
    stored.has_newest_backup = survey.states.empty();
    stored.members = ListOfWorld(world);
    stored.history.member_ids = IdsOf(stored.members);
    if (!state.has_archive && !state.writes.empty()) {
      stored.history.samples.entries = {{state.writes.size() + 1, state.writes.back().term}};
    }
    survey.states.push_back(std::move(stored));
  }
  IdentifyMembers(survey.members);
  return survey;
}

etcd::ClusterView QueryEndpoints(const World& world) {
  const auto url = [](const std::string& name) { return "http://" + name + ":2379"; };
  const auto leader =
      std::ranges::find(world.members, true, &ModelMember::works) - world.members.begin();
  etcd::ClusterView view;
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    const ModelMember& member = world.members[i];
    etcd::MemberList list;
    for (const Member& each : ListOfWorld(world, i)) {
      list.push_back({each.id, each.name, each.peer_urls, {url(each.name)}, each.is_learner});
    }
    etcd::EndpointView& endpoint =
        view.endpoints.emplace_back(testing::MakeEndpoint(1, "3.6.4", std::move(list)));
    endpoint.endpoint.url = url(NameAt(i));
    etcd::MemberStatus& status = endpoint.status.value.value();
    status.cluster_id = member.cluster_id;
    status.member_id = world.is_split ? 1 : i + 1;
    status.leader_id = world.is_split ? 1 : static_cast<std::uint64_t>(leader) + 1;
    status.revision = std::ssize(member.log) + 1;
    if (!member.works) testing::FailStatus(endpoint, etcd::Reason::kConnect);
  }
  return view;
}

ClusterSurvey Observe(const World& world, const etcd::ClusterView& view) {
  const auto describe = [](const etcd::ClusterView& seen) {
    const auto list = etcd::AgreedMembers(seen);
    return list ? DescribeCluster({seen, *list}) : LiveView{.failure = Refusal("no answer")};
  };
  ClusterSurvey survey = Observe(world);
  const LiveView shared = describe(view);
  for (std::size_t i = 0; i < world.members.size(); ++i) {
    if (!world.members[i].works) continue;
    // An agent queries its local etcd, and the members that this etcd lists.
    survey.members[i].view = world.is_split ? describe({.endpoints = {view.endpoints[i]}}) : shared;
  }
  return survey;
}

std::string TextOf(const Proposal& proposal) {
  std::vector<std::string> lines = Describe(proposal, FormatInvocation);
  for (const Status& each : proposal.blockers) lines.push_back("FAULT  " + each.message());
  return Join(lines, "\n");
}

Outcome Recover(const World& world, ClusterSurvey survey, const DecisionOptions& options) {
  Decision decision = Decide(survey, options);
  while (decision.to_salvage || (decision.strategy == Strategy::kRebuild && decision.uses_log)) {
    const SalvageRequest order = decision.to_salvage.value_or(SalvageRequest{decision.source});
    MemberFacts& source = survey.members[order.member];
    if (source.salvage.applied || !source.host_facts) break;
    SalvageInWorld(world.members[order.member], order.is_partial, source);
    source.salvage.members = ListOfWorld(world, order.member);
    decision = Decide(survey, options);
  }
  Proposal proposal = Propose(survey, decision, options, std::nullopt);
  std::vector<Loss> losses = FindLosses(survey, decision.kept);
  std::erase_if(losses, [&](const Loss& loss) {
    return std::ranges::count(proposal.losses, loss.text) == 0;
  });
  return {std::move(decision), std::move(proposal), std::move(losses), std::move(survey)};
}

}  // namespace warden::recover
