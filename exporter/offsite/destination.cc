#include "exporter/offsite/destination.h"

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <utility>

#include "exporter/backup/lineage.h"
#include "exporter/base/record_store.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/share.h"
#include "exporter/offsite/transfer.h"

namespace warden::offsite {
namespace {

Rclone FolderOf(const config::DestinationConfig& destination, std::string_view folder) {
  return MakeRclone(WithSubfolder(destination, folder));
}

// A reader may be unable to write to the backup directory, and a service to any other, so try both.
Result<std::unique_ptr<TemporaryDirectory>> MakeScratch(Files& files, const CopySource& source) {
  auto scratch = TemporaryDirectory::Create(files, ScratchDirectory());
  if (scratch.ok()) return scratch;
  return TemporaryDirectory::Create(files, source.directory / backup::kSpoolName);
}

using Texts = std::map<std::string, Result<std::string>>;  // by file name

// Returns the records to read. The largest become errors in `texts` if the total is too large.
std::vector<RemoteFile> ChooseRecordFiles(std::vector<RemoteFile> listed, Texts& texts) {
  constexpr std::uint64_t kTotalBytesMax = std::uint64_t{16} << 20;
  std::ranges::stable_sort(listed, {}, &RemoteFile::size_bytes);
  std::vector<RemoteFile> chosen;
  std::uint64_t total = 0;
  for (const RemoteFile& file : listed) {
    const bool has_prefix =
        file.name.starts_with(kDescriptionPrefix) || file.name.starts_with(kMarksPrefix);
    if (!has_prefix || !file.name.ends_with(".json")) continue;
    total += file.size_bytes;
    if (file.size_bytes <= kRecordBytesMax && total <= kTotalBytesMax) {
      chosen.push_back(file);
    } else {
      texts.emplace(file.name, Status(Code::kResourceExhausted, "the metadata is too large"));
    }
  }
  return chosen;
}

// Reads the directory directly, which avoids starting rclone twice.
Result<Texts> ReadFromShare(const std::string& remote, const Deadline& deadline) {
  const auto texts = std::make_shared<Texts>();
  const auto read = [texts, directory = Files::Path(remote) / kMetaName]() -> Status {
    PosixFiles files;
    WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.List(directory));
    std::vector<RemoteFile> listed;
    for (const DirectoryEntry& entry : entries) {
      if (entry.is_regular) listed.push_back({.name = entry.name, .size_bytes = entry.size_bytes});
    }
    for (const RemoteFile& file : ChooseRecordFiles(std::move(listed), *texts))
      texts->emplace(file.name, files.ReadAll(directory / file.name, kRecordBytesMax));
    return {};
  };
  WARDEN_RETURN_IF_ERROR(PingShare(remote, deadline.stop));
  WARDEN_RETURN_IF_ERROR(AccessShare(remote, read, deadline));
  return std::move(*texts);
}

Result<Texts> ReadFromRemote(const Rclone& meta, const CopySource& source, Files& files,
                             const Deadline& deadline) {
  constexpr int kFailedReadsMax = 3;  // each starts rclone, and hundreds can be archived
  WARDEN_ASSIGN_OR_RETURN(std::vector<RemoteFile> listed, meta.List(deadline));
  Texts texts;
  const std::vector<RemoteFile> chosen = ChooseRecordFiles(std::move(listed), texts);
  if (chosen.empty()) return texts;
  WARDEN_ASSIGN_OR_RETURN(const auto scratch, MakeScratch(files, source));
  // If one file fails, rclone still downloads the others.
  Status failure = meta.DownloadAll(chosen, scratch->path(), deadline, kRecordBytesMax);
  int failed_reads = 0;
  for (const RemoteFile& file : chosen) {
    if (IsAboutDestination(failure.code())) break;
    Result<std::string> text = files.ReadAll(scratch->path() / file.name, kRecordBytesMax);
    // Reading the file separately distinguishes a recent deletion from a denied read.
    if (!text.ok() || text->size() != file.size_bytes) {
      text = failed_reads < kFailedReadsMax ? meta.Read(file.name, kRecordBytesMax, deadline)
                                            : Result<std::string>(failure);
    }
    if (!text.ok() && text.error().code() != Code::kNotFound) {
      failure = text.error();
      ++failed_reads;
    }
    texts.emplace(file.name, std::move(text));
  }
  if (IsAboutDestination(failure.code())) return failure;
  return texts;
}

// kNotFound: the destination has no copies.
Result<std::string> ReadNewestManifest(const config::DestinationConfig& destination,
                                       const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const SizesByName sizes, ListDestination(destination, deadline));
  for (auto file = sizes.rbegin(); file != sizes.rend(); ++file) {
    if (IdOfManifest(file->first).empty()) continue;
    return MakeRclone(destination).Read(file->first, backup::kManifestBytesMax, deadline);
  }
  return Status(Code::kNotFound, "the destination has no copies");
}

}  // namespace

