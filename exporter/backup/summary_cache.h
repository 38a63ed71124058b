// Keeps the summary of a directory up to date, and reads only the manifests that have changed.
//
// The manifests remain the source of truth. A large summary is also stored in `.summary`, so that
// the next process need not read them all. Each entry records the version of its manifest, and is
// valid only for that version. The file can be deleted at any time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "exporter/backup/summary.h"
#include "exporter/base/files.h"
#include "exporter/base/mutex.h"

namespace warden::backup {

// From this many backups on, some changes are noticed with a delay (see Freshness).
inline constexpr std::size_t kManyBackups = 200;
inline constexpr Seconds kNamesInterval{60};
inline constexpr Seconds kFilesInterval{600};

// Which changes a summary of many backups must show. Each level includes the earlier levels.
enum class Freshness {
  // Changes of the newest backups. Added, replaced and deleted files within kNamesInterval, and
  // files that were changed in place within kFilesInterval.
  kRecent,
  kNames,  // added, replaced and deleted files
  kFiles,  // all changes
};

enum class Stored { kBackups, kCopies };

// Thread-safe.
class SummaryCache {
 public:
  // All callers share one cache for a directory while any of them keeps it. `files` outlives it.
  static std::shared_ptr<SummaryCache> Of(Files& files, const Files::Path& directory,
                                          Stored stored = Stored::kBackups);
  SummaryCache(Files& files, Files::Path directory, Stored stored)
      : files_(files), directory_(std::move(directory)), stored_(stored) {}

  // Returns the same pointer while nothing changes. Fails like ListBackups, except that a missing
  // directory of copies is empty.
  Result<SummaryPtr> Read(Freshness freshness) WARDEN_EXCLUDES(mutex_);
  // Makes the next Read list the directory again. Call it after changing the directory.
  void Expire() WARDEN_EXCLUDES(mutex_);
  // Makes the cache write `.summary` from now on, which only the daemon does. If that file is
  // missing, reads the directory immediately, and returns true if that succeeds.
  bool Maintain() WARDEN_EXCLUDES(mutex_);

 private:
  class Turn;
  struct Watched {
    Files::Path path;
    std::uint64_t version = 0;
  };

  Result<SummaryPtr> Refresh(Freshness freshness, bool is_maintained);
  bool IsUnchanged(const std::vector<Watched>& files) const;
  void LoadFile();
  Status Scan(bool checks_all);
  Result<Brief> LoadBrief(const std::string& id, const DirectoryEntry& manifest, bool is_trusted);
  void WatchNewest();

  Files& files_;
  const Files::Path directory_;
  const Stored stored_;

  Mutex mutex_;
  CondVar turn_free_;
  bool is_turn_taken_ WARDEN_GUARDED_BY(mutex_) = false;
  bool is_expired_ WARDEN_GUARDED_BY(mutex_) = false;
  bool is_maintained_ WARDEN_GUARDED_BY(mutex_) = false;

  // Only the caller that has the turn uses these.
  SummaryPtr summary_;
  bool is_current_ = false;  // `summary_` is the result of the last Scan
  std::vector<Watched> newest_;
  std::vector<Watched> listed_;  // the directory, once its version has settled
  std::uint64_t directory_version_ = 0;
  SteadyTime names_read_{};
  SteadyTime files_read_{};
  std::size_t reads_ = 0;        // of manifests
  std::size_t saved_reads_ = 0;  // `reads_` when the file was written
};

// Lists a directory much faster than ListBackups, because it reads few manifests or none.
Result<SummaryPtr> ReadSummary(Files& files, const Files::Path& directory);
// Reads the manifest of a listed backup. kDataLoss: it no longer describes the same backup.
Result<Manifest> LoadManifest(Files& files, const Files::Path& directory, const Brief& backup);

}  // namespace warden::backup
