#include "exporter/host_files/repository.h"

#include <algorithm>
#include <map>
#include <set>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/id_part.h"
#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/host_files/store.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/files_collection.h"

namespace warden::host_files {
namespace {

constexpr std::chrono::minutes kReadTimeout{10};

template <typename Item>
Result<Item> FindById(const std::vector<Item>& items, const std::string& part,
                      const std::string& noun, const Invocation& list) {
  std::set<std::string> ids;
  for (const Item& item : items) ids.insert(item.id);
  WARDEN_ASSIGN_OR_RETURN(const std::string id, backup::CompleteId(part, {ids.begin(), ids.end()}));
  const auto found = std::ranges::find(items, id, &Item::id);
  if (found != items.end()) return *found;
  return Status(Code::kNotFound, "there is no " + noun + " " + ToSingleLine(part, 64),
                Remedy("see ", list));
}

// Returns how many files it added.
std::size_t AddAbsentEntries(const std::vector<TreeEntry>& earlier,
                             std::vector<TreeEntry>& entries) {
  std::map<std::string, TreeEntry::Kind> known = {{"", TreeEntry::Kind::kDirectory}};
  for (const TreeEntry& entry : entries) known.emplace(entry.path, entry.kind);
  std::size_t added = 0;
  for (const TreeEntry& entry : earlier) {
    const auto parent = known.find(Files::Path(entry.path).parent_path());
    if (parent == known.end() || parent->second != TreeEntry::Kind::kDirectory) continue;
    if (!known.emplace(entry.path, entry.kind).second) continue;
    entries.push_back(entry);
    if (entry.kind != TreeEntry::Kind::kDirectory) ++added;
  }
  return added;
}

}  // namespace

Result<ChosenVersion> ChooseVersionAt(const offsite::FileVersions& stored, const std::string& host,
                                      std::optional<WallTime> time) {
  const auto version = stored.At(host, time.value_or(WallTime::max()));
  if (!version) {
    // Never another host's files by default: they have its addresses and its etcd member name.
    const std::set<std::string> hosts = stored.Hosts();
    return Status(Code::kNotFound, "no files are stored for the host " + host,
                  "add --host with one of: " + Join({hosts.begin(), hosts.end()}, ", "));
  }

  ChosenVersion chosen{.version = *version};
  if (time && *time < version->since) {
    chosen.warnings.emplace_back(
        "the recovery point is older than the first stored version, which may not match it");
  }
  if (!version->has_api_server && version->missing_manifests.empty() &&
      std::ranges::any_of(stored.OfHost(host), &offsite::FileVersion::has_api_server)) {
    chosen.warnings.emplace_back(
        "this version has no API server manifest, but another one does; select it with --id");
  }
  return chosen;
}

Result<Repository> Repository::Open(const config::ClusterConfig& cluster,
                                    const config::DestinationConfig* destination,
                                    offsite::Unproven unproven,
                                    const offsite::CopyContext& context) {
  const Env& env = context.env;
  Repository repository(cluster, env);
  DigestKeys keys;
  if (unproven == offsite::Unproven::kRefuse) {
    WARDEN_ASSIGN_OR_RETURN(keys, DigestKeys::Read(cluster.backup->manifest_key_file));
    // The recipients are public, so encryption says nothing about who wrote an archive.
    if (keys.empty() && destination != nullptr) {
      return Status(Code::kInvalidArgument, "the files cannot be authenticated without a key",
                    "add --key-file, or --unproven if you trust the destination");
    }
  }
  if (destination == nullptr) {
    WARDEN_ASSIGN_OR_RETURN(repository.stored_,
                            offsite::FileVersions::Read(env.files, FolderOf(cluster), keys));
    if (repository.stored_.versions.empty()) return repository;
    WARDEN_ASSIGN_OR_RETURN(repository.backups_, ListKnownBackups(cluster, env.files));
    return repository;
  }
  WARDEN_ASSIGN_OR_RETURN(
      const offsite::Round round,
      offsite::ReadDestination(offsite::CopySourceOf(cluster), *destination, {.unproven = unproven},
                               context, env.After(kReadTimeout)));
  WARDEN_ASSIGN_OR_RETURN(repository.stored_, offsite::ReadRemoteFileVersions(round, keys));
  WARDEN_ASSIGN_OR_RETURN(const auto folder, round.destination.Open(backup::kFilesName));
  repository.remote_.emplace(folder);
  for (const auto& copy : round.copies) repository.backups_.push_back(copy.second);
  return repository;
}

Result<ChosenVersion> Repository::Choose(const VersionQuery& query) const {
  if (stored_.versions.empty()) {
    return Status(Code::kNotFound, "found no usable backup of the control plane files",
                  Remedy("see ", {"help", {"control-plane-files"}}));
  }
  if (!query.id.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const auto found,
                            FindById(stored_.versions, query.id, "version", {"files list"}));
    // OfHost adds what the version's predecessors reveal about it.
    WARDEN_ASSIGN_OR_RETURN(const auto version, FindById(stored_.OfHost(found.host), found.id,
                                                         "version", {"files list"}));
    return ChosenVersion{.version = version};
  }
  std::optional<WallTime> time = query.time;
  if (!query.backup.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const auto backup,
                            FindById(backups_, query.backup, "backup", {"backup list"}));
    time = backup.data_time();
  }
  WARDEN_ASSIGN_OR_RETURN(ChosenVersion chosen, ChooseVersionAt(stored_, query.host, time));
  const auto latest = std::ranges::max_element(backups_, {}, &backup::Brief::created);
  if (!time && latest != backups_.end() && latest->created < chosen.version.since) {
    chosen.warnings.push_back(
        "the files changed after backup " + latest->id +
        "; pass that ID if you restore it without the later writes from the archive");
  }
  return chosen;
}

