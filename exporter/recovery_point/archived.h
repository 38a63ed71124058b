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

  const std::string& destination() const { return access_.destination; }
  const offsite::DestinationRecords& records() const { return records_; }
  bool empty() const { return trunk_->listing().chains.empty(); }
  bool HasChain(const std::string& id) const;

  // If a clone has written to the destination, there are several lines (archive/branches.h). The
  // reader and the backups are those of the selected line, which is the trunk at first.
  const std::vector<archive::CloneBranch>& branches() const { return trunk_->branches(); }
  void SelectLine(std::size_t line);
  // Selects the line of this backup, and returns its entry in Backups(). kNotFound: it is on none.
  Result<const backup::Brief*> SelectLineOf(const std::string& backup_id);
  const archive::ArchiveReader& reader() const { return branch_ ? *branch_ : *trunk_; }

  // Why copies at the destination were not used.
  const std::vector<std::string>& complaints() const { return complaints_; }
  // Lists the local and remote backups, newest first. Only the first call contacts the destination.
  // Find and the selection of a line invalidate the result.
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

  // Returns warnings about other clusters that have written to the destination.
  Findings ListClusterRisks(std::uint64_t cluster_id) const;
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
  Status ListBackups();
  std::optional<std::size_t> LineOf(const backup::Brief& backup) const;
  void ReadAllCopies();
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
  std::optional<archive::ArchiveReader> trunk_;
  std::size_t line_ = 0;
  std::optional<archive::ArchiveReader> branch_;     // set if `line_` is not the trunk
  std::vector<std::vector<backup::Brief>> backups_;  // by line; empty until they are listed
  std::vector<std::string> complaints_;
  std::map<std::string, archive::Base> fetched_;
  bool is_partial_ = false;  // `backups_` lacks some copies
  // These two keep the summaries cached between calls.
  std::shared_ptr<backup::SummaryCache> summary_;
  std::optional<offsite::DestinationStore> copies_;
};

}  // namespace warden::recovery_point
