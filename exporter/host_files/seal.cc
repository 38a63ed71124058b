#include "exporter/host_files/seal.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/record_store.h"
#include "exporter/base/sha256.h"
#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/config/loader.h"
#include "exporter/host_files/discover.h"
#include "exporter/offsite/age.h"

namespace warden::host_files {
namespace {

// The chart lists the node's paths that it has mounted, separated by colons.
constexpr const char* kMountedPathsVariable = "ETCD_WARDEN_MOUNTED_PATHS";
constexpr Seconds kSealInterval{10};
constexpr Seconds kSettleTime{1};
constexpr Seconds kEncryptTimeout{60};
constexpr Seconds kWatchOverdue{120};
constexpr std::chrono::hours kCronOverdue{25};
constexpr std::chrono::hours kManifestAbsenceMax{1};

Collected CollectSettled(const config::FilesConfig& config, const Env& env,
                         const std::vector<machine::Mount>& initial_mounts) {
  std::vector<Files::Path> visible;
  const std::string mounted = GetVariable(kMountedPathsVariable);
  for (const std::string_view path : Split(mounted, ':')) {
    if (!path.empty()) visible.emplace_back(path);
  }
  const auto collect = [&] {
    return Collect(env.files, Discover(env.files, config.paths, visible), initial_mounts);
  };
  Collected collected = collect();
  if (env.clock.Now() - collected.version.since >= kSettleTime) return collected;
  // A certificate and its key are written one after the other.
  Pause(kSettleTime, env.stop);
  return collect();
}

Result<std::string> Encrypt(const Collected& collected, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const std::string tar, WriteTar(collected.entries));
  std::string_view unread = tar;
  std::string encrypted;
  WARDEN_RETURN_IF_ERROR(offsite::EncryptWithAge(
      collected.version.recipients, {},
      [&] { return std::as_bytes(std::span(std::exchange(unread, {}))); },
      [&](std::span<const std::byte> bytes) {
        encrypted += AsText(bytes);
        return Status();
      },
      env.After(kEncryptTimeout)));
  return encrypted;
}

// Replaces the file atomically. The daemon runs as another user, so the result is world-readable.
Status Publish(Files& files, const Files::Path& path, std::string content) {
  const Files::Path directory = path.parent_path();
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, directory));
  if (!exists) {
    WARDEN_RETURN_IF_ERROR(CreateEntries(
        directory.parent_path(),
        {{.path = directory.filename(), .kind = TreeEntry::Kind::kDirectory, .mode = 0755}}));
  }
  const std::string partial = path.filename().string().append(kPartialSuffix);
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, directory / partial));
  WARDEN_RETURN_IF_ERROR(
      CreateEntries(directory, {{.path = partial, .mode = 0644, .content = std::move(content)}}));
  return files.Rename(directory / partial, path);
}

// The archive of the previous run, if it has these files for these recipients.
std::optional<std::string> FindSealed(const config::ClusterConfig& cluster,
                                      const offsite::FileVersion& wanted, Files& files) {
  const auto report = LoadRecord<SealReport>(files, SealReportPath(cluster));
  auto archive = files.ReadAll(SealedArchivePath(cluster), offsite::kFileVersionBytesMax);
  if (!report.ok() || !archive.ok() || report->version.stamps != wanted.stamps ||
      report->version.recipients != wanted.recipients ||
      !report->version.CheckArchive(*archive).ok()) {
    return std::nullopt;
  }
  return *std::move(archive);
}

Status SealArchive(const config::ClusterConfig& cluster, SealMode mode, Collected& collected,
                   const Env& env) {
  offsite::FileVersion& version = collected.version;
  if (version.file_count == 0) {
    return {Code::kNotFound,
            version.omitted.empty() ? "found no control plane files on this host"
                                    : version.omitted.front(),
            "run it as root on a control plane node, or list the files in backup.files.paths"};
  }
  std::optional<std::string> archive = FindSealed(cluster, version, env.files);
  if (!archive) {
    WARDEN_ASSIGN_OR_RETURN(archive, Encrypt(collected, env));
    if (mode != SealMode::kPreview)
      WARDEN_RETURN_IF_ERROR(Publish(env.files, SealedArchivePath(cluster), *archive));
  }
  Sha256 digest;
  digest.Add(*archive);
  version.sha256 = FormatHex(digest.Digest());
  version.size_bytes = archive->size();
  return {};
}

