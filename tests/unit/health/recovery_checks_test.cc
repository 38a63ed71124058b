#include "exporter/health/recovery_checks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <random>
#include <string>
#include <vector>

#include "exporter/collector/problems.h"
#include "tests/unit/health/clusters.h"
#include "tests/unit/support/golden.h"

namespace warden::health {
namespace {

using std::chrono::hours;
using testing::kNow;

// An installation in which every check is verified.
struct Installation {
  config::BackupConfig config;
  testing::BackupsOf backups;
  offsite::DestinationSubject destination{.name = "s3"};
  backup::Listing copies = backups.listing;
  std::vector<drill::DrillReceipt> drills;
  KeysInUse keys{.signing_key = "first",
                 .destinations = {{"s3", "s3://bucket", true, {"age1old"}}}};
  std::optional<KeyRecord> record = KeyRecord::Of(keys);
  ProtectionFacts protection{.files = {{.found = "protected", .since = kNow - Seconds(30)}}};
  Result<std::vector<Files::Path>> keys_on_host = std::vector<Files::Path>();
  diagnosis::Verdict verdict;
  DaemonState daemon = DaemonState::kRunning;
  std::vector<std::pair<CheckId, Finding>> tests;

  Installation() {
    config.schedules.emplace_back();
    config.destinations.emplace_back().remote = "s3://bucket";
    config.drill.emplace().schedule.emplace();
    destination.state = {.last_attempt = kNow, .last_success = kNow, .remote = "s3://bucket"};
    destination.ledger = {.inspected = kNow - Seconds(60), .can_read = true};
    destination.archived = kNow - Seconds(6);
    protection.probes["s3"] = {
        .probed = kNow - Seconds(50), .timelines = {{"h1", kNow - Seconds(55)}}, .is_own = true};
    drills.push_back({.finished = kNow - hours(5), .succeeded = true});
    drills.front().restore_duration = Milliseconds(1700);
    backups.drill_plan = drill::DrillPlan{.interval = hours(24)};
    record.value().tested = kNow - hours(48);
  }

