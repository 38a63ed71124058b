#include "exporter/doctor/repository.h"

#include <algorithm>
#include <string>
#include <utility>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/doctor/directory_access.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/abilities.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/hosts.h"
#include "exporter/offsite/inspect.h"
#include "exporter/offsite/round.h"

namespace warden::doctor {
namespace {

// Counts the copies that no host is responsible for. The host records come from the destination,
// because the daemon may not have seen a new replica yet.
Result<std::size_t> CountOrphanedCopies(const offsite::CopySource& source,
                                        const config::DestinationConfig& destination, Files& files,
                                        const Deadline& deadline) {
  metrics::Instruments instruments;
  WARDEN_ASSIGN_OR_RETURN(
      const offsite::Round round,
      offsite::ReadDestination(source, destination, {}, {{.files = files}, instruments}, deadline));
  return static_cast<std::size_t>(std::ranges::count_if(round.copies, [&](const auto& copy) {
    const auto& [id, brief] = copy;
    return round.CheckListed(brief).ok() && !round.claims.Has(id) &&
           round.hosts->FindOther(&offsite::HostRecord::uploaded, id) == nullptr;
  }));
}

}  // namespace

Findings CheckRepository(const config::ClusterConfig& cluster,
                         const config::DestinationConfig& destination,
                         std::optional<std::uint64_t> cluster_id, Files& files,
                         const Deadline& deadline) {
  const auto finding = [&](Severity severity, std::string found, Remedy advice) {
    return Finding{.severity = severity,
                   .subject = "destination " + destination.name,
                   .found = std::move(found),
                   .advice = std::move(advice),
                   .blocks_installation = true};
  };
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  offsite::Destination remote_store(source, destination, files);
  Status checked = remote_store.Look(deadline);
  if (checked.ok() && cluster_id) checked = remote_store.CheckOwner(*cluster_id, deadline);
  if (!checked.ok()) {
    return {finding(
        Severity::kError, checked.cause(),
        checked.AndRemedy("until then, backups are not copied to this destination").remedy())};
  }
  if (!remote_store.can_read() && destination.remote.starts_with('/') &&
      offsite::AbilitiesOf(destination).must_read) {
    return {finding(Severity::kError, "the files in " + destination.remote + " cannot be read",
                    AdviseOnDirectoryAccess(files, destination.remote, EffectiveUser()))};
  }
  if (!remote_store.can_read()) return {};
  Findings checks;
  if (const Status readable = remote_store.records().CheckReadable(); !readable.ok())
    checks.push_back(finding(Severity::kWarning, readable.cause(), readable.remedy()));
  const std::vector<offsite::Description>& descriptions = remote_store.records().descriptions;
  if (!descriptions.empty() &&
      std::ranges::count(descriptions, backup::ManifestProof::kForged,
                         &offsite::Description::proof) == std::ssize(descriptions)) {
    checks.push_back(finding(
        Severity::kWarning, "the copies there are signed with another key",
        "to restore them on this host, append that key to " + source.manifest_key_file.string()));
  }
  // Until the next upload, the index still describes the previous location.
  const std::string previous_remote =
      offsite::DestinationStore(files, source.directory, destination.name).State().remote;
  if (!previous_remote.empty() && previous_remote != destination.remote) {
    checks.push_back(finding(
        Severity::kWarning,
        "the location has changed, and the older backups stay at " + previous_remote,
        Remedy("to take them along, add that location as the destination \"old\" and run ",
               {"backup copy", {"--from-destination", "old", "--destination", destination.name}})));
    return checks;
  }
  const Result<offsite::CopyInspection> inspection =
      offsite::InspectCopies(source, destination, {.bytes_max = 0}, files, deadline);
  if (!inspection.ok() && !offsite::IsRefused(inspection.error())) {
    checks.push_back(finding(Severity::kError, inspection.error().message(),
                             "until then, it is unknown which copies the destination has"));
  }
  std::size_t orphans = 0;
  if (inspection.ok() && inspection->unclaimed > 0 && destination.retention) {
    orphans = CountOrphanedCopies(source, destination, files, deadline)
                  .IgnoreError("without the host records, the note could be wrong")
                  .value_or(0);
  }
  if (orphans > 0) {
    checks.push_back(finding(
        Severity::kNote,
        "retention does not apply to " + offsite::CountCopies(orphans) + " from another host",
        Remedy("if that host is gone and this cluster has its data, run ",
               {"backup rebuild", {"--destination", destination.name}})));
  }
  if (!inspection.ok() || inspection->faults.empty()) return checks;
  const offsite::CopyFault& newest = inspection->faults.front();
  checks.push_back(finding(
      !offsite::AbilitiesOf(destination).must_read && newest.is_missing ? Severity::kNote
                                                                        : Severity::kWarning,
      std::to_string(inspection->faults.size()) + " of " +
          offsite::CountCopies(inspection->listed) + " cannot be restored: the copy of backup " +
          newest.id + " " + newest.fault,
      Remedy("check for a lifecycle rule that deletes files, then run ",
             {"backup verify", {"--cluster", cluster.name}},
             " to upload the remaining local backups again")));
  return checks;
}

}  // namespace warden::doctor