Destination::Destination(CopySource source, config::DestinationConfig config, Files& files)
    : source_(std::move(source)), config_(std::move(config)), files_(files) {}

Result<Rclone> Destination::Open(std::string_view folder) const {
  const DestinationStore store(files_, source_.directory, config_.name);
  WARDEN_RETURN_IF_ERROR(CheckIsMounted(config_, store, files_));
  return FolderOf(config_, folder);
}

Status Destination::Admit(std::optional<std::uint64_t> cluster_id, const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(Open("").status());
  WARDEN_RETURN_IF_ERROR(Look(deadline));
  return cluster_id ? CheckOwner(*cluster_id, deadline) : Status();
}

Status Destination::ReadRecords(const Deadline& deadline) {
  const Result<Texts> texts =
      config_.remote.starts_with('/')
          ? ReadFromShare(config_.remote, deadline)
          : ReadFromRemote(FolderOf(config_, kMetaName), source_, files_, deadline);
  if (!texts.ok()) return texts.error().code() == Code::kNotFound ? Status() : texts.error();
  Status failure;
  for (const auto& [name, text] : *texts) {
    if (text.ok()) {
      records_.Add(name, *text, keys_);
    } else if (text.error().code() != Code::kNotFound) {
      records_.files.push_back(name);
      records_.unreadable.push_back(name);
      failure = text.error();
    }
  }
  if (!IsForbidden(failure) || records_.unreadable.size() < records_.files.size()) return {};
  // Either every record is archived, or the credentials cannot read at all.
  return ReadNewestManifest(config_, deadline).ok() ? Status() : failure;
}

bool Destination::IsForbidden(const Status& error) const {
  // Stores that accept only uploads refuse other requests in many ways.
  return IsRefused(error) || (!abilities().must_read && error.code() == Code::kUnknown);
}

Status Destination::Look(const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(keys_, DigestKeys::Read(source_.manifest_key_file));
  records_ = {};
  const Status read = ReadRecords(deadline);
  can_read_ = read.ok();
  return IsForbidden(read) ? Status() : read.WithContext("read the records of the destination");
}

ClusterIds Destination::ListRelatedIds(std::uint64_t cluster_id) const {
  ClusterIds ids = {cluster_id};
  const auto lineage = backup::Lineage::Load(files_, source_.directory)
                           .IgnoreError("without it, related clusters are refused as strangers");
  if (!lineage) return ids;
  for (const backup::RestoredCluster& each : lineage->restores()) {
    if (lineage->AreRelated(cluster_id, each.cluster_id)) ids.insert({each.cluster_id, each.from});
  }
  return ids;
}

Result<ClusterIds> Destination::ListCopiedClusters() const {
  ClusterIds ids;
  const DestinationStore store(files_, source_.directory, config_.name);
  if (store.State().remote != config_.remote) return ids;
  WARDEN_ASSIGN_OR_RETURN(const auto copies, store.summary().Read(backup::Freshness::kNames));
  WARDEN_ASSIGN_OR_RETURN(const Claims claims, store.ReadClaims());
  for (const backup::Brief& copy : copies->backups) {
    if (claims.uploaded.contains(copy.id)) ids.insert(copy.cluster_id);
  }
  return ids;
}

Result<ClusterIds> Destination::FindOwners(const Deadline& deadline) const {
  // Earlier versions let clusters share a destination, and their uploads must keep working.
  WARDEN_ASSIGN_OR_RETURN(ClusterIds owners, ListCopiedClusters());
  for (const ClusterIds& cluster : records_.ListClusters())
    owners.insert(cluster.begin(), cluster.end());
  if (!owners.empty() || !can_read_ || IsAbsent(config_, files_)) return owners;
  const Result<CopiesThere> remote_copies = AskForCopies(config_, deadline);
  if (remote_copies.status().code() == Code::kNotFound || IsRefused(remote_copies.status()))
    return owners;
  WARDEN_RETURN_IF_ERROR(remote_copies.status());
  if (remote_copies->newest) owners.insert(remote_copies->newest.value().manifest.cluster_id);
  return owners;
}

