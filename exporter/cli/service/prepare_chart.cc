// `prepare-chart`: writes the key file, Secrets and values for the Helm chart.
#include <fmt/core.h>

#include <memory>
#include <ostream>

#include "exporter/base/environment.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/private_file.h"
#include "exporter/cli/output/screen.h"
#include "exporter/setup/chart_files.h"
#include "exporter/setup/key_file.h"

namespace warden::cli {
namespace {

struct PrepareChartFlags {
  setup::ChartOptions options;
  DryRunFlag dry_run;
  FormatFlag format;
};

void PrintChartSteps(Console& console, const setup::ChartOptions& options) {
  const auto path = [&](const char* name) {
    return ShellWord((Files::Path(options.directory) / name).string());
  };
  console.out << "To install the chart, run:\n\n";
  const std::string create = "kubectl create -f " + path(setup::kChartSecretsName);
  const std::string install =
      fmt::format("helm install etcd-warden deploy/helm/etcd-warden -n {} -f {}",
                  options.kubernetes_namespace, path(setup::kChartValuesName));
  console.verbatim() << WrapCommand("  ", create, console.columns) << '\n'
                     << WrapCommand("  ", install, console.columns) << "\n\n";
  console.out << fmt::format(
      "Then move {} and {} to secure storage outside the cluster. Off-site backups cannot be "
      "decrypted without the key file.\n",
      path(setup::kKeyFileName), path(setup::kChartSecretsName));
}

Status WriteChartFiles(Files& files, const Files::Path& directory, const setup::ChartFiles& plan) {
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory));
  for (const setup::NewFile& file : plan.files)
    WARDEN_RETURN_IF_ERROR(WritePrivateFile(file.path, file.content));
  return files.SyncDirectory(directory);
}

Status RunPrepareChart(Console& console, const PrepareChartFlags& flags) {
  setup::ChartOptions options = flags.options;
  if (options.rclone_config.empty())
    options.rclone_config = GetVariable("HOME") + "/.config/rclone/rclone.conf";
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  WARDEN_ASSIGN_OR_RETURN(const setup::ChartFiles plan, setup::PlanChartFiles(files, options));
  if (!plan.has_credentials) {
    Note(console,
         "warning: no storage credentials were found, so the pods will need a cloud role. To use "
         "an access key, export it and run this command again with a new directory");
  }
  const bool writes = !flags.dry_run.given();
  if (writes) WARDEN_RETURN_IF_ERROR(WriteChartFiles(files, options.directory, plan));

  std::vector<std::string> paths;
  paths.reserve(plan.files.size());
  for (const setup::NewFile& file : plan.files) paths.push_back(file.path.string());
  const std::string list = Join(paths, ", ");
  const Format format = flags.format.format();
  flags.dry_run.Report(console, format, "Wrote " + list + ".", "write " + list, {{"files", paths}});
  if (writes && format != Format::kJson) PrintChartSteps(console, options);
  return {};
}

}  // namespace

Run DeclarePrepareChart(CLI::App& app) {
  auto flags = std::make_shared<PrepareChartFlags>();
  setup::ChartOptions& options = flags->options;
  app.add_option("directory", options.directory, "New or empty directory for the files")
      ->type_name("DIR")
      ->required();
  app.add_option("--destination", options.destination, "Bucket URL or rclone remote for backups")
      ->type_name("URL")
      ->required();
  app.add_option("--storage", options.storage, "Storage setting, such as endpoint or region")
      ->allow_extra_args(false)
      ->type_name("KEY=VALUE");
  app.add_option("--rclone-config", options.rclone_config, "File that defines the rclone remote")
      ->type_name("FILE");
  app.add_flag("--control-plane-files", options.saves_files,
               "Also back up each node's PKI, manifests and encryption keys (recommended)");
  app.add_option("--image", options.image, "Container image; not needed with a released chart")
      ->type_name("IMAGE");
  app.add_option("--nodes", options.nodes, "Number of control plane nodes")
      ->check(CLI::Range(1, 9).description(""))
      ->type_name("N")
      ->capture_default_str();
  app.add_option("--cluster", options.cluster, "Cluster name in metrics and backups")
      ->type_name("NAME")
      ->capture_default_str();
  app.add_option("-n,--namespace", options.kubernetes_namespace, "Namespace to create")
      ->type_name("NAME")
      ->capture_default_str();
  app.add_option("--prometheus-release", options.prometheus_release,
                 "Helm release name of kube-prometheus-stack, or none")
      ->type_name("NAME")
      ->capture_default_str();
  flags->dry_run.Declare(app, "List the files");
  flags->format.Declare(app);
  app.footer(
      "Writes recovery.key, secrets.yaml and values.yaml for a kubeadm cluster. Reads storage\n"
      "credentials from variables such as AWS_ACCESS_KEY_ID, your AWS profile or rclone's\n"
      "configuration. Contacts neither the cluster nor the bucket.");
  return [flags](Console& console) { return ExitCode(console, RunPrepareChart(console, *flags)); };
}

}  // namespace warden::cli
