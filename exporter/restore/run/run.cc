#include "exporter/restore/run/run.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <random>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/machine/preflight.h"
#include "exporter/restore/run/down.h"
#include "exporter/restore/run/foreign_tool.h"
#include "exporter/restore/run/moves.h"
#include "exporter/restore/run/preflight.h"
#include "exporter/restore/run/snapshot_source.h"
#include "exporter/restore/run/staging.h"
#include "exporter/restore/run/succession.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

// An etcd that was started at the last moment serves its data from where that was moved to.
Status CheckNobodyRunsAside(Files& files, const Journal& journal) {
  for (const Move& move : journal.moves) {
    const Path& aside = OwnPathOf(journal, move);
    for (const Path& database : {datadir::DatabaseIn(aside), aside / "snap" / "db"}) {
      const auto locked = files.IsLocked(database).IgnoreError("most of these paths are absent");
      if (!locked.value_or(false)) continue;
      return {Code::kFailedPrecondition, "etcd was started in the meantime and is using " +
                                             aside.string() +
                                             ": stop it and run the command again"};
    }
  }
  return {};
}

// Another run, or an undo, that has to come to its end first.
Status RefuseBeside(const Journal& journal) {
  if (journal.state == RunState::kUndoing) {
    return {Code::kFailedPrecondition,
            "restore " + journal.id + " is being undone",
            {"finish that first with ", UndoCommand(journal)}};
  }
  return {Code::kFailedPrecondition,
          "restore " + journal.id + " of member " + journal.member + " with plan " +
              journal.plan_id + " was interrupted",
          {"run it again with that plan, or undo it with ", UndoCommand(journal)}};
}

// This plan, which was carried out here before.
Status RefuseAgain(const Journal& journal, const std::string& member) {
  if (journal.member != member) {
    return {Code::kFailedPrecondition, "member " + journal.member +
                                           " of this plan was restored here: this is not " +
                                           member + "'s host, or the plan's --data-dir is wrong"};
  }
  return {Code::kAlreadyExists, "this plan was already run here, at " +
                                    FormatTime(journal.ended.value_or(journal.started)) + " (" +
                                    JournalPath(journal).string() +
                                    "); --again repeats it and keeps the current data next to the "
                                    "new data. With --all-members, make a new plan instead"};
}

MemberDirectories PlaceOf(const Journal& journal) {
  return {.name = journal.member, .data_dir = journal.data_dir, .wal_dir = journal.wal_dir};
}

// Where the new data is written follows from what is mounted.
Status CheckMounts(const Journal& journal, const OldData& old) {
  if (StagingOf(journal.id, PlaceOf(journal), old) == journal.staging) return {};
  return {Code::kFailedPrecondition,
          "the mount at " + journal.data_dir.string() + " has changed since this restore started",
          {"undo it with ", UndoCommand(journal), " and start over"}};
}

// One call of Prepare.
class Preparation {
 public:
  Preparation(const RunOptions& options, const Env& env)
      : options_(options), env_(env), files_(env.files) {}

  Result<Journal> Run() {
    const MemberDirectories* place = options_.plan.PlaceOf(options_.member);
    if (place == nullptr) {
      return Status(Code::kInvalidArgument, "the plan has no member \"" +
                                                ToSingleLine(options_.member, 64) + "\"; it has " +
                                                options_.plan.InitialCluster());
    }
    place_ = *place;
    WARDEN_ASSIGN_OR_RETURN(const std::optional<Journal> begun, FindBegun(files_, options_));
    if (begun) {
      journal_ = *begun;
      WARDEN_ASSIGN_OR_RETURN(const bool is_prepared, Resume());
      if (is_prepared) return journal_;
      WARDEN_RETURN_IF_ERROR(RemoveStaging(files_, journal_));
    }
    WARDEN_ASSIGN_OR_RETURN(const OldData old, FindOldData(files_, place_));
    if (begun) WARDEN_RETURN_IF_ERROR(CheckMounts(journal_, old));
    const FileOwner owner = options_.owner.value_or(old.owner);
    WARDEN_RETURN_IF_ERROR(TellPreflight(old, owner));
    WARDEN_RETURN_IF_ERROR(TellTool());
    WARDEN_ASSIGN_OR_RETURN(
        const std::unique_ptr<SnapshotSource> source,
        SnapshotSource::Open(files_, options_.readable(), options_.plan, env_.stop));
    if (!begun) BeginJournal(old);
    WARDEN_RETURN_IF_ERROR(SaveAsWriting());
    Status status = WriteAndProve(*source, owner);
    if (status.ok()) return journal_;
    return GiveUp(std::move(status));
  }

