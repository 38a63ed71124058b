// Times and time zones, by what people call them.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "exporter/base/text.h"
#include "exporter/config/time_zone.h"

namespace warden::testing {

inline WallTime At(std::string_view text) {
  const Result<WallTime> time = ParseTime(text);
  EXPECT_TRUE(time.ok()) << text;
  return time.ok() ? *time : WallTime();
}

inline config::TimeZone Zone(const std::string& name) {
  const Result<config::TimeZone> zone = config::TimeZone::Load(name);
  EXPECT_TRUE(zone.ok()) << zone.status().message();
  return zone.ok() ? *zone : config::TimeZone();
}

}  // namespace warden::testing
