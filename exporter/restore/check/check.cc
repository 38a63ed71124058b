#include "exporter/restore/check/check.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/hash_kv.h"
#include "exporter/etcd/membership.h"
#include "exporter/restore/check/members.h"

namespace warden::restore {
namespace {

// So many leases do not all run out by themselves between a start and its check.
constexpr std::uint64_t kManyLeases = 10;

constexpr std::string_view kUserAdvice =
    "; pass --user, or --cert and --key, for a user with the root role";

Finding Say(Severity severity, std::string found, bool may_pass_later = false) {
  return {.severity = severity, .found = std::move(found), .may_pass_later = may_pass_later};
}

// As the facts of a snapshot word it.
std::string DescribeAlarm(const etcd::Alarm& alarm) {
  return std::string(etcd::AlarmName(alarm.type)) + " of " + FormatId(alarm.member_id);
}

// One reading of the answers.
class Judgement {
 public:
  Judgement(const ExpectedCluster& expected, const ClusterAnswers& answers)
      : expected_(expected), answers_(answers) {
    for (const MemberAnswers& member : answers.members) {
      if (answers.IsOurs(member)) ours_.push_back(&member);
    }
  }

  Finding Leader() const;
  Finding Quorum() const;
  Finding Revision() const;
  Finding Hash() const;
  Finding SnapshotHash() const;
  Finding Keys() const;
  Finding Leases() const;
  Finding Alarms() const;
  Finding Auth() const;

 private:
  // "etcd-1 (8e9e05c52164694d)".
  std::string NameOf(const MemberAnswers& member) const {
    return NameOf(member.identity.member_id);
  }
  std::string NameOf(std::uint64_t id) const {
    for (const etcd::Member& known : WantedMembers(expected_, answers_)) {
      if (known.id == id) return etcd::Describe(known);
    }
    return FormatId(id);
  }

  // What keeps a check from being made, of the first member of which it is true: nobody of the
  // cluster answered, or the call failed; nullopt if nothing does.
  template <typename T>
  std::optional<Finding> Obstacle(etcd::RpcOutcome<T> MemberAnswers::*outcome) const {
    if (ours_.empty()) return Nobody();
    for (const MemberAnswers* member : ours_) {
      const etcd::RpcOutcome<T>& one = member->*outcome;
      if (one.error) return Unanswered(NameOf(*member), *one.error);
      if (!one.value) return Say(Severity::kNotChecked, "not requested");
    }
    return std::nullopt;
  }

  Finding Nobody() const {
    const auto& silent = answers_.silent;
    const auto refuses = std::ranges::find_if(silent, &SilentEndpoint::refuses);
    if (refuses == silent.end()) {
      return Say(Severity::kUnknown, "no member is responding", true);
    }
    return Say(Severity::kUnknown,
               refuses->url + " refuses: " + refuses->why + std::string(kUserAdvice));
  }

  Finding Unanswered(const std::string& who, const etcd::RpcError& error) const;

