#include "exporter/base/wording.h"

#include <algorithm>

#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr Seconds kMinute{60};
constexpr Seconds kHour{3600};
constexpr Seconds kDay{24 * 3600};
constexpr Seconds kMonth{30 * 24 * 3600};

std::string Whole(Nanoseconds span, Seconds unit, std::string_view name) {
  return std::to_string(span / unit) + " " + std::string(name);
}

}  // namespace

std::string Span(Nanoseconds span) {
  if (span < 2 * kMinute) return Whole(span, Seconds(1), "s");
  if (span < 2 * kHour) return Whole(span, kMinute, "min");
  if (span < 2 * kDay) return Whole(span, kHour, "h");
  if (span < 2 * kMonth) return Whole(span, kDay, "days");
  return Whole(span, kMonth, "months");
}

std::string Relative(WallTime time, WallTime now) {
  const Nanoseconds age = now - time;
  if (age >= Seconds(1)) return Span(age) + " ago";
  if (age > -Seconds(1)) return "just now";
  return "in " + Span(-age);
}

std::string Elapsed(Nanoseconds took) {
  const std::int64_t milliseconds = std::chrono::ceil<Milliseconds>(took).count();
  if (milliseconds < 1000) return std::to_string(milliseconds) + " ms";
  const std::int64_t tenths = (milliseconds + 50) / 100;
  if (tenths < 600) return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
  const std::int64_t seconds = (milliseconds + 500) / 1000;
  return std::to_string(seconds / 60) + " min " + std::to_string(seconds % 60) + " s";
}

std::string Absolute(WallTime time) {
  std::string text = FormatTime(time);  // 2026-11-23T10:15:00.042Z
  text.resize(text.find(text.ends_with(".000Z") ? '.' : 'Z'));
  text[text.find('T')] = ' ';
  return text + " UTC";
}

bool ComesBefore(std::string_view one, std::string_view other) {
  const auto digits = [](std::string_view text) {
    return std::min(text.find_first_not_of("0123456789"), text.size());
  };
  while (!one.empty() && !other.empty()) {
    const std::size_t length = digits(one);
    const std::size_t length_of_other = digits(other);
    if (length > 0 && length_of_other > 0 && length != length_of_other) {
      return length < length_of_other;
    }
    const std::size_t step = length > 0 && length_of_other > 0 ? length : 1;
    const int order = one.substr(0, step).compare(other.substr(0, step));
    if (order != 0) return order < 0;
    one.remove_prefix(step);
    other.remove_prefix(step);
  }
  return one.size() < other.size();
}

}  // namespace warden
