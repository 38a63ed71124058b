#include "exporter/recovery_point/search.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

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
    if (request_.timeline && !request_.timeline->destination.empty()) {
      return TryDestinations({Code::kNotFound, request_.timeline->Name() + " was not found"});
    }
    Result<Location> local = Try("");
    if (local.status().code() != Code::kNotFound) return local;
    return TryDestinations(local.error());
  }

 private:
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
    std::stable_partition(
        ordered.begin(), ordered.end(), [&](const config::DestinationConfig* each) {
          return request_.timeline && each->name == request_.timeline->destination;
        });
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
