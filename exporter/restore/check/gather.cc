#include "exporter/restore/check/gather.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "exporter/diagnosis/diagnose.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/hash_kv.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/observe_all.h"

namespace warden::restore {
namespace {

constexpr Seconds kObserveTimeout{5};

// One look.
class Look {
 public:
  Look(const CheckContext& context, const ExpectedCluster& expected, const std::stop_token& stop)
      : context_(context), expected_(expected), stop_(stop) {}

  ClusterAnswers Collect() {
    Observe();
    for (MemberAnswers* member : Ours()) AskForKeysAndLeases(*member);
    AskForHashes();
    AskForAuth();
    return std::move(answers_);
  }

 private:
  Deadline ForOneCall() const {
    return {.at = context_.env.clock.Steady() + context_.call_timeout, .stop = stop_};
  }

  void Observe() {
    const std::optional<std::uint64_t> planned =
        expected_.cluster ? std::optional(expected_.cluster->id) : std::nullopt;
    const auto observation = etcd::ObserveAll(
        context_.cluster, context_.env.clock,
        2 * std::min<Milliseconds>(kObserveTimeout, context_.call_timeout), stop_, planned);
    const etcd::ClusterView& view = observation->Wait();
    const std::optional<std::uint64_t> main = etcd::MainClusterId(view, planned);
    answers_.cluster_id = planned.value_or(main.value_or(0));
    if (main == answers_.cluster_id) answers_.list = etcd::AgreedMembers(view, planned);
    for (const etcd::EndpointView& endpoint : view.endpoints) Add(endpoint);
    const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view, .cluster_id = planned});
    for (const diagnosis::MemberVerdict& each : verdict.members) {
      if (each.is_hidden && each.listed) answers_.hidden.insert(each.listed->id);
    }
    for (MemberAnswers* member : Ours()) {
      const diagnosis::MemberVerdict* found = verdict.Find(member->identity.member_id);
      if (found != nullptr && found->state == diagnosis::MemberState::kFails)
        member->failure = found->faults.front();
    }
  }

  void Add(const etcd::EndpointView& endpoint) {
    const auto identity = etcd::IdentityOf(endpoint);
    if (!identity) {
      const etcd::RpcError& error = *endpoint.status.error;
      answers_.silent.push_back({.url = endpoint.endpoint.url,
                                 .why = error.message,
                                 .refuses = etcd::IsAnswered(endpoint.status)});
      return;
    }
    const auto known = std::ranges::find(answers_.members, *identity, &MemberAnswers::identity);
    if (known != answers_.members.end()) return;
    MemberAnswers& member = answers_.members.emplace_back();
    member.identity = *identity;
    member.endpoint = endpoint.endpoint;
    member.status = endpoint.status;
  }

  std::vector<MemberAnswers*> Ours() {
    std::vector<MemberAnswers*> ours;
    for (MemberAnswers& member : answers_.members) {
      if (answers_.IsOurs(member)) ours.push_back(&member);
    }
    return ours;
  }

  void AskForKeysAndLeases(MemberAnswers& member) {
    const etcd::ReadAt alone{.revision = expected_.revision,
                             .consistency = etcd::Consistency::kSerializable};
    member.keys_now = context_.reads.CountKeys(member.endpoint, {}, ForOneCall());
    member.keys = context_.reads.CountKeys(member.endpoint, alone, ForOneCall());
    member.leases = context_.reads.CountLeases(member.endpoint, ForOneCall());
  }

  // At the revision that the cluster began with; where that has been compacted, at the highest that
  // all of them have; where even that has been compacted meanwhile, of whatever is the newest.
  void AskForHashes() {
    std::optional<std::int64_t> common;
    for (const MemberAnswers* member : Ours()) {
      if (!member->status.ok()) continue;
      const std::int64_t revision = member->status.value->revision;
      common = std::min(common.value_or(revision), revision);
    }
    if (!AskForHashesAt(expected_.revision) &&
        (common.value_or(0) <= expected_.revision || !AskForHashesAt(*common))) {
      AskForHashesAt(0);
    }
    for (MemberAnswers* member : Ours()) {
      if (!member->hash.ok() || etcd::HashedRevision(*member->hash.value) != expected_.revision)
        continue;
      const auto wanted = context_.wanted_hash(member->hash.value->compact_revision);
      if (wanted.ok()) {
        member->wanted_hash = *wanted;
      } else {
        member->why_no_hash = wanted.error().message();
      }
    }
  }

  // False if a member has compacted it.
  bool AskForHashesAt(std::int64_t revision) {
    answers_.hashed_revision = revision;
    // A bump compacts all before it.
    const bool is_compacted = expected_.is_bumped && revision == expected_.revision;
    bool is_there = true;
    for (MemberAnswers* member : Ours()) {
      member->hash = etcd::AskForHash(context_.cluster,
                                      {.endpoint = member->endpoint,
                                       .revision = revision,
                                       .compacted = is_compacted ? revision : -1},
                                      ForOneCall());
      is_there = is_there && !(member->hash.error && etcd::SaysCompacted(*member->hash.error));
    }
    return is_there;
  }

  void AskForAuth() {
    const std::vector<MemberAnswers*> ours = Ours();
    if (ours.empty()) return;
    answers_.auth = context_.reads.AuthEnabled(ours.front()->endpoint, ForOneCall());
  }

  const CheckContext& context_;
  const ExpectedCluster& expected_;
  const std::stop_token& stop_;
  ClusterAnswers answers_;
};

}  // namespace

ClusterAnswers Gather(const CheckContext& context, const ExpectedCluster& expected,
                      const std::stop_token& stop) {
  return Look(context, expected, stop).Collect();
}

Findings CheckCluster(const CheckContext& context, const ExpectedCluster& expected,
                      const CheckWait& wait) {
  while (true) {
    Findings report = Judge(expected, Gather(context, expected, wait.until.stop));
    if (wait.on_look) wait.on_look(report);
    const bool is_last = IsFinal(report) || wait.until.stop.stop_requested() ||
                         context.env.clock.Steady() + wait.pause >= wait.until.at;
    if (is_last) return report;
    Pause(wait.pause, wait.until.stop);
  }
}

}  // namespace warden::restore
