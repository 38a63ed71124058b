// Decides which timeline the user means by "latest", a backup ID, a time or a revision, and whether
// that is in doubt. Every command gets its answer here.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/recovery_point/recovery_point.h"
#include "exporter/recovery_point/timelines.h"

namespace warden::recovery_point {

struct Resolution {
  // nullopt if the words need no timeline: they name a state within a backup, or a target that no
  // two current timelines share. Also nullopt if no location has a usable backup.
  std::optional<Timeline> timeline = {};
  std::optional<backup::Manifest> backup = {};  // the newest backup of `timeline`
  // If `timeline` is at a destination because it is newer there: what this host has instead.
  std::optional<Timeline> local = {};
  // If not ok, `timeline` is only a guess, and the remedy lists the choices.
  Status doubt = {};
  Findings remarks = {};
  // The request's destination, opened so that the search need not list it again; may be null.
  std::shared_ptr<ArchivedStates> listed = {};
};

// What to look up at the timeline's location for the user's `name`. "latest" stays as it is if it
// means the newest backup there, because that lookup also reports newer backups that are unusable.
inline std::string BackupOn(const std::optional<Timeline>& timeline, const std::string& name) {
  return timeline && !timeline->has_newest_backup ? timeline->backup_id : name;
}

// The request's cluster must have a backup section. Reads no snapshot, and contacts a destination
// only if it may have something that this host lacks. Fails only if it is cancelled.
Result<Resolution> Resolve(const Request& request, const Env& env);
// Like Resolve, for a command about one backup. Reports a doubt as a warning.
Result<Resolution> ResolveAndWarn(const Request& request, const Env& env);
// The same, but returns the backup. If only a destination has it, its form is kOffloaded.
Result<backup::Manifest> ResolveBackup(const config::ClusterConfig& cluster,
                                       const std::string& name, const Env& env);

// How the request's command spells a choice of the end of a timeline.
ChoiceSyntax SyntaxOf(const Request& request);
// Turns a doubt into the warning of a command that only reads.
Finding WarnOfDoubt(const Status& doubt);

// Returns a warning for each other timeline that the user should know about, now that the one with
// this backup was chosen.
Findings WarnOfOtherTimelines(const std::vector<ListedTimeline>& timelines,
                              const std::string& backup_id, const Request& request, const Env& env);

// What "latest" means on a new host, which has only the destination.
struct Latest {
  std::vector<Timeline> candidates = {};  // empty without a backup; several if in doubt
  Status doubt = {};                      // the refusal of `recover`, if any
  // The rest describes the first candidate.
  bool is_own = false;          // it is the timeline that this backup directory records
  WallTime restorable_until{};  // as far as the listed segments lead from its newest backup
  std::string last_chain = {};  // the ID of the chain that reaches furthest; may be empty
};
// Downloads a few manifests and segments, but no snapshot. Works without the private key.
Result<Latest> ResolveLatestAt(const config::ClusterConfig& cluster, const std::string& destination,
                               const offsite::FetchOptions& fetch, const Env& env);

}  // namespace warden::recovery_point
