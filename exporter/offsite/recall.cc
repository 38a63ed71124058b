#include "exporter/offsite/recall.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/backup/local_forms.h"
#include "exporter/base/record_store.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"
#include "exporter/offsite/inspect.h"

namespace warden::offsite {
namespace {

constexpr std::chrono::hours kRecallTime{24};

using CopyUse = std::function<Status(const config::DestinationConfig&, const backup::Manifest&)>;

Result<backup::Manifest> FindCopyOf(const Files::Path& directory, const std::string& id,
                                    const config::DestinationConfig& destination, const Env& env) {
  auto cached = DestinationStore(env.files, directory, destination.name).Find(id);
  if (cached.ok()) return cached;
  WARDEN_ASSIGN_OR_RETURN(const FoundCopy found,
                          AskForCopy(destination, id, env.After(std::chrono::minutes(1))));
  return found.manifest;
}

// Tries the destination in the marker, then the others. Returns the first failure if all fail.
Status UseAnyCopy(const config::BackupConfig& config, const backup::Manifest& manifest,
                  const Env& env, const CopyUse& use) {
  WARDEN_ASSIGN_OR_RETURN(const auto marker,
                          backup::FindOffloadMarker(env.files, config.directory, manifest.id));
  std::vector<config::DestinationConfig> destinations = config.destinations;
  const auto own =
      std::ranges::find(destinations, marker.destination, &config::DestinationConfig::name);
  Status failure;
  if (own == destinations.end()) {
    failure = {Code::kFailedPrecondition, "this destination is not configured",
               "add it to backup.destinations again"};
  } else {
    std::iter_swap(destinations.begin(), own);
  }

  for (const config::DestinationConfig& destination : destinations) {
    const auto copy = FindCopyOf(config.directory, manifest.id, destination, env);
    Status used = copy.status();
    if (copy.ok()) {
      const bool is_same =
          copy->sha256 == manifest.sha256 && copy->size_bytes == manifest.size_bytes;
      used = is_same ? use(destination, *copy)
                     : Status(Code::kDataLoss, "the copy is a different snapshot");
    }
    if (used.ok()) return {};
    if (failure.ok()) failure = used;
  }
  if (failure.code() == Code::kNotFound) failure = failure.WithCode(Code::kDataLoss);
  return failure.WithContext("backup " + manifest.id + " is stored only at " + marker.destination);
}

Status RecallFile(const config::BackupConfig& config, const backup::Manifest& manifest,
                  FetchOptions options, const Files::Path& to, const Env& env) {
  options.progress = &env.progress;
  const auto download = [&](const config::DestinationConfig& destination,
                            const backup::Manifest& copy) -> Status {
    const backup::StoredForm& stored = copy.stored.value();
    const bool is_encrypted = stored.encryption != "none";
    if (is_encrypted && options.identity_file.empty()) {
      return {Code::kInvalidArgument, "the copy is encrypted",
              "add --identity FILE with recovery.key or another private key for it"};
    }
    WARDEN_RETURN_IF_ERROR(RemoveIfThere(env.files, to));
    const std::uint64_t bytes = copy.size_bytes + (is_encrypted ? stored.size_bytes : 0);
    WARDEN_RETURN_IF_ERROR(disk::CheckSpace(env.files, to.parent_path(),
                                            {.purpose = disk::Purpose::kOperator, .bytes = bytes}));

    Sha256 digest;
    const Sink hash = [&](std::span<const std::byte> piece) {
      digest.Add(AsText(piece));
      return Status();
    };
    WARDEN_RETURN_IF_ERROR(
        DownloadCopy(env.files, copy, destination, options, to, env.After(kRecallTime), hash));
    if (FormatHex(digest.Digest()) != manifest.sha256) {
      return {Code::kDataLoss, "the SHA-256 of the copy differs from the manifest"};
    }
    env.progress.Note("downloaded backup " + manifest.id + " from " + destination.name);
    return {};
  };
  return UseAnyCopy(config, manifest, env, download);
}

}  // namespace

Result<std::unique_ptr<TemporaryDirectory>> RecallToScratch(const config::BackupConfig& config,
                                                            const backup::Manifest& manifest,
                                                            const FetchOptions& options,
                                                            const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(auto scratch, TemporaryDirectory::Create(env.files, ScratchDirectory()));
  const Status recalled =
      RecallFile(config, manifest, options, scratch->path() / manifest.file, env);
  if (recalled.code() == Code::kResourceExhausted) {
    return recalled.WithRemedy("set TMPDIR to a directory with more space");
  }
  WARDEN_RETURN_IF_ERROR(recalled);

  // The text is copied unchanged, so that its signature can be checked there.
  const std::string name = backup::ManifestName(manifest.id);
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          env.files.ReadAll(config.directory / name, backup::kManifestBytesMax));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, scratch->path() / name, text));
  return scratch;
}

Result<backup::Manifest> RecallToCatalogue(const config::BackupConfig& config,
                                           const backup::Manifest& manifest,
                                           const FetchOptions& options, const Env& env) {
  Files& files = env.files;
  const Files::Path& directory = config.directory;
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory / backup::kSpoolName));
  WARDEN_ASSIGN_OR_RETURN(const auto spool,
                          TemporaryDirectory::Create(files, directory / backup::kSpoolName));
  const Files::Path downloaded = spool->path() / manifest.file;
  WARDEN_RETURN_IF_ERROR(RecallFile(config, manifest, options, downloaded, env));

  WARDEN_ASSIGN_OR_RETURN(const auto lock, backup::LockChanges(files, directory));
  WARDEN_ASSIGN_OR_RETURN(const auto current, backup::ReadManifest(files, directory, manifest.id));
  backup::Manifest held = WithRecallHold(current, env.clock.Now());
  WARDEN_RETURN_IF_ERROR(backup::WriteManifest(files, directory, held));
  WARDEN_RETURN_IF_ERROR(files.Rename(downloaded, directory / manifest.file));
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  WARDEN_RETURN_IF_ERROR(
      backup::RemoveOtherForms(files, directory, manifest.id, backup::LocalForm::kPlain));
  return held;
}

backup::Manifest WithRecallHold(backup::Manifest manifest, WallTime now) {
  std::erase_if(manifest.holds,
                [](const backup::Hold& hold) { return hold.kind == backup::PinKind::kDownloaded; });
  manifest.holds.push_back(backup::Hold::Of(backup::PinKind::kDownloaded, now, now + kFetchedHold,
                                            "downloaded after it was offloaded"));
  return manifest;
}

Status VerifyOffloaded(const config::BackupConfig& config, const backup::Manifest& manifest,
                       const Env& env) {
  const auto check = [&](const config::DestinationConfig& destination,
                         const backup::Manifest& copy) {
    const Status read = CheckCopy(copy, destination, true, env.After(kRecallTime));
    return read.code() == Code::kDataLoss ? read.WithCause("the copy " + read.cause()) : read;
  };
  return UseAnyCopy(config, manifest, env, check);
}

}  // namespace warden::offsite
