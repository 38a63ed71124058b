// `recover`: diagnoses a broken cluster and repairs it on all hosts.
#include "exporter/cli/restore/recover.h"

#include <memory>
#include <ostream>
#include <utility>

#include "exporter/backup/client.h"
#include "exporter/base/deployment.h"
#include "exporter/base/interruption.h"
#include "exporter/base/process.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/plan_flags.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/confirm.h"
#include "exporter/recover/agent.h"
#include "exporter/recover/daemon_agent.h"
#include "exporter/recover/daemon_store.h"
#include "exporter/recover/recovery.h"
#include "exporter/remote/connection.h"
#include "exporter/restore/run/preflight.h"
#include "exporter/salvage/salvage.h"
#include "exporter/workload/containers.h"

namespace warden::cli {
namespace {

// Long enough for a daemon to reconnect at its second attempt.
constexpr Seconds kBackupRetryTimeout{20};

struct RecoverFlags {
  ConnectionFlags connection;
  SshFlags ssh;
  MomentFlags moment;
  IdentityFlag identity;
  FormatFlag format;
  std::string from;
  std::string from_member;
  std::string base;
  std::string destination;
  std::string bump = "auto";
  std::string timeout = "10m";
  std::string report;
  std::string distribution;
  std::vector<std::string> gone;
  std::vector<std::string> ignored;
  bool unproven = false;
  bool allow_partial = false;
  bool dry_run = false;
  bool yes = false;
  bool undo = false;
  bool no_ssh = false;
};

Result<std::string> TakeBackupAfterRecovery(Console& console, const ConfigFlags& config,
                                            Milliseconds timeout, const std::stop_token& stop) {
  CommandEnv command(console);
  WARDEN_ASSIGN_OR_RETURN(const BackupTarget target, LoadTarget(config, console));
  WARDEN_ASSIGN_OR_RETURN(const backup::Job job,
                          RunBackupJob(command, target,
                                       {.trigger = {.needed_by = "a recovery"},
                                        .order = {.backup_class = std::string(config::kManualClass),
                                                  .may_cross_floor = true}},
                                       timeout, stop, kBackupRetryTimeout));
  if (job.state == backup::JobState::kSucceeded) return Join(job.backup_ids, " ");
  return job.failure();
}

// Scripts depend on the piped table, so only a terminal gets the more familiar words.
Table RewordForScreen(Table table) {
  const std::map<std::string, std::string> words = {{"this machine", "this host"},
                                                    {"works", "healthy"},
                                                    {"runs", "running"},
                                                    {"whole", "intact"}};
  table.header.at(1) = "LOCATION";
  for (Row& row : table.rows) {
    for (std::size_t column = 1; column < row.size(); ++column) {
      if (words.contains(row[column])) row[column] = words.at(row[column]);
    }
  }
  return table;
}

// On a terminal, the findings come first, so that the losses appear right above the prompt.
std::string FormatProposal(recover::Proposal proposal, std::size_t columns,
                           const CommandPrinter& printer) {
  const Table members{proposal.table.front(),
                      {proposal.table.begin() + 1, proposal.table.end()},
                      {"CERT", "FREE", "ETCD"}};
  std::string text;
  if (columns == 0) {
    text = FormatTable(members.header, members.rows);
  } else {
    for (const Remedy& line : std::exchange(proposal.findings, {}))
      text += line.Format(printer) + "\n";
    text += (text.empty() ? "" : "\n") + FormatColumns(RewordForScreen(members), columns) + "\n";
  }
  for (const std::string& line : recover::Describe(proposal, printer)) text += line + "\n";
  if (!proposal.changes() && proposal.blockers.size() == 1) return text;  // printed as the error
  for (const Status& each : proposal.blockers) text += "FAULT  " + each.Format(printer) + "\n";
  return text;
}

// Returns the report's path. If no file was specified and the current directory is not writable,
// falls back to the scratch directory.
Result<Files::Path> WriteReport(const std::string& named, const std::string& text, WallTime now) {
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const std::string name = "recover-" + backup::MakeId(now, 0).substr(0, 15) + "Z.txt";
  Files::Path path = named.empty() ? name : named;
  Status written = WriteAtomically(files, path, text);
  if (!written.ok() && named.empty()) {
    path = ScratchDirectory() / name;
    written = WriteAtomically(files, path, text);
  }
  if (!written.ok()) return written.WithContext("write the report");
  return path;
}

Status ExecuteRecovery(Console& console, recover::Recovery& recovery, const std::string& plan,
                       const RecoverCommandOptions& command_options, ProgressSink& progress,
                       Json& json) {
  Status done = recovery.Execute();
  std::vector<std::string> outcome = {recovery.proposal().outcome};
  for (const recover::NextStep& step : recovery.proposal().next_steps)
    outcome.push_back("NEXT   " + step.text.Format(console.printer) + step.command);
  if (!done.ok()) outcome = {"FAILED: " + done.Format(console.printer)};
  const Result<Files::Path> report = WriteReport(
      command_options.report,
      plan + "\n" + Join(recovery.Transcript(), "\n") + "\n" + Join(outcome, "\n") + "\n",
      SystemClock().Now());
  json = recovery.ProposalJson();
  json["report"] = report.ok() ? Json(report->string()) : Json();
  if (report.ok()) Note(console, "the report is in " + report->string());
  WARDEN_RETURN_IF_ERROR(done);
  progress.Step(outcome.front());
  for (const recover::NextStep& step : recovery.proposal().next_steps) {
    const std::string text = "NEXT   " + step.text.Format(console.printer);
    progress.Step(step.command.empty() ? text : progress.CommandStep(text, step.command));
  }
  return report.status();
}

Status RefuseRecoveryInPod() {
  const std::string tools = NodeToolsDirectory();
  return {Code::kFailedPrecondition, "this pod cannot inspect, stop or start etcd",
          tools.empty() ? "run `recover` on a member's host, or `recover statefulset/NAME` where "
                          "kubectl works"
                        : "run `" + tools + "/recover` as root on a control plane node"};
}

// The node's `recover` script always specifies the destination, even if it is unreachable.
Status SuggestLocalBackups(const Status& failure, const RecoverFlags& flags) {
  // On a node, the user cannot omit it, so a proxy error or an emptied bucket needs the hint too.
  const bool is_on_node = !GetVariable(kCommandVariable).empty();
  const bool is_unusable = offsite::IsAboutDestination(failure.code()) ||
                           (is_on_node && failure.code() != Code::kInvalidArgument);
  if (flags.destination.empty() || !is_unusable) return failure;
  Invocation local{.command = "recover", .runs_elsewhere = true};
  if (flags.no_ssh) local.arguments = {"--no-ssh"};
  return failure.AndRemedy({"if this host has backups, they can be used without it: ", local});
}

int RunRecover(Console& console, const RecoverFlags& flags) {
  setup::TargetScope scope{.uses_local_backups = true, .host_members = flags.ssh.NamedMembers()};
  if (!flags.ssh.given() && !flags.no_ssh && flags.distribution.empty())
    scope.containers = setup::ContainerUse::kControl;
  const auto target = flags.connection.Resolve(SystemClock(), console, scope);
  if (!target.ok()) return Fail(console, kUsage, SuggestLocalBackups(target.error(), flags));
  if (RunsInChartPod() && !target->workload && flags.distribution.empty() && !FindProgram("ssh"))
    return Fail(console, kFailed, RefuseRecoveryInPod());
  Result<recover::Options> options = flags.ssh.Read(*target);
  if (!options.ok()) return FailOnFlags(console, options.error());
  const Result<Milliseconds> timeout = ParseDuration(flags.timeout).WithContext("--timeout");
  restore::PlanWishes plan_options;
  for (const Status& each :
       {timeout.status(), flags.moment.Check(), SetBump(flags.bump, plan_options)}) {
    if (!each.ok()) return Fail(console, kUsage, each);
  }
  if (!flags.base.empty()) {
    options->base = salvage::FindBaseFile(MachineFiles(), flags.base).string();
    const Status opened = PosixFiles().Open(options->base).status();
    if (!opened.ok())
      return Fail(console, kUsage,
                  opened.WithContext("--base").AndRemedy("pass a snapshot file on this host"));
  }
  options->bump = plan_options.bump;
  options->bump_by = plan_options.bump_by;
  options->uses_ssh = !flags.no_ssh;
  options->gone = flags.gone;
  options->distribution = flags.distribution;
  options->source = {.source = flags.from,
                     .target = flags.moment.target(),
                     .destination = flags.destination,
                     .fetch = flags.identity.ForFetch(flags.unproven)};
  options->from_member = flags.from_member;
  options->allows_partial = flags.allow_partial;
  options->ignored = flags.ignored;
  options->timeout = *timeout;
  options->is_preview = flags.dry_run;
  return RunRecovery(console, *std::move(options), *target,
                     {flags.format.format(), flags.undo, !flags.yes, flags.report});
}

void DeclareRecoverSource(CLI::App& app, RecoverFlags& flags) {
  flags.moment.Declare(app, "Restore");
  CLI::Option* from =
      app.add_option("--from", flags.from,
                     "Snapshot file, data directory or backup ID to restore, or \"latest\"")
          ->type_name("SNAPSHOT|BACKUP-ID");
  CLI::Option* member =
      app.add_option("--from-member", flags.from_member,
                     "Keep this member's data, rebuilding the cluster from it if necessary")
          ->type_name("NAME")
          ->excludes(from, "--at-time", "--at-revision");
  app.add_option("--base", flags.base, "Snapshot on which to replay a damaged member's WAL")
      ->type_name("FILE")
      ->excludes(from, "--at-time", "--at-revision");
  app.add_flag("--allow-partial", flags.allow_partial,
               "As a last resort, rebuild from the readable pages of a damaged database; keys may "
               "be missing, stale or previously deleted")
      ->excludes(from, "--at-time", "--at-revision");
  app.add_option("--bump-revision", flags.bump,
                 "Bump the revision by N. auto: past any revision that clients have seen; none: no "
                 "bump, so watches and caches can miss changes")
      ->type_name("N|auto|none")
      ->capture_default_str();
  DeclareDestination(app, flags.destination, flags.unproven);
  flags.identity.Declare(app);
  app.add_option("--distribution", flags.distribution,
                 "Write a snapshot for this distribution, even without SSH access")
      ->check(CLI::IsMember({"k3s", "rke2", "k0s", "openshift", "talos"}).description(""))
      ->type_name("k3s|rke2|k0s|openshift|talos");
  app.add_flag("--undo", flags.undo, "Roll back the last restore on all hosts")
      ->excludes(from, member, "--at-time", "--at-revision", "--base", "--allow-partial");
}

}  // namespace

void SshFlags::Declare(CLI::App& app, CLI::Option* needed) {
  CLI::Option* host = app.add_option("--host", hosts_,
                                     "SSH target for a member, such as etcd-1=admin@node-1; "
                                     "default: the host of its peer URL")
                          ->allow_extra_args(false)
                          ->type_name("NAME=SSH-TARGET");
  CLI::Option* config =
      app.add_option("--ssh-config", config_, "SSH configuration to use instead of ~/.ssh/config")
          ->type_name("FILE");
  if (needed == nullptr) return;
  host->needs(needed);
  config->needs(needed);
}

std::vector<std::string> SshFlags::NamedMembers() const {
  std::vector<std::string> names = hosts_;
  for (std::string& each : names) each = each.substr(0, each.find('='));
  return names;
}

Result<recover::Options> SshFlags::Read(const ConnectionFlags::Target& target) const {
  if (target.workload && given()) {
    return Status(Code::kInvalidArgument, "pods and containers are not reached through ssh",
                  "omit --host and --ssh-config");
  }
  recover::Options options{.cluster = target.cluster,
                           .is_cluster_named = target.is_named,
                           .ssh_config = config_,
                           .workload = target.workload,
                           .unconfirmed = target.unconfirmed};
  for (const std::string& each : hosts_) {
    const std::size_t equals = each.find('=');
    const std::string host = equals == std::string::npos ? "" : each.substr(equals + 1);
    if (equals == 0 || host.empty() || host.starts_with('-') ||
        !options.hosts.emplace(each.substr(0, equals), host).second) {
      return Status(Code::kInvalidArgument, "--host " + each + " cannot be used",
                    "use NAME=SSH-TARGET, once per member");
    }
  }
  if (config_.empty()) return options;
  if (const Status opened = PosixFiles().Open(config_).status(); !opened.ok()) {
    return opened.WithContext("--ssh-config").WithCode(Code::kInvalidArgument);
  }
  return options;
}

void FindDaemon(recover::Options& options, const Env& env) {
  if (!options.workload) return;
  options.daemon =
      recover::DaemonStore::Find(*options.workload, ProgramIdentity(), options.timeout, env);
  if (options.daemon) options.take_backup = [&options] { return options.daemon->TakeBackup(); };
}

int RunRecovery(Console& console, recover::Options requested, const ConnectionFlags::Target& target,
                const RecoverCommandOptions& command_options) {
  const Interruption interruption;  // must exist before any thread starts
  const bool is_json = command_options.format == Format::kJson;
  std::ostream& text = is_json ? console.err : console.out;
  ConsoleProgress progress(console, text, "etcd-warden: ");
  const Env env{.progress = progress, .stop = interruption.token()};
  recover::Options options = std::move(requested);  // its daemon must end before `env`
  options.destination_arguments = target.destination_arguments;
  FindDaemon(options, env);
  if (options.cluster.backup && !target.config_file.empty()) {
    options.take_backup = [&] {
      return TakeBackupAfterRecovery(console, {target.config_file, target.cluster.name},
                                     options.timeout, interruption.token());
    };
  }
  const auto opened = recover::Recovery::Open(options, ProgramIdentity(), env);
  const auto print_json = [&](Json json, const Status& outcome) {
    json["dry_run"] = options.is_preview;
    json["error"] = outcome.ok() ? Json() : Json(outcome.Format(console.printer));
    // Another recovery holds a host's lock, so a script can simply retry.
    json["locked"] = opened.status().code() == Code::kAlreadyExists;
    if (is_json) console.out << DumpJson(json, 2) << "\n";
  };
  if (!opened.ok()) {
    if (opened.error().code() != Code::kInvalidArgument) print_json(Json::object(), opened.error());
    return FailOnFlags(console, opened.error());
  }
  recover::Recovery& recovery = **opened;
  command_options.is_undo ? recovery.ProposeUndo() : recovery.ProposeRecovery();
  const std::string plan = FormatProposal(recovery.proposal(), 0, console.printer);
  text << FormatProposal(recovery.proposal(), console.columns, console.printer) << std::flush;
  if (console.is_screen() && !recovery.proposal().readiness.empty()) {
    const bool lacks_ssh =
        std::ranges::any_of(recovery.proposal().blockers,
                            [](const Status& each) { return each.Is(remote::kSshMissing); });
    text << "\nTo preview a restore from a backup, add --from latest"
         << (lacks_ssh ? " --no-ssh" : "") << ".\n";
  }
  Json json = recovery.ProposalJson();
  Status done = recovery.CheckNoBlockers();
  if (recovery.proposal().changes() && options.is_preview) {
    text << "\nDry run: nothing was changed. To carry out this plan, omit --dry-run.\n";
  } else if (recovery.proposal().changes()) {
    done = command_options.asks ? Confirm(console, interruption.token()) : Status();
    if (done.code() == Code::kInvalidArgument) return Fail(console, kUsage, done);
    if (done.ok()) done = ExecuteRecovery(console, recovery, plan, command_options, progress, json);
  }
  print_json(std::move(json), done);
  return done.ok() ? kSuccess : Fail(console, kFailed, done);
}

void AllMembersFlags::Declare(CLI::App& app, const std::vector<std::string>& excluded) {
  CLI::Option* all = app.add_flag(
      "--all-members", given_, "Run on all members over SSH, including stopping and starting etcd");
  for (const std::string& name : excluded) all->excludes(name);
  ssh_.Declare(app, all);
}

int AllMembersFlags::Run(Console& console, const RecoverCommandOptions& command_options,
                         const std::function<Status(recover::Options&)>& complete) const {
  CLI::App without_flags;
  ConnectionFlags connection;
  connection.Declare(without_flags, "5s");
  without_flags.parse(std::vector<std::string>());  // reads the variables of etcdctl
  const Result<ConnectionFlags::Target> target = connection.Resolve(
      SystemClock(), console,
      {.uses_local_backups = command_options.is_undo, .host_members = ssh_.NamedMembers()});
  if (!target.ok()) return Fail(console, kUsage, target.error());
  Result<recover::Options> options = ssh_.Read(*target);
  const Status completed = options.ok() ? complete(*options) : options.error();
  if (!completed.ok()) return FailOnFlags(console, completed);
  return RunRecovery(console, *std::move(options), *target, command_options);
}

Run DeclareRecover(CLI::App& app) {
  auto flags = std::make_shared<RecoverFlags>();
  app.add_flag("--dry-run", flags->dry_run,
               "Only print the plan; on a healthy cluster, check recovery readiness");
  app.add_flag("--yes", flags->yes, "Skip the confirmation prompt");
  DeclareRecoverSource(app, *flags);
  app.add_option("--gone", flags->gone, "Member whose host is permanently lost")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
  flags->connection.DeclareWorkload(app, true);
  flags->ssh.Declare(app);
  app.add_flag("--no-ssh", flags->no_ssh,
               "Inspect only this host, and print the restore commands for each host")
      ->excludes("--host", "--ssh-config", "--undo", "workload");
  app.add_option("--ignore", flags->ignored, "Continue even if this preflight check fails")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check([](const std::string& name) {
        return restore::CanBeIgnored(name) ? "" : name + ": this check cannot be ignored";
      })
      ->type_name("CHECK");
  app.add_option("--timeout", flags->timeout, "Timeout for each step")
      ->type_name("DURATION")
      ->capture_default_str();
  app.add_option("--output", flags->report,
                 "Report file. Default: a new file in the current directory")
      ->type_name("FILE");
  flags->connection.Declare(app, "5s", {.limits_requests = true});
  flags->format.Declare(app);
  app.footer(
      "Inspects every member and the backups, then picks the least destructive fix: start etcd,\n"
      "replace members, rebuild from a member, or restore a backup. Shows what would be lost\n"
      "before asking for confirmation, and keeps the old data. Run it again to resume. Hosts\n"
      "need SSH access as root or with passwordless sudo. Pods are reached through kubectl, and\n"
      "containers through Docker or Podman.");
  return [flags](Console& console) { return RunRecover(console, *flags); };
}

Run DeclareRemoteAgent(CLI::App& app) {
  auto config_file = std::make_shared<std::string>();
  app.add_option("--backups", *config_file, "Serve the backups of this configuration")
      ->type_name("FILE");
  auto idle = std::make_shared<bool>(false);
  app.add_flag(workload::kIdleFlag, *idle, "Only wait, as a helper pod does");
  return [config_file, idle](Console& console) {
    const Status switched = workload::SwitchToMemberUser(MachineFiles());
    if (!switched.ok()) return Fail(console, kFailed, switched);
    const Interruption interruption;
    const std::stop_token stop = interruption.token();
    while (*idle && !stop.stop_requested()) Pause(Seconds(3600), stop);
    if (*idle) return int{kSuccess};
    return ExitCode(console, config_file->empty() ? recover::ServeAgent(ProgramIdentity(), stop)
                                                  : recover::ServeDaemonAgent(
                                                        *config_file, ProgramIdentity(), stop));
  };
}

}  // namespace warden::cli
