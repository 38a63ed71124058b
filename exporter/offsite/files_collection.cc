#include "exporter/offsite/files_collection.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/base/record_store.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/transfer.h"

namespace warden::offsite {
namespace {

// Just under an hour, so that every hourly round includes the files.
constexpr std::chrono::minutes kFilesListingPause{55};

// A local record of the uploaded files. `status` reads it, and it replaces the listing if the
// credentials are write-only.
struct CopiedFiles {
  std::string remote = {};
  Names names = {};
  std::optional<WallTime> scrubbed = {};

  bool Has(const FileVersion& version) const {
    return std::ranges::count(names, version.ArchiveName()) > 0 &&
           std::ranges::count(names, version.RecordName()) > 0;
  }

  void ListFields(RecordFields& fields) {
    fields("remote", remote);
    fields("names", names);
    fields("scrubbed", scrubbed);
  }
};

Files::Path CopiedFilesPath(const Files::Path& backup_dir,
                            const config::DestinationConfig& destination) {
  return backup_dir / backup::kFilesName / (".copied." + destination.name);
}

Result<CopiedFiles> LoadCopiedFiles(Files& files, const Files::Path& backup_dir,
                                    const config::DestinationConfig& destination) {
  auto copied = LoadRecord<CopiedFiles>(files, CopiedFilesPath(backup_dir, destination));
  const Code code = copied.status().code();
  if (code == Code::kNotFound || code == Code::kDataLoss) return CopiedFiles();
  if (copied.ok() && copied->remote != destination.remote) return CopiedFiles();
  return copied;
}

Result<std::vector<RemoteFile>> ListFilesFolder(const Round& round, const Rclone& folder) {
  WARDEN_ASSIGN_OR_RETURN(const auto listed, IfPresent(folder.List(round.Limit())));
  return listed.value_or(std::vector<RemoteFile>());
}

Result<FileVersions> DownloadFileRecords(const Round& round, const Rclone& folder,
                                         std::vector<RemoteFile> listed, const Files::Path& to,
                                         const DigestKeys& keys) {
  std::erase_if(listed, [](const RemoteFile& file) {
    return HostOfFileRecord(file.name).empty() || file.size_bytes > kRecordBytesMax;
  });
  WARDEN_RETURN_IF_ERROR(folder.DownloadAll(listed, to, round.Limit(), kRecordBytesMax));
  return FileVersions::Read(round.files(), to, keys);
}

// Archives and records are separate objects, so an interrupted upload overwrites nothing.
class FilesCollection final : public Collection {
 public:
  FilesCollection(const Round& round, Rclone folder, Files::Path scratch, const FileVersions& local)
      : round_(round), folder_(std::move(folder)), scratch_(std::move(scratch)) {
    hosts_ = local.Hosts();
    for (auto each = local.versions.rbegin(); each != local.versions.rend(); ++each) {
      for (const std::string& name : {each->ArchiveName(), each->RecordName()}) {
        local_[name] = *each;
        survey_.wanted.push_back({.name = name, .has_source = true});
      }
    }
  }

  Status Prepare(const CopiedFiles& before) {
    survey_.scrub =
        ScrubWindow::After(before.scrubbed, round_.now(), round_.config().verify_interval);
    if (round_.listing) return List();
    for (const std::string& name : before.names) survey_.listing[name] = ObjectState::kVerified;
    return {};
  }

  Status SaveCopied() const {
    CopiedFiles copied{.remote = round_.config().remote, .scrubbed = survey_.scrub.to};
    for (const auto& [name, state] : survey_.listing) {
      if (state != ObjectState::kDamaged && local_.contains(name)) copied.names.push_back(name);
    }
    return SaveRecord(round_.files(), CopiedFilesPath(round_.directory(), round_.config()), copied);
  }

  Result<Survey> TakeSurvey() override { return survey_; }

  Status Upload(const Names& names) override {
    std::set<std::string> unreadable;
    for (const std::string& name : names) {
      const FileVersion& version = local_.at(name);
      if (unreadable.contains(version.id)) continue;
      const Result<std::string> bytes = name == version.RecordName()
                                            ? version.FormatSigned(round_.destination.keys())
                                            : ReadLocalArchive(version);
      if (!bytes.ok()) {
        // Retrying cannot help. The daemon replaces the current version if it is damaged.
        round_.Warn("cannot copy a version of the control plane files", bytes.error());
        unreadable.insert(version.id);
        continue;
      }
      const config::DestinationConfig files_destination =
          WithSubfolder(round_.config(), backup::kFilesName);
      WARDEN_RETURN_IF_ERROR(WriteAtomically(round_.files(), scratch_ / name, *bytes));
      WARDEN_RETURN_IF_ERROR(SendBatch(files_destination, round_.files(), {scratch_, {name}},
                                       round_.Limit(bytes->size())));
      WARDEN_RETURN_IF_ERROR(round_.files().Remove(scratch_ / name));
      survey_.listing[name] = ObjectState::kVerified;
    }
    return {};
  }

  Status Check(const Names& names) override {
    for (const std::string& name : names) {
      const FileVersion& version = local_.at(name);
      WARDEN_ASSIGN_OR_RETURN(const std::string sha256,
                              folder_.HashWhole(name, round_.Limit(version.size_bytes)));
      survey_.listing[name] =
          sha256 == version.sha256 ? ObjectState::kVerified : ObjectState::kDamaged;
    }
    return {};
  }

  Status Delete(const Names& names) override { return folder_.RemoveAll(names, round_.Limit()); }

