#include "exporter/history/events.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <utility>

#include "exporter/history/replay.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"
#include "exporter/mvcc/key_table.h"

namespace warden::history {
namespace {

// A write whose previous value has not been found yet.
struct Write {
  std::size_t event = 0;
  std::string value;
  std::int64_t create_revision = 0;
  std::int64_t version = 0;
};

class EventCollector {
 public:
  EventCollector(const kubernetes::EncryptionKeys& encryption, std::size_t limit)
      : encryption_(encryption), limit_(limit) {}

  bool is_full() const { return events_.size() >= limit_; }
  bool is_waiting() const { return !waiting_.empty(); }
  bool WaitsFor(std::string_view key) const { return waiting_.contains(key); }
  std::int64_t oldest() const { return events_.back().revision; }

  // Adds the newest changes of a part, which must precede all parts added so far. `read` visits
  // them.
  Status AddPart(const std::function<Status(const ChangeVisitor&)>& read) {
    std::deque<std::pair<Event, Write>> newest;
    WARDEN_RETURN_IF_ERROR(read([&](const Change& change) {
      const mvcc::Record& record = change.record;
      newest.push_back(
          {{.key = std::string(record.key),
            .kind = record.is_tombstone ? Event::Kind::kDeleted : Event::Kind::kChanged,
            .revision = record.revision.main,
            .time = change.time,
            .is_late = change.is_late,
            .value_bytes = record.value.size()},
           {0, Open(record), record.create_revision, record.version}});
      if (newest.size() > limit_ - events_.size()) newest.pop_front();
    }));
    for (auto each = newest.rbegin(); each != newest.rend(); ++each) {
      Add(std::move(each->first), std::move(each->second));
    }
    return {};
  }

  // Accepts only the direct predecessor of a waiting write, so a gap cannot produce a wrong diff.
  void OfferPredecessor(const mvcc::Record& record) {
    if (record.is_tombstone) return;
    OfferPredecessor(record.key, {0, Open(record), record.create_revision, record.version});
  }

  std::vector<Event> Finish() {
    std::ranges::reverse(events_);
    return std::move(events_);
  }

 private:
  std::string Open(const mvcc::Record& record) const {
    std::string buffer;
    return std::string(encryption_.Open(record.key, record.value, buffer));
  }

  void Add(Event event, Write write) {
    write.event = events_.size();
    event.hash = mvcc::HashOf(write.value);
    event.is_encrypted = !kubernetes::EncryptionMark(write.value).empty();
    Event& added = events_.emplace_back(std::move(event));
    if (added.kind == Event::Kind::kDeleted) return;
    added.is_object =
        kubernetes::ParseObjectKey(added.key, write.value) &&
        !kubernetes::ParseObject(write.value).value_or(kubernetes::Object()).uid.empty();
    OfferPredecessor(added.key, write);
    if (write.version > 1) {
      waiting_[added.key] = std::move(write);
      return;
    }
    added.kind = Event::Kind::kCreated;
    const Result<kubernetes::Decoded> object = kubernetes::Decode(write.value);
    if (object.ok()) added.manager = kubernetes::FindManager({}, object->json);
  }

  void OfferPredecessor(std::string_view key, const Write& earlier) {
    const auto found = waiting_.find(key);
    if (found == waiting_.end()) return;
    const Write& later = found->second;
    if (earlier.create_revision != later.create_revision || earlier.version + 1 != later.version) {
      return;
    }
    Event& event = events_[later.event];
    event.is_unchanged = earlier.value == later.value;
    event.earlier_hash = mvcc::HashOf(earlier.value);
    const Result<kubernetes::Decoded> before = kubernetes::Decode(earlier.value);
    const Result<kubernetes::Decoded> after = kubernetes::Decode(later.value);
    if (before.ok() && after.ok()) {
      event.fields = kubernetes::ListChangedFields(before->json, after->json);
      event.manager = kubernetes::FindManager(before->json, after->json);
      if (kubernetes::IsBeingDeleted(later.value) && !kubernetes::IsBeingDeleted(earlier.value)) {
        event.kind = Event::Kind::kDeletionBegan;
      }
    }
    waiting_.erase(found);
  }

