#include "exporter/offsite/round.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "exporter/base/scratch_file.h"
#include "exporter/offsite/host_exchange.h"
#include "exporter/offsite/hosts.h"
#include "exporter/offsite/inspect.h"
#include "exporter/offsite/mounted.h"

namespace warden::offsite {
namespace {

Result<FoundCopy> ReadUncached(const Round& round, const RemoteManifests& manifests,
                               const std::string& id, const ListOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(std::string text, manifests.Read(id));
  WARDEN_ASSIGN_OR_RETURN(FoundCopy copy, ParseCopy(std::move(text), id, *round.listing));
  const DigestKeys& keys = round.destination.keys();
  WARDEN_RETURN_IF_ERROR(
      CheckOrigin(copy.manifest, backup::Prove(copy.text, keys), round.config(), options.unproven));
  // A cached manifest that cannot be read right now must not be overwritten.
  WARDEN_ASSIGN_OR_RETURN(const auto cached, IfPresent(round.store.Find(id)));
  if (cached) WARDEN_RETURN_IF_ERROR(CompareWithRecord(*cached, copy.manifest));

  const auto local = backup::ReadManifest(round.files(), round.directory(), id);
  if (!local.ok() || backup::IsForged(round.files(), round.directory(), id, keys)) return copy;
  WARDEN_RETURN_IF_ERROR(CompareWithRecord(*local, copy.manifest));
  if (options.updates_cache) {
    // A check may have dropped this copy from the cache so that it is uploaded again.
    WARDEN_RETURN_IF_ERROR(
        CheckCopy(copy.manifest, round.config(), true, round.Limit(local->size_bytes)));
  }
  return copy;
}

Status AddUncached(Round& round, const ListOptions& options) {
  Names ids;
  for (const auto& file : *round.listing) {
    const std::string id = IdOfManifest(file.first);
    if (id.empty() || round.copies.contains(id) || options.ignored.contains(id)) continue;
    ids.push_back(id);
  }
  if (ids.empty()) return {};
  // Once other hosts' manifests are cached, the claims should no longer depend on the cache.
  if (options.updates_cache) WARDEN_RETURN_IF_ERROR(round.store.SaveClaims(round.claims));
  std::ranges::reverse(ids);
  WARDEN_ASSIGN_OR_RETURN(const ClusterIds foreign_ids, round.destination.FindStrangers());
  const Rclone rclone = MakeRclone(round.config());
  const Files::Path scratch =
      options.updates_cache ? round.directory() / backup::kSpoolName : ScratchDirectory();
  RemoteManifests manifests(rclone, round.files(), scratch, round.Limit());
  manifests.Prefetch(ids);
  Status outage;
  for (const std::string& id : ids) {
    const Result<FoundCopy> copy =
        outage.ok() ? ReadUncached(round, manifests, id, options) : Result<FoundCopy>(outage);
    if (!copy.ok()) {
      if (IsAboutDestination(copy.error().code())) outage = copy.error();
      round.rejected[id] = copy.error();
      continue;
    }
    if (foreign_ids.contains(copy->manifest.cluster_id)) {
      round.rejected[id] = {Code::kFailedPrecondition, "it belongs to another cluster"};
      continue;
    }
    if (options.updates_cache) {
      WARDEN_RETURN_IF_ERROR(round.store.RecordText(id, copy->text));
    } else {
      round.uncached[id] = copy->manifest;
    }
    round.copies[id] = backup::Brief::Of(copy->manifest);
    // A lost copy can come back, for example from a versioned bucket.
    if (options.updates_cache && round.ledger.lost.contains(id)) {
      const Deadline deadline = round.Limit(copy->manifest.size_bytes);
      if (CheckCopy(copy->manifest, round.config(), true, deadline).ok())
        round.ledger.lost.erase(id);
    }
  }
  return {};
}

}  // namespace

Result<Round> Round::Begin(const CopySource& source, const config::DestinationConfig& config,
                           const CopyContext& context, const Deadline& deadline) {
  Round round{.context = context,
              .deadline = deadline,
              .destination = {source, config, context.env.files},
              .store = {context.env.files, source.directory, config.name}};
  round.ledger = round.store.ReadLedger();
  WARDEN_ASSIGN_OR_RETURN(round.claims, round.store.ReadClaims());
  WARDEN_ASSIGN_OR_RETURN(HostTable hosts,
                          HostTable::Load(context.env.files, source.directory, config.name));
  round.hosts = std::make_shared<HostTable>(std::move(hosts));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr cached,
                          round.store.summary().Read(backup::Freshness::kFiles));
  for (const backup::Brief& copy : cached->backups) round.copies[copy.id] = copy;
  return round;
}

