// Groups a cluster's deletions into incidents. Does no I/O.
//
// The deletion of an object begins when it gets a deletionTimestamp; its key can stay for minutes.
// Each deletion is classified by the first rule that matches:
//
// 1. Events and Leases do not count. A key with a lease follows the other keys of its revision.
// 2. Its Namespace, CRD or owner is being deleted: it belongs to that incident.
// 3. It is routine: see IsRoutine. Routine deletions have incidents of their own.
// 4. It closely follows the last request of an incident, and joins it: see FindByTime.
// 5. It begins an incident.
//
// All keys of one revision were deleted by one request, and are classified together.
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

// How long an earlier change can affect which incident a deletion belongs to.
inline constexpr Seconds kIncidentMemory{900};

struct Deletion {
  std::string key;
  std::int64_t revision = 0;  // the revision at which the deletion began
  bool is_encrypted = false;  // it may have begun earlier, with a write that cannot be read
};

// Not thread-safe. Its memory use is bounded.
class IncidentTracker {
 public:
  using Visitor = std::function<void(const Deletion&, const DeletionIncident&)>;

  // Keeps at least the `kept_max` incidents with the highest weight. `encryption` must outlive the
  // tracker. The visitor receives each deletion, with its incident so far.
  IncidentTracker(const kubernetes::EncryptionKeys& encryption, std::size_t kept_max,
                  Visitor visitor = {})
      : inventory_(encryption), kept_max_(kept_max), visitor_(std::move(visitor)) {}

  Inventory& inventory() { return inventory_; }
  // Changes must be added in revision order.
  void Add(const mvcc::Record& change, WallTime time);
  // Whether an incident with a deletion between these revisions can still get more keys.
  bool CanGrow(std::int64_t first, std::int64_t last);
  // Returns the incidents, oldest first.
  std::vector<DeletionIncident> List();
  void ForgetBefore(WallTime time);

 private:
  struct Pending {
    Deletion deletion;
    KeyFacts facts;
    std::optional<std::uint64_t> objects;  // the number of objects of its resource
    bool is_replaceable = false;           // it has a live owner, and holds no data
    bool is_new = false;                   // see kNewKeyAge
    bool is_gone = false;                  // otherwise its deletion has only begun
    std::uint64_t last_deleted_by = 0;     // the incident after which the key was restored, or 0
  };
  // For rule 4: the deletions of an incident that no other deletion has caused.
  struct Requests {
    WallTime last{};
    std::set<std::string> scopes = {};  // the namespaces; empty for all other keys
    std::set<std::string> prefixes = {};
  };
  // A Namespace, CRD, PVC or PersistentVolume that is being deleted.
  struct Container {
    std::uint64_t incident = 0;  // its number; 0: there is none yet
    std::int64_t revision = 0;
    WallTime active{};
    bool is_suspected = false;  // an encrypted Namespace was written, perhaps to delete it
    bool is_cancelled = false;  // a restore has cancelled the deletion
  };
  struct DeletedKey {
    std::uint64_t incident = 0;
    std::uint64_t uid = 0;
    std::uint32_t ciphertext_hash = 0;  // as in KeyFacts
    WallTime time{};
    bool is_missing = true;
  };

  void NoteWrite(const mvcc::Record& change, const KeyFacts& facts);
  void NoteContainer(const mvcc::Record& change, const KeyFacts& facts);
  void FinishRevision();
  std::uint64_t FindCause(Pending& each, bool is_routine);
  std::uint64_t FindContainer(const std::string& key, bool is_routine);
  bool IsRoutine(Pending& each);
  bool HasSteadyChurn(const std::string& prefix);
  std::uint64_t FindByTime(const Pending& each);
  std::uint64_t FindRoutine(const Pending& each);
  std::uint64_t Begin(std::int64_t revision, WallTime time);
  void Join(std::uint64_t number, const Pending& each);
  std::string PrefixOf(std::string_view key) const;
  std::string ScopeOf(std::string_view key) const;
  bool IsUnfinished(std::uint64_t number) const;
  void EvictOldState();

  struct Churn {
    std::deque<WallTime> cycles;  // when a young key was deleted after a creation
    bool has_created = false;
  };

  Inventory inventory_;
  const std::size_t kept_max_;
  const Visitor visitor_;
  std::int64_t revision_ = 0;
  WallTime now_{};
  WallTime last_eviction_{};
  std::vector<Pending> pending_;  // the deletions of the current revision
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, DeletionIncident> incidents_;
  std::map<std::uint64_t, Requests> requests_;  // only for recently active incidents
  std::map<std::string, Container, std::less<>> containers_;
  std::map<std::string, std::uint64_t> routines_;  // the newest routine incident of each scope
  std::map<std::string, Churn> churn_by_prefix_;   // by prefix
  // The non-routine deletions, indexed by key hash and by UID hash.
  std::unordered_map<std::uint64_t, DeletedKey> lost_keys_;
  std::unordered_map<std::uint64_t, DeletedKey> lost_uids_;
  std::unordered_map<std::uint64_t, WallTime> routine_uids_;
  std::unordered_map<std::uint64_t, std::uint64_t> restored_keys_;  // key hash to incident
};

}  // namespace warden::deletions
