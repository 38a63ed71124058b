#include "exporter/host_files/pods.h"

#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/host_files/references.h"

namespace warden::host_files {
namespace {

constexpr std::array<std::string_view, 4> kControlPlanePods = {
    "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"};

constexpr std::array kVolatileTrees = {"/dev", "/proc",    "/run",     "/sys",
                                       "/tmp", "/var/log", "/var/run", "/var/tmp"};
constexpr std::array kDataTrees = {"/var/lib/containerd",  "/var/lib/containers",
                                   "/var/lib/docker",      "/var/lib/etcd",
                                   "/var/lib/etcd-warden", "/var/lib/kubelet"};
// A new node has its own version of these paths, which an old copy must not replace.
constexpr std::array kSystemTrees = {"/bin",
                                     "/boot",
                                     "/etc/ca-certificates",
                                     "/etc/group",
                                     "/etc/hosts",
                                     "/etc/localtime",
                                     "/etc/machine-id",
                                     "/etc/os-release",
                                     "/etc/passwd",
                                     "/etc/pki/ca-trust",
                                     "/etc/pki/tls",
                                     "/etc/resolv.conf",
                                     "/etc/ssl/certs",
                                     "/etc/timezone",
                                     "/lib",
                                     "/lib64",
                                     "/sbin",
                                     "/usr/bin",
                                     "/usr/lib",
                                     "/usr/lib64",
                                     "/usr/libexec",
                                     "/usr/local/share/ca-certificates",
                                     "/usr/sbin",
                                     "/usr/share"};
// Unlike the trees above, these can contain a pod's own directories.
constexpr std::array<std::string_view, 13> kSharedDirectories = {
    "/",     "/etc", "/etc/pki", "/etc/ssl",   "/home", "/mnt",    "/opt",
    "/root", "/srv", "/usr",     "/usr/local", "/var",  "/var/lib"};

template <typename Trees>
bool IsInAnyTree(const Files::Path& path, const Trees& trees) {
  return std::ranges::any_of(trees, [&](const char* top) { return datadir::IsWithin(path, top); });
}

// This is a heuristic: Kubernetes cannot mark a volume as data, and kubeadm mounts even etcd's
// certificates writable.
bool HoldsPodData(Files& files, const machine::StaticPod& pod, const machine::Volume& mount,
                  const Selection& selection) {
  const Files::Path path = datadir::Shortest(mount.on_host);
  if (mount.is_read_only || datadir::IsWithin(path, "/etc")) return false;
  const auto found = files.Stat(path).IgnoreError("the volume's type then decides");
  if (found && selection.CanSee(path) ? found->is_regular : mount.type.starts_with("File"))
    return false;
  return pod.container == "etcd" || datadir::IsWithin(path, "/var") ||
         std::ranges::any_of(selection.excluded, [&](const std::string& prefix) {
           return datadir::IsWithin(prefix, path);
         });
}

void AddMount(Files& files, const machine::StaticPod& pod, const machine::Volume& mount,
              Selection& selection) {
  const Files::Path path = datadir::Shortest(mount.on_host);
  const bool is_device = mount.type == "Socket" || mount.type.ends_with("Device");
  if (!path.is_absolute() || is_device) return;
  if (IsInAnyTree(path, kSystemTrees) ||
      std::ranges::count(kSharedDirectories, path.string()) > 0) {
    selection.Skip(path, "belongs to the operating system");
  } else if (IsInAnyTree(path, kVolatileTrees) || IsInAnyTree(path, kDataTrees)) {
    selection.Skip(path, "holds logs or runtime data");
  } else if (HoldsPodData(files, pod, mount, selection)) {
    selection.Skip(path, "is mounted writable, so only the files that flags refer to are saved");
  } else if (mount.type == "File" || mount.type == "Directory" || selection.MayExist(files, path)) {
    // The kubelet requires these two types to exist, and creates or ignores the others.
    selection.mounted.push_back(path);
  }
}

// A variable such as ETCD_CERT_FILE or KUBECONFIG counts like the flag of that name.
std::vector<PathFlag> ListPodPaths(const machine::StaticPod& pod) {
  std::vector<std::string> words = pod.command;
  for (const auto& [name, value] : pod.environment) {
    std::string flag = "--" + ToLower(name);
    std::ranges::replace(flag, '_', '-');
    words.push_back(flag.append("=").append(value));
  }
  return ListPathFlags(words);
}

void AddContainer(Files& files, const machine::StaticPod& pod, Selection& selection) {
  const bool is_control_plane = std::ranges::count(kControlPlanePods, pod.container) > 0;
  for (const PathFlag& flag : ListPodPaths(pod)) {
    const std::optional<Files::Path> path = pod.HostPath(flag.path);
    if (!path) continue;
    if (flag.name.ends_with("log-path") || flag.name.ends_with("log-file")) {
      selection.excluded.push_back(path->string() + "/");
      // Rotation inserts the date before the extension.
      selection.excluded.push_back((path->parent_path() / path->stem()).string() + "-2");
    }
    if (!flag.IsInput()) continue;
    // It is unknown what other binaries do with a path, so a missing file is not an error for them.
    if (is_control_plane ||
        (!IsInAnyTree(*path, kVolatileTrees) && selection.MayExist(files, *path))) {
      AddWithReferences(files, flag.path, pod.mounts, selection);
    }
  }
  for (const machine::Volume& mount : pod.mounts) AddMount(files, pod, mount, selection);
}

std::vector<machine::StaticPod> ReadManifest(Files& files, const Files::Path& path,
                                             Selection& selection) {
  const Result<std::string> text = ReadTextFile(files, path, kConfigBytesMax);
  if (text.status().code() == Code::kNotFound) return {};  // just moved
  auto containers = text.ok() ? machine::ParseStaticPodContainers(*text, path)
                              : Result<std::vector<machine::StaticPod>>(text.error());
  const Files::Path extension = path.extension();
  if (!containers.ok() && extension != ".yaml" && extension != ".yml" && extension != ".json")
    return {};
  selection.manifests.push_back(path);
  if (containers.ok()) return *std::move(containers);
  // The parser's error can quote the file, and problems are stored unencrypted.
  selection.problems.push_back("cannot find the files that " + path.string() +
                               " uses, because it is unreadable or invalid");
  return {};
}

}  // namespace

std::vector<machine::StaticPod> AddStaticPods(Files& files, Selection& selection) {
  std::vector<machine::StaticPod> containers;
  for (const Files::Path& directory : selection.manifest_directories) {
    if (!selection.MayExist(files, directory)) continue;
    selection.paths.push_back(directory);
    if (!selection.CanSee(directory)) continue;
    const auto entries = files.ListNames(directory);
    if (!entries.ok()) {
      selection.problems.push_back("cannot find the static pods: " + entries.error().cause());
      continue;
    }
    std::vector<std::string> names;
    for (const DirectoryEntry& entry : *entries) names.push_back(entry.name);
    std::ranges::sort(names);
    for (const std::string& name : names) {
      if (name.starts_with('.')) continue;  // the kubelet reads all other files
      for (const machine::StaticPod& pod : ReadManifest(files, directory / name, selection)) {
        AddContainer(files, pod, selection);
        containers.push_back(pod);
      }
    }
  }
  return containers;
}

}  // namespace warden::host_files
