#include "exporter/recovery_point/archive_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/archive/destination.h"
#include "exporter/archive/inspector.h"
#include "exporter/archive/shared.h"
#include "exporter/archive/stored_subject.h"
#include "exporter/base/text.h"
#include "exporter/offsite/mounted.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

void AddLoneBackups(const archive::ArchiveReader& reader, const std::vector<backup::Brief>& backups,
                    archive::Coverage& coverage) {
  std::vector<archive::Range>& ranges = coverage.ranges;
  for (const backup::Brief& backup : backups) {
    if (!backup.verified() || !backup.revision) continue;
    const archive::Era era = reader.EraOf(backup);
    const bool is_within = std::ranges::any_of(ranges, [&](const archive::Range& range) {
      return !range.chain.empty() && range.era == era && range.first_revision <= *backup.revision &&
             *backup.revision <= range.last_revision;
    });
    if (is_within) continue;
    const auto later = std::ranges::find_if(
        ranges, [&](const archive::Range& range) { return range.from > backup.created; });
    ranges.insert(later, {.chain = {},
                          .era = era,
                          .base = backup.id,
                          .first_revision = *backup.revision,
                          .last_revision = *backup.revision,
                          .from = backup.created,
                          .to = backup.created,
                          .has_times = false});
  }
}

Result<archive::Inspection> InspectLocalArchive(ArchivedStates& states,
                                                const config::ClusterConfig& cluster,
                                                const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* backups, states.Backups());
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys,
                          DigestKeys::Read(cluster.backup->manifest_key_file));
  archive::Inspection inspection =
      archive::Inspector(env.files, env.clock, cluster.backup->directory)
          .Inspect(states.reader(), *backups, keys, {.at = SteadyTime::max(), .stop = env.stop});
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
  return inspection;
}

// A backup follows each key rotation, so the copies in a range list all of its recipients.
std::vector<std::string> ListRecipients(const archive::Range& range, const ArchivedStates& states,
                                        const std::vector<backup::Brief>& copies) {
  std::set<std::string> keys;
  for (const backup::Brief& copy : copies) {
    const bool is_within = !range.chain.empty() && states.reader().EraOf(copy) == range.era &&
                           copy.revision >= range.first_revision &&
                           copy.revision <= range.last_revision;
    if (!copy.is_encrypted || (!is_within && copy.id != range.base)) continue;
    const auto manifest = states.LoadManifest(copy).IgnoreError("its recipients stay unknown");
    if (manifest && !manifest->stored->recipients.empty()) {
      keys.insert(Join(manifest->stored->recipients, " or "));
    }
  }
  return {keys.begin(), keys.end()};
}

Result<archive::Coverage> FindRanges(const config::ClusterConfig& cluster, StoreRanges& place,
                                     const offsite::FetchOptions& fetch, const Env& env) {
  const std::string& destination = place.destination;
  if (destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const auto states, ArchivedStates::Open({.cluster = cluster}, env));
    WARDEN_ASSIGN_OR_RETURN(archive::Inspection found, InspectLocalArchive(*states, cluster, env));
    for (const std::string& fault : found.damaged_backups) env.progress.Note(fault);
    AddLoneBackups(states->reader(), found.intact_backups, found.coverage);
    return found.coverage;
  }
  const offsite::DestinationStore known(env.files, cluster.backup->directory, destination);
  WARDEN_RETURN_IF_ERROR(
      offsite::CheckIsMounted(*FindDestination(*cluster.backup, destination), known, env.files));
  WARDEN_ASSIGN_OR_RETURN(const auto states,
                          ArchivedStates::OpenOnly(cluster, destination, fetch, env));
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* copies, states->Backups());
  const archive::ArchiveReader& reader = states->reader();
  const std::string not_used = "not used at " + destination + ": ";
  for (const std::string& complaint : states->complaints()) {
    env.progress.Note(not_used + complaint);
  }
  for (const archive::CloneBranch& branch : reader.branches()) {
    env.progress.Note("not listed at " + destination + ": a second timeline, recorded from " +
                      FormatTime(branch.from) + " to " + FormatTime(branch.to));
  }
  if (!reader.refusal().ok()) env.progress.Note("not used: " + reader.refusal().message());
  archive::Coverage coverage = archive::FindCoverage(reader, *copies);
  std::erase_if(coverage.ranges, [&](const archive::Range& range) {
    const Status admitted = reader.Admit(*reader.listing().Find(range.chain));
    if (!admitted.ok()) env.progress.Note("not used: " + admitted.message());
    return !admitted.ok();
  });
  place.is_shared = archive::JoinConcurrentRanges(reader.listing(), coverage);
  AddLoneBackups(reader, *copies, coverage);
  for (const archive::Range& range : coverage.ranges)
    place.recipients.push_back(ListRecipients(range, *states, *copies));
  return coverage;
}

