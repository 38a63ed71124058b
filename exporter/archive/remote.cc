#include "exporter/archive/remote.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "exporter/archive/folders.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"

namespace warden::archive {
namespace {

constexpr std::uint64_t kCopyBytesMax = std::uint64_t{1} << 30;

// The last folders of this many of the newest chains are always listed, because a host that was
// rolled back may have recorded too early an end for one of them.
constexpr std::ptrdiff_t kChainsListed = 3;

}  // namespace

config::DestinationConfig ArchiveAt(config::DestinationConfig destination) {
  destination.remote = offsite::AsDirectory(destination.remote).append(backup::kArchiveName);
  destination.compress = false;  // segments are compressed already
  return destination;
}

Result<std::unique_ptr<RemoteArchive>> RemoteArchive::Open(Files& files, RemoteOptions options) {
  auto archive = std::make_unique<RemoteArchive>(files, std::move(options));
  WARDEN_RETURN_IF_ERROR(archive->ReadListing());
  return archive;
}

void RemoteArchive::AddSegment(const offsite::RemoteFile& file, const std::string& folder) {
  Result<SegmentFile> segment = ParseCopyName(file.name);
  if (!segment.ok() || segment->is_open || file.is_directory) return;
  const auto [known, is_new] = stored_.try_emplace(segment->name);
  // After `age_recipients` has changed, a segment can exist both encrypted and unencrypted.
  if (is_new || file.name.ends_with(kEncryptedSuffix) == destination().encrypts()) {
    known->second = {.name = folder.empty() ? file.name : folder + "/" + file.name,
                     .size_bytes = file.size_bytes};
  }
  if (!is_new) return;
  segment->size_bytes = file.size_bytes;
  segment->is_here = false;
  segment->is_there = true;
  (newer_ ? *newer_ : listing_.segments).push_back(*std::move(segment));
}

Status RemoteArchive::ReadListing() {
  const auto entries =
      offsite::MakeRclone(ArchiveAt(destination())).ListWithDirectories(options_.deadline);
  if (!entries.ok()) return entries.error().code() == Code::kNotFound ? Status() : entries.error();
  std::vector<std::string> folders;
  for (const offsite::RemoteFile& file : *entries) {
    if (file.is_directory) folders.push_back(file.name);
    AddRecord(file, "");
    AddSegment(file, "");
  }
  WARDEN_RETURN_IF_ERROR(ReadChains());
  for (SegmentFile& folder : ParseFolders(folders)) {
    const Chain* chain = listing_.Find(folder.chain);
    const bool is_last = folder.last == std::numeric_limits<std::int64_t>::max();
    const bool has_end = chain != nullptr && !chain->is_open() &&
                         chain->covered_revision >= folder.first &&
                         &listing_.chains.back() - chain >= kChainsListed;
    if (is_last && has_end) folder.last = chain->covered_revision;
    if (!options_.lists_on_demand || (is_last && !has_end)) wanted_.insert(folder.name);
    unlisted_.insert(folder.name);
    listing_.segments.push_back(std::move(folder));
  }
  DropForeignChains();
  listing_.Sort();
  return ListWanted().status();
}

void RemoteArchive::DropForeignChains() {
  const auto is_foreign = [&](const Chain* chain) {
    return chain != nullptr && options_.foreign_clusters.contains(chain->cluster_id);
  };
  if (options_.foreign_clusters.empty()) return;
  std::erase_if(listing_.segments,
                [&](const SegmentFile& file) { return is_foreign(listing_.Find(file.chain)); });
  std::erase_if(listing_.chains, [&](const Chain& chain) { return is_foreign(&chain); });
}

Result<bool> RemoteArchive::ListWanted() {
  if (wanted_.empty()) return false;
  const std::set<std::string> folders = std::exchange(wanted_, {});
  std::erase_if(listing_.segments, [&](const SegmentFile& f) { return folders.contains(f.name); });
  const auto newer = std::exchange(newer_, std::nullopt);
  for (const std::string& folder : folders) {
    config::DestinationConfig inside = ArchiveAt(destination());
    inside.remote = offsite::AsDirectory(inside.remote) + folder;
    WARDEN_ASSIGN_OR_RETURN(const std::vector<offsite::RemoteFile> files,
                            offsite::MakeRclone(inside).List(options_.deadline));
    for (const offsite::RemoteFile& file : files) {
      AddRecord(file, folder);
      AddSegment(file, folder);
    }
    unlisted_.erase(folder);
  }
  newer_ = newer;
  WARDEN_RETURN_IF_ERROR(ReadChains());
  DropForeignChains();
  listing_.Sort();
  return true;
}

Result<SegmentFile> RemoteArchive::FindReplacement(const SegmentFile& part) {
  // Listing the destination again for each of many lost segments would take hours.
  constexpr int kLaterListingsMax = 8;
  if (!newer_) newer_.emplace();
  for (bool has_listed = false;; has_listed = true) {
    // Search backwards, because the last match comes from the newest merge.
    const auto found = std::find_if(newer_->rbegin(), newer_->rend(),
                                    [&](const SegmentFile& file) { return file.Covers(part); });
    if (found != newer_->rend()) return *found;
    if (has_listed || later_listings_ == kLaterListingsMax) break;
    ++later_listings_;
    WARDEN_ASSIGN_OR_RETURN(const std::vector<offsite::RemoteFile> files,
                            offsite::MakeRclone(ArchiveAt(destination())).List(options_.deadline));
    for (const offsite::RemoteFile& file : files) AddSegment(file, "");
  }
  return Status(Code::kNotFound, "no other segment has these revisions");
}

Status RemoteArchive::Remove(const std::set<std::string>& names, const Deadline& deadline) const {
  std::vector<std::string> paths;
  for (const std::string& name : names) {
    if (const auto file = stored_.find(name); file != stored_.end()) {
      paths.push_back(file->second.name);
    }
  }
  if (paths.empty()) return {};
  return offsite::MakeRclone(ArchiveAt(destination())).RemoveAll(paths, deadline);
}

Result<backup::ManifestProof> RemoteArchive::AuthenticateChain(const std::string& id) const {
  const auto signature = chain_signatures_.find(id);
  if (signature == chain_signatures_.end())
    return Status(Code::kNotFound, "the chain has no record");
  WARDEN_RETURN_IF_ERROR(
      offsite::CheckOrigin({.description = "the record of chain " + id, .proof = signature->second},
                           destination(), options_.fetch.unproven));
  return signature->second;
}

Status RemoteArchive::Prefetch(const std::vector<std::string>& names) {
  std::vector<offsite::RemoteFile> wanted;
  std::uint64_t bytes = 0;
  Status listed;
  for (const std::string& name : names) {
    if (unlisted_.contains(name)) {
      wanted_.insert(name);
      listed = {Code::kAborted, "the folder " + name + " was not listed"};
    }
    const auto file = stored_.find(name);
    if (file == stored_.end() || downloaded_.contains(name)) continue;
    wanted.push_back(file->second);
    bytes += std::min(file->second.size_bytes, kCopyBytesMax);
  }
  if (wanted.empty() || !listed.ok()) return listed;
  if (directory_ == nullptr) {
    WARDEN_ASSIGN_OR_RETURN(directory_, TemporaryDirectory::Create(files_, options_.scratch));
  }
  disk::Request request = options_.space;
  request.bytes = 2 * bytes;  // encrypted and decrypted
  WARDEN_RETURN_IF_ERROR(disk::CheckSpace(files_, directory_->path(), request));
  WARDEN_RETURN_IF_ERROR(offsite::MakeRclone(ArchiveAt(destination()))
                             .DownloadAll(wanted, directory_->path(), options_.deadline,
                                          kCopyBytesMax, options_.fetch.Measure("the archive")));
  downloaded_.insert(names.begin(), names.end());
  return {};
}

Result<std::string> RemoteArchive::ReadStored(const std::string& name) {
  WARDEN_RETURN_IF_ERROR(Prefetch({name}));
  const auto file = stored_.find(name);
  if (file == stored_.end()) return Status(Code::kDataLoss, "the file is missing");
  auto bytes = files_.ReadAll(directory_->path() / file->second.name, kCopyBytesMax);
  if (bytes.status().code() != Code::kNotFound) return bytes;
  return Status(Code::kDataLoss, "the file is missing");
}

bool RemoteArchive::CanCheck(const SegmentFile& file) const {
  const auto stored = stored_.find(file.name);
  const bool is_encrypted =
      stored != stored_.end() && stored->second.name.ends_with(kEncryptedSuffix);
  return !is_encrypted || HasUploadDigest(file) || !options_.fetch.identity_file.empty();
}

Status RemoteArchive::CompareWithUploadDigest(const SegmentFile& file) {
  if (!options_.records.Has(file.name)) return {Code::kNotFound, "the file has no record"};
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, ReadStored(file.name));
  if (options_.records.Matches(file.name, bytes)) return {};
  return {Code::kDataLoss, "the file differs from the one that this host uploaded"};
}