// Clusters created from one template have the same ID, so the key must match too. A host that has
// already uploaded here may change its key.
Status Destination::CheckKeyOfOwner(const Deadline& deadline) const {
  const Description* owner = records_.FindDescription(earlier_owners_);
  backup::ManifestProof proof = owner == nullptr ? backup::ManifestProof::kNoKey : owner->proof;
  if (owner == nullptr && can_read_ && !records_.unreadable.empty()) {
    const Result<std::string> manifest = ReadNewestManifest(config_, deadline);
    if (IsAboutDestination(manifest.status().code())) return manifest.error();
    if (manifest.ok()) proof = backup::Prove(*manifest, keys_);
  }
  if (proof != backup::ManifestProof::kForged) return {};
  const std::string name = owner == nullptr ? "a cluster" : owner->settings.cluster_name;
  WARDEN_ASSIGN_OR_RETURN(const ClusterIds copied, ListCopiedClusters());
  if (!copied.empty()) return {};
  return {Code::kFailedPrecondition,
          config_.remote + " has the backups of " + ToSingleLine(name, 64) +
              " with the same cluster ID but a different key",
          {"use the key of that installation, or give each cluster its own directory or bucket. If "
           "that key is lost, run ",
           {"backup adopt", {"--destination", config_.name}}}};
}

Status Destination::CheckOwner(std::uint64_t cluster_id, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const ClusterIds owners, FindOwners(deadline));
  const ClusterIds related_ids = ListRelatedIds(cluster_id);
  earlier_owners_ = owners;
  std::erase_if(earlier_owners_, [&](std::uint64_t id) { return !related_ids.contains(id); });
  if (owners.empty()) return {};
  if (!earlier_owners_.empty()) return CheckKeyOfOwner(deadline);
  const Description* owner = records_.FindDescription(owners);
  const std::string name =
      owner == nullptr ? "" : ToSingleLine(owner->settings.cluster_name, 64) + " with the ID ";
  return {Code::kFailedPrecondition,
          config_.remote + " belongs to cluster " + name + FormatIds(owners) + ", not to cluster " +
              FormatId(cluster_id),
          {"give each cluster its own directory or bucket. If this cluster has replaced the owner, "
           "run ",
           {"backup adopt", {"--destination", config_.name}}}};
}

Status Destination::WriteRecordFile(const std::string& prefix, const Json& record,
                                    const Deadline& deadline) {
  const std::string name =
      prefix + backup::MakeId(SystemClock().Now(), std::random_device()()) + ".json";
  const std::string text = FormatSignedRecord(name, record, keys_);
  WARDEN_ASSIGN_OR_RETURN(const auto scratch, MakeScratch(files_, source_));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files_, scratch->path() / name, text));
  WARDEN_RETURN_IF_ERROR(
      SendBatch(WithSubfolder(config_, kMetaName), files_, {scratch->path(), {name}}, deadline));
  records_.Add(name, text, keys_);
  return {};
}

Status Destination::WriteDescription(ClusterIds ids, const SavedSettings& settings,
                                     const Deadline& deadline) {
  for (const ClusterIds& cluster : records_.ListClusters()) {
    if (ShareAnId(cluster, ids)) ids.insert(cluster.begin(), cluster.end());
  }
  const std::vector<Description>& known = records_.descriptions;
  // The new description must also supersede those that cannot be read.
  const std::int64_t latest = known.empty() ? 0 : known.back().sequence;
  Description description{.sequence = latest + std::ssize(records_.unreadable) + 1,
                          .settings = settings};
  std::ranges::transform(ids, std::back_inserter(description.cluster_ids), FormatId);
  return WriteRecordFile(std::string(kDescriptionPrefix), WriteRecord(description), deadline)
      .WithContext("describe the destination");
}

bool Destination::IsDescribed(std::uint64_t cluster_id) const {
  const SavedSettings settings = source_.SettingsFor(config_);
  return std::ranges::any_of(records_.descriptions, [&](const Description& each) {
    return each.has_first_key && each.settings == settings && each.Ids().contains(cluster_id);
  });
}

Status Destination::Describe(std::uint64_t cluster_id, bool has_changed, const Deadline& deadline) {
  if (IsDescribed(cluster_id) && !has_changed) return {};
  const SavedSettings settings = source_.SettingsFor(config_);
  ClusterIds ids = earlier_owners_;
  ids.insert(cluster_id);
  return WriteDescription(std::move(ids), settings, deadline);
}

Status Destination::CheckCanAdopt() const {
  if (records_.ListClusters().size() < 2) return {};
  return {Code::kFailedPrecondition, config_.remote + " has several clusters",
          "give this cluster a new destination"};
}

