#include "exporter/cli/flags/backup_target.h"

#include "exporter/app/reclaim_sources.h"
#include "exporter/base/text.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/round.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {

namespace {

constexpr std::size_t kTlsFileBytesMax = 1 << 20;

Status ActAsOwnerOfBackups(BackupTarget& target) {
  PosixFiles files;
  target.connection = etcd::OptionsOf(*target.cluster);
  config::TlsConfig& tls = target.connection.tls;
  std::vector<std::pair<Files::Path*, Result<std::string>>> contents;
  for (Files::Path* path : {&tls.ca_file, &tls.cert_file, &tls.key_file}) {
    if (!path->empty()) contents.emplace_back(path, files.ReadAll(*path, kTlsFileBytesMax));
  }
  WARDEN_ASSIGN_OR_RETURN(ActAsOwner acting,
                          recovery_point::EnterCatalogue(files, target.backup().directory));
  target.acting = std::make_shared<ActAsOwner>(std::move(acting));
  for (const auto& [path, content] : contents) {
    if (!content.ok() || files.Open(*path).ok()) continue;
    WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<MemoryFile> copy, MemoryFile::Create(*content));
    *path = target.tls_copies.emplace_back(std::move(copy))->path();
  }
  return {};
}

}  // namespace

CommandEnv::CommandEnv(Console& console, std::string note_prefix)
    : console_(console), progress_(console, console.err, std::move(note_prefix)) {}

Result<std::vector<const config::ClusterConfig*>> BackupClusters(const config::Config& config,
                                                                 const std::string& name) {
  std::vector<const config::ClusterConfig*> clusters;
  if (name.empty()) {
    for (const config::ClusterConfig& cluster : config.clusters) {
      if (cluster.backup) clusters.push_back(&cluster);
    }
  } else {
    WARDEN_ASSIGN_OR_RETURN(const config::ClusterConfig* cluster, ChooseCluster(config, name));
    if (cluster->backup) clusters.push_back(cluster);
  }
  if (clusters.empty()) {
    return Status(Code::kInvalidArgument, "no backup directory is configured",
                  "add a backup section to the cluster");
  }
  return clusters;
}

Result<const config::ClusterConfig*> BackupCluster(const config::Config& config,
                                                   const std::string& name) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<const config::ClusterConfig*> clusters,
                          BackupClusters(config, name));
  if (clusters.size() == 1) return clusters.front();
  std::vector<std::string> names;
  for (const config::ClusterConfig* cluster : clusters) names.push_back(cluster->name);
  return Status(Code::kInvalidArgument,
                "--cluster is required; the clusters with backups are " + Join(names, ", "));
}

Result<BackupTarget> LoadTarget(const ConfigFlags& flags, Console& console) {
  WARDEN_ASSIGN_OR_RETURN(config::ValidConfig config, flags.Load(console));
  BackupTarget target{.config = std::move(config), .cluster = nullptr};
  WARDEN_ASSIGN_OR_RETURN(target.cluster, BackupCluster(*target.config, flags.cluster()));
  WARDEN_RETURN_IF_ERROR(ActAsOwnerOfBackups(target));
  // It points into what has been moved since: vectors keep their elements where they are.
  return target;
}

Result<backup::Job> RunBackupJob(CommandEnv& command, const BackupTarget& target,
                                 backup::JobRequest request, Milliseconds timeout,
                                 const std::stop_token& stop,
                                 std::optional<Milliseconds> retry_timeout) {
  const Env env = command.env();
  const backup::ClientOptions options{
      .cluster_name = target.cluster->name,
      .settings = {.cluster = etcd::MakeCluster(target.connection, env.clock),
                   .config = target.backup(),
                   .reclaim = app::MakeReclaimSources(*target.cluster, command.ForCopies()),
                   .discovers = target.cluster->discover},
      .timeout = timeout,
      .stop = stop,
      .retry_timeout = retry_timeout};
  return backup::RunJob(
      std::move(request), options,
      {.env = env, .instruments = command.instruments(), .retry_pause = Seconds(1)}, env.progress);
}

Result<std::string> NameOfDestination(const config::ClusterConfig& cluster,
                                      const std::string& flag) {
  if (flag.empty()) return flag;
  WARDEN_ASSIGN_OR_RETURN(const config::DestinationConfig* destination,
                          recovery_point::ChooseDestination(cluster, flag, "--destination"));
  return destination->name;
}

Result<std::size_t> LearnCopiesOfDestination(const ConfigFlags& flags,
                                             const config::ClusterConfig& cluster,
                                             bool accepts_unproven, CommandEnv& command) {
  if (!flags.has_place()) return std::size_t{0};
  WARDEN_ASSIGN_OR_RETURN(
      const offsite::Rebuilt rebuilt,
      offsite::RebuildStore(
          offsite::CopySourceOf(cluster), cluster.backup->destinations.front(),
          {.unproven = accepts_unproven ? offsite::Unproven::kAccept : offsite::Unproven::kRefuse},
          command.ForCopies(),
          {.at = command.clock().Steady() + std::chrono::hours(1), .stop = {}}));
  for (const std::string& complaint : rebuilt.complaints)
    Note(command.console(), "not used: " + complaint);
  return rebuilt.complaints.size();
}

void RefreshCopies(const config::ClusterConfig& cluster, const std::string& destination,
                   bool accepts_unproven, CommandEnv& command, const Deadline& deadline) {
  const auto* chosen = recovery_point::FindDestination(*cluster.backup, destination);
  if (chosen == nullptr) return;
  const auto lock =
      offsite::DestinationStore(command.files(), cluster.backup->directory, destination)
          .Lock()
          .IgnoreError("the holder of the lock updates the cache");
  if (!lock) return;
  const offsite::ListOptions options{
      .unproven = accepts_unproven ? offsite::Unproven::kAccept : offsite::Unproven::kRefuse,
      .updates_cache = true};
  auto round = offsite::ReadDestination(offsite::CopySourceOf(cluster), *chosen, options,
                                        command.ForCopies(), deadline);
  const Status saved = round.ok() ? round->store.SaveLedger(round->ledger) : round.error();
  if (!saved.ok()) Note(command.console(), "warning: using the local cache: " + saved.message());
}

}  // namespace warden::cli
