#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/cluster/endpoint.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/etcd/lock.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/survey.h"
#include "exporter/etcd/upkeep.h"
#include "exporter/machine/preflight.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/disk_room.h"
#include "exporter/upkeep/reclaim.h"

namespace warden::cli {
namespace {

const Row kDefragmentHeader = {"MEMBER", "DB SIZE", "RECLAIMABLE", "ACTION", "REASON"};

struct DefragmentFlags {
  ConnectionFlags connection;
  FormatFlag format;
  std::vector<std::string> members;
  std::vector<std::string> ignored;
  std::string compact_after;
  int free_percent = 20;
  bool plan = false;
};

Result<upkeep::ReclaimOptions> ReadReclaimOptions(const DefragmentFlags& flags) {
  for (const std::string& check : flags.ignored) {
    if (check == upkeep::kQuorumCheck || check == upkeep::kMembersCheck ||
        check == upkeep::kVersionsCheck || check == machine::kSpaceCheck) {
      continue;
    }
    return Status(
        Code::kInvalidArgument,
        "--ignore " + check + ": only quorum, members, versions and space can be ignored");
  }
  if (flags.free_percent < 0 || flags.free_percent > 100) {
    return Status(Code::kInvalidArgument, "--min-free: must be from 0 to 100 percent");
  }
  upkeep::ReclaimOptions options;
  options.selection = {.members = flags.members,
                       .free_percent = flags.free_percent,
                       .ignored = {flags.ignored.begin(), flags.ignored.end()}};
  if (!flags.compact_after.empty()) {
    WARDEN_ASSIGN_OR_RETURN(options.compact_after,
                            ParseDuration(flags.compact_after).WithContext("--compact-after"));
  }
  return options;
}

// etcd counts the pages that a compaction has freed only after later writes, so a quiet cluster can
// have more to reclaim than it reports.
std::string ExplainSkippedMembers(int free_percent) {
  return fmt::format(
      "Members with less than {} % reclaimable space are skipped. Add --min-free 0 to include "
      "them, for example right after a compaction, or --compact-after 5m to compact first.\n",
      free_percent);
}

// Prints the size of each database and what the command would do with it.
int PrintPlan(Console& console, const DefragmentFlags& flags, const upkeep::ReclaimPlan& plan) {
  using Kind = upkeep::MemberAction::Kind;
  std::vector<Row> rows;
  Json json = Json::array();
  for (const auto& [space, kind, reason] : plan.actions) {
    const std::string action = kind == Kind::kNone     ? "none"
                               : kind == Kind::kRefuse ? "refuse"
                                                       : "defragment";
    rows.push_back({space.member.name, FormatBytes(space.file_bytes), FormatBytes(space.free_bytes),
                    action, reason});
    json.push_back({{"member", space.member.name},
                    {"member_id", FormatId(space.member.id)},
                    {"file_bytes", space.file_bytes},
                    {"free_bytes", space.free_bytes},
                    {"action", action},
                    {"reason", reason}});
  }
  if (console.is_screen()) {
    console.out << "Would defragment "
                << std::ranges::count(plan.actions, Kind::kDefragment, &upkeep::MemberAction::kind)
                << " of " << Count(plan.actions.size(), "member") << ".\n";
    const auto gains_little = [&](const upkeep::MemberAction& each) {
      return each.kind == Kind::kNone && each.space.FreePercent() < flags.free_percent;
    };
    if (!flags.compact_after.empty()) {
      console.out << "RECLAIMABLE does not include the space that the compaction will free.\n";
    } else if (std::ranges::any_of(plan.actions, gains_little)) {
      console.out << ExplainSkippedMembers(flags.free_percent);
    }
    console.out << "\n";
  }
  Print(console, flags.format.format(), kDefragmentHeader, rows, json);
  const bool has_checks =
      !plan.checks.empty() || (console.is_verbose && !plan.passed_checks.empty());
  if (console.is_screen() && has_checks) console.out << "\n" << std::flush;
  ConsoleProgress progress(console, console.err);
  for (const std::string& line : plan.passed_checks) progress.Detail(line);
  for (const std::string& line : plan.checks) progress.Step(line);
  return plan.refusal.ok() ? kSuccess : kFailed;
}

Json DefragmentedToJson(const std::vector<upkeep::Defragmented>& done) {
  Json json = Json::array();
  for (const upkeep::Defragmented& each : done) {
    json.push_back({{"member", each.member},
                    {"bytes_before", each.bytes_before},
                    {"bytes_after", each.bytes_after},
                    {"seconds", ToSeconds(each.duration)}});
  }
  return json;
}

// `done` gets the members that were defragmented.
int Reclaim(Console& console, const DefragmentFlags& flags, const upkeep::ReclaimOptions& options,
            const ConnectionFlags::Target& target, const std::stop_token& stop,
            std::vector<upkeep::Defragmented>& done) {
  const SystemClock clock;
  const auto cluster = etcd::MakeCluster(target.options, clock);
  const auto upkeep = etcd::MakeUpkeep(target.options, clock);
  const bool is_json = flags.format.format() == Format::kJson;
  ConsoleProgress progress(console, is_json ? console.err : console.out);
  PosixFiles files;
  const auto installed = machine::FindInstalled(files, machine::ThisMachine());
  const auto check_room = [&](const upkeep::MemberSpace& space) {
    return upkeep::CheckRoomToDefragment(files, installed, space);
  };
  const upkeep::DefragmentContext context{
      .env = {.clock = clock, .progress = progress, .stop = stop},
      .cluster = *cluster,
      .upkeep = *upkeep,
      .look_timeout = target.timeout,
      .quota_bytes = target.cluster.quota_backend_bytes,
      .check_room = check_room};
  const auto plan = upkeep::PlanReclaim(options, context);
  if (!plan.ok()) return Fail(console, kFailed, plan.error());
  if (flags.plan) return PrintPlan(console, flags, *plan);
  if (!plan->readiness.ok()) return Fail(console, kFailed, plan->readiness);
  const auto lock = upkeep::MakeMemberLock(target.options, clock);
  const auto result = upkeep::ExecuteReclaim(options, context, *lock);
  if (!result.ok()) return Fail(console, kFailed, result.error());
  done = result->members;
  if (console.is_screen() && done.empty() && result->status.ok() && flags.free_percent > 0)
    console.out << ExplainSkippedMembers(flags.free_percent);
  if (is_json) console.out << DumpJson(DefragmentedToJson(result->members), 2) << "\n";
  return result->status.ok() ? kSuccess : Fail(console, kFailed, result->status);
}

int RunDefragment(Console& console, const DefragmentFlags& flags, const Clock& /*clock*/,
                  const ConnectionFlags::Target& target) {
  const Interruption interruption;
  const auto options = ReadReclaimOptions(flags);
  if (!options.ok()) return Fail(console, kUsage, options.error());
  std::vector<upkeep::Defragmented> done;
  return Reclaim(console, flags, *options, target, interruption.token(), done);
}

int RunDefrag(Console& console, const DefragmentFlags& flags, const Clock& clock,
              const ConnectionFlags::Target& target) {
  const Interruption interruption;
  auto options = ReadReclaimOptions(flags);
  if (!options.ok()) return Fail(console, kUsage, options.error());
  const auto cluster = ConnectToChosen(flags.connection, target, clock);
  if (!cluster.ok()) return Fail(console, kFailed, cluster.error());
  const etcd::ClusterView view = (*cluster)->Observe(AfterTimeout(target, clock))->Wait();
  auto urls =
      upkeep::SelectEndpoints(view, flags.connection.wants_all_members(), *options->selection);
  if (!urls.ok()) return Fail(console, kFailed, urls.error());
  std::vector<upkeep::Defragmented> done;
  const int exit_code = Reclaim(console, flags, *options, target, interruption.token(), done);
  if (flags.format.format() == Format::kJson) return exit_code;
  for (const upkeep::Defragmented& each : done) {
    console.out << "Finished defragmenting etcd member[" << (*urls)[each.member] << "]. took "
                << FormatDuration(std::chrono::ceil<Milliseconds>(each.duration)) << "\n";
  }
  return exit_code;
}

void DeclareReclaimFlags(CLI::App& app, DefragmentFlags& flags) {
  app.add_flag("--dry-run", flags.plan, "Only print the database sizes and planned steps");
  app.add_flag("--yes")->description("Accepted for consistency; this command never prompts");
  app.add_option("--ignore", flags.ignored,
                 "Continue even if this check fails: quorum, members, versions, space")
      ->delimiter(',')
      ->type_name("CHECK");
  flags.format.Declare(app);
}

}  // namespace

Run DeclareDefrag(CLI::App& app) {
  auto flags = std::make_shared<DefragmentFlags>();
  flags->free_percent = 0;
  flags->connection.Declare(app, "5s", {.limits_requests = true, .has_all_members = true});
  DeclareReclaimFlags(app, *flags);
  app.footer(
      "For etcdctl compatibility; prefer `defragment`. Defragments the members at the given\n"
      "endpoints regardless of free space. Blocks writes in a cluster of one or two members.");
  return OnTarget(std::move(flags), RunDefrag, setup::IfConfigDenied::kUseDefaultAddress);
}

Run DeclareDefragment(CLI::App& app) {
  auto flags = std::make_shared<DefragmentFlags>();
  flags->connection.Declare(app, "5s", {.limits_requests = true});
  app.add_option("--member", flags->members, "Name or ID of a member. Default: all members")
      ->delimiter(',')
      ->type_name("NAME");
  app.add_option("--min-free", flags->free_percent,
                 "Skip members with less than this percentage of free space. Ignored with "
                 "--compact-after or during a NOSPACE alarm")
      ->transform(DropLeadingZeros)
      ->capture_default_str();
  app.add_option("--compact-after", flags->compact_after,
                 "Wait this long (for example 5m), then compact all history from before the wait")
      ->type_name("DURATION");
  DeclareReclaimFlags(app, *flags);
  app.footer(
      "Defragments one member at a time, leader last, while the others are in sync and have a\n"
      "quorum. Clears the NOSPACE alarm if enough space was freed. Requires the etcd root role.\n"
      "Avoid running it during a backup: the member is unresponsive until the backup ends.");
  return OnTarget(std::move(flags), RunDefragment);
}

}  // namespace warden::cli