Status Round::List(const ListOptions& options) {
  if (!destination.can_read()) return {};
  // The first upload creates a local directory.
  Result<SizesByName> sizes = SizesByName();
  if (!IsAbsent(config(), files())) sizes = ListDestination(config(), Limit());
  if (destination.IsForbidden(sizes.status())) return {};
  WARDEN_ASSIGN_OR_RETURN(listing, std::move(sizes));
  Status added = AddUncached(*this, options);
  for (const auto& [id, copy] : copies) ledger.Learn(destination.records(), copy);
  WARDEN_RETURN_IF_ERROR(ReadHostRecords(*this, options.updates_cache));
  return added;
}

Status Round::CheckListed(const backup::Brief& copy) const {
  return listing ? CompareWithListing(copy, *listing) : Status();
}

Result<backup::Manifest> Round::ManifestOf(const std::string& id) const {
  const auto found = uncached.find(id);
  if (found != uncached.end()) return found->second;
  return store.Find(id);
}

Result<std::vector<backup::Manifest>> Round::ListManifests() const {
  std::vector<backup::Manifest> manifests;
  for (auto each = copies.rbegin(); each != copies.rend(); ++each) {
    if (!CheckListed(each->second).ok()) continue;
    WARDEN_ASSIGN_OR_RETURN(auto manifest, IfPresent(ManifestOf(each->first)));
    if (!manifest) continue;  // the daemon has just pruned it
    backup::Brief marked = ledger.WithMarks(each->second);
    manifest->holds = std::move(marked.holds);
    manifest->quarantined = std::move(marked.quarantined);
    manifests.push_back(*std::move(manifest));
  }
  std::ranges::stable_sort(manifests, std::greater(), &backup::Manifest::created);
  return manifests;
}

Status Round::Forget(const std::string& id) {
  WARDEN_RETURN_IF_ERROR(store.Forget(id));
  copies.erase(id);
  return {};
}

Result<backup::SummaryPtr> Round::ReadLocal() const {
  return backup::SummaryCache::Of(files(), directory())->Read(backup::Freshness::kFiles);
}

Deadline Round::Limit(std::uint64_t bytes) const {
  constexpr std::uint64_t kBytesMax = std::uint64_t{1} << 40;
  constexpr std::uint64_t kBytesPerSecondMin = std::uint64_t{256} << 10;
  std::uint64_t rate = kBytesPerSecondMin;
  if (config().bandwidth_limit > 0) {
    rate = std::clamp<std::uint64_t>(config().bandwidth_limit / 2, 1, kBytesPerSecondMin);
  }
  // An upload may also be read back.
  const Seconds transfer(2 * std::min(bytes, kBytesMax) / rate);
  const Seconds limit =
      std::chrono::minutes(10) + std::min<Seconds>(transfer, std::chrono::days(365));
  return {.at = std::min<SteadyTime>(context.env.clock.Steady() + limit, deadline.at),
          .stop = deadline.stop};
}

void Round::Warn(std::string_view message, const Status& error) const {
  context.env.log.Log(LogLevel::kWarn, message,
                      {{"etcd_cluster", destination.source().cluster},
                       {"destination", config().name},
                       {"error", error}});
}

Result<Round> ReadDestination(const CopySource& source, const config::DestinationConfig& config,
                              const ListOptions& options, const CopyContext& context,
                              const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(Round round, Round::Begin(source, config, context, deadline));
  WARDEN_RETURN_IF_ERROR(round.destination.Admit(std::nullopt, round.Limit()));
  WARDEN_RETURN_IF_ERROR(round.List(options));
  return round;
}

}  // namespace warden::offsite
