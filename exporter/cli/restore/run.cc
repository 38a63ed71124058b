#include <memory>
#include <optional>
#include <ostream>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/number.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/plan_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/cli/restore/kubeadm.h"
#include "exporter/cli/restore/recover.h"
#include "exporter/restore/member_restore.h"
#include "exporter/restore/run/preflight.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::cli {
namespace {

constexpr const char* kIgnoredChecks =
    "cluster, data-dir, log, peers-down, space, flags, force-new-cluster, version, "
    "peer-certificate, address, ca, encryption, api-server";

struct RestoreRunFlags {
  PlanFlags make;
  KubeadmFlags kubeadm;
  FormatFlag format;
  AllMembersFlags all;
  std::string plan;
  std::string member;
  std::string snapshot;
  std::string tool;
  std::string owner;
  std::vector<std::string> ignored;
  bool again = false;
};

// "UID:GID", as numbers: the names of a machine that lost its disk may be gone as well.
Result<std::optional<FileOwner>> ParseOwner(const std::string& text) {
  if (text.empty()) return std::optional<FileOwner>();
  std::string_view rest = text;
  const auto user = TakeNumber<std::uint32_t>(rest);
  const bool has_group = rest.starts_with(':');
  const auto group = ParseNumber<std::uint32_t>(rest.substr(has_group ? 1 : 0));
  if (user && has_group && group) return std::optional(FileOwner{.user = *user, .group = *group});
  return BadFlags("--owner " + text + ": specify two numbers, UID:GID, as `id` prints them");
}

// Makes a plan from the flags.
Result<restore::Plan> PlanOfFlags(Console& console, const RestoreRunFlags& flags,
                                  const std::stop_token& stop) {
  CommandEnv command(console, "");
  WARDEN_ASSIGN_OR_RETURN(restore::Plan plan, flags.make.Make(command, stop));
  if (plan.cluster.members.size() == 1) return plan;
  return BadFlags("without --plan only a single-member cluster can be restored; the new one has " +
                  std::to_string(plan.cluster.members.size()) +
                  ": make one plan with `restore plan` for all of them, or name one member with "
                  "--initial-cluster");
}

Result<restore::Plan> ChoosePlan(Console& console, const RestoreRunFlags& flags, const Env& env) {
  if (flags.plan.empty() && !flags.make.given()) {
    return BadFlags("either --plan FILE or a snapshot is needed");
  }
  if (!flags.plan.empty() && flags.make.given()) {
    return BadFlags("with --plan, specify this host's copy of the snapshot with --snapshot FILE");
  }
  if (flags.plan.empty()) return PlanOfFlags(console, flags, env.stop);
  WARDEN_RETURN_IF_ERROR(flags.make.CheckUnused());
  return restore::LoadPlan(env.files, flags.plan);
}

Result<restore::RunOptions> MakeOptions(Console& console, const RestoreRunFlags& flags,
                                        const Env& env) {
  WARDEN_RETURN_IF_ERROR(flags.kubeadm.Check());
  restore::RunOptions options;
  for (const std::string& check : flags.ignored) {
    if (!restore::CanBeIgnored(check)) {
      return BadFlags("--ignore " + check +
                      ": only these checks can be ignored: " + kIgnoredChecks);
    }
  }
  WARDEN_ASSIGN_OR_RETURN(options.owner, ParseOwner(flags.owner));
  WARDEN_ASSIGN_OR_RETURN(options.plan, ChoosePlan(console, flags, env));
  const bool is_of_all = flags.kubeadm.dry_run() && flags.kubeadm.chosen() && flags.member.empty();
  if (is_of_all) return options;
  WARDEN_ASSIGN_OR_RETURN(options.member, restore::ChooseMember(options.plan, flags.member));
  options.snapshot = flags.snapshot;
  options.again = flags.again;
  options.tool = flags.tool;
  options.ignored = flags.ignored;
  restore::PlacementOptions placement{.manifests = flags.kubeadm.manifests_dir(),
                                      .saves_plan = flags.plan.empty(),
                                      .is_preview = flags.kubeadm.dry_run()};
  WARDEN_RETURN_IF_ERROR(flags.make.ParseDirectories(placement.data_dirs, placement.wal_dirs));
  WARDEN_RETURN_IF_ERROR(restore::PlaceMember(options, placement, env));
  return options;
}

Status PreviewRun(const restore::RunOptions& options, const Env& env) {
  if (const Status opened = snapshot::OpenStoredFile(env.files, options.snapshot).status();
      !opened.ok()) {
    env.progress.Note("the run will need the snapshot: " + opened.message());
  }
  return restore::PreviewMember(options, env);
}

int Report(Console& console, const RestoreRunFlags& flags, const restore::Journal& journal) {
  if (flags.format.format() == Format::kJson) {
    console.out << DumpJson(restore::ToJson(journal), restore::kPlanIndent) << "\n";
  } else if (!flags.kubeadm.chosen()) {  // whose last step says so
    console.out << "member " << journal.member << " is restored in " << journal.data_dir.string()
                << "; start etcd once all members are restored\n";
  }
  return kSuccess;
}

Status CompleteForAll(const RestoreRunFlags& flags, recover::Options& options) {
  if (flags.plan.empty())
    return BadFlags("--all-members needs --plan FILE; or use `recover --from`");
  WARDEN_RETURN_IF_ERROR(flags.make.CheckUnused());
  WARDEN_ASSIGN_OR_RETURN(const restore::LocalOptions kubeadm, flags.kubeadm.Options());
  PosixFiles files;
  WARDEN_ASSIGN_OR_RETURN(options.plan, restore::LoadPlan(files, flags.plan));
  options.source = {.source = flags.snapshot, .fetch = flags.make.identity().ForFetch()};
  options.ignored = flags.ignored;
  options.timeout = kubeadm.timeout;
  options.is_preview = flags.kubeadm.dry_run();
  return {};
}

int RunRestoreRun(Console& console, const RestoreRunFlags& flags) {
  if (flags.all.given()) {
    return flags.all.Run(console, {.format = flags.format.format(), .asks = !flags.kubeadm.yes()},
                         [&](recover::Options& options) { return CompleteForAll(flags, options); });
  }
  const Interruption interruption;
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  ConsoleProgress progress(console,
                           flags.format.format() == Format::kJson ? console.err : console.out);
  const Env env{.files = files, .progress = progress, .stop = interruption.token()};
  Result<restore::RunOptions> options = MakeOptions(console, flags, env);
  if (!options.ok()) return FailOnFlags(console, options.error());
  if (flags.kubeadm.dry_run()) {
    const Status ready = options->member.empty() ? Status() : PreviewRun(*options, env);
    if (!ready.ok()) return Fail(console, kFailed, ready);
    if (flags.format.format() == Format::kJson) {
      PrintLine(console, Format::kJson, "",
                {{"dry_run", true}, {"plan", restore::ToJson(options->plan)}});
      return kSuccess;
    }
    return flags.kubeadm.chosen() ? DescribeRestoreKubeadm(console, flags.kubeadm, options->plan)
                                  : kSuccess;
  }
  auto member =
      restore::MemberRestore::Prepare(*std::move(options), flags.make.identity().file(), env);
  if (!member.ok()) return Fail(console, kFailed, member.error());
  if (flags.kubeadm.chosen()) {
    if (const Status can = flags.kubeadm.CheckCanAsk(); !can.ok())
      return Fail(console, kUsage, can);
  }
  const Result<restore::Journal> journal =
      flags.kubeadm.chosen() ? flags.kubeadm.Execute(console, *member, env) : member->Execute();
  return journal.ok() ? Report(console, flags, *journal) : Fail(console, kFailed, journal.error());
}

}  // namespace

