#include "exporter/config/typed_time.h"

#include <array>
#include <optional>
#include <utility>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/config/pasted_time.h"

namespace warden::config {
namespace {

constexpr std::size_t kDateLength = 10;  // "2026-12-24"

Status NotATime() {
  return {Code::kInvalidArgument, "this is not a time",
          "write it as in \"10m ago\", 10:15, \"2026-12-24 10:15\" or 2026-12-24T10:15:00Z"};
}

bool IsDigits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// "10m", "1h30m", "10 minutes".
Result<Milliseconds> ParseAge(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kUnits = {{{"second", "s"},
                                                                                    {"sec", "s"},
                                                                                    {"minute", "m"},
                                                                                    {"min", "m"},
                                                                                    {"hour", "h"},
                                                                                    {"day", "d"},
                                                                                    {"week", "w"}}};
  std::string compact(text);
  std::erase(compact, ' ');
  for (const auto& [word, unit] : kUnits) {
    const std::size_t at = compact.find(word);
    if (at == std::string::npos) continue;
    const bool is_plural = compact.compare(at + word.size(), 1, "s") == 0;
    compact.replace(at, word.size() + (is_plural ? 1 : 0), unit);
  }
  return ParseDuration(compact);
}

// nullopt: the text is not a number.
std::optional<Result<WallTime>> ParseUnixTime(std::string_view text) {
  if (text.starts_with('@')) text.remove_prefix(1);
  const std::string_view whole = text.substr(0, text.find('.'));
  if (!IsDigits(whole)) return std::nullopt;
  // Grafana counts milliseconds.
  if (text.size() == 13 && IsDigits(text)) {
    return ParseUnixTime(std::string(text).insert(10, "."));
  }
  // A number such as 20261224 or 1015 is not meant as a Unix time in 1970.
  const Seconds seconds(ParseNumber<std::int64_t>(whole).value_or(0));
  if (whole.size() != 10 || seconds > kUnixSecondsMax) {
    return Status(Code::kFailedPrecondition,
                  "a number must be Unix seconds or milliseconds, which have 10 or 13 digits",
                  "write other times as in \"2026-12-24 10:15\"");
  }
  const auto fraction = ParseTime("1970-01-01T00:00:00" + std::string(text.substr(10)) + "Z");
  if (!fraction.ok()) return NotATime();
  return *fraction + seconds;
}

// nullopt: the text is not an offset from UTC.
std::optional<Seconds> ParseZoneOffset(std::string_view text) {
  if (text == "z" || text == "utc" || text == "gmt") return Seconds(0);
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  std::string offset(text);
  if (offset.size() == 3) offset += "00";
  if (offset.size() == 5) offset.insert(3, ":");
  const Result<WallTime> time = ParseTime("2000-01-02T00:00:00" + offset);
  if (!time.ok()) return std::nullopt;
  return std::chrono::round<Seconds>(*ParseTime("2000-01-02T00:00:00Z") - *time);
}

// Removes the date from the beginning of the text. Returns an empty text if there is none.
std::string_view TakeDate(std::string_view& text) {
  const bool is_iso = text.size() >= kDateLength && text[4] == '-' && text[7] == '-';
  std::string_view date = is_iso ? text.substr(0, kDateLength) : std::string_view();
  for (const std::string_view word : {"today", "yesterday"}) {
    if (text.starts_with(word)) date = word;
  }
  text.remove_prefix(date.size());
  if (is_iso && text.starts_with('t')) text.remove_prefix(1);
  text = Trim(text);
  return date;
}

// `as_utc` is the typed date and time, interpreted as UTC.
Result<WallTime> FromZone(WallTime as_utc, const TimeZone& zone) {
  const Occurrence found = zone.FromCivil(TimeZone().ToCivil(as_utc));
  if (found.kind == Occurrence::Kind::kSkipped) {
    return Status(Code::kFailedPrecondition, "this time was skipped by a daylight saving change",
                  "add the offset from UTC");
  }
  if (found.kind == Occurrence::Kind::kRepeated) {
    return Status(Code::kFailedPrecondition,
                  "this time occurred twice because of a daylight saving change",
                  "write \"" + FormatInZone(found.first, zone) + "\" or \"" +
                      FormatInZone(found.second, zone) + "\"");
  }
  return found.first + (as_utc - std::chrono::floor<Seconds>(as_utc));
}

Result<WallTime> ParseCalendarTime(std::string_view text, WallTime now, const TimeZone& zone) {
  const std::string_view date = TakeDate(text);
  std::string clock(text.substr(0, text.find_first_not_of("0123456789:.")));
  const std::string_view rest = Trim(text.substr(clock.size()));
  const std::optional<Seconds> offset = ParseZoneOffset(rest);
  const bool is_iso = date.size() == kDateLength;
  if (clock.empty() && !is_iso) return NotATime();
  if (clock.empty()) clock = "00:00";
  if (clock.find(':') == 1) clock.insert(0, "0");
  if (clock.size() == 5) clock += ":00";
  const WallTime day =
      now + offset.value_or(zone.OffsetAt(now)) - std::chrono::hours(date == "yesterday" ? 24 : 0);
  const Result<WallTime> as_utc = ParseTime(
      (is_iso ? std::string(date) : Absolute(day).substr(0, kDateLength)) + "T" + clock + "Z");
  if (!as_utc.ok()) return NotATime();
  if (!rest.empty() && !offset) {
    if (rest.size() > 5 || !HasOnly(rest, "")) return NotATime();
    // Several zones share an abbreviation, so only that of the user's own zone is understood.
    const Occurrence found = zone.FromCivil(TimeZone().ToCivil(*as_utc));
    for (const WallTime each : {found.first, found.second}) {
      if (is_iso && ToLower(zone.AbbreviationAt(each)) == rest)
        return *as_utc - zone.OffsetAt(each);
    }
    return Status(Code::kFailedPrecondition, "\"" + std::string(rest) + "\" is ambiguous",
                  "use the 24-hour clock, and UTC or an offset such as +01:00");
  }
  WARDEN_ASSIGN_OR_RETURN(const WallTime time,
                          offset ? Result<WallTime>(*as_utc - *offset) : FromZone(*as_utc, zone));
  if (!date.empty() || time <= now) return time;
  return Status(Code::kFailedPrecondition, "this time is in the future",
                "add a date or \"yesterday\" before it");
}

}  // namespace

Result<WallTime> ParseTypedTime(std::string_view text, WallTime now, const TimeZone& zone) {
  const std::string lower = ToLower(Trim(text));
  if (lower == "now") return now;
  if (lower.ends_with("ago")) {
    const Result<Milliseconds> age = ParseAge(lower.substr(0, lower.size() - 3));
    if (!age.ok()) return NotATime();
    return now - *age;
  }
  if (lower.starts_with("now-")) return ParseTypedTime(lower.substr(4) + " ago", now, zone);
  if (auto unix_time = ParseUnixTime(lower)) return *std::move(unix_time);
  return ParseCalendarTime(RewritePastedTime(lower, now).value_or(lower), now, zone);
}

std::string FormatInZone(WallTime time, const TimeZone& zone) {
  const Seconds offset = zone.OffsetAt(time);
  const std::string hours = Absolute(WallTime(std::chrono::abs(offset))).substr(kDateLength + 1, 5);
  const std::string shifted = Absolute(time + offset);
  return shifted.substr(0, shifted.rfind(' ')) + (offset < Seconds(0) ? " -" : " +") + hours;
}

}  // namespace warden::config