Status Destination::Adopt(std::uint64_t cluster_id, std::uint64_t origin,
                          const Deadline& deadline) {
  ClusterIds ids = {origin};
  if (origin == 0) {
    WARDEN_RETURN_IF_ERROR(CheckCanAdopt());
    WARDEN_ASSIGN_OR_RETURN(ids, FindOwners(deadline));
  }
  const Description* newest = records_.FindDescription(ids);
  // Do not sign settings from an unauthenticated writer, which would make them look trustworthy.
  const bool keeps_settings = origin != 0 && newest != nullptr &&
                              (keys_.empty() || newest->proof == backup::ManifestProof::kProven);
  SavedSettings settings = keeps_settings ? newest->settings : source_.SettingsFor(config_);
  if (origin != 0 && !keeps_settings) {
    // A reader does not know the configuration of the host that uploaded the copies.
    WARDEN_ASSIGN_OR_RETURN(const CopiesThere remote_copies, AskForCopies(config_, deadline));
    settings.is_encrypted = !remote_copies.newest || remote_copies.newest->is_encrypted();
    settings.retention.clear();
  }
  // With write-only credentials, the copier cannot read the new description, so record it locally.
  if (origin == 0 && !can_read_ && !ids.empty()) return Replace(cluster_id, *ids.begin(), deadline);
  ids.insert(cluster_id);
  return WriteDescription(std::move(ids), settings, deadline);
}

Status Destination::Replace(std::uint64_t cluster_id, std::uint64_t origin,
                            const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(backup::AddRestored(
      files_, source_.directory,
      {.cluster_id = cluster_id, .from = origin, .plan_id = {}, .at = SystemClock().Now()}));
  return WriteDescription({cluster_id, origin}, source_.SettingsFor(config_), deadline);
}

Result<MarksRecord> Destination::WriteMarks(const std::string& backup_id, const Marks& marks,
                                            std::int64_t sequence, const Deadline& deadline) {
  if (const auto known = records_.marks.find(backup_id); known != records_.marks.end())
    sequence = std::max(sequence, known->second.sequence);
  MarksRecord record{.sequence = sequence + 1, .backup_id = backup_id, .marks = marks};
  WARDEN_RETURN_IF_ERROR(WriteRecordFile(MarksPrefix(backup_id), WriteRecord(record), deadline)
                             .WithContext("copy the pins of backup " + backup_id));
  return record;
}

Status Destination::RemoveMarks(const std::string& backup_id, const Deadline& deadline) const {
  std::vector<std::string> names = records_.files;
  std::erase_if(names,
                [&](const std::string& name) { return !name.starts_with(MarksPrefix(backup_id)); });
  return names.empty() ? Status() : FolderOf(config_, kMetaName).RemoveAll(names, deadline);
}

Result<ClusterIds> Destination::FindStrangers() const {
  DestinationRecords trusted = records_;
  std::erase_if(trusted.descriptions, [](const Description& each) {
    return each.proof == backup::ManifestProof::kForged;
  });
  const std::vector<ClusterIds> clusters = trusted.ListClusters();
  if (clusters.size() < 2) return ClusterIds();
  ClusterIds own;
  const auto local =
      backup::SummaryCache::Of(files_, source_.directory)->Read(backup::Freshness::kNames);
  if (local.ok() && (*local)->newest_good)
    own = ListRelatedIds((*local)->newest_good.value().cluster_id);
  if (const Result<std::uint64_t> id = ParseId(source_.cluster); id.ok() && own.empty())
    own = {*id};
  ClusterIds foreign_ids;
  std::vector<std::string> names;
  int matches = 0;
  const bool is_known = std::ranges::any_of(
      clusters, [&](const ClusterIds& cluster) { return ShareAnId(cluster, own); });
  for (const ClusterIds& cluster : clusters) {
    const std::string& name = trusted.FindDescription(cluster)->settings.cluster_name;
    names.push_back(ToSingleLine(name, 64) + " (" + FormatIds(cluster) + ")");
    if (is_known ? ShareAnId(cluster, own) : name == source_.cluster) {
      ++matches;
    } else {
      foreign_ids.insert(cluster.begin(), cluster.end());
    }
  }
  if (is_known || matches == 1) return foreign_ids;
  return Status(Code::kFailedPrecondition,
                config_.remote + " has the backups of several clusters: " + Join(names, " and "),
                "choose one with --destination " + config_.remote + " --cluster ID");
}

}  // namespace warden::offsite
