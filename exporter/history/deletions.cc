#include "exporter/history/deletions.h"

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/kubernetes/resource.h"

namespace warden::history {
namespace {

using archive::Incident;

constexpr std::size_t kListedIncidentsMax = 2'000;
// Without times, the distance of two revisions replaces the time between them.
constexpr Milliseconds kTimeOfRevision{100};

std::string DescribeIncident(const Incident& incident, bool has_times) {
  return incident.Describe() + ", " +
         (has_times ? "at " + Absolute(incident.began) + " UTC, " : "") + "after revision " +
         std::to_string(incident.first_revision - 1);
}

// Returns whether the incident has a namespace or a prefix that `seen` lacked.
bool AddScopes(const Incident& incident, std::set<std::string>& seen) {
  const std::size_t before = seen.size();
  seen.insert(incident.namespaces.begin(), incident.namespaces.end());
  for (const std::string& prefix : incident.other_prefixes) seen.insert("/" + prefix);
  return seen.size() > before;
}

// An owner or a definition is deleted before the objects that go with it.
Status ExtendToCascade(ChangeLog& log, const kubernetes::EncryptionKeys& encryption,
                       LastDeletion& last) {
  constexpr std::int64_t kCascadeRevisions = 10'000;
  const std::int64_t first = last.revision + 1;
  WARDEN_ASSIGN_OR_RETURN(const Incidents near,
                          ListIncidents(log, {}, encryption, {first - kCascadeRevisions, first}));
  const auto cascade = std::ranges::find(near.all, first, &Incident::last_revision);
  if (cascade == near.all.end() || cascade->first_revision == first) return {};
  last.revision = cascade->first_revision - 1;
  last.remarks.push_back("it began with: " + DescribeIncident(*cascade, near.has_times));
  return {};
}

// Waits for an archive that is only a moment behind the cluster.
Result<std::unique_ptr<ChangeLog>> OpenUpTo(const recovery_point::Request& request,
                                            std::int64_t revision,
                                            const recovery_point::Tools& tools) {
  const bool has_daemon = request.cluster != nullptr && request.cluster->backup &&
                          request.cluster->backup->archive && request.source == "latest";
  const SteadyTime end = tools.clock.Steady() + Seconds(request.destination.empty() ? 3 : 15);
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<ChangeLog> log, OpenChangeLog(request, {}, tools));
    if (!has_daemon || log->LastRevision() >= revision || tools.clock.Steady() >= end ||
        tools.stop.stop_requested()) {
      return log;
    }
    Pause(Milliseconds(300), tools.stop);
  }
}

}  // namespace

Result<Incidents> ListIncidents(ChangeLog& log, const kubernetes::Selector& selector,
                                const kubernetes::EncryptionKeys& encryption, Revisions window) {
  archive::IncidentTracker tracker(encryption, kListedIncidentsMax);
  Incidents incidents;
  const KeyTest matters = [&](std::string_view key) {
    return key.starts_with(kubernetes::kNamespaces) || selector.Matches(key);
  };
  const ChangeVisitor add = [&](const Change& change) {
    incidents.has_times = change.time.has_value();
    const std::int64_t distance = change.record.revision.main - log.parts().front().first;
    const WallTime assumed(std::min<std::int64_t>(distance, 1L << 34) * kTimeOfRevision);
    tracker.Add(change.record, change.time.value_or(assumed), selector.Matches(change.record.key));
  };
  for (const Revisions& part : log.WantedParts()) {
    const Revisions cut{std::max(part.first, window.first), std::min(part.last, window.last)};
    if (cut.first <= cut.last) WARDEN_RETURN_IF_ERROR(log.Visit(cut, matters, add));
  }
  incidents.all = tracker.List();
  return incidents;
}

Result<LastDeletion> ChooseLastDeletion(const Incidents& incidents) {
  std::vector<Incident> all = incidents.all;
  if (!std::ranges::all_of(all, &Incident::is_routine)) {
    std::erase_if(all, [](const Incident& each) { return each.is_routine(); });
  }
  if (all.empty()) {
    return Status(Code::kNotFound,
                  "no deletion of these keys is known; events, keys with leases and finished pods "
                  "do not count; use `keys history` to see their changes, and --at-time or the id "
                  "of a backup for an earlier state");
  }
  Incident chosen = all.back();
  LastDeletion last{
      .remarks = {"the last deletion: " + DescribeIncident(chosen, incidents.has_times)}};
  std::set<std::string> scopes;
  AddScopes(chosen, scopes);
  all.pop_back();
  while (!all.empty() && chosen.began - all.back().ended <= archive::kIncidentPause &&
         AddScopes(all.back(), scopes)) {
    last.remarks.push_back("together with it: " +
                           DescribeIncident(all.back(), incidents.has_times));
    chosen.began = all.back().began;
    chosen.first_revision = all.back().first_revision;
    chosen.rewritten += all.back().rewritten;
    all.pop_back();
  }
  last.revision = chosen.first_revision - 1;
  if (chosen.rewritten > 0) {
    last.remarks.push_back(Count(chosen.rewritten, "key") +
                           " had a newer value than this state, written during the deletion; "
                           "`keys history` shows such writes");
  }
  if (!all.empty()) {
    last.remarks.push_back("this state lacks the keys of " + Count(all.size(), "earlier deletion") +
                           ", which `keys history --deleted` lists; the newest: " +
                           DescribeIncident(all.back(), incidents.has_times));
  }
  return last;
}

Result<recovery_point::Request> BeforeLastDeletion(recovery_point::Request request,
                                                   const kubernetes::Selector& selector,
                                                   const kubernetes::EncryptionKeys& encryption,
                                                   const recovery_point::Tools& tools,
                                                   const DeletionSearch& search) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ChangeLog> log,
                          OpenUpTo(request, search.living_revision, tools));
  WARDEN_ASSIGN_OR_RETURN(const Incidents incidents, ListIncidents(*log, selector, encryption));
  for (const std::string& remark : log->remarks()) tools.progress.Note(remark);
  WARDEN_RETURN_IF_ERROR(log->damage());
  Result<LastDeletion> chosen = ChooseLastDeletion(incidents);
  const std::string end = std::to_string(log->LastRevision());
  if (incidents.has_times && request.source == "latest" && !log->parts().empty() &&
      log->LastRevision() < search.living_revision) {
    std::string text = "the last deletion is unknown, because the archive ends at revision " + end +
                       " and the cluster is at revision " + std::to_string(search.living_revision) +
                       "; use --from latest --at-revision " + end + " for the end of the archive";
    if (chosen.ok()) {
      text += ", or --at-revision " + std::to_string(chosen->revision) +
              " for the state before the last deletion in it";
    }
    return Status(Code::kFailedPrecondition, text);
  }
  WARDEN_ASSIGN_OR_RETURN(LastDeletion last, std::move(chosen));
  if (search.with_cascade) WARDEN_RETURN_IF_ERROR(ExtendToCascade(*log, encryption, last));
  for (const std::string& remark : last.remarks) tools.progress.Note(remark);
  request.target = {.revision = last.revision};
  return request;
}

}  // namespace warden::history
