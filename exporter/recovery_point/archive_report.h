// Builds the reports of `backup ranges` and `backup verify` on the continuous archive.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/coverage.h"
#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/offsite/fetch.h"

namespace warden::recovery_point {

struct StoreRanges {
  std::string destination;  // empty: the backup directory
  Status failure = {};      // why the location cannot be read
  // Also contains each backup outside all ranges, as a range without a chain.
  archive::Coverage coverage = {};
  // For each range, the age recipients whose private keys it needs. Empty if none or unknown.
  std::vector<std::vector<std::string>> recipients = {};
  bool is_shared = false;  // its ranges join the archives of several hosts
};

// Reads every local segment. A destination is only listed, as a new host would see it, and is
// omitted if it is `put_only` and the credentials cannot read it. A non-empty `only` restricts the
// report to that destination.
std::vector<StoreRanges> ListRanges(const config::ClusterConfig& cluster, const std::string& only,
                                    const offsite::FetchOptions& fetch, const Env& env);

struct VerifiedArchive {
  std::string destination;  // empty: the backup directory
  std::size_t checked = 0;  // segments
  std::size_t unchecked = 0;
  // One line per problem, including those that were just repaired.
  std::vector<std::string> findings = {};
};

// Reads every segment locally and at each destination, and repairs each side from the other.
// Returns nothing if the backup directory has no archive. With `only`, other destinations are
// skipped.
std::vector<VerifiedArchive> VerifyArchive(const config::ClusterConfig& cluster,
                                           const std::string& only,
                                           const Files::Path& identity_file, const Env& env);

}  // namespace warden::recovery_point
