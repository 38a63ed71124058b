// Finds and materializes states of the continuous archive, in the backup directory and at a
// destination.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/moment.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/base/env.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/config/config.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/manifests.h"

namespace warden::recovery_point {

// How long the download of a backup and its segments may take. Gigabytes can take hours on a
// slow link, and a stalled transfer ends much earlier (offsite/stall_guard.h).
inline constexpr Seconds kFetchTime{24L * 3600};

struct ArchiveAccess {
  const config::ClusterConfig& cluster;
  std::string destination = {};  // may be empty
  offsite::FetchOptions fetch = {};
  // Where fetched copies are stored. If empty, they go into the backup directory.
  Files::Path scratch = {};
  bool reads_backup_dir = true;  // if false, only the destination is read, as on a new host
  // If set, only this state is needed, so less is read from the destination.
  std::optional<offsite::CopySearch> search = {};
  Seconds response_timeout{120};     // for the destination's first response
  bool uses_upload_records = false;  // use them to detect damage even without reads_backup_dir
  std::shared_ptr<const archive::Base> known_base = {};  // see Request::known_base
};

// How long a command that only reports waits for a destination's first response.
inline constexpr Seconds kReportAnswerTime{20};
// Calls Destination::Look with a timeout, and tells the user if it takes more than a few seconds.
Status LookInTime(offsite::Destination& destination, Seconds response_timeout, const Env& env);

// Not thread-safe. The cluster and the environment must outlive it.
class ArchivedStates {
 public:
  static Result<std::unique_ptr<ArchivedStates>> Open(ArchiveAccess access, const Env& env);
  // Reads only the destination, as a new host would, and fetches into a temporary directory.
  static Result<std::unique_ptr<ArchivedStates>> OpenOnly(const config::ClusterConfig& cluster,
                                                          const std::string& destination,
                                                          const offsite::FetchOptions& fetch,
                                                          const Env& env);
  ArchivedStates(ArchiveAccess access, Env env);

  const archive::ArchiveReader& reader() const { return *reader_; }
  bool empty() const { return reader_->listing().chains.empty(); }
  // Why copies at the destination were not used.
  const std::vector<std::string>& complaints() const { return complaints_; }
  // Lists the local and remote backups, newest first. Only the first call contacts the destination.
  // Find invalidates the result.
  Result<const std::vector<backup::Brief>*> Backups();
  Result<backup::Manifest> LoadManifest(const backup::Brief& backup) const;

  // Like archive::OpenBase, but fetches the backup if the local file is missing or damaged.
  Result<archive::Base> OpenBase(const backup::Brief& backup);
  // The directory that has the file of a base that was opened.
  Files::Path DirectoryOf(const archive::Base& base) const;
  // Calls archive::FindMoment with these backups and this archive.
  Result<archive::FoundMoment> Find(const archive::Moment& moment,
                                    const std::vector<archive::KnownState>& elsewhere = {});

  // Makes a backup of a replayed state. With `preview`, only writes it into this file.
  Result<backup::Manifest> Publish(const archive::FoundMoment& found,
                                   std::optional<std::uint64_t> quota_bytes,
                                   ScratchFile* preview = nullptr) const;
  // Writes a replayed state, or only its changes after the base, into a file that is deleted with
  // the result.
  Result<ScratchFile> WriteScratch(const archive::FoundMoment& found, bool only_changes) const;

  // Returns warnings about other clusters and clones that have written to the destination.
  Findings ListHistoryRisks(std::uint64_t cluster_id) const;
  // As ListSuccessors. Call Backups first.
  std::vector<std::uint64_t> SuccessorsOf(std::uint64_t cluster_id, WallTime end) const;
  // The newest revision of each chain.
  std::vector<backup::RevisionMark> Marks() const;
  // The keys that were written after the base. Each has the revision of its deletion, or 0 if it
  // exists at the end of the archive.
  Result<std::map<std::string, std::int64_t>> ListNewerValues(const archive::Base& base);

 private:
  Status ProbeDestination();
  Status OpenRemote();
  Status OpenReader();
  // Repeats `attempt` until it has needed no further folder of the destination.
  template <typename Attempt>
  auto WithFolders(const Attempt& attempt) -> decltype(attempt());
  Status AddCopies(std::vector<backup::Brief>& all);
  // Whether the copies whose manifests were not read could give a better result.
  bool NeedsAllCopies(const archive::Moment& moment,
                      const Result<archive::FoundMoment>& found) const;
  Result<archive::Base> FetchBase(const backup::Brief& backup);

  std::unique_ptr<TemporaryDirectory> scratch_;  // set only by OpenOnly
  ArchiveAccess access_;
  const Env env_;
  const Files::Path backup_dir_;
  offsite::CopySource target_;  // where copies are fetched to
  const archive::ArchiveStore store_;
  const config::DestinationConfig* destination_ = nullptr;
  DigestKeys keys_;
  offsite::DestinationRecords records_;
  offsite::ClusterIds foreign_clusters_;
  std::unique_ptr<archive::RemoteArchive> remote_;
  std::optional<archive::ArchiveReader> reader_;
  std::optional<std::vector<backup::Brief>> backups_;
  std::vector<std::string> complaints_;
  std::vector<std::string> branch_copies_;  // IDs of copies that may come from a clone
  std::map<std::string, archive::Base> fetched_;
  bool is_partial_ = false;  // `backups_` lacks some copies
  // These two keep the summaries cached between calls.
  std::shared_ptr<backup::SummaryCache> summary_;
  std::optional<offsite::DestinationStore> copies_;
};

}  // namespace warden::recovery_point
