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
  bool reads_all = false;          // otherwise the next 256 MiB
  bool is_preview = false;         // otherwise a wrong copy loses its record, and is made again
  Files::Path identity_file = {};  // must open each encrypted copy; empty: this is not checked
};

struct VerifiedCopies {
  std::optional<offsite::CopyInspection> inspection;  // nullopt: the destination cannot be read
  std::vector<std::string> findings = {};
};

// Compares all recorded copies with the listing, and reads some. Returns nullopt if only a part was
// asked for, and there is no copy or the credentials need not read.
std::optional<VerifiedCopies> VerifyCopies(const config::ClusterConfig& cluster,
                                           const config::DestinationConfig& destination,
                                           const CopiesToVerify& options, const Env& env);

// Reads every segment at the destination as a new machine would, and repairs nothing.
VerifiedArchive ReadArchiveAt(const config::ClusterConfig& cluster, const std::string& destination,
                              const offsite::FetchOptions& fetch, const Env& env);

}  // namespace warden::recovery_point
