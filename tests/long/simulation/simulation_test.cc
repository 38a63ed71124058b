// Plays simulated years; see README.md.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <string>

#include "exporter/base/environment.h"
#include "tests/long/simulation/year.h"

namespace warden::simulation {
namespace {

constexpr std::uint64_t kDefaultYears = 10;

std::uint64_t NumberFromVariable(const char* name, std::uint64_t otherwise) {
  const std::string text = GetVariable(name);
  return text.empty() ? otherwise : std::stoull(text);
}

TEST(Simulation, EveryYearKeepsTheFloorAndTheProtectedStates) {
  const std::uint64_t first = NumberFromVariable("WARDEN_SEED", 1);
  const std::uint64_t years = NumberFromVariable("WARDEN_YEARS", kDefaultYears);
  ASSERT_GT(years, 0U);
  std::map<std::string, int> counts;
  for (std::uint64_t seed = first; seed < first + years; ++seed) {
    Year year(seed, years == 1);
    const Report& report = year.Play();
    for (const auto& [what, count] : report.counts) counts[what] += count;
    for (const auto& [rule, detail] : report.violations) {
      ADD_FAILURE() << fmt::format("WARDEN_SEED={} WARDEN_YEARS=1 breaks \"{}\" at {}", seed, rule,
                                   detail);
    }
  }
  for (const auto& [what, count] : counts) std::cout << fmt::format("{:>7}  {}\n", count, what);
  if (years < kDefaultYears) return;
  for (const std::string_view what : kRequiredCounts) {
    EXPECT_TRUE(counts.contains(std::string(what))) << "no year exercised " << what;
  }
}

}  // namespace
}  // namespace warden::simulation
