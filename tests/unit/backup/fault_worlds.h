// What the fault loops of the catalogue share: backups from before, and a look around afterwards.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/fault_loop.h"
#include "tests/unit/support/recording_logger.h"

namespace warden::backup {

using Ids = std::vector<std::string>;

using testing::FaultLoop;

// A verified backup, the greater n the newer, and all of them older than the tests' clock.
inline Manifest StoreVerified(Files& files, const Files::Path& directory, int n) {
  const std::string file = SnapshotFile(static_cast<std::uint32_t>(n), 1024);
  Manifest manifest = MakeManifest(MakeId(kNow - std::chrono::hours(100 - n), 7), file);
  manifest.created = kNow - std::chrono::hours(100 - n);
  manifest.backup_class = config::kManualClass;
  manifest.verification_level = 2;
  manifest.revision = 4000 + n;
  EXPECT_TRUE(files.MakeDirectories(directory).ok());
  EXPECT_TRUE(WriteSynced(files, directory / manifest.file, file).ok());
  EXPECT_TRUE(files.SyncDirectory(directory).ok());
  EXPECT_TRUE(WriteManifest(files, directory, manifest).ok());
  return manifest;
}

// Opens the catalogue, as the next start does, and looks at all that is there then: what is listed
// is whole, nothing is damaged, and nothing is left over. Returns what is listed, newest first.
inline Ids OpenAndLookAround(Files& files, const Files::Path& directory, const std::string& when) {
  testing::RecordingLogger log;
  const Result<Catalogue> catalogue = Catalogue::Open(files, directory, log);
  EXPECT_TRUE(catalogue.ok()) << when << ": " << catalogue.status().message();
  const Result<Listing> listing = ListBackups(files, directory);
  if (!listing.ok()) return {};
  for (const Stranger& stranger : listing->strangers) {
    // What stands for a file that is being replaced is neither lost nor in the way.
    if (stranger.name.ends_with(kPartialSuffix)) continue;
    ADD_FAILURE() << when << ": " << stranger.name << ": " << stranger.reason;
  }
  const std::vector<DirectoryEntry> entries = *files.List(directory);
  for (const DirectoryEntry& entry : entries) {
    const bool left = entry.name.find(".db.partial") != std::string::npos ||
                      entry.name.find(kDeletedSuffix) != std::string::npos;
    EXPECT_FALSE(left) << when << ": left " << entry.name;
  }
  return WholeBackups(files, directory);
}

inline bool Has(const Ids& ids, const std::string& id) {
  return std::ranges::find(ids, id) != ids.end();
}

}  // namespace warden::backup
