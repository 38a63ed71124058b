// What every backup command begins with: the configuration, and the cluster in it.
#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/client.h"
#include "exporter/base/act_as_owner.h"
#include "exporter/base/clock.h"
#include "exporter/base/env.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/base/memory_file.h"
#include "exporter/cli/flags/config_flags.h"
#include "exporter/cli/output/console.h"
#include "exporter/cli/output/progress.h"
#include "exporter/config/config.h"
#include "exporter/etcd/cluster.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/copy.h"

namespace warden::cli {

// The environment of a command, whose procedures report on the console.
class CommandEnv {
 public:
  // The notes of procedures are printed behind `note_prefix`.
  explicit CommandEnv(Console& console, std::string note_prefix = "etcd-warden: ");
  Console& console() { return console_; }
  Files& files() { return MachineFiles(); }
  const Clock& clock() { return MachineClock(); }
  Logger& log() { return WarningLog(); }
  metrics::Instruments& instruments() { return instruments_; }
  offsite::CopyContext ForCopies() { return {env(), instruments_}; }
  Env env(const std::stop_token& stop = {}) { return {.progress = progress_, .stop = stop}; }

 private:
  Console& console_;
  metrics::Instruments instruments_;
  ConsoleProgress progress_;
};

// The clusters that have backups; all of them if no name is given. kInvalidArgument without any.
Result<std::vector<const config::ClusterConfig*>> BackupClusters(const config::Config& config,
                                                                 const std::string& name);
// The one that is meant; with several, it must be named.
Result<const config::ClusterConfig*> BackupCluster(const config::Config& config,
                                                   const std::string& name);

// The configuration and one cluster in it. The pointer is into the configuration.
struct BackupTarget {
  config::ValidConfig config;
  const config::ClusterConfig* cluster;
  // For as long as this lives: root does nothing in the catalogue that its owner could not do.
  std::shared_ptr<ActAsOwner> acting = {};
  // The settings for a connection. Files that only root can read are replaced by `tls_copies`.
  etcd::ClusterOptions connection = {};
  std::vector<std::shared_ptr<MemoryFile>> tls_copies = {};

  const config::BackupConfig& backup() const { return *cluster->backup; }
};
Result<BackupTarget> LoadTarget(const ConfigFlags& flags, Console& console);

// Lets the daemon run the job, or runs it here if there is no daemon.
Result<backup::Job> RunBackupJob(CommandEnv& command, const BackupTarget& target,
                                 backup::JobRequest request, Milliseconds timeout,
                                 const std::stop_token& stop,
                                 std::optional<Milliseconds> retry_timeout = {});

// The name of the destination that --destination means; empty if the flag is not given.
Result<std::string> NameOfDestination(const config::ClusterConfig& cluster,
                                      const std::string& flag);

// A place comes with an empty backup directory, so this function records its copies there. Notes
// each copy that cannot be used, and returns their number. Does nothing without a place.
Result<std::size_t> LearnCopiesOfDestination(const ConfigFlags& flags,
                                             const config::ClusterConfig& cluster,
                                             bool accepts_unproven, CommandEnv& command);

// Adds the copies that the cache of a configured destination lacks. After a failure, the command
// continues with the cache.
void RefreshCopies(const config::ClusterConfig& cluster, const std::string& destination,
                   bool accepts_unproven, CommandEnv& command, const Deadline& deadline);

}  // namespace warden::cli
