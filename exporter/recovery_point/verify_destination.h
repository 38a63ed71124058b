// The part of `backup verify` that concerns the copies of backups at one destination.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/inspect.h"
#include "exporter/recovery_point/archive_report.h"

namespace warden::recovery_point {

struct CopiesToVerify {
  bool reads_all = false;          // if false, reads only the next 256 MiB
  bool is_preview = false;         // if false, a bad copy is forgotten and uploaded again
  Files::Path identity_file = {};  // must open each encrypted copy; empty: this is not checked
};

struct VerifiedCopies {
  std::optional<offsite::CopyInspection> inspection;  // nullopt: the destination cannot be read
  std::vector<std::string> findings = {};
};

// Compares all recorded copies with the listing, and reads some of them. Without `reads_all`,
// returns nullopt if there are no copies, or if the check fails at a destination that need not be
// readable.
std::optional<VerifiedCopies> VerifyCopies(const config::ClusterConfig& cluster,
                                           const config::DestinationConfig& destination,
                                           const CopiesToVerify& options, const Env& env);

// Adds a line for each key that the file lacks, with the number of known copies that need it.
Status FindMissingKeys(const offsite::DestinationStore& store, const Files::Path& identity_file,
                       const Env& env, std::vector<std::string>& findings);

// Reads every segment at the destination as a new host would, and repairs nothing.
VerifiedArchive ReadArchiveAt(const config::ClusterConfig& cluster, const std::string& destination,
                              const offsite::FetchOptions& fetch, const Env& env);

}  // namespace warden::recovery_point
