#include "exporter/doctor/repository.h"

#include <algorithm>
#include <string>
#include <utility>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/doctor/directory_access.h"
#include "exporter/offsite/abilities.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/inspect.h"

namespace warden::doctor {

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
  offsite::Destination there(source, destination, files);
  Status asked = there.Look(deadline);
  if (asked.ok() && cluster_id) asked = there.CheckOwner(*cluster_id, deadline);
  if (!asked.ok()) {
    return {finding(
        Severity::kError, asked.cause(),
        asked.AndRemedy("until then, backups are not copied to this destination").remedy())};
  }
  if (!there.can_read() && destination.remote.starts_with('/') &&
      offsite::AbilitiesOf(destination).must_read) {
    return {finding(Severity::kError, "the files in " + destination.remote + " cannot be read",
                    AdviseOnDirectoryAccess(files, destination.remote, EffectiveUser()))};
  }
  if (!there.can_read()) return {};
  Findings checks;
  if (const Status readable = there.records().CheckReadable(); !readable.ok())
    checks.push_back(finding(Severity::kWarning, readable.cause(), readable.remedy()));
  const std::vector<offsite::Description>& described = there.records().descriptions;
  if (!described.empty() &&
      std::ranges::count(described, backup::ManifestProof::kForged, &offsite::Description::proof) ==
          std::ssize(described)) {
    checks.push_back(finding(
        Severity::kWarning, "the copies there are signed with another key",
        "to restore them on this host, append that key to " + source.manifest_key_file.string()));
  }
  // Until the next upload, the index still describes the previous location.
  const std::string before =
      offsite::DestinationStore(files, source.directory, destination.name).State().remote;
  if (!before.empty() && before != destination.remote) {
    checks.push_back(finding(
        Severity::kWarning, "the location has changed, and the older backups stay at " + before,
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
  if (inspection.ok() && inspection->unclaimed > 0 && destination.retention) {
    checks.push_back(finding(Severity::kNote,
                             "retention does not apply to " +
                                 offsite::CountCopies(inspection->unclaimed) + " from another host",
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
