// `member replace`: a new member in the place of one whose data is lost, damaged or different.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/confirm.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/cli/restore/recover.h"
#include "exporter/recover/recovery.h"
#include "exporter/upkeep/replace_member.h"

namespace warden::cli {
namespace {

constexpr int kJsonIndent = 2;

struct ReplaceFlags {
  ConnectionFlags connection;
  FormatFlag format;
  SshFlags ssh;
  std::string name;
  std::string manifests = "/etc/kubernetes/manifests";
  std::string timeout = "10m";
  std::string snapshot_dir;
  std::vector<std::string> peer_urls;
  std::vector<std::string> ignored;
  bool manual = false;
  bool plan = false;
  bool yes = false;
  bool force = false;
  bool remote = false;
};

Json ReplacementJson(const ReplaceFlags& flags, const upkeep::ReplaceOutcome& outcome) {
  Json json = outcome.journal ? upkeep::ToJson(*outcome.journal) : Json{{"member", flags.name}};
  json["dry_run"] = flags.plan;
  json.update(WriteRecord(outcome.verdict));
  return json;
}

Status ReplaceMember(Console& console, const ReplaceFlags& flags,
                     const ConnectionFlags::Target& target, Milliseconds timeout) {
  const Interruption interruption;  // before all threads
  const bool is_json = flags.format.format() == Format::kJson;
  ConsoleProgress progress(console, is_json ? console.err : console.out, "etcd-warden: ");
  std::function<Status()> confirm;
  if (!flags.yes) confirm = [&] { return Confirm(console, interruption.token()); };
  if (flags.remote || target.workload) {
    const Env env{.progress = progress, .stop = interruption.token()};
    WARDEN_ASSIGN_OR_RETURN(recover::Options options, flags.ssh.Read(target));
    options.ignored = flags.ignored;
    options.timeout = timeout;
    options.is_preview = flags.plan;
    FindDaemon(options, env);
    WARDEN_ASSIGN_OR_RETURN(const auto verdict,
                            recover::ReplaceRemotely(flags.name, flags.force, confirm, options,
                                                     ProgramIdentity(), env));
    if (is_json) console.out << DumpJson(ReplacementJson(flags, {.verdict = verdict})) << "\n";
    return {};
  }
  const Files::Path directory =
      std::filesystem::absolute(flags.snapshot_dir.empty() ? "." : flags.snapshot_dir);
  const upkeep::ReplaceCommand command{
      .request = {.member = flags.name,
                  .is_manual = flags.manual || !flags.peer_urls.empty(),
                  .peer_urls = flags.peer_urls,
                  .directory = directory.lexically_normal()},
      .options = {.is_preview = flags.plan,
                  .replaces_good_data = flags.force,
                  .look_timeout = target.timeout,
                  .timeout = timeout,
                  .snapshot_dir = flags.snapshot_dir.empty() ? "" : directory,
                  .ignored = flags.ignored},
      .cluster = target.options,
      .manifests = std::filesystem::absolute(flags.manifests),
      .confirm = confirm};
  WARDEN_ASSIGN_OR_RETURN(
      const auto outcome,
      upkeep::RunReplacement(command, {.progress = progress, .stop = interruption.token()}));
  if (is_json) console.out << DumpJson(ReplacementJson(flags, outcome), kJsonIndent) << "\n";
  return {};
}

int RunMemberReplace(Console& console, const ReplaceFlags& flags) {
  const bool is_local =
      !flags.remote && !flags.manual && flags.peer_urls.empty() && flags.snapshot_dir.empty();
  setup::TargetScope scope{.asks_peers = true};
  if (is_local) scope.containers = setup::ContainerUse::kControl;
  const auto resolved = flags.connection.Resolve(SystemClock(), console, scope);
  if (!resolved.ok()) return Fail(console, kUsage, resolved.error());
  const Result<Milliseconds> timeout = ParseDuration(flags.timeout);
  if (!timeout.ok()) return Fail(console, kUsage, timeout.status().WithContext("--timeout"));
  return ExitCode(console, ReplaceMember(console, flags, *resolved, *timeout));
}

}  // namespace

Run DeclareMemberReplace(CLI::App& app) {
  auto flags = std::make_shared<ReplaceFlags>();
  app.add_option("name", flags->name, "Name or ID of the old member")
      ->required()
      ->type_name("NAME|ID");
  flags->connection.DeclareWorkload(app, true);
  flags->connection.Declare(app, "5s", {.limits_requests = true});
  app.add_flag("--dry-run", flags->plan, "Only print the diagnosis, checks and steps");
  app.add_flag("--yes", flags->yes, "Skip the confirmation prompt");
  app.add_flag("--force", flags->force, "Replace the member even if its data may be intact");
  app.add_flag("--manual", flags->manual,
               "Only change the membership; you start the new etcd yourself");
  app.add_option("--peer-urls", flags->peer_urls,
                 "Peer URLs of the new member, if they differ from the old ones; implies --manual")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("URL");
  app.add_option("--snapshot-dir", flags->snapshot_dir,
                 "Directory for the safety snapshot. Default: next to the data directory, or with "
                 "--manual the current directory")
      ->type_name("DIR");
  const std::vector<std::string> checks = {upkeep::kClusterCheck,  machine::kSpaceCheck,
                                           machine::kFlagsCheck,   machine::kForceNewClusterCheck,
                                           machine::kVersionCheck, machine::kCertificateCheck,
                                           machine::kAddressCheck};
  DeclareIgnore(app, flags->ignored, checks);
  app.add_option("--manifests-dir", flags->manifests, "Static pod manifest directory")
      ->type_name("DIR")
      ->capture_default_str();
  app.add_option("--timeout", flags->timeout, "Timeout for each step, including the data transfer")
      ->type_name("DURATION")
      ->capture_default_str();
  flags->ssh.Declare(
      app, app.add_flag("--remote", flags->remote, "Run on the member's host over SSH")
               ->excludes("--manual", "--peer-urls", "--snapshot-dir", "--manifests-dir"));
  app.get_option("workload")->excludes("--remote", "--manual", "--peer-urls", "--snapshot-dir");
  flags->format.Declare(app);
  app.footer(
      "Run as root on the member's host or its replacement, where etcd is a systemd service or\n"
      "kubeadm static pod. Elsewhere, it changes the membership and prints the remaining steps.\n"
      "Requires the etcd root role. The old data is kept as member.replaced-TIME. Run it again\n"
      "to resume after a failure. If quorum is lost, use `recover`.");
  return [flags](Console& console) { return RunMemberReplace(console, *flags); };
}

}  // namespace warden::cli
