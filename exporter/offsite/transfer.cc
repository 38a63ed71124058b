#include "exporter/offsite/transfer.h"

#include <fmt/core.h>

#include "exporter/offsite/abilities.h"
#include "exporter/offsite/copy.h"
#include "exporter/offsite/pipe.h"

namespace warden::offsite {
namespace {

constexpr std::size_t kUploadBatchFileBytesMax = std::size_t{1} << 30;

Status UploadDiffers(const std::string& name, const std::string& detail) {
  return {Code::kDataLoss,
          fmt::format("{} at the destination differs from the uploaded file: {}", name, detail)};
}

Status ReadBatchBack(const Rclone& rclone, Files& files, const UploadBatch& batch,
                     const Deadline& deadline) {
  std::vector<RemoteFile> wanted;
  wanted.reserve(batch.names.size());
  for (const std::string& name : batch.names) wanted.push_back({.name = name});
  const Files::Path back = batch.directory / "back";
  WARDEN_RETURN_IF_ERROR(rclone.DownloadAll(wanted, back, deadline, kUploadBatchFileBytesMax));
  for (const std::string& name : batch.names) {
    WARDEN_ASSIGN_OR_RETURN(const std::string sent,
                            files.ReadAll(batch.directory / name, kUploadBatchFileBytesMax));
    const Result<std::string> copy = files.ReadAll(back / name, kUploadBatchFileBytesMax);
    if (!copy.ok()) return UploadDiffers(name, "it cannot be read back");
    if (*copy != sent) return UploadDiffers(name, "its contents changed");
  }
  return {};
}

Result<std::string> VerifyUpload(const config::DestinationConfig& destination,
                                 const std::string& name, const Packed& packed,
                                 const Deadline& deadline) {
  const Rclone rclone = MakeRclone(destination);
  const bool must_read = AbilitiesOf(destination).must_read;
  const auto stat = rclone.Stat(name, deadline);
  if (IsRefused(stat.status()) && !must_read) return std::string();
  if (!stat.ok()) return stat.error();
  if (!*stat) return UploadDiffers(name, "the file is missing");
  WARDEN_ASSIGN_OR_RETURN(const Proof proof, Prove(**stat, packed));
  if (proof == Proof::kHash && destination.proof == config::CopyProof::kHash) {
    return std::string("hash");
  }

  const Result<std::string> sha256 = rclone.HashWhole(name, deadline);
  if (IsRefused(sha256.status()) && !must_read) return std::string();
  if (!sha256.ok()) return sha256.error();
  if (*sha256 != packed.digests.sha256) return UploadDiffers(name, "its SHA-256 is " + *sha256);
  return std::string("full");
}

}  // namespace

config::DestinationConfig WithSubfolder(config::DestinationConfig destination,
                                        std::string_view folder) {
  if (!folder.empty()) destination.remote = AsDirectory(destination.remote).append(folder);
  return destination;
}

Status SendBatch(const config::DestinationConfig& destination, Files& files,
                 const UploadBatch& batch, const Deadline& deadline) {
  const Rclone rclone = MakeRclone(destination);
  WARDEN_RETURN_IF_ERROR(rclone.UploadAll(batch.directory, batch.names, deadline));
  const bool reads_back = destination.proof != config::CopyProof::kHash &&
                          AbilitiesOf(destination).must_read && rclone.NeedsProcess();
  return reads_back ? ReadBatchBack(rclone, files, batch, deadline) : Status();
}

Result<std::string> SendFile(const config::DestinationConfig& destination, const Files::Path& from,
                             const std::string& name, const Packed& packed,
                             const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(MakeRclone(destination).Upload(from, name, deadline));
  return VerifyUpload(destination, name, packed, deadline);
}

Result<std::string> SendStream(const config::DestinationConfig& destination,
                               const std::function<Result<Packed>(const Sink&)>& pack,
                               const std::string& name, Packed& packed, const Deadline& deadline) {
  const auto produce = [&](const Sink& sink) -> Status {
    const Sink paced = [&](std::span<const std::byte> bytes) {
      // rclone enforces the limit, but a stream to a directory does not pass through it.
      if (destination.bandwidth_limit > 0 && destination.remote.starts_with('/')) {
        Pause(Nanoseconds(bytes.size() * 1'000'000'000 / destination.bandwidth_limit),
              deadline.stop);
      }
      return sink(bytes);
    };
    WARDEN_ASSIGN_OR_RETURN(packed, pack(paced));
    return {};
  };
  const auto consume = [&, size_bytes = packed.size_bytes](Source source) {
    return MakeRclone(destination).UploadStream(std::move(source), size_bytes, name, deadline);
  };
  WARDEN_RETURN_IF_ERROR(RunPipe(produce, consume));
  return VerifyUpload(destination, name, packed, deadline);
}

}  // namespace warden::offsite
