// Generates the key file, Secrets and values for a Helm installation on kubeadm. The chart
// cannot do this: its random values would change with each rendering, and the key would exist only
// in the etcd that it protects.
#pragma once

#include <string>
#include <vector>

#include "exporter/setup/installation.h"

namespace warden::setup {

inline constexpr const char* kChartSecretsName = "secrets.yaml";
inline constexpr const char* kChartValuesName = "values.yaml";

struct ChartOptions {
  std::string directory;
  std::string destination;
  std::vector<std::string> storage;  // KEY=VALUE
  std::string rclone_config;
  std::string image;                // empty: the chart's default
  std::string etcd_image = "auto";  // for drills; or "none"
  std::vector<std::string> file_paths;
  std::string cluster = "prod";
  std::string kubernetes_namespace = "etcd-warden";
  std::string prometheus_release = "kube-prometheus-stack";  // or "none"
  int nodes = 3;
  bool saves_files = false;
};

struct ChartFiles {
  std::vector<NewFile> files;  // `exists` and `differs` are set
  bool has_credentials = false;
  bool reuses_keys = false;
};

// Writes nothing, and contacts neither Kubernetes nor the destination. Keeps the keys and passwords
// of an earlier run in the same directory.
Result<ChartFiles> PlanChartFiles(Files& files, const ChartOptions& options);

}  // namespace warden::setup
