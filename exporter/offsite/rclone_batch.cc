// The Rclone methods that handle many files in one call.
#include <system_error>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/text.h"
#include "exporter/offsite/rclone.h"
#include "exporter/offsite/share.h"
#include "exporter/offsite/stall_guard.h"

namespace warden::offsite {
namespace {

// Downloads are split into batches, so that progress can be reported between them.
constexpr std::size_t kBatchFilesMax = 500;
constexpr std::uint64_t kBatchBytesMax = std::uint64_t{64} << 20;
constexpr std::size_t kPlacedBytesMax = std::size_t{1} << 30;

Status PlaceAndCompare(const Files::Path& from, const Files::Path& to) {
  PosixFiles files;
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, files.ReadAll(from, kPlacedBytesMax));
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(to.parent_path()));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files, to, bytes));
  WARDEN_ASSIGN_OR_RETURN(const std::string copied, files.ReadAll(to, kPlacedBytesMax));
  if (copied == bytes) return {};
  return {Code::kDataLoss, to.string() + " differs from the uploaded file"};
}

// rclone reports nothing until it exits. It also preallocates files, so their sizes are not enough.
std::uint64_t SumOfWriteTimes(const Files::Path& directory) {
  std::uint64_t sum = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator each(directory, error), end;
       !error && each != end; each.increment(error)) {
    std::error_code renamed;
    sum += static_cast<std::uint64_t>(each->last_write_time(renamed).time_since_epoch().count());
  }
  return sum;
}

}  // namespace

Status Rclone::DownloadAll(const std::vector<RemoteFile>& files,
                           const std::filesystem::path& directory, const Deadline& deadline,
                           std::uint64_t bytes_max, const ByteProgress& progress) const {
  std::uint64_t total = 0;
  for (const RemoteFile& file : files) total += file.size_bytes;
  std::uint64_t done = 0;
  for (auto file = files.begin(); file != files.end();) {
    std::vector<std::string> names;
    const std::uint64_t end = done + kBatchBytesMax;
    for (; file != files.end() && names.size() < kBatchFilesMax && done < end; ++file) {
      names.push_back(file->name);
      done += file->size_bytes;
    }
    // Without --no-traverse, rclone would list the whole directory.
    std::vector<std::string> arguments = {
        "copy",
        AsDirectory(options_.remote),
        directory.string(),
        "--no-traverse",
        "--transfers=8",
        "--max-transfer=" + std::to_string(bytes_max * names.size()) + "B"};
    const StallGuard guard(deadline, [&] { return SumOfWriteTimes(directory); });
    WARDEN_RETURN_IF_ERROR(guard.Explain(CallWith(names, std::move(arguments), guard.deadline()))
                               .WithContext("download " + Count(names.size(), "file")));
    if (progress) progress(done, total);
  }
  return {};
}

Status Rclone::UploadAll(const std::filesystem::path& directory,
                         const std::vector<std::string>& paths, const Deadline& deadline) const {
  if (!options_.remote.starts_with('/')) {
    // --no-check-dest skips the check for existing files, which would need read permission.
    return CallWith(paths,
                    {"copy", directory.string(), AsDirectory(options_.remote), "--no-check-dest",
                     "--no-traverse"},
                    deadline)
        .WithContext("upload " + (paths.size() == 1 ? paths[0] : Count(paths.size(), "file")));
  }
  WARDEN_RETURN_IF_ERROR(PingShare(options_.remote, deadline.stop));
  for (const std::string& path : paths) {
    if (deadline.stop.stop_requested()) return {Code::kCancelled, "cancelled"};
    const Files::Path to = Files::Path(options_.remote) / path;
    const auto place = [*this, from = directory / path, to, deadline] {
      return NeedsProcess() ? Place(from, to, deadline) : PlaceAndCompare(from, to);
    };
    WARDEN_RETURN_IF_ERROR(
        AccessShare(options_.remote, place, deadline).WithContext("upload " + path));
  }
  return {};
}

Status Rclone::RemoveAll(const std::vector<std::string>& names, const Deadline& deadline) const {
  return CallWith(names, {"delete", AsDirectory(options_.remote)}, deadline)
      .WithContext("remove " + Count(names.size(), "file"));
}

}  // namespace warden::offsite
