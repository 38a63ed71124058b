// Plays simulated years; see README.md.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <iostream>
#include <map>
#include <span>
#include <string>

#include "exporter/base/environment.h"
#include "tests/long/simulation/year.h"

namespace warden::simulation {
namespace {

std::uint64_t NumberFromVariable(const char* name, std::uint64_t otherwise) {
  const std::string text = GetVariable(name);
  return text.empty() ? otherwise : std::stoull(text);
}

void PlayYears(int hosts, const char* variable, std::uint64_t default_years,
               std::span<const std::string_view> required) {
  const std::uint64_t first = NumberFromVariable("WARDEN_SEED", 1);
  const std::uint64_t years = NumberFromVariable(variable, default_years);
  ASSERT_GT(years, 0U);
  std::map<std::string, int> counts;
  for (std::uint64_t seed = first; seed < first + years; ++seed) {
    Year year(seed, hosts, years == 1);
    const Report& report = year.Play();
    for (const auto& [what, count] : report.counts) counts[what] += count;
    for (const auto& [rule, detail] : report.violations) {
      ADD_FAILURE() << fmt::format("WARDEN_SEED={} {}=1 breaks \"{}\" at {}", seed, variable, rule,
                                   detail);
    }
  }
  for (const auto& [what, count] : counts) std::cout << fmt::format("{:>7}  {}\n", count, what);
  if (years < default_years) return;
  for (const std::string_view what : required) {
    EXPECT_TRUE(counts.contains(std::string(what))) << "no year exercised " << what;
  }
}

TEST(Simulation, EveryYearKeepsTheFloorAndTheProtectedStates) {
  PlayYears(1, "WARDEN_YEARS", 10, kRequiredCounts);
}

TEST(Simulation, ThreeReplicasShareOneHistory) {
  PlayYears(3, "WARDEN_REPLICA_YEARS", 3, kRequiredReplicaCounts);
}

}  // namespace
}  // namespace warden::simulation
