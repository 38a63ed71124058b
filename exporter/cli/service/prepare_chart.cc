// `prepare-chart`: writes the key file, Secrets and values for the Helm chart.
#include <fmt/core.h>

#include <algorithm>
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

void PrintChartSteps(Console& console, const setup::ChartOptions& options,
                     const setup::ChartFiles& plan) {
  const auto path = [&](const char* name) {
    return ShellWord((Files::Path(options.directory) / name).string());
  };
  console.out << "To install the chart, run:\n\n";
  const std::string create = "kubectl create -f " + path(setup::kChartSecretsName);
  const std::string install =
      fmt::format("helm {} etcd-warden deploy/helm/etcd-warden -n {} -f {}",
                  plan.reuses_keys ? "upgrade --install" : "install", options.kubernetes_namespace,
                  path(setup::kChartValuesName));
  console.verbatim() << WrapCommand("  ", create, console.columns) << '\n'
                     << WrapCommand("  ", install, console.columns) << "\n\n";
  if (plan.reuses_keys) {
    const bool has_new_secrets = std::ranges::any_of(plan.files, [](const setup::NewFile& file) {
      return file.path.filename() == setup::kChartSecretsName && (file.differs || !file.exists);
    });
    console.out << "The keys are unchanged. If you have already created the Secrets from this "
                << (has_new_secrets ? "directory, use `kubectl replace` to update them.\n"
                                    : "directory, skip the first command.\n");
  }
  console.out << fmt::format(
      "Then move {} and {} to secure storage outside the cluster. Off-site backups cannot be "
      "decrypted without the key file. Once the pods are running, test your saved copy as "
      "described in `{}`.\n",
      path(setup::kKeyFileName), path(setup::kChartSecretsName),
      FormatInvocation({"help", {"recoverability"}}));
}

// Changed files may have been edited, so they are kept. In a subdirectory they can keep their
// names, which .gitignore lists.
Result<Files::Path> ChoosePreviousDirectory(Files& files, const Files::Path& directory) {
  for (int number = 1;; ++number) {
    const Files::Path path = directory / fmt::format("previous-{}", number);
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, path));
    if (!exists) return path;
  }
}

Status WriteChartFiles(Files& files, const Files::Path& directory, const Files::Path& previous,
                       const setup::ChartFiles& plan) {
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory));
  for (const setup::NewFile& file : plan.files) {
    if (file.differs) {
      WARDEN_RETURN_IF_ERROR(files.MakeDirectories(previous));
      WARDEN_RETURN_IF_ERROR(files.RenameNew(file.path, previous / file.path.filename()));
      WARDEN_RETURN_IF_ERROR(files.SyncDirectory(previous));
    }
    if (file.differs || !file.exists)
      WARDEN_RETURN_IF_ERROR(WritePrivateFile(file.path, file.content));
  }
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
         "an access key, export it and run this command again");
  }
  const bool writes = !flags.dry_run.given();
  WARDEN_ASSIGN_OR_RETURN(const auto previous, ChoosePreviousDirectory(files, options.directory));
  if (writes) WARDEN_RETURN_IF_ERROR(WriteChartFiles(files, options.directory, previous, plan));

  std::vector<std::string> paths;
  std::vector<std::string> kept;
  for (const setup::NewFile& file : plan.files) {
    if (file.differs || !file.exists) paths.push_back(file.path.string());
    if (file.differs) kept.push_back(previous / file.path.filename());
  }
  std::string list =
      paths.empty() ? "nothing, because the files are up to date" : Join(paths, ", ");
  if (!kept.empty()) list += ", keeping the old contents in " + previous.string();
  const Format format = flags.format.format();
  flags.dry_run.Report(console, format, "Wrote " + list + ".", "write " + list,
                       {{"files", paths}, {"kept", kept}});
  if (writes && format != Format::kJson) PrintChartSteps(console, options, plan);
  return {};
}

}  // namespace

Run DeclarePrepareChart(CLI::App& app) {
  auto flags = std::make_shared<PrepareChartFlags>();
  setup::ChartOptions& options = flags->options;
  app.add_option("directory", options.directory, "New directory, or one from an earlier run")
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
  app.add_option("--files-path", options.file_paths, "Another directory on the nodes to back up")
      ->allow_extra_args(false)
      ->type_name("PATH");
  app.add_option("--image", options.image, "Container image; not needed with a released chart")
      ->type_name("IMAGE");
  app.add_option("--etcd-image", options.etcd_image,
                 "etcd image for drills, auto for the cluster's own, or none")
      ->type_name("IMAGE")
      ->capture_default_str();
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
      "configuration. Contacts neither the cluster nor the bucket. To change a flag, repeat the\n"
      "whole command with the same directory: the keys and passwords stay the same.");
  return [flags](Console& console) { return ExitCode(console, RunPrepareChart(console, *flags)); };
}

}  // namespace warden::cli
