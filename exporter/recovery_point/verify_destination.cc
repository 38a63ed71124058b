#include "exporter/recovery_point/verify_destination.h"

#include <algorithm>
#include <map>

#include "exporter/backup/manifest_proof.h"
#include "exporter/base/key_source.h"
#include "exporter/base/text.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/copier.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/recovery_point/archived.h"

namespace warden::recovery_point {
namespace {

constexpr std::uint64_t kReadBytesMax = std::uint64_t{256} << 20;

Status ReadSegments(const archive::ArchiveReader& reader, VerifiedArchive& verified,
                    const Env& env) {
  if (!reader.refusal().ok()) verified.findings.push_back(reader.refusal().message());
  WARDEN_RETURN_IF_ERROR(reader.Prefetch(reader.listing().segments));
  for (const archive::SegmentFile& file : reader.listing().segments) {
    if (env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    const Status read = reader.Read(file, archive::ArchiveReader::Caching::kOff).status();
    ++(read.code() == Code::kInvalidArgument ? verified.unchecked : verified.checked);
    if (!read.ok() && read.code() != Code::kInvalidArgument)
      verified.findings.push_back(read.message());
  }
  for (const archive::Hole& hole : archive::FindCoverage(reader, {}).holes)
    verified.findings.push_back(hole.Describe());
  return {};
}

// Retention also deletes a chain's first segments, so only the backups can show that a needed one
// is missing.
void CheckEndIsReached(const archive::ArchiveReader& reader,
                       const std::vector<backup::Brief>& backups, WallTime now,
                       VerifiedArchive& verified) {
  const backup::Brief* latest = archive::FindLatestBase(backups, now);
  const std::vector<archive::Chain>& chains = reader.listing().chains;
  if (latest == nullptr || chains.empty() || !verified.findings.empty()) return;
  const archive::Chain& chain = chains.back();
  const std::int64_t newest = std::min(reader.listing().NewestOf(chain), chain.usable_until());
  if (chain.cluster_id != latest->cluster_id || chain.is_abandoned || latest->revision >= newest)
    return;
  const auto reaches_end = [&](const archive::Range& range) {
    return range.last_revision >= newest;
  };
  if (std::ranges::any_of(archive::FindCoverage(reader, backups).ranges, reaches_end)) return;
  verified.findings.push_back("no base backup and segments reach its last revision, " +
                              std::to_string(newest));
}

Result<offsite::CopyInspection> InspectAsAsked(const config::ClusterConfig& cluster,
                                               const config::DestinationConfig& destination,
                                               const CopiesToVerify& options, const Env& env) {
  const std::uint64_t bytes_max =
      options.reads_all ? offsite::InspectOptions().bytes_max : kReadBytesMax;
  const offsite::CopySource source = offsite::CopySourceOf(cluster);
  const Deadline deadline{.at = SteadyTime::max(), .stop = env.stop};
  offsite::Destination place(source, destination, env.files);
  WARDEN_RETURN_IF_ERROR(LookInTime(place, kReportAnswerTime, env));
  if (options.is_preview) {
    return offsite::InspectCopies(source, destination, {.bytes_max = bytes_max}, env.files,
                                  deadline);
  }
  metrics::Instruments instruments;
  const offsite::CopyContext copying{env, instruments};
  offsite::DestinationCopier copier(source, destination, copying);
  if (!options.reads_all) return copier.Verify(bytes_max, deadline);
  // Collect the missing copies first, because the rebuild updates the records from the listing.
  WARDEN_ASSIGN_OR_RETURN(const offsite::CopyInspection listed, copier.Verify(0, deadline));
  if (listed.unknown > 0) {
    // Only `backup rebuild` may clear the ledger's losses, and with them the alert.
    const offsite::RebuildOptions read_only{.updates_ledger = false, .hands_to_retention = false};
    WARDEN_RETURN_IF_ERROR(
        offsite::RebuildStore(source, destination, read_only, copying, deadline).status());
  }
  WARDEN_ASSIGN_OR_RETURN(offsite::CopyInspection all, copier.Verify(bytes_max, deadline));
  for (const offsite::CopyFault& fault : listed.faults) {
    if (std::ranges::count(all.faults, fault.id, &offsite::CopyFault::id) == 0)
      all.faults.push_back(fault);
  }
  return all;
}

bool HasEncryptedCopies(const offsite::DestinationStore& store) {
  const Result<backup::SummaryPtr> copies = store.summary().Read(backup::Freshness::kNames);
  return copies.ok() && std::ranges::any_of((*copies)->backups, &backup::Brief::is_encrypted);
}

}  // namespace

// The hash of an encrypted file does not show that a key opens it.
Status FindMissingKeys(const offsite::DestinationStore& store, const Files::Path& identity_file,
                       const Env& env, std::vector<std::string>& findings) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Manifest> copies, store.List());
  std::map<std::vector<std::string>, std::size_t> counts;  // by the recipients
  for (const backup::Manifest& copy : copies) {
    if (copy.stored && !copy.stored->recipients.empty()) ++counts[copy.stored->recipients];
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string text, ReadKeyBytes(identity_file));
  if (ParseKeyText(text).has_labels) {
    WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(identity_file));
    const auto count = std::ranges::count_if(copies, [&](const backup::Manifest& copy) {
      return backup::IsForged(env.files, store.directory(), copy.id, keys);
    });
    if (count > 0) {
      findings.push_back(identity_file.string() + " lacks the manifest key of " +
                         offsite::CountCopies(static_cast<std::size_t>(count)) + "; add a line `" +
                         std::string(kKeyLabel) + " KEY`");
    }
  }
  const Deadline deadline{.at = env.clock.Steady() + Seconds(60), .stop = env.stop};
  for (const auto& [recipients, count] : counts) {
    WARDEN_ASSIGN_OR_RETURN(const bool opens,
                            offsite::CanOpen(identity_file, recipients, deadline));
    if (opens) continue;
    findings.push_back(identity_file.string() + " lacks the private key for " +
                       offsite::CountCopies(count) + "; add the key of " +
                       Join(recipients, " or "));
  }
  return {};
}

