#include "exporter/archive/relocate.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/remote.h"
#include "exporter/disk/reservation.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/transfer.h"

namespace warden::archive {
namespace {

using offsite::RemoteFile;

constexpr std::size_t kRelocatedBatchFiles = 200;
constexpr std::uint64_t kRelocatedBatchBytes = std::uint64_t{32} << 20;
constexpr std::size_t kRelocatedFileBytesMax = std::size_t{1} << 30;

std::string BaseNameOf(const RemoteFile& file) {
  return Files::Path(file.name).filename().string();
}

// The names are relative to the `archive` directory, and include the folder.
Result<std::vector<RemoteFile>> ListArchiveObjects(const config::DestinationConfig& destination,
                                                   const Deadline& deadline) {
  const config::DestinationConfig top = ArchiveAt(destination);
  WARDEN_ASSIGN_OR_RETURN(const auto entries,
                          IfPresent(offsite::MakeRclone(top).ListWithDirectories(deadline)));
  std::vector<RemoteFile> objects;
  for (const RemoteFile& entry : entries.value_or(std::vector<RemoteFile>())) {
    if (!entry.is_directory) {
      objects.push_back(entry);
      continue;
    }
    config::DestinationConfig folder = top;
    folder.remote = offsite::AsDirectory(top.remote) + entry.name;
    WARDEN_ASSIGN_OR_RETURN(const auto inside, offsite::MakeRclone(folder).List(deadline));
    for (const RemoteFile& file : inside) {
      objects.push_back({.name = entry.name + "/" + file.name, .size_bytes = file.size_bytes});
    }
  }
  return objects;
}

struct MissingObjects {
  std::vector<RemoteFile> segments;
  std::vector<RemoteFile> records;
};

MissingObjects FindMissingObjects(const std::vector<RemoteFile>& wanted,
                                  const std::vector<RemoteFile>& present) {
  std::map<std::string, std::vector<SegmentFile>> segments;  // by chain
  std::map<std::string, std::vector<std::string>> records;   // by chain
  for (const RemoteFile& file : present) {
    const std::string name = BaseNameOf(file);
    if (const auto record = ParseChainRecordName(name)) records[record->chain].push_back(name);
    if (const auto copy = ParseCopyName(name); copy.ok()) segments[copy->chain].push_back(*copy);
  }
  MissingObjects missing;
  for (const RemoteFile& file : wanted) {
    const std::string name = BaseNameOf(file);
    if (const auto record = ParseChainRecordName(name)) {
      const auto replaces = [&](const std::string& other) {
        return other == name || (record->is_interim && other > name);
      };
      if (std::ranges::none_of(records[record->chain], replaces)) missing.records.push_back(file);
    } else if (const auto copy = ParseCopyName(name); copy.ok()) {
      const auto covers = [&](const SegmentFile& other) {
        return other.first <= copy->first && copy->last <= other.last;
      };
      if (std::ranges::none_of(segments[copy->chain], covers)) missing.segments.push_back(file);
    }
  }
  return missing;
}

// Segments are copied as they are, so their encryption must already match the new destination's.
Status CheckEncryptionMatches(const std::vector<RemoteFile>& segments,
                              const config::DestinationConfig& from,
                              const config::DestinationConfig& to) {
  const std::vector<std::string> old_keys = offsite::ListRecipients(from);
  const bool shares_key =
      std::ranges::find_first_of(old_keys, offsite::ListRecipients(to)) != old_keys.end();
  const bool matches = std::ranges::all_of(segments, [&](const RemoteFile& file) {
    return file.name.ends_with(kEncryptedSuffix) ? shares_key : !to.encrypts();
  });
  if (matches) return {};
  return {Code::kFailedPrecondition, "the segments are not encrypted like the copies at " + to.name,
          "keep " + from.name + " for the length of your recovery window"};
}

class ArchiveRelocation {
 public:
  ArchiveRelocation(const Files::Path& directory, const config::DestinationConfig& from,
                    const config::DestinationConfig& to, UploadDigests digests, Files& files)
      : directory_(directory), from_(from), to_(to), digests_(std::move(digests)), files_(files) {}

