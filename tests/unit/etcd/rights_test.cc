#include "exporter/etcd/rights.h"

#include <gtest/gtest.h>

namespace warden::etcd {
namespace {

TEST(Rights, AreThoseOfThePatchRelease) {
  using enum Asker;
  const struct {
    const char* version;
    Rights rights;
  } cases[] = {
      {"3.3.27", {kAnybody, kAnybody}},     {"3.4.23", {kAnybody, kAnybody}},
      {"3.4.41", {kAnybody, kAnybody}},     {"3.4.42", {kRoot, kRoot}},
      {"3.4.43", {kRoot, kAnyUser}},        {"3.5.0", {kAnybody, kAnybody}},
      {"3.5.27", {kAnybody, kAnybody}},     {"3.5.28", {kRoot, kRoot}},
      {"3.5.31", {kRoot, kAnyUser}},        {"3.5.32", {kAnyUser, kAnyUser}},
      {"3.6.0", {kRoot, kAnybody}},         {"3.6.9", {kRoot, kRoot}},
      {"3.6.11", {kRoot, kAnyUser}},        {"3.6.12", {kAnyUser, kAnyUser}},
      {"3.7.0-rc.1", {kAnyUser, kAnyUser}}, {"4.0.0", {kAnyUser, kAnyUser}},
      {"Not Set", {kAnyUser, kAnyUser}},
  };
  for (const auto& [version, rights] : cases) EXPECT_EQ(RightsOf(version), rights) << version;
}

}  // namespace
}  // namespace warden::etcd
