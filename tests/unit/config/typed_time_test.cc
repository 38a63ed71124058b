#include "exporter/config/typed_time.h"

#include <gtest/gtest.h>

#include <random>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "tests/unit/support/transcript.h"

namespace warden::config {
namespace {

// It is 00:30 on 25 December in Berlin.
Result<WallTime> ParseInBerlin(const std::string& text) {
  return ParseTypedTime(text, *ParseTime("2026-12-24T23:30:00Z"), *TimeZone::Load("Europe/Berlin"));
}

std::string ParseAndFormat(const std::string& text) {
  const Result<WallTime> time = ParseInBerlin(text);
  return time.ok() ? FormatTime(*time) : time.error().message();
}

TEST(TypedTime, ReadsEveryPrintedTimeAsTheSameMomentInEveryZone) {
  std::mt19937_64 random(11);
  const WallTime now = *ParseTime("2026-12-24T23:30:00Z");
  const WallTime clock_change = *ParseTime("2026-10-25T01:00:00Z");  // in Europe
  for (const char* name : {"UTC", "Europe/Berlin", "America/St_Johns", "Asia/Kathmandu",
                           "Australia/Lord_Howe", "Pacific/Kiritimati"}) {
    const TimeZone zone = *TimeZone::Load(name);
    for (int i = 0; i < 200; ++i) {
      const Milliseconds span = std::chrono::hours(i % 2 == 0 ? 2 : 24 * 730);
      WallTime time =
          clock_change - span / 2 +
          Milliseconds(std::uniform_int_distribution<std::int64_t>(0, span.count())(random));
      if (i % 3 == 0) time = std::chrono::floor<Seconds>(time);
      for (const std::string& text : {Absolute(time), FormatTime(time), FormatInZone(time, zone)}) {
        const Result<WallTime> parsed = ParseTypedTime(text, now, zone);
        ASSERT_TRUE(parsed.ok() && *parsed == time) << text << " in " << name;
      }
    }
  }
}

TEST(TypedTime, ParsesTypedFormats) {
  for (const auto& [text, expected] : std::initializer_list<std::pair<const char*, const char*>>{
           {"now", "2026-12-24T23:30:00.000Z"},
           {"10m ago", "2026-12-24T23:20:00.000Z"},
           {"1 hour 30 minutes ago", "2026-12-24T22:00:00.000Z"},
           {"0:15", "2026-12-24T23:15:00.000Z"},
           {"10:15 UTC", "2026-12-24T10:15:00.000Z"},
           {"yesterday 10:15:30.5", "2026-12-24T09:15:30.500Z"},
           {"2026-07-01 10:15", "2026-07-01T08:15:00.000Z"},
           {"2026-12-24T10:15+0530", "2026-12-24T04:45:00.000Z"},
           {"2026-12-24 10:15 -08", "2026-12-24T18:15:00.000Z"},
           {"2026-12-24", "2026-12-23T23:00:00.000Z"},
           {"1798107300", "2026-12-24T10:15:00.000Z"},
           {"@1798107300.25", "2026-12-24T10:15:00.250Z"}}) {
    EXPECT_EQ(ParseAndFormat(text), expected) << text;
  }
}

TEST(TypedTime, ParsesFormatsPrintedByOtherTools) {
  for (const auto& [text, expected] : std::initializer_list<std::pair<const char*, const char*>>{
           {"Thu Dec 24 10:15:00 UTC 2026", "2026-12-24T10:15:00.000Z"},  // date
           {"Thu Dec  3 10:15:00 PM CET 2026", "2026-12-03T21:15:00.000Z"},
           {"Thu 24 Dec 2026 12:15:00 AM CET", "2026-12-23T23:15:00.000Z"},
           {"Sun Oct 25 02:30:00 CEST 2026", "2026-10-25T00:30:00.000Z"},
           {"Sun Oct 25 02:30:00 CET 2026", "2026-10-25T01:30:00.000Z"},
           {"Dec 25 00:15:00", "2026-12-24T23:15:00.000Z"},  // journalctl
           {"Dec 31 10:15:00.250000", "2025-12-31T09:15:00.250Z"},
           {"Thu 2026-12-24 10:15:00 CET", "2026-12-24T09:15:00.000Z"},      // systemctl
           {"Thu, 24 Dec 2026 10:15:00 +0530", "2026-12-24T04:45:00.000Z"},  // kubectl describe
           {"1798107300250", "2026-12-24T10:15:00.250Z"},                    // Grafana
           {"now-15m", "2026-12-24T23:15:00.000Z"},
           {"2026-12-24T10:15:00.123+0100", "2026-12-24T09:15:00.123Z"},  // etcd
           {"2026/12/24 10:15:00", "2026-12-24T09:15:00.000Z"},
           {"2026-12-24 10:15:00.123456 +0000 UTC", "2026-12-24T10:15:00.123Z"},
           {"2026-12-24 10:15:00,123", "2026-12-24T09:15:00.123Z"},  // Patroni
           {"20261224T101500042Z-3fa9c1d2", "2026-12-24T10:15:00.042Z"}}) {
    EXPECT_EQ(ParseAndFormat(text), expected) << text;
  }
}

TEST(TypedTime, RefusesWhatIsInDoubt) {
  for (const char* text :
       {"2026-10-25 02:30", "2026-03-29 02:30", "10:15", "2026-12-24 10:15 CST", "10:15 pm",
        "Thu Dec 24 10:15:00 CEST 2026", "20261224", "17981073000000"}) {
    const Status refused = ParseInBerlin(text).status();
    EXPECT_EQ(refused.code(), Code::kFailedPrecondition) << text;
    testing::Transcribe(text, refused.message());
  }
  for (const char* text : {"Dec 24 13:15:00 PM", "Dec 24 25 10:15:00", "2026-02-30 10:15",
                           "24/12/2026", "10 ago", "yesterday", ""}) {
    testing::TranscribeInvalid(text, ParseInBerlin(text).status());
  }
}

}  // namespace
}  // namespace warden::config
