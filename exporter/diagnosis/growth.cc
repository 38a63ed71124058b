// Forecasts when a database will reach its quota at its current growth rate.
#include <algorithm>
#include <cmath>

#include "exporter/diagnosis/context.h"

namespace warden::diagnosis {
namespace {

constexpr Seconds kForecastMin{600};
constexpr Seconds kCurrentGrowth{300};
constexpr std::chrono::hours kForecastAhead{48};
// Steep growth must show in two consecutive intervals of this length, so that one large write is
// not taken for a trend.
constexpr Seconds kSteepStep{150};
constexpr double kSteepFrom = 0.2;  // a share of the quota

const std::deque<Sample>* FindSamples(const Context& context, const MemberVerdict& member) {
  if (context.evidence.history == nullptr) return nullptr;
  const auto& all = context.evidence.history->timeline.samples;
  const auto samples = all.find(member.id);
  return samples == all.end() || samples->second.empty() ? nullptr : &samples->second;
}

const Sample* FindSampleBefore(const std::deque<Sample>& samples, WallTime time) {
  const auto found = std::find_if(samples.rbegin(), samples.rend(), [&](const Sample& each) {
    return each.time <= time && !std::isnan(each.db_bytes);
  });
  return found == samples.rend() ? nullptr : &*found;
}

std::optional<Seconds> Extrapolate(const Sample& from, double in_use, double quota, WallTime now,
                                   Seconds ahead) {
  const double grown = in_use - from.in_use_bytes;
  const double seconds = ToSeconds(now - from.time) * (quota - in_use) / grown;
  if (!(grown > 0 && seconds < ToSeconds(ahead))) return std::nullopt;
  return Seconds(static_cast<std::int64_t>(std::max(seconds, 0.0)));
}

}  // namespace

std::optional<Seconds> ForecastByLastHour(const Context& context, const MemberVerdict& member) {
  const std::deque<Sample>* samples = FindSamples(context, member);
  const WallTime now = context.evidence.view.started;
  if (samples == nullptr || !member.status || !member.quota.bytes ||
      now - samples->front().time < kForecastMin)
    return std::nullopt;
  const auto in_use = static_cast<double>(member.status->db_in_use_bytes);
  const auto quota = static_cast<double>(*member.quota.bytes);
  const Sample* recent = FindSampleBefore(*samples, now - kCurrentGrowth);
  if (recent == nullptr) return std::nullopt;
  // Use the slower rate, so that a burst that has ended produces no forecast.
  const auto by_hour = Extrapolate(samples->front(), in_use, quota, now, kForecastAhead);
  const auto by_recent = Extrapolate(*recent, in_use, quota, now, kForecastAhead);
  if (!by_hour || !by_recent) return std::nullopt;
  return std::max(*by_hour, *by_recent);
}

// Requires the file to grow too. Under Kubernetes, the bytes in use always rise between compactions
// while the file size stays the same.
std::optional<Seconds> ForecastByLastMinutes(const Context& context, const MemberVerdict& member) {
  const std::deque<Sample>* samples = FindSamples(context, member);
  if (samples == nullptr || !member.status || !member.quota.bytes) return std::nullopt;
  const WallTime now = context.evidence.view.started;
  const Sample* middle = FindSampleBefore(*samples, now - kSteepStep);
  const Sample* first =
      middle == nullptr ? nullptr : FindSampleBefore(*samples, middle->time - kSteepStep);
  if (first == nullptr) return std::nullopt;
  const auto file = static_cast<float>(member.status->db_bytes);
  const auto in_use = static_cast<double>(member.status->db_in_use_bytes);
  const auto quota = static_cast<double>(*member.quota.bytes);
  const double earlier = middle->in_use_bytes - first->in_use_bytes;
  const double later = in_use - middle->in_use_bytes;
  const bool is_steady =
      std::min(earlier, later) > std::max(earlier, later) / 10 && file > middle->db_bytes;
  if (!is_steady || in_use < kSteepFrom * quota) return std::nullopt;
  return Extrapolate(*first, in_use, quota, now, std::chrono::hours(1));
}

}  // namespace warden::diagnosis
