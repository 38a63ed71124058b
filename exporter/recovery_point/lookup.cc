#include "exporter/recovery_point/lookup.h"

#include <algorithm>

#include "exporter/backup/id_part.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/locations.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/config/destinations.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/store.h"
#include "exporter/offsite/url.h"

namespace warden::recovery_point {
namespace {

Status CheckCanList(Files& files, const Files::Path& directory, const ActAsOwner& acting) {
  if (!acting.has_changed()) return {};
  const unsigned user = OwnerOnTheWay(directory).user;
  const Status listed = files.List(directory).status();
  const Result<FileOwner> owner = files.Owner(directory);
  const bool is_of_other = owner.ok() && owner->user != user;
  if (listed.code() != Code::kPermissionDenied && !is_of_other) return {};
  return {Code::kPermissionDenied,
          "use the backup directory " + directory.string() + ": user " + std::to_string(user) +
              " owns a parent directory and could replace the backup directory, so root drops to "
              "this user's privileges here. Move the backups under directories that only their "
              "owner and root can change, or run the command as their owner. `restore plan` also "
              "accepts a snapshot file"};
}

// Damaged manifests count too, so that a partial ID never resolves to another backup instead.
Result<std::string> CompleteIdIn(Files& files, const Files::Path& directory,
                                 const std::string& name) {
  if (!backup::IsIdPart(name)) return name;
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files.ListNames(directory));
  std::vector<std::string> ids;
  for (const DirectoryEntry& entry : entries) {
    const std::string id = entry.name.substr(0, entry.name.find('.'));
    if (backup::IsId(id) && entry.name == backup::ManifestName(id)) ids.push_back(id);
  }
  return backup::CompleteId(name, ids);
}

// For commands that change a local backup, and so cannot use a copy.
Remedy AdviseOnMissingBackup(Files& files, const Files::Path& directory, const std::string& name) {
  const Files::Path caches = directory / backup::kCopiesName;
  const auto entries = files.ListNames(caches).IgnoreError("there may be no destination");
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    if (backup::IsFormerIndex(entry.name)) continue;
    const Result<std::string> id = CompleteIdIn(files, caches / entry.name, name);
    if (!id.ok() || !offsite::DestinationStore(files, directory, entry.name).Find(*id).ok())
      continue;
    return {"", {"backup fetch", {*id, "--destination", entry.name}}, " downloads its copy"};
  }
  return {"", {"backup list"}, " shows the backups"};
}

}  // namespace

bool NamesBackup(std::string_view name) {
  if (name == kLatest || backup::IsId(name)) return true;
  if (!backup::IsIdPart(name)) return false;
  return Exists(MachineFiles(), name).IgnoreError("such a file could not be opened") != true;
}

Status CheckNamesBackup(const std::string& name) {
  if (NamesBackup(name) || backup::IsIdPart(name)) return {};
  return {Code::kInvalidArgument,
          "\"" + ToSingleLine(name, 64) + "\" is not a backup ID",
          {"", {"backup list"}, " shows the ids, and \"latest\" is the newest verified backup"}};
}

Result<ActAsOwner> EnterCatalogue(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(ActAsOwner acting, ActAsOwner::Of(directory));
  WARDEN_RETURN_IF_ERROR(CheckCanList(files, directory, acting));
  return acting;
}

const backup::Brief* SelectBackup(const std::vector<backup::Brief>& backups, std::string_view name,
                                  WallTime now, int level_min) {
  if (name == kLatest) return backup::FindLatest(backups, now, level_min);
  const auto found = std::ranges::find(backups, name, &backup::Brief::id);
  return found == backups.end() ? nullptr : &*found;
}

Result<backup::Manifest> FindBackup(Files& files, const Files::Path& directory,
                                    const std::string& name, WallTime now) {
  WARDEN_RETURN_IF_ERROR(CheckNamesBackup(name));
  if (name == kLatest) {
    WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                            backup::ReadSummary(files, directory));
    if (const backup::Brief* latest = SelectBackup(summary->backups, name, now)) {
      return backup::LoadManifest(files, directory, *latest);
    }
    return Status(Code::kNotFound,
                  directory.string() + ": the backup directory has no verified backup",
                  {"take one with ", {"backup take"}});
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string id, CompleteIdIn(files, directory, name));
  Result<backup::Manifest> manifest =
      backup::IsId(id) ? backup::ReadManifest(files, directory, id) : Status(Code::kNotFound, id);
  if (!manifest.ok() && manifest.error().code() == Code::kNotFound) {
    return Status(Code::kNotFound, directory.string() + " has no backup " + name,
                  AdviseOnMissingBackup(files, directory, name));
  }
  if (manifest.status().code() == Code::kUnimplemented) {
    return manifest.error().WithContext("read backup " + name);
  }
  if (manifest.status().code() == Code::kInvalidArgument) {
    return manifest.error().WithCode(Code::kDataLoss).WithContext("backup " + name + " is damaged");
  }
  if (manifest.ok()) {
    const auto local = backup::FindLocalFile(files, directory, id, manifest->size_bytes)
                           .IgnoreError("opening the snapshot reports it");
    if (local) manifest->local = *local;
    if (!local && backup::IsOffloaded(files, directory, id)) {
      manifest->local.form = backup::LocalForm::kOffloaded;
    }
  }
  return manifest;
}

