#include "exporter/base/http_date.h"

#include <ctime>
#include <iomanip>
#include <locale>
#include <sstream>

#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr const char* kSpelling = "%a, %d %b %Y %H:%M:%S GMT";

}  // namespace

std::string FormatDate(WallTime time) {
  const auto date = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day day(date);
  const std::chrono::hh_mm_ss clock(std::chrono::floor<Seconds>(time - date));
  std::tm parts{};
  parts.tm_year = static_cast<int>(day.year()) - 1900;
  parts.tm_mon = static_cast<int>(static_cast<unsigned>(day.month())) - 1;
  parts.tm_mday = static_cast<int>(static_cast<unsigned>(day.day()));
  parts.tm_wday = static_cast<int>(std::chrono::weekday(date).c_encoding());
  parts.tm_hour = static_cast<int>(clock.hours().count());
  parts.tm_min = static_cast<int>(clock.minutes().count());
  parts.tm_sec = static_cast<int>(clock.seconds().count());
  std::ostringstream text;
  text.imbue(std::locale::classic());
  text << std::put_time(&parts, kSpelling);
  return text.str();
}

Result<WallTime> ParseDate(std::string_view text) {
  std::tm parts{};
  std::istringstream stream{std::string(text)};
  stream.imbue(std::locale::classic());
  stream >> std::get_time(&parts, kSpelling);
  const std::chrono::year_month_day day{std::chrono::year(parts.tm_year + 1900),
                                        std::chrono::month(static_cast<unsigned>(parts.tm_mon + 1)),
                                        std::chrono::day(static_cast<unsigned>(parts.tm_mday))};
  const Seconds midnight = std::chrono::sys_days(day).time_since_epoch();
  const bool fits = midnight >= Seconds(0) && midnight < kUnixSecondsMax;
  if (stream.fail() || !day.ok() || !fits) {
    return Status(Code::kInvalidArgument,
                  "not a time in the format of HTTP: " + ToSingleLine(text, 64));
  }
  return WallTime(std::chrono::sys_days(day) + std::chrono::hours(parts.tm_hour) +
                  std::chrono::minutes(parts.tm_min) + Seconds(parts.tm_sec));
}

}  // namespace warden
