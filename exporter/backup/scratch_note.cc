#include "exporter/backup/scratch_note.h"

#include <string>
#include <utility>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/base/number.h"
#include "exporter/base/scratch_file.h"
#include "exporter/disk/reservation.h"

namespace warden::backup {
namespace {

// The note is an empty file with the size at the end of its name.
constexpr std::string_view kNotePrefix = "bytes-in-tmpdir-";

std::vector<DirectoryEntry> ListIfReadable(Files& files, const Files::Path& directory) {
  return files.ListNames(directory)
      .IgnoreError("its files then count as permanent")
      .value_or(std::vector<DirectoryEntry>());
}

}  // namespace

std::unique_ptr<TemporaryDirectory> NoteScratchFiles(Files& files, const Files::Path& backup_dir,
                                                     std::uint64_t bytes) {
  const Result<std::uint64_t> ours = files.Device(backup_dir);
  const Result<std::uint64_t> theirs = files.Device(ScratchDirectory());
  if (bytes == 0 || !ours.ok() || !theirs.ok() || *ours != *theirs) return nullptr;
  auto note = TemporaryDirectory::Create(files, backup_dir / kSpoolName);
  const std::string name = std::string(kNotePrefix) + std::to_string(bytes);
  return note.ok() && files.Create((*note)->path() / name).ok() ? *std::move(note) : nullptr;
}

std::uint64_t MeasureTemporaryFiles(Files& files, const Files::Path& backup_dir) {
  const Files::Path spool = backup_dir / kSpoolName;
  std::uint64_t bytes = disk::MeasureTree(files, spool) +
                        disk::MeasureTree(files, backup_dir / kScratchName) +
                        disk::MeasureTree(files, backup_dir / kArchiveName / kSpoolName);
  // A restore may be assembling or fetching its source, and pins it only when it is complete.
  for (const DirectoryEntry& entry : ListIfReadable(files, backup_dir)) {
    if (!entry.name.ends_with(kPartialSuffix)) continue;
    bytes += disk::MeasureTree(files, backup_dir / entry.name);
  }
  for (const DirectoryEntry& user : ListIfReadable(files, spool)) {
    for (const DirectoryEntry& entry : ListIfReadable(files, spool / user.name)) {
      if (!entry.name.starts_with(kNotePrefix)) continue;
      bytes += ParseNumber<std::uint64_t>(entry.name.substr(kNotePrefix.size())).value_or(0);
    }
  }
  return bytes;
}

}  // namespace warden::backup
