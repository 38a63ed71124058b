#include "exporter/recovery_point/search.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

// Whether the local backups or the local archive have reached the state of this copy.
bool IsReachedLocally(const Request& request, const backup::Brief& copy, const Env& env) {
  const auto states = ArchivedStates::Open({.cluster = *request.cluster}, env);
  if (!states.ok()) return false;
  const auto backups = (*states)->Backups();
  if (!backups.ok()) return false;
  const backup::Brief* base = archive::FindLatestBase(**backups, env.clock.Now());
  if (base == nullptr || base->cluster_id != copy.cluster_id) return false;
  const archive::ArchiveReader& reader = (*states)->reader();
  const archive::History history(reader, reader.EraOf(*base));
  return base->revision <= copy.revision && copy.revision <= history.Reach(*base->revision);
}

// A silent destination would otherwise hold up the search for minutes.
Status CheckResponds(const config::ClusterConfig& cluster,
                     const config::DestinationConfig& destination, const Env& env) {
  offsite::Destination remote(offsite::CopySourceOf(cluster), destination, env.files);
  const Status probed = LookInTime(remote, kReportAnswerTime, env);
  return offsite::IsAboutDestination(probed.code()) ? probed : Status();
}

class CatalogSearch {
 public:
  CatalogSearch(Request request, const Locator& locate, const Env& env, Location start)
      : request_(std::move(request)),
        locate_(locate),
        env_(env),
        catalog_(*request_.cluster->backup, env.files),
        start_(std::move(start)) {
    start_.copies = catalog_.ListOffsiteOnly();
  }

  Result<Location> Run() {
    const bool wants_newest = request_.source == kLatest && !request_.target.given();
    if (wants_newest) catalog_.AddReplicas(*request_.cluster, env_);
    const backup::Brief* newer =
        wants_newest ? catalog_.FindLatestOffsite(env_.clock.Now()) : nullptr;
    if (newer != nullptr && !IsReachedLocally(request_, *newer, env_)) return PreferOffsite(*newer);

    Result<Location> local = Try("");
    if (local.ok() && wants_newest) WarnOfForeignCopy(*local);
    if (local.status().code() != Code::kNotFound) return local;
    return TryDestinations(local.error());
  }

 private:
  void WarnOfForeignCopy(Location& found) const {
    const backup::Brief* foreign = catalog_.FindNewerForeign(env_.clock.Now());
    if (foreign == nullptr || IsReachedLocally(request_, *foreign, env_)) return;
    found.remarks.push_back(
        {.severity = Severity::kWarning,
         .subject = "backup",
         .found = fmt::format("another host has uploaded the newer backup {}, which is not known "
                              "to continue this host's history; to use it, specify its ID",
                              foreign->id)});
  }

  Result<Location> PreferOffsite(const backup::Brief& newer) {
    // At a destination, "latest" would be the foreign copy.
    if (catalog_.FindNewerForeign(env_.clock.Now()) != nullptr) {
      request_.source = newer.id;
      start_.is_latest = false;
    }
    Result<Location> offsite = TryDestinations(
        {Code::kNotFound, fmt::format("the backup directory does not have backup {}", newer.id)});
    request_.source = kLatest;
    start_.is_latest = true;
    if (offsite.ok()) WarnOfForeignCopy(*offsite);
    if (offsite.ok() || offsite.error().code() == Code::kCancelled) return offsite;
    Result<Location> local = Try("");
    if (local.status().code() == Code::kNotFound) return offsite;
    if (!local.ok()) return local;
    local->remarks.push_back({.severity = Severity::kWarning,
                              .subject = "backup",
                              .found = fmt::format("backup {} is newer, but cannot be fetched: {}",
                                                   newer.id, offsite.error().message())});
    return local;
  }

  // An empty name means the backup directory alone.
  Result<Location> Try(const std::string& destination) {
    Request request = request_;
    request.destination = destination;
    Location found = start_;
    found.destination = destination;
    // What a destination really has replaces its index.
    std::set<std::string> searched = searched_;
    searched.insert(destination);
    found.elsewhere = catalog_.ListOffsiteStates(searched);
    found.elsewhere.insert(found.elsewhere.end(), states_.begin(), states_.end());
    const auto known = static_cast<std::ptrdiff_t>(found.elsewhere.size());

    Status located = locate_(request, env_, found);
    if (located.ok()) return found;
    if (std::ssize(found.elsewhere) > known) searched_ = std::move(searched);
    states_.insert(states_.end(), found.elsewhere.begin() + known, found.elsewhere.end());
    return located;
  }

