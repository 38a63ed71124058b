#include "exporter/upkeep/replace.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"
#include "exporter/upkeep/guard.h"
#include "exporter/upkeep/old_data.h"

namespace warden::upkeep {
namespace {

using Path = Files::Path;

// etcd promotes a learner that has 90 % of the log. A member that is really in sync is only a
// moment behind.
constexpr std::uint64_t kLearnerLagMax = 100;
constexpr Seconds kNewsAfter{30};
constexpr Seconds kInterruptedMax{24 * 3'600};

class Run {
 public:
  Run(ReplaceJournal& journal, const ReplaceTools& tools)
      : journal_(journal), tools_(tools), what_("replace " + journal.member) {}

  Status GoOn() {
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kSaved, [&] { return Save(); }));
    if (IsLeft(ReplaceStep::kRemoving)) {
      const Status prepared = Prepare();
      if (!prepared.ok()) return GoBack(prepared);
      WARDEN_RETURN_IF_ERROR(Record(ReplaceStep::kRemoving));
    }
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kRemoved, [&] { return Remove(); }));
    // After a crash, the machine can have started etcd again.
    if (IsLeft(ReplaceStep::kStarted)) WARDEN_RETURN_IF_ERROR(Forward(tools_.node.Stop()));
    WARDEN_RETURN_IF_ERROR(Forward(EndOldAlarm()));
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kMoved,
                                [&] { return MoveDataAside(tools_.files, journal_, tools_.say); }));
    WARDEN_RETURN_IF_ERROR(Step(ReplaceStep::kAdded, [&] { return Add(); }));
    // Each run starts etcd, which may have ended since the last run.
    if (IsLeft(ReplaceStep::kPromoted)) WARDEN_RETURN_IF_ERROR(Forward(tools_.node.Start()));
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
    if (step == ReplaceStep::kDone) journal_.ended = tools_.clock.Now();
    return SaveReplaceJournal(tools_.files, journal_).WithContext(what_);
  }

  // A failure from which the next run continues.
  Status Forward(const Status& status) const {
    if (status.ok()) return status;
    const std::string advice = IsLeft(ReplaceStep::kRemoving)
                                   ? "; nothing has changed"
                                   : "; to continue, run the same command again";
    return {status.code(), what_ + ": " + status.message() + advice};
  }

  // Before the removal, the old member can simply be started again. Without data, it would come
  // back under its old id, and its vote would count for entries that it no longer has.
  Status GoBack(const Status& why) {
    if (!tools_.files.Stat(datadir::DatabaseIn(journal_.data_dir)).ok()) {
      return {why.code(), what_ + ": " + why.message() +
                              "; the cluster still has the old member, whose etcd has no data and "
                              "stays stopped; to continue, run the same command again"};
    }
    tools_.say("start the old member again");
    const Status started = tools_.node.Start();
    if (started.ok()) {
      return {why.code(), what_ + ": " + why.message() + "; the old member was started again"};
    }
    return {why.code(), what_ + ": " + why.message() + "; the old member could not be started (" +
                            started.message() + "); start it with: " + tools_.node.StartCommand()};
  }

  Deadline Within(Milliseconds timeout) const {
    return {.at = tools_.clock.Steady() + timeout, .stop = tools_.stop};
  }
  Result<Look> LookNow() const {
    return LookAtMembers(tools_.cluster, tools_.clock, tools_.look_timeout, tools_.stop);
  }

  // The endpoint of the leader or, without one, of any member that works, or else answers. Never
  // that of the member that is replaced.
  Result<config::Endpoint> Leader(const Look& look) const {
    const diagnosis::Verdict verdict = look.Diagnose();
    const config::Endpoint* found = nullptr;
    int best = 0;
    for (const auto& [id, endpoint] : etcd::StatusByMember(look.view)) {
      const int rank = !verdict.Works(id) ? 1 : verdict.leader_id == id ? 3 : 2;
      if (id == journal_.old_id || id == journal_.new_id || rank <= best) continue;
      found = &endpoint->endpoint;
      best = rank;
    }
    if (found == nullptr) return Status(Code::kUnavailable, "no other member answers");
    return *found;
  }

  // Tries until `done` says true. A failure of `done` is the reason if time runs out.
  Status Repeat(const std::string& goal, const std::function<Result<bool>(const Look&)>& done) {
    const SteadyTime end = tools_.clock.Steady() + tools_.timeout;
    SteadyTime news = tools_.clock.Steady() + kNewsAfter;
    while (true) {
      std::string missing = "not yet";
      const Result<Look> look = LookNow();
      if (!look.ok()) missing = look.error().message();
      if (look.ok()) {
        const Result<bool> is_done = done(*look);
        if (is_done.ok() && *is_done) return {};
        if (!is_done.ok()) missing = is_done.error().message();
      }
      if (tools_.stop.stop_requested()) return {Code::kCancelled, goal + ": interrupted"};
      if (tools_.clock.Steady() >= end) {
        return {Code::kDeadlineExceeded,
                goal + ": after " + FormatDuration(tools_.timeout) + ", " + missing};
      }
      if (tools_.clock.Steady() >= news) {
        news += kNewsAfter;
        tools_.say(goal + ": " + missing);
      }
      Pause(tools_.pause, tools_.stop);
    }
  }

  Status Save() {
    Path file = journal_.data_dir;
    file += ".before-replace-" + journal_.id + ".db";
    tools_.say("save a snapshot of the cluster to " + file.string());
    const Status saved = tools_.save_snapshot(file);
    // The run before may have ended between the file and the journal.
    if (!saved.ok() && saved.code() != Code::kAlreadyExists) return saved;
    journal_.snapshot = file;
    return {};
  }

  // Everything before the removal.
  Status Prepare() {
    WARDEN_RETURN_IF_ERROR(GiveAwayLeadership());
    WARDEN_RETURN_IF_ERROR(tools_.node.Stop());
    WARDEN_ASSIGN_OR_RETURN(const Look look, LookNow());
    const etcd::Member* old = FindOld(look);
    if (etcd::StatusByMember(look.view).contains(journal_.old_id)) {
      return {Code::kFailedPrecondition,
              "the etcd of this machine is stopped, and the member still answers; run the command "
              "on the machine of the member"};
    }
    if (tools_.owner) {
      WARDEN_RETURN_IF_ERROR(GiveDirectory(tools_.files, journal_.data_dir, *tools_.owner));
    }
    WARDEN_RETURN_IF_ERROR(tools_.node.SetJoin(
        InitialCluster(look.members, old, journal_.member, journal_.peer_urls)));
    return old == nullptr ? Status() : CheckOthers(look, journal_.member, journal_.old_id);
  }

  Status Remove() {
    return Repeat("remove the member", [&](const Look& now) -> Result<bool> {
      const etcd::Member* old = FindOld(now);
      if (old == nullptr) return true;
      // A continued run can begin days after the last look.
      WARDEN_RETURN_IF_ERROR(CheckOthers(now, journal_.member, journal_.old_id));
      tools_.say("remove the member " + etcd::Describe(*old) + " from the cluster");
      WARDEN_ASSIGN_OR_RETURN(const config::Endpoint leader, Leader(now));
      const auto error = tools_.upkeep.Remove(leader, journal_.old_id, Within(tools_.look_timeout));
      // The answer can be lost, and the member removed. Only the next look tells.
      if (error) return ToStatus(*error);
      return false;
    });
  }

  const etcd::Member* FindOld(const Look& look) const {
    const auto old = std::ranges::find(look.members, journal_.old_id, &etcd::Member::id);
    return journal_.old_id == 0 || old == look.members.end() ? nullptr : &*old;
  }

  Status GiveAwayLeadership() {
    WARDEN_ASSIGN_OR_RETURN(const Look look, LookNow());
    const auto answers = etcd::StatusByMember(look.view);
    const auto old = answers.find(journal_.old_id);
    const diagnosis::Verdict verdict = look.Diagnose();
    if (old == answers.end() || verdict.leader_id != journal_.old_id) return {};
    const auto heir = std::ranges::find_if(look.members, [&](const etcd::Member& each) {
      return each.id != journal_.old_id && !each.is_learner && verdict.Works(each.id);
    });
    if (heir == look.members.end()) return {Code::kUnavailable, "no other voter works"};
    tools_.say("move the leadership to " + etcd::Describe(*heir));
    const auto error =
        tools_.upkeep.MoveLeader(old->second->endpoint, heir->id, Within(tools_.look_timeout));
    return error ? ToStatus(*error).WithContext("move the leadership") : Status();
  }

  // The alarm CORRUPT stops the whole cluster, and it stays when its member has left.
  Status EndOldAlarm() {
    if (journal_.old_id == 0) return {};
    WARDEN_ASSIGN_OR_RETURN(const Look look, LookNow());
    const auto answers = etcd::StatusByMember(look.view);
    for (const etcd::AlarmType type : {etcd::AlarmType::kCorrupt, etcd::AlarmType::kNoSpace}) {
      const bool is_raised = std::ranges::any_of(answers, [&](const auto& answer) {
        const auto& alarms = answer.second->status.value->alarms;
        return std::ranges::count(alarms, etcd::Alarm{journal_.old_id, type}) > 0;
      });
      if (!is_raised) continue;
      const bool is_data = type == etcd::AlarmType::kCorrupt;
      if (is_data && !tools_.compare_hashes().mismatched.empty()) {
        return {Code::kDataLoss,
                "the other members have different data, too, so the alarm CORRUPT stays; find the "
                "right data with `snapshot save --all-members` and `snapshot diff`"};
      }
      WARDEN_ASSIGN_OR_RETURN(const config::Endpoint leader, Leader(look));
      const auto error =
          tools_.upkeep.EndAlarm(leader, type, journal_.old_id, Within(tools_.look_timeout));
      if (error) return ToStatus(*error).WithContext("end the alarm of the old member");
      tools_.say("ended the alarm " + std::string(etcd::AlarmName(type)) + " of the old member");
    }
    return {};
  }

  Status Add() {
    WARDEN_ASSIGN_OR_RETURN(const Look before, LookNow());
    const etcd::Member* other = FindMember(before.members, journal_.member, journal_.peer_urls);
    if (other != nullptr && !other->is_learner && !other->name.empty()) {
      return {Code::kFailedPrecondition,
              "the cluster has the member " + etcd::Describe(*other) +
                  " already, which another user has added; if this member is good, delete " +
                  ReplaceJournalPath(journal_.data_dir).string()};
    }
    tools_.say("add the new member as a learner");
    return Repeat("add the new member", [&](const Look& look) -> Result<bool> {
      const etcd::Member* added = FindMember(look.members, journal_.member, journal_.peer_urls);
      if (added != nullptr) {
        journal_.new_id = added->id;
        return true;
      }
      WARDEN_ASSIGN_OR_RETURN(const config::Endpoint leader, Leader(look));
      const auto outcome =
          tools_.upkeep.AddLearner(leader, journal_.peer_urls, Within(tools_.look_timeout));
      if (outcome.error) return ToStatus(*outcome.error);
      journal_.new_id = *outcome.value;
      return true;
    });
  }

  Status Promote() {
    tools_.say("wait until the new member has all data");
    bool is_removed = false;
    const Status promoted = Repeat("promote the new member", [&](const Look& look) -> Result<bool> {
      const auto member = std::ranges::find(look.members, journal_.new_id, &etcd::Member::id);
      is_removed = member == look.members.end();
      if (is_removed) return true;
      const auto answers = etcd::StatusByMember(look.view);
      std::uint64_t newest = 0;
      for (const auto& [id, endpoint] : answers) {
        newest = std::max(newest, endpoint->status.value->raft_index);
      }
      const auto own = answers.find(journal_.new_id);
      // A learner cannot check a password. The leader knows how much data the learner has, too.
      const bool refuses = etcd::ReachedMembers(look.view, look.members).contains(journal_.new_id);
      if (own == answers.end() && !refuses) {
        return Status(Code::kUnavailable, "the new member does not answer; look at its log");
      }
      const std::uint64_t applied =
          own == answers.end() ? newest : own->second->status.value->raft_applied_index;
      const std::uint64_t behind = newest - std::min(newest, applied);
      if (behind > kLearnerLagMax) {
        return Status(Code::kUnavailable,
                      "the new member is " + std::to_string(behind) + " raft entries behind");
      }
      if (!member->is_learner) return true;
      WARDEN_ASSIGN_OR_RETURN(const config::Endpoint leader, Leader(look));
      const auto error =
          tools_.upkeep.Promote(leader, journal_.new_id, Within(tools_.look_timeout));
      if (error) return ToStatus(*error);
      tools_.say("gave the new member its vote");
      return true;
    });
    if (!is_removed) return promoted;
    // The data of the removed learner is of no use. The next run adds another learner.
    journal_.old_id = std::exchange(journal_.new_id, 0);
    WARDEN_RETURN_IF_ERROR(Record(ReplaceStep::kRemoved));
    return {Code::kAborted, "another user has removed the new member"};
  }

  // The settings are right for the next loss of data, too.
  void SetJoined() {
    const Result<Look> look = LookNow();
    const Status set = look.ok()
                           ? tools_.node.SetJoined(InitialCluster(look->members, nullptr, "", {}))
                           : look.error();
    if (!set.ok())
      tools_.say("the member is replaced, but its settings are not final: " + set.message());
  }

  Status Compare() {
    SetJoined();
    const collector::HashCheck check = tools_.compare_hashes();
    if (!check.mismatched.empty()) {
      return {Code::kDataLoss, "compare the data: " + etcd::Describe(check.mismatched.front()) +
                                   " has different data"};
    }
    const bool is_compared = check.outcome == collector::HashCheck::Outcome::kCompared;
    tools_.say(is_compared ? std::to_string(check.compared) + " members have the same data"
                           : "the data of the members was not compared: " + check.detail);
    return {};
  }

  ReplaceJournal& journal_;
  const ReplaceTools& tools_;
  const std::string what_;
};

}  // namespace

bool IsContinued(const ReplaceJournal& journal, const Look& look, WallTime now) {
  if (journal.is_over()) return false;
  if (journal.step >= ReplaceStep::kRemoving) return true;
  const bool is_listed = std::ranges::count(look.members, journal.old_id, &etcd::Member::id) > 0;
  const bool answers = etcd::StatusByMember(look.view).contains(journal.old_id);
  return journal.step == ReplaceStep::kSaved && is_listed && !answers &&
         now - journal.started < kInterruptedMax;
}

ReplaceJournal BeginJournal(const Replacement& replacement, const machine::InstalledEtcd& etcd,
                            WallTime now, std::uint32_t random) {
  return {.id = backup::MakeId(now, random),
          .member = replacement.member,
          .old_id = replacement.old_id,
          .peer_urls = replacement.peer_urls,
          .data_dir = etcd.data_dir,
          .wal_dir = etcd.wal_dir,
          .snapshot = {},
          .started = now,
          .ended = {}};
}

Status Replace(ReplaceJournal& journal, const ReplaceTools& tools) {
  return Run(journal, tools).GoOn();
}

}  // namespace warden::upkeep
