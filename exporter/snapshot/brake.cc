#include "exporter/snapshot/brake.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace warden::snapshot {
namespace {

// How often a slow stream asks for the status of its member, and how long it waits for the answer.
constexpr Seconds kHarmInterval{1};
constexpr Milliseconds kHarmTimeout{1'500};

}  // namespace

Brake::Brake(const Context& context, const Source& source, const Deadline& deadline)
    : context_(context),
      source_(source),
      deadline_(deadline),
      pace_(GentleRate(static_cast<std::uint64_t>(source.status.db_bytes), context.speed),
            context.env.clock.Steady()),
      harm_(source.status, context.quota_bytes),
      checked_(context.env.clock.Steady()),
      is_released_(!context.rest) {}

void Brake::Apply(std::size_t bytes, WritableFile& file) {
  if (is_released_) return;
  const Nanoseconds pause = pace_.After(bytes, context_.env.clock.Steady());
  if (pause <= Nanoseconds(0)) return;
  file.StartWriteBack();
  is_released_ = !context_.rest(pause);
  pace_.Resume(context_.env.clock.Steady());
  if (!is_released_) ReleaseIfHarmful();
}

// The check never waits for an answer, so that a hanging member does not hold up the stream.
void Brake::ReleaseIfHarmful() {
  const SteadyTime now = context_.env.clock.Steady();
  if (!observation_ && now - checked_ >= kHarmInterval) {
    observation_ = context_.cluster.Observe({.at = now + kHarmTimeout, .stop = deadline_.stop});
  }
  if (!observation_ || !observation_->done()) return;
  checked_ = now;
  const auto observation = std::exchange(observation_, nullptr);
  const etcd::MemberStatus* status = nullptr;
  for (const etcd::EndpointView& each : observation->Wait().endpoints) {
    if (each.endpoint.url == source_.endpoint.url && each.status.ok()) {
      status = &*each.status.value;
    }
  }
  const std::string_view harm = harm_.Find(status);
  if (harm.empty() || deadline_.stop.stop_requested()) return;
  is_released_ = true;
  context_.env.log.Log(LogLevel::kInfo, "receiving the rest of a slow snapshot at full speed",
                       {{"etcd_endpoint", source_.endpoint.url}, {"reason", std::string(harm)}});
}

}  // namespace warden::snapshot