  Destinations OrderDestinations() const {
    Destinations ordered = catalog_.DestinationsFor(request_.source);
    if (request_.source != kLatest || request_.target.given() || ordered.size() < 2) return ordered;
    // The indexes may have been lost together with the local backups.
    std::map<const config::DestinationConfig*, WallTime> newest;
    for (const config::DestinationConfig* each : ordered) {
      const auto remote = offsite::AskForCopies(*each, env_.After(kReportAnswerTime));
      if (remote.ok() && remote->newest) newest[each] = remote->newest->manifest.created;
      if (remote.ok()) continue;
      env_.progress.Note(fmt::format("warning: destination {} may have a newer backup: {}",
                                     each->name, ToSingleLine(remote.error().message())));
    }
    std::ranges::stable_sort(ordered, std::greater(),
                             [&](const auto* each) { return newest[each]; });
    return ordered;
  }

  Result<Location> TryDestinations(Status missing) {
    Status blocker;  // a destination has the state, but it cannot be used
    std::string others;
    bool has_outage = false;
    for (const config::DestinationConfig* destination : OrderDestinations()) {
      const std::string& name = destination->name;
      const Status responds = CheckResponds(*request_.cluster, *destination, env_);
      Result<Location> found = responds.ok() ? Try(name) : Result<Location>(responds);
      if (found.ok() && !blocker.ok()) env_.progress.Note("warning: " + blocker.message());
      if (found.ok() || found.error().code() == Code::kCancelled) return found;

      const Status& failure = found.error();
      const bool is_missing = failure.code() == Code::kNotFound;
      if (is_missing && searched_.contains(name)) {
        missing = failure;  // it also knows the states of the earlier locations
      } else if (is_missing) {
        others += "; " + ToSingleLine(failure.cause());
      } else if (failure.code() == Code::kUnavailable || !responds.ok() ||
                 (request_.target.given() && start_.is_latest && !searched_.contains(name))) {
        others += fmt::format("; destination {} could not be searched: {}", name,
                              ToSingleLine(failure.message()));
        has_outage = true;
      } else if (blocker.ok()) {
        blocker = failure;
      }
    }
    if (!blocker.ok()) return blocker;
    const backup::Brief* nearest = catalog_.FindNearestLocal(request_.source);
    if (has_outage && nearest != nullptr && backup::IsId(request_.source)) {
      missing = missing.WithRemedy("the nearest local backup is " + nearest->id);
    }
    return missing.WithCause(missing.cause() + others);
  }

  Request request_;
  const Locator& locate_;
  const Env& env_;
  BackupIndex catalog_;
  Location start_;
  std::set<std::string> searched_;  // the locations whose states are in `states_`
  std::vector<archive::KnownState> states_;
};

}  // namespace

Status SearchCatalog(const Request& request, const Locator& locate, const Env& env,
                     Location& found) {
  if (!request.destination.empty() || request.cluster->backup->destinations.empty()) {
    return locate(request, env, found);
  }
  WARDEN_ASSIGN_OR_RETURN(found, CatalogSearch(request, locate, env, found).Run());
  return {};
}

bool SearchOffsiteArchives(const Request& request, const Env& env,
                           const std::function<Status(const Request&)>& read) {
  if (!CanSearchOffsiteArchives(request)) return false;
  for (const config::DestinationConfig& each : request.cluster->backup->destinations) {
    Request narrowed = request;
    narrowed.destination = each.name;
    Status searched = each.encrypts() && request.fetch.identity_file.empty()
                          ? Status(Code::kInvalidArgument, "it is encrypted", "add --key-file FILE")
                          : CheckResponds(*request.cluster, each, env);
    if (searched.ok()) searched = read(narrowed);
    if (searched.ok() || env.stop.stop_requested()) return searched.ok();
    if (searched.code() == Code::kNotFound) continue;
    env.progress.Note(fmt::format("the archive at {} could not be searched: {}", each.name,
                                  ToSingleLine(searched.message())));
  }
  return false;
}

bool CanSearchOffsiteArchives(const Request& request) {
  const config::ClusterConfig* cluster = request.cluster;
  return request.source == kLatest && !request.is_plain_file && request.destination.empty() &&
         cluster != nullptr && cluster->backup && cluster->backup->archive &&
         !cluster->backup->destinations.empty();
}

}  // namespace warden::recovery_point
