// `init`: sets up backups for the cluster that it finds.
#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/interruption.h"
#include "exporter/base/key_source.h"
#include "exporter/base/prompt.h"
#include "exporter/base/redact.h"
#include "exporter/base/text.h"
#include "exporter/cli/cluster/doctor.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/endpoint_flags.h"
#include "exporter/config/destinations.h"
#include "exporter/config/loader.h"
#include "exporter/machine/api_server.h"
#include "exporter/setup/config_text.h"
#include "exporter/setup/copies_plan.h"
#include "exporter/setup/destination.h"
#include "exporter/setup/init_cluster.h"
#include "exporter/setup/installation.h"
#include "exporter/setup/key_file.h"
#include "exporter/setup/service_plan.h"

namespace warden::cli {
namespace {

constexpr Seconds kInitTimeout{60};

struct InitFlags {
  EndpointFlags endpoints;
  FormatFlag format;
  DryRunFlag dry_run;
  std::string name = "local";
  std::string directory;
  std::string destination;
  std::string rclone_config;
  std::vector<std::string> age_recipients;
  std::string listen_address = "127.0.0.1:12379";
  std::string key_file;
  std::string replaces;
  std::vector<std::string> storage;
  const CLI::Option* name_flag = nullptr;
  bool encrypts = false;
  bool is_put_only = false;
  bool adopts = false;
  bool updates_service = false;
  bool protects_files = false;
  std::vector<std::string> files_paths;
  std::vector<std::string> files_recipients;
};

Deadline InitDeadline(const std::stop_token& stop) {
  return {.at = SystemClock().Steady() + kInitTimeout, .stop = stop};
}

Result<std::string> AskForDestination(Console& console, const std::stop_token& stop) {
  if (!InputIsTerminal()) {
    return Status(Code::kInvalidArgument,
                  "cannot prompt for the destination, because standard input is not a terminal",
                  "add --destination with a directory, an rclone remote, or none");
  }
  console.err
      << "Where should off-site backups go? Enter a directory on another disk, a URL such as\n"
         "s3://bucket/etcd, or an rclone remote. Enter \"none\" to keep backups on this host "
         "only.\n";
  while (true) {
    console.err << "Destination: " << std::flush;
    WARDEN_ASSIGN_OR_RETURN(const std::string line, ReadInputLine(stop));
    if (!Trim(line).empty()) return std::string(Trim(line));
  }
}

Result<bool> AskForEncryption(Console& console, const std::stop_token& stop) {
  console.err
      << "Backups contain every secret in the cluster. If you encrypt them, you will need the\n"
         "generated key file to restore.\n";
  while (true) {
    console.err << "Encrypt off-site backups? [y/N] " << std::flush;
    WARDEN_ASSIGN_OR_RETURN(const std::string line, ReadInputLine(stop));
    const std::string answer = ToLower(Trim(line));
    if (answer == "y" || answer == "yes") return true;
    if (answer.empty() || answer == "n" || answer == "no") return false;
  }
}

Status FindCluster(Console& console, const InitFlags& flags, setup::InitOptions& options,
                   const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(config::ClusterConfig cluster, flags.endpoints.Find(console));
  return setup::QueryInitCluster(std::move(cluster), flags.endpoints.Read().specifies_connection(),
                                 options, {.stop = stop});
}

Status AddControlPlaneFiles(const InitFlags& flags, setup::InitOptions& options) {
  config::FilesConfig& section = options.files.emplace();
  section.age_recipients = flags.files_recipients;
  for (const std::string& path : flags.files_paths) {
    const Status found = MachineFiles().Stat(path).status();
    WARDEN_RETURN_IF_ERROR(found.WithContext("--files-path")
                               .WithCode(Code::kInvalidArgument)
                               .WithRemedy("specify an existing file or directory"));
    section.paths.push_back(std::filesystem::absolute(path));
  }
  const bool has_key =
      !flags.files_recipients.empty() || !flags.age_recipients.empty() || !flags.key_file.empty();
  if (!has_key && !options.destination.empty()) options.encrypts = true;
  return {};
}

Result<setup::InitOptions> GatherOptions(Console& console, const InitFlags& flags,
                                         const std::stop_token& stop) {
  setup::InitOptions options{.cluster = {},
                             .directory = flags.directory,
                             .destination = flags.destination,
                             .rclone_config = flags.rclone_config,
                             .age_recipients = flags.age_recipients,
                             .listen_address = flags.listen_address,
                             .encrypts = flags.encrypts,
                             .is_put_only = flags.is_put_only,
                             .adopts = flags.adopts,
                             .key_file = flags.key_file};
  if (flags.directory.empty() && !IsRoot()) {
    return Status(Code::kInvalidArgument, "only root can set up the service",
                  "run the command with sudo, or add --directory DIR");
  }
  if (flags.rclone_config.empty())
    options.rclone_config = GetVariable("HOME") + "/.config/rclone/rclone.conf";
  PosixFiles files;
  WARDEN_RETURN_IF_ERROR(setup::CheckIsNew(files, options).WithCode(Code::kInvalidArgument));
  options.cluster.name = flags.name;
  options.is_named = flags.name_flag->count() > 0;
  if (!flags.replaces.empty()) {
    WARDEN_ASSIGN_OR_RETURN(options.replaces, ParseId(flags.replaces).WithContext("--replaces"));
  }
  // Without a key file, a missing cluster is reported before the first question.
  if (flags.key_file.empty()) WARDEN_RETURN_IF_ERROR(FindCluster(console, flags, options, stop));
  if (flags.destination.empty() && !flags.key_file.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const auto keys,
                            setup::KeyFile::Read(flags.key_file).WithContext("--key-file"));
    if (!keys.is_inconsistent) options.destination = keys.destination;
  }
  const bool is_from_key_file = options.destination != flags.destination;
  if (options.destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(options.destination, AskForDestination(console, stop));
  }
  if (options.destination == "none") options.destination.clear();
  WARDEN_RETURN_IF_ERROR(
      config::CheckNoCredentials(options.destination).WithContext("--destination"));
  WARDEN_RETURN_IF_ERROR(setup::ResolveDestination(files, flags.storage, options));
  if (flags.protects_files) WARDEN_RETURN_IF_ERROR(AddControlPlaneFiles(flags, options));
  const bool may_encrypt = !options.destination.empty() && !options.encrypts &&
                           flags.age_recipients.empty() && flags.key_file.empty();
  if (flags.destination.empty() && may_encrypt && FindProgram("age-keygen")) {
    WARDEN_ASSIGN_OR_RETURN(options.encrypts, AskForEncryption(console, stop));
  }
  if (flags.key_file.empty()) return options;
  const Status read = setup::ReadEarlierSettings(files, options, InitDeadline(stop));
  // The file's destination is read without spaces and quotes, so only backups there confirm it.
  if (is_from_key_file && !options.saved) {
    const Status unconfirmed(Code::kInvalidArgument, "no backups found at " + options.destination);
    return (read.ok() ? unconfirmed : read)
        .WithContext("the destination in " + flags.key_file)
        .AndRemedy("to specify the destination, add --destination");
  }
  WARDEN_RETURN_IF_ERROR(read);
  WARDEN_RETURN_IF_ERROR(FindCluster(console, flags, options, stop));
  return options;
}

std::string DescribeKeys(const InitFlags& flags, const setup::Installation& plan) {
  if (!plan.key_file.empty()) {
    const std::string more = Join(plan.needed_with_key, " and ");
    std::string text =
        "Move " + plan.key_file.string() + " to secure storage off this host" +
        (more.empty() ? ". With this file" : ", along with " + more + ". With these") +
        " and access to the destination, you can restore from any host.";
    if (!flags.key_file.empty() || plan.key_file.filename() != setup::kKeyFileName)
      text += " Your previous key file lacks the current settings; keep it for older backups.";
    return text;
  }
  if (!flags.key_file.empty())
    return "Return " + flags.key_file + " to secure storage. The daemon does not need it.";
  return "Keep a copy of " + (plan.config_file.parent_path() / setup::kManifestKeyName).string() +
         " on another host. This key authenticates your backups.";
}

struct InitStep {
  std::string text;
  std::string command = {};  // follows the text
};

// The installed files are not readable by ordinary users, and neither are files written with sudo.
bool NeedsSudo(const InitFlags& flags) {
  return flags.directory.empty() || (IsRoot() && !GetVariable("SUDO_UID").empty());
}

// Points a suggested command at the new installation, regardless of the flags of `init`.
Invocation WithNewConfig(Invocation invocation, const InitFlags& flags,
                         const setup::Installation& plan) {
  invocation.runs_elsewhere = true;
  invocation.needs_root = invocation.needs_root || NeedsSudo(flags);
  if (flags.directory.empty()) return invocation;
  invocation.arguments.insert(invocation.arguments.end(),
                              {"--config.file", plan.config_file.string()});
  return invocation;
}

std::vector<InitStep> ListNextSteps(const InitFlags& flags, const setup::Installation& plan,
                                    const Findings& checks, bool was_restarted) {
  const std::string directory = plan.config_file.parent_path();
  const auto format = [&](const Invocation& each) {
    return FormatInvocation(WithNewConfig(each, flags, plan));
  };
  InitStep start{"Start the daemon to take the first backup: ",
                 "sudo systemctl enable --now etcd-warden"};
  if (!plan.has_service) {
    start.command = format({"serve"}) + " --web.listen-address " + flags.listen_address;
  } else if (was_restarted) {
    start = {"The running service was restarted. Make sure it starts at boot: ",
             "sudo systemctl enable etcd-warden"};
  }
  std::vector<InitStep> steps = {
      start,
      {DescribeKeys(flags, plan)},
      {"Check the backup: ", format({"status"})},
      {fmt::format("Add {}/prometheus.yml and its rule files to Prometheus.", directory)},
      {fmt::format("Add {}/alertmanager.yml and its token file to Alertmanager.", directory)},
      {"Test recovery without changing anything: ",
       format({.command = "recover", .arguments = {"--dry-run"}, .needs_root = true})}};
  if (flags.protects_files && !plan.has_service) {
    steps.insert(steps.begin() + 1,
                 InitStep{"Keep this running to encrypt the control plane's files: ",
                          format({"files seal", {"--watch"}})});
  }
  for (const Finding& check : checks) {
    if (check.subject != machine::kKubernetesSubject) continue;
    const char* const advice =
        flags.protects_files ? ". They were not found on this host; see: "
                             : ". Backing them up (--control-plane-files) is recommended; see: ";
    steps.push_back(
        {"Note that " + check.found + advice, FormatInvocation({"help", {"control-plane-files"}})});
  }
  if (flags.listen_address.starts_with("127.")) {
    steps.push_back({"The daemon listens on localhost only. For a remote Prometheus, see: ",
                     FormatInvocation({"help", {"monitoring"}})});
  }
  for (const setup::NewFile& file : plan.files) {
    // An existing key file is used only if its destination and settings match.
    if (!file.differs || file.path == plan.key_file) continue;
    steps.push_back({"Check " + file.path.string() +
                     ": the existing file was kept, and differs from the generated one."});
  }
  return steps;
}

Json ReportFiles(Console& console, const InitFlags& flags, const setup::Installation& plan) {
  const bool is_brief = console.is_screen() && !console.is_verbose && !flags.dry_run.given();
  if (is_brief) {
    const auto written = std::ranges::count(plan.files, false, &setup::NewFile::exists);
    console.out << "Wrote " << plan.config_file.string() << " and "
                << Count(static_cast<std::uint64_t>(written) - 1, "other file") << ".\n";
  }
  Json json = Json::array();
  for (const setup::NewFile& file : plan.files) {
    json.push_back({{"path", file.path.string()}, {"existed", file.exists}});
    if (flags.format.format() == Format::kJson || is_brief) continue;
    const char* const written = flags.dry_run.given() ? "would write " : "wrote ";
    console.out << (file.exists ? "kept  " : written) << file.path.string() << "\n";
  }
  return json;
}

// Only errors that need different flags or permissions undo the installation. An unhealthy cluster
// needs backups all the more, so its errors do not.
bool BlocksInstallation(const Finding& check) {
  return check.severity == Severity::kError && check.blocks_installation;
}

// Lets the daemon notice if the keys in use no longer match the key file.
Status RecordKeyFile(const setup::InitOptions& options, const setup::Installation& plan,
                     const offsite::RecoveryKit& kit, const std::stop_token& stop) {
  if (plan.remote.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, config::Load(plan.config_file));
  const config::ClusterConfig& cluster = config->clusters.front();
  WARDEN_ASSIGN_OR_RETURN(
      const doctor::SavedKey key,
      setup::ReadSavedKey(plan.key_file.empty() ? options.key_file : plan.key_file,
                          kit.identity_file, cluster));
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner as_owner,
                          ActAsOwner::Of(cluster.backup.value().directory));
  return doctor::RecordNewKey(cluster.backup.value(), key, {.stop = stop});
}

