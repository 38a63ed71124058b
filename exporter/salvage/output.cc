#include "exporter/salvage/output.h"

#include <future>

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/verify.h"

namespace warden::salvage {
namespace {

Result<std::string> DigestFile(const ReadableFile& file, std::uint64_t size_bytes, const Env& env) {
  const ByteProgress progress = env.progress.Measure("verifying the snapshot");
  std::vector<std::byte> buffer(kSha256ReadBytes);
  Sha256 digest;
  for (std::uint64_t offset = 0; offset < size_bytes; offset += buffer.size()) {
    if (env.stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, file.ReadAt(offset, buffer));
    digest.Add(AsText(std::span(buffer).first(count)));
    if (progress) progress(offset + count, size_bytes);
  }
  return digest.Digest();
}

// The meta pages are written last, so the digest needs a second pass over the file.
Result<mvcc::Inspection> VerifyAndAppendTrailer(const Files::Path& path, WritableFile& output,
                                                const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto written, env.files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, written->State());
  auto inspection = std::async(std::launch::async, [&] {
    return mvcc::Inspect(*written, state.size_bytes,
                         {.threads = 1, .stop = env.stop, .progress = {}});
  });
  WARDEN_ASSIGN_OR_RETURN(const std::string digest, DigestFile(*written, state.size_bytes, env));
  WARDEN_ASSIGN_OR_RETURN(auto verified, snapshot::FromInspection(inspection.get()));
  if (!verified.ok()) {
    return Status(Code::kDataLoss, "the salvaged data is damaged: " + verified.FirstFinding());
  }

  WARDEN_RETURN_IF_ERROR(output.Append(std::as_bytes(std::span(digest))));
  WARDEN_RETURN_IF_ERROR(output.Sync());
  WARDEN_RETURN_IF_ERROR(output.Close());
  return *std::move(verified.inspection);
}

}  // namespace

Result<mvcc::Inspection> WriteSnapshot(const Files::Path& path,
                                       const std::function<Status(WritableFile&)>& fill,
                                       const Env& env) {
  Files::Path current = path.string() + std::string(kPartialSuffix);
  const auto output = env.files.Create(current);
  if (output.status().code() == Code::kAlreadyExists) {
    return output.error().WithRemedy("delete this file, unless another salvage is still running");
  }
  WARDEN_RETURN_IF_ERROR(output.status());

  const auto write = [&]() -> Result<mvcc::Inspection> {
    WARDEN_RETURN_IF_ERROR(fill(**output));
    WARDEN_ASSIGN_OR_RETURN(mvcc::Inspection inspection,
                            VerifyAndAppendTrailer(current, **output, env));
    WARDEN_RETURN_IF_ERROR(env.files.RenameNew(current, path));
    current = path;
    WARDEN_RETURN_IF_ERROR(env.files.SyncDirectory(std::filesystem::absolute(path).parent_path()));
    return inspection;
  };
  Result<mvcc::Inspection> written = write();
  if (!written.ok()) env.files.Remove(current).IgnoreError("the first failure matters more");
  return written;
}

}  // namespace warden::salvage
