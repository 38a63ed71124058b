#include <utility>

#include "exporter/base/keyed_digest.h"
#include "exporter/config/loader.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/doctor/setup.h"
#include "exporter/machine/backup_disk.h"
#include "exporter/setup/alert_rules.h"
#include "exporter/setup/config_text.h"
#include "exporter/setup/copies_plan.h"
#include "exporter/setup/installation.h"
#include "exporter/setup/service_plan.h"
#include "exporter/setup/target.h"

namespace warden::setup {
namespace {

using Kind = NewFile::Kind;
using Path = Files::Path;

constexpr std::size_t kTextBytesMax = 1 << 20;

Status PlanSecrets(const InitOptions& options, Installation& plan) {
  const Path directory = plan.config_file.parent_path();
  WARDEN_ASSIGN_OR_RETURN(const std::string token, MakeRandomKey());
  plan.files.push_back({directory / kTokenName, token + "\n", Kind::kSecret});
  if (!options.cluster.auth) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::string password, options.cluster.auth->password.Read());
  plan.files.push_back({directory / kPasswordName, password + "\n", Kind::kPrivate});
  return {};
}

Status PlanMonitoring(const InitOptions& options, Installation& plan) {
  WARDEN_ASSIGN_OR_RETURN(const doctor::DaemonSetup daemon,
                          doctor::LoadDaemonSetup(options.listen_address, ""));
  const Path directory = plan.config_file.parent_path();
  config::ClusterConfig cluster;
  cluster.member_metrics.proxy = true;
  plan.files.push_back(
      {directory / "prometheus.yml", doctor::PrometheusSnippet(daemon.served, {cluster})});
  for (const std::string& name : RuleFileNames())
    plan.files.push_back(
        {directory / name, LinkRuleFileTo(name, "http://" + daemon.served.address)});
  plan.files.push_back({directory / "alertmanager.yml",
                        doctor::AlertmanagerSnippet(daemon.served, {options.cluster})});
  return {};
}

Path DirectoryOf(const InitOptions& options) {
  return options.directory.empty()
             ? Path(kStateDirectory)
             : datadir::Shortest(std::filesystem::absolute(options.directory));
}

Path ConfigFileOf(const InitOptions& options) {
  return options.directory.empty() ? kInstalledConfig : DirectoryOf(options) / "etcd-warden.yaml";
}

Status CheckIsNew(Files& files, Installation& plan) {
  const Result<std::string> text = files.ReadAll(plan.config_file, kTextBytesMax);
  if (!text.ok()) return text.error().code() == Code::kNotFound ? Status() : text.error();
  plan.replaces_sample = IsPackagedSample(*text);
  if (plan.replaces_sample) return {};
  return {Code::kAlreadyExists,
          plan.config_file.string() + " exists, and `init` overwrites nothing",
          Remedy("run ", {"doctor", {"--config.file", plan.config_file.string()}},
                 " to check this file, remove it to start over, or write a new configuration "
                 "elsewhere with --directory")
              .Then({". To add a destination, follow ", {"help", {"destinations"}}})};
}

void CompareWithExistingFile(Files& files, NewFile& file) {
  const Result<std::string> old = files.ReadAll(file.path, file.content.size() + kTextBytesMax);
  file.exists = old.status().code() != Code::kNotFound;
  // A packaged file has comments before the same content.
  file.differs =
      file.exists && file.kind != Kind::kSecret && !(old.ok() && old->ends_with(file.content));
}

}  // namespace

Status CheckIsNew(Files& files, const InitOptions& options) {
  Installation plan{.config_file = ConfigFileOf(options)};
  return CheckIsNew(files, plan);
}

Result<Installation> PlanInstallation(Files& files, const InitOptions& options) {
  const bool is_system = options.directory.empty();
  const Path directory = DirectoryOf(options);
  Installation plan{.config_file = ConfigFileOf(options)};
  if (is_system) {
    WARDEN_ASSIGN_OR_RETURN(plan.has_service, Exists(files, "/run/systemd/system"));
  }
  WARDEN_RETURN_IF_ERROR(CheckIsNew(files, plan));
  const Path backups = is_system ? directory : directory / "backups";
  plan.data_directories = {backups};
  plan.backup_directory = backups / options.cluster.name;
  WARDEN_ASSIGN_OR_RETURN(BackupChoices choices, PlanCopies(files, options, plan));
  choices.directory = plan.backup_directory;
  choices.files = options.files;
  if (choices.files && choices.files->age_recipients.empty() && choices.age_recipients.empty()) {
    return Status(Code::kInvalidArgument, "--control-plane-files needs an encryption key",
                  "add --files-recipient, or use an encrypted destination");
  }
  if (choices.files && !choices.files->age_recipients.empty())
    plan.needed_with_key.emplace_back("the private key for --files-recipient");
  if (choices.files && !is_system) choices.files->sealed_directory = directory / "sealed";
  choices.min_free = machine::SuggestMinFree(files, plan.backup_directory);
  const std::string config = FormatFullConfig(options.cluster, choices);
  WARDEN_RETURN_IF_ERROR(config::Loader("the new configuration").CheckText(config));
  WARDEN_RETURN_IF_ERROR(PlanSecrets(options, plan));
  WARDEN_RETURN_IF_ERROR(PlanMonitoring(options, plan));
  if (plan.has_service) WARDEN_RETURN_IF_ERROR(PlanService(files, options, plan));
  for (NewFile& file : plan.files) CompareWithExistingFile(files, file);
  plan.files.push_back({plan.config_file, config, Kind::kPrivate});
  return plan;
}

}  // namespace warden::setup
