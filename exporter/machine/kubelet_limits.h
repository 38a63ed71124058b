// Reads the free disk space thresholds and the root directory of this host's kubelet.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/base/files.h"

namespace warden::machine {

// The default values are the kubelet's.
struct KubeletLimits {
  // Pods are evicted below either of these. They are the highest of the hard and soft thresholds
  // for nodefs and imagefs, which are usually one disk.
  int eviction_percent = 15;
  std::uint64_t eviction_bytes = 0;
  // Unused images are removed only below this, so a healthy node can stay just above it.
  int image_gc_percent = 16;
  bool is_rancher = false;  // K3s or RKE2
};

// nullopt: the host has no kubelet. Fails if its settings cannot be read.
Result<std::optional<KubeletLimits>> ReadKubeletLimits(Files& files);

// The --root-dir of kubelet.service, or the default if it has none or cannot be read.
Files::Path FindKubeletRoot(Files& files);

}  // namespace warden::machine
