#include <algorithm>
#include <memory>
#include <optional>
#include <ostream>
#include <utility>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/output.h"
#include "exporter/config/loader.h"
#include "exporter/doctor/examine.h"
#include "exporter/doctor/setup.h"
#include "exporter/doctor/snippets.h"

namespace warden::cli {
namespace {

struct DoctorFlags {
  ConnectionFlags connection;
  FormatFlag format;
  std::string listen_address = ":12379";
  std::string web_config_file;
};

// What is to be looked at. The clusters point into `file`, or are `by_hand`.
struct Patient {
  std::optional<config::ValidConfig> file;
  std::vector<std::string> warnings;  // about values in the file
  config::ClusterConfig by_hand;
  std::vector<const config::ClusterConfig*> clusters;
  bool has_webhook() const { return file && (*file)->webhook.has_value(); }
};

Status Choose(const DoctorFlags& flags, Patient& patient) {
  WARDEN_RETURN_IF_ERROR(flags.connection.Check());
  if (flags.connection.config_file().empty()) {
    WARDEN_ASSIGN_OR_RETURN(patient.by_hand, flags.connection.ByHand());
    patient.clusters = {&patient.by_hand};
    return {};
  }
  WARDEN_ASSIGN_OR_RETURN(patient.file,
                          config::Loader(flags.connection.config_file()).Load(patient.warnings));
  const config::Config& config = **patient.file;
  if (!flags.connection.cluster().empty()) {
    WARDEN_ASSIGN_OR_RETURN(const config::ClusterConfig* cluster,
                            ChooseCluster(config, flags.connection.cluster()));
    patient.clusters = {cluster};
    return {};
  }
  for (const config::ClusterConfig& cluster : config.clusters) patient.clusters.push_back(&cluster);
  return {};
}

Json CheckToJson(const Finding& check) {
  return {{"severity", SeverityName(check.severity)},
          {"cluster", check.cluster},
          {"subject", check.subject},
          {"found", check.found},
          {"advice", check.advice},
          {"cause", check.cause},
          {"member", check.member}};
}

// What is wrong stands out, and its remedy is below it.
void PrintChecks(Console& console, const Findings& checks) {
  std::size_t width = 0;
  for (const Finding& check : checks) width = std::max(width, check.subject.size());
  for (const Finding& check : checks) {
    std::string severity(SeverityName(check.severity));
    severity.resize(std::max<std::size_t>(9, severity.size() + 1), ' ');
    std::string subject = check.subject;
    subject.resize(width + 2, ' ');
    console.out << "  " << severity << subject << ToSingleLine(check.found, 2000) << "\n";
    if (check.advice.empty() || check.severity == Severity::kOk) continue;
    console.out << std::string(11 + width + 2, ' ') << "-> " << check.advice << "\n";
  }
}

void PrintSnippets(Console& console, const Patient& patient, const doctor::Served& served) {
  console.out << "\nFor prometheus.yml (rules: alerts/, or /usr/share/etcd-warden/rules):\n\n"
              << doctor::PrometheusSnippet(served, (*patient.file)->clusters);
  if (!patient.has_webhook()) return;
  console.out << "\nFor alertmanager.yml:\n\n" << doctor::AlertmanagerSnippet(served);
}

std::string Summarize(const Findings& checks) {
  const auto count = [&](Severity severity) {
    return static_cast<std::uint64_t>(std::ranges::count(checks, severity, &Finding::severity));
  };
  return Count(count(Severity::kError), "error") + ", " +
         Count(count(Severity::kWarning) + count(Severity::kUnknown), "warning") + ", " +
         Count(count(Severity::kNote), "note");
}

int ExitCodeOf(const Findings& checks) {
  const Severity worst = WorstOf(checks);
  if (worst == Severity::kError) return kFailed;
  return worst >= Severity::kWarning ? kWarned : kSuccess;
}

int RunDoctor(Console& console, const DoctorFlags& flags) {
  const Interruption interruption;
  Patient patient;
  if (const Status chosen = Choose(flags, patient); !chosen.ok()) {
    return Fail(console, kUsage, chosen);
  }
  const Result<Milliseconds> timeout = flags.connection.Timeout();
  if (!timeout.ok()) return Fail(console, kUsage, timeout.error());
  const auto daemon = doctor::LoadDaemonSetup(flags.listen_address, flags.web_config_file);
  if (!daemon.ok()) return Fail(console, kUsage, daemon.error());
  const bool for_people = flags.format.format() == Format::kTable;
  PosixFiles files;
  const SystemClock clock;
  Findings all;
  const auto add = [&](const std::string& title, Findings checks) {
    if (for_people) {
      console.out << title << "\n";
      PrintChecks(console, checks);
      console.out.flush();  // the next cluster may take a while
    }
    std::ranges::move(checks, std::back_inserter(all));
  };
  if (!patient.warnings.empty()) add("configuration", doctor::WarningsToFindings(patient.warnings));
  for (const config::ClusterConfig* cluster : patient.clusters) {
    if (interruption.token().stop_requested()) return kFailed;
    add(cluster->name.empty() ? "cluster" : "cluster " + cluster->name,
        doctor::ExamineCluster(*cluster, patient.has_webhook(), *timeout,
                               {.files = files, .clock = clock, .stop = interruption.token()}));
  }
  if (patient.file) add("this machine", doctor::ExamineMachine(**patient.file, *daemon, clock));
  if (for_people) {
    console.out << Summarize(all) << "\n";
    if (patient.file) PrintSnippets(console, patient, daemon->served);
  } else {
    Json json = Json::array();
    for (const Finding& check : all) json.push_back(CheckToJson(check));
    Print(console, Format::kJson, {}, {}, json);
  }
  return ExitCodeOf(all);
}

}  // namespace

Run DeclareDoctor(CLI::App& app) {
  auto flags = std::make_shared<DoctorFlags>();
  flags->connection.Declare(app, "10s");
  app.get_option("--command-timeout")
      ->description("Time limit for the members of each cluster, and for each destination");
  flags->format.Declare(app);
  app.add_option("--web.listen-address", flags->listen_address, "Address on which `serve` listens")
      ->capture_default_str();
  app.add_option("--web.config.file", flags->web_config_file,
                 "Web configuration file that `serve` uses")
      ->type_name("FILE");
  app.footer(
      "Starts a snapshot of one member and cancels it. Writes a small file to the backup directory "
      "and\n"
      "to every destination, and removes it again. Changes nothing else.\n"
      "\n"
      "Exit codes: 0: nothing is wrong; 1: something does not work; 3: there are only warnings.");
  return [flags](Console& console) { return RunDoctor(console, *flags); };
}

}  // namespace warden::cli
