#include "exporter/upkeep/defragment.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/metrics_reader.h"
#include "exporter/machine/preflight.h"
#include "exporter/upkeep/join.h"
#include "exporter/upkeep/membership.h"

namespace warden::upkeep {
namespace {

constexpr Seconds kReadTimeout{5};
constexpr Seconds kNewsInterval{30};
constexpr Seconds kElectionMax{10};

// Whether the member refused the call before it began, so that it still answers.
bool IsBeforeTheStart(const etcd::RpcError& error) {
  switch (error.reason) {
    case etcd::Reason::kDns:
    case etcd::Reason::kTls:
    case etcd::Reason::kUnauthenticated:
    case etcd::Reason::kPermissionDenied:
    case etcd::Reason::kUnimplemented:
      return true;
    default:
      return false;
  }
}

const MemberSpace* Find(const SpaceLook& look, std::uint64_t id) {
  const auto found =
      std::ranges::find_if(look.spaces, [&](const auto& each) { return each.member.id == id; });
  return found == look.spaces.end() ? nullptr : &*found;
}

// The work on one cluster.
class Work {
 public:
  Work(const DefragmentWishes& wishes, const DefragmentContext& context)
      : wishes_(wishes), context_(context) {}

  Status Run(std::vector<Defragmented>& done) {
    WARDEN_ASSIGN_OR_RETURN(const SpaceLook first, LookAtSpace(context_));
    WARDEN_ASSIGN_OR_RETURN(std::vector<MemberSpace> left, ChooseMembers(first, wishes_));
    while (!left.empty()) {
      WARDEN_ASSIGN_OR_RETURN(SpaceLook look, LookAtSpace(context_));
      // The leader can be another member by now.
      const auto follower = std::ranges::find_if(left, [&](const MemberSpace& each) {
        const MemberSpace* now = Find(look, each.member.id);
        return now == nullptr || !now->is_leader;
      });
      const auto next = follower == left.end() ? left.begin() : follower;
      const etcd::Member member = next->member;
      left.erase(next);
      WARDEN_RETURN_IF_ERROR(CheckMayBeAway(look, member, wishes_));
      if (Find(look, member.id) == nullptr) return IsSilent(member);
      WARDEN_RETURN_IF_ERROR(
          CheckDisk(*Find(look, member.id), wishes_, context_, context_.env.progress));
      if (Find(look, member.id)->is_leader && look.Diagnose().voters_working > 1) {
        WARDEN_RETURN_IF_ERROR(Members().GiveAwayLeadership(member.id));
        WARDEN_ASSIGN_OR_RETURN(look, LookAtSpace(context_));
        WARDEN_RETURN_IF_ERROR(CheckMayBeAway(look, member, wishes_));
        if (Find(look, member.id) == nullptr) return IsSilent(member);
      }
      WARDEN_ASSIGN_OR_RETURN(Defragmented each, DefragmentOne(*Find(look, member.id)));
      done.push_back(std::move(each));
    }
    return {};
  }

 private:
  static Status IsSilent(const etcd::Member& member) {
    return {Code::kUnavailable,
            "defragment " + etcd::Describe(member) + ": the member is not responding",
            "start it first"};
  }

  Membership Members() const {
    return Membership({.env = context_.env,
                       .cluster = context_.cluster,
                       .upkeep = context_.upkeep,
                       .look_timeout = context_.look_timeout,
                       .timeout = kElectionMax,
                       .pause = context_.pause});
  }

  Result<Defragmented> DefragmentOne(const MemberSpace& space) {
    const std::string what = "defragment " + etcd::Describe(space.member);
    // etcd counts the pages that a compaction has freed only after later writes.
    const std::string reclaimable =
        space.free_bytes == 0
            ? ""
            : ", of which at least " + FormatBytes(space.free_bytes) + " are free";
    context_.env.progress.Step(what + ": " + FormatBytes(space.file_bytes) + reclaimable);
    const SteadyTime started = context_.env.clock.Steady();
    const auto error =
        context_.upkeep.Defragment(space.endpoint, context_.env.After(context_.call_timeout));
    if (error && error->reason == etcd::Reason::kPermissionDenied) {
      return Status(Code::kPermissionDenied, what + ": " + error->message,
                    "use a user with the root role");
    }
    if (error && IsBeforeTheStart(*error)) return ToStatus(*error).WithContext(what);
    if (error && error->reason == etcd::Reason::kTimeout) {
      context_.env.progress.Step(what + ": etcd has not finished after " +
                                 FormatDuration(context_.call_timeout) +
                                 "; the other members wait");
    }
    WARDEN_ASSIGN_OR_RETURN(const std::uint64_t bytes_after, AwaitReturn(space.member, what));
    const bool has_failed = error && error->reason != etcd::Reason::kTimeout;
    if (has_failed && bytes_after >= space.file_bytes) return ToStatus(*error).WithContext(what);
    const Nanoseconds duration = context_.env.clock.Steady() - started;
    context_.env.progress.Step(what + ": done in " +
                               FormatDuration(std::chrono::ceil<Milliseconds>(duration)) + ", " +
                               FormatBytes(bytes_after));
    return Defragmented{.member = space.member.name,
                        .bytes_before = space.file_bytes,
                        .bytes_after = bytes_after,
                        .duration = duration};
  }

