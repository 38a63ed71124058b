#include "exporter/upkeep/replace.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/etcd/membership.h"
#include "exporter/upkeep/join.h"
#include "exporter/upkeep/membership.h"
#include "exporter/upkeep/old_data.h"

namespace warden::upkeep {
namespace {

using Path = Files::Path;

constexpr Seconds kInterruptedMax{24 * 3'600};
constexpr Seconds kStartPatience{30};
constexpr const char* kRunAgain = "to continue, run the same command again";

// Finds a member at the address of the new member that the journal does not know.
const etcd::Member* FindStranger(const ReplaceJournal& journal, const Look& look) {
  const etcd::Member* found = look.FindAt(journal.peer_urls);
  if (found == nullptr || found->id == journal.old_id || found->id == journal.new_id)
    return nullptr;
  // The answer to our own request can have been lost.
  const bool may_be_ours = journal.new_id == 0 && journal.step >= ReplaceStep::kMoved &&
                           found->is_learner && (found->name.empty() || journal.is_manual);
  return may_be_ours ? nullptr : found;
}

// A member that rejects our login is running too, although it reports no status.
bool IsRunning(const Look& look, std::uint64_t id) {
  return etcd::StatusByMember(look.view).contains(id) ||
         etcd::ReachedMembers(look.view, look.members).contains(id);
}

class Run {
 public:
  Run(ReplaceJournal& journal, const ReplacerContext& context)
      : journal_(journal),
        context_(context),
        what_("replace " + journal.member),
        members_(MembersFor(context.timeout)) {}

  Status GoOn() {
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kSaved, [&] { return Save(); }));
    if (IsLeft(ReplaceStep::kRemoving)) {
      // Time has passed since the plan, and nothing needs to be taken back yet.
      WARDEN_RETURN_IF_ERROR(Forward(CheckOthersNow()));
      const Status prepared = Prepare();
      if (!prepared.ok()) return GoBack(prepared);
      WARDEN_RETURN_IF_ERROR(Record(ReplaceStep::kRemoving));
    }
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kRemoved, [&] { return Remove(); }));
    if (IsLeft(ReplaceStep::kDone)) WARDEN_RETURN_IF_ERROR(Forward(EndAlarms()));
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kMoved, [&] { return MoveData(); }));
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kAdded, [&] { return Add(); }));
    // Each run starts etcd, which may have ended since the last run.
    if (IsLeft(ReplaceStep::kPromoted)) WARDEN_RETURN_IF_ERROR(Forward(Start()));
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kStarted, [] { return Status(); }));
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kPromoted, [&] { return Promote(); }));
    return Step(ReplaceStep::kDone, [&] { return Compare(); });
  }

 private:
  bool IsLeft(ReplaceStep step) const { return journal_.step < step; }

  template <typename Make>
  Status Step(ReplaceStep step, const Make& make) {
    if (!IsLeft(step)) return {};
    WARDEN_RETURN_IF_ERROR(Forward(make()));
    return Record(step);
  }

  Status Record(ReplaceStep step) {
    journal_.step = step;
    if (step == ReplaceStep::kDone) journal_.ended = context_.env.clock.Now();
    return SaveReplaceJournal(context_.env.files, journal_).WithContext(what_);
  }

  // Appends the state in which the failure has left the member.
  Status WithOutcome(const Status& failure, const std::string& outcome) const {
    if (!failure.remedy().empty()) return failure.WithContext(what_).AndRemedy(outcome);
    return failure.WithCause(fmt::format("{}: {}; {}", what_, failure.cause(), outcome));
  }

  // A failure from which the next run continues.
  Status Forward(const Status& status) const {
    if (!IsLeft(ReplaceStep::kRemoving)) return status.WithContext(what_).AndRemedy(kRunAgain);
    return WithOutcome(status, status.code() == Code::kUnknown
                                   ? "the members are the same as before"
                                   : "nothing has changed");
  }

  // Before the removal, the old member can simply be started again. Without data, it would come
  // back under its old id, and its vote would count for entries that it no longer has.
  Status GoBack(const Status& why) {
    if (!journal_.replaces.empty()) return Forward(why);  // no old member was stopped
    const auto has_data = Exists(context_.env.files, datadir::DatabaseIn(journal_.data_dir));
    if (!has_data.ok() || !*has_data) {
      const std::string data = has_data.ok() ? "no data" : "unreadable data";
      return WithOutcome(why, "the cluster still has the old member, whose etcd has " + data +
                                  " and stays stopped")
          .AndRemedy(kRunAgain);
    }
    context_.env.progress.Step("start the old member again");
    const Status started = context_.node.Start();
    if (started.ok()) return WithOutcome(why, "the old member was started again");
    return WithOutcome(why, "the old member could not be started (" + started.message() + ")")
        .AndRemedy("start it with `" + context_.node.StartCommand() + "`");
  }

  Membership MembersFor(Milliseconds timeout) const {
    return Membership({.env = context_.env,
                       .cluster = context_.cluster,
                       .upkeep = context_.upkeep,
                       .look_timeout = context_.look_timeout,
                       .timeout = timeout,
                       .pause = context_.pause});
  }

  Status Save() {
    Path file = journal_.data_dir;
    if (!context_.snapshot_dir.empty()) file = context_.snapshot_dir / file.filename();
    file += ".before-replace-" + journal_.id + ".db";
    context_.env.progress.Step("save a snapshot of the cluster to " + file.string());
    const Status saved = context_.save_snapshot(file);
    // The run before may have ended between the file and the journal.
    if (!saved.ok() && saved.code() != Code::kAlreadyExists) return saved;
    journal_.snapshot = file;
    return {};
  }

  Status CheckPlace(const Look& look) const {
    const etcd::Member* stranger = FindStranger(journal_, look);
    if (stranger == nullptr) return {};
    return {Code::kAborted, "the cluster has the member " + etcd::Describe(*stranger) +
                                " at this address, which another user has added"};
  }
  Status CheckOthersIn(const Look& look) const {
    WARDEN_RETURN_IF_ERROR(CheckPlace(look));
    return CheckOthers(look, journal_.member, journal_.old_id, context_.compare_hashes);
  }
  Status CheckOthersNow() const {
    WARDEN_ASSIGN_OR_RETURN(const Look look, members_.LookNow());
    return CheckOthersIn(look);
  }

  Status SetJoin(const Look& look, const etcd::Member* own) {
    return context_.node.SetJoin(
        InitialCluster(look.members, own, journal_.member, journal_.peer_urls));
  }

  // Everything before the removal.
  Status Prepare() {
    WARDEN_RETURN_IF_ERROR(members_.GiveAwayLeadership(journal_.old_id));
    WARDEN_RETURN_IF_ERROR(context_.node.Stop());
    WARDEN_ASSIGN_OR_RETURN(const Look look, members_.LookNow());
    if (journal_.replaces.empty() && IsRunning(look, journal_.old_id)) {
      return {Code::kFailedPrecondition,
              "etcd is stopped on this host, but the member still responds",
              "run the command on the member's host"};
    }
    if (context_.owner) {
      WARDEN_RETURN_IF_ERROR(GiveDirectory(context_.env.files, journal_.data_dir, *context_.owner));
    }
    WARDEN_RETURN_IF_ERROR(SetJoin(look, look.Find(journal_.old_id)));
    return CheckOthersIn(look);
  }

  Status Remove() {
    return members_.Remove(journal_.old_id, [&](const Look& look) { return CheckOthersIn(look); });
  }

  // The alarm CORRUPT stops the whole cluster, and it stays when the corrupt member has left. It
  // can name any member. So it ends when the hashes of all remaining voters agree.
  Status EndAlarms() {
    return members_.Await("clear the old member's alarm", [&](const Look& look) -> Status {
      std::vector<etcd::Alarm> alarms = look.Alarms(etcd::AlarmType::kCorrupt);
      if (!alarms.empty()) WARDEN_RETURN_IF_ERROR(CheckAllAgree(look).status());
      for (const etcd::Alarm& alarm : look.Alarms(etcd::AlarmType::kNoSpace)) {
        if (alarm.member_id == journal_.old_id) alarms.push_back(alarm);
      }
      for (const etcd::Alarm& alarm : alarms) {
        WARDEN_RETURN_IF_ERROR(members_.EndAlarm(look, alarm));
        context_.env.progress.Step("cleared alarm " + std::string(etcd::AlarmName(alarm.type)) +
                                   " of the old member");
      }
      return {};
    });
  }

  // Returns the number of voters that answer. kAborted: they have different data.
  Result<std::size_t> CheckAllAgree(const Look& look) const {
    const collector::HashCheck check = context_.compare_hashes();
    WARDEN_RETURN_IF_ERROR(CheckOthersAgree(look, 0, check).WithCode(Code::kAborted));
    for (const etcd::ReachableVoter& voter : etcd::ReachableVoters(look.view, look.members)) {
      if (std::ranges::count(check.agreeing, voter.member.id) > 0) continue;
      return Status(Code::kUnavailable, "the data of " + etcd::Describe(voter.member) +
                                            " could not be compared (" + check.detail + ")");
    }
    return check.agreeing.size();
  }

  Status MoveData() {
    if (journal_.is_manual) return {};
    WARDEN_ASSIGN_OR_RETURN(const Look look, members_.LookNow());
    WARDEN_RETURN_IF_ERROR(CheckPlace(look));
    // After a crash, the machine can have started etcd again.
    WARDEN_RETURN_IF_ERROR(context_.node.Stop());
    return MoveDataAside(context_.env.files, journal_, context_.env.progress);
  }

  Status Add() {
    WARDEN_ASSIGN_OR_RETURN(journal_.new_id, members_.AddLearner(journal_.peer_urls));
    return {};
  }

  Status Start() {
    WARDEN_ASSIGN_OR_RETURN(const Look look, members_.LookNow());
    const etcd::Member* own = look.Find(journal_.new_id);
    if (own == nullptr || etcd::ReachedMembers(look.view, look.members).contains(own->id))
      return {};
    // etcd joins only if its settings have exactly the members, which can have changed.
    if (own->name.empty()) {
      WARDEN_RETURN_IF_ERROR(SetJoin(look, own));
      WARDEN_RETURN_IF_ERROR(
          context_.node.SetIdentity({.member_id = own->id, .cluster_id = journal_.cluster_id}));
    }
    return context_.node.Start();
  }

  // The log says why a new etcd does not start. The wait continues, because it can be only slow.
  void ShowLogUnlessStarted() {
    const auto has_started = [&](const Look& look) {
      const etcd::Member* own = look.Find(journal_.new_id);
      return own == nullptr || !own->name.empty() ||
                     etcd::ReachedMembers(look.view, look.members).contains(own->id)
                 ? Status()
                 : Status(Code::kUnavailable, "it has not joined");
    };
    const Milliseconds patience = std::min<Milliseconds>(kStartPatience, context_.timeout / 2);
    if (MembersFor(patience).Await("wait for the new member", has_started).code() !=
        Code::kDeadlineExceeded)
      return;
    for (const std::string& line : context_.node.DescribeLog()) context_.env.progress.Step(line);
  }

  Status Promote() {
    if (!journal_.is_manual) ShowLogUnlessStarted();
    Status promoted = members_.Promote(journal_.new_id);
    if (promoted.code() != Code::kAborted) return promoted;
    // The data of the removed learner is of no use. The next run adds another learner.
    journal_.old_id = std::exchange(journal_.new_id, 0);
    WARDEN_RETURN_IF_ERROR(Record(ReplaceStep::kRemoved));
    return promoted;
  }

  // The settings are right for the next loss of data, too.
  void SetJoined() {
    const Result<Look> look = members_.LookNow();
    const Status set =
        look.ok()
            ? context_.node.SetJoined(InitialCluster(look->members, look->Find(journal_.new_id),
                                                     journal_.member, journal_.peer_urls))
            : look.error();
    if (!set.ok())
      context_.env.progress.Step("the member is replaced, but its settings are not final: " +
                                 set.message());
  }

  Status Compare() {
    SetJoined();
    const Status same = members_.Await("compare the data", [&](const Look& look) -> Status {
      if (!look.Diagnose().Works(journal_.new_id)) {
        return {Code::kUnavailable, "the new member is not healthy yet"};
      }
      WARDEN_ASSIGN_OR_RETURN(const std::size_t count, CheckAllAgree(look));
      context_.env.progress.Step(std::to_string(count) + " members have the same data");
      return {};
    });
    WARDEN_RETURN_IF_ERROR(same);
    // A check of etcd that was running during the removal can have raised the alarm again.
    return EndAlarms();
  }

  ReplaceJournal& journal_;
  const ReplacerContext& context_;
  const std::string what_;
  const Membership members_;
};

}  // namespace

