#include "exporter/health/key_record.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/base/record_store.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/copy.h"

namespace warden::health {
namespace {

Files::Path KeyRecordPath(const config::BackupConfig& backup) {
  return backup.directory / backup::kDrillsName / "recovery-key.json";
}

bool HasCommonEntry(const std::vector<std::string>& one, const std::vector<std::string>& other) {
  return std::ranges::find_first_of(one, other) != one.end();
}

// Returns why the drill's key is unusable, or an empty string. Fails if the test is inconclusive.
Result<std::string> TestDrillKey(const config::BackupConfig& backup, const KeysInUse& keys,
                                 const Deadline& deadline) {
  if (!backup.drill || backup.drill->age_identity_file.empty()) return std::string();
  const Files::Path& file = backup.drill->age_identity_file;
  for (const KeysInUse::Destination& each : keys.destinations) {
    if (each.recipients.empty()) continue;
    WARDEN_ASSIGN_OR_RETURN(const bool opens, offsite::CanOpen(file, each.recipients, deadline));
    if (opens) continue;
    return fmt::format("the daemon's key {} matches no age recipient of {}", file.string(),
                       each.name);
  }
  return std::string();
}

}  // namespace

Result<KeysInUse> KeysInUse::Read(const config::BackupConfig& backup) {
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys signing, DigestKeys::Read(backup.manifest_key_file));
  KeysInUse keys;
  if (!signing.empty()) keys.signing_key = signing.Make("key fingerprint").substr(0, 16);
  for (const config::DestinationConfig& each : backup.destinations) {
    const std::string& endpoint = each.storage.endpoint;
    keys.destinations.push_back(
        {.name = each.name,
         .location = endpoint.empty() ? each.remote : each.remote + " at " + endpoint,
         .is_encrypted = each.encrypts(),
         .recipients = offsite::ListRecipients(each)});
  }
  if (backup.files) keys.files_recipients = backup.files->age_recipients;
  return keys;
}

bool KeysInUse::needs_key() const {
  return !signing_key.empty() || !files_recipients.empty() ||
         std::ranges::any_of(destinations, &Destination::is_encrypted);
}

KeyRecord KeyRecord::Of(const KeysInUse& keys) {
  KeyRecord record{.signing_key = keys.signing_key, .recipients = keys.files_recipients};
  for (const KeysInUse::Destination& each : keys.destinations) {
    record.locations.push_back(each.location);
    record.recipients.insert(record.recipients.end(), each.recipients.begin(),
                             each.recipients.end());
  }
  return record;
}

std::string KeyRecord::FindChange(const KeysInUse& keys) const {
  if (signing_key != keys.signing_key) return "the signing key has changed";
  if (!keys.files_recipients.empty() && !HasCommonEntry(keys.files_recipients, recipients))
    return "the age recipients of the control plane files have changed";
  std::string change = "the destination has changed";
  for (const KeysInUse::Destination& each : keys.destinations) {
    if (std::ranges::count(locations, each.location) == 0) continue;
    if (!each.is_encrypted || HasCommonEntry(each.recipients, recipients)) return "";
    change = fmt::format("the age recipients of {} have changed", each.name);
  }
  return change;
}

void KeyRecord::ListFields(RecordFields& fields) {
  fields("signing_key", signing_key);
  fields("recipients", recipients);
  fields("locations", locations);
  fields("tested", tested);
  fields("saved_copy_tested", saved_copy_tested);
  fields("error", error);
  fields("drill_key_error", drill_key_error);
}

Result<std::vector<Files::Path>> ListKeyFilesOnHost(Files& files,
                                                    const config::BackupConfig& backup) {
  std::vector<Files::Path> paths;
  if (backup.manifest_key_file.empty()) return paths;
  const Files::Path directory = backup.manifest_key_file.parent_path();
  WARDEN_ASSIGN_OR_RETURN(const auto entries, files.ListNames(directory));
  for (const DirectoryEntry& entry : entries) {
    // A later `init` writes recovery-2.key. In the chart, the pod's own key has the same name.
    const bool is_key = entry.name == "recovery.key" ||
                        (entry.name.starts_with("recovery-") && entry.name.ends_with(".key"));
    if (is_key && entry.name != backup.manifest_key_file.filename())
      paths.push_back(directory / entry.name);
  }
  std::ranges::sort(paths);
  return paths;
}

Result<std::optional<KeyRecord>> LoadKeyRecord(Files& files, const config::BackupConfig& backup) {
  Result<KeyRecord> record = LoadRecord<KeyRecord>(files, KeyRecordPath(backup));
  if (record.status().code() == Code::kDataLoss) return std::optional<KeyRecord>();
  return IfPresent(std::move(record));
}

Status SaveKeyRecord(Files& files, const config::BackupConfig& backup, const KeyRecord& record) {
  const Files::Path path = KeyRecordPath(backup);
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(path.parent_path()));
  return SaveRecord(files, path, record);
}

Status RefreshKeyRecord(Files& files, const config::BackupConfig& backup,
                        const Deadline& deadline) {
  if (backup.destinations.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const KeysInUse keys, KeysInUse::Read(backup));
  if (!keys.needs_key()) return {};
  // age is slow and a command may replace the record meanwhile, so the record is read afterwards.
  const Result<std::string> drill_key_error = TestDrillKey(backup, keys, deadline);
  WARDEN_ASSIGN_OR_RETURN(const auto stored, LoadKeyRecord(files, backup));
  KeyRecord record = stored.value_or(KeyRecord::Of(keys));
  if (drill_key_error.ok()) record.drill_key_error = *drill_key_error;
  if (stored != record) WARDEN_RETURN_IF_ERROR(SaveKeyRecord(files, backup, record));
  return drill_key_error.status();
}

}  // namespace warden::health
