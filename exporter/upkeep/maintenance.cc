#include "exporter/upkeep/maintenance.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/membership.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/guard.h"

namespace warden::upkeep {
namespace {

constexpr std::chrono::hours kRecentBackupAge{1};
constexpr Seconds kWindowClockOffsetMax{60};
constexpr Seconds kWindowTransferTimeout{30};

// An attempt returns kAborted if waiting cannot help.
Status AttemptOrWait(const std::string& goal, const MaintenanceRequest& request,
                     const MemberContext& context, const Membership::Guard& attempt) {
  const Membership membership(context);
  const Result<Look> state = membership.LookNow();
  if (request.waits && !state.status().Is(kNeedsLogin)) return membership.Await(goal, attempt);
  return (state.ok() ? attempt(*state) : state.error()).WithContext(goal);
}

Status CheckCanSpare(const Look& state, const etcd::Member& member,
                     const MaintenanceRequest& request) {
  const int voters = etcd::CountVoters(state.members);
  if (voters <= 2 && !member.is_learner) {
    return {Code::kAborted,
            fmt::format("stopping {} means downtime, because the cluster has only {}", member.name,
                        Count(static_cast<std::uint64_t>(voters), "voting member")),
            fmt::format("take a backup, and silence the alerts in Alertmanager with `amtool "
                        "silence add etcd_cluster=NAME --duration={} --comment=maintenance`, "
                        "where NAME is the cluster's name in the configuration",
                        FormatDuration(request.duration)),
            kWouldCauseDowntime};
  }
  if (!state.Alarms(etcd::AlarmType::kNoSpace).empty()) {
    return {Code::kFailedPrecondition, "etcd cannot store the window during a NOSPACE alarm",
            Remedy("first run ", {"defragment"}), kCannotSpareMember};
  }
  // Mixed versions are expected, because this is how a rolling upgrade proceeds.
  std::set<std::string, std::less<>> ignored = {std::string(kVersionsCheck)};
  if (request.allows_unhealthy_members) ignored.emplace(kMembersCheck);
  return Refuse("the cluster cannot spare " + etcd::Describe(member),
                FindObstacles(state.view, state.members, member.id), ignored)
      .WithReason(kCannotSpareMember);
}

// With a wrong clock, this host would take an open window for an expired one, or open a window
// that the other hosts ignore. One other member that agrees is enough.
Status CheckOwnClock(const Look& state, const etcd::Member& member, const MemberContext& context) {
  std::optional<Seconds> difference;
  for (const auto& [id, each] : etcd::StatusByMember(state.view)) {
    if (id == member.id) continue;
    const etcd::MetricsPage page =
        context.cluster.ReadMetrics(each->endpoint, context.env.After(context.look_timeout));
    if (!page.reading.clock_offset) continue;
    difference = std::chrono::abs(*page.reading.clock_offset);
    if (*difference <= kWindowClockOffsetMax) return {};
  }
  if (!difference) {
    context.env.progress.Detail("this host's clock could not be compared with the members'");
    return {};
  }
  return {Code::kAborted,
          fmt::format("this host's clock differs from the other members' by {}", Span(*difference)),
          "synchronize it, or run the command on another host", kClockDiffers};
}

etcd::MaintenanceWindow MakeWindow(const Look& state, const etcd::Member& member, WallTime now,
                                   Milliseconds duration) {
  etcd::MaintenanceWindow window{.member_id = member.id, .member = member.name};
  window.started = std::chrono::floor<Seconds>(now);
  window.until = window.started + std::chrono::ceil<Seconds>(duration);
  const diagnosis::Verdict verdict = state.Diagnose();
  for (const diagnosis::MemberVerdict& each : verdict.members) {
    // A partitioned member can be in a term that the cluster never reaches.
    if (!each.is_voter() || !each.works() || !each.status) continue;
    window.cluster_id = each.status->cluster_id;
    window.raft_term = each.status->raft_term;
    window.raft_index = each.status->raft_index;
  }
  return window;
}

class MaintenanceStart {
 public:
  MaintenanceStart(const MaintenanceRequest& request, const MemberContext& context,
                   etcd::MaintenanceStore& store)
      : request_(request), context_(context), store_(store) {}