 private:
  // Of a run that was begun before: whether it has come as far as this one is to come.
  Result<bool> Resume() {
    if (journal_.state < RunState::kReady) {
      env_.progress.Step("restore " + journal_.id +
                         " was interrupted while writing: starting over");
      return false;
    }
    env_.progress.Step("resuming restore " + journal_.id + ", which is " +
                       std::string(RunStateName(journal_.state)));
    if (journal_.state > RunState::kReady) return true;
    // Who knows what became of it since that run has proven it.
    WARDEN_ASSIGN_OR_RETURN(
        const std::unique_ptr<SnapshotSource> source,
        SnapshotSource::Open(files_, options_.readable(), options_.plan, env_.stop));
    WARDEN_RETURN_IF_ERROR(source->CheckDigest());
    const Status proven = ProveStaging(options_.plan, env_, journal_, *source);
    if (proven.ok()) {
      if (options_.owner) {
        WARDEN_RETURN_IF_ERROR(HandOver(options_, env_, journal_, *options_.owner));
      }
      return true;
    }
    if (proven.code() != Code::kDataLoss) return proven;
    env_.progress.Step(proven.message() + ": starting over");
    return false;
  }

  Status TellPreflight(const OldData& old, const FileOwner& owner) {
    const Preflight preflight = CheckBeforeWriting(files_, options_, place_, old, owner);
    machine::ReportPreflight(preflight.checks, options_.ignored, env_.progress)
        .IgnoreError("preflight.status has the first failure");
    return preflight.status;
  }

  Status TellTool() {
    if (options_.tool.empty()) return {};
    WARDEN_ASSIGN_OR_RETURN(tool_, FindTool(options_.tool, env_.After(options_.tool_timeout)));
    WARDEN_RETURN_IF_ERROR(CheckTool(*tool_, options_.plan));
    env_.progress.Detail("preflight tool: ok: " + tool_->program.string() + " " + tool_->version);
    const std::string alarms = DescribeKeptAlarms(*tool_, options_.plan);
    if (!alarms.empty()) env_.progress.Step("note: " + alarms);
    return {};
  }

  void BeginJournal(const OldData& old) {
    journal_.id = backup::MakeId(env_.clock.Now(), std::random_device{}());
    journal_.started = env_.clock.Now();
    journal_.plan_id = options_.plan.id;
    journal_.plan_digest = DigestOf(options_.plan);
    journal_.snapshot_sha256 = options_.plan.snapshot.sha256;
    journal_.cluster = SuccessorOf(options_.plan, journal_.started);
    journal_.member = options_.member;
    journal_.peer_urls = PeerUrlsOf(options_.plan, options_.member);
    journal_.data_dir = place_.data_dir;
    journal_.wal_dir = place_.wal_dir;
    journal_.inside = old.inside;
    journal_.staging = StagingOf(journal_.id, place_, old);
  }

  Status SaveAsWriting() {
    journal_.snapshot = options_.snapshot;
    journal_.writer = tool_ ? tool_->program.string() : "etcd-warden";
    journal_.writer_version = tool_ ? tool_->version : "";
    journal_.state = RunState::kWriting;
    journal_.error.clear();
    return SaveJournal(files_, journal_);
  }

  Status WriteAndProve(SnapshotSource& source, const FileOwner& owner) {
    Status written;
    const auto write = [&] { return written = WriteStaging(options_, env_, journal_, source); };
    // Hashing the snapshot can take longer than all other steps together, so verify meanwhile.
    // A wrong digest is reported first, because it explains a failed verification.
    Journal verified = journal_;
    Status verification = ProveStaging(options_.plan, env_, verified, source, write);
    WARDEN_RETURN_IF_ERROR(written);
    WARDEN_RETURN_IF_ERROR(source.CheckDigest());
    journal_ = std::move(verified);
    if (!verification.ok()) return verification;
    WARDEN_RETURN_IF_ERROR(HandOver(options_, env_, journal_, owner));
    journal_.state = RunState::kReady;
    return SaveJournal(files_, journal_);
  }

  Status GiveUp(Status status) {
    journal_.error = status.message();
    journal_.state = RunState::kUndone;
    journal_.ended = env_.clock.Now();
    const Status removed = RemoveStaging(files_, journal_);
    // Not removed, it stays to be taken up or undone.
    if (!removed.ok()) journal_.state = RunState::kWriting;
    const Status saved = SaveJournal(files_, journal_);
    for (const Status& each : {removed, saved}) {
      if (!each.ok())
        status = status.WithCause(fmt::format("{}; then {}", status.cause(), each.cause()));
    }
    return status;
  }

