#include "exporter/history/deletions.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/history/events.h"
#include "exporter/kubernetes/object.h"

namespace warden::history {
namespace {

using deletions::Deletion;
using deletions::DeletionIncident;

constexpr std::chrono::hours kAmbiguityWindow{24};

std::string DescribeIncident(const DeletionIncident& incident, bool has_times) {
  return incident.id + " (" + incident.Describe() +
         (has_times ? ", from " + Absolute(incident.began) + ")" : ")");
}

// The deletions of each incident, by its id.
class DeletionsByIncident {
 public:
  // There can be millions of routine deletions, so only the newest and those at revision `pinned`
  // are kept.
  explicit DeletionsByIncident(std::int64_t pinned = 0) : pinned_(pinned) {}

  void Add(const Deletion& deletion, const DeletionIncident& incident) {
    constexpr std::size_t kRoutineKept = 4'000;
    const auto [own, is_new] = by_incident_.try_emplace(incident.id);
    own->second.push_back(deletion);
    if (deletion.revision == pinned_ || !incident.is_routine) kept_.insert(incident.id);
    if (!is_new || !incident.is_routine) return;
    routine_.push_back(incident.id);
    if (routine_.size() <= kRoutineKept) return;
    if (!kept_.contains(routine_.front())) by_incident_.erase(routine_.front());
    routine_.pop_front();
  }
  const std::vector<Deletion>& Of(const DeletionIncident& incident) {
    return by_incident_[incident.id];
  }

