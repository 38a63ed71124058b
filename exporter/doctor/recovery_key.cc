#include "exporter/doctor/recovery_key.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "exporter/archive/remote.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/scratch_file.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/wait_notice.h"
#include "exporter/health/key_record.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/verify_destination.h"

namespace warden::doctor {
namespace {

// The key is definitely wrong. Any other error is inconclusive.
constexpr ErrorReason kKeyMismatch{"key_mismatch"};
constexpr ErrorReason kLatestCopyDamaged{"latest_copy_damaged"};
constexpr Seconds kAgeTimeout{60};

Status KeyMismatch(std::string cause, Remedy remedy) {
  return {Code::kFailedPrecondition, std::move(cause), std::move(remedy), kKeyMismatch};
}

// Returns the recipients for which the key can decrypt, and fails if it matches none of them.
// `what` describes the encrypted data in error messages.
Result<std::vector<std::string>> MatchRecipients(const SavedKey& key,
                                                 const std::vector<std::string>& recipients,
                                                 const std::string& what, const Env& env) {
  std::vector<std::string> matching;
  if (recipients.empty()) return matching;
  if (key.kit.identity_file.empty()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("it has no age private key, which {} need", what),
                  "copy the whole file again, or add a second --key-file with that key");
  }
  for (const std::string& each : recipients) {
    WARDEN_ASSIGN_OR_RETURN(const bool decrypts, offsite::CanOpen(key.kit.identity_file, {each},
                                                                  env.After(kAgeTimeout)));
    if (decrypts) matching.push_back(each);
  }
  if (!matching.empty()) return matching;
  return KeyMismatch(fmt::format("its age key does not decrypt {}", what),
                     fmt::format("add the private key of {} to the file", recipients.front()));
}

// Returns what the key matches. Fails unless that covers everything that a recovery needs.
Result<health::KeyRecord> MatchKeysInUse(const config::BackupConfig& backup, const SavedKey& key,
                                         const Env& env) {
  if (!key.location.ok()) return key.location.WithReason(kKeyMismatch);
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys signing, DigestKeys::Read(backup.manifest_key_file));
  if (!signing.empty() && !key.kit.keys.Match("test", signing.Make("test"))) {
    return KeyMismatch("it lacks the signing key in " + backup.manifest_key_file.string(),
                       "add the first key of that file to it");
  }
  WARDEN_ASSIGN_OR_RETURN(const health::KeysInUse keys, health::KeysInUse::Read(backup));
  const auto destination =
      std::ranges::find(keys.destinations, key.destination, &health::KeysInUse::Destination::name);
  if (destination->is_encrypted && destination->recipients.empty()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("the age recipients of {} cannot be read", key.destination));
  }
  health::KeyRecord record{.signing_key = keys.signing_key, .locations = {destination->location}};
  WARDEN_ASSIGN_OR_RETURN(
      record.recipients,
      MatchRecipients(key, destination->recipients, "the copies at " + key.destination, env));
  WARDEN_ASSIGN_OR_RETURN(const auto for_files, MatchRecipients(key, keys.files_recipients,
                                                                "the control plane files", env));
  record.recipients.insert(record.recipients.end(), for_files.begin(), for_files.end());
  return record;
}

// A file that is damaged says nothing about the key.
Status ClassifyFailedRead(const Status& read, const std::string& what, Invocation repair) {
  if (read.code() != Code::kDataLoss) return read.WithContext("read " + what);
  return {Code::kDataLoss, fmt::format("{} cannot be restored: {}", what, read.cause()),
          Remedy("run ", std::move(repair), " to upload it again"), kLatestCopyDamaged};
}

// Returns false if the destination has no archive segment.
Result<bool> ReadLatestSegment(const config::DestinationConfig& destination, const SavedKey& key,
                               const Files::Path& scratch, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(
      const auto archive,
      archive::RemoteArchive::Open(env.files, {.destination = destination,
                                               .keys = key.kit.keys,
                                               .fetch = {.identity_file = key.kit.identity_file},
                                               .scratch = scratch,
                                               .deadline = env.After(recovery_point::kFetchTime),
                                               .lists_on_demand = true}));
  const archive::ArchiveListing& listing = archive->listing();
  if (listing.chains.empty()) return false;
  const archive::SegmentFile* latest = listing.NewestCompleteOf(listing.chains.back());
  if (latest == nullptr || latest->is_folder) return false;
  WARDEN_RETURN_IF_ERROR(ClassifyFailedRead(archive->Read(*latest).status(),
                                            "the latest archive segment", {"backup verify"}));
  return true;
}