Result<Findings> InstallAndCheck(Console& console, const InitFlags& flags,
                                 const setup::InitOptions& options, const setup::Installation& plan,
                                 const std::stop_token& stop, Json& files_json) {
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  std::vector<Files::Path> created;
  const auto roll_back = [&](const Status& failure) {
    const Status removed = setup::Uninstall(files, plan, created, {});
    const std::string outcome = removed.ok()
                                    ? ". `init` removed its files, so you can run it again"
                                    : ". Not all new files were removed: " + removed.message();
    if (failure.remedy().empty()) return failure.WithCause(failure.cause() + outcome);
    return failure.WithRemedy(failure.remedy().Then(outcome));
  };
  Status installed = setup::Install(files, plan, stop, created);
  PosixFiles remote_files;  // new files at the destination get their directory's owner
  if (installed.ok())
    installed = setup::AdoptDestination(remote_files, options, plan, InitDeadline(stop));
  if (!installed.ok()) return roll_back(installed);
  const Result<offsite::RecoveryKit> kit = setup::ReadRecoveryKit(options, plan);
  if (!kit.ok()) return roll_back(kit.error());
  files_json = ReportFiles(console, flags, plan);
  Result<Findings> checks = CheckNewInstallation(
      console, flags.format.format(), plan.config_file.string(), flags.listen_address, *kit, stop);
  // An adoption is never rolled back, because only the new key verifies the records that it wrote.
  if (!checks.ok()) return options.adopts ? checks : roll_back(checks.error());
  const auto error = std::ranges::find_if(*checks, BlocksInstallation);
  if (error == checks->end())
    RecordKeyFile(options, plan, *kit, stop).IgnoreError("the key then counts as not checked");
  if (error == checks->end() || options.adopts) return checks;
  return roll_back({Code::kFailedPrecondition, error->subject + ": " + error->found});
}

