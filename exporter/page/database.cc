// The size of the database against its quota. The daemon has samples of the last hour only, so the
// sizes of the backups extend the chart to a week.
#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

constexpr std::chrono::days kSizeSpanMax{7};
constexpr std::chrono::minutes kSizeSpanMin{2};
// The chart's own units; the browser stretches it.
constexpr double kSizeChartWidth = 600;
constexpr double kSizeChartHeight = 100;

struct SizePoint {
  WallTime time;
  std::uint64_t bytes;
};

std::uint64_t DatabaseBytes(const Member& member) {
  return member.status ? static_cast<std::uint64_t>(member.status->db_bytes) : 0;
}

// The member that is closest to its quota, or else the largest. Null if none has responded.
const Member* FindFullest(const Cluster& cluster) {
  const auto fullest = std::ranges::max_element(cluster.members, {}, [](const Member& each) {
    const auto bytes = static_cast<double>(DatabaseBytes(each));
    return std::pair(each.quota.bytes ? bytes / static_cast<double>(*each.quota.bytes) : 0, bytes);
  });
  return fullest == cluster.members.end() || !fullest->status ? nullptr : &*fullest;
}

// The oldest first. The last point is the current size.
std::vector<SizePoint> ListSizes(const Cluster& cluster, const Member& member, WallTime now) {
  std::vector<SizePoint> points;
  for (const diagnosis::Sample& sample : member.samples) {
    if (std::isnan(sample.db_bytes) || sample.time > now) continue;
    points.push_back({sample.time, static_cast<std::uint64_t>(sample.db_bytes)});
  }
  const WallTime sampled_since = points.empty() ? now : points.front().time;
  if (cluster.backups) {
    for (const backup::Brief& backup : cluster.backups->backups()) {
      // An assembled backup was written from the archive, so no member ever had its size.
      if (backup.is_assembled || backup.created >= sampled_since) continue;
      if (now - backup.created <= kSizeSpanMax)
        points.push_back({backup.created, backup.size_bytes});
    }
  }
  std::ranges::sort(points, {}, &SizePoint::time);
  points.push_back({now, DatabaseBytes(member)});
  return points;
}

std::string DescribeGrowth(const std::vector<SizePoint>& points) {
  const SizePoint& first = points.front();
  const SizePoint& last = points.back();
  const std::string span = Span(last.time - first.time);
  // A sample is a float, so it can differ from an unchanged size by some bytes.
  constexpr std::uint64_t kNoise = 4096;
  if (last.bytes >= first.bytes + kNoise)
    return fmt::format("grew by {} in {}", FormatBytes(last.bytes - first.bytes), span);
  if (first.bytes >= last.bytes + kNoise)
    return fmt::format("shrank by {} in {}", FormatBytes(first.bytes - last.bytes), span);
  return "same size as " + Relative(first.time, last.time);
}

Html DrawSizes(const std::vector<SizePoint>& points, const etcd::Quota& quota) {
  const WallTime now = points.back().time;
  const Nanoseconds span = std::max<Nanoseconds>(now - points.front().time, kSizeSpanMin);
  const std::uint64_t peak = std::ranges::max(points, {}, &SizePoint::bytes).bytes;
  // Far below the quota, a scale that included it would flatten all growth.
  const bool shows_quota = quota.bytes && peak >= *quota.bytes / 4;
  const std::uint64_t top = shows_quota ? std::max(*quota.bytes, peak) : peak + peak / 2 + 1;
  const auto x_of = [&](WallTime time) {
    return std::lround(kSizeChartWidth * (1 - ToSeconds(now - time) / ToSeconds(span)));
  };
  const auto y_of = [&](std::uint64_t bytes) {
    return kSizeChartHeight * (1 - static_cast<double>(bytes) / static_cast<double>(top));
  };
  std::string line;
  for (std::size_t i = 0; i < points.size(); ++i) {
    const auto x = x_of(points[i].time);
    if (i + 1 < points.size() && x_of(points[i + 1].time) == x) continue;  // bounds the path
    line += fmt::format("{}{} {:.1f}", line.empty() ? "M" : "L", x, y_of(points[i].bytes));
  }
  const std::string area =
      fmt::format("{}V{}H{}Z", line, kSizeChartHeight, x_of(points.front().time));
  const std::uint64_t ruled = shows_quota ? *quota.bytes : top;
  const std::string rule = fmt::format("M0 {:.1f}H{}", y_of(ruled), kSizeChartWidth);
  const Html svg = Tag(
      "svg",
      {{"viewBox", fmt::format("0 0 {} {}", kSizeChartWidth, kSizeChartHeight)},
       {"preserveAspectRatio", "none"},
       {"role", "img"},
       {"aria-label", "Database size: " + DescribeGrowth(points) + ", peak " + FormatBytes(peak)}},
      Tag("path", {{"class", "area"}, {"d", area}}, {}) +
          Tag("path", {{"class", shows_quota ? "quota" : "top"}, {"d", rule}}, {}) +
          Tag("path", {{"class", "line"}, {"d", line}}, {}));
  return Tag(
      "figure", {{"class", "sizes"}},
      Tag("div", (shows_quota ? "quota " : "") + FormatBytes(ruled)) + svg +
          Tag("figcaption", Tag("span", Relative(now - span, now)) + " " +
                                Tag("span", DescribeGrowth(points)) + " " + Tag("span", "now")));
}

Html DescribeUsage(const Member& member) {
  const std::uint64_t bytes = DatabaseBytes(member);
  const Html size = Tag("strong", FormatBytes(bytes));
  if (!member.quota.bytes) {
    return Tag("p", {{"class", "usage"}},
               size + (member.quota.is_disabled ? " with no quota" : " of an unknown quota"));
  }
  const std::uint64_t quota = *member.quota.bytes;
  return Tag("p", {{"class", "usage"}},
             size + fmt::format(" of {} ({} %)", FormatBytes(quota), bytes * 100 / quota) +
                 Tag("meter",
                     {{"min", "0"},
                      {"max", std::to_string(quota)},
                      {"low", std::to_string(quota / 10 * 8)},
                      {"high", std::to_string(quota / 20 * 19)},
                      {"optimum", "0"},
                      {"value", std::to_string(bytes)},
                      {"aria-label", "Quota used by " + member.Label()}},
                     ""));
}

}  // namespace

Html DatabasePart(const Cluster& cluster, WallTime now) {
  const Html heading = Tag("h3", "Database size");
  const Member* member = FindFullest(cluster);
  if (member == nullptr) return Panel(heading, Hint("Unknown, because no member has reported it."));
  const std::vector<SizePoint> points = ListSizes(cluster, *member, now);
  const bool has_history = now - points.front().time >= Seconds(30);
  const std::string which =
      cluster.members.size() > 1 ? "fullest member: " + member->Label() : member->Label();
  return Panel(heading + Tag("span", which),
               DescribeUsage(*member) + (has_history ? DrawSizes(points, member->quota)
                                                     : Hint("A chart appears after a minute.")));
}

}  // namespace warden::page
