#include "exporter/restore/run/snapshot_source.h"

#include <algorithm>
#include <span>
#include <utility>

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::restore {
namespace {

// Of the whole file, trailer included, in hex.
Result<std::string> DigestOf(const ReadableFile& file, std::uint64_t size,
                             const std::stop_token& stop) {
  Sha256 sha256;
  std::string part(kSha256ReadBytes, '\0');
  for (std::uint64_t at = 0; at < size; at += part.size()) {
    if (stop.stop_requested()) return Status(Code::kCancelled, "stopped");
    part.resize(std::min<std::uint64_t>(kSha256ReadBytes, size - at));
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                            file.ReadAt(at, std::as_writable_bytes(std::span(part))));
    part.resize(count);
    if (count == 0) break;
    sha256.Add(part);
  }
  return FormatHex(sha256.Digest());
}

}  // namespace

Result<std::unique_ptr<SnapshotSource>> SnapshotSource::Open(Files& files, const Files::Path& path,
                                                             const Plan& plan,
                                                             const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  if (state.size_bytes != plan.snapshot.size_bytes) {
    return Status(Code::kDataLoss, path.string() + " has " + std::to_string(state.size_bytes) +
                                       " bytes, but the plan's snapshot has " +
                                       std::to_string(plan.snapshot.size_bytes) +
                                       "; this is another file, or an incomplete copy");
  }
  return std::make_unique<SnapshotSource>(path, std::move(file), plan, stop);
}

SnapshotSource::SnapshotSource(Files::Path path, std::unique_ptr<ReadableFile> file,
                               const Plan& plan, const std::stop_token& stop)
    : path_(std::move(path)),
      file_(std::move(file)),
      plan_(plan),
      stops_(stop, [this] { stop_.request_stop(); }) {
  digest_ = std::async(IsVerified() ? std::launch::deferred : std::launch::async, [this] {
    return DigestOf(*file_, plan_.snapshot.size_bytes, stop_.get_token());
  });
}

bool SnapshotSource::IsVerified() const {
  const Result<FileState> state = file_->State();
  return state.ok() && *state == plan_.verified_file;
}

Status SnapshotSource::CheckDigest() {
  if (IsVerified()) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::string digest, digest_.get());
  if (digest == plan_.snapshot.sha256) return {};
  return {Code::kDataLoss, path_.string() +
                               " is not the plan's snapshot, or is damaged: its SHA-256 is " +
                               digest + ", but the plan has " + plan_.snapshot.sha256};
}

}  // namespace warden::restore
