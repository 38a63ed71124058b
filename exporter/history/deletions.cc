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
// Without times, the distance of two revisions stands for the time between them.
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
  for (const auto& each : incident.prefixes) {
    if (incident.has_other_keys) seen.insert("/" + each.first);
  }
  return seen.size() > before;
}

}  // namespace

Result<Incidents> ListIncidents(ChangeLog& log, const kubernetes::Selector& selector,
                                const kubernetes::EncryptionKeys& encryption) {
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
    WARDEN_RETURN_IF_ERROR(log.Visit(part, matters, add));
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
                                                   const recovery_point::Tools& tools) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ChangeLog> log, OpenChangeLog(request, {}, tools));
  WARDEN_ASSIGN_OR_RETURN(const Incidents incidents, ListIncidents(*log, selector, encryption));
  for (const std::string& remark : log->remarks()) tools.progress.Note(remark);
  WARDEN_RETURN_IF_ERROR(log->damage());
  WARDEN_ASSIGN_OR_RETURN(const LastDeletion last, ChooseLastDeletion(incidents));
  for (const std::string& remark : last.remarks) tools.progress.Note(remark);
  request.target = {.revision = last.revision};
  return request;
}

}  // namespace warden::history
