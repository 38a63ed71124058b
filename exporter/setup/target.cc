#include "exporter/setup/target.h"

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/base/text.h"

namespace warden::setup {

bool IsPackagedSample(std::string_view text) {
  std::string settings;
  for (const std::string_view line : Split(text, '\n')) {
    settings += Trim(line.substr(0, line.find('#')));
  }
  return settings == R"(clusters:- name: localendpoints: ["http://127.0.0.1:2379"])";
}

std::string FindConfigFile(Files& files) {
  constexpr std::size_t kSampleBytesMax = 1 << 16;
  if (std::string named = GetVariable(kConfigVariable); !named.empty()) return named;
  const Result<std::string> text = files.ReadAll(kInstalledConfig, kSampleBytesMax);
  const bool is_unset =
      text.ok() ? IsPackagedSample(*text) : text.error().code() == Code::kNotFound;
  return is_unset ? "" : kInstalledConfig;
}

Result<const config::ClusterConfig*> ChooseCluster(const config::Config& config,
                                                   const std::string& name) {
  if (name.empty() && config.clusters.size() == 1) return &config.clusters.front();
  if (const config::ClusterConfig* cluster = config.FindCluster(name)) return cluster;
  std::vector<std::string> names;
  names.reserve(config.clusters.size());
  for (const config::ClusterConfig& cluster : config.clusters) names.push_back(cluster.name);
  return Status(Code::kInvalidArgument,
                (name.empty() ? "--cluster is required"
                              : "--cluster " + name + ": the configuration has no such cluster") +
                    "; the clusters are " + Join(names, ", "));
}

Status ExplainUnusableConfig(const Status& failure) {
  return failure.AndRemedy(
      "to work without this configuration, specify the cluster with --endpoints or "
      "ETCDCTL_ENDPOINTS, and use a snapshot file or --destination URL with --key-file");
}

Status MissingConfigError() {
  if (!GetVariable(kCommandVariable).empty()) {
    // The launcher of an older pod does not know the command.
    const Remedy in_pod = GetVariable(kPodCommandVariable).empty()
                              ? Remedy("run it there with `kubectl exec`")
                              : Remedy("run ", {.command = kThisCommandInPod});
    return {Code::kInvalidArgument, "this command needs the configuration of the etcd-warden pod",
            in_pod.Then(", or read off-site backups with --destination and --key-file")};
  }
  return {Code::kInvalidArgument,
          "--config.file is required, because this host has no configuration",
          Remedy("run ", {.command = "init", .needs_root = true, .runs_elsewhere = true},
                 " to create one, or read off-site backups with --destination and --key-file")};
}

}  // namespace warden::setup