Result<backup::Manifest> FindBackupAndWarn(const Files::Path& directory, const std::string& name,
                                           const Env& env) {
  Result<backup::Manifest> found = FindBackup(env.files, directory, name, env.clock.Now());
  if (!found.ok() || name != kLatest) return found;
  WARDEN_ASSIGN_OR_RETURN(const auto summary, backup::ReadSummary(env.files, directory));
  for (const backup::Unusable& each : summary->UnusableAfter(backup::Brief::Of(*found))) {
    env.progress.Note("warning: backup " + each.id + " is newer, but " + each.fault);
  }
  const std::optional<backup::Manifest>& newest = summary->newest_good;
  if (newest && newest->created > found->created) {
    env.progress.Note("warning: \"latest\" is backup " + found->id + ", because backup " +
                      newest->id + " is dated in the future (" + FormatTime(newest->created) +
                      "); check this host's clock, or specify a backup ID");
  }
  return found;
}

Result<std::optional<backup::Manifest>> FindManifestOf(Files& files, const Files::Path& path) {
  const std::string name = path.filename().string();
  const std::string id = name.substr(0, name.find('.'));
  if (!backup::IsId(id)) return std::optional<backup::Manifest>();
  WARDEN_ASSIGN_OR_RETURN(auto manifest,
                          IfPresent(backup::ReadManifest(files, path.parent_path(), id)));
  const bool is_its_copy = manifest && manifest->stored && manifest->stored->file == name;
  const bool is_compressed = manifest && !manifest->stored &&
                             name == backup::LocalFileName(id, backup::LocalForm::kCompressed);
  if (manifest && manifest->file != name && !is_its_copy && !is_compressed) manifest.reset();
  return manifest;
}

Result<backup::Timeline> FindTimeline(const Files::Path& snapshot, const Files::Path& directory,
                                      const Env& env) {
  const Files::Path path = std::filesystem::absolute(snapshot).lexically_normal();
  const Files::Path backups = directory.empty() ? path.parent_path() : directory;
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(backups));
  WARDEN_ASSIGN_OR_RETURN(const std::optional<backup::Manifest> manifest,
                          FindManifestOf(env.files, backups / path.filename()));
  // A directory of copies has manifests as well, but not those of all backups.
  if (!manifest || manifest->stored) return backup::Timeline();
  return backup::Timeline::Load(env.files, backups, manifest->cluster_id, env.clock.Now());
}

const config::DestinationConfig* FindDestination(const config::BackupConfig& backup,
                                                 const std::string& name) {
  const auto found = std::ranges::find(backup.destinations, name, &config::DestinationConfig::name);
  return found == backup.destinations.end() ? nullptr : &*found;
}

Result<const config::DestinationConfig*> ChooseDestination(const config::ClusterConfig& cluster,
                                                           const std::string& name,
                                                           const std::string& label) {
  const std::vector<config::DestinationConfig>& all = cluster.backup->destinations;
  if (all.empty()) {
    return Status(Code::kInvalidArgument,
                  "cluster " + cluster.name +
                      " has no destinations in the configuration, so it has no copies",
                  {"", {"help", {"destinations"}}, " has the steps to add one"});
  }
  if (name.empty() && all.size() == 1) return &all.front();
  if (const auto* named = FindDestination(*cluster.backup, name)) return named;
  WARDEN_RETURN_IF_ERROR(config::CheckNoCredentials(name).WithContext(label));
  const std::string remote = offsite::RemoteOfUrl(name);
  if (const auto found = std::ranges::find(all, remote, &config::DestinationConfig::remote);
      found != all.end()) {
    return &*found;
  }
  std::vector<std::string> names;
  names.reserve(all.size());
  for (const config::DestinationConfig& each : all) names.push_back(each.name);
  return Status(
      Code::kInvalidArgument,
      label +
          (name.empty() ? " is required" : " " + name + ": the cluster has no such destination") +
          "; the destinations are " + Join(names, ", "));
}

Status CompareWithLocalRecords(Files& files, const Files::Path& directory,
                               const std::string& destination, const backup::Manifest& copy) {
  const offsite::DestinationStore records(files, directory, destination);
  for (const Files::Path& each : {directory, records.directory()}) {
    const auto known = backup::ReadManifest(files, each, copy.id)
                           .IgnoreError("a copy must stay readable when the local disk has failed");
    if (!known) continue;
    const std::string name = "the copy of backup " + copy.id + " at " + destination;
    if (known->sha256 != copy.sha256) {
      return {Code::kDataLoss, name + " differs from the local record"};
    }
    if (!known->quarantined.empty() && !known->failed_drill()) {
      return {Code::kFailedPrecondition, name + " is in quarantine: " + known->quarantined};
    }
  }
  return {};
}

Result<std::string> FindLatestCopy(Files& files, const Files::Path& directory,
                                   const std::string& destination, WallTime now) {
  const offsite::DestinationStore store(files, directory, destination);
  WARDEN_ASSIGN_OR_RETURN(std::vector<backup::Brief> copies, store.ListBriefs());
  const offsite::Ledger ledger = store.ReadLedger();
  for (backup::Brief& copy : copies) copy = ledger.WithMarks(std::move(copy));
  if (copies.empty()) {
    return Status(Code::kNotFound, "destination " + destination + " has no known copy",
                  offsite::AdviseRebuild(destination));
  }
  const backup::Brief* latest = SelectBackup(copies, kLatest, now);
  if (latest != nullptr) return latest->id;
  return Status(Code::kNotFound,
                "every known copy at destination " + destination + " is in quarantine",
                "specify a backup ID to fetch one anyway");
}

}  // namespace warden::recovery_point