int RunServiceUpdate(Console& console, const InitFlags& flags) {
  const bool is_dry_run = flags.dry_run.given();
  if (!is_dry_run && !IsRoot()) {
    return Fail(console, kUsage,
                {Code::kInvalidArgument, "only root can update the service", "run it with sudo"});
  }
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const auto drop_ins = setup::PlanServiceUpdate(files);
  if (!drop_ins.ok()) return Fail(console, kFailed, drop_ins.error());
  const Status updated = is_dry_run ? Status() : setup::UpdateService(files, *drop_ins, {});
  if (!updated.ok()) return Fail(console, kFailed, updated);
  std::string text;
  Json files_json = Json::array();
  for (const setup::NewFile& file : *drop_ins) {
    text += (is_dry_run ? "would write " : "wrote ") + file.path.string() + "\n";
    files_json.push_back({{"path", file.path.string()}, {"existed", false}});
  }
  text += is_dry_run ? "would start the certificate watcher if the service is running"
                     : "The service and its helper units are up to date.";
  PrintLine(console, flags.format.format(), text, {{"dry_run", is_dry_run}, {"files", files_json}});
  return kSuccess;
}

int RunInit(Console& console, const InitFlags& flags) {
  if (flags.updates_service) return RunServiceUpdate(console, flags);
  // The hints of failed checks need sudo just like the next steps.
  console.printer = [print = console.printer, needs_sudo = NeedsSudo(flags)](Invocation each) {
    each.needs_root = each.needs_root || (needs_sudo && each.command != "help");
    return print(each);
  };
  const Interruption interruption;
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const auto options = GatherOptions(console, flags, interruption.token());
  if (!options.ok()) return FailOnFlags(console, options.error());
  const auto plan = setup::PlanInstallation(files, *options);
  if (!plan.ok()) return Fail(console, kUsage, plan.error());
  const Status owned =
      setup::CheckDestinationOwner(files, *options, *plan, InitDeadline(interruption.token()));
  if (!owned.ok()) return Fail(console, kFailed, owned);
  const auto warning = setup::WarnOfActiveCluster(*options, *plan, {.stop = interruption.token()});
  if (!warning.ok()) return Fail(console, kFailed, warning.error());
  if (!warning->empty()) Note(console, "warning: " + *warning);
  if (flags.dry_run.given()) {
    std::string text = plan->files.back().content;
    // The proxy URL can contain a password.
    const std::string& proxy = options->access.storage.settings.proxy_url;
    if (const std::size_t at = text.find(proxy); at != std::string::npos)
      text.replace(at, proxy.size(), Redact(proxy));
    const Json files_json = ReportFiles(console, flags, *plan);
    Console document{.out = console.verbatim(), .err = console.err};
    PrintLine(document, flags.format.format(), "\n" + text,
              {{"dry_run", true}, {"files", files_json}, {"configuration", text}});
    return kSuccess;
  }
  Json files_json;
  const auto checks =
      InstallAndCheck(console, flags, *options, *plan, interruption.token(), files_json);
  if (!checks.ok()) return Fail(console, kFailed, checks.error());
  const Result<bool> restarted = setup::RestartRunningService(*plan, interruption.token());
  std::vector<std::string> steps;
  std::string text = "\nNext steps:";
  for (const InitStep& step : ListNextSteps(flags, *plan, *checks, restarted.ok() && *restarted)) {
    steps.push_back(step.text + step.command);
    const std::string label = fmt::format("{}. {}", steps.size(), step.text);
    text +=
        "\n" + (step.command.empty() ? label : WrapCommand(label, step.command, console.columns));
  }
  PrintLine(console, flags.format.format(), text,
            {{"dry_run", false},
             {"files", files_json},
             {"checks", ChecksToJson(*checks)},
             {"next_steps", steps}});
  if (!restarted.ok()) return Fail(console, kFailed, restarted.error());
  if (WorstOf(*checks) != Severity::kError) return kSuccess;
  return Fail(console, kFailed,
              {Code::kFailedPrecondition, "the files were written, but a check failed",
               Remedy("correct the error, and run ", WithNewConfig({"doctor"}, flags, *plan),
                      ". To start over with different flags, such as --user root, remove " +
                          plan->config_file.string())});
}

}  // namespace