  const kubernetes::EncryptionKeys& encryption_;
  const std::size_t limit_;
  std::vector<Event> events_;  // the newest first
  std::map<std::string, Write, std::less<>> waiting_;
};

// Finds the values before the oldest events, between a base and these events, or in the base.
Status FindPredecessors(ChangeLog& log, EventCollector& collector) {
  const KeyTest waits = [&](std::string_view key) { return collector.WaitsFor(key); };
  const ChangeVisitor precede = [&](const Change& change) {
    collector.OfferPredecessor(change.record);
  };
  const std::int64_t base = log.BaseBefore(collector.oldest() - 1);
  for (auto part = log.parts().rbegin(); part != log.parts().rend(); ++part) {
    const Revisions own{std::max(part->first, base + 1), std::min(part->last, collector.oldest())};
    if (own.first > own.last || !collector.is_waiting()) continue;
    WARDEN_RETURN_IF_ERROR(log.Visit(own, waits, precede));
  }
  return collector.is_waiting() ? log.VisitBase(base, waits, precede) : Status();
}

// False for what controllers write: the status, some metadata, and an autoscaler's replica count.
bool MayBeUserChange(const Event& event) {
  if (event.is_unchanged) return false;
  if (!event.is_object || !event.fields) return true;
  const auto is_in = [](std::string_view field, std::string_view part) {
    return field.substr(0, field.find_first_of(".[")) == part;
  };
  const auto is_status = [&](const std::string& field) { return is_in(field, "status"); };
  const auto is_content = [&](const std::string& field) {
    const bool is_scaling = field == "spec.replicas" && event.manager == "kube-controller-manager";
    return !is_status(field) && !is_in(field, "metadata") && !is_scaling;
  };
  const auto is_metadata = [](const std::string& field) {
    const auto begins = [&](const char* part) { return field.starts_with(part); };
    return std::ranges::any_of(std::array{"metadata.labels", "metadata.annotations",
                                          "metadata.finalizers", "metadata.ownerReferences"},
                               begins) &&
           !field.ends_with("deployment.kubernetes.io/revision");
  };
  return std::ranges::any_of(*event.fields, is_content) ||
         (std::ranges::any_of(*event.fields, is_metadata) &&
          std::ranges::none_of(*event.fields, is_status) &&
          event.manager != "kube-controller-manager");
}

}  // namespace

std::string_view EventName(Event::Kind kind) {
  constexpr std::array<std::string_view, 4> kNames = {"created", "changed", "deleting", "deleted"};
  return kNames.at(static_cast<std::size_t>(kind));
}

Result<Events> ListEvents(ChangeLog& log, const kubernetes::Selector& selector,
                          const kubernetes::EncryptionKeys& encryption, std::size_t limit) {
  const KeyTest matches = [&](std::string_view key) { return selector.Matches(key); };
  EventCollector collector(encryption, limit);
  const std::vector<Revisions> parts = log.WantedParts();
  for (auto part = parts.rbegin(); part != parts.rend() && !collector.is_full(); ++part) {
    WARDEN_RETURN_IF_ERROR(collector.AddPart(
        [&](const ChangeVisitor& visitor) { return log.Visit(*part, matches, visitor); }));
  }
  if (collector.is_waiting()) WARDEN_RETURN_IF_ERROR(FindPredecessors(log, collector));
  const bool may_have_more = collector.is_full();
  return Events{.events = collector.Finish(), .may_have_more = may_have_more};
}

Result<Event> FindLastChange(ChangeLog& log, const kubernetes::Selector& selector,
                             const kubernetes::EncryptionKeys& encryption) {
  constexpr std::size_t kEventsMax = 10'000;
  WARDEN_ASSIGN_OR_RETURN(const Events all, ListEvents(log, selector, encryption, kEventsMax));
  const std::vector<Event>& events = all.events;
  if (std::ranges::any_of(events, [&](const Event& each) { return each.key != events[0].key; })) {
    return Status(Code::kInvalidArgument,
                  "--before-change takes one key or object; for several, use --at-time");
  }
  const auto last = std::find_if(events.rbegin(), events.rend(), MayBeUserChange);
  if (last != events.rend() && last->kind == Event::Kind::kChanged) {
    Event found = *last;
    const auto previous = std::find_if(std::next(last), events.rend(), MayBeUserChange);
    found.is_reversal = previous != events.rend() && previous->earlier_hash == found.hash;
    const auto key = kubernetes::ParseKey(last->key);
    if (!last->is_encrypted || (key && (key->Is("secrets") || key->Is("configmaps")))) return found;
    return Status(Code::kFailedPrecondition,
                  "the object is encrypted, so its last change may be only a status update",
                  "specify the API server's file with --encryption-config");
  }
  if (last == events.rend()) {
    return Status(Code::kNotFound, "the history has no changes to this key", "use an older backup");
  }
  return Status(Code::kNotFound,
                "the last change to " + mvcc::PrintableKey(last->key) + " is " +
                    (last->kind == Event::Kind::kCreated ? "its creation" : "its deletion") +
                    "; for a deleted value, use --before-deletion");
}

Result<std::set<std::string>> FindFinished(ChangeLog& log, std::int64_t revision,
                                           const std::set<std::string>& keys,
                                           const kubernetes::EncryptionKeys& encryption) {
  std::set<std::string> finished;
  std::set<std::string, std::less<>> running(keys.begin(), keys.end());
  const auto note = [&](const Change& change) {
    const mvcc::Record& record = change.record;
    std::string buffer;
    const std::string_view value = encryption.Open(record.key, record.value, buffer);
    const auto key = kubernetes::ParseKey(record.key);
    // Kubernetes marks each pod that it has stopped as failed or succeeded.
    const bool has_ended =
        record.is_tombstone || !key || (key->Is("pods") && kubernetes::IsBeingDeleted(value));
    if (!has_ended && kubernetes::IsFinished(*key, value)) finished.emplace(record.key);
    if (has_ended) running.erase(std::string(record.key));
  };
  const KeyTest runs = [&](std::string_view key) { return running.contains(key); };
  WARDEN_RETURN_IF_ERROR(VisitChanges(log, {.first = revision + 1}, runs, note));
  return finished;
}

Status DefineTypes(ChangeLog& log, const kubernetes::EncryptionKeys& encryption,
                   kubernetes::Selector& selector) {
  if (!selector.needs_definitions()) return {};
  const KeyTest is_definition = [](std::string_view key) {
    return key.find(kubernetes::kCrdFolder) != std::string_view::npos;
  };
  const ChangeVisitor define = [&](const Change& change) {
    selector.Define(change.record.key, change.record.value, encryption);
  };
  WARDEN_RETURN_IF_ERROR(log.VisitBase(log.BaseBefore(Revisions().last), is_definition, define));
  return VisitChanges(log, log.wanted(), is_definition, define);
}

Status CheckNames(ChangeLog& log, kubernetes::NameCheck check) {
  const KeyTest see = [&](std::string_view key) {
    check.See(key);
    return false;
  };
  const auto search = [&](const std::vector<Revisions>& parts) {
    for (auto part = parts.rbegin(); part != parts.rend() && !check.is_done(); ++part) {
      WARDEN_RETURN_IF_ERROR(
          log.Count(*part, see, [](std::string_view, const archive::KeyChanges&) {}));
    }
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(search(log.WantedParts()));
  if (check.is_done()) return {};
  WARDEN_RETURN_IF_ERROR(
      log.VisitBase(log.BaseBefore(Revisions().last), see, [](const Change&) {}));
  WARDEN_RETURN_IF_ERROR(search(log.parts()));
  if (check.is_done()) return {};
  return {Code::kNotFound, "the history does not have " + check.Missing() + check.Suggestion(),
          "correct the name, or put --prefix before it to select all keys below it. For a "
          "Kubernetes object, set the namespace with -n"};
}

}  // namespace warden::history
