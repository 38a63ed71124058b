// What a plan says about the other ids of its cluster at a destination.
#include "exporter/recovery_point/other_clusters.h"

#include <gtest/gtest.h>

#include <string>

namespace warden::recovery_point {
namespace {

constexpr WallTime kStart{Seconds(1'795'428'900)};
constexpr std::uint64_t kOriginal = 0xa1;
constexpr std::uint64_t kRestored = 0xb2;

// The restored cluster runs from second 100 to second 110.
std::string Remark(std::uint64_t chosen, Seconds end_of_original) {
  offsite::DestinationRecords records;
  records.descriptions.push_back({.cluster_ids = {"a1", "b2"}});
  std::vector<archive::Chain> chains(2);
  chains[0].cluster_id = kOriginal;
  chains[0].began_at = kStart;
  chains[0].covered = kStart + end_of_original;
  chains[1].cluster_id = kRestored;
  chains[1].began_at = kStart + Seconds(100);
  chains[1].covered = kStart + Seconds(110);
  const Findings risks = ListOtherClusterRisks(chosen, records, {}, chains);
  return risks.empty() ? "" : risks.front().found;
}

TEST(OtherClusters, ARestoreThatFollowsItsOriginIsNoRisk) {
  EXPECT_EQ(Remark(kRestored, Seconds(90)), "");
  EXPECT_EQ(Remark(kOriginal, Seconds(90)), "");
}

TEST(OtherClusters, ATestRestoreReportsTheClusterThatOutlivedIt) {
  EXPECT_NE(Remark(kRestored, Seconds(120)).find("--at-time 2026-11-23T10:17:00"),
            std::string::npos);
}

TEST(OtherClusters, ASuccessorIsRecordedAsLaterAndRanAfterItsOrigin) {
  offsite::DestinationRecords records;
  records.descriptions = {{.cluster_ids = {"a1"}}, {.cluster_ids = {"a1", "b2"}}};
  std::vector<archive::Chain> chains(3);
  chains[0].cluster_id = kOriginal;
  chains[1].cluster_id = kRestored;
  chains[2].cluster_id = 0xc3;
  for (archive::Chain& chain : chains) {
    chain.began_at = kStart + Seconds(100);
    chain.covered = kStart + Seconds(1000);
  }
  const auto successors = [&](std::uint64_t id, int end) {
    return ListSuccessors(id, kStart + Seconds(end), records, {}, chains);
  };

  EXPECT_EQ(successors(kOriginal, 90), std::vector{kRestored});
  EXPECT_TRUE(successors(kRestored, 90).empty()) << "the original ID has returned";
  EXPECT_TRUE(successors(kOriginal, 900).empty()) << "both ran at the same time";
  chains[1].covered = kStart + Seconds(110);
  EXPECT_TRUE(successors(kOriginal, 120).empty()) << "the original outlived a rehearsal";
  records.descriptions[1].proof = backup::ManifestProof::kForged;
  EXPECT_TRUE(successors(kOriginal, 90).empty());
}

}  // namespace
}  // namespace warden::recovery_point
