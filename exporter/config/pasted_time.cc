#include "exporter/config/pasted_time.h"

#include <re2/re2.h>

#include <algorithm>
#include <vector>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"

namespace warden::config {
namespace {

constexpr std::string_view kPastedMonths = "jan feb mar apr may jun jul aug sep oct nov dec";

struct PastedFields {
  std::string year;
  std::string month;
  std::string day;
  std::string clock;
  std::string am_pm;  // "am", "pm" or empty
  std::string zone;
};

std::string TwoDigits(int number) {
  return (number < 10 ? "0" : "") + std::to_string(number);
}

// Returns false if the word is not part of a time, or repeats a part.
bool AddWord(const std::string& word, PastedFields& fields) {
  const auto set = [](std::string& field, const std::string& value) {
    const bool is_new = field.empty();
    field = value;
    return is_new;
  };
  const std::vector<std::string_view> months = Split(kPastedMonths, ' ');
  const auto month = std::ranges::find(months, word);
  if (month != months.end()) {
    return set(fields.month, TwoDigits(static_cast<int>(month - months.begin()) + 1));
  }
  if (RE2::FullMatch(word, "mon|tue|wed|thu|fri|sat|sun")) return fields.clock.empty();
  if (word == "am" || word == "pm") return set(fields.am_pm, word);
  if (RE2::FullMatch(word, R"(\d{4})")) return set(fields.year, word);
  if (int day = 0; RE2::FullMatch(word, R"((\d\d?))", &day)) return set(fields.day, TwoDigits(day));
  if (RE2::FullMatch(word, R"(\d\d?:\d\d(:\d\d(\.\d+)?)?)")) return set(fields.clock, word);
  PastedFields date;
  if (RE2::FullMatch(word, R"((\d{4})[-/](\d\d)[-/](\d\d))", &date.year, &date.month, &date.day)) {
    return set(fields.year, date.year) && set(fields.month, date.month) &&
           set(fields.day, date.day);
  }
  // Go prints the zone's name after its offset.
  if (RE2::FullMatch(fields.zone, R"([-+]\d{4})")) return RE2::FullMatch(word, "utc|[a-z]{2,4}t");
  return !fields.clock.empty() && RE2::FullMatch(word, R"([a-z]{1,5}|[-+]\d\d(:?\d\d)?)") &&
         set(fields.zone, word);
}

// Returns false if the hour is invalid on a 12-hour clock.
bool To24HourClock(PastedFields& fields) {
  int hour = 0;
  std::string rest;
  if (!RE2::FullMatch(fields.clock, R"((\d+)(:.*))", &hour, &rest) || hour < 1 || hour > 12) {
    return false;
  }
  fields.clock = TwoDigits(hour % 12 + (fields.am_pm == "pm" ? 12 : 0)) + rest;
  return true;
}

}  // namespace

std::optional<std::string> RewritePastedTime(std::string_view text, WallTime now) {
  std::string rewritten(text);
  if (RE2::Replace(&rewritten, R"(^(\d{4})(\d\d)(\d\d)t(\d\d)(\d\d)(\d\d)(\d{3})z(-[0-9a-f]{8})?$)",
                   R"(\1-\2-\3 \4:\5:\6.\7 z)")) {
    return rewritten;
  }
  RE2::Replace(&rewritten, R"((:\d\d),(\d))", R"(\1.\2)");  // the fraction of Python's logging
  std::ranges::replace(rewritten, ',', ' ');
  PastedFields fields;
  for (const std::string_view word : Split(rewritten, ' ')) {
    if (!word.empty() && !AddWord(std::string(word), fields)) return std::nullopt;
  }
  if (fields.month.empty() || fields.day.empty() || fields.clock.empty()) return std::nullopt;
  if (!fields.am_pm.empty() && !To24HourClock(fields)) return std::nullopt;
  const std::string month_and_day = fields.month + "-" + fields.day;
  if (fields.year.empty()) {
    const std::string tomorrow = Absolute(now + std::chrono::days(1));
    const bool is_ahead = month_and_day > tomorrow.substr(5, 5);
    const int year = ParseNumber<int>(tomorrow.substr(0, 4)).value_or(0);
    fields.year = std::to_string(is_ahead ? year - 1 : year);
  }
  return fields.year + "-" + month_and_day + " " + fields.clock + " " + fields.zone;
}

}  // namespace warden::config