  const RunOptions& options_;
  const Env& env_;
  Files& files_;
  MemberDirectories place_;
  std::optional<ForeignTool> tool_;
  Journal journal_;
};

Status SaveState(Files& files, Journal& journal, RunState state) {
  journal.state = state;
  return SaveJournal(files, journal);
}

// Returns the owner of a data directory that stays in place, if it must change, because the user of
// the new data could not create files in it: a new disk belongs to root, and the disk of another
// machine to another user.
Result<std::optional<FileOwner>> OwnerToChange(Files& files, const Journal& journal) {
  const Path member = journal.data_dir / "member";
  const bool stays = std::ranges::count(journal.moves, member, &Move::to) > 0;
  const bool had_data = std::ranges::count(journal.moves, member, &Move::from) > 0;
  if (!stays) return std::optional<FileOwner>();
  WARDEN_ASSIGN_OR_RETURN(const FileOwner own, files.Owner(journal.data_dir));
  WARDEN_ASSIGN_OR_RETURN(const FileOwner wanted, files.Owner(journal.staging.data_dir));
  const bool fits = own.user == wanted.user || wanted.user == 0 || (own.user == 0 && had_data);
  // Another user than root has created the new data in the directory, as its etcd will.
  if (fits || !IsRoot()) return std::optional<FileOwner>();
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(journal.data_dir));
  for (const DirectoryEntry& entry : entries) {
    // In a mount point, the journals and the new data are inside.
    const bool is_expected = entry.name.starts_with("restore-") || entry.name == "restore.lock" ||
                             entry.name.starts_with("member") || entry.name == "lost+found";
    if (is_expected) continue;
    // The directory of another user can let etcd's group or every user create files.
    if (own.user != 0) return std::optional<FileOwner>();
    return Status(Code::kFailedPrecondition,
                  journal.data_dir.string() + " belongs to root and has " +
                      ToSingleLine(entry.name, 64) +
                      ", which is not etcd's: change its owner to the etcd user, or undo the "
                      "restore and choose another --data-dir");
  }
  return std::optional(own);
}

// The first step of the swap: what it will rename, and that nothing has changed that it goes by.
Status BeginSwap(Journal& journal, const Plan& plan, const Env& env) {
  Files& files = env.files;
  const MemberDirectories place = PlaceOf(journal);
  WARDEN_ASSIGN_OR_RETURN(const OldData old, FindOldData(files, place));
  WARDEN_RETURN_IF_ERROR(CheckMounts(journal, old));
  WARDEN_RETURN_IF_ERROR(CheckStagingIsThere(files, journal, plan));
  WARDEN_ASSIGN_OR_RETURN(journal.moves, PlanMoves(files, journal.id, place, old));
  WARDEN_ASSIGN_OR_RETURN(journal.owner_before, OwnerToChange(files, journal));
  return SaveState(files, journal, RunState::kSwapping);
}

// Back from wherever the swap was.
Status TakeBack(Journal& journal, const Env& env) {
  Files& files = env.files;
  WARDEN_RETURN_IF_ERROR(CheckIsDown(journal.peer_urls, journal.data_dir, env).status());
  WARDEN_RETURN_IF_ERROR(CheckNobodyRunsAside(files, journal));
  WARDEN_RETURN_IF_ERROR(CheckOldIsKept(files, journal));
  if (journal.state != RunState::kUndoing) {
    WARDEN_RETURN_IF_ERROR(FindLastMove(files, journal));
    WARDEN_RETURN_IF_ERROR(AdoptLog(files, journal));
  }
  WARDEN_RETURN_IF_ERROR(SaveState(files, journal, RunState::kUndoing));
  for (auto move = journal.moves.rbegin(); move != journal.moves.rend(); ++move) {
    env.progress.Step("renaming " + move->to.string() + " back to " + move->from.string());
  }
  WARDEN_RETURN_IF_ERROR(TakeBackMoves(files, journal));
  if (journal.owner_before) {
    WARDEN_RETURN_IF_ERROR(files.ChangeOwner(journal.data_dir, *journal.owner_before));
  }
  return CheckNobodyRunsAside(files, journal);
}

}  // namespace