  Status Copy(std::span<const RemoteFile> objects, const Deadline& deadline) const {
    while (!objects.empty()) {
      std::size_t count = 0;
      std::uint64_t bytes = 0;
      while (count < std::min(objects.size(), kRelocatedBatchFiles) &&
             bytes < kRelocatedBatchBytes) {
        bytes += std::min<std::uint64_t>(objects[count++].size_bytes, kRelocatedFileBytesMax);
      }
      WARDEN_RETURN_IF_ERROR(CopyBatch(objects.first(count), bytes, deadline));
      objects = objects.subspan(count);
    }
    return {};
  }

 private:
  Status CopyBatch(std::span<const RemoteFile> objects, std::uint64_t bytes,
                   const Deadline& deadline) const {
    WARDEN_ASSIGN_OR_RETURN(const auto spool,
                            TemporaryDirectory::Create(files_, directory_ / backup::kSpoolName));
    // The upload may be read back.
    WARDEN_RETURN_IF_ERROR(disk::CheckSpace(files_, spool->path(), {.bytes = 2 * bytes}));
    WARDEN_RETURN_IF_ERROR(offsite::MakeRclone(ArchiveAt(from_))
                               .DownloadAll({objects.begin(), objects.end()}, spool->path(),
                                            deadline, kRelocatedFileBytesMax));
    offsite::UploadBatch batch{.directory = spool->path(), .names = {}};
    for (const RemoteFile& file : objects) {
      const std::string name = BaseNameOf(file);
      WARDEN_RETURN_IF_ERROR(CheckAndRecord(spool->path() / file.name).WithContext(file.name));
      // The folders describe the order of the uploads to the old destination.
      if (name != file.name) {
        WARDEN_RETURN_IF_ERROR(files_.Rename(spool->path() / file.name, spool->path() / name));
      }
      if (std::ranges::count(batch.names, name) == 0) batch.names.push_back(name);
    }
    return offsite::SendBatch(ArchiveAt(to_), files_, batch, deadline);
  }

  // Readers verify every segment. The upload digests also let the daemon do so without a key.
  Status CheckAndRecord(const Files::Path& path) const {
    WARDEN_ASSIGN_OR_RETURN(const auto bytes,
                            IfPresent(files_.ReadAll(path, kRelocatedFileBytesMax)));
    if (!bytes) return {Code::kAborted, "it was just merged or pruned", "run the command again"};
    const Result<SegmentFile> segment = ParseCopyName(path.filename().string());
    if (!segment.ok() || !digests_.Has(segment->name)) return {};
    if (!digests_.Matches(segment->name, *bytes)) {
      return {Code::kDataLoss, "the file differs from the one that this host uploaded"};
    }
    return UploadDigests::Add(files_, directory_, to_.name, segment->name, *bytes);
  }

  const Files::Path& directory_;
  const config::DestinationConfig& from_;
  const config::DestinationConfig& to_;
  const UploadDigests digests_;
  Files& files_;
};

}  // namespace

Result<std::size_t> RelocateArchive(const offsite::CopySource& source,
                                    const config::DestinationConfig& from,
                                    const config::DestinationConfig& to, bool is_preview,
                                    const Env& env, const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const auto wanted, ListArchiveObjects(from, deadline));
  if (wanted.empty()) return std::size_t{0};
  offsite::Destination old(source, from, env.files);
  WARDEN_RETURN_IF_ERROR(old.Look(deadline));
  WARDEN_ASSIGN_OR_RETURN(const offsite::ClusterIds foreign_clusters, old.FindStrangers());
  if (!foreign_clusters.empty()) {
    return Status(Code::kFailedPrecondition, from.name + " also has data of another cluster",
                  "keep it for the length of your recovery window");
  }
  WARDEN_ASSIGN_OR_RETURN(const auto present, ListArchiveObjects(to, deadline));
  const MissingObjects missing = FindMissingObjects(wanted, present);
  WARDEN_RETURN_IF_ERROR(CheckEncryptionMatches(missing.segments, from, to));
  if (is_preview) return missing.segments.size();

  WARDEN_ASSIGN_OR_RETURN(UploadDigests digests,
                          UploadDigests::Read(env.files, source.directory, from.name));
  const ArchiveRelocation relocation(source.directory, from, to, std::move(digests), env.files);
  // A record must not mention revisions that the destination lacks.
  WARDEN_RETURN_IF_ERROR(relocation.Copy(missing.segments, deadline));
  WARDEN_RETURN_IF_ERROR(relocation.Copy(missing.records, deadline));
  return missing.segments.size();
}

}  // namespace warden::archive
