#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "exporter/backup/brief.h"
#include "tests/unit/backup/backups.h"

namespace warden::backup {
namespace {

Json OldManifest() {
  Manifest manifest{.id = IdOfBackup(1), .backup_class = "manual"};
  manifest.file = SnapshotName(manifest.id);
  return ToJson(manifest);
}

Json OldPin(const std::string& by, const std::string& reason) {
  return {{"by", by}, {"since", FormatTime(kNow)}, {"until", nullptr}, {"reason", reason}};
}

Manifest Parse(const Json& json) {
  Result<Manifest> manifest = ParseManifest(DumpJson(json));
  EXPECT_TRUE(manifest.ok()) << manifest.status().message();
  return manifest.ok() ? *std::move(manifest) : Manifest();
}

TEST(LegacyTextTest, TranslatesEveryPinThatEarlierVersionsWrote) {
  const std::vector<std::pair<std::string, PinKind>> pins = {
      {"manual", PinKind::kOperator},
      {"user alice", PinKind::kOperator},
      {"schedule", PinKind::kOperator},
      {"webhook", PinKind::kAlert},
      {"alert EtcdQuorumLost", PinKind::kAlert},
      {"archive", PinKind::kArchiveBase},
      {"archive, before a mass deletion", PinKind::kNearDeletion},
      {"mass deletion", PinKind::kMassDeletion},
      {"fetch", PinKind::kFetched},
      {"download", PinKind::kDownloaded},
      {"repair", PinKind::kRepaired},
      {"assemble", PinKind::kAssembled}};
  for (const auto& [by, kind] : pins) {
    Json json = OldManifest();
    json["holds"] = Json::array({OldPin(by, "after revision 5; incident 6-ab")});
    const Hold pin = Parse(json).holds.at(0);
    EXPECT_EQ(pin.kind, kind) << by;
    EXPECT_EQ(pin.incident, kind == PinKind::kMassDeletion ? "6-ab" : "") << by;
  }
}

// A signature covers the origin, and at a destination the pins too.
TEST(LegacyTextTest, WritesAnOldManifestBackUnchanged) {
  Json json = OldManifest();
  json["holds"] = Json::array({OldPin("assemble", "for a restore")});
  Manifest assembled = Parse(json);
  assembled.attestation.reason = kAssembledReason;
  const Json old = ToJson(assembled);
  EXPECT_FALSE(old.contains("origin"));
  EXPECT_EQ(old["holds"], json["holds"]);
  EXPECT_TRUE(Parse(old).is_assembled());
  EXPECT_EQ(ToJson(Parse(old)), old);
}

TEST(LegacyTextTest, TranslatesQuarantines) {
  const std::vector<std::pair<std::string, QuarantineCause>> texts = {
      {"drill 1: verify: a byte differs", QuarantineCause::kFailedDrill},
      {"the CORRUPT alarm is active for member 1", QuarantineCause::kCorruptAlarm},
      {"the last consistency check found 1 members", QuarantineCause::kHashMismatch},
      {"edited manually", QuarantineCause::kUnknown}};
  for (const auto& [text, cause] : texts) {
    Json json = OldManifest();
    json["quarantined"] = text;
    EXPECT_EQ(Parse(json).quarantine_cause, cause) << text;
  }
}

TEST(LegacyTextTest, RecordedKindsOverrideTheWordingAndSurviveTheCache) {
  Manifest manifest{.id = IdOfBackup(1), .backup_class = "manual"};
  manifest.file = SnapshotName(manifest.id);
  manifest.backup_origin = BackupOrigin::kAssembled;
  manifest.quarantined = "drill";
  manifest.quarantine_cause = QuarantineCause::kCorruptAlarm;
  for (std::size_t i = 0; i < kPinRules.size(); ++i) {
    manifest.holds.push_back({.kind = static_cast<PinKind>(i), .by = "archive", .incident = "7"});
  }
  const Brief read = DecodeBriefs(EncodeBriefs({Brief::Of(Parse(ToJson(manifest)))})).at(0);
  EXPECT_TRUE(read.is_assembled);
  EXPECT_EQ(read.quarantine_cause, QuarantineCause::kCorruptAlarm);
  for (std::size_t i = 0; i < kPinRules.size(); ++i) {
    EXPECT_EQ(read.holds.at(i).kind, static_cast<PinKind>(i));
    EXPECT_EQ(read.holds.at(i).incident, "7");
  }
}

TEST(LegacyTextTest, APinOfANewerVersionKeepsItsFile) {
  Json json = OldManifest();
  json["holds"] = Json::array({OldPin("webhook", "")});
  json["holds"][0]["kind"] = "not-invented-yet";
  EXPECT_TRUE(Parse(json).holds.at(0).rules().keeps_file);
}

}  // namespace
}  // namespace warden::backup