VerifiedArchive VerifyRemoteArchive(const config::ClusterConfig& cluster,
                                    const config::DestinationConfig& destination,
                                    const Files::Path& identity_file, const Env& env) {
  VerifiedArchive verified{.destination = destination.name};
  const config::BackupConfig& backup = *cluster.backup;
  const archive::ArchiveStore store(env.files, backup.directory);
  const auto check = [&]() -> Result<archive::CheckReport> {
    WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(backup.manifest_key_file));
    offsite::Destination place(offsite::CopySourceOf(cluster), destination, env.files);
    WARDEN_RETURN_IF_ERROR(LookInTime(place, kReportAnswerTime, env));
    const archive::ArchiveDestination remote(store, backup.directory, destination, keys);
    return remote.Check(remote.LoadState(), {.identity_file = identity_file},
                        {.at = SteadyTime::max(), .stop = env.stop});
  };
  const Result<archive::CheckReport> report = check();
  if (!report.ok()) {
    verified.findings = {"cannot be checked: " + report.error().message()};
    return verified;
  }
  verified.checked = report->checked;
  verified.unchecked = report->unchecked;
  verified.findings = report->faults;
  std::ranges::copy(report->awaited, std::back_inserter(verified.findings));
  for (const std::string& repair : report->repairs)
    verified.findings.push_back("repaired: " + repair);
  return verified;
}

}  // namespace

std::vector<StoreRanges> ListRanges(const config::ClusterConfig& cluster, const std::string& only,
                                    const offsite::FetchOptions& fetch, const Env& env) {
  std::vector<StoreRanges> places;
  const auto add = [&](const std::string& name) {
    StoreRanges& place = places.emplace_back(StoreRanges{.destination = name});
    Result<archive::Coverage> coverage = FindRanges(cluster, place, fetch, env);
    place.failure = coverage.status();
    if (coverage.ok()) place.coverage = *std::move(coverage);
    place.recipients.resize(place.coverage.ranges.size());
  };
  if (only.empty()) add("");
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    if (!only.empty() && only != destination.name) continue;
    add(destination.name);
    if (only.empty() && places.back().is_shared)
      archive::DropCoveredGaps(places.back().coverage, places.front().coverage);
    if (!only.empty() || offsite::AbilitiesOf(destination).must_read || places.back().failure.ok())
      continue;
    env.progress.Note(destination.name +
                      " is not listed, because it is put_only and cannot be read: " +
                      places.back().failure.message());
    places.pop_back();
  }
  return places;
}

std::vector<VerifiedArchive> VerifyArchive(const config::ClusterConfig& cluster,
                                           const std::string& only,
                                           const Files::Path& identity_file, const Env& env) {
  const archive::ArchiveStore store(env.files, cluster.backup->directory);
  if (const Status local = archive::CheckNewestChainIsLocal(*cluster.backup, env.files);
      !local.ok()) {
    return {
        {.findings = {
             local.message() +
             "; `restore plan --destination` reads it there, and the daemon begins a new chain"}}};
  }
  if (env.files.Stat(store.directory()).status().code() == Code::kNotFound) return {};
  std::vector<VerifiedArchive> places(1);
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    if (!only.empty() && only != destination.name) continue;
    if (!offsite::AbilitiesOf(destination).can_repair) {
      env.progress.Note("the archive at " + destination.name +
                        " is not checked: it is put_only; --destination " + destination.name +
                        " reads it");
    } else {
      places.push_back(VerifyRemoteArchive(cluster, destination, identity_file, env));
    }
  }
  // The local check runs after the repairs, so it reports only the remaining damage.
  const auto states = ArchivedStates::Open({.cluster = cluster}, env);
  const Result<archive::Inspection> local =
      states.ok() ? InspectLocalArchive(**states, cluster, env) : states.error();
  if (!local.ok()) {
    places.front().findings = {"cannot be checked: " + local.error().message()};
    return places;
  }
  const archive::ArchiveListing& listing = (*states)->reader().listing();
  places.front().checked = local->checked;
  places.front().findings = archive::Summarize(listing, *local).holes;
  for (const archive::Chain& chain : listing.chains) {
    if (chain.quarantined.empty()) continue;
    places.front().findings.push_back("chain " + chain.id +
                                      " is in quarantine: " + chain.quarantined);
  }
  return places;
}

}  // namespace warden::recovery_point
