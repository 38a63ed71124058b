#include "exporter/cli/cluster/doctor.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <utility>

#include "exporter/base/interruption.h"
#include "exporter/base/key_source.h"
#include "exporter/base/text.h"
#include "exporter/cli/cluster/doctor_upgrade.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/config_flags.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/private_file.h"
#include "exporter/cli/output/progress.h"
#include "exporter/cli/output/status_screen.h"
#include "exporter/config/loader.h"
#include "exporter/doctor/bundle.h"
#include "exporter/doctor/daemon.h"
#include "exporter/doctor/disk_budget.h"
#include "exporter/doctor/examine.h"
#include "exporter/doctor/service.h"
#include "exporter/doctor/snippets.h"
#include "exporter/doctor/upgrade_steps.h"
#include "exporter/setup/key_file.h"
#include "exporter/setup/target.h"

namespace warden::cli {
namespace {

struct DoctorFlags {
  ConnectionFlags connection;
  FormatFlag format;
  std::string listen_address;
  std::string web_config_file;
  std::string key_file;
  IdentityFlag identity;
  std::string bundle;
  std::vector<std::string> bundle_logs;
  std::string new_etcd;
  SshFlags ssh;
};

// What is to be looked at. The clusters point into `file`, or are `by_hand`.
struct Patient {
  std::string config_file;
  std::optional<config::ValidConfig> file;
  std::vector<std::string> warnings;  // about values in the file
  config::ClusterConfig by_hand;
  bool is_discovered = false;
  Status bypassed_config;  // the load error of a default file that flags have replaced
  std::vector<const config::ClusterConfig*> clusters;
  const offsite::RecoveryKit* kit = nullptr;
  std::optional<doctor::SavedKey> saved_key;
  bool has_webhook() const { return file && (*file)->webhook.has_value(); }
};

Status LoadPatient(const std::string& name, Patient& patient) {
  if (patient.config_file.empty()) {
    patient.clusters = {&patient.by_hand};
    return {};
  }
  WARDEN_ASSIGN_OR_RETURN(patient.file, config::Loader(patient.config_file).Load(patient.warnings));
  const config::Config& config = **patient.file;
  if (!name.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const config::ClusterConfig* cluster, ChooseCluster(config, name));
    patient.clusters = {cluster};
    return {};
  }
  for (const config::ClusterConfig& cluster : config.clusters) patient.clusters.push_back(&cluster);
  return {};
}

Status LoadSavedKey(const DoctorFlags& flags, Patient& patient) {
  if (flags.key_file.empty()) return {};
  if (!patient.file) {
    return {Code::kInvalidArgument, "there is no configuration to test the key with",
            "add --config.file, or run the command with sudo"};
  }
  if (patient.clusters.size() != 1)
    return {Code::kInvalidArgument, "a key belongs to one cluster", "choose it with --cluster"};
  WARDEN_ASSIGN_OR_RETURN(
      patient.saved_key,
      setup::ReadSavedKey(flags.key_file, flags.identity.file(), *patient.clusters.front()));
  return {};
}

// One section of the output.
struct DoctorPart {
  std::string title;
  doctor::Examination result;
  std::string cluster = {};
};

Json CheckToJson(const Finding& check, const CommandPrinter& printer) {
  return {{"severity", SeverityName(check.severity)},
          {"cluster", check.cluster},
          {"subject", check.subject},
          {"found", check.found},
          {"advice", check.advice.Format(printer)},
          {"cause", diagnosis::CauseName(check.cause)},
          {"member", check.member},
          {"since", TimeOrNull(check.since)}};
}

// The output is a list of checks, so each checklist is one more entry. Its failures have entries of
// their own, so it does not count as a problem.
Json DoctorToJson(const Findings& all, const std::vector<DoctorPart>& parts,
                  const CommandPrinter& printer) {
  Json json = ChecksToJson(all, printer);
  for (const DoctorPart& part : parts) {
    if (!part.result.recovery) continue;
    const health::Recoverability& recovery = *part.result.recovery;
    const bool is_verified = recovery.state() == health::CheckState::kVerified;
    json.push_back(CheckToJson({.severity = is_verified ? Severity::kOk : Severity::kNote,
                                .subject = "recoverability",
                                .found = recovery.Headline(),
                                .cluster = part.cluster},
                               printer));
    json.back()["recoverability"] = health::ToJson(recovery, printer);
  }
  return json;
}

void PrintChecklist(Console& console, const DoctorPart& part) {
  // CheckBackupPolicy already notes that a cluster has no backups.
  if (part.result.recovery && !part.result.recovery->is_uniform())
    console.out << FormatRecoveryScreen(*part.result.recovery, {}, console);
}

void PrintSnippets(Console& console, const Patient& patient, const doctor::Served& served) {
  console.out << "\nFor prometheus.yml (rules: alerts/, or /usr/share/etcd-warden/rules):\n\n";
  console.verbatim() << doctor::PrometheusSnippet(served, (*patient.file)->clusters);
  if (!patient.has_webhook()) return;
  console.out << "\nFor alertmanager.yml:\n\n";
  console.verbatim() << doctor::AlertmanagerSnippet(served, (*patient.file)->clusters);
}

std::string Summarize(const Findings& checks) {
  const auto count = [&](Severity severity) {
    return static_cast<std::uint64_t>(std::ranges::count(checks, severity, &Finding::severity));
  };
  return Count(count(Severity::kError), "error") + ", " +
         Count(count(Severity::kWarning) + count(Severity::kUnknown), "warning") + ", " +
         Count(count(Severity::kNote), "note");
}

// `show` gets the checks of each part as soon as they are made.
Findings ExaminePatient(const Patient& patient, const doctor::DaemonSetup& daemon,
                        Milliseconds timeout, const Env& env,
                        const std::function<void(const DoctorPart&)>& show) {
  Findings all;
  const auto add = [&](DoctorPart part) {
    show(part);
    std::ranges::move(part.result.checks, std::back_inserter(all));
  };
  Findings values;
  if (patient.file)
    values = doctor::ExamineService(patient.config_file, *patient.file, daemon, env);
  for (const std::string& warning : patient.warnings)
    values.push_back({.severity = Severity::kWarning, .subject = "value", .found = warning});
  if (!patient.bypassed_config.ok()) {
    const bool is_denied = patient.bypassed_config.Is(kAccessDenied);
    values.push_back(
        {.severity = is_denied ? Severity::kNotChecked : Severity::kError,
         .subject = "file",
         .found = "the configuration cannot be loaded: " + patient.bypassed_config.cause(),
         .advice = is_denied ? "run the command with sudo" : patient.bypassed_config.remedy()});
  }
  if (!values.empty()) add({"configuration", {std::move(values)}});
  const doctor::ExamineOptions options{
      .has_webhook = patient.has_webhook(),
      .is_discovered = patient.is_discovered,
      .timeout = timeout,
      .config_file = patient.config_file,
      .kit = patient.kit,
      .saved_key = patient.saved_key ? &*patient.saved_key : nullptr};
  for (const config::ClusterConfig* cluster : patient.clusters) {
    if (env.stop.stop_requested()) return all;
    add({cluster->name.empty() ? "cluster" : "cluster " + cluster->name,
         doctor::ExamineCluster(*cluster, options, env), cluster->name});
  }
  if (patient.file) add({"this host", {doctor::ExamineDaemon(**patient.file, daemon, env)}});
  if (patient.file && daemon.should_run) {
    Findings steps = doctor::ExamineUpgradeSteps(env.files, patient.config_file, **patient.file);
    if (!steps.empty()) add({"upgrade from 0.1", {std::move(steps)}});
  }
  return all;
}

Result<doctor::DaemonReport> AskPatientsDaemon(const Patient& patient, const Deadline& deadline) {
  if (!patient.file) return Status(Code::kNotFound, "no configuration is in use");
  // A configuration that only serves probes has no cluster.
  const auto& cluster = patient.clusters.empty() ? patient.by_hand : *patient.clusters.front();
  return doctor::AskDaemon(patient.config_file, cluster, doctor::DaemonTopic::kItself, deadline);
}

void PrintDoctorScreen(Console& console, const Findings& all, std::vector<DoctorPart> parts,
                       bool has_settings) {
  const auto is_ok = [](const Finding& check) { return check.severity == Severity::kOk; };
  const char* headline = "No problems found";
  if (ExitCodeOf(all) == kWarned) headline = "Needs attention";
  if (ExitCodeOf(all) == kFailed) headline = "Checks failed";
  console.out << headline << ": " << Summarize(all);
  auto skipped = std::ranges::count(all, Severity::kNotChecked, &Finding::severity);
  for (const DoctorPart& part : parts) {
    if (!part.result.recovery) continue;
    skipped += std::ranges::count(part.result.recovery->checks, health::CheckState::kNotChecked,
                                  &health::RecoveryCheck::state);
  }
  if (skipped > 0) console.out << ", " << skipped << " not checked";
  console.out << ".\n";
  for (DoctorPart& part : parts) {
    Findings& checks = part.result.checks;
    const auto is_in_checklist = [&recovery = part.result.recovery](const Finding& check) {
      return recovery &&
             std::ranges::count(recovery->checks, check.found, &health::RecoveryCheck::text) > 0;
    };
    if (!console.is_verbose) std::erase_if(checks, is_ok);
    if (!console.is_verbose) std::erase_if(checks, is_in_checklist);
    if (checks.empty() && !part.result.recovery) continue;
    console.out << "\n" << part.title << "\n";
    PrintChecks(console, checks);
    PrintChecklist(console, part);
  }
  if (console.is_verbose) return;
  console.out << "\nUse --verbose to see all checks"
              << (has_settings ? " and the Prometheus and Alertmanager settings" : "") << ".\n";
}

Status WriteBundle(Console& console, const std::string& file, const doctor::BundleRequest& request,
                   const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const doctor::Bundle bundle, doctor::MakeBundle(request, env));
  WARDEN_RETURN_IF_ERROR(WritePrivateFile(file, bundle.archive));
  for (const auto& [name, error] : bundle.missing) {
    Note(console, "the bundle has no " + name + ": " + error.cause());
  }
  Note(console, "wrote " + file + "; it includes host names, addresses and paths");
  return {};
}

