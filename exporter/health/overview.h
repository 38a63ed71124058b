// Describes the backups, the archive and the off-site copies for `status`, `doctor` and the
// recovery checks. The problems themselves are detected by AddBackups() in assess.h.
#pragma once

#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/health/cluster.h"
#include "exporter/health/facts.h"

namespace warden::health {

// The finding's advice, followed by the runbook of its alert.
Remedy AdviseWithRunbook(const Finding& finding);

// Returns the problems with backups, archive, copies and drills, and the latest recovery points.
Findings CheckNewest(const BackupFacts& facts, const std::string& cluster);

inline constexpr const char* kNoBackupYet = "no backup has been taken yet";
bool HasNoBackupYet(const BackupFacts& facts);

struct LatestBackup {
  Finding finding;
  std::optional<WallTime> seen;  // locally or off-site, not just reported by another instance
};
// There must be a backup, on this or another instance.
LatestBackup DescribeLatestBackup(const BackupFacts& facts, const Backups& backups);
// The destination must have a copy.
std::string DescribeCopies(const offsite::DestinationSubject& destination,
                           const backup::SummaryPtr& local, WallTime now);
Finding DescribeArchive(const archive::ArchiveSubject& subject, WallTime now);

}  // namespace warden::health
