#include "exporter/machine/backup_disk.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "exporter/machine/mounts.h"

namespace warden::machine {
namespace {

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
  if (IsOnPooledStorage(files, path).IgnoreError("it then counts as shared").value_or(true))
    return false;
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
  const std::optional<KubeletLimits> kubelet =
      ReadKubeletLimits(files).IgnoreError("`doctor` reports it").value_or(KubeletLimits());
  return kubelet ? FormatNodeFloor(*kubelet) : "etcd";
}

int ChooseNodeFloorPercent(const KubeletLimits& kubelet) {
  if (kubelet.eviction_percent == 0) return 0;
  // A margin keeps backups from taking the node to the brink of evictions. But unused images can
  // fill a healthy node until they are collected, and a backup must still fit then.
  constexpr int kMargin = 2;
  constexpr int kLargestAccepted = 90;
  const int wanted = std::min(kubelet.eviction_percent + kMargin, kubelet.image_gc_percent - 1);
  return std::min(std::max(kubelet.eviction_percent, wanted), kLargestAccepted);
}

std::string FormatNodeFloor(const KubeletLimits& kubelet) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  std::string terms;
  if (kubelet.eviction_percent > 0) terms += fmt::format(", {}%", ChooseNodeFloorPercent(kubelet));
  if (kubelet.eviction_bytes > 0)
    terms += fmt::format(", {}MiB", (kubelet.eviction_bytes + kMebibyte - 1) / kMebibyte);
  return terms.empty() ? "etcd" : fmt::format("[etcd{}]", terms);
}

Result<bool> IsOnPooledStorage(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<Mount> mounts, ListMounts(files));
  const Mount* mount = FindMount(mounts, std::filesystem::absolute(path));
  return mount != nullptr && (mount->type == "btrfs" || mount->type == "zfs");
}

}  // namespace warden::machine
