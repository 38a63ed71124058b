#include "exporter/recover/host_comparison.h"

#include <algorithm>
#include <utility>

#include "exporter/machine/preflight.h"

namespace warden::recover {
namespace {

using MismatchEffect = machine::Mismatch::Effect;

// On its own host, a stopped member is known only from its settings. If their peer URL was edited,
// only the ID in its data still finds it in a member list. That ID is not used if the data may be
// from another cluster: for the members of a plan, or for a list with a single member, which
// etcdutl restores by default.
Member IdentifyByData(const MemberFacts& member, bool has_plan) {
  const MemberData& data = member.host_facts.value().data;
  Member identified = member.member;
  if (identified.id == 0 && !has_plan && data.members.size() > 1)
    identified.id = data.member_id.value_or(0);
  return identified;
}

// A stopped member may have missed a `member update`, so its own list can be outdated.
Members FindNewestListWith(const ClusterSurvey& survey, const MemberFacts& member,
                           const Member& identified) {
  const mvcc::HistorySummary& own = member.host_facts.value().data.history;
  Members newest;
  std::uint64_t newest_index = 0;
  for (const MemberFacts& each : survey.members) {
    if (!each.host_facts) continue;
    const MemberData& data = each.host_facts->data;
    if (own.cluster_id && own.cluster_id != data.history.cluster_id) continue;
    if (FindIn(data.members, identified) == nullptr) continue;
    if (survey.Works(each)) return data.members;
    const std::uint64_t index = data.history.applied_index.value_or(0);
    if (!newest.empty() && index <= newest_index) continue;
    newest = data.members;
    newest_index = index;
  }
  return newest;
}

machine::ComparedMember ToComparedMember(const ClusterSurvey& survey, const MemberFacts& member,
                                         bool has_plan) {
  const HostFacts& host = member.host_facts.value();
  const Member identified = IdentifyByData(member, has_plan);
  const Members list = FindNewestListWith(survey, member, identified);
  const Member* listed = FindIn(list, identified);
  // Without any list, a restore would use the host's own URLs.
  const std::vector<std::string>& urls = (listed == nullptr ? host.member : *listed).peer_urls;
  const auto connects = [&](const MemberFacts& each) {
    return &each != &member && std::ranges::find_first_of(urls, each.view.listening) != urls.end();
  };
  return {.name = member.Label(),
          .setup = host.setup,
          .peer_urls = urls,
          .has_peers = (list.empty() ? survey.members.size() : list.size()) > 1,
          .is_running = host.is_running,
          .works = survey.Works(member),
          .accepts_peers = std::ranges::any_of(survey.members, connects)};
}

}  // namespace

void CompareHosts(ClusterSurvey& survey, const std::vector<std::string>& ignored, bool has_plan) {
  std::vector<MemberFacts*> inspected;
  std::vector<machine::ComparedMember> compared;
  for (MemberFacts& member : survey.members) {
    // An empty node gets its settings and certificates only after the confirmation.
    if (!member.host_facts || !member.saved_manifest.empty()) continue;
    inspected.push_back(&member);
    compared.push_back(ToComparedMember(survey, member, has_plan));
  }
  std::vector<machine::Mismatches> found = machine::FindMismatches(compared, survey.now);
  for (std::size_t i = 0; i < inspected.size(); ++i) {
    for (machine::Mismatch& each : found[i]) {
      if (each.check == machine::kCertificateCheck)
        inspected[i]->view.certificate = SeverityName(Severity::kError);
      if (std::ranges::count(ignored, each.check) == 0) continue;
      each.effect = MismatchEffect::kPossible;
      each.prevents_new_cluster = false;
    }
    inspected[i]->mismatches = std::move(found[i]);
  }
}

bool IsBlocking(const machine::Mismatch& mismatch) {
  return mismatch.effect == MismatchEffect::kOutage ||
         mismatch.effect == MismatchEffect::kAtRestart;
}

std::vector<Status> ListHostFindings(const MemberFacts& member, bool is_started) {
  std::vector<Status> findings;
  for (const machine::Mismatch& each : member.mismatches) {
    // The plan or its blocker says what to do about a new address.
    if (each.effect == MismatchEffect::kNewAddress) {
      findings.push_back(each.problem.WithRemedy({}));
    } else if (!IsBlocking(each)) {
      findings.push_back(each.problem);
    }
  }
  // These explain an outage, so they are also shown if the plan never checks blockers.
  for (const Status& each : member.view.blockers) {
    const bool is_full = each.code() == Code::kResourceExhausted && !member.host_facts->is_running;
    if (each.Is(kForcesNewCluster) || is_full) findings.push_back(each);
  }
  const HostFacts& host = member.host_facts.value();
  if (!is_started || !host.end || HasEffect(member.mismatches, MismatchEffect::kLastExit))
    return findings;
  // Only a start shows whether the cause has been fixed since, so the plan still tries one.
  Remedy advice;
  if (NeedsOperator(host.end->cause)) {
    advice = Remedy("if this has not been fixed since, the start will fail: ")
                 .Then(AdviseOnEndIn(host.setup, *host.end, member.Label()));
  }
  std::string cause = "etcd last exited with [" + host.end->message + "]";
  const std::string meaning(machine::FailureOf(host.end->cause).meaning);
  if (!meaning.empty()) cause += " (the cause at that time: " + meaning + ")";
  findings.push_back(Refusal(std::move(cause), advice));
  return findings;
}

}  // namespace warden::recover
