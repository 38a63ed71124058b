#include "exporter/backup/manifest_proof.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "exporter/backup/changes.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::backup {
namespace {

class ManifestProofTest : public ::testing::Test {
 protected:
  ManifestProofTest() {
    manifest_ = MakeManifest(IdOfBackup(1), SnapshotFile());
    // No double has it exactly.
    manifest_.duration = Nanoseconds(1'234'567'891);
    manifest_.contents = Json{{"revision", 4242}, {"ratio", 0.1}};
  }
  DigestKeys Keys(const std::string& key = "0123456789abcdef") const {
    std::ofstream(dir_ / "key") << key;
    return *DigestKeys::Read(dir_ / "key");
  }
  static std::string Text(const Manifest& manifest) { return DumpJson(ToJson(manifest), 2); }

  const testing::TempDir dir_;
  PosixFiles files_;
  Manifest manifest_;
};

TEST_F(ManifestProofTest, ProvesWhatWasSignedAndNothingElse) {
  const DigestKeys keys = Keys();
  EXPECT_EQ(Prove(Text(manifest_), keys), ManifestProof::kUnsigned);
  Sign(manifest_, keys);
  const std::string text = Text(manifest_);
  EXPECT_EQ(Prove(text, keys), ManifestProof::kProven);
  EXPECT_EQ(Prove(text, DigestKeys()), ManifestProof::kNoKey);
  EXPECT_EQ(Prove(text, Keys("another key of all")), ManifestProof::kForged);
  EXPECT_EQ(Prove("[]", keys), ManifestProof::kForged);
  // Spaces and order are no change; every value is.
  const Result<ParsedJson> json = ParseJson(text);
  EXPECT_EQ(Prove(json->dump(), keys), ManifestProof::kProven);
  for (const auto& [field, value] : json->items()) {
    if (field == kKeyedDigestField) continue;
    ParsedJson changed = *json;
    changed[field] = "else";
    EXPECT_EQ(Prove(changed.dump(), keys), ManifestProof::kForged) << field;
  }
  ParsedJson more = *json;
  more["of-a-newer-version"] = 1;
  EXPECT_EQ(Prove(more.dump(), keys), ManifestProof::kForged);
}

// Earlier versions marked a fetched backup only with a hold.
TEST_F(ManifestProofTest, KnowsAFetchedBackupWithoutItsHold) {
  manifest_.holds = {{.by = "fetch", .since = kNow, .is_legacy = true}};
  Result<Manifest> read = ParseManifest(Text(manifest_));
  ASSERT_TRUE(read.ok()) << read.status().message();
  read->holds.clear();
  EXPECT_TRUE(IsFetched(*ParseManifest(Text(*read))));
  manifest_.holds = {{.by = "manual", .since = kNow}};
  EXPECT_FALSE(IsFetched(*ParseManifest(Text(manifest_))));
}

// Holds, notes and quarantine are changed by processes that have no key.
TEST_F(ManifestProofTest, OutlivesWhatHappensInTheCatalogue) {
  const DigestKeys keys = Keys();
  Sign(manifest_, keys);
  ASSERT_TRUE(WriteManifest(files_, dir_.path(), manifest_).ok());
  for (int i = 0; i < 3; ++i) {
    const auto changed = ChangeManifest(files_, dir_.path(), manifest_.id, [](Manifest& manifest) {
      manifest.holds.push_back({.by = "manual", .since = kNow});
      manifest.notes.emplace_back("a note");
      manifest.quarantined = "a doubt";
      manifest.quarantine_cause = QuarantineCause::kFailedDrill;
    });
    ASSERT_TRUE(changed.ok());
    EXPECT_EQ(*ProveStored(files_, dir_.path(), manifest_.id, keys), ManifestProof::kProven);
  }
}

// At a destination nobody changes anything for good reasons.
TEST_F(ManifestProofTest, IsOverAllOfACopysManifest) {
  const DigestKeys keys = Keys();
  manifest_.stored = {.file = manifest_.file, .compression = "none", .encryption = "none"};
  manifest_.notes = {"a note"};
  Sign(manifest_, keys);
  EXPECT_EQ(Prove(Text(manifest_), keys), ManifestProof::kProven);
  manifest_.notes = {"another note"};
  EXPECT_EQ(Prove(Text(manifest_), keys), ManifestProof::kForged);
}

}  // namespace
}  // namespace warden::backup
