#include "exporter/recovery_point/verify_destination.h"

#include <algorithm>

#include "exporter/metrics/instruments.h"
#include "exporter/offsite/copier.h"
#include "exporter/recovery_point/archived.h"

namespace warden::recovery_point {
namespace {

constexpr std::uint64_t kReadBytesMax = std::uint64_t{256} << 20;

Status ReadSegments(const archive::ArchiveReader& reader, VerifiedArchive& verified,
                    const Tools& tools) {
  if (!reader.refusal().ok()) verified.findings.push_back(reader.refusal().message());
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

Result<offsite::CopyInspection> InspectAsAsked(const config::ClusterConfig& cluster,
                                               const config::DestinationConfig& destination,
                                               const CopiesToVerify& options, const Tools& tools) {
  const std::uint64_t bytes_max =
      options.reads_all ? offsite::InspectOptions().bytes_max : kReadBytesMax;
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  const Deadline deadline{.at = SteadyTime::max(), .stop = tools.stop};
  if (options.is_preview) {
    return offsite::InspectCopies(source, destination, {.bytes_max = bytes_max}, tools.files,
                                  deadline);
  }
  metrics::Instruments instruments;
  return offsite::DestinationCopier(source, destination,
                                    {tools.files, tools.clock, tools.log, instruments})
      .Verify(bytes_max, deadline);
}

}  // namespace

std::optional<VerifiedCopies> VerifyCopies(const config::ClusterConfig& cluster,
                                           const config::DestinationConfig& destination,
                                           const CopiesToVerify& options, const Tools& tools) {
  const Result<offsite::CopyInspection> inspection =
      InspectAsAsked(cluster, destination, options, tools);
  if (!inspection.ok()) {
    const std::string& reason = inspection.error().message();
    if (options.reads_all || offsite::AbilitiesOf(destination).must_read)
      return VerifiedCopies{.inspection = {}, .findings = {"cannot be checked: " + reason}};
    tools.progress.Note("the copies at " + destination.name + " are not checked: " + reason);
    return std::nullopt;
  }
  if (inspection->listed == 0 && !options.reads_all) return std::nullopt;
  VerifiedCopies verified{.inspection = *inspection};
  for (const offsite::CopyFault& fault : inspection->faults)
    verified.findings.push_back("the copy of backup " + fault.id + " " + fault.fault);
  const std::size_t unread = inspection->listed - inspection->read;
  if (options.reads_all && verified.findings.empty() && unread > 0)
    verified.findings = {offsite::CountCopies(unread) + " cannot be read"};
  return verified;
}

VerifiedArchive ReadArchiveAt(const config::ClusterConfig& cluster, const std::string& destination,
                              const offsite::FetchOptions& fetch, const Tools& tools) {
  VerifiedArchive verified{.destination = destination};
  const auto read = [&]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(const auto states,
                            ArchivedStates::OpenOnly(cluster, destination, fetch, tools));
    return ReadSegments(states->reader(), verified, tools);
  };
  if (const Status failure = read(); !failure.ok())
    verified.findings = {"cannot be checked: " + failure.message()};
  return verified;
}

}  // namespace warden::recovery_point
