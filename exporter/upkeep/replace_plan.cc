#include "exporter/upkeep/replace_plan.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/etcd/membership.h"
#include "exporter/snapshot/verify.h"
#include "exporter/upkeep/guard.h"

namespace warden::upkeep {
namespace {

using Found = std::pair<Fault, std::string>;

// The members for which the alarm CORRUPT is raised.
std::set<std::uint64_t> CorruptMembers(const Look& look) {
  std::set<std::uint64_t> members;
  for (const auto& [id, endpoint] : etcd::StatusByMember(look.view)) {
    for (const etcd::Alarm& alarm : endpoint->status.value->alarms) {
      if (alarm.type == etcd::AlarmType::kCorrupt) members.insert(alarm.member_id);
    }
  }
  return members;
}

// The fault of a voter that answers.
Found JudgeData(const Look& look, std::uint64_t id, const FaultTools& tools) {
  const collector::HashCheck check = tools.compare_hashes();
  const bool differs = std::ranges::count(check.mismatched, id, &etcd::Member::id) > 0;
  if (differs && check.has_majority) {
    return {Fault::kDifferent, "its data differs from the data of the majority"};
  }
  if (CorruptMembers(look).contains(id)) {
    return {Fault::kDifferent, "etcd has raised the alarm CORRUPT for it"};
  }
  return {Fault::kNone, "it answers and has the same data as the other members"};
}

bool HasUrlOf(const etcd::Member& member, const std::vector<std::string>& peer_urls) {
  return std::ranges::find_first_of(member.peer_urls, peer_urls) != member.peer_urls.end();
}

// Whether `members` has another member of the cluster than `id`.
bool KnowsOthers(const etcd::MemberList& members, const Look& look, std::uint64_t id) {
  return std::ranges::any_of(members, [&](const etcd::Member& each) {
    return each.id != id && std::ranges::count(look.members, each.id, &etcd::Member::id) > 0;
  });
}

// Whether etcd has begun the database after the loss of its data: it has only a small part of the
// revisions, and it knows no other member. Before 3.6, good databases can lack members, too.
bool IsBegunAnew(const mvcc::Inspection& inspection, const Look& look, std::uint64_t id) {
  std::int64_t newest = 0;
  for (const auto& [member, endpoint] : etcd::StatusByMember(look.view)) {
    if (member != id) newest = std::max(newest, endpoint->status.value->revision);
  }
  return inspection.revision() < newest / 2 && !KnowsOthers(inspection.contents.members, look, id);
}

// Whether the etcd at the address of the member answers for another cluster.
bool ServesAnotherCluster(const Look& look, const etcd::Member& member) {
  const auto main = etcd::MainClusterId(look.view);
  return std::ranges::any_of(look.view.endpoints, [&](const etcd::EndpointView& endpoint) {
    const auto identity = etcd::IdentityOf(endpoint);
    if (!main || !identity || identity->cluster_id == *main) return false;
    return std::ranges::any_of(member.client_urls, [&](const std::string& url) {
      return etcd::AddressOf(url) == etcd::AddressOf(endpoint.endpoint.url);
    });
  });
}

// Whether the log of etcd has a file. Without the log, etcd does not use its database.
bool HasLog(const machine::InstalledEtcd& etcd, Files& files) {
  const auto log = files.List(etcd.wal_dir.value_or(etcd.data_dir / "member" / "wal"));
  return log.ok() && std::ranges::any_of(*log, [](const DirectoryEntry& entry) {
           return entry.name.ends_with(".wal");
         });
}

// The fault of a member that does not answer, from the files on this machine.
Result<Found> JudgeFiles(const Look& look, std::uint64_t id, const machine::InstalledEtcd& etcd,
                         const FaultTools& tools) {
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  Result<bool> is_locked = tools.files.IsLocked(database);
  // An etcd that has lost its data ends soon after each start.
  while (is_locked.ok() && *is_locked && tools.wait()) is_locked = tools.files.IsLocked(database);
  if (!is_locked.ok() && is_locked.error().code() == Code::kNotFound) {
    return Found{Fault::kDataLost, database.string() + " is missing"};
  }
  if (!is_locked.ok()) return is_locked.error();
  if (*is_locked) {
    return Found{Fault::kSilent,
                 "its etcd runs and does not answer; look at the log of etcd, and restart it"};
  }
  if (!HasLog(etcd, tools.files)) return Found{Fault::kDataLost, "the log of its etcd is missing"};
  const Result<snapshot::Verification> verified = snapshot::VerifyFile(
      tools.files, database, {.with_digests = false, .stop = tools.stop, .progress = {}});
  if (!verified.ok()) return verified.error();
  if (!verified->ok()) {
    return Found{Fault::kDamaged, database.string() + " is damaged: " + verified->FirstFinding()};
  }
  if (IsBegunAnew(*verified->inspection, look, id)) {
    return Found{Fault::kDataLost, "its data is lost, and its etcd has begun an empty database"};
  }
  return Found{Fault::kStopped, "its etcd does not run, and its database is whole; start etcd"};
}

// Fails if the etcd of this machine, which the cluster does not have, belongs to another cluster.
Status CheckIsRemoved(const Look& look, const machine::InstalledEtcd& etcd,
                      const FaultTools& tools) {
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  const Result<bool> is_locked = tools.files.IsLocked(database);
  if (!is_locked.ok() && is_locked.error().code() == Code::kNotFound) return {};
  if (!is_locked.ok()) return is_locked.error();
  bool is_foreign = *is_locked;  // etcd ends when its member is removed
  if (!is_foreign) {
    const Result<snapshot::Verification> verified = snapshot::VerifyFile(
        tools.files, database, {.with_digests = false, .stop = tools.stop, .progress = {}});
    const bool has_members =
        verified.ok() && verified->ok() && !verified->inspection->contents.members.empty();
    is_foreign = has_members && !KnowsOthers(verified->inspection->contents.members, look, 0);
  }
  if (!is_foreign) return {};
  return {Code::kFailedPrecondition,
          "replace " + etcd.name + ": the cluster has no such member, and the etcd of " +
              etcd.source +
              " belongs to another cluster; check --endpoints, and the name and the "
              "--initial-advertise-peer-urls of this etcd. If its data is no longer needed, move "
              "the data directory away"};
}

Result<Found> FindFault(const Look& look, const etcd::Member* member,
                        const machine::InstalledEtcd& etcd, const FaultTools& tools) {
  if (member == nullptr) {
    WARDEN_RETURN_IF_ERROR(CheckIsRemoved(look, etcd, tools));
    return Found{Fault::kRemoved, "the cluster has no such member any more"};
  }
  if (!etcd.peer_urls.empty() && !HasUrlOf(*member, etcd.peer_urls)) {
    return Found{Fault::kElsewhere,
                 "the cluster has this member at " + Join(member->peer_urls, ", ") +
                     ", and the etcd of this machine advertises " + Join(etcd.peer_urls, ", ")};
  }
  if (member->name.empty()) return Found{Fault::kNeverStarted, "it was added and never started"};
  if (member->is_learner) return Found{Fault::kLearner, "it is a learner without a vote"};
  if (ServesAnotherCluster(look, *member)) {
    return Found{Fault::kDataLost, "its data is lost, and its etcd has founded another cluster"};
  }
  const auto answers = etcd::StatusByMember(look.view);
  const diagnosis::Verdict verdict = look.Diagnose();
  const diagnosis::MemberVerdict* own = verdict.Find(member->id);
  // Its hash proves nothing, and a member that hangs would not send it.
  if (own != nullptr && own->state == diagnosis::MemberState::kFails &&
      !CorruptMembers(look).contains(member->id)) {
    return Found{Fault::kSilent, "it answers, but " + own->faults.front() +
                                     "; `etcd-warden status` names the cause"};
  }
  // Its files can look abandoned, for example during a defragmentation.
  if (std::ranges::any_of(verdict.findings, [&](const diagnosis::Finding& each) {
        return each.member_id == member->id && each.cause == diagnosis::Cause::kCallHangs;
      })) {
    return Found{
        Fault::kSilent,
        "its etcd accepts connections, but does not answer; `etcd-warden status` names the cause"};
  }
  if (answers.contains(member->id)) return JudgeData(look, member->id, tools);
  return JudgeFiles(look, member->id, etcd, tools);
}

}  // namespace

bool NeedsReplacement(Fault fault) {
  return fault != Fault::kNone && fault != Fault::kStopped && fault != Fault::kSilent &&
         fault != Fault::kElsewhere;
}

const etcd::Member* FindMember(const etcd::MemberList& members, const std::string& name,
                               const std::vector<std::string>& peer_urls) {
  auto found = std::ranges::find_if(
      members, [&](const etcd::Member& each) { return HasUrlOf(each, peer_urls); });
  if (found == members.end()) found = std::ranges::find(members, name, &etcd::Member::name);
  return found == members.end() ? nullptr : &*found;
}

std::string InitialCluster(const etcd::MemberList& members, const etcd::Member* old,
                           const std::string& name, const std::vector<std::string>& peer_urls) {
  std::vector<std::string> places;
  for (const etcd::Member& each : members) {
    if (&each == old) continue;
    for (const std::string& url : each.peer_urls) places.push_back(each.name + "=" + url);
  }
  for (const std::string& url : peer_urls) places.push_back(name + "=" + url);
  return Join(places, ",");
}

Result<Replacement> FindPlace(const Look& look, const machine::InstalledEtcd& etcd) {
  const etcd::Member* member = FindMember(look.members, etcd.name, etcd.peer_urls);
  Replacement replacement{.member = etcd.name, .peer_urls = etcd.peer_urls};
  if (member != nullptr) {
    replacement.old_id = member->id;
    replacement.has_vote = !member->is_learner;
    if (replacement.peer_urls.empty()) replacement.peer_urls = member->peer_urls;
    replacement.is_leader = look.Diagnose().leader_id == member->id;
  }
  if (replacement.peer_urls.empty()) {
    return Status(Code::kFailedPrecondition,
                  "replace " + etcd.name + ": " + etcd.source +
                      " has no --initial-advertise-peer-urls, so the other members cannot be told "
                      "where the new member is; add this setting");
  }
  replacement.voters =
      static_cast<int>(std::ranges::count(look.members, false, &etcd::Member::is_learner));
  replacement.initial_cluster =
      InitialCluster(look.members, member, etcd.name, replacement.peer_urls);
  return replacement;
}

Result<Replacement> FindReplacement(const Look& look, const machine::InstalledEtcd& etcd,
                                    const FaultTools& tools) {
  WARDEN_ASSIGN_OR_RETURN(Replacement replacement, FindPlace(look, etcd));
  const etcd::Member* member = FindMember(look.members, etcd.name, etcd.peer_urls);
  WARDEN_ASSIGN_OR_RETURN(std::tie(replacement.fault, replacement.found),
                          FindFault(look, member, etcd, tools));
  return replacement;
}

Status CheckOthers(const Look& look, const std::string& member, std::uint64_t old_id) {
  const bool is_the_corrupt_one = CorruptMembers(look) == std::set<std::uint64_t>{old_id};
  std::vector<std::string> reasons;
  for (const Obstacle& obstacle : FindObstacles(look.view, look.members, old_id)) {
    // The member with other data is the one that leaves.
    if (obstacle.check == kCorruptCheck && is_the_corrupt_one) continue;
    reasons.push_back(obstacle.text);
  }
  if (reasons.empty()) return {};
  return {Code::kFailedPrecondition,
          "replace " + member +
              ": the other members could not continue without it: " + Join(reasons, "; ") +
              "; repair this first. If the cluster has lost its quorum, restore a backup with "
              "`restore plan`"};
}

}  // namespace warden::upkeep
