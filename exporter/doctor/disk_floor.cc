#include "exporter/doctor/disk_floor.h"

#include <fmt/core.h>

#include <string>
#include <utility>

#include "exporter/machine/backup_disk.h"

namespace warden::doctor {
namespace {

constexpr const char* kFloorSubject = "disk floor";
// Earlier versions of `init` and the chart wrote this value for every Kubernetes node.
constexpr int kFormerNodePercent = 17;

Findings AdviseOnFloor(Severity severity, std::string found, const std::string& min_free) {
  return {{.severity = severity,
           .subject = kFloorSubject,
           .found = std::move(found),
           .advice = fmt::format("set `min_free: {}` in `backup.disk`", min_free)}};
}

}  // namespace

Findings CheckDiskFloor(const config::BackupConfig& config, Files& files) {
  if (!config.disk.min_free) return {};
  const config::MinFree& floor = *config.disk.min_free;
  if (floor == config::MinFree{.percent = 1}) {
    const auto is_pooled = machine::IsOnPooledStorage(files, config.directory)
                               .IgnoreError("without /proc, there is nothing to go by");
    if (is_pooled != true) return {};
    return AdviseOnFloor(Severity::kWarning,
                         "1% suits a dedicated disk, but btrfs and ZFS volumes share their space",
                         machine::SuggestMinFree(files, config.directory));
  }
  if (floor.percent == 0) return {};

  const auto found = machine::ReadKubeletLimits(files);
  if (!found.ok() && floor.percent != kFormerNodePercent) {
    return {{.severity = Severity::kNotChecked,
             .subject = kFloorSubject,
             .found = "cannot read the kubelet's eviction thresholds: " + found.error().cause()}};
  }
  // A pod cannot see its node's kubelet, so the former value is compared with the defaults.
  const bool is_known = found.ok() && found->has_value();
  if (!is_known && floor.percent != kFormerNodePercent) return {};
  if (is_known && machine::SuggestMinFree(files, config.directory) == "1%") return {};  // own disk
  const machine::KubeletLimits kubelet = is_known ? **found : machine::KubeletLimits();
  const std::string suggested = machine::FormatNodeFloor(kubelet);
  const Severity severity =
      floor.percent == kFormerNodePercent ? Severity::kWarning : Severity::kNote;
  if (floor.percent >= kubelet.image_gc_percent &&
      floor.percent > machine::ChooseNodeFloorPercent(kubelet)) {
    return AdviseOnFloor(
        severity,
        fmt::format("backups stop below {}% free, which a healthy node can reach: {} kubelet "
                    "removes unused images only below {}%",
                    floor.percent, is_known ? "its" : "a default", kubelet.image_gc_percent),
        suggested);
  }
  if (floor.percent >= kubelet.eviction_percent) return {};
  return AdviseOnFloor(
      severity,
      fmt::format("backups continue down to {}% free, but the kubelet evicts pods below {}%",
                  floor.percent, kubelet.eviction_percent),
      suggested);
}

}  // namespace warden::doctor
