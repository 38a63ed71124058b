// Groups the deletions of a cluster into incidents. Pure.
//
// The deletion of an object begins when it gets a deletionTimestamp; its key can stay for minutes.
// Each deletion is judged by the first rule that fits:
//
// 1. Events and Leases do not count. A key with a lease follows the other keys of its revision.
// 2. Its namespace, its definition or its owner is being deleted: it belongs to that incident.
// 3. It is routine: see IsRoutine. Routine deletions have incidents of their own.
// 4. It follows the last request of an incident closely: see FindByTime.
// 5. It begins an incident.
//
// All keys of one revision were deleted by one request, and are judged together.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "exporter/deletions/incidents.h"
#include "exporter/deletions/inventory.h"

namespace warden::deletions {

// For so long, an earlier change can decide to which incident a deletion belongs.
inline constexpr Seconds kIncidentMemory{900};

struct Deletion {
  std::string key;
  std::int64_t revision = 0;  // at which it began
  bool is_encrypted = false;  // it may have begun earlier, with a write that cannot be read
};

// For one thread. Its memory is bounded.
class IncidentTracker {
 public:
  using Visitor = std::function<void(const Deletion&, const DeletionIncident&)>;

  // At least the heaviest `kept_max` incidents are kept. `encryption` outlives the tracker. The
  // visitor gets each deletion, with its incident so far.
  IncidentTracker(const kubernetes::EncryptionKeys& encryption, std::size_t kept_max,
                  Visitor visitor = {})
      : inventory_(encryption), kept_max_(kept_max), visitor_(std::move(visitor)) {}

  Inventory& inventory() { return inventory_; }
  // Takes the changes in their order.
  void Add(const mvcc::Record& change, WallTime time);
  // Whether an incident with a deletion between these revisions can still get more keys.
  bool CanGrow(std::int64_t first, std::int64_t last);
  // The oldest first.
  std::vector<DeletionIncident> List();
  void ForgetBefore(WallTime time);

 private:
  struct Pending {
    Deletion deletion;
    KeyFacts facts;
    std::optional<std::uint64_t> objects;  // of its resource
    bool is_replaceable = false;           // it has a living owner, and holds no data
    bool is_new = false;                   // see kNewKeyAge
    bool is_gone = false;                  // otherwise its deletion has only begun
    std::uint64_t last_deleted_by = 0;     // an incident, if the key came back after it
  };
  // For rule 4: the deletions of an incident that no other deletion has caused.
  struct Requests {
    WallTime last{};
    std::set<std::string> scopes = {};  // the namespaces; empty for all other keys
    std::set<std::string> prefixes = {};
  };
  // A Namespace, a definition, a claim or a volume that is being deleted.
  struct Container {
    std::uint64_t incident = 0;  // its number; 0: there is none yet
    std::int64_t revision = 0;
    WallTime active{};
    bool is_suspected = false;  // an encrypted Namespace was written, perhaps to delete it
    bool is_rescued = false;    // a restore has ended the deletion
  };
  struct Lost {
    std::uint64_t incident = 0;
    std::uint64_t uid = 0;
    std::uint32_t sealed = 0;
    WallTime time{};
    bool is_missing = true;
  };

  void NoteWrite(const mvcc::Record& change, const KeyFacts& facts);
  void NoteContainer(const mvcc::Record& change, const KeyFacts& facts);
  void FinishRevision();
  std::uint64_t FindCause(Pending& each, bool is_routine);
  std::uint64_t FindContainer(const std::string& key, bool is_routine);
  bool IsRoutine(Pending& each);
  bool IsHabit(const std::string& prefix);
  std::uint64_t FindByTime(const Pending& each);
  std::uint64_t FindRoutine(const Pending& each);
  std::uint64_t Begin(std::int64_t revision, WallTime time);
  void Join(std::uint64_t number, const Pending& each);
  std::string PrefixOf(std::string_view key) const;
  std::string ScopeOf(std::string_view key) const;
  bool IsUnfinished(std::uint64_t number) const;
  void Forget();

  struct Habit {
    std::deque<WallTime> cycles;  // when a young key was deleted after a creation
    bool has_created = false;
  };

  Inventory inventory_;
  const std::size_t kept_max_;
  const Visitor visitor_;
  std::int64_t revision_ = 0;
  WallTime now_{};
  WallTime forgotten_{};
  std::vector<Pending> pending_;  // of the current revision
  std::uint64_t numbered_ = 0;
  std::map<std::uint64_t, DeletionIncident> incidents_;
  std::map<std::uint64_t, Requests> requests_;  // of the incidents of the last seconds
  std::map<std::string, Container, std::less<>> containers_;
  std::map<std::string, std::uint64_t> routines_;  // the newest routine incident of each scope
  std::map<std::string, Habit> habits_;            // by prefix
  // The deletions that are not routine, by the hashes of their keys and of their uids.
  std::unordered_map<std::uint64_t, Lost> lost_keys_;
  std::unordered_map<std::uint64_t, Lost> lost_uids_;
  std::unordered_map<std::uint64_t, WallTime> routine_uids_;
  std::unordered_map<std::uint64_t, std::uint64_t> restored_keys_;  // their incidents, by hashes
};

}  // namespace warden::deletions