  // Waits until the member reads from its database again and has caught up. Returns the size of its
  // file.
  Result<std::uint64_t> AwaitReturn(const etcd::Member& member, const std::string& what) {
    const SteadyTime end = context_.env.clock.Steady() + context_.return_max;
    SteadyTime news = context_.env.clock.Steady() + kNewsInterval;
    while (true) {
      if (context_.env.stop.stop_requested()) {
        return Status(
            Code::kCancelled,
            what +
                ": interrupted; etcd continues the defragmentation if it has not finished. "
                "Before you work on another member, wait until `status` shows this member as ok");
      }
      const Result<SpaceLook> look = LookAtSpace(context_);
      const MemberSpace* space = look.ok() ? Find(*look, member.id) : nullptr;
      if (space != nullptr && HasCaughtUp(*look, member.id) &&
          !context_.upkeep.Read(space->endpoint, context_.env.After(kReadTimeout))) {
        return space->file_bytes;
      }
      if (context_.env.clock.Steady() >= end) {
        return Status(
            Code::kUnavailable,
            what + ": the member is not back after " + FormatDuration(context_.return_max),
            "check its log");
      }
      if (context_.env.clock.Steady() >= news) {
        news += kNewsInterval;
        context_.env.progress.Step(what + ": the member is not back yet; the other members wait");
      }
      Pause(context_.pause, context_.env.stop);
    }
  }

  static bool HasCaughtUp(const SpaceLook& look, std::uint64_t id) {
    const diagnosis::Verdict verdict = look.Diagnose();
    return verdict.Works(id) && verdict.Find(id)->lag <= diagnosis::kLagEntries;
  }

  const DefragmentWishes& wishes_;
  const DefragmentContext& context_;
};

}  // namespace

Result<SpaceLook> LookAtSpace(const DefragmentContext& context) {
  WARDEN_ASSIGN_OR_RETURN(Look look, LookAtMembers(context.cluster, context.env.clock,
                                                   context.look_timeout, context.env.stop));
  etcd::AddQuotas(context.cluster, context.env.clock, context.env.stop, look.view);
  std::vector<MemberSpace> spaces = MeasureSpace(look.view, look.members, context.quota_bytes);
  return SpaceLook{std::move(look), std::move(spaces)};
}

Result<std::vector<MemberSpace>> ChooseMembers(const SpaceLook& look,
                                               const DefragmentWishes& wishes) {
  std::set<std::uint64_t> named;
  for (const std::string& name : wishes.members) {
    WARDEN_ASSIGN_OR_RETURN(const etcd::Member* member, look.FindNamed(name));
    if (Find(look, member->id) == nullptr) {
      return Status(Code::kUnavailable, "member " + name + ": it is not responding",
                    "start it first");
    }
    if (member->is_learner) {
      return Status(Code::kFailedPrecondition,
                    "member " + name + ": etcd does not defragment a learner",
                    {"first run ", {"member promote", {name}}});
    }
    named.insert(member->id);
  }
  // etcd counts the pages that a compaction freed only after later writes, which it refuses now.
  const int free_percent = FindNoSpace(look.view).empty() ? wishes.free_percent : 0;
  std::vector<MemberSpace> chosen;
  for (const MemberSpace& space : look.spaces) {
    // etcd does not defragment a learner.
    const bool is_wanted =
        !space.member.is_learner && (named.empty() || named.contains(space.member.id));
    if (is_wanted && space.FreePercent() >= free_percent) chosen.push_back(space);
  }
  return chosen;
}

Status CheckMayBeAway(const SpaceLook& look, const etcd::Member& member,
                      const DefragmentWishes& wishes) {
  std::vector<Obstacle> obstacles = FindObstacles(look.view, look.members, member.id);
  if (MayPause(look)) {
    std::erase_if(obstacles, [](const Obstacle& each) {
      return each.check == kQuorumCheck || each.check == kMaintenanceCheck || each.is_down ||
             each.is_joining;
    });
  }
  for (Obstacle& each : obstacles) {
    each.text += " (" + std::string(each.check) + ")";
    if (each.check == kQuorumCheck && look.Diagnose().has_quorum == true) {
      each.advice = "to accept a brief outage, add --ignore quorum";
    }
  }
  return Refuse(
      "defragment " + etcd::Describe(member) + ": it is not safe to take the member offline",
      obstacles, wishes.ignored);
}

bool MayPause(const SpaceLook& look) {
  return !FindNoSpace(look.view).empty() && !FindLostQuorum(look.Diagnose());
}

Status CheckDisk(const MemberSpace& space, const DefragmentWishes& wishes,
                 const DefragmentContext& context, ProgressSink& progress) {
  if (!context.check_room) return {};
  return machine::ReportPreflight({context.check_room(space)},
                                  {wishes.ignored.begin(), wishes.ignored.end()}, progress)
      .WithContext("defragment " + etcd::Describe(space.member));
}

Status Defragment(const DefragmentWishes& wishes, const DefragmentContext& context,
                  std::vector<Defragmented>& done) {
  return Work(wishes, context).Run(done);
}

std::int64_t SharedRevision(const SpaceLook& look) {
  if (look.spaces.empty()) return 0;
  std::int64_t revision = std::numeric_limits<std::int64_t>::max();
  for (const auto& [id, endpoint] : etcd::StatusByMember(look.view)) {
    revision = std::min(revision, endpoint->status.value->revision);
  }
  return revision;
}

Status CompactAfter(Milliseconds age, const DefragmentContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const SpaceLook look, LookAtSpace(context));
  const std::int64_t revision = SharedRevision(look);
  const std::string what = "compact to revision " + std::to_string(revision);
  if (look.spaces.empty()) return {Code::kUnavailable, what + ": no member responds"};
  context.env.progress.Step(what + ": starts in " + FormatDuration(age) +
                            ", to preserve recent history");
  Pause(age, context.env.stop);
  if (context.env.stop.stop_requested()) return {Code::kCancelled, what + ": interrupted"};
  return CompactTo(revision, context);
}

