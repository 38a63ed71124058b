#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

// Positions in percent of the width, so that letters have the same size on pages of any width. The
// future is to the right of now.
constexpr double kLeft = 2;
constexpr double kNow = 93;
constexpr double kRight = 98;
constexpr double kLabelPercent = 8;
constexpr int kLaneHeight = 40;
constexpr int kAxisHeight = 22;
constexpr std::size_t kMarksMax = 400;
constexpr Seconds kShortest{300};  // so that the first backups do not cover each other
constexpr Seconds kHour{3600};
constexpr Seconds kDay{24 * 3600};

struct Tick {
  Seconds age;
  std::string_view text;
  bool minor = false;  // left out where there is little room
};
constexpr std::array<Tick, 11> kTicks = {{{Seconds(60), "1 min", true},
                                          {Seconds(180), "3 min"},
                                          {Seconds(900), "15 min"},
                                          {kHour, "1 h"},
                                          {6 * kHour, "6 h"},
                                          {kDay, "1 day"},
                                          {3 * kDay, "3 days", true},
                                          {7 * kDay, "1 week"},
                                          {30 * kDay, "1 month"},
                                          {120 * kDay, "4 months", true},
                                          {365 * kDay, "1 year"}}};

std::string Number(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.2f", value);
  return text.data();
}

// The scale grows with the age, as the distance between kept backups does.
class Scale {
 public:
  Scale(Nanoseconds oldest, WallTime now)
      : longest_(std::max<Nanoseconds>(oldest, kShortest)), now_(now) {}

  std::string At(WallTime time) const {
    if (time > now_) return Number(kRight) + "%";
    return At(now_ - time);
  }
  std::string At(Nanoseconds age) const { return Number(PercentAt(age)) + "%"; }
  double PercentAt(Nanoseconds age) const {
    return kNow - std::min(Place(age) / Place(longest_), 1.0) * (kNow - kLeft);
  }
  // The time that is so many percent of the width to the left of `time`.
  WallTime LeftOf(WallTime time, double percent) const {
    const double place =
        Place(std::max(now_ - time, Nanoseconds(0))) + percent / (kNow - kLeft) * Place(longest_);
    return now_ - std::chrono::duration_cast<Nanoseconds>(std::expm1(place) * kHour);
  }

 private:
  static double Place(Nanoseconds age) { return std::log1p(ToSeconds(age) / ToSeconds(kHour)); }
  Nanoseconds longest_;
  WallTime now_;
};

Html Use(const std::string& symbol, const std::string& x, int y, const std::string& title) {
  return Tag("g", Tag("title", title) +
                      Tag("use", {{"href", "#" + symbol}, {"x", x}, {"y", std::to_string(y)}}, {}));
}

std::string SymbolOf(const backup::Brief& backup) {
  if (!backup.quarantined.empty()) return "mark-bad";
  if (backup.verification_level >= 3) return "mark-3";
  return backup.verification_level == 2 ? "mark-2" : "mark-0";
}

std::string DescribeVerification(const backup::Brief& backup) {
  if (!backup.quarantined.empty()) return "quarantined";
  if (backup.verification_level >= 3) return "verified by quorum";
  return backup.verification_level == 2 ? "records verified" : "file verified";
}

std::string Describe(const backup::Brief& backup, WallTime now) {
  std::string text = Absolute(backup.created) + ", " + DescribeVerification(backup) + ", " +
                     FormatBytes(backup.size_bytes) + ", " + TriggerLabel(backup.asked_by);
  if (backup.pinned(now)) text += ", pinned";
  return text;
}

Html LaneName(std::string_view name, int top) {
  return Tag("text", {{"class", "lane"}, {"x", "0"}, {"y", std::to_string(top + 11)}}, name);
}

Html LaneLine(int y) {
  const std::string at = std::to_string(y);
  return Tag("line",
             {{"class", "rule"},
              {"x1", Number(kLeft) + "%"},
              {"x2", Number(kRight) + "%"},
              {"y1", at},
              {"y2", at}},
             {});
}