Result<RemoteArchive::Checked> RemoteArchive::Check(const SegmentFile& file) {
  WARDEN_ASSIGN_OR_RETURN(std::string bytes, ReadStored(file.name));
  if (options_.records.Has(file.name)) WARDEN_RETURN_IF_ERROR(CompareWithUploadDigest(file));
  const std::string& stored = stored_.at(file.name).name;
  const bool is_encrypted = stored.ends_with(kEncryptedSuffix);
  if (is_encrypted) {
    const Files::Path plain = directory_->path() / file.name;
    WARDEN_ASSIGN_OR_RETURN(const bool is_decrypted, Exists(files_, plain));
    if (!is_decrypted) {
      WARDEN_RETURN_IF_ERROR(offsite::Unpack(files_, directory_->path() / stored, kEncryptedSuffix,
                                             plain, options_.fetch.identity_file, kCopyBytesMax,
                                             options_.deadline));
    }
    WARDEN_ASSIGN_OR_RETURN(bytes, files_.ReadAll(plain, kCopyBytesMax));
  }
  WARDEN_ASSIGN_OR_RETURN(Segment segment, ParseSegmentFile(file, bytes));
  WARDEN_RETURN_IF_ERROR(offsite::CheckOrigin({.description = "the file",
                                               .proof = segment.Prove(options_.keys),
                                               .lacks_encryption = !is_encrypted},
                                              destination(), options_.fetch.unproven));
  return Checked{.bytes = std::move(bytes), .segment = std::move(segment)};
}

Result<std::string> RemoteArchive::ReadFile(const SegmentFile& file) {
  WARDEN_ASSIGN_OR_RETURN(Checked checked, Check(file));
  return std::move(checked.bytes);
}

Result<Segment> RemoteArchive::Read(const SegmentFile& file) {
  Result<Checked> checked = Check(file);
  // A merged segment can be merged again. Each replacement is larger, so the loop ends.
  for (Result<SegmentFile> read = file; read.ok() && checked.status().code() == Code::kDataLoss;) {
    read = FindReplacement(*read);
    if (read.ok()) checked = Check(*read);
  }
  if (!checked.ok()) return checked.error().WithContext(file.name + " at " + destination().name);
  return std::move(checked->segment);
}

}  // namespace warden::archive
