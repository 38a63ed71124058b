// The reports of `backup ranges` and `backup verify` about the continuous archive.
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
  Status failure = {};      // the place cannot be read
  // Has also each backup that is outside of all ranges, as a range without a chain.
  archive::Coverage coverage = {};
  // For each range: the public keys of age whose private keys it needs; empty: none, or unknown.
  std::vector<std::vector<std::string>> recipients = {};
  bool is_shared = false;  // its ranges join the archives of several hosts
};

// Reads every segment here. A destination is only listed, as a new machine would see it; it is left
// out if it is `put_only` and the credentials cannot read. With `only`, only this place is read.
std::vector<StoreRanges> ListRanges(const config::ClusterConfig& cluster, const std::string& only,
                                    const offsite::FetchOptions& fetch, const Env& env);

struct VerifiedArchive {
  std::string destination;  // empty: the backup directory
  std::size_t checked = 0;  // segments
  std::size_t unchecked = 0;
  // The faults, also those that are repaired now; one line each.
  std::vector<std::string> findings = {};
};

// Reads every segment here and at each destination, and repairs each side from the other. Returns
// nothing if the backup directory has no archive. With `only`, other destinations are left out.
std::vector<VerifiedArchive> VerifyArchive(const config::ClusterConfig& cluster,
                                           const std::string& only,
                                           const Files::Path& identity_file, const Env& env);

}  // namespace warden::recovery_point