  Recoverability Assess() const {
    BackupFacts facts = backups.ToFacts("prod");
    if (!config.destinations.empty()) {
      facts.destinations = {destination};
      facts.destinations.front().copies = backup::Summarize(copies);
    }
    facts.drills = std::make_shared<const Result<std::vector<drill::DrillReceipt>>>(drills);
    facts.protection = protection;
    facts.protection.keys = {keys, record, keys_on_host};
    return AssessRecovery({.config = config,
                           .backups = facts,
                           .verdict = &verdict,
                           .daemon = daemon,
                           .tests = tests});
  }
};

struct Change {
  const char* name;
  CheckId check;
  CheckState state;
  std::function<void(Installation&)> apply;
};

std::vector<Change> ListFailures() {
  using enum CheckId;
  constexpr CheckState kFailed = CheckState::kFailed;
  return {
      {"stopped daemon", kBackupsRunning, kFailed,
       [](auto& it) { it.daemon = DaemonState::kStopped; }},
      {"failed reload", kBackupsRunning, kFailed,
       [](auto& it) { it.daemon = DaemonState::kReloadFailed; }},
      {"full disk", kBackupsRunning, kFailed, [](auto& it) { it.backups.free_bytes = 0; }},
      {"old backups", kData, kFailed, [](auto& it) { it.backups.objective = Seconds(60); }},
      {"no backups", kData, kFailed, [](auto& it) { it.backups.listing.backups.clear(); }},
      {"lost data", kData, kFailed,
       [](auto& it) {
         it.verdict.findings.push_back(
             {.severity = Severity::kError, .found = "lost", .alert = "EtcdDataLost"});
       }},
      {"failing uploads", kOffsite, kFailed, [](auto& it) { it.destination.state.failures = 1; }},
      {"lost copy", kOffsite, kFailed,
       [](auto& it) {
         it.destination.ledger.can_read = true;  // only a listing can show that
         it.destination.ledger.lost["id"] = "is missing";
       }},
      {"a clone writes to the destination", kOffsite, kFailed,
       [](auto& it) {
         it.protection.probes["s3"].timelines.push_back({"h2", kNow});
         it.protection.probes["s3"].refusal = "cannot tell which data is current";
       }},
      {"a recovery would choose another cluster", kOffsite, kFailed,
       [](auto& it) { it.protection.probes["s3"].is_own = false; }},
      {"a recovery would find no backup", kOffsite, kFailed,
       [](auto& it) { it.protection.probes["s3"] = {.probed = kNow, .refusal = "no backup"}; }},
      {"doctor's own test", kOffsite, kFailed,
       [](auto& it) {
         it.tests.emplace_back(
             kOffsite, Finding{.severity = Severity::kError, .found = "denied", .advice = "fix"});
       }},
      {"new signing key", kKey, kFailed, [](auto& it) { it.keys.signing_key = "second"; }},
      {"new recipient", kKey, kFailed,
       [](auto& it) { it.keys.destinations.front().recipients = {"age1new"}; }},
      {"new location", kKey, kFailed,
       [](auto& it) { it.keys.destinations.front().location = "s3://other"; }},
      {"new recipient of the files", kKey, kFailed,
       [](auto& it) { it.keys.files_recipients = {"age1files"}; }},
      {"failed key test", kKey, kFailed, [](auto& it) { it.record.value().error = "wrong"; }},
      {"wrong drill key", kKey, kFailed,
       [](auto& it) { it.record.value().drill_key_error = "wrong"; }},
      {"failed drill", kRestore, kFailed,
       [](auto& it) {
         it.drills.front().failed_step = "start";
         it.drills.front().succeeded = false;
       }},
      {"stopped sealing", kControlPlane, kFailed,
       [](auto& it) { it.protection.files.front().severity = Severity::kWarning; }},
  };
}

std::vector<Change> ListUnknowns() {
  using enum CheckId;
  constexpr CheckState kNotChecked = CheckState::kNotChecked;
  return {
      {"daemon cannot be asked", kBackupsRunning, kNotChecked,
       [](auto& it) { it.daemon = std::max(it.daemon, DaemonState::kUnknown); }},
      {"no quorum compared the backup", kData, kNotChecked,
       [](auto& it) {
         for (auto& each : it.backups.listing.backups) each.attestation = {.voters = 3};
       }},
      {"data loss is unknown", kData, kNotChecked,
       [](auto& it) {
         it.verdict.unchecked.push_back({.cause = Cause::kDataUnknown, .found = "unknown"});
       }},
      {"write-only credentials", kOffsite, kNotChecked,
       [](auto& it) { it.destination.ledger.can_read = false; }},
      {"old listing", kOffsite, kNotChecked,
       [](auto& it) { it.destination.ledger.inspected = kNow - hours(30); }},
      {"nothing uploaded", kOffsite, kNotChecked, [](auto& it) { it.copies.backups.clear(); }},
      {"copies are at the previous location", kOffsite, kNotChecked,
       [](auto& it) { it.destination.state.remote = "s3://previous"; }},
      {"destination on this host", kOffsite, kNotChecked,
       [](auto& it) { it.protection.local_destinations = {"s3"}; }},
      {"no probe", kOffsite, kNotChecked, [](auto& it) { it.protection.probes.clear(); }},
      {"old probe", kOffsite, kNotChecked,
       [](auto& it) { it.protection.probes["s3"].probed = kNow - hours(30); }},
      {"the only key is on the host", kKey, kNotChecked,
       [](auto& it) { it.keys_on_host = std::vector<Files::Path>{"/etc/recovery.key"}; }},
      {"the key may be on the host", kKey, kNotChecked,
       [](auto& it) { it.keys_on_host = Status(Code::kPermissionDenied, "denied"); }},
      {"old key test", kKey, kNotChecked,
       [](auto& it) { it.record.value().tested = kNow - std::chrono::days(200); }},
      {"untested key", kKey, kNotChecked, [](auto& it) { it.record.value().tested.reset(); }},
      {"drill without etcd", kRestore, kNotChecked,
       [](auto& it) {
         it.drills.front().offline = true;
         it.drills.front().succeeded = false;
       }},
  };
}

TEST(RecoveryChecks, AreVerifiedWithEvidence) {
  const Recoverability recovery = Installation().Assess();
  for (const CheckId id : kAllChecks) {
    EXPECT_EQ(recovery[id].state, CheckState::kVerified) << recovery[id].text;
    EXPECT_TRUE(recovery[id].evidence.has_value()) << CheckName(id);
  }
  EXPECT_EQ(recovery.Headline(), "Recoverable: RPO 6 s, test restore took 1.7 s.");
}

TEST(RecoveryChecks, AnIntactBackupCountsIfNoQuorumCanEverBeAsked) {
  Installation installation;
  for (auto& each : installation.backups.listing.backups) each.attestation = {.voters = 3};
  installation.verdict.voters = 3;
  installation.verdict.members.resize(3);
  for (auto& each : installation.verdict.members) each.listed.emplace();
  installation.verdict.members[1].is_hidden = true;
  EXPECT_EQ(installation.Assess()[CheckId::kData].state, CheckState::kNotChecked);
  installation.verdict.members[2].is_hidden = true;
  const RecoveryCheck check = installation.Assess()[CheckId::kData];
  EXPECT_EQ(check.state, CheckState::kVerified);
  EXPECT_NE(check.text.find("not compared"), std::string::npos) << check.text;
}

TEST(RecoveryChecks, CredentialsThatCanOnlyListLeaveTheDestinationUnchecked) {
  Installation installation;
  installation.protection.probes["s3"] = {.probed = kNow, .is_unreadable = true};
  const RecoveryCheck check = installation.Assess()[CheckId::kOffsite];
  EXPECT_EQ(check.state, CheckState::kNotChecked);
  EXPECT_NE(check.next_step.Format().find("credentials that can read"), std::string::npos);
}

// The daemon keeps its last result while later probes fail, for example after `recover --undo`.
TEST(RecoveryChecks, AProbeThatHasMissedACopyExpiresAfterAnHour) {
  Installation installation;
  OffsiteProbe& probe = installation.protection.probes["s3"];
  probe.newest_copy = "an-earlier-copy";
  probe.probed = kNow - std::chrono::minutes(59);
  EXPECT_EQ(installation.Assess()[CheckId::kOffsite].state, CheckState::kVerified);

  probe.probed = kNow - std::chrono::minutes(61);
  EXPECT_EQ(installation.Assess()[CheckId::kOffsite].state, CheckState::kNotChecked);
  EXPECT_FALSE(installation.Assess().rpo().has_value());

  // Without a daemon, nothing probes between two uploads.
  probe.newest_copy = installation.copies.backups.front().id;
  EXPECT_EQ(installation.Assess()[CheckId::kOffsite].state, CheckState::kVerified);
}

TEST(RecoveryChecks, EachChangeAffectsItsCheck) {
  for (const std::vector<Change>& changes : {ListFailures(), ListUnknowns()}) {
    for (const Change& change : changes) {
      Installation installation;
      change.apply(installation);
      const Recoverability recovery = installation.Assess();
      EXPECT_EQ(recovery[change.check].state, change.state) << change.name;
      EXPECT_EQ(recovery.state(), change.state) << change.name;
      const bool has_failed_probe = recovery[change.check].alert == kRecoveryAlert;
      if (change.check == CheckId::kOffsite &&
          (change.state == CheckState::kNotChecked || has_failed_probe)) {
        EXPECT_FALSE(recovery.rpo().has_value()) << change.name;
      }
    }
  }
}

TEST(RecoveryChecks, NoCombinationHidesAFailure) {
  const std::vector<Change> failures = ListFailures();
  const std::vector<Change> unknowns = ListUnknowns();
  for (unsigned seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Installation installation;
    std::vector<Change> chosen;
    std::uniform_int_distribution<int> count(1, 3);
    std::ranges::sample(unknowns, std::back_inserter(chosen), count(random) - 1, random);
    std::ranges::sample(failures, std::back_inserter(chosen), count(random), random);
    for (const Change& change : chosen) change.apply(installation);
    const Recoverability recovery = installation.Assess();
    for (const Change& change : chosen) EXPECT_GE(recovery[change.check].state, change.state);
    for (const RecoveryCheck& check : recovery.checks) {
      const bool has_failed = check.state == CheckState::kFailed;
      EXPECT_EQ(!check.alert.empty(), has_failed) << check.text;
      EXPECT_TRUE(!has_failed || !check.next_step.empty()) << check.text;
    }
  }
}

TEST(RecoveryChecks, DeliberateChoicesRaiseNoAlert) {
  Installation installation;
  installation.config.destinations.clear();
  installation.config.drill.reset();
  installation.backups.drill_plan.reset();
  installation.drills.clear();
  installation.protection.files.clear();
  const Recoverability recovery = installation.Assess();
  EXPECT_EQ(recovery.Headline(), "Partly protected (not configured: off-site, restore).");
  EXPECT_TRUE(ListFailedChecks(recovery, {}).empty());
}

TEST(RecoveryChecks, AnotherRecipientKeepsTheKeyValid) {
  Installation installation;
  installation.keys.destinations.front().recipients.emplace_back("age1colleague");
  EXPECT_EQ(installation.Assess().state(), CheckState::kVerified);
}

TEST(RecoveryChecks, ASavedCopyCountsWhileTheKeyIsStillOnTheHost) {
  Installation installation;
  installation.keys_on_host = std::vector<Files::Path>{"/etc/recovery.key"};
  installation.record.value().saved_copy_tested = kNow - std::chrono::days(100);
  EXPECT_EQ(installation.Assess()[CheckId::kKey].state, CheckState::kVerified);
  // A later test of the host's own file does not extend it.
  installation.record.value().saved_copy_tested = kNow - std::chrono::days(200);
  EXPECT_EQ(installation.Assess()[CheckId::kKey].state, CheckState::kNotChecked);
}

TEST(RecoveryChecks, SaysHowLongTheDataHasNotChanged) {
  Installation installation;
  installation.backups.listing = testing::BackupsOf(30).listing;
  const auto says = [&](const std::string& part) {
    return installation.Assess()[CheckId::kData].text.find(part) != std::string::npos;
  };
  EXPECT_FALSE(says("no write"));
  for (backup::Manifest& each : installation.backups.listing.backups)
    each.revision = std::min<std::int64_t>(each.revision.value(), 4200 - 27);
  EXPECT_TRUE(says("no write for at least 27 h"));
  EXPECT_EQ(installation.Assess()[CheckId::kData].state, CheckState::kVerified);
  installation.backups.listing.backups.front().revision = 4200;
  EXPECT_FALSE(says("no write"));
}

TEST(RecoveryChecks, AnIdleClusterKeepsItsRecoveryPoint) {
  Installation installation;
  installation.destination.archived.reset();
  EXPECT_EQ(installation.Assess().rpo(), Seconds(720));
  installation.backups.jobs.push_back({.state = backup::JobState::kSkipped,
                                       .finished = kNow - Seconds(20),
                                       .backup_ids = {installation.copies.backups.front().id}});
  EXPECT_EQ(installation.Assess().rpo(), Seconds(20));
}

TEST(RecoveryChecks, ACronJobIsJudgedByItsBackups) {
  Installation installation;
  installation.config.schedules.clear();
  installation.daemon = DaemonState::kStopped;
  EXPECT_EQ(installation.Assess()[CheckId::kBackupsRunning].state, CheckState::kNotConfigured);
  installation.backups.listing.backups.front().trigger.kind = backup::TriggerKind::kManual;
  EXPECT_EQ(installation.Assess().state(), CheckState::kVerified);
  installation.backups.objective = Seconds(60);
  EXPECT_EQ(installation.Assess()[CheckId::kBackupsRunning].state, CheckState::kFailed);
}

TEST(RecoveryChecks, MetricsAreAsRecorded) {
  Installation installation;
  installation.keys.signing_key = "second";
  metrics::Page page;
  RenderRecoverability(page, "prod", installation.Assess());
  warden::testing::ExpectGoldenPage("recoverability", page.Text());
}

}  // namespace
}  // namespace warden::health
