// Evidence about the members that comes from the backups.
#include "exporter/health/facts.h"

#include <gtest/gtest.h>

#include <memory>

#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/view_builder.h"

namespace warden::health {
namespace {

TEST(GatherEtcd, NamesTheMemberThatHasDifferedFromTheNewestBackup) {
  const etcd::ClusterView view = warden::testing::MakeView(3, "3.5.21");
  const config::ClusterConfig config;
  PosixFiles files;
  const warden::testing::FakeClock clock;
  warden::testing::RecordingLogger log;
  collector::CertificateFiles certificates(config.tls);
  const auto backups = std::make_shared<backup::Summary>();
  snapshot::Attestation& attestation = backups->newest_good.emplace().attestation;
  attestation.verdict = snapshot::Verdict::kAttested;
  const Sources sources{.config = config,
                        .files = files,
                        .clock = clock,
                        .log = log,
                        .certificates = certificates,
                        .last_backups = [&] { return backups; }};
  const auto judge = [&] { return GatherEtcd(sources, view, {}).subject.verdict; };
  EXPECT_FALSE(judge().Has(Cause::kDataDiffers));
  attestation.differing = {"m2 (" + FormatId(warden::testing::kMemberIds[2]) + ")"};
  EXPECT_TRUE(judge().Has(Cause::kDataDiffers));
  EXPECT_FALSE(judge().Find(warden::testing::kMemberIds[2])->is_healthy());
}

}  // namespace
}  // namespace warden::health