 private:
  std::int64_t pinned_;
  std::map<std::string, std::vector<Deletion>> by_incident_;
  std::deque<std::string> routine_;
  std::set<std::string> kept_;
};

struct DeletionTimes {
  std::vector<std::pair<std::int64_t, WallTime>> samples;  // about one sample per minute
  std::int64_t last = 0;
};

// Finds when selected keys were deleted. The index lets this search skip most segments.
Result<DeletionTimes> FindDeletionTimes(ChangeLog& log, const kubernetes::Selector& selector,
                                        const kubernetes::EncryptionKeys& encryption) {
  DeletionTimes found;
  const auto note = [&](const Change& change) {
    const mvcc::Record& record = change.record;
    std::string buffer;
    if (!record.is_tombstone &&
        !kubernetes::IsBeingDeleted(encryption.Open(record.key, record.value, buffer))) {
      return;
    }
    found.last = record.revision.main;
    const WallTime time = change.time.value_or(WallTime());
    if (found.samples.empty() || time - found.samples.back().second > std::chrono::minutes(1)) {
      found.samples.emplace_back(found.last, time);
    }
  };
  const KeyTest matches = [&](std::string_view key) { return selector.Matches(key); };
  WARDEN_RETURN_IF_ERROR(VisitChanges(log, log.wanted(), matches, note));
  return found;
}

// Without timestamps, only a large number of revisions between two deletions separates them. In a
// quiet cluster, one incident can therefore span weeks. Returns nothing for a single request.
std::string DescribeJoinedRequests(const std::vector<Deletion>& deletions) {
  std::map<std::int64_t, std::size_t> keys_by_revision;
  for (const Deletion& each : deletions) ++keys_by_revision[each.revision];
  if (keys_by_revision.size() < 2) return "";
  constexpr std::size_t kListedMax = 5;
  std::vector<std::string> listed;
  for (const auto& [revision, count] : keys_by_revision) {
    if (listed.size() == kListedMax) listed.erase(listed.begin() + 2);
    listed.push_back(fmt::format("{} ({})", revision, Count(count, "key")));
  }
  if (keys_by_revision.size() > kListedMax) listed[2] = "...";
  return fmt::format(
      "warning: a snapshot has no timestamps, so the incident joins {} deletions that may be "
      "unrelated, at revisions {}. To leave out those up to a revision, select the keys and use "
      "--at-revision",
      keys_by_revision.size(), Join(listed, ", "));
}

// An encrypted value can have a deletionTimestamp that cannot be seen, so such a key gets the value
// from before the incident, or its first value.
Result<DeletedKeys> ReadLastValues(ChangeLog& log, const DeletionIncident& incident,
                                   const std::vector<Deletion>& deletions) {
  DeletedKeys found{.incident = incident};
  std::map<std::string_view, const Deletion*> first;
  std::map<std::string_view, const Deletion*> repeated;  // the last one, if there are several
  for (const Deletion& each : deletions) {
    if (!first.emplace(each.key, &each).second) repeated[each.key] = &each;
    found.keys.insert(each.key);
  }
  if (!repeated.empty()) {
    found.notes.push_back(fmt::format(
        "the incident deleted {} more than once, such as {}; using the last value of a plain key "
        "and the original of a Kubernetes object; `keys history` lists the other versions",
        Count(repeated.size(), "key"), mvcc::PrintableKey(repeated.begin()->first)));
  }
  const auto take = [&](const Change& change) {
    const mvcc::Record& record = change.record;
    // A recreated object is often empty, and its volumes and dependents refer to the original UID.
    const bool uses_last =
        repeated.contains(record.key) && !kubernetes::ParseObjectKey(record.key, record.value);
    const Deletion& deletion = uses_last ? *repeated.at(record.key) : *first.at(record.key);
    if (!found.began && record.revision.main == first.at(record.key)->revision)
      found.began = change.time;
    const bool counts = !deletion.is_encrypted || record.version <= 1;
    if (!record.is_tombstone && record.revision.main < deletion.revision && counts) {
      found.later_values.insert_or_assign(deletion.key, mvcc::OwnedRecord(record));
    }
  };
  const KeyTest is_deleted = [&](std::string_view key) { return first.contains(key); };
  WARDEN_RETURN_IF_ERROR(
      VisitChanges(log, {incident.first_revision, incident.last_revision}, is_deleted, take));
  const std::string joined = found.began ? "" : DescribeJoinedRequests(deletions);
  if (!joined.empty()) found.notes.push_back(joined);
  return found;
}

// An incident can include unrelated deletions, so its start and size are given only if all of it is
// selected.
std::string DescribeChosen(const DeletedKeys& chosen, bool has_times) {
  const std::size_t count = chosen.keys.size();
  if (count >= chosen.incident.keys)
    return "the last deletion is incident " + DescribeIncident(chosen.incident, has_times);
  std::string text = count == 1 ? mvcc::PrintableKey(*chosen.keys.begin()) + " was deleted"
                                : Count(count, "selected key") + " were deleted";
  if (chosen.began)
    text += (count == 1 ? " at " : " starting at ") + Absolute(RoundUpChangeTime(*chosen.began));
  return text + " in incident " + chosen.incident.id + ", whose other keys are not selected";
}

// The incidents with selected keys, and which of these keys have not been written again.
struct Candidates {
  Incidents incidents;
  DeletionsByIncident by_incident;
  std::map<std::string, std::string, std::less<>> missing;  // the id of the incident of each key
};

Result<Candidates> FindCandidates(ChangeLog& log, Revisions wanted,
                                  const kubernetes::Selector& selector,
                                  const kubernetes::EncryptionKeys& encryption) {
  Candidates found;
  const auto add = [&](const Deletion& deletion, const DeletionIncident& incident) {
    if (!selector.Matches(deletion.key)) return;
    found.by_incident.Add(deletion, incident);
    if (!incident.is_routine) found.missing[deletion.key] = incident.id;
  };
  const auto note = [&](const Change& change) {
    const auto missing = found.missing.find(change.record.key);
    if (missing != found.missing.end() && change.record.version == 1) found.missing.erase(missing);
  };
  WARDEN_ASSIGN_OR_RETURN(found.incidents, ReplayIncidents(log, wanted, encryption, {add, note}));
  std::erase_if(found.incidents.all,
                [&](const DeletionIncident& each) { return found.by_incident.Of(each).empty(); });
  return found;
}

// Returns notes about other incidents whose selected keys are still missing. Fails if one of them
// makes the choice ambiguous.
Result<std::vector<std::string>> CheckAmbiguity(Candidates& found, const DeletionIncident& newest) {
  constexpr std::size_t kNamedMax = 5;
  std::map<std::string_view, std::size_t> missing;
  for (const auto& each : found.missing) ++missing[each.second];
  std::vector<DeletionIncident> others;
  std::ranges::copy_if(found.incidents.all, std::back_inserter(others),
                       [&](const DeletionIncident& each) {
                         return each.id != newest.id && missing.contains(each.id);
                       });
  const bool is_ambiguous = std::ranges::any_of(others, [&](const DeletionIncident& each) {
    return newest.began - each.ended <= kAmbiguityWindow &&
           2 * missing[each.id] > found.by_incident.Of(newest).size();
  });
  deletions::SortByWeight(others);
  std::vector<std::string> names;
  for (const DeletionIncident& each : others) {
    if (names.size() < kNamedMax)
      names.push_back(DescribeIncident(each, found.incidents.has_times));
  }
  if (others.size() > kNamedMax)
    names.push_back(std::to_string(others.size() - kNamedMax) + " more");
  if (is_ambiguous) {
    return Status(Code::kFailedPrecondition,
                  "several incidents deleted these keys; the newest is " +
                      DescribeIncident(newest, found.incidents.has_times) + ", preceded by " +
                      Join(names, ", "),
                  "choose one with --incident ID");
  }
  if (names.empty()) return std::vector<std::string>();
  return std::vector<std::string>{"other incidents also deleted selected keys: " +
                                  Join(names, ", ")};
}

}  // namespace

Result<Incidents> ListIncidents(ChangeLog& log, const kubernetes::Selector& selector,
                                const kubernetes::EncryptionKeys& encryption) {
  if (selector.empty()) return ReplayIncidents(log, log.wanted(), encryption);
  WARDEN_ASSIGN_OR_RETURN(const DeletionTimes times, FindDeletionTimes(log, selector, encryption));
  if (times.samples.empty()) return Incidents();
  WARDEN_ASSIGN_OR_RETURN(
      Candidates found,
      FindCandidates(log, {times.samples.front().first, times.last}, selector, encryption));
  return std::move(found.incidents);
}

Result<DeletedKeys> FindIncident(ChangeLog& log, const std::string& id,
                                 const kubernetes::EncryptionKeys& encryption) {
  const std::optional<std::int64_t> revision = deletions::RevisionOfIncident(id);
  if (!revision) {
    return Status(
        Code::kInvalidArgument,
        "--incident: " + ToSingleLine(id, 64) + " is not an incident ID, such as 48211-9f3e",
        {"", {"keys history", {"--deleted"}}, " lists them"});
  }
  DeletionsByIncident by_incident(*revision);
  std::optional<std::string> named_key;
  const auto note = [&](const Change& change) {
    const mvcc::Record& record = change.record;
    if (record.revision.main == *revision &&
        deletions::MakeIncidentId(*revision, record.key) == id) {
      named_key = record.key;
    }
  };
  WARDEN_ASSIGN_OR_RETURN(
      const Incidents incidents,
      ReplayIncidents(log, {*revision, *revision}, encryption,
                      {std::bind_front(&DeletionsByIncident::Add, &by_incident), note}));
  // With the API server's encryption keys, a deletion may turn out to begin before the ID's
  // revision.
  const auto is_named = [&](const Deletion& each) {
    return each.key == named_key && each.revision <= *revision;
  };
  for (auto each = incidents.all.rbegin(); each != incidents.all.rend(); ++each) {
    if (std::ranges::none_of(by_incident.Of(*each), is_named)) continue;
    WARDEN_ASSIGN_OR_RETURN(DeletedKeys found, ReadLastValues(log, *each, by_incident.Of(*each)));
    found.notes.insert(found.notes.begin(),
                       "incident " + DescribeIncident(*each, incidents.has_times));
    return found;
  }
  const bool is_gone = log.parts().empty() || *revision < log.parts().front().first;
  const std::string cause = fmt::format("incident {} is not in the history", id);
  if (is_gone) {
    return Status(Code::kNotFound, cause + ", which begins later",
                  "pass an earlier backup with --from, and specify the keys");
  }
  return Status(Code::kNotFound, cause,
                {"", {"keys history", {"--deleted"}}, " lists the incidents"});
}

Result<DeletedKeys> ChooseIncident(ChangeLog& log, const kubernetes::Selector& selector,
                                   const kubernetes::EncryptionKeys& encryption) {
  WARDEN_ASSIGN_OR_RETURN(const DeletionTimes times, FindDeletionTimes(log, selector, encryption));
  Candidates found;
  const auto has_only_routine = [&] {
    return std::ranges::all_of(found.incidents.all, &DeletionIncident::is_routine);
  };
  // The search begins with the last day, because a longer replay is slow.
  const auto recent = std::ranges::find_if(times.samples, [&](const auto& each) {
    return times.samples.back().second - each.second <= kAmbiguityWindow;
  });
  if (recent != times.samples.end()) {
    WARDEN_ASSIGN_OR_RETURN(found,
                            FindCandidates(log, {recent->first, times.last}, selector, encryption));
  }
  if (recent != times.samples.begin() && has_only_routine()) {
    WARDEN_ASSIGN_OR_RETURN(found, FindCandidates(log, {times.samples.front().first, times.last},
                                                  selector, encryption));
  }
  const bool has_left_routine_out =
      !has_only_routine() &&
      std::erase_if(found.incidents.all, std::mem_fn(&DeletionIncident::is_routine)) > 0;
  if (found.incidents.all.empty()) {
    return Status(Code::kNotFound,
                  "no deletion of these keys is known; events, keys with leases and finished pods "
                  "do not count",
                  "for a key that was overwritten, use --before-change. For any earlier state, use "
                  "--at-revision or --from; `keys history` lists the changes");
  }
  const DeletionIncident newest = *std::ranges::max_element(
      found.incidents.all, {},
      [&](const DeletionIncident& each) { return found.by_incident.Of(each).front().revision; });
  WARDEN_ASSIGN_OR_RETURN(std::vector<std::string> notes, CheckAmbiguity(found, newest));
  WARDEN_ASSIGN_OR_RETURN(DeletedKeys keys,
                          ReadLastValues(log, newest, found.by_incident.Of(newest)));
  notes.insert(notes.begin(), DescribeChosen(keys, found.incidents.has_times));
  if (has_left_routine_out) {
    notes.emplace_back(
        "routine deletions of selected keys are skipped; `keys history --deleted` with the same "
        "names lists them");
  }
  keys.notes.insert(keys.notes.begin(), notes.begin(), notes.end());
  return keys;
}

}  // namespace warden::history
