// Compares the records of this machine with the copies that a destination really has.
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
  // All copies are compared with the listing. So many bytes are also read, beginning with the copy
  // after this id.
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  std::string after = {};
  // Otherwise, other hosts may have pruned their copies since the last round.
  bool is_cache_current = false;
};

struct CopyFault {
  std::string id;
  std::string fault;  // "is missing", "is damaged"
  bool is_missing = false;
};

struct CopyInspection {
  std::size_t listed = 0;
  std::size_t unknown = 0;    // are there without a record here
  std::size_t unclaimed = 0;  // see claims.h
  std::size_t read = 0;
  std::uint64_t read_bytes = 0;
  std::string last_read = {};
  std::vector<CopyFault> faults = {};
};

// Changes nothing. Fails if the destination cannot be listed or read; with kPermissionDenied if
// it has the copies, but gives neither an older nor the newest one.
Result<CopyInspection> InspectCopies(const CopySource& source,
                                     const config::DestinationConfig& destination,
                                     const InspectOptions& options, Files& files,
                                     const Deadline& deadline);

// Reads the manifest of a recorded copy and, with `reads_file`, its file. kDataLoss: the copy is
// wrong; the message continues "the copy".
Status CheckCopy(const backup::Manifest& record, const config::DestinationConfig& destination,
                 bool reads_file, const Deadline& deadline);

}  // namespace warden::offsite