 private:
  Result<std::string> ReadLocalArchive(const FileVersion& version) const {
    const Files::Path path = round_.directory() / backup::kFilesName / version.ArchiveName();
    WARDEN_ASSIGN_OR_RETURN(std::string bytes, round_.files().ReadAll(path, kFileVersionBytesMax));
    WARDEN_RETURN_IF_ERROR(version.CheckArchive(bytes));
    return bytes;
  }

  Status List() {
    WARDEN_ASSIGN_OR_RETURN(auto listed, ListFilesFolder(round_, folder_));
    for (const RemoteFile& file : listed) {
      const auto own = local_.find(file.name);
      if (own == local_.end()) continue;
      const bool is_whole_archive =
          file.name == own->second.ArchiveName() && file.size_bytes == own->second.size_bytes;
      survey_.listing[file.name] = is_whole_archive ? ObjectState::kListed : ObjectState::kDamaged;
    }
    std::erase_if(listed, [&](const RemoteFile& file) {
      return !hosts_.contains(HostOfFileRecord(file.name));
    });
    // A record with a retired signature counts as damaged, so that it is signed again.
    const DigestKeys& keys = round_.destination.keys();
    const bool can_repair = round_.destination.abilities().can_repair;
    WARDEN_ASSIGN_OR_RETURN(const FileVersions remote,
                            DownloadFileRecords(round_, folder_, listed, scratch_ / "records",
                                                can_repair ? keys.First() : keys));
    for (const FileVersion& version : remote.versions)
      survey_.listing[version.RecordName()] = ObjectState::kVerified;
    if (round_.destination.abilities().can_delete && round_.config().retention) AddExpired(remote);
    return {};
  }

  void AddExpired(const FileVersions& remote) {
    if (!round_.rejected.empty()) return;  // an unreadable backup could need any version
    std::vector<backup::Brief> copies;
    for (const auto& file : *round_.listing) {
      const std::string id = IdOfManifest(file.first);
      if (!id.empty() && !round_.copies.contains(id)) return;
    }
    copies.reserve(round_.copies.size());
    for (const auto& copy : round_.copies) copies.push_back(copy.second);
    const Seconds window = round_.destination.source().archive_keep_within;
    for (const FileVersion& version : remote.FindExpired(copies, window, round_.now())) {
      if (local_.contains(version.RecordName())) continue;
      for (const std::string& name : {version.ArchiveName(), version.RecordName()})
        survey_.wanted.push_back({.name = name, .is_expired = true, .was_stored = true});
    }
  }

  const Round& round_;
  const Rclone folder_;
  const Files::Path scratch_;
  std::set<std::string> hosts_;
  std::map<std::string, FileVersion> local_;  // by the names of both objects
  Survey survey_;
};

// Ownership is checked by the ID in the newest local backup, which a replica may not have yet.
Result<bool> MayStoreFiles(const Round& round) {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, round.ReadLocal());
  const std::vector<Description>& owners = round.destination.records().descriptions;
  return local->newest_good || owners.empty() ||
         std::ranges::any_of(owners, [&](const Description& owner) {
           return owner.proof != backup::ManifestProof::kForged &&
                  owner.settings.cluster_name == round.destination.source().cluster;
         });
}

}  // namespace

Status ConvergeFiles(const Round& round, bool is_forced) {
  WARDEN_ASSIGN_OR_RETURN(const FileVersions local,
                          FileVersions::Read(round.files(), round.directory() / backup::kFilesName,
                                             round.destination.keys()));
  if (local.versions.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const CopiedFiles before,
                          LoadCopiedFiles(round.files(), round.directory(), round.config()));
  const bool is_recent =
      before.scrubbed && std::chrono::abs(round.now() - *before.scrubbed) < kFilesListingPause;
  if (!is_forced && is_recent && before.Has(local.versions.back())) return {};

  WARDEN_ASSIGN_OR_RETURN(const bool may_store, MayStoreFiles(round));
  if (!may_store) {
    return {Code::kAborted, "the destination belongs to another cluster",
            "give each cluster its own directory or bucket"};
  }
  WARDEN_ASSIGN_OR_RETURN(Rclone folder, round.destination.Open(backup::kFilesName));
  WARDEN_ASSIGN_OR_RETURN(
      const auto scratch,
      TemporaryDirectory::Create(round.files(), round.directory() / backup::kSpoolName));
  FilesCollection collection(round, std::move(folder), scratch->path(), local);
  WARDEN_RETURN_IF_ERROR(collection.Prepare(before));
  const Status converged = Converge({&collection}, round.destination.abilities());
  const Status saved = collection.SaveCopied();
  return converged.ok() ? saved : converged;
}

std::string DigestFileVersions(Files& files, const Files::Path& backup_dir) {
  const auto stems = ListIds(files, backup_dir / backup::kFilesName, ".json");
  return stems.ok() ? Join(*stems, "/") : "unreadable";
}

Result<bool> IsFileVersionCopied(Files& files, const Files::Path& backup_dir,
                                 const config::DestinationConfig& destination,
                                 const FileVersion& version) {
  WARDEN_ASSIGN_OR_RETURN(const CopiedFiles copied,
                          LoadCopiedFiles(files, backup_dir, destination));
  return copied.Has(version);
}

Result<FileVersions> ReadRemoteFileVersions(const Round& round, const DigestKeys& keys) {
  WARDEN_ASSIGN_OR_RETURN(const Rclone folder, round.destination.Open(backup::kFilesName));
  WARDEN_ASSIGN_OR_RETURN(const auto listed, ListFilesFolder(round, folder));
  WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                          TemporaryDirectory::Create(round.files(), ScratchDirectory()));
  return DownloadFileRecords(round, folder, listed, scratch->path(), keys);
}

}  // namespace warden::offsite
