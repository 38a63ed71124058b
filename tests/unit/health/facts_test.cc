// Tests how the hash comparisons of backups affect the members' health.
#include "exporter/health/facts.h"

#include <gtest/gtest.h>

#include <memory>

#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/view_builder.h"

namespace warden::health {
namespace {

TEST(GatherEtcd, ReportsAnInconsistentMemberUntilABackupComparesItAgain) {
  const etcd::ClusterView view = warden::testing::MakeView(3, "3.5.21");
  const config::ClusterConfig config;
  PosixFiles files;
  const warden::testing::FakeClock clock;
  warden::testing::RecordingLogger log;
  collector::CertificateFiles certificates(config.tls);
  auto backups = std::make_shared<backup::Summary>();
  const auto add_backup = [&](int level, const std::string& attestation) {
    backups->backups.insert(backups->backups.begin(), {.id = "",
                                                       .created = clock.Now(),
                                                       .verification_level = level,
                                                       .attestation = attestation});
  };
  const Sources sources{.config = config,
                        .files = files,
                        .clock = clock,
                        .log = log,
                        .certificates = certificates,
                        .last_backups = [&] { return backups; }};
  const auto diagnose = [&] { return GatherEtcd(sources, view, {}).subject.verdict; };
  const std::uint64_t leader = warden::testing::kMemberIds[1];
  const std::uint64_t follower = warden::testing::kMemberIds[2];
  add_backup(3, "attested (2 of 3)");
  EXPECT_FALSE(diagnose().Has(Cause::kDataDiffers));
  add_backup(3, "attested (2 of 3): other data on m2 (" + FormatId(follower) + ")");
  add_backup(2, "unattested");
  EXPECT_FALSE(diagnose().Find(follower)->is_healthy());
  add_backup(3, "attested (2 of 3): other data on m1 (" + FormatId(leader) + ")");
  const auto leave_out = [](std::uint64_t id) {
    return "attested (2 of 3): the leader was not asked: m (" + FormatId(id) + ")";
  };
  add_backup(3, leave_out(leader));
  EXPECT_TRUE(diagnose().Find(follower)->is_healthy());
  EXPECT_FALSE(diagnose().Find(leader)->is_healthy());
  // A member's current role does not show whether an earlier backup compared its hash.
  add_backup(3, "attested (2 of 3): other data on m2 (" + FormatId(follower) + ")");
  add_backup(3, leave_out(follower));
  EXPECT_FALSE(diagnose().Find(follower)->is_healthy());
  EXPECT_TRUE(diagnose().Find(leader)->is_healthy());

  // Recorded votes survive the manifest and the summary cache, and the wording no longer matters.
  const auto add_votes = [&](const std::vector<snapshot::MemberVote>& votes) {
    const Json stored = WriteRecord(snapshot::Attestation{.reason = "any text", .votes = votes});
    backup::Manifest manifest;
    manifest.created = clock.Now();
    manifest.verification_level = 3;
    manifest.attestation = *ReadRecord<snapshot::Attestation>(*ParseJson(DumpJson(stored)));
    const std::string cache = backup::EncodeBriefs({backup::Brief::Of(manifest)});
    backups->backups.insert(backups->backups.begin(), backup::DecodeBriefs(cache).at(0));
  };
  add_votes({{leader, false}});
  EXPECT_FALSE(diagnose().Find(follower)->is_healthy());
  add_votes({{follower, true}});
  EXPECT_TRUE(diagnose().Find(follower)->is_healthy());
  EXPECT_FALSE(diagnose().Find(leader)->is_healthy());

  // If the majority disagrees with a snapshot, only the members that match it are unhealthy.
  const std::uint64_t third = warden::testing::kMemberIds[3];
  add_votes({{leader, false}, {follower, true}, {third, false}});
  backups->backups.front().verification_level = 2;
  EXPECT_FALSE(diagnose().Find(follower)->is_healthy());
  EXPECT_TRUE(diagnose().Find(third)->is_healthy());
}

}  // namespace
}  // namespace warden::health