bool IsContinued(const ReplaceJournal& journal, const Look& look, WallTime now) {
  if (journal.is_over() || FindStranger(journal, look) != nullptr) return false;
  const bool is_listed = look.Find(journal.old_id) != nullptr;
  if (is_listed && IsRunning(look, journal.old_id)) return false;
  // A member that had its vote is judged anew if it has gone or failed since then.
  const etcd::Member* added = look.Find(journal.new_id);
  const bool had_vote =
      journal.step == ReplaceStep::kPromoted || (added != nullptr && !added->is_learner);
  if (had_vote) return added != nullptr && IsRunning(look, added->id);
  if (journal.step >= ReplaceStep::kRemoving && !is_listed) return true;
  return journal.step >= ReplaceStep::kSaved && is_listed &&
         now - journal.started < kInterruptedMax;
}

ReplaceJournal BeginJournal(const Replacement& replacement, const ReplaceTarget& target,
                            WallTime now, std::uint32_t random) {
  return {.id = backup::MakeId(now, random),
          .member = replacement.member,
          .old_id = replacement.old_id,
          .peer_urls = replacement.peer_urls,
          .data_dir = target.etcd.data_dir,
          .wal_dir = target.etcd.wal_dir,
          .snapshot = {},
          .started = now,
          .ended = {},
          .replaces = target.replaces,
          .is_manual = target.is_manual};
}

Status Replace(ReplaceJournal& journal, const ReplacerContext& context) {
  return Run(journal, context).GoOn();
}

}  // namespace warden::upkeep