Result<std::optional<Journal>> FindBegun(Files& files, const RunOptions& options) {
  const MemberDirectories* place = options.plan.PlaceOf(options.member);
  if (place == nullptr) return std::optional<Journal>();
  WARDEN_ASSIGN_OR_RETURN(const std::vector<Journal> journals,
                          FindJournals(files, place->data_dir));
  const std::string digest = DigestOf(options.plan);
  for (const Journal& journal : journals) {
    const bool is_of_plan = journal.plan_digest == digest;
    if (journal.is_over() && journal.writer_user) continue;
    WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
    if (!journal.is_over()) {
      const bool is_ours = is_of_plan && journal.member == options.member;
      if (is_ours && journal.state != RunState::kUndoing) return std::optional(journal);
      return RefuseBeside(journal);
    }
    if (is_of_plan && journal.state == RunState::kDone && !options.again) {
      return RefuseAgain(journal, options.member);
    }
  }
  return std::optional<Journal>();
}

Result<Journal> Prepare(const RunOptions& options, const Env& env) {
  return Preparation(options, env).Run();
}

Status Swap(Journal& journal, const Plan& plan, const Env& env) {
  if (journal.state >= RunState::kSwapped) return {};
  if (journal.state < RunState::kReady) {
    return {Code::kInternal, "a restore that is writing cannot be swapped"};
  }
  Files& files = env.files;
  // Also if it was begun before: who knows what was started since.
  WARDEN_RETURN_IF_ERROR(
      CheckIsDown(PeerUrlsOf(plan, journal.member), journal.data_dir, env).status());
  WARDEN_RETURN_IF_ERROR(CheckNobodyRunsAside(files, journal));
  if (journal.state == RunState::kReady) WARDEN_RETURN_IF_ERROR(BeginSwap(journal, plan, env));
  if (journal.owner_before) {
    WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, files.Owner(journal.staging.data_dir));
    WARDEN_RETURN_IF_ERROR(files.ChangeOwner(journal.data_dir, owner));
  }
  for (const Move& move : journal.moves) {
    env.progress.Detail("renaming " + move.from.string() + " to " + move.to.string());
  }
  WARDEN_RETURN_IF_ERROR(MakeMoves(files, journal));
  WARDEN_RETURN_IF_ERROR(CheckNobodyRunsAside(files, journal));
  return SaveState(files, journal, RunState::kSwapped);
}

Status Finish(Journal& journal, const Env& env) {
  if (journal.state == RunState::kDone) return {};
  Files& files = env.files;
  if (journal.state != RunState::kSwapped) {
    return {Code::kInternal, "a restore that is " + std::string(RunStateName(journal.state)) +
                                 " cannot be finished"};
  }
  WARDEN_RETURN_IF_ERROR(files.Stat(datadir::DatabaseIn(journal.data_dir)).status());
  journal.ended = env.clock.Now();
  journal.error.clear();
  RemoveEmptyStaging(files, journal);
  WARDEN_RETURN_IF_ERROR(SaveState(files, journal, RunState::kDone));
  for (const Path& kept : KeptIn(journal)) {
    env.progress.Step("the old data is kept in " + kept.string());
  }
  env.progress.Detail("report saved in " + JournalPath(journal).string());
  return {};
}

Status Undo(Journal& journal, const Env& env) {
  if (journal.state == RunState::kUndone) return {};
  WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
  Files& files = env.files;
  if (journal.state < RunState::kSwapping) {
    WARDEN_RETURN_IF_ERROR(SaveState(files, journal, RunState::kUndoing));
    env.progress.Step("removing what was written in " + journal.staging.data_dir.string());
    WARDEN_RETURN_IF_ERROR(RemoveStaging(files, journal));
  } else if (journal.moves.empty()) {
    // An undo that was interrupted before the swap.
    WARDEN_RETURN_IF_ERROR(RemoveStaging(files, journal));
  } else {
    WARDEN_RETURN_IF_ERROR(TakeBack(journal, env));
  }
  journal.ended = env.clock.Now();
  return SaveState(files, journal, RunState::kUndone);
}

Status Redo(Journal& journal, const Env& env) {
  Files& files = env.files;
  WARDEN_RETURN_IF_ERROR(CheckIsDown(journal.peer_urls, journal.data_dir, env).status());
  WARDEN_RETURN_IF_ERROR(ForgetMovesTakenBack(files, journal));
  WARDEN_RETURN_IF_ERROR(SaveState(files, journal, RunState::kSwapping));
  env.progress.Step("putting the restored data back into " + journal.data_dir.string());
  WARDEN_RETURN_IF_ERROR(MakeMoves(files, journal));
  if (journal.owner_before) {
    WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, files.Owner(journal.data_dir / "member"));
    WARDEN_RETURN_IF_ERROR(files.ChangeOwner(journal.data_dir, owner));
  }
  WARDEN_RETURN_IF_ERROR(CheckNobodyRunsAside(files, journal));
  return SaveState(files, journal, RunState::kSwapped);
}

}  // namespace warden::restore
