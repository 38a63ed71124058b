// The one rule for space on the backup disk. Writers, `init`, `doctor`, `status` and the metrics
// all use it, so they cannot disagree. Pure; reservation.h applies it to a file system.
//
// With a 1 GB database and `min_free: etcd`, the floor is 1.32 GB. A snapshot then needs about
// 2.34 GB of free space. The archive stops at the same mark, unless that snapshot can make room.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>

#include "exporter/config/disk_config.h"

namespace warden::disk {

// Extra room above the floor for writes too small to reserve, such as manifests and job files.
inline constexpr std::uint64_t kMarginBytes = std::uint64_t{16} << 20;

struct Space {
  std::uint64_t free_bytes = 0;
  std::uint64_t capacity_bytes = 0;
  std::uint64_t reserved_bytes = 0;  // what work in progress has yet to write
  bool is_snapshot_running = false;
};

// What determines the floor for one cluster.
struct Budget {
  std::optional<config::MinFree> min_free = {};
  std::uint64_t database_bytes = 0;
};

enum class Purpose {
  kOperator,  // a restore, repair or incident backup that someone asked for: ignores the floor
  kSnapshot,  // any other backup: stops at the floor
  kUpkeep,    // compressing, packing and other work that protects backups: stops at the floor
  kOptional,  // the archive and drills: also leave room for the next snapshot
};

struct Request {
  Purpose purpose = Purpose::kOperator;
  std::uint64_t bytes = 0;
  Budget budget = {};
  std::uint64_t borrowed_bytes = 0;  // of the next snapshot's room, which kOptional work may use
};

// Sizes also come from manifests at a destination, and an absurd one must not wrap around.
std::uint64_t SaturatingSum(std::initializer_list<std::uint64_t> terms);

// The free space that unattended work must leave.
std::uint64_t Floor(const Budget& budget, const Space& space);

// The free space that the request needs, and how much of that is missing.
std::uint64_t RequiredBytes(const Request& request, const Space& space);
std::uint64_t Shortfall(const Request& request, const Space& space);

Request NextSnapshot(const Budget& budget);
// The next snapshot, plus room to compress, pack and archive until the one after it.
Request Headroom(const Budget& budget);

enum class Level {
  kOk,
  kLow,   // the next snapshot fits, but little more does
  kFull,  // the next snapshot does not fit unless something is removed
};
// The free space below which the level is kLow.
std::uint64_t LowWatermark(const Budget& budget, const Space& space);
Level Assess(const Budget& budget, const Space& space);

}  // namespace warden::disk
