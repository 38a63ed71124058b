#include "exporter/recovery_point/copies.h"

#include <functional>
#include <utility>

#include "exporter/backup/local_forms.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/inspect.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/catalog.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

constexpr Seconds kAskingTime{60};

// Returns the copy of a backup whose manifest is here. With the index, this needs no listing.
Result<offsite::FoundCopy> FindRecordedCopy(const Files::Path& directory, const std::string& id,
                                            const config::DestinationConfig& destination,
                                            const Env& env) {
  const offsite::DestinationStore store(env.files, directory, destination.name);
  const auto record = store.Find(id);
  const auto text =
      env.files.ReadAll(store.directory() / backup::ManifestName(id), backup::kManifestBytesMax);
  if (record.ok() && text.ok()) return offsite::FoundCopy{.manifest = *record, .text = *text};
  return offsite::AskForCopy(destination, id, env.After(kAskingTime));
}

Result<offsite::FoundCopy> ChooseCopy(const config::DestinationConfig& destination,
                                      const CopyRequest& request, const Env& env,
                                      std::vector<std::string>& refused) {
  const offsite::CopySource source = offsite::CopySourceOf(request.cluster);
  if (request.name == kLatest) {
    return offsite::AskForNewest(source, destination, request.fetch.unproven, env.files,
                                 env.After(kAskingTime), refused);
  }
  return backup::IsOffloaded(env.files, source.directory, request.name)
             ? FindRecordedCopy(source.directory, request.name, destination, env)
             : offsite::AskForCopy(destination, request.name, env.After(kAskingTime));
}

// The local manifest authenticates the copy, so the scratch directory needs it too.
Status CopyOffloadedEntry(Files& files, const Files::Path& from, const Files::Path& to,
                          const std::string& id) {
  if (!backup::IsOffloaded(files, from, id)) return {};
  for (const std::string& name :
       {backup::LocalFileName(id, backup::LocalForm::kOffloaded), backup::ManifestName(id)}) {
    WARDEN_ASSIGN_OR_RETURN(const auto text,
                            IfPresent(files.ReadAll(from / name, backup::kManifestBytesMax)));
    if (!text) return {};  // it was fetched or deleted meanwhile
    WARDEN_RETURN_IF_ERROR(WriteAtomically(files, to / name, *text));
  }
  return {};
}

// Returns the first failure if no destination works.
Status UseAnyCopy(const config::BackupConfig& config, const std::string& id, const Env& env,
                  const std::function<Status(const config::DestinationConfig&)>& use) {
  const auto marker = backup::FindOffloadMarker(env.files, config.directory, id);
  Status failure;
  if (marker.ok() && FindDestination(config, marker->destination) == nullptr) {
    failure = {Code::kFailedPrecondition, "this destination is not configured",
               "add it to backup.destinations again"};
  }
  const Catalog catalog(config, env.files);
  for (const config::DestinationConfig* destination : catalog.DestinationsFor(id)) {
    Status used = use(*destination);
    if (used.ok() || used.code() == Code::kCancelled) return used;
    if (failure.ok()) failure = used;
  }
  if (failure.ok()) failure = {Code::kFailedPrecondition, "no destination is configured"};
  if (failure.code() == Code::kNotFound) failure = failure.WithCode(Code::kDataLoss);
  const backup::Manifest* nearest = catalog.FindNearestLocal(id);
  if (nearest != nullptr && offsite::IsAboutDestination(failure.code())) {
    failure = failure.AndRemedy("the nearest local backup is " + nearest->id);
  }
  return failure.WithContext("backup " + id + " is stored only " +
                             (marker.ok() ? "at " + marker->destination : "off-site"));
}

}  // namespace

Result<backup::Manifest> FetchFrom(const config::DestinationConfig& destination,
                                   const CopyRequest& request, const Env& env,
                                   std::vector<std::string>& refused) {
  offsite::CopySource source = offsite::CopySourceOf(request.cluster);
  const bool is_kept = request.scratch.empty();
  if (is_kept) WARDEN_RETURN_IF_ERROR(env.files.MakeDirectories(source.directory));
  WARDEN_ASSIGN_OR_RETURN(const auto copy, ChooseCopy(destination, request, env, refused));
  const std::string& id = copy.manifest.id;
  for (const std::string& reason : refused) env.progress.Note("not restored: " + reason);
  if (!is_kept) {
    WARDEN_RETURN_IF_ERROR(
        CompareWithCatalogue(env.files, source.directory, destination.name, copy.manifest));
    WARDEN_RETURN_IF_ERROR(CopyOffloadedEntry(env.files, source.directory, request.scratch, id));
    source.directory = request.scratch;
  }

  metrics::Instruments instruments;
  const offsite::CopyContext context{env, instruments};
  offsite::FetchOptions fetch = request.fetch;
  fetch.progress = &env.progress;
  WARDEN_RETURN_IF_ERROR(offsite::RecordFound(source, copy, destination, fetch.unproven, context));
  Result<backup::Manifest> fetched =
      offsite::FetchBackup(source, id, destination, fetch, context, env.After(kFetchTime));
  const Code code = fetched.status().code();
  if (code == Code::kAlreadyExists) return backup::ReadManifest(env.files, source.directory, id);
  if (code == Code::kResourceExhausted && !is_kept) {
    return fetched.error().WithRemedy("set TMPDIR to a directory with more space");
  }
  if (fetched.ok()) {
    env.progress.Note("fetched backup " + id + " from " + destination.name +
                      (is_kept ? " into " + source.directory.string() : ""));
  }
  return fetched;
}

Result<backup::Manifest> FetchOffloaded(const CopyRequest& request, const Env& env) {
  backup::Manifest manifest;
  const auto fetch = [&](const config::DestinationConfig& destination) {
    std::vector<std::string> refused;
    WARDEN_ASSIGN_OR_RETURN(manifest, FetchFrom(destination, request, env, refused));
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(UseAnyCopy(*request.cluster.backup, request.name, env, fetch));
  return manifest;
}

Status VerifyAnyCopy(const config::BackupConfig& config, const backup::Manifest& backup,
                     const Env& env) {
  return UseAnyCopy(config, backup.id, env, [&](const config::DestinationConfig& destination) {
    WARDEN_ASSIGN_OR_RETURN(const auto copy,
                            FindRecordedCopy(config.directory, backup.id, destination, env));
    if (copy.manifest.sha256 != backup.sha256) {
      return Status(Code::kDataLoss, "the copy is a different snapshot");
    }
    const Status read = offsite::CheckCopy(copy.manifest, destination, true, env.After(kFetchTime));
    return read.code() == Code::kDataLoss ? read.WithCause("the copy " + read.cause()) : read;
  });
}

}  // namespace warden::recovery_point
