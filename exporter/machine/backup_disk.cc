#include "exporter/machine/backup_disk.h"

#include <algorithm>
#include <array>

namespace warden::machine {
namespace {

constexpr std::array kKubeletDirectories = {"/var/lib/kubelet", "/var/lib/k0s/kubelet",
                                            "/var/snap/microk8s/common/var/lib/kubelet"};
constexpr std::array kSharedDirectories = {"/",
                                           "/var/lib",
                                           "/var/lib/etcd",
                                           "/var/lib/kubelet",
                                           "/var/lib/containerd",
                                           "/var/lib/rancher"};

// A bind mount looks like a volume, but has the device of the disk that it comes from.
bool IsSeparateVolume(Files& files, const Files::Path& path) {
  const Result<bool> is_mounted = files.IsMountPoint(path);
  const Result<std::uint64_t> device = files.Device(path);
  if (!is_mounted.ok() || !*is_mounted || !device.ok()) return false;
  return std::ranges::all_of(kSharedDirectories, [&](const char* shared) {
    const Result<std::uint64_t> other = files.Device(shared);
    return other.ok() ? *other != *device : other.error().code() == Code::kNotFound;
  });
}

bool IsOnDedicatedVolume(Files& files, const Files::Path& directory) {
  if (IsSeparateVolume(files, directory)) return true;
  if (!IsSeparateVolume(files, directory.parent_path())) return false;
  // Any other directory on the volume could be etcd's.
  const auto entries = files.List(directory.parent_path());
  return entries.ok() && std::ranges::all_of(*entries, [&](const DirectoryEntry& entry) {
           return entry.is_regular || entry.name == "lost+found" ||
                  entry.name == directory.filename();
         });
}

}  // namespace

std::string SuggestMinFree(Files& files, const Files::Path& directory) {
  if (IsOnDedicatedVolume(files, directory)) return "1%";
  const bool has_kubelet = std::ranges::any_of(kKubeletDirectories, [&](const char* path) {
    return files.Stat(path).status().code() != Code::kNotFound;
  });
  // By default, the kubelet evicts pods below 15%. Its image garbage collection frees only up to
  // 20%, so a floor that high would leave no room for backups on a busy node.
  return has_kubelet ? "[etcd, 17%]" : "etcd";
}

}  // namespace warden::machine
