// The states of the continuous archive, in the backup directory and at a destination.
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
  // Copies are fetched into this directory instead of the catalogue; empty: into the catalogue.
  Files::Path scratch = {};
  bool reads_catalogue = true;  // otherwise only the destination is read, as by a new machine
  // The only state that is wanted, so that less is read at the destination; nullopt: any state.
  std::optional<offsite::CopySearch> search = {};
  Seconds answer_time{120};          // for the first answer of the destination
  bool uses_upload_records = false;  // also without the catalogue; they can show damage
  std::shared_ptr<const archive::Base> known_base = {};  // see Request::known_base
};

// A command that only reports waits so long for the first answer of a destination.
inline constexpr Seconds kReportAnswerTime{20};
// As Destination::Look, and tells the user after some seconds that it waits.
Status LookInTime(offsite::Destination& destination, Seconds answer_time, const Env& env);

// For one thread. The cluster and the environment outlive it.
class ArchivedStates {
 public:
  static Result<std::unique_ptr<ArchivedStates>> Open(ArchiveAccess access, const Env& env);
  // Reads only the destination, as a new machine would, and fetches into a temporary directory.
  static Result<std::unique_ptr<ArchivedStates>> OpenOnly(const config::ClusterConfig& cluster,
                                                          const std::string& destination,
                                                          const offsite::FetchOptions& fetch,
                                                          const Env& env);
  ArchivedStates(ArchiveAccess access, Env env);

  const archive::ArchiveReader& reader() const { return *reader_; }
  bool empty() const { return reader_->listing().chains.empty(); }
  // Why copies at the destination were not used.
  const std::vector<std::string>& complaints() const { return complaints_; }
  // Lists the catalogue and the destination, the newest first; most manifests are abridged. Only
  // the first call asks there. The result is valid until Find.
  Result<const std::vector<backup::Manifest>*> Backups();

  // The whole manifest for an abridged one, if it can be read.
  backup::Manifest Complete(const backup::Manifest& backup) const;

  // As archive::OpenBase. Fetches the backup if it is missing or damaged here.
  Result<archive::Base> OpenBase(const backup::Manifest& backup);
  // The directory that has the file of a base that was opened.
  Files::Path DirectoryOf(const archive::Base& base) const;
  // As archive::FindMoment.
  Result<archive::FoundMoment> Find(const archive::Moment& moment,
                                    const std::vector<archive::KnownState>& elsewhere = {});

  // Makes a backup of a replayed state. With `preview`, only writes it into this file.
  Result<backup::Manifest> Publish(const archive::FoundMoment& found,
                                   std::optional<std::uint64_t> quota_bytes,
                                   ScratchFile* preview = nullptr) const;
  // Writes a replayed state, or only its changes after the base, into a file that vanishes with the
  // result.
  Result<ScratchFile> WriteScratch(const archive::FoundMoment& found, bool only_changes) const;

  // The risks that other clusters at the destination mean for a state of this cluster.
  Findings RemarkOnOthers(std::uint64_t cluster_id) const;
  // As ListSuccessors. Call Backups first.
  std::vector<std::uint64_t> SuccessorsOf(std::uint64_t cluster_id, WallTime end) const;
  // The newest revision of each chain.
  std::vector<backup::RevisionMark> Marks() const;
  // The keys that were written after the base. Each has the revision of its deletion, or 0 if it
  // exists at the end of the archive.
  Result<std::map<std::string, std::int64_t>> ListNewerValues(const archive::Base& base);

 private:
  Status LookAtDestination();
  Status OpenRemote();
  Status OpenReader();
  // Repeats `attempt` until it has needed no further folder of the destination.
  template <typename Attempt>
  auto WithFolders(const Attempt& attempt) -> decltype(attempt());
  Status AddCopies(std::vector<backup::Manifest>& all);
  // Whether the copies whose manifests were not read could give a better result.
  bool NeedsAllCopies(const archive::Moment& moment,
                      const Result<archive::FoundMoment>& found) const;
  Result<archive::Base> FetchBase(const backup::Manifest& backup);

  std::unique_ptr<TemporaryDirectory> scratch_;  // only of OpenOnly
  ArchiveAccess access_;
  const Env env_;
  const Files::Path catalogue_;
  offsite::CopySource target_;  // where copies are fetched to
  const archive::ArchiveStore store_;
  const config::DestinationConfig* destination_ = nullptr;
  DigestKeys keys_;
  offsite::DestinationRecords records_;
  offsite::ClusterIds strangers_;
  std::unique_ptr<archive::RemoteArchive> remote_;
  std::optional<archive::ArchiveReader> reader_;
  std::optional<std::vector<backup::Manifest>> backups_;
  std::vector<std::string> complaints_;
  std::vector<std::string> branch_copies_;  // the ids of the copies that are left out for this
  std::map<std::string, archive::Base> fetched_;
  bool is_partial_ = false;  // `backups_` lacks some copies
  // They keep the summaries in memory between the steps.
  std::shared_ptr<backup::SummaryCache> summary_;
  std::optional<offsite::DestinationStore> copies_;
};

}  // namespace warden::recovery_point