Html Axis(const Scale& scale, int height) {
  const std::string foot = std::to_string(height - kAxisHeight);
  const std::string letters = std::to_string(height - 6);
  Html html;
  const auto tick = [&](const std::string& x, std::string_view text, std::string_view kind) {
    html += Tag("g", {{"class", std::string(kind)}},
                Tag("line", {{"x1", x}, {"x2", x}, {"y1", "0"}, {"y2", foot}}, {}) +
                    Tag("text", {{"x", x}, {"y", letters}, {"text-anchor", "middle"}}, text));
  };
  for (const Tick& each : kTicks) {
    // A label must neither be cut off at the left edge nor run into "now".
    const double percent = scale.PercentAt(each.age);
    if (percent < kLeft + kLabelPercent / 2) break;
    if (percent > kNow - kLabelPercent) continue;
    tick(scale.At(each.age), each.text, each.minor ? "tick minor" : "tick");
  }
  tick(Number(kNow) + "%", "now", "tick now");
  return html;
}

// Of many backups, those whose marks would cover each other are left out, unless they are special.
// The newest comes last, so that its mark is on top.
std::vector<const backup::Brief*> ChooseMarks(const Backups& backups, const Scale& scale) {
  constexpr std::size_t kFew = 50;
  constexpr double kMarkPercent = 2;
  std::vector<const backup::Brief*> marks;
  WallTime free_until = WallTime::max();
  for (const backup::Brief& backup : backups.backups()) {
    const bool is_special = !backup.verified() || backup.pinned(backups.at);
    if (backups.backups().size() > kFew && backup.created > free_until && !is_special) continue;
    marks.push_back(&backup);
    free_until = scale.LeftOf(backup.created, kMarkPercent);
    if (marks.size() == kMarksMax) break;
  }
  std::ranges::reverse(marks);
  return marks;
}

Html CatalogueLane(const Backups& backups, const Scale& scale, int top) {
  const int y = top + 26;
  Html html = LaneName("local", top) + LaneLine(y);
  for (const backup::Brief* backup : ChooseMarks(backups, scale)) {
    const std::string x = scale.At(backup->created);
    const std::string title = Describe(*backup, backups.at);
    html += Use(SymbolOf(*backup), x, y, title);
    if (backup->pinned(backups.at)) html += Use("mark-pin", x, y, title);
  }
  if (backups.next_run) {
    html += Use("mark-next", Number(kRight) + "%", y, "next: " + Absolute(*backups.next_run));
  }
  return html;
}

Html DestinationLane(const Backups& backups, const offsite::DestinationSubject& destination,
                     const Scale& scale, int top) {
  const int y = top + 26;
  Html html = LaneName("copies: " + destination.name, top) + LaneLine(y);
  for (const backup::Brief* backup : ChooseMarks(backups, scale)) {
    if (destination.copies->Find(backup->id) == nullptr) continue;
    html += Use("mark-copy", scale.At(backup->created), y, "copy of " + Absolute(backup->created));
  }
  return html;
}

Html ArchiveLane(const archive::Standing& archive, const Scale& scale, int top) {
  const std::string y = std::to_string(top + 26);
  Html html = LaneName("recovery window", top) + LaneLine(top + 26);
  for (const archive::Kept::Span& span : archive.kept->spans) {
    html += Tag(
        "g", Tag("title", "recoverable from " + Absolute(span.from) + " to " + Absolute(span.to)) +
                 Tag("line",
                     {{"class", "span"},
                      {"x1", scale.At(span.from)},
                      {"x2", scale.At(span.to)},
                      {"y1", y},
                      {"y2", y}},
                     {}));
  }
  return html;
}

Html FailureLane(const Backups& backups, const Scale& scale, int top) {
  const int y = top + 26;
  Html html = LaneName("failed jobs", top) + LaneLine(y);
  for (const backup::Job& job : backups.jobs) {
    if (job.state != backup::JobState::kFailed) continue;
    html +=
        Use("mark-bad", scale.At(job.finished.value_or(job.created)), y, "failed: " + job.error);
  }
  return html;
}