  Status Attempt(const Look& state, etcd::WorkLock& lock) {
    WARDEN_ASSIGN_OR_RETURN(outcome_.member, request_.find_member(state));
    // This check comes before the read, which could not explain a lost quorum.
    WARDEN_RETURN_IF_ERROR(CheckCanSpare(state, outcome_.member, request_));
    WARDEN_RETURN_IF_ERROR(Plan().status());
    WARDEN_RETURN_IF_ERROR(CheckOwnClock(state, outcome_.member, context_));
    // The window of a member that is being worked on can be extended, whatever its settings are.
    if (!is_extension_) {
      WARDEN_RETURN_IF_ERROR(
          request_.check_restart(state, outcome_.member).WithCode(Code::kAborted));
    }
    // A backup can take long, so it runs before the window starts and without the lock.
    WARDEN_RETURN_IF_ERROR(request_.ensure_backup(state).WithCode(Code::kAborted));
    if (request_.is_preview) {
      if (state.Diagnose().leader_id == outcome_.member.id)
        context_.env.progress.Step("would transfer leadership to another member");
      request_.announce(outcome_);
      return {};
    }

    WARDEN_ASSIGN_OR_RETURN(etcd::Claim claim,
                            ClaimMembers(lock, "maintenance start", context_.env));
    Status opened = Open();
    Release(lock, claim, Soon().at);
    if (opened.ok()) {
      request_.announce(outcome_);
      opened = Confirm();
    }
    return opened.ok() ? opened : Withdraw(opened);
  }

  const MaintenanceOutcome& outcome() const { return outcome_; }

 private:
  Deadline Soon() const { return context_.env.After(context_.look_timeout); }

  // Returns the key that the new window replaces. The key is read before the members are checked,
  // so the write fails if a window has opened since.
  Result<etcd::StoredWindow> Plan() {
    WARDEN_ASSIGN_OR_RETURN(etcd::StoredWindow previous, store_.Read(Soon()));
    WARDEN_ASSIGN_OR_RETURN(Look state, Membership(context_).LookNow());
    etcd::AttachWindow(previous.window, state.view);
    WARDEN_RETURN_IF_ERROR(state.FindNamed(FormatId(outcome_.member.id)).status());
    WARDEN_RETURN_IF_ERROR(CheckCanSpare(state, outcome_.member, request_));
    is_extension_ = state.IsInMaintenance(outcome_.member.id);
    outcome_.window =
        MakeWindow(state, outcome_.member, context_.env.clock.Now(), request_.duration);
    return previous;
  }

  // The window opens first, so that the daemons can tell that the change of leader is planned.
  Status Open() {
    WARDEN_ASSIGN_OR_RETURN(const etcd::StoredWindow previous, Plan());
    WARDEN_ASSIGN_OR_RETURN(written_, store_.Write(*outcome_.window, previous, Soon()));
    MemberContext transfer = context_;
    transfer.timeout = std::min<Milliseconds>(context_.timeout, kWindowTransferTimeout);
    // Every retry would cause more elections.
    return Membership(transfer).GiveAwayLeadership(outcome_.member.id).WithCode(Code::kAborted);
  }

