// How fast a backup that can wait receives a database. At full speed, the stream takes much of the
// member's processors, and the writes of the backup delay etcd's log if both are on one disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/etcd/view.h"

namespace warden::snapshot {

// The speed of a slow stream. By default, the stream ends before etcd logs a warning about it,
// which etcd does after 30 seconds.
struct SpeedLimit {
  std::uint64_t bytes_per_second = 50'000'000;
  Seconds time_max{25};  // a database that needs longer comes faster
};
std::uint64_t GentleRate(std::uint64_t database_bytes, const SpeedLimit& limit = {});

// Finds the pauses that keep a stream at a rate.
class Pace {
 public:
  Pace(std::uint64_t bytes_per_second, SteadyTime now) : rate_(bytes_per_second), due_(now) {}

  // The pause to make after so many more bytes; 0 while it would be shorter than the kernel can
  // keep. Call Resume after the pause.
  Nanoseconds After(std::size_t bytes, SteadyTime now);
  void Resume(SteadyTime now) { due_ = now; }

 private:
  const std::uint64_t rate_;
  SteadyTime due_;  // of the next bytes
};

// Finds out whether a slow stream harms the member more than a fast stream would. As long as the
// stream is open, the database grows, and a defragmentation waits and blocks all writes.
class HarmCheck {
 public:
  // `start` is the member's status before the stream. `configured_quota` is for members that do not
  // report their quota.
  HarmCheck(const etcd::MemberStatus& start, std::optional<std::uint64_t> configured_quota);

  // The harm that the member's newest status shows; empty if there is none. nullptr: the member has
  // not answered. Call it every second or two.
  std::string_view Find(const etcd::MemberStatus* now);

 private:
  const std::uint64_t member_id_;
  const std::int64_t database_bytes_max_;
  int misses_ = 0;  // in a row
  // The last applied index, if newer entries were waiting.
  std::optional<std::uint64_t> waiting_at_;
};

}  // namespace warden::snapshot
