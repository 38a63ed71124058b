#include "exporter/archive/copy_records.h"

#include <algorithm>

#include "exporter/backup/catalogue.h"
#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"

namespace warden::archive {
namespace {

Files::Path RecordsDirectory(const Files::Path& backup_dir, const std::string& destination) {
  return backup_dir / backup::kClaimsName / (destination + ".archive");
}

Files::Path LegacyRecordsDirectory(const Files::Path& backup_dir, const std::string& destination) {
  return backup_dir / backup::kCopiesName / destination / backup::kArchiveName;
}

std::string HexSha256(std::string_view bytes) {
  Sha256 digest;
  digest.Add(bytes);
  return FormatHex(digest.Digest());
}

std::string RecordName(const std::string& segment, const std::string& digest) {
  return segment + "." + digest;
}

Status MoveLegacyRecords(Files& files, const Files::Path& from, const Files::Path& to) {
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.ListNames(from)));
  if (!entries || entries->empty()) return {};
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(to));
  for (const DirectoryEntry& entry : *entries) {
    const Status moved = files.Rename(from / entry.name, to / entry.name);
    if (moved.code() != Code::kNotFound) WARDEN_RETURN_IF_ERROR(moved);
  }
  return files.SyncDirectory(to);
}

}  // namespace

Result<UploadDigests> UploadDigests::Read(Files& files, const Files::Path& backup_dir,
                                          const std::string& destination) {
  UploadDigests digests;
  // Read the legacy directory first, so that a record that is being migrated is not missed.
  for (const Files::Path& directory : {LegacyRecordsDirectory(backup_dir, destination),
                                       RecordsDirectory(backup_dir, destination)}) {
    WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.ListNames(directory)));
    digests.directories_.push_back(directory);
    if (!entries) continue;
    for (const DirectoryEntry& entry : *entries) {
      const std::size_t dot = entry.name.rfind('.');
      if (dot == std::string::npos) continue;
      digests.digests_.emplace(entry.name.substr(0, dot), entry.name.substr(dot + 1));
    }
  }
  return digests;
}

Status UploadDigests::Add(Files& files, const Files::Path& backup_dir,
                          const std::string& destination, const std::string& segment,
                          std::string_view stored_bytes) {
  const Files::Path directory = RecordsDirectory(backup_dir, destination);
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory));
  const Status created =
      files.Create(directory / RecordName(segment, HexSha256(stored_bytes))).status();
  return created.code() == Code::kAlreadyExists ? Status() : created;
}

bool UploadDigests::Matches(const std::string& segment, std::string_view stored_bytes) const {
  const auto [begin, end] = digests_.equal_range(segment);
  const std::string digest = HexSha256(stored_bytes);
  return std::any_of(begin, end, [&](const auto& record) { return record.second == digest; });
}

Status UploadDigests::Remove(Files& files,
                             const std::function<bool(const std::string&)>& is_old) const {
  if (digests_.empty()) return {};
  const Files::Path& directory = directories_.back();
  WARDEN_RETURN_IF_ERROR(MoveLegacyRecords(files, directories_.front(), directory));
  for (const auto& [segment, digest] : digests_) {
    if (!is_old(segment)) continue;
    WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, directory / RecordName(segment, digest)));
  }
  return {};
}

}  // namespace warden::archive
