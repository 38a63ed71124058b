#include "exporter/history/before.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/history/events.h"
#include "exporter/recovery_point/search.h"

namespace warden::history {
namespace {

Result<std::unique_ptr<ChangeLog>> OpenLogUpTo(const recovery_point::Request& request,
                                               std::int64_t revision, const Env& env) {
  const bool has_daemon = request.cluster != nullptr && request.cluster->backup &&
                          request.cluster->backup->archive && request.source == "latest";
  const SteadyTime end = env.clock.Steady() + Seconds(request.destination.empty() ? 3 : 15);
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<ChangeLog> log,
                            OpenChangeLog(request, {}, env, UseOffsite::kIfNoLocalArchive));
    if (!has_daemon || log->LastRevision() >= revision || env.clock.Steady() >= end ||
        env.stop.stop_requested()) {
      return log;
    }
    Pause(Milliseconds(300), env.stop);
  }
}

Result<StateBefore> FindEvent(ChangeLog& log, recovery_point::Request request,
                              const EventSearch& search, const kubernetes::Selector& selector,
                              const kubernetes::EncryptionKeys& encryption,
                              std::vector<std::string>& notes) {
  request.timeline = log.timeline();
  if (search.is_for_change) {
    WARDEN_ASSIGN_OR_RETURN(const Event change, FindLastChange(log, selector, encryption));
    if (change.is_reversal && search.live_revision > 0) {
      return Status(Code::kFailedPrecondition,
                    "the last change to " + mvcc::PrintableKey(change.key) +
                        " was itself a revert to an earlier value",
                    "to reverse this, use `--from " + request.source + " --at-revision " +
                        std::to_string(change.revision - 1) +
                        " --changed`. `keys history` lists the earlier revisions");
    }
    notes = {"the last change to " + mvcc::PrintableKey(change.key) + " is revision " +
             std::to_string(change.revision) +
             (change.time ? ", made at " + Absolute(RoundUpChangeTime(*change.time)) : "")};
    request.target = {.revision = change.revision - 1};
    return StateBefore{std::move(request)};
  }
  WARDEN_ASSIGN_OR_RETURN(DeletedKeys deleted,
                          search.incident.empty() ? ChooseIncident(log, selector, encryption)
                                                  : FindIncident(log, search.incident, encryption));
  notes = deleted.notes;
  const auto selected = static_cast<std::size_t>(std::ranges::count_if(
      deleted.keys, [&](const std::string& key) { return selector.Matches(key); }));
  // The first remark describes the whole incident, which is misleading for a part of it.
  if (!selector.empty() && selected < deleted.keys.size()) {
    notes.front() =
        "the selection matches " + Count(selected, "key") + " of incident " + deleted.incident.id;
  }
  request.target = {.revision = deleted.incident.first_revision - 1};
  return StateBefore{std::move(request), std::move(deleted)};
}

// Says which changes after this revision the log lacks; empty if it has all of them.
std::string DescribeUnknownChanges(const ChangeLog& log, std::int64_t since,
                                   std::int64_t live_revision) {
  const std::string name = log.is_archive() ? "the archive" : "the newest backup";
  if (log.LastRevision() < live_revision) {
    return name + " ends at revision " + std::to_string(log.LastRevision()) +
           " and the cluster is at revision " + std::to_string(live_revision);
  }
  const std::vector<Revisions>& parts = log.parts();
  for (std::size_t i = 1; i < parts.size() && live_revision > 0; ++i) {
    const Revisions gap{parts[i - 1].last + 1, parts[i].first - 1};
    if (gap.first > gap.last || gap.last <= since) continue;
    return name + " is missing revisions " + std::to_string(gap.first) + " to " +
           std::to_string(gap.last);
  }
  return "";
}

Remedy AdviseOnUnknownChanges(const ChangeLog& log, const EventSearch& search) {
  if (!log.is_archive()) {
    return {"if etcd has not compacted it yet, run ",
            {"snapshot save", {"now.db"}},
            " immediately, and add --from now.db. To use the last one in a backup, add --from ID. "
            "To restore a backup's values, pass only --from ID"};
  }
  return std::string(log.LastRevision() < search.live_revision ? "start the daemon, or " : "") +
         (search.is_for_change ? "use --from latest with --at-time and --changed"
                               : "use --incident, or --from latest with --at-time");
}

Result<StateBefore> SearchLog(ChangeLog& log, const recovery_point::Request& request,
                              const EventSearch& search, kubernetes::Selector& selector,
                              const kubernetes::EncryptionKeys& encryption, const Env& env) {
  WARDEN_RETURN_IF_ERROR(DefineTypes(log, encryption, selector));
  std::vector<std::string> notes;
  Result<StateBefore> found = FindEvent(log, request, search, selector, encryption, notes);
  const Status named = found.status().code() == Code::kNotFound && search.incident.empty()
                           ? CheckNames(log, kubernetes::NameCheck(selector))
                           : Status();
  for (const std::string& note : log.notes()) env.progress.Note(note);
  WARDEN_RETURN_IF_ERROR(log.damage());
  const std::int64_t since =
      found.ok() ? found->request.target.revision.value_or(0) : log.LastRevision();
  const std::string unknown = DescribeUnknownChanges(log, since, search.live_revision);
  // A snapshot that the user has named is meant to be the whole history.
  if (!unknown.empty() && request.source == recovery_point::kLatest) {
    if (search.incident.empty()) {
      return Status(Code::kFailedPrecondition,
                    std::string("the last ") + (search.is_for_change ? "change" : "deletion") +
                        " is unknown, because " + unknown,
                    AdviseOnUnknownChanges(log, search));
    }
    if (log.is_archive()) notes.push_back(unknown + ", so the incident may include more keys");
  } else if (found.ok() && search.incident.empty() && search.live_revision == 0) {
    notes.push_back("changes after revision " + std::to_string(log.LastRevision()) +
                    " are not available here");
  }
  WARDEN_RETURN_IF_ERROR(named);
  for (const std::string& note : notes) env.progress.Note(note);
  if (found.ok()) found->request.known_base = log.VerifiedBaseOf(since);
  return found;
}

}  // namespace

Result<StateBefore> FindStateBefore(const recovery_point::Request& request,
                                    const EventSearch& search, kubernetes::Selector& selector,
                                    const kubernetes::EncryptionKeys& encryption, const Env& env) {
  // The event is usually recent, and must then not wait for a destination.
  WARDEN_ASSIGN_OR_RETURN(auto log, OpenLogUpTo(request, search.live_revision, env));
  Result<StateBefore> found = SearchLog(*log, request, search, selector, encryption, env);
  const Code code = found.status().code();
  const bool may_be_offsite = code == Code::kNotFound || code == Code::kDataLoss ||
                              (code == Code::kFailedPrecondition && log->lacks_changes());
  if (!may_be_offsite || !log->is_archive()) return found;
  log.reset();
  recovery_point::SearchOffsiteArchives(request, env, [&](const recovery_point::Request& narrowed) {
    WARDEN_ASSIGN_OR_RETURN(const auto offsite, OpenChangeLog(narrowed, {}, env));
    WARDEN_ASSIGN_OR_RETURN(StateBefore before,
                            SearchLog(*offsite, narrowed, search, selector, encryption, env));
    found = std::move(before);
    return Status();
  });
  return found;
}

}  // namespace warden::history