std::optional<VerifiedCopies> VerifyCopies(const config::ClusterConfig& cluster,
                                           const config::DestinationConfig& destination,
                                           const CopiesToVerify& options, const Env& env) {
  const Result<offsite::CopyInspection> inspection =
      InspectAsAsked(cluster, destination, options, env);
  if (!inspection.ok()) {
    const std::string& reason = inspection.error().message();
    if (options.reads_all || offsite::AbilitiesOf(destination).must_read)
      return VerifiedCopies{.inspection = {}, .findings = {"cannot be checked: " + reason}};
    env.progress.Note("the copies at " + destination.name + " are not checked: " + reason);
    return std::nullopt;
  }
  const bool is_empty = inspection->listed + inspection->unknown == 0;
  if (is_empty && inspection->faults.empty() && !options.reads_all) return std::nullopt;
  VerifiedCopies verified{.inspection = *inspection};
  for (const offsite::CopyFault& fault : inspection->faults)
    verified.findings.push_back("the copy of backup " + fault.id + " " + fault.fault);
  const offsite::DestinationStore store(env.files, cluster.backup->directory, destination.name);
  if (!options.identity_file.empty()) {
    const Status checked = FindMissingKeys(store, options.identity_file, env, verified.findings);
    if (!checked.ok()) verified.findings.push_back("the key is not checked: " + checked.message());
  } else if (options.reads_all && HasEncryptedCopies(store)) {
    env.progress.Note("the copies at " + destination.name +
                      " are encrypted, and no private key was checked; add --key-file");
  }
  const std::string rebuild =
      env.progress.printer()({"backup rebuild", {"--destination", destination.name}});
  const std::size_t unread = inspection->listed - inspection->read;
  if (!options.reads_all && inspection->unknown > 0) {
    env.progress.Note(destination.name + " also has " + offsite::CountCopies(inspection->unknown) +
                      " with no local record; `" + rebuild + "` imports them");
  }
  if (!options.reads_all) return verified;
  if (verified.findings.empty() && unread > 0)
    verified.findings = {offsite::CountCopies(unread) + " cannot be read"};
  if (verified.findings.empty() && is_empty)
    verified.findings = {"the destination has no backups, so nothing can be restored from it"};
  if (inspection->unknown > 0) {
    verified.findings.push_back(
        "this host cannot check " + offsite::CountCopies(inspection->unknown) +
        " with no local record; `" + rebuild + "` imports them or reports why it cannot");
  }
  return verified;
}

VerifiedArchive ReadArchiveAt(const config::ClusterConfig& cluster, const std::string& destination,
                              const offsite::FetchOptions& fetch, const Env& env) {
  VerifiedArchive verified{.destination = destination};
  const auto read = [&]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(const auto states,
                            ArchivedStates::OpenOnly(cluster, destination, fetch, env));
    WARDEN_RETURN_IF_ERROR(ReadSegments(states->reader(), verified, env));
    WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* backups, states->Backups());
    CheckEndIsReached(states->reader(), *backups, env.clock.Now(), verified);
    return {};
  };
  if (const Status failure = read(); !failure.ok())
    verified.findings = {"cannot be checked: " + failure.message()};
  return verified;
}

}  // namespace warden::recovery_point