Run DeclareInit(CLI::App& app) {
  auto flags = std::make_shared<InitFlags>();
  app.add_option("--destination", flags->destination,
                 "Off-site storage: a directory, an s3://, gs:// or azblob:// URL, an rclone "
                 "remote, or none; default: prompt")
      ->type_name("DIR|URL|REMOTE|none");
  app.add_option("--storage", flags->storage,
                 "Storage setting, such as endpoint, region, ca_file or proxy_url; repeatable")
      ->type_name("KEY=VALUE");
  app.add_flag("--encrypt", flags->encrypts,
               "Encrypt off-site backups with age (key: recovery.key)");
  app.add_flag("--put-only", flags->is_put_only, "Never delete files at the destination");
  app.add_option("--key-file", flags->key_file,
                 "Key file from a previous installation, to reuse its destination")
      ->each(PreloadKeyFile)
      ->type_name("FILE");
  app.add_flag("--adopt", flags->adopts, "Take over the previous cluster's destination");
  app.add_option("--replaces", flags->replaces,
                 "With --adopt: the previous cluster's ID, if the credentials are write-only")
      ->type_name("ID")
      ->needs("--adopt");
  app.add_option(
         "--rclone-config", flags->rclone_config,
         "rclone configuration to copy the remote from; default: ~/.config/rclone/rclone.conf")
      ->type_name("FILE");
  app.add_option("--age-recipient", flags->age_recipients,
                 "Encrypt off-site backups to this age public key; repeatable")
      ->type_name("KEY");
  flags->name_flag = app.add_option("--cluster", flags->name, "Cluster name in metrics and alerts")
                         ->type_name("NAME")
                         ->capture_default_str();
  app.add_option(
         "--directory", flags->directory,
         "Keep the configuration and backups in this directory instead of installing a service")
      ->type_name("DIR");
  app.add_option("--web.listen-address", flags->listen_address,
                 "Address for the daemon to listen on")
      ->capture_default_str();
  app.add_flag("--control-plane-files", flags->protects_files,
               "Also back up the Kubernetes PKI, encryption keys and manifests, and etcd's "
               "settings; implies --encrypt unless you provide a key");
  app.add_option("--files-path", flags->files_paths,
                 "Back up this file or directory with them; repeatable")
      ->type_name("PATH")
      ->needs("--control-plane-files");
  app.add_option("--files-recipient", flags->files_recipients,
                 "Encrypt those files only to this age public key; repeatable")
      ->type_name("KEY")
      ->needs("--control-plane-files");
  app.add_flag("--update-service", flags->updates_service,
               "Bring an existing service up to date, and add its missing helper units")
      ->excludes("--destination", "--directory", "--key-file", "--web.listen-address",
                 "--control-plane-files");
  flags->endpoints.Declare(app);
  flags->dry_run.Declare(app, "Print the configuration and list the files");
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "Generates a configuration with hourly backups, point-in-time recovery and daily restore "
      "tests,\n"
      "along with keys, Prometheus and Alertmanager files, and a systemd unit. Then runs "
      "`doctor`.\n"
      "Existing files are never overwritten. The service is restarted only if it is already "
      "running.");
  return [flags](Console& console) { return RunInit(console, *flags); };
}

}  // namespace warden::cli