int RunDoctor(Console& console, const DoctorFlags& flags) {
  const Interruption interruption;
  ConsoleProgress progress(console, console.err, "etcd-warden: ");
  const Env env{.progress = progress, .stop = interruption.token()};
  for (const std::string& log : flags.bundle_logs) {
    const Status opened = env.files.Open(log).status().WithContext("--bundle-log");
    if (!opened.ok()) return Fail(console, kUsage, opened.WithRemedy("pass a readable log file"));
  }
  const auto target = flags.connection.Resolve(env.clock, console, {.loads_config = true});
  if (!target.ok()) return Fail(console, kUsage, target.error());
  Patient patient;
  patient.config_file = target->config_file;
  patient.by_hand = target->cluster;
  patient.is_discovered = !target->is_named;
  patient.bypassed_config = target->config_failure;
  const Status loaded = LoadPatient(flags.connection.cluster(), patient);
  if (!loaded.ok()) return Fail(console, kUsage, loaded);
  if (const Status read = LoadSavedKey(flags, patient); !read.ok())
    return Fail(console, kUsage, read.WithContext("--key-file"));
  if (!patient.file) NoteUnusedConfig(console);
  auto daemon = doctor::FindDaemonSetup(env.files, patient.config_file,
                                        AskPatientsDaemon(patient, env.After(Seconds(5))),
                                        flags.listen_address, flags.web_config_file);
  if (!daemon.ok()) return Fail(console, kUsage, daemon.error());
  if (patient.file && !daemon->report.ok() &&
      doctor::IsReplacedByCron(env.files, patient.config_file, **patient.file)) {
    daemon->should_run = false;
  }
  const bool for_people = flags.format.format() == Format::kTable;
  std::vector<DoctorPart> parts;
  const auto show = [&](const DoctorPart& part) {
    parts.push_back(part);
    if (!for_people || console.is_screen()) return;
    console.out << part.title << "\n";
    PrintChecks(console, part.result.checks);
    PrintChecklist(console, part);
    console.out.flush();  // the next cluster may take a while
  };
  const Findings all = ExaminePatient(patient, *daemon, target->timeout, env, show);
  if (interruption.token().stop_requested()) return kFailed;
  if (console.is_screen()) {
    PrintDoctorScreen(console, all, std::move(parts), patient.file.has_value());
  } else {
    PrintLine(console, flags.format.format(), Summarize(all),
              DoctorToJson(all, parts, console.printer));
  }
  const bool shows_settings = for_people && (!console.is_screen() || console.is_verbose);
  if (shows_settings && patient.file) PrintSnippets(console, patient, daemon->served);
  if (flags.bundle.empty()) return ExitCodeOf(all);

  const Result<doctor::DaemonReport>& report = daemon->report;
  const doctor::BundleRequest request{
      .version = VersionText(),
      .findings = all,
      .config = patient.file ? &*patient.file : nullptr,
      .clusters = patient.clusters,
      .daemon_metrics = report.ok() ? Result<std::string>(report->own_metrics) : report.error(),
      .log_files = flags.bundle_logs,
      .timeout = target->timeout};
  const Status written = WriteBundle(console, flags.bundle, request, env).WithContext("--bundle");
  return written.ok() ? ExitCodeOf(all) : Fail(console, kFailed, written);
}

}  // namespace

