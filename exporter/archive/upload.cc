#include "exporter/archive/upload.h"

#include <span>

#include "exporter/archive/copy_records.h"
#include "exporter/archive/remote.h"
#include "exporter/base/text.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/transfer.h"

namespace warden::archive {
namespace {

constexpr std::size_t kUploadBytesMax = std::size_t{1} << 30;
constexpr std::size_t kUploadBatchFiles = 200;
constexpr std::uint64_t kUploadBatchBytes = std::uint64_t{32} << 20;

Status WriteToSpool(Files& files, const Files::Path& path, std::string_view bytes) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, files.Create(path));
  WARDEN_RETURN_IF_ERROR(file->Append(std::as_bytes(std::span(bytes))));
  return file->Close();
}

// Unlike Pack, this syncs no file, so the spool usually never reaches the disk.
Result<std::string> EncryptSegment(std::string_view plain, const offsite::PackOptions& options,
                                   const Deadline& deadline) {
  std::span<const std::byte> unread = std::as_bytes(std::span(plain));
  std::string encrypted;
  const auto collect = [&](std::span<const std::byte> bytes) {
    encrypted += AsText(bytes);
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(offsite::EncryptWithAge(
      options.age_recipients, options.age_recipients_file,
      [&] { return std::exchange(unread, {}); }, collect, deadline));
  return encrypted;
}

}  // namespace

bool UploadBatch::is_full() const {
  // On a nearly full disk, a large batch would fail every time.
  if (bytes_ > 0 && !store_.CheckSpace(disk::Purpose::kUpkeep, 2 * bytes_).ok()) return true;
  // Even on a slow link, a batch must finish within its time limit.
  const std::uint64_t rate = destination_.config().bandwidth_limit;
  return paths_.size() >= kUploadBatchFiles ||
         bytes_ >= (rate == 0 ? kUploadBatchBytes : std::min(kUploadBatchBytes, 60 * rate));
}

Result<Files::Path> UploadBatch::PrepareFile(const std::string& path) {
  if (spool_ == nullptr) {
    WARDEN_ASSIGN_OR_RETURN(spool_, TemporaryDirectory::Create(store_.files(), store_.spool()));
  }
  const Files::Path file = spool_->path() / path;
  WARDEN_RETURN_IF_ERROR(store_.files().MakeDirectories(file.parent_path()));
  return file;
}

Status UploadBatch::Add(const SegmentFile& segment, const std::string& folder,
                        const Deadline& deadline) {
  Files& files = store_.files();
  const Files::Path source = store_.directory() / segment.name;
  Result<std::string> bytes = files.ReadAll(source, kUploadBytesMax);
  if (bytes.status().code() == Code::kNotFound) return bytes.error();
  const Result<Segment> parsed = bytes.ok() ? ParseSegmentFile(segment, *bytes) : bytes.error();
  if (!parsed.ok()) return parsed.error().WithContext(source.string()).WithCode(Code::kAborted);
  if (parsed->Prove(keys_) == backup::ManifestProof::kForged) {
    return offsite::ForgedFile(source.string()).WithCode(Code::kAborted);
  }
  const config::DestinationConfig& config = destination_.config();
  const bool can_repair = destination_.abilities().can_repair;
  std::string path = Files::Path(folder) / (can_repair ? segment.name : UniqueCopyName(segment));
  if (config.encrypts()) {
    path += kEncryptedSuffix;
    bytes = EncryptSegment(*bytes, offsite::PackOptionsOf(ArchiveAt(config)), deadline);
    WARDEN_RETURN_IF_ERROR(bytes.status().WithContext("pack " + source.string()));
  }
  WARDEN_ASSIGN_OR_RETURN(const Files::Path spooled, PrepareFile(path));
  WARDEN_RETURN_IF_ERROR(store_.CheckSpace(disk::Purpose::kUpkeep, bytes->size()));
  WARDEN_RETURN_IF_ERROR(WriteToSpool(files, spooled, *bytes));
  WARDEN_RETURN_IF_ERROR(UploadDigests::Add(files, destination_.source().directory, config.name,
                                            segment.name, *bytes));
  paths_.push_back(std::move(path));
  bytes_ += bytes->size();
  return {};
}

Status UploadBatch::Add(const Chain& record, const std::string& folder) {
  const std::string name = Files::Path(folder) / NewChainRecordName(record);
  WARDEN_ASSIGN_OR_RETURN(const Files::Path file, PrepareFile(name));
  WARDEN_RETURN_IF_ERROR(WriteToSpool(store_.files(), file, FormatChainCopy(record, keys_)));
  paths_.push_back(name);
  return {};
}

Status UploadBatch::Send(const Deadline& deadline) {
  if (paths_.empty()) return {};
  WARDEN_RETURN_IF_ERROR(destination_.Open(backup::kArchiveName).status());
  return offsite::SendBatch(ArchiveAt(destination_.config()), store_.files(),
                            {spool_->path(), paths_}, deadline);
}

}  // namespace warden::archive