Run DeclareRestoreRun(CLI::App& app) {
  auto flags = std::make_shared<RestoreRunFlags>();
  flags->make.Declare(app, "SNAPSHOT");  // --snapshot is a flag: see PositionalName
  app.add_option("--plan", flags->plan, "Plan file from `restore plan`")->type_name("FILE");
  app.add_option("--member,--name", flags->member, "Name of the member on this host")
      ->type_name("NAME");
  app.add_option("--snapshot", flags->snapshot,
                 "Snapshot file on this host; default: the path in the plan")
      ->type_name("FILE");
  app.add_flag("--again", flags->again, "Repeat a completed restore with the same plan");
  app.add_option("--with-tool", flags->tool,
                 "Write the data directory with this etcdutl or etcdctl binary")
      ->type_name("PATH");
  app.add_option(
         "--owner", flags->owner,
         "Owner of the new data; default: the etcd service user, or the old directory's owner")
      ->type_name("UID:GID");
  app.add_option("--ignore", flags->ignored,
                 std::string("Continue even if this check fails: ") + kIgnoredChecks)
      ->delimiter(',')
      ->type_name("CHECK");
  flags->kubeadm.Declare(app);
  flags->all.Declare(
      app, {"SNAPSHOT", "--member", "--again", "--with-tool", "--owner", "--data-dir", "--wal-dir",
            "--stop-after", "--peers-stopped", "--manifests-dir", "--cacert", "--cert", "--key"});
  flags->format.Declare(app);
  app.footer(
      "Runs a manual restore. In most cases, use `recover` instead.\n"
      "Writes and verifies the new data next to the data directory DIR, then swaps it in. The\n"
      "old data is kept as DIR.pre-restore-TIME, and other files in DIR are untouched. Rerun\n"
      "the command to resume after an interruption, or use `restore undo` to roll back.");
  return [flags](Console& console) { return RunRestoreRun(console, *flags); };
}

}  // namespace warden::cli
