#include "exporter/archive/remote.h"

#include <algorithm>
#include <utility>

#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/offsite/mounted.h"

namespace warden::archive {
namespace {

constexpr std::uint64_t kCopyBytesMax = std::uint64_t{1} << 30;

// The text does not depend on spaces or on the order of the fields.
std::string SignedChainText(const std::string& id, ParsedJson record) {
  record.erase(std::string(backup::kKeyedDigestField));
  record.erase(std::string(kSchemaField));
  return "chain " + id + " " + DumpJson(Json(record));
}

backup::ManifestProof ProveChainCopy(const std::string& id, const ParsedJson& record,
                                     const DigestKeys& keys) {
  if (keys.empty()) return backup::ManifestProof::kNoKey;
  const std::optional<std::string> digest = FindString(record, backup::kKeyedDigestField);
  if (!digest) return backup::ManifestProof::kUnsigned;
  return keys.Match(SignedChainText(id, record), *digest) ? backup::ManifestProof::kProven
                                                          : backup::ManifestProof::kForged;
}

}  // namespace

config::DestinationConfig ArchiveAt(config::DestinationConfig destination) {
  destination.remote = offsite::AsDirectory(destination.remote).append(backup::kArchiveName);
  destination.compress = false;  // segments are compressed already
  return destination;
}

Result<SegmentFile> ParseCopyName(std::string name) {
  if (name.ends_with(kEncryptedSuffix)) name.resize(name.size() - kEncryptedSuffix.size());
  return ParseSegmentName(name);
}

std::string FormatChainCopy(const Chain& chain, const DigestKeys& keys) {
  Json record = WriteRecord(chain);
  const Result<ParsedJson> parsed = ParseJson(DumpJson(record));
  if (!keys.empty() && parsed.ok()) {
    record[std::string(backup::kKeyedDigestField)] = keys.Make(SignedChainText(chain.id, *parsed));
  }
  return FormatRecord(record);
}

Result<std::unique_ptr<RemoteArchive>> RemoteArchive::Open(Files& files, RemoteOptions options) {
  auto archive = std::make_unique<RemoteArchive>(files, std::move(options));
  WARDEN_RETURN_IF_ERROR(archive->ReadListing());
  return archive;
}

Status RemoteArchive::ReadListing() {
  const auto there = offsite::MakeRclone(ArchiveAt(destination())).List(options_.deadline);
  if (!there.ok()) return there.error().code() == Code::kNotFound ? Status() : there.error();
  std::vector<std::string> chains;
  for (const offsite::RemoteFile& file : *there) {
    if (std::string id = offsite::IdOfManifest(file.name); !id.empty()) {
      stored_[file.name] = file;
      chains.push_back(std::move(id));
    }
    Result<SegmentFile> segment = ParseCopyName(file.name);
    if (!segment.ok() || segment->is_open) continue;
    const auto [known, is_new] = stored_.try_emplace(segment->name, file);
    // A segment can be there in both forms after `age_recipients` has changed.
    if (file.name.ends_with(kEncryptedSuffix) == destination().encrypts()) known->second = file;
    if (!is_new) continue;
    segment->size_bytes = file.size_bytes;
    segment->is_here = false;
    segment->is_there = true;
    listing_.segments.push_back(*std::move(segment));
  }
  WARDEN_RETURN_IF_ERROR(ReadChains(chains));
  listing_.Sort();
  return {};
}

Status RemoteArchive::ReadChains(const std::vector<std::string>& ids) {
  std::vector<std::string> names;
  std::ranges::transform(ids, std::back_inserter(names), backup::ManifestName);
  WARDEN_RETURN_IF_ERROR(Prefetch(names));
  for (const std::string& id : ids) {
    const auto record = LoadRecord(files_, directory_->path() / backup::ManifestName(id));
    if (!record.ok()) continue;
    Result<Chain> chain = ReadChain(id, *record);
    if (!chain.ok()) continue;
    chain->fetched_from = destination().name;
    chain_proofs_[id] = ProveChainCopy(id, *record, options_.keys);
    listing_.chains.push_back(*std::move(chain));
  }
  return {};
}

Result<backup::ManifestProof> RemoteArchive::ProveChain(const std::string& id) const {
  const auto proof = chain_proofs_.find(id);
  if (proof == chain_proofs_.end()) return Status(Code::kNotFound, "the chain has no record");
  WARDEN_RETURN_IF_ERROR(
      offsite::CheckOrigin({.description = "the record of chain " + id, .proof = proof->second},
                           destination(), options_.fetch.unproven));
  return proof->second;
}

Status RemoteArchive::Prefetch(const std::vector<std::string>& names) {
  std::vector<std::string> wanted;
  std::uint64_t bytes = 0;
  for (const std::string& name : names) {
    const auto file = stored_.find(name);
    if (file == stored_.end() || downloaded_.contains(name)) continue;
    wanted.push_back(file->second.name);
    bytes += std::min(file->second.size_bytes, kCopyBytesMax);
  }
  if (wanted.empty()) return {};
  if (directory_ == nullptr) {
    WARDEN_ASSIGN_OR_RETURN(directory_, TemporaryDirectory::Create(files_, options_.scratch));
  }
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t free_bytes, files_.FreeBytes(directory_->path()));
  if (free_bytes / 2 < bytes) {
    return {Code::kResourceExhausted, options_.scratch.string() + ": " + FormatBytes(free_bytes) +
                                          " are free, but the archive needs " +
                                          FormatBytes(2 * bytes) + "; free some space"};
  }
  WARDEN_RETURN_IF_ERROR(offsite::MakeRclone(ArchiveAt(destination()))
                             .DownloadAll(wanted, directory_->path(), options_.deadline));
  downloaded_.insert(names.begin(), names.end());
  return {};
}

Result<std::string> RemoteArchive::ReadStored(const std::string& name) {
  const auto file = stored_.find(name);
  if (file == stored_.end()) return Status(Code::kDataLoss, "the file is missing");
  WARDEN_RETURN_IF_ERROR(Prefetch({name}));
  auto bytes = files_.ReadAll(directory_->path() / file->second.name, kCopyBytesMax);
  if (bytes.status().code() != Code::kNotFound) return bytes;
  return Status(Code::kDataLoss, "the file is missing");
}

Status RemoteArchive::CompareWithRecord(const SegmentFile& file) {
  if (!options_.records.Has(file.name)) return {Code::kNotFound, "the file has no record"};
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, ReadStored(file.name));
  if (options_.records.Matches(file.name, bytes)) return {};
  return {Code::kDataLoss, "the file differs from the file that this machine has uploaded"};
}

Result<RemoteArchive::Checked> RemoteArchive::Check(const SegmentFile& file) {
  WARDEN_ASSIGN_OR_RETURN(std::string bytes, ReadStored(file.name));
  if (options_.records.Has(file.name)) WARDEN_RETURN_IF_ERROR(CompareWithRecord(file));
  const std::string& stored = stored_.at(file.name).name;
  const bool is_encrypted = stored != file.name;
  if (is_encrypted) {
    const Files::Path plain = directory_->path() / file.name;
    if (!files_.Stat(plain).ok()) {
      WARDEN_RETURN_IF_ERROR(offsite::Unpack(files_, directory_->path() / stored, kEncryptedSuffix,
                                             plain, options_.fetch.identity_file, kCopyBytesMax,
                                             options_.deadline)
                                 .status());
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
  WARDEN_ASSIGN_OR_RETURN(Checked checked,
                          Check(file).WithContext(file.name + " at " + destination().name));
  return std::move(checked.segment);
}

}  // namespace warden::archive
