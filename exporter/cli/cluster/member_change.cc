// `member remove`, `add`, `promote` and `update`, and `move-leader`.
#include "exporter/upkeep/member_change.h"

#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/prompt.h"
#include "exporter/base/text.h"
#include "exporter/cli/cluster/member_session.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/confirm.h"
#include "exporter/cli/output/output.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/readiness.h"
#include "exporter/upkeep/stale_members.h"

namespace warden::cli {
namespace {

using ChangeKind = upkeep::MemberChange::Kind;

struct ChangeFlags {
  ConnectionFlags connection;
  FormatFlag format;
  upkeep::MemberChange change;
  std::vector<std::string> ignored;
  std::string timeout;
  bool dry_run = false;
  bool yes = false;
  bool learner = true;
};

void PrintChange(Console& console, const ChangeFlags& flags, const upkeep::ChangePlan& plan) {
  const etcd::Member& member = plan.member;
  if (flags.format.format() == Format::kJson) {
    const Json json = {{"id", member.id == 0 ? Json() : Json(FormatId(member.id))},
                       {"name", member.name},
                       {"peer_urls", member.peer_urls},
                       {"is_learner", member.is_learner},
                       {"summary", plan.summary},
                       {"changed", plan.is_needed && !flags.dry_run},
                       {"settings", plan.settings}};
    console.out << DumpJson(json, 2) << "\n";
    return;
  }
  if (plan.is_needed) console.out << (flags.dry_run ? "nothing was changed\n" : "done\n");
  for (const std::string& line : plan.settings) console.verbatim() << line << "\n";
  for (const Remedy& step : plan.next_steps) console.out << step.Format(console.printer) << "\n";
}

Status ChangeMember(Console& console, const ChangeFlags& flags, const Clock& clock,
                    const ConnectionFlags::Target& target) {
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout,
                          ParseDuration(flags.timeout).WithContext("--timeout"));
  if (!flags.learner) {
    return {Code::kInvalidArgument, "--learner=false: a new member is always a learner",
            "use `member promote` to make it a voting member"};
  }
  upkeep::MemberChange change = flags.change;
  change.ignored = {flags.ignored.begin(), flags.ignored.end()};
  MemberSession session(console, flags.format.format(), target, clock, timeout);
  const upkeep::MemberContext& context = session.context();
  ProgressSink& progress = context.env.progress;
  WARDEN_ASSIGN_OR_RETURN(upkeep::Look cluster_state, upkeep::Membership(context).LookNow());
  if (change.kind == ChangeKind::kUpdate) {
    SystemResolver resolver(clock);
    upkeep::FindClosedUrls(cluster_state, change.peer_urls, resolver, clock, context.env.stop);
  }
  if (change.kind == ChangeKind::kRemove) {
    // This comes first, because stale members distort the plan's count of voting members.
    WARDEN_ASSIGN_OR_RETURN(const etcd::Member* member, cluster_state.FindNamed(change.member));
    WARDEN_RETURN_IF_ERROR(
        upkeep::CheckIsNotStale(member->id, cluster_state, context.cluster, context.env)
            .WithContext("remove " + change.member));
  }
  WARDEN_ASSIGN_OR_RETURN(upkeep::ChangePlan plan, upkeep::PlanChange(change, cluster_state));
  progress.Step((plan.is_needed ? "plan: " : "") + plan.summary);
  if (!flags.dry_run) {
    // Scripts that were written for etcdctl have no --yes.
    if (change.kind == ChangeKind::kRemove && !flags.yes && InputIsTerminal()) {
      WARDEN_RETURN_IF_ERROR(Confirm(console, context.env.stop));
    }
    const auto lock = upkeep::MakeMemberLock(target.options, clock);
    WARDEN_ASSIGN_OR_RETURN(plan, upkeep::ExecuteChange(change, plan, context, *lock, progress));
  }
  PrintChange(console, flags, plan);
  return {};
}

int RunChange(Console& console, const ChangeFlags& flags, const Clock& clock,
              const ConnectionFlags::Target& target) {
  const Status done = ChangeMember(console, flags, clock, target);
  return done.ok() ? kSuccess : FailOnFlags(console, done);
}

// `checks` lists the safety checks that --ignore accepts.
Run DeclareChange(CLI::App& app, ChangeKind kind, const std::vector<std::string>& checks) {
  auto flags = std::make_shared<ChangeFlags>();
  const bool is_add = kind == ChangeKind::kAdd;
  flags->change.kind = kind;
  flags->timeout = kind == ChangeKind::kPromote ? "10m" : "1m";
  app.add_option("member", flags->change.member,
                 is_add ? "Name of the new member" : "Name or ID of the member")
      ->required()
      ->type_name(is_add ? "NAME" : "NAME|ID");
  flags->connection.Declare(app, "5s", {.limits_requests = true});
  if (is_add || kind == ChangeKind::kUpdate) {
    app.add_option("--peer-urls", flags->change.peer_urls,
                   "Comma-separated peer URLs for the member")
        ->required()
        ->delimiter(',')
        ->allow_extra_args(false)
        ->type_name("URL");
  }
  if (is_add) {
    app.add_flag("--learner", flags->learner,
                 "For etcdctl compatibility; new members are always learners");
  }
  app.add_flag("--dry-run", flags->dry_run, "Only check and print the change");
  app.add_flag("--yes", flags->yes, "Skip the confirmation prompt (only `member remove` prompts)");
  if (!checks.empty()) DeclareIgnore(app, flags->ignored, checks);
  app.add_option("--timeout", flags->timeout, "How long to wait for the change to take effect")
      ->type_name("DURATION")
      ->capture_default_str();
  flags->format.Declare(app);
  return OnTarget(std::move(flags), RunChange);
}

}  // namespace

Run DeclareMemberRemove(CLI::App& app) {
  app.footer(
      "Refuses a removal that would reduce fault tolerance. Requires a quorum and the etcd root\n"
      "role. To give a member fresh data, use `member replace`.");
  return DeclareChange(app, ChangeKind::kRemove, {"tolerance", "corrupt"});
}

Run DeclareMemberAdd(CLI::App& app) {
  app.footer("The new member does not count towards quorum until you run `member promote`.");
  return DeclareChange(app, ChangeKind::kAdd, {"members", "versions"});
}

Run DeclareMemberPromote(CLI::App& app) {
  app.footer("Waits for the learner to catch up, promotes it, and verifies its data.");
  return DeclareChange(app, ChangeKind::kPromote, {});
}

Run DeclareMemberUpdate(CLI::App& app) {
  app.footer("Only updates the member list. Change etcd's own flags and certificates separately.");
  return DeclareChange(app, ChangeKind::kUpdate, {"tolerance"});
}

Run DeclareMoveLeader(CLI::App& app) {
  app.footer("The endpoints do not have to include the leader.");
  return DeclareChange(app, ChangeKind::kMoveLeader, {});
}

}  // namespace warden::cli
