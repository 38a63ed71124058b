// The part of survey.h that looks at the backups.
#include <algorithm>
#include <set>
#include <utility>

#include "exporter/archive/moment_text.h"
#include "exporter/base/text.h"
#include "exporter/recover/survey.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recover {
namespace {

// Older histories do not help to tell what has happened to the members.
constexpr std::size_t kHistoriesMax = 3;

Result<std::vector<StoredState>> ListHistories(const Options& options,
                                               const std::string& destination, const Tools& tools) {
  const Files::Path& catalogue = options.cluster.backup->directory;
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting,
                          recovery_point::EnterCatalogue(tools.files, catalogue));
  recovery_point::ArchiveAccess access{
      .cluster = options.cluster, .destination = destination, .fetch = options.source.fetch};
  std::unique_ptr<TemporaryDirectory> scratch;
  if (!destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(scratch, TemporaryDirectory::Create(tools.files, ScratchDirectory()));
    access.scratch = scratch->path();
    access.reads_catalogue = false;
    access.search = offsite::CopySearch();
  }
  WARDEN_ASSIGN_OR_RETURN(const auto states, recovery_point::ArchivedStates::Open(access, tools));
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Manifest>* backups, states->Backups());
  const backup::Manifest* latest = archive::FindLatestBase(*backups, tools.clock.Now());
  std::vector<const backup::Manifest*> bases = {latest};
  for (const backup::Manifest& each : *backups) bases.push_back(&each);
  std::vector<StoredState> found;
  std::set<archive::Era> seen;
  for (const backup::Manifest* base : bases) {
    if (base == nullptr || !base->verified() || found.size() == kHistoriesMax) continue;
    const archive::Era era = states->reader().EraOf(*base);
    const std::int64_t revision = base->revision.value_or(base->revision_before);
    // Without an archive, only the revisions show that the cluster has gone back.
    const bool is_ahead = !found.empty() && revision > found.back().revision;
    if (!seen.insert(era).second && !is_ahead) continue;
    const archive::EraEnd end = archive::FindEraEnd(states->reader(), era);
    found.push_back({.destination = destination,
                     .cluster_id = base->cluster_id,
                     .revision = std::max(revision, end.revision),
                     .time = end.revision >= revision ? end.time : base->started,
                     .backup_id = base->id,
                     .has_archive = end.revision > revision,
                     .is_latest = base == latest,
                     .members = MembersOf(states->Complete(*base).members)});
  }
  if (!found.empty()) return found;
  const auto& complaints = states->complaints();
  return Status(Code::kNotFound, complaints.empty() ? "no backup" : complaints.front());
}

}  // namespace

std::vector<StoredState> FindStoredStates(const Options& options, const Tools& tools) {
  if (!options.cluster.backup) return {};
  std::vector<std::string> places = {""};
  for (const config::DestinationConfig& each : options.cluster.backup->destinations) {
    if (!each.put_only) places.push_back(each.name);
  }
  std::vector<StoredState> all;
  for (const std::string& place : places) {
    Result<std::vector<StoredState>> found = ListHistories(options, place, tools);
    if (found.ok()) std::ranges::move(*found, std::back_inserter(all));
    if (found.ok()) continue;
    all.push_back({.destination = place, .failure = ToSingleLine(found.error().message())});
  }
  return all;
}

}  // namespace warden::recover
