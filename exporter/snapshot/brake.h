// Brake pauses the stream of a scheduled snapshot until the pauses harm the member. pace.h decides
// how long a pause is and what counts as harm.
#pragma once

#include <cstddef>
#include <memory>

#include "exporter/snapshot/pace.h"
#include "exporter/snapshot/receive.h"

namespace warden::snapshot {

class Brake {
 public:
  // The arguments outlive the object.
  Brake(const Context& context, const Source& source, const Deadline& deadline);

  // Call Apply before appending `bytes` to the file.
  void Apply(std::size_t bytes, WritableFile& file);

 private:
  void ReleaseIfHarmful();

  const Context& context_;
  const Source& source_;
  const Deadline& deadline_;
  Pace pace_;
  HarmCheck harm_;
  SteadyTime checked_;
  std::shared_ptr<etcd::Observation> observation_;  // null between two checks
  bool is_released_;
};

}  // namespace warden::snapshot
