#include "exporter/recovery_point/verify_destination.h"

#include <algorithm>

#include "exporter/metrics/instruments.h"
#include "exporter/offsite/copier.h"
#include "exporter/recovery_point/archived.h"

namespace warden::recovery_point {
namespace {

Status ReadSegments(const archive::ArchiveReader& reader, VerifiedArchive& verified,
                    const Tools& tools) {
  WARDEN_RETURN_IF_ERROR(reader.Prefetch(reader.listing().segments));
  for (const archive::SegmentFile& file : reader.listing().segments) {
    if (tools.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    const Status read = reader.Read(file, archive::ArchiveReader::Caching::kOff).status();
    ++(read.code() == Code::kInvalidArgument ? verified.unchecked : verified.checked);
    if (!read.ok() && read.code() != Code::kInvalidArgument)
      verified.findings.push_back(read.message());
  }
  for (const archive::Hole& hole : archive::FindCoverage(reader, {}).holes)
    verified.findings.push_back(hole.Describe());
  return {};
}

}  // namespace

Result<offsite::CopyInspection> VerifyCopies(const config::ClusterConfig& cluster,
                                             const config::DestinationConfig& destination,
                                             std::uint64_t bytes_max, bool is_preview,
                                             const Tools& tools) {
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  const Deadline deadline{.at = SteadyTime::max(), .stop = tools.stop};
  if (is_preview) {
    return offsite::InspectCopies(source, destination, {.bytes_max = bytes_max}, tools.files,
                                  deadline);
  }
  metrics::Instruments instruments;
  return offsite::DestinationCopier(source, destination,
                                    {tools.files, tools.clock, tools.log, instruments})
      .Verify(bytes_max, deadline);
}

VerifiedArchive ReadArchiveAt(const config::ClusterConfig& cluster, const std::string& destination,
                              const offsite::FetchOptions& fetch, const Tools& tools) {
  VerifiedArchive verified{.destination = destination};
  const auto read = [&]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                            TemporaryDirectory::Create(tools.files, ScratchDirectory()));
    WARDEN_ASSIGN_OR_RETURN(const auto states, ArchivedStates::Open({.cluster = cluster,
                                                                     .destination = destination,
                                                                     .fetch = fetch,
                                                                     .scratch = scratch->path(),
                                                                     .reads_catalogue = false},
                                                                    tools));
    return ReadSegments(states->reader(), verified, tools);
  };
  if (const Status failure = read(); !failure.ok())
    verified.findings = {"cannot be checked: " + failure.message()};
  return verified;
}

}  // namespace warden::recovery_point