  // Success tells a script to stop the member, and the last check can be minutes old by now.
  Status Confirm() const {
    const Result<Look> state = Membership(context_).LookNow();
    if (context_.env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    WARDEN_RETURN_IF_ERROR(state.status());
    WARDEN_RETURN_IF_ERROR(CheckCanSpare(*state, outcome_.member, request_));
    WARDEN_ASSIGN_OR_RETURN(const etcd::StoredWindow stored, store_.Read(Soon()));
    if (!stored.window || stored.window->member_id != outcome_.member.id)
      return {Code::kAborted, "another command has closed the window", "try again", kWindowClosed};
    if (!stored.window->IsOpen(context_.env.clock.Now()))
      return {Code::kAborted, "the window has already expired", "increase --for", kWindowClosed};
    return {};
  }

  // Closes the window of a failed attempt, even after an interrupt.
  Status Withdraw(const Status& failure) {
    const etcd::StoredWindow written = std::exchange(written_, {});
    // After an extension, someone may still rely on the earlier window.
    if (!written.window || is_extension_) return failure;
    if (store_.Remove(written, {.at = Soon().at, .stop = {}}).ok()) return failure;
    const Remedy close("close the window with ", {"maintenance end", {outcome_.member.name}});
    return failure.WithCode(Code::kAborted).AndRemedy(close);
  }

  const MaintenanceRequest& request_;
  const MemberContext& context_;
  etcd::MaintenanceStore& store_;
  MaintenanceOutcome outcome_;
  etcd::StoredWindow written_;
  bool is_extension_ = false;
};

// A member serves a linearizable read only after applying everything committed before it.
Status CheckIsBack(const Look& state, const etcd::Member& member, bool waits) {
  const diagnosis::Verdict verdict = state.Diagnose();
  const diagnosis::MemberVerdict* found = verdict.Find(member.id);
  std::string problem;
  if (found == nullptr || !found->status) {
    problem = "is not responding";
  } else if (!found->works()) {
    problem = found->faults.empty() ? "could not be checked" : found->faults.front();
  } else if (found->lag > diagnosis::kLagEntries) {
    problem = fmt::format("is {} raft entries behind", *found->lag);
  } else {
    return {};
  }
  const Remedy diagnose("", {"status"}, " on its host shows the cause");
  return {Code::kUnavailable, fmt::format("member {} {}", etcd::Describe(member), problem),
          waits ? diagnose : Remedy("add --wait if it is still starting; ").Then(diagnose),
          kNotCaughtUp};
}

}  // namespace

bool IsRecentBackup(const backup::Manifest& backup, const Look& state, WallTime now) {
  // An assembled backup is new, but its data is not.
  if (!backup.verified() || backup.is_assembled() || backup.IsFromFuture(now)) return false;
  return backup.cluster_id == etcd::MainClusterId(state.view) &&
         now - backup.created <= kRecentBackupAge;
}

Result<MaintenanceOutcome> StartMaintenance(const MaintenanceRequest& request,
                                            const MemberContext& context,
                                            etcd::MaintenanceStore& store, etcd::WorkLock& lock) {
  MaintenanceStart start(request, context, store);
  const auto attempt = [&](const Look& state) { return start.Attempt(state, lock); };
  WARDEN_RETURN_IF_ERROR(AttemptOrWait("start maintenance", request, context, attempt));
  return start.outcome();
}

Result<MaintenanceOutcome> EndMaintenance(const MaintenanceRequest& request,
                                          const MemberContext& context,
                                          etcd::MaintenanceStore& store) {
  MaintenanceOutcome outcome;
  const auto attempt = [&](const Look& state) -> Status {
    WARDEN_ASSIGN_OR_RETURN(outcome.member, request.find_member(state));
    WARDEN_RETURN_IF_ERROR(CheckIsBack(state, outcome.member, request.waits));
    WARDEN_ASSIGN_OR_RETURN(const etcd::StoredWindow stored,
                            store.Read(context.env.After(context.look_timeout)));
    if (!stored.window || stored.window->member_id != outcome.member.id) return {};
    outcome.window = stored.window;
    if (request.is_preview) return {};
    return store.Remove(stored, context.env.After(context.look_timeout));
  };
  WARDEN_RETURN_IF_ERROR(AttemptOrWait("end maintenance", request, context, attempt));
  return outcome;
}

}  // namespace warden::upkeep