// Reads the destination with the key's own storage settings, as a recovery would. Returns a
// description of what was tested.
Result<std::string> ReadLatestCopies(config::DestinationConfig destination, bool has_archive,
                                     const SavedKey& key, Milliseconds timeout, const Env& env) {
  const WaitNotice notice(env.progress, "the destination " + destination.name);
  WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                          TemporaryDirectory::Create(env.files, ScratchDirectory()));
  if (key.kit.storage) {
    WARDEN_ASSIGN_OR_RETURN(destination.storage,
                            key.kit.storage->Materialize(env.files, scratch->path()));
  }
  const auto copies = offsite::AskForCopies(destination, env.After(timeout));
  if (!copies.ok() && destination.put_only && !offsite::IsAboutDestination(copies.error().code()))
    return destination.name +
           " cannot be listed or read with these credentials, so no copy was tested";
  WARDEN_RETURN_IF_ERROR(copies.status().WithContext("read " + destination.name + " with it"));
  if (!copies->newest) return destination.name + " has no copy yet";

  const offsite::FoundCopy& copy = copies->newest.value();
  const std::string what = fmt::format("backup {} at {}", copy.manifest.id, destination.name);
  if (backup::Prove(copy.text, key.kit.keys) == backup::ManifestProof::kForged)
    return KeyMismatch("it lacks the key that signed " + what, "add the earlier signing key to it");
  WARDEN_RETURN_IF_ERROR(
      MatchRecipients(key, copy.manifest.stored.value().recipients, what, env).status());
  const Status read = offsite::VerifyCopyContents(
      copy.manifest, destination,
      {.identity_file = key.kit.identity_file, .progress = &env.progress},
      env.After(recovery_point::kFetchTime));
  WARDEN_RETURN_IF_ERROR(
      ClassifyFailedRead(read, what, {"backup verify", {"--destination", destination.name}}));
  bool has_segment = false;
  if (has_archive) {
    WARDEN_ASSIGN_OR_RETURN(has_segment, ReadLatestSegment(destination, key, scratch->path(), env));
  }
  return fmt::format("it {} {}{}", copy.is_encrypted() ? "decrypts" : "authenticates", what,
                     has_segment ? ", and the latest archive segment" : "");
}

Findings CheckOlderCopies(const config::BackupConfig& backup, const SavedKey& key, const Env& env) {
  const offsite::DestinationStore store(env.files, backup.directory, key.destination);
  std::vector<std::string> missing;
  const Status checked = recovery_point::FindMissingKeys(
      store, key.kit.identity_file.empty() ? key.file : key.kit.identity_file, env, missing);
  if (!checked.ok() && checked.code() != Code::kNotFound)
    missing.push_back("the keys of the older copies are not checked: " + checked.message());
  Findings checks;
  for (std::string& each : missing)
    checks.push_back({.severity = Severity::kWarning, .subject = "key", .found = std::move(each)});
  return checks;
}

// A failed test keeps what an earlier one has found, and no test touches the daemon's own result.
Status RecordKeyTest(const config::BackupConfig& backup, const SavedKey& key,
                     const Result<health::KeyRecord>& result, const Env& env) {
  if (key.origin == KeyOrigin::kDaemonsOwn) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto stored, health::LoadKeyRecord(env.files, backup));
  const health::KeyRecord earlier = stored.value_or(health::KeyRecord());
  health::KeyRecord record = result.ok() ? *result : earlier;
  record.tested = env.clock.Now();
  if (result.ok() && key.origin == KeyOrigin::kSavedCopy) {
    record.saved_copy_tested = record.tested;
  } else if (result.ok() && earlier.error.empty()) {
    // A test of the host's own file says nothing about the saved copy, which stays valid unless
    // the keys have changed.
    WARDEN_ASSIGN_OR_RETURN(const health::KeysInUse keys, health::KeysInUse::Read(backup));
    if (earlier.FindChange(keys).empty()) record.saved_copy_tested = earlier.saved_copy_tested;
  }
  record.error = result.status().cause();
  record.drill_key_error = earlier.drill_key_error;
  return health::SaveKeyRecord(env.files, backup, record).WithContext("record the test");
}

Result<std::string> RunKeyTest(const config::BackupConfig& backup, const SavedKey& key,
                               const DestinationCheckOptions& options, const Env& env) {
  Result<health::KeyRecord> matched = MatchKeysInUse(backup, key, env);
  Result<std::string> copy = std::string();
  if (matched.ok()) {
    const auto destination =
        std::ranges::find(backup.destinations, key.destination, &config::DestinationConfig::name);
    copy = ReadLatestCopies(WithServiceEnvironment(*destination, options),
                            backup.archive.has_value(), key, options.timeout, env);
    if (!copy.ok()) matched = copy.error();
  }
  if (matched.ok() || matched.error().Is(kKeyMismatch))
    WARDEN_RETURN_IF_ERROR(RecordKeyTest(backup, key, matched, env));
  WARDEN_RETURN_IF_ERROR(matched.status());
  return copy;
}

}  // namespace

KeyTest TestSavedKey(const config::BackupConfig& backup, const SavedKey& key,
                     const DestinationCheckOptions& options, const Env& env) {
  const Result<std::string> tested = RunKeyTest(backup, key, options, env);
  if (tested.ok()) {
    Finding passed{.subject = "key", .found = "the key file matches the keys in use; " + *tested};
    if (key.origin == KeyOrigin::kDaemonsOwn) {
      passed.severity = Severity::kNote;
      passed.advice = "this is the daemon's own key file, so test the copy that you have saved";
    }
    return {.key = {passed}, .older_copies = CheckOlderCopies(backup, key, env)};
  }
  const Status& error = tested.error();
  if (error.Is(kLatestCopyDamaged)) {
    return {.damage = {{.severity = Severity::kError,
                        .subject = "destination " + key.destination,
                        .found = error.cause(),
                        .advice = error.remedy()}}};
  }
  return {.key = {{.severity = Severity::kError,
                   .subject = "key",
                   .found = health::kKeyTestFailed + error.cause(),
                   .advice = error.remedy()}}};
}

Status RecordNewKey(const config::BackupConfig& backup, const SavedKey& key, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const health::KeyRecord record, MatchKeysInUse(backup, key, env));
  return RecordKeyTest(backup, key, record, env);
}

}  // namespace warden::doctor