Status CompactTo(std::int64_t revision, const DefragmentContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const SpaceLook look, LookAtSpace(context));
  const std::string what = "compact to revision " + std::to_string(revision);
  if (look.spaces.empty()) return {Code::kUnavailable, what + ": no member responds"};
  const auto error = context.upkeep.Compact(look.spaces.back().endpoint, revision,
                                            context.env.After(context.call_timeout));
  // Another client can have compacted the cluster meanwhile.
  if (error && !etcd::SaysCompacted(*error)) return ToStatus(*error).WithContext(what);
  context.env.progress.Step(what + ": done");
  return {};
}

Status EndNoSpace(const std::function<Status()>& try_write, const DefragmentContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const SpaceLook look, LookAtSpace(context));
  const std::vector<std::uint64_t> raised_by = FindNoSpace(look.view);
  if (raised_by.empty()) return {};
  const std::string what = "clear the NOSPACE alarm";
  if (const auto lost = FindLostQuorum(look.Diagnose())) return Refuse(what, {*lost});
  for (const MemberSpace& each : look.spaces) {
    const std::string full = each.member.is_learner ? WhyNoSpaceStays({each}) : "";
    if (full.empty()) continue;
    // The learner would raise the alarm again with the next write.
    return Refuse(what, {{kMembersCheck,
                          full + ", and etcd does not defragment a learner",
                          {"run ",
                           {"member promote", {NameInCommand(look.members, each.member)}},
                           " or `member remove`, and then this command again"}}});
  }
  const std::string why = WhyNoSpaceStays(look.spaces);
  if (!why.empty()) {
    return {Code::kResourceExhausted, what + ": " + why,
            diagnosis::AdviseOnFullDatabase().Then(
                context.quota_bytes
                    ? ". A new quota also goes into quota_backend_bytes of the configuration"
                    : "")};
  }
  for (const std::uint64_t id : raised_by) {
    const auto error =
        context.upkeep.EndAlarm(look.spaces.back().endpoint, etcd::AlarmType::kNoSpace, id,
                                context.env.After(context.look_timeout));
    if (error) return ToStatus(*error).WithContext(what);
  }
  // Only etcd's own word counts here, because the configuration can be wrong about the quota.
  const bool is_quota_known =
      std::ranges::all_of(etcd::StatusByMember(look.view), [](const auto& answer) {
        return etcd::ResolveQuota(answer.second->status.value->quota_bytes, std::nullopt)
            .is_known();
      });
  if (!is_quota_known) {
    const Status written = try_write();
    if (!written.ok()) {
      return {Code::kResourceExhausted,
              what + ": etcd is still rejecting writes (" + written.message() + ")",
              "delete keys or raise the quota"};
    }
  }
  context.env.progress.Step("cleared the NOSPACE alarm; the cluster accepts writes again");
  if (look.spaces.size() < look.members.size()) {
    context.env.progress.Step(
        "a member did not respond. If it comes back with a full database and raises the alarm, run "
        "`defragment` again");
  }
  if (!is_quota_known) {
    context.env.progress.Step(
        "these members do not report their quota. If their databases are close to it, the alarm "
        "will return soon: delete keys or raise the quota");
  }
  return {};
}

}  // namespace warden::upkeep
