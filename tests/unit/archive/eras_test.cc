// Tests histories without a common revision, as a new host finds them at a destination.
#include "exporter/archive/eras.h"

#include <gtest/gtest.h>

namespace warden::archive {
namespace {

Chain MakeFetchedChain(const std::string& id, std::int64_t after) {
  Chain chain;
  chain.id = id;
  chain.cluster_id = 1;
  chain.after = after;
  chain.covered_revision = after + 20;
  chain.writer = "process of " + id;
  chain.fetched_from = "far";
  chain.covered = chain.begun() + Seconds(30);
  return chain;
}

TEST(HasOtherHistory, FindsAClusterThatHasComeBackBelowTheArchiveAtADestination) {
  const auto read = [](const SegmentFile&) -> Result<Segment> {
    return Status(Code::kNotFound, "the chains have no segments");
  };
  const Chain earlier = MakeFetchedChain("20260101T100000000Z-00000001", 231);
  const auto differs = [&](const Chain& later) {
    return HasOtherHistory({}, read, earlier, later);
  };
  EXPECT_TRUE(differs(MakeFetchedChain("20260101T110000000Z-00000002", 31)));
  EXPECT_FALSE(differs(MakeFetchedChain("20260101T110000000Z-00000002", 260)));
  EXPECT_FALSE(differs(MakeFetchedChain("20260101T100001000Z-00000002", 229)))
      << "a second writer whose clock is ahead";
}

TEST(HasOtherHistory, FindsAForkInTheRecordsIfTheSegmentsAreEncrypted) {
  const auto read = [](const SegmentFile&) -> Result<Segment> {
    return Status(Code::kInvalidArgument, "the file is encrypted");
  };
  const Chain original = MakeFetchedChain("20260101T100000000Z-00000001", 100);
  const auto differs_after = [&](std::int64_t link) {
    Chain next = MakeFetchedChain("20260101T110000000Z-00000002", link - 1);
    next.begins_with_link = true;
    next.follows = original.id;
    return HasOtherHistory({}, read, original, next);
  };
  EXPECT_FALSE(differs_after(original.covered_revision)) << "a restart";
  EXPECT_TRUE(differs_after(original.covered_revision - 5));
}

TEST(Eras, AChainKeepsItsLaterBackupsIfTheClockWentBackBeforeAWipe) {
  const auto read = [](const SegmentFile&) -> Result<Segment> {
    return Status(Code::kNotFound, "the chains have no segments");
  };
  Chain wiped = MakeFetchedChain("20260101T100000000Z-00000001", 231);
  Chain current = MakeFetchedChain("20260101T110000000Z-00000002", 1);
  wiped.fetched_from = current.fetched_from = "";
  wiped.is_abandoned = true;
  wiped.covered = current.begun() + std::chrono::hours(3);
  ArchiveListing listing;
  listing.chains = {wiped, current};

  const Eras eras = Eras::Find(listing, read);
  EXPECT_NE(eras.Of(wiped), eras.Of(current));
  EXPECT_EQ(eras.At(1, wiped.covered + std::chrono::days(1)), eras.Of(current));
  EXPECT_FALSE(eras.IsAbandoned(eras.Of(current)));
}

TEST(Eras, ABackupFromJustBeforeAWipeStaysWithTheAbandonedChain) {
  const auto read = [](const SegmentFile&) -> Result<Segment> {
    return Status(Code::kNotFound, "the chains have no segments");
  };
  Chain wiped = MakeFetchedChain("20260101T100000000Z-00000001", 231);
  Chain next = MakeFetchedChain("20260101T110000000Z-00000002", 1);
  wiped.fetched_from = next.fetched_from = "";
  wiped.is_abandoned = true;
  wiped.ended_at = next.begun();
  const auto is_on_wiped = [&](WallTime started, std::int64_t revision) {
    ArchiveListing listing;
    listing.chains = {wiped, next};
    const Eras eras = Eras::Find(listing, read);
    return eras.OfBackup(1, started, started + Seconds(5), revision) == eras.Of(wiped);
  };
  const WallTime unobserved = wiped.covered + Seconds(1);
  const std::int64_t last = wiped.covered_revision;

  EXPECT_TRUE(is_on_wiped(wiped.covered - Seconds(1), last - 1)) << "it was still being verified";
  EXPECT_TRUE(is_on_wiped(unobserved, last));
  EXPECT_TRUE(is_on_wiped(unobserved, last + 50)) << "the archive was stopped";
  EXPECT_FALSE(is_on_wiped(unobserved, last - 1)) << "a rollback";
  EXPECT_FALSE(is_on_wiped(wiped.ended_at + Seconds(1), last));

  next.after = last + 1'000'000;
  EXPECT_FALSE(is_on_wiped(unobserved, next.after)) << "a restore has bumped the revision";
  next.cluster_id = 2;
  EXPECT_TRUE(is_on_wiped(unobserved, last + 50));
}

}  // namespace
}  // namespace warden::archive
