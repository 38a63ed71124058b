#include "exporter/etcd/quota.h"

#include <gtest/gtest.h>

namespace warden::etcd {
namespace {

TEST(ResolveQuota, PrefersTheMemberToTheConfiguration) {
  EXPECT_EQ(ResolveQuota(100, 200).bytes, 100U);
  EXPECT_EQ(ResolveQuota(std::nullopt, 200).bytes, 200U);
  EXPECT_EQ(ResolveQuota(0, 200).bytes, 200U);
}

TEST(ResolveQuota, ANegativeValueIsDisabledAndHasNoSize) {
  const Quota quota = ResolveQuota(-1, 200);
  EXPECT_TRUE(quota.is_disabled);
  EXPECT_TRUE(quota.is_known());
  EXPECT_EQ(quota.bytes, std::nullopt);
}

TEST(ResolveQuota, UnknownIsNotTheDefaultOfEtcd) {
  EXPECT_FALSE(ResolveQuota(std::nullopt, std::nullopt).is_known());
  EXPECT_FALSE(ResolveQuota(0, 0).is_known());
}

}  // namespace
}  // namespace warden::etcd