  const ExpectedCluster& expected_;
  const ClusterAnswers& answers_;
  std::vector<const MemberAnswers*> ours_;
};

Finding Judgement::Unanswered(const std::string& who, const etcd::RpcError& error) const {
  if (etcd::IsRefusal(error)) {
    return Say(Severity::kUnknown, who + " refuses: " + error.message + std::string(kUserAdvice));
  }
  if (etcd::SaysFuture(error)) {
    return Say(Severity::kError,
               who + " has not reached revision " + std::to_string(expected_.revision), true);
  }
  return Say(Severity::kUnknown, who + ": " + error.message, true);
}

Finding Judgement::Leader() const {
  if (auto obstacle = Obstacle(&MemberAnswers::status)) return *obstacle;
  std::set<std::uint64_t> leaders;
  for (const MemberAnswers* member : ours_) {
    const std::uint64_t leader = member->status.value->leader_id;
    if (leader == 0) {
      return Say(Severity::kError, NameOf(*member) + " has no leader", true);
    }
    if (!member->failure.empty())
      return Say(Severity::kError, NameOf(*member) + " " + member->failure, true);
    leaders.insert(leader);
  }
  if (leaders.size() > 1) {
    return Say(Severity::kError, "the members report different leaders", true);
  }
  for (const MemberAnswers* member : ours_) {
    if (leaders.contains(member->identity.member_id)) {
      return Say(Severity::kOk, NameOf(*member));
    }
  }
  if (answers_.hidden.contains(*leaders.begin()))
    return Say(Severity::kOk, NameOf(*leaders.begin()));
  return Say(Severity::kError, "the leader " + FormatId(*leaders.begin()) + " is not responding",
             true);
}

Finding Judgement::Quorum() const {
  if (auto obstacle = Obstacle(&MemberAnswers::keys_now)) return *obstacle;
  return Say(Severity::kOk, "a linearizable read succeeds on " + Count(ours_.size(), "member") +
                                ": " + Count(ours_.front()->keys_now.value->keys, "key") + " now");
}

Finding Judgement::Revision() const {
  if (auto obstacle = Obstacle(&MemberAnswers::status)) return *obstacle;
  const auto [lowest, highest] = std::ranges::minmax(
      ours_, {}, [](const auto* member) { return member->status.value->revision; });
  const std::string low = std::to_string(lowest->status.value->revision);
  const std::string high = std::to_string(highest->status.value->revision);
  if (lowest->status.value->revision < expected_.revision) {
    return Say(Severity::kError,
               NameOf(*lowest) + " is at " + low + ", below the restored revision " +
                   std::to_string(expected_.revision),
               true);
  }
  if (low == high) return Say(Severity::kOk, low + " on every responding member");
  return Say(Severity::kNote, low + " to " + high + ": the cluster is accepting writes");
}

// Members are compared with those that hashed the same: up to one revision, from one compaction.
Finding Judgement::Hash() const {
  if (auto obstacle = Obstacle(&MemberAnswers::hash)) return *obstacle;
  std::vector<etcd::KvHash> answers;
  for (const MemberAnswers* member : ours_) {
    const etcd::KvHash& hash = *member->hash.value;
    if (hash.member_id != member->identity.member_id) {
      return Say(Severity::kUnknown,
                 member->endpoint.url +
                     ": a different member responded; the endpoint may be a load balancer");
    }
    answers.push_back(hash);
  }
  const etcd::HashGroups alike = etcd::GroupHashes(answers);
  for (const auto& [what, group] : alike) {
    const std::string where = " at revision " + std::to_string(what.first);
    std::vector<std::string> hashes;
    for (const etcd::KvHash& each : group) {
      hashes.push_back(std::to_string(each.hash) + " on " + NameOf(each.member_id));
    }
    if (std::ranges::count(group, group.front().hash, &etcd::KvHash::hash) != std::ssize(group)) {
      // Below 3.6 the newest may be one that was written while another member was asked.
      return Say(Severity::kError, Join(hashes, ", ") + where, answers_.hashed_revision == 0);
    }
    if (ours_.size() == 1) {
      return Say(Severity::kNotChecked,
                 hashes.front() + where + ": there is no other member to compare with");
    }
  }
  if (alike.size() > 1) {
    return Say(Severity::kNotChecked,
               "the members are compacting, so their hashes cannot be compared", true);
  }
  return Say(Severity::kOk, std::to_string(answers.front().hash) + " at revision " +
                                std::to_string(alike.begin()->first.first) + " on " +
                                Count(ours_.size(), "member"));
}

Finding Judgement::SnapshotHash() const {
  if (auto obstacle = Obstacle(&MemberAnswers::hash)) return *obstacle;
  // That one member cannot be judged must not hide that another one differs.
  std::optional<Finding> open;
  for (const MemberAnswers* member : ours_) {
    const etcd::KvHash& hash = *member->hash.value;
    if (etcd::HashedRevision(hash) != expected_.revision) {
      open = Say(Severity::kNotChecked, "revision " + std::to_string(expected_.revision) +
                                            " has been compacted since the restore");
      continue;
    }
    if (!member->wanted_hash) {
      open = Say(Severity::kNotChecked, NameOf(*member) + ": " + member->why_no_hash);
      continue;
    }
    if (*member->wanted_hash == hash.hash) continue;
    return Say(Severity::kError, std::to_string(hash.hash) + " on " + NameOf(*member) + ", " +
                                     std::to_string(*member->wanted_hash) + " in the snapshot");
  }
  if (open) return *open;
  return Say(Severity::kOk, std::to_string(ours_.front()->hash.value->hash) + " at revision " +
                                std::to_string(expected_.revision) + ", as in the snapshot");
}

Finding Judgement::Keys() const {
  const std::string at = " at revision " + std::to_string(expected_.revision);
  // A wrong count is a failure even if another member cannot be asked.
  for (const MemberAnswers* member : ours_) {
    if (!member->keys.value) continue;
    const std::uint64_t keys = member->keys.value->keys;
    if (keys == expected_.snapshot.keys) continue;
    return Say(Severity::kError, Count(keys, "key") + at + " on " + NameOf(*member) + ", " +
                                     std::to_string(expected_.snapshot.keys) + " in the snapshot");
  }
  for (const MemberAnswers* member : ours_) {
    if (!member->keys.error || !etcd::SaysCompacted(*member->keys.error)) continue;
    return Say(Severity::kNotChecked, "revision " + std::to_string(expected_.revision) +
                                          " has been compacted since the restore");
  }
  if (auto obstacle = Obstacle(&MemberAnswers::keys)) return *obstacle;
  return Say(Severity::kOk, Count(expected_.snapshot.keys, "key") + at + ", as in the snapshot");
}

Finding Judgement::Leases() const {
  if (auto obstacle = Obstacle(&MemberAnswers::leases)) return *obstacle;
  const std::uint64_t had = expected_.snapshot.leases;
  std::uint64_t have = 0;
  for (const MemberAnswers* member : ours_) {
    have = std::max(have, member->leases.value->leases);
  }
  // Those that had ended are back for a short time.
  if (have >= had && have <= had + expected_.ended_leases) {
    return Say(Severity::kOk, Count(have, "lease") +
                                  (have == had ? ", as in the snapshot"
                                               : "; some had expired when the snapshot was taken"));
  }
  const std::string counts =
      std::to_string(have) + " now, " + std::to_string(had) + " in the snapshot";
  if (have == 0 && had >= kManyLeases) return Say(Severity::kError, counts);
  return Say(Severity::kNote,
             counts + (have < had ? ": leases have expired" : ": there are new leases"));
}

Finding Judgement::Alarms() const {
  if (auto obstacle = Obstacle(&MemberAnswers::status)) return *obstacle;
  std::set<std::string> raised;
  std::vector<std::string> unexpected;
  for (const MemberAnswers* member : ours_) {
    for (const etcd::Alarm& alarm : member->status.value->alarms) {
      const std::string text = DescribeAlarm(alarm);
      if (!raised.insert(text).second) continue;
      const auto& known = expected_.snapshot.alarms;
      const bool is_old = std::ranges::find(known, text) != known.end();
      if (is_old && expected_.keeps_alarms) continue;
      unexpected.push_back(text + (is_old ? ", left over from the snapshot" : ""));
    }
  }
  const std::string advice = "; remove its cause, then run `etcdctl alarm disarm`";
  if (!unexpected.empty()) {
    return Say(Severity::kError, Join(unexpected, "; ") + advice);
  }
  if (raised.empty()) return Say(Severity::kOk, "none");
  return Say(Severity::kNote,
             Join({raised.begin(), raised.end()}, "; ") + ", kept as planned" + advice);
}

Finding Judgement::Auth() const {
  if (answers_.auth.error) return Unanswered("etcd", *answers_.auth.error);
  if (!answers_.auth.value) return Nobody();
  const auto word = [](bool enabled) { return std::string(enabled ? "on" : "off"); };
  const bool enabled = *answers_.auth.value;
  if (enabled == expected_.snapshot.auth_enabled) {
    return Say(Severity::kOk, word(enabled) + ", as in the snapshot");
  }
  return Say(Severity::kError, word(enabled) + " now, " + word(!enabled) + " in the snapshot");
}

}  // namespace

ExpectedCluster ExpectedOf(const Plan& plan) {
  // Without a bump, the cluster still has the revision before the deletion of the left-out keys.
  ExpectedCluster expected{.cluster = plan.cluster,
                           .snapshot = plan.RestoredFacts(),
                           .revision = plan.bump ? plan.new_revision() : plan.restored_revision(),
                           .is_bumped = plan.bump.has_value(),
                           .keeps_alarms = plan.keep_alarms,
                           .ended_leases = plan.moment ? plan.moment->ended_leases : 0};
  if (plan.bump) expected.left_out = plan.left_out;
  expected.snapshot.keys -= expected.left_out.size();
  return expected;
}

ExpectedCluster ExpectedOf(const SnapshotFacts& snapshot) {
  return {.cluster = {}, .snapshot = snapshot, .revision = snapshot.revision};
}

std::string_view VerdictName(Severity severity) {
  if (severity == Severity::kNote) return "remark";
  return severity == Severity::kError ? "FAILED" : SeverityName(severity);
}

bool IsFinal(const Findings& report) {
  if (std::ranges::none_of(report, &Finding::may_pass_later)) return true;
  return !std::ranges::all_of(
      report, [](const Finding& check) { return check.ok() || check.may_pass_later; });
}

Json ToJson(const Findings& report) {
  Json json = Json::array();
  for (const Finding& check : report) {
    json.push_back({{"name", check.subject},
                    {"result", ToLower(VerdictName(check.severity))},
                    {"ok", check.ok()},
                    {"found", ToValidUtf8(check.found)}});
  }
  return json;
}

Findings Judge(const ExpectedCluster& expected, const ClusterAnswers& answers) {
  const Judgement judgement(expected, answers);
  Findings report;
  const auto add = [&](std::string_view name, Finding finding) {
    finding.subject = name;
    report.push_back(std::move(finding));
  };
  add("members", JudgeMembers(expected, answers));
  add("leader", judgement.Leader());
  add("quorum", judgement.Quorum());
  add("revision", judgement.Revision());
  add("hash", judgement.Hash());
  add("snapshot-hash", judgement.SnapshotHash());
  add("keys", judgement.Keys());
  add("leases", judgement.Leases());
  add("alarms", judgement.Alarms());
  add("auth", judgement.Auth());
  return report;
}

}  // namespace warden::restore