// What is wrong stands out, and its remedy is below it.
void PrintChecks(Console& console, const Findings& checks) {
  if (console.is_screen()) {
    console.out << FormatChecksScreen(checks, console);
    return;
  }
  std::size_t width = 0;
  for (const Finding& check : checks) width = std::max(width, check.subject.size());
  for (const Finding& check : checks) {
    std::string severity(SeverityName(check.severity));
    severity.resize(std::max<std::size_t>(9, severity.size() + 1), ' ');
    std::string subject = check.subject;
    subject.resize(width + 2, ' ');
    console.out << "  " << severity << subject << ToSingleLine(check.found, 2000) << "\n";
    if (check.advice.empty() || check.severity == Severity::kOk) continue;
    console.out << std::string(11 + width + 2, ' ') << "-> " << check.advice.Format(console.printer)
                << "\n";
  }
}

int ExitCodeOf(const Findings& checks) {
  const Severity worst = WorstOf(checks);
  if (worst == Severity::kError) return kFailed;
  return worst >= Severity::kWarning ? kWarned : kSuccess;
}

void NoteUnusedConfig(Console& console) {
  PosixFiles files;
  const std::string file = setup::FindConfigFile(files);
  if (file.empty()) return;
  Note(console, file + " is not used, so data loss, trends and backups " +
                    "are not checked; to check them, add --config.file " + file);
}