// Explains only the marks that the chart uses.
Html Legend(const Html& chart) {
  const auto entry = [&](std::string_view symbol, std::string_view text) {
    if (chart.markup().find("\"#" + std::string(symbol) + "\"") == std::string::npos) return Html();
    // A pin is above the backup that it protects.
    const std::string y = symbol == "mark-pin" ? "19" : "10";
    const Html mark =
        Tag("svg", {{"width", "18"}, {"height", "18"}, {"aria-hidden", "true"}},
            Tag("use", {{"href", "#" + std::string(symbol)}, {"x", "9"}, {"y", y}}, {}));
    return Tag("li", mark + " " + text);
  };
  return Tag("ul", {{"class", "legend"}, {"aria-label", "Marks in the timeline"}},
             entry("mark-3", "verified by quorum") + entry("mark-2", "file only") +
                 entry("mark-0", "checksum only") + entry("mark-bad", "quarantined or failed") +
                 entry("mark-pin", "pinned") + entry("mark-copy", "copy") +
                 entry("mark-next", "next backup"));
}

std::string Summary(const Backups& backups, WallTime now) {
  std::string text = Count(backups.backups().size(), "backup") + ", oldest " +
                     Relative(backups.backups().back().created, now) + ", latest " +
                     Relative(backups.backups().front().created, now);
  if (backups.next_run) text += ", next " + Relative(*backups.next_run, now);
  return text + ".";
}

}  // namespace

Html Timeline(const Cluster& cluster, WallTime now) {
  const Backups& backups = *cluster.backups;
  const Scale scale(now - backups.backups().back().created, now);
  const bool failures = std::ranges::any_of(
      backups.jobs, [](const backup::Job& job) { return job.state == backup::JobState::kFailed; });
  const bool has_archive = backups.archive && backups.archive->kept;
  const auto lanes = 1 + static_cast<int>(backups.destinations.size()) + (has_archive ? 1 : 0) +
                     (failures ? 1 : 0);
  const int height = lanes * kLaneHeight + kAxisHeight;
  Html svg = Axis(scale, height) + CatalogueLane(backups, scale, 0);
  int top = kLaneHeight;
  if (has_archive) {
    svg += ArchiveLane(*backups.archive, scale, top);
    top += kLaneHeight;
  }
  for (const offsite::DestinationSubject& destination : backups.destinations) {
    svg += DestinationLane(backups, destination, scale, top);
    top += kLaneHeight;
  }
  if (failures) svg += FailureLane(backups, scale, top);
  return Tag(
      "figure", {{"class", "timeline"}},
      Tag("svg",
          {{"width", "100%"},
           {"height", std::to_string(height)},
           {"role", "img"},
           {"aria-label", "Backup timeline for " + cluster.name + ": " + Summary(backups, now)}},
          svg) +
          Tag("figcaption", Legend(svg)));
}

Html TimelineSymbols() {
  const auto symbol = [](std::string_view id, const Html& shape) {
    return Tag("g", {{"id", std::string(id)}, {"class", std::string(id)}}, shape);
  };
  const auto path = [](std::string_view data) {
    return Tag("path", {{"d", std::string(data)}}, {});
  };
  return Tag(
      "svg", {{"class", "symbols"}, {"width", "0"}, {"height", "0"}, {"aria-hidden", "true"}},
      Tag("defs",
          symbol("mark-3", Tag("circle", {{"r", "5"}}, {})) +
              symbol("mark-2", Tag("circle", {{"r", "4"}}, {})) +
              symbol("mark-0", path("M0-5 5 0 0 5-5 0z")) +
              symbol("mark-bad", path("M-4-4 4 4M4-4-4 4")) +
              symbol("mark-pin", path("M0-6V-14L6-11 0-8z")) +
              symbol(
                  "mark-copy",
                  Tag("rect", {{"x", "-3"}, {"y", "-5"}, {"width", "6"}, {"height", "10"}}, {})) +
              symbol("mark-next", path("M-4-5 4 0-4 5z"))));
}

}  // namespace warden::page