Result<VersionContents> Repository::Read(const offsite::FileVersion& version,
                                         const Files::Path& identity_file) const {
  VersionContents contents;
  WARDEN_ASSIGN_OR_RETURN(contents.entries, Decrypt(version, identity_file));
  for (const offsite::FileVersion& donor : stored_.FindDonors(version)) {
    const Result<std::vector<TreeEntry>> earlier = Decrypt(donor, identity_file);
    if (!earlier.ok()) {
      contents.notes.push_back("cannot read version " + donor.id + ": " + earlier.error().cause());
      continue;
    }
    const std::size_t added = AddAbsentEntries(*earlier, contents.entries);
    contents.notes.push_back("manifests were moved aside when this version was made, so version " +
                             donor.id + " supplies " + Count(added, "file"));
  }
  offsite::FileVersion filled = version;
  std::erase_if(filled.missing_manifests, [&](const std::string& path) {
    return std::ranges::count(contents.entries, Files::Path(path).relative_path().string(),
                              &TreeEntry::path) > 0;
  });
  contents.problems = filled.ListProblems();
  return contents;
}

Result<std::string> Repository::ReadArchive(const offsite::FileVersion& version) const {
  const std::string name = version.ArchiveName();
  WARDEN_ASSIGN_OR_RETURN(
      std::string archive,
      remote_ ? remote_->Read(name, offsite::kFileVersionBytesMax, env_.After(kReadTimeout))
              : env_.files.ReadAll(FolderOf(cluster_) / name, offsite::kFileVersionBytesMax));
  WARDEN_RETURN_IF_ERROR(version.CheckArchive(archive).WithRemedy(Remedy(
      "use another destination, or pass another version from ", {"files list"}, " to --id")));
  return archive;
}

Result<std::vector<TreeEntry>> Repository::Decrypt(const offsite::FileVersion& version,
                                                   const Files::Path& identity_file) const {
  WARDEN_ASSIGN_OR_RETURN(const std::string archive, ReadArchive(version));
  std::string_view unread = archive;
  std::string tar;
  const Status decrypted = offsite::DecryptWithAge(
      identity_file, [&] { return std::as_bytes(std::span(std::exchange(unread, {}))); },
      [&](std::span<const std::byte> bytes) {
        tar += AsText(bytes);
        return Status();
      },
      env_.After(kReadTimeout));
  if (identity_file.empty() || decrypted.code() == Code::kPermissionDenied) {
    return decrypted.WithRemedy("add --key-file with the private key for " +
                                Join(version.recipients, " or "));
  }
  WARDEN_RETURN_IF_ERROR(decrypted);
  return ReadTar(tar);
}

}  // namespace warden::host_files