Json ChecksToJson(const Findings& checks, const CommandPrinter& printer) {
  Json json = Json::array();
  for (const Finding& check : checks) json.push_back(CheckToJson(check, printer));
  return json;
}

Result<Findings> CheckNewInstallation(Console& console, Format format,
                                      const std::string& config_file,
                                      const std::string& listen_address,
                                      const offsite::RecoveryKit& kit,
                                      const std::stop_token& stop) {
  Patient patient;
  patient.config_file = config_file;
  patient.kit = &kit;
  WARDEN_RETURN_IF_ERROR(LoadPatient("", patient));
  WARDEN_ASSIGN_OR_RETURN(const doctor::DaemonSetup daemon,
                          doctor::LoadDaemonSetup(listen_address, ""));
  const Findings all =
      ExaminePatient(patient, daemon, Seconds(10), {.stop = stop}, [](const auto&... /*part*/) {});
  if (stop.stop_requested()) return Status(Code::kCancelled, "the checks were interrupted");
  if (format == Format::kJson) return all;
  Findings shown = all;
  std::erase_if(shown, [](const Finding& check) {
    if (check.subject == doctor::kProjectionSubject) return false;
    // A destination that was only partly tested is shown too.
    return check.severity <
           (check.blocks_installation ? Severity::kNotChecked : Severity::kWarning);
  });
  console.out << "\n`" << FormatInvocation({"doctor"}) << "` found " << Summarize(all) << ".\n";
  PrintChecks(console, shown);
  return all;
}

Run DeclareDoctor(CLI::App& app) {
  auto flags = std::make_shared<DoctorFlags>();
  flags->connection.Declare(app, "10s", {.limits_requests = true});
  app.get_option("--command-timeout")->description("Timeout per cluster and per destination");
  flags->format.Declare(app);
  app.add_option("--web.listen-address", flags->listen_address,
                 "The daemon's listen address; detected from the daemon or its service if omitted")
      ->type_name("ADDRESS")
      ->default_str(doctor::kDefaultListenAddress);
  app.add_option("--web.config.file", flags->web_config_file, "The daemon's web configuration file")
      ->type_name("FILE");
  flags->identity.Declare(app);
  app.get_option("--key-file")
      ->description(
          "Test this recovery.key against the keys in use and the destination; repeat it if you "
          "keep the age private key separately")
      ->check([](const std::string& file) { return file.empty() ? "the file name is empty" : ""; });
  app.get_option("--identity")->needs("--key-file");
  app.add_option("--bundle", flags->bundle,
                 "Also write a support bundle (.tar.gz) without secrets, values or key names")
      ->check([](const std::string& file) { return file.empty() ? "the file name is empty" : ""; })
      ->type_name("FILE");
  app.add_option("--bundle-log", flags->bundle_logs,
                 "Add this etcd or etcd-warden log to the bundle, filtered; repeatable")
      ->needs("--bundle")
      ->allow_extra_args(false)
      ->type_name("FILE");
  CLI::Option* upgrade =
      app.add_option("--upgrade-to", flags->new_etcd,
                     "Only check whether the cluster would run on this newer or older etcd binary")
          ->check(
              [](const std::string& file) { return file.empty() ? "the file name is empty" : ""; })
          ->excludes("--key-file", "--bundle")
          ->type_name("FILE");
  flags->ssh.Declare(app, upgrade);
  app.footer(
      "Tests access by starting and canceling a snapshot, and by writing and deleting a small file "
      "in\n"
      "the backup directory and each destination. For a quick health check, use `status`.\n"
      "\n"
      "Exit codes: 0 if there are no problems, 1 for errors, 3 for warnings only.");
  return [flags, &app](Console& console) {
    if (!flags->new_etcd.empty()) {
      return RunUpgradeCheck(console, flags->new_etcd, flags->connection, flags->ssh,
                             flags->format.format());
    }
    // A private key alone is no recovery key, which the test then reports.
    const KeyFiles keys = ClassifyKeyFiles(app);
    flags->key_file = keys.signing.empty() ? keys.identity : keys.signing;
    return RunDoctor(console, *flags);
  };
}

}  // namespace warden::cli
