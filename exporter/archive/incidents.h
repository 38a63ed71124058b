// Groups deletions into incidents, and finds the revision at which each began. Pure.
//
// The deletion of an object begins when it gets a deletionTimestamp; its key can stay for minutes.
// Deletions belong together if they are in one namespace or below one prefix and less than a minute
// apart, or if they begin within seconds of each other. An incident ends early when half of its
// keys have been created again. Events, keys with leases and finished pods do not count.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/mvcc/record.h"

namespace warden::archive {

inline constexpr Seconds kIncidentPause{60};

struct Incident {
  // The last good state is the revision before the first revision.
  std::int64_t first_revision = 0;
  std::int64_t last_revision = 0;
  WallTime began{};
  WallTime ended{};
  std::uint64_t keys = 0;
  std::uint64_t derived = 0;              // of the keys: objects that controllers replace routinely
  std::uint64_t rewritten = 0;            // of the keys: they were written after the first revision
  bool was_recreated = false;             // half of the keys were created again
  std::set<std::string> namespaces = {};  // of the deleted objects
  std::set<std::string> deleted_namespaces = {};
  std::map<std::string, std::uint64_t> prefixes = {};  // with their numbers of keys
  std::vector<std::string> examples = {};              // the first keys
  // The first of the keys that are in no namespace, and the prefixes of all of them.
  std::set<std::string> other_keys = {};
  std::set<std::string> other_prefixes = {};

  bool is_routine() const { return derived == keys; }
  // "namespace shop, 214 objects"
  std::string Describe() const;
  // The command that previews the restore of the keys. `source` has the flag --from.
  std::string RestoreCommand(const std::string& source) const;
  void Add(const Incident& part);
};

// For one thread. Its memory is bounded.
class IncidentTracker {
 public:
  // Only the newest `kept_max` incidents are kept. `encryption` outlives the tracker.
  IncidentTracker(const kubernetes::EncryptionKeys& encryption, std::size_t kept_max)
      : encryption_(encryption), kept_max_(kept_max) {}

  // Takes the changes in their order. A Namespace that is not `selected` only dates the deletion
  // of its objects.
  void Add(const mvcc::Record& change, WallTime time, bool is_selected = true);
  // The oldest first.
  std::vector<Incident> List();

 private:
  enum class Mark : std::uint8_t { kBeingDeleted, kDoesNotCount };
  struct Open {
    Incident incident;
    std::uint64_t number = 0;
    WallTime last_own{};        // of a key that is not derived
    WallTime last_joined{};     // when its newest scope came
    bool began_hidden = false;  // with a write of an encrypted Namespace
    std::uint64_t created = 0;
    bool is_closed = false;
    std::unordered_set<std::uint64_t> written = {};
  };
  struct Begin {
    std::int64_t revision = 0;
    WallTime time{};
  };
  struct Scope {
    std::uint64_t incident = 0;  // its number
    bool is_being_deleted = false;
    // The last write of a Namespace that cannot be decrypted. It may have begun a deletion.
    std::optional<Begin> hidden_write = {};
  };

  void NoteWrite(const mvcc::Record& change, const std::string& scope, bool is_derived);
  void NoteDeletion(const mvcc::Record& change, const std::string& scope, bool is_selected);
  void FinishRevision();
  Open& Choose(Scope& scope, const Incident& part);
  bool Continues(const Open& open, const Scope& scope, const Incident& part) const;
  Open* FindOpen(const std::string& scope);
  Open* FindByNumber(std::uint64_t number);
  void Forget();

  const kubernetes::EncryptionKeys& encryption_;
  const std::size_t kept_max_;
  Begin now_;
  std::map<std::string, Incident> parts_;  // of the current revision, by their scopes
  std::map<std::string, Scope> scopes_;    // namespaces and prefixes
  std::deque<Open> incidents_;
  std::uint64_t numbered_ = 0;
  std::unordered_map<std::uint64_t, Mark> marks_;  // by the hashes of the keys
};

}  // namespace warden::archive
