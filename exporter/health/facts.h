// The facts of one cluster, gathered once: metrics, the status page and `doctor` are made from
// them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/archiver.h"
#include "exporter/backup/render.h"
#include "exporter/backup/worker.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/collector/certificates.h"
#include "exporter/collector/hashkv.h"
#include "exporter/collector/monitor.h"
#include "exporter/collector/observer.h"
#include "exporter/collector/subject.h"
#include "exporter/config/config.h"
#include "exporter/drill/history.h"
#include "exporter/drill/render.h"
#include "exporter/drill/worker.h"
#include "exporter/health/data_watch.h"
#include "exporter/health/incident_store.h"
#include "exporter/health/key_record.h"
#include "exporter/health/offsite_probe.h"
#include "exporter/machine/etcd_setup.h"
#include "exporter/machine/installed.h"
#include "exporter/offsite/copier.h"
#include "exporter/offsite/render.h"
#include "exporter/upkeep/founders.h"

namespace warden::health {

// Where the facts come from. The pointers are the cluster's parts in a running daemon; a command
// has none, and reads what the daemon has left on disk.
struct Sources {
  const config::ClusterConfig& config;
  Files& files;
  const Clock& clock;
  Logger& log;
  collector::CertificateFiles& certificates;
  collector::ClusterObserver* observer = nullptr;
  collector::Monitor* monitor = nullptr;
  const collector::HashChecker* hash_checker = nullptr;
  const backup::Worker* worker = nullptr;
  const offsite::Copier* copier = nullptr;
  const archive::Archiver* archiver = nullptr;
  const drill::DrillWorker* drills = nullptr;
  drill::DrillHistory* drill_history = nullptr;
  std::function<backup::SummaryPtr()> last_backups = {};  // does not wait for the disk
  DataWatch* data_watch = nullptr;
  IncidentStore* incident_store = nullptr;
};

struct EtcdFacts {
  collector::Subject subject;
  std::optional<Seconds> check_interval;  // nullopt: there is no consistency check
  collector::HashCheckResult check;
  std::vector<upkeep::LocalMember> local_members;
  WallTime now{};
  std::vector<std::uint64_t> mismatched = {};  // by the consistency check or by a backup
  Result<std::optional<diagnosis::DataLoss>> loss = std::optional<diagnosis::DataLoss>();
};
void AddConfig(const config::ClusterConfig& config, diagnosis::Evidence& evidence);
// `view` outlives the facts. `installed` are the etcds of this machine. The daemon also passes
// their `setups`; commands compare those later, with more evidence.
EtcdFacts GatherEtcd(const Sources& sources, const etcd::ClusterView& view,
                     const std::vector<machine::InstalledEtcd>& installed,
                     const std::vector<machine::EtcdSetup>& setups = {});

// Without `last_backups`, it reads the disk.
diagnosis::BackupContents ReadBackupContents(
    const config::ClusterConfig& config, Files& files, WallTime now,
    const std::function<backup::SummaryPtr()>& last_backups = {});

struct KeyFacts {
  Result<KeysInUse> in_use = Status(Code::kUnavailable, "the backup directory does not respond");
  Result<std::optional<KeyRecord>> record = std::optional<KeyRecord>();
  Result<std::vector<Files::Path>> on_host = std::vector<Files::Path>();  // ListKeyFilesOnHost()
};

// What only the recovery checks need.
struct ProtectionFacts {
  KeyFacts keys = {};
  Findings files = {};                               // from host_files::CheckProtection()
  std::vector<std::string> local_destinations = {};  // on the root or the backup file system
  std::map<std::string, OffsiteProbe> probes = {};   // by the name of the destination
};

struct BackupFacts {
  backup::Subject catalogue;
  Status unreadable;  // why `catalogue` has no listing
  std::vector<offsite::DestinationSubject> destinations;
  std::optional<archive::ArchiveSubject> archive;  // nullopt: there is none, or no daemon
  drill::DrillHistory::Receipts drills;
  std::optional<drill::DrillPlan> drill_plan;
  Findings unchecked = {};  // the other records that could not be read
  ProtectionFacts protection = {};
};

// The part of the facts that is on the disk.
struct DiskFacts {
  backup::SummaryPtr listing;
  Status unreadable;  // why there is no listing
  std::optional<disk::Space> space = {};
  std::optional<backup::Thinning> thinning = {};
  std::vector<offsite::DestinationSubject> destinations = {};
  drill::DrillHistory::Receipts drills = {};
  Findings unchecked = {};
  ProtectionFacts protection = {};

  // Nothing is known, for this reason.
  static DiskFacts Unknown(const Status& cause);
};

// For both functions, the cluster has a section `backup`.
DiskFacts ReadDisk(const Sources& sources);
// In a daemon, it does not read the disk.
BackupFacts GatherBackups(const Sources& sources, DiskFacts disk);

}  // namespace warden::health
