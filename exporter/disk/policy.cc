#include "exporter/disk/policy.h"

#include <algorithm>
#include <limits>

namespace warden::disk {

std::uint64_t SaturatingSum(std::initializer_list<std::uint64_t> terms) {
  std::uint64_t sum = 0;
  for (const std::uint64_t term : terms) {
    sum += std::min(term, std::numeric_limits<std::uint64_t>::max() - sum);
  }
  return sum;
}

std::uint64_t Floor(const Budget& budget, const Space& space) {
  constexpr std::uint64_t kWalBytes = 64'000'000;
  // Five more WAL files, and a second database during a defragmentation or a snapshot transfer.
  const std::uint64_t reserve = SaturatingSum({budget.database_bytes, 5 * kWalBytes});
  // A sandboxed daemon cannot tell whether it shares the disk with etcd. Unless it is told, it
  // caps the reserve so that a small dedicated volume stays usable.
  if (!budget.min_free) return std::min(reserve, space.capacity_bytes / 10);
  const config::MinFree& min_free = *budget.min_free;
  const auto percent = static_cast<std::uint64_t>(min_free.percent);
  return std::max(
      {min_free.etcd_reserve ? reserve : 0, space.capacity_bytes / 100 * percent, min_free.bytes});
}

std::uint64_t RequiredBytes(const Request& request, const Space& space) {
  const bool keeps_floor = request.purpose != Purpose::kOperator;
  // A running snapshot is the next one, and its room is already in `reserved_bytes`.
  const bool keeps_snapshot = request.purpose == Purpose::kOptional && !space.is_snapshot_running;
  const std::uint64_t snapshot = keeps_snapshot ? request.budget.database_bytes : 0;
  return SaturatingSum({request.bytes, space.reserved_bytes, kMarginBytes,
                        keeps_floor ? Floor(request.budget, space) : 0,
                        snapshot - std::min(snapshot, request.borrowed_bytes)});
}

std::uint64_t Shortfall(const Request& request, const Space& space) {
  const std::uint64_t required = RequiredBytes(request, space);
  return required - std::min(required, space.free_bytes);
}

Request NextSnapshot(const Budget& budget) {
  return {.purpose = Purpose::kSnapshot, .bytes = budget.database_bytes, .budget = budget};
}

Request Headroom(const Budget& budget) {
  Request request = NextSnapshot(budget);
  request.bytes += budget.database_bytes / 2;
  return request;
}

std::uint64_t LowWatermark(const Budget& budget, const Space& space) {
  // Logs and images fill a shared disk at a rate that is unrelated to the database, so two more
  // snapshots of a small one would not be enough notice.
  constexpr std::uint64_t kNoticeBytesMax = 1'000'000'000;
  const std::uint64_t notice = std::min(space.capacity_bytes / 20, kNoticeBytesMax);
  const std::uint64_t bytes = SaturatingSum({budget.database_bytes, budget.database_bytes, notice});
  return RequiredBytes({Purpose::kOptional, bytes, budget}, space);
}

Level Assess(const Budget& budget, const Space& space) {
  if (Shortfall({Purpose::kOptional, 0, budget}, space) > 0) return Level::kFull;
  return space.free_bytes < LowWatermark(budget, space) ? Level::kLow : Level::kOk;
}

}  // namespace warden::disk
