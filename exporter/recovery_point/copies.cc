#include "exporter/recovery_point/copies.h"

#include <utility>

#include "exporter/backup/local_forms.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/inspect.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

constexpr Seconds kLookupTimeout{60};

// Returns the copy of a backup that has a local manifest. With the index, this needs no listing.
Result<offsite::FoundCopy> FindRecordedCopy(const Files::Path& directory, const std::string& id,
                                            const config::DestinationConfig& destination,
                                            const Env& env) {
  const offsite::DestinationStore store(env.files, directory, destination.name);
  const auto record = store.Find(id);
  const auto text =
      env.files.ReadAll(store.directory() / backup::ManifestName(id), backup::kManifestBytesMax);
  if (record.ok() && text.ok()) return offsite::FoundCopy{.manifest = *record, .text = *text};
  return offsite::AskForCopy(destination, id, env.After(kLookupTimeout));
}

Result<offsite::FoundCopy> ChooseCopy(const config::DestinationConfig& destination,
                                      const CopyRequest& request, const Env& env,
                                      std::vector<std::string>& refused) {
  const offsite::CopySource source = offsite::CopySourceOf(request.cluster);
  if (request.name == kLatest) {
    return offsite::AskForNewest(source, destination, request.fetch.unproven, env.files,
                                 env.After(kLookupTimeout), refused);
  }
  return offsite::AskForCopy(destination, request.name, env.After(kLookupTimeout));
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

Status VerifyCopyAt(const config::DestinationConfig& destination, const Files::Path& directory,
                    const backup::Manifest& backup, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto copy,
                          FindRecordedCopy(directory, backup.id, destination, env));
  if (copy.manifest.sha256 != backup.sha256) {
    return {Code::kDataLoss, "the copy is a different snapshot"};
  }
  const Status read = offsite::CheckCopy(copy.manifest, destination, true, env.After(kFetchTime));
  return read.code() == Code::kDataLoss ? read.WithCause("the copy " + read.cause()) : read;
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
        CompareWithLocalRecords(env.files, source.directory, destination.name, copy.manifest));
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

Status VerifyAnyCopy(const config::BackupConfig& config, const backup::Manifest& backup,
                     const Env& env) {
  Status failure;
  for (const config::DestinationConfig* each :
       BackupIndex(config, env.files).DestinationsFor(backup.id)) {
    Status verified = VerifyCopyAt(*each, config.directory, backup, env);
    if (verified.ok() || verified.code() == Code::kCancelled) return verified;
    if (failure.ok()) failure = verified.WithContext("destination " + each->name);
  }
  if (failure.ok()) failure = {Code::kFailedPrecondition, "no destination is configured"};
  if (failure.code() == Code::kNotFound) failure = failure.WithCode(Code::kDataLoss);
  return failure.WithContext("backup " + backup.id + " is stored only off-site");
}

}  // namespace warden::recovery_point