std::set<std::string> SealAndListProblems(const Files::Path& config_file, const Env& env,
                                          const std::vector<machine::Mount>& initial_mounts) {
  const auto clusters = LoadClustersToSeal(env.files, config_file);
  if (!clusters.ok()) return {clusters.error().message()};
  std::set<std::string> problems;
  for (const config::ClusterConfig& cluster : *clusters) {
    const Result<Collected> sealed = Seal(cluster, SealMode::kWatch, env, initial_mounts);
    if (sealed.ok()) {
      for (const std::string& problem : sealed->version.ListProblems()) problems.insert(problem);
    } else {
      problems.insert(sealed.error().message());
    }
  }
  return problems;
}

}  // namespace

void SealReport::ListFields(RecordFields& fields) {
  fields("version", version);
  fields("checked", checked);
  fields("overdue", overdue);
  fields("error", error, Presence::kOptional);
  fields("manifests_changed", manifests_changed, Presence::kAdded);
}

bool SealReport::AreManifestsUnsettled() const {
  return std::chrono::abs(checked - manifests_changed) < kManifestAbsenceMax;
}

Files::Path SealedArchivePath(const config::ClusterConfig& cluster) {
  return cluster.backup->files->sealed_directory / (cluster.name + ".tar.age");
}

Files::Path SealReportPath(const config::ClusterConfig& cluster) {
  return cluster.backup->files->sealed_directory / (cluster.name + ".json");
}

Result<std::vector<config::ClusterConfig>> LoadClustersToSeal(Files& files,
                                                              const Files::Path& config_file) {
  WARDEN_ASSIGN_OR_RETURN(const PathInfo info, InspectPath(config_file));
  if (IsRoot() && (info.entry.owner.user != 0 || (info.entry.mode & 022) != 0 ||
                   OwnerOnTheWay(std::filesystem::absolute(config_file)).user != 0)) {
    return Status(Code::kPermissionDenied,
                  "another user can change " + config_file.string() +
                      ", and could have any file encrypted for their own key",
                  "make root the owner and only writer of this file and its directories");
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          ReadTextFile(files, config_file, config::kFileBytesMax));
  WARDEN_ASSIGN_OR_RETURN(config::Config config, config::Loader(config_file).ParseText(text));
  std::erase_if(config.clusters, [](const config::ClusterConfig& cluster) {
    return !cluster.backup || !cluster.backup->files;
  });
  if (!config.clusters.empty()) return std::move(config.clusters);
  return Status(Code::kInvalidArgument, config_file.string() + " has no backup.files section",
                Remedy("see ", {"help", {"control-plane-files"}}));
}

Result<Collected> Seal(const config::ClusterConfig& cluster, SealMode mode, const Env& env,
                       const std::vector<machine::Mount>& initial_mounts) {
  const config::FilesConfig& config = *cluster.backup->files;
  Collected collected = CollectSettled(config, env, initial_mounts);
  collected.version.host = HostName();
  collected.version.recipients = config.age_recipients;
  const Status sealed = SealArchive(cluster, mode, collected, env);
  if (mode != SealMode::kPreview && !env.stop.stop_requested()) {
    const WallTime now = env.clock.Now();
    const SealReport report{
        .version = collected.version,
        .checked = now,
        .overdue = now + (mode == SealMode::kWatch ? kWatchOverdue : Seconds(kCronOverdue)),
        .error = sealed.cause(),
        .manifests_changed = collected.manifests_changed};
    WARDEN_RETURN_IF_ERROR(
        Publish(env.files, SealReportPath(cluster), FormatRecord(WriteRecord(report))));
  }
  WARDEN_RETURN_IF_ERROR(sealed);
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
  return collected;
}

void WatchAndSeal(const Files::Path& config_file, const Env& env) {
  // Exiting would renew a stale mount, but if the file is gone from the host, the container runtime
  // would then create a directory in its place.
  const std::vector<machine::Mount> initial_mounts =
      machine::ListMounts(env.files)
          .IgnoreError("the link count still reveals a replaced file")
          .value_or(std::vector<machine::Mount>());
  std::set<std::string> logged;
  while (!env.stop.stop_requested()) {
    std::set<std::string> problems = SealAndListProblems(config_file, env, initial_mounts);
    for (const std::string& problem : problems) {
      if (logged.contains(problem) || env.stop.stop_requested()) continue;
      env.log.Log(LogLevel::kWarn, "cannot encrypt all control plane files", {{"error", problem}});
    }
    logged = std::move(problems);
    Pause(kSealInterval, env.stop);
  }
}

}  // namespace warden::host_files
