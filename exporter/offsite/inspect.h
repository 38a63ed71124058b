// Compares this host's cached manifests with the copies that a destination actually has.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "exporter/offsite/copy.h"
#include "exporter/offsite/rebuild.h"

namespace warden::offsite {

inline constexpr ErrorReason kCopyMissing{"copy_missing"};

// Succeeds if the listing has the manifest, and a file of the recorded size.
Status CompareWithListing(const backup::Brief& copy, const SizesByName& sizes);

struct InspectOptions {
  // Every copy is compared with the listing. In addition, up to `bytes_max` are downloaded and
  // verified, starting with the copy that follows `after`.
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  std::string after = {};
  // If false, other hosts may have pruned their copies since the last round.
  bool is_cache_current = false;
};

struct CopyFault {
  std::string id;
  std::string fault;  // "is missing", "is damaged"
  bool is_missing = false;
};

struct CopyInspection {
  std::size_t listed = 0;
  std::size_t unknown = 0;    // listed at the destination, but not in the local cache
  std::size_t unclaimed = 0;  // see claims.h
  std::size_t read = 0;
  std::uint64_t read_bytes = 0;
  std::string last_read = {};  // the ID of the copy that was read last
  std::vector<CopyFault> faults = {};
};

// Changes nothing. Fails if the destination cannot be listed or read. The code is kPermissionDenied
// if the copies are listed, but neither a sampled one nor the newest can be downloaded.
Result<CopyInspection> InspectCopies(const CopySource& source,
                                     const config::DestinationConfig& destination,
                                     const InspectOptions& options, Files& files,
                                     const Deadline& deadline);

// Verifies a copy's manifest against `record`, and its file too if `reads_file`. kDataLoss means
// that the copy is missing or damaged, and its message completes the phrase "the copy ...".
Status CheckCopy(const backup::Manifest& record, const config::DestinationConfig& destination,
                 bool reads_file, const Deadline& deadline);

}  // namespace warden::offsite
