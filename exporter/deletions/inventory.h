// Tracks metadata about the live keys. A tombstone contains only the key, so the key's age, owner
// and lease must be remembered from earlier writes. Neither keys nor values are stored.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "exporter/base/clock.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/mvcc/record.h"

namespace warden::deletions {

// UIDs and keys are stored as hashes. 0 means absent or unknown.
struct KeyFacts {
  std::optional<WallTime> created = {};
  std::uint64_t uid = 0;  // a hash of the UID, as is `owner_uid`
  // The owner of a volume is its claim, and that of Endpoints or of an IPAddress is the Service.
  std::uint64_t owner_uid = 0;
  std::uint64_t owner_key = 0;  // a hash of the owner's etcd key
  std::int64_t revision = 0;    // of the last write
  // A hash of the resource's prefix; 0 if this is not a Kubernetes object.
  std::uint32_t prefix_hash = 0;
  std::uint32_t ciphertext_hash = 0;  // the hash of an encrypted value, used in place of its UID
  bool is_encrypted = false;
  bool has_lease = false;
  bool is_finished = false;
  bool is_being_deleted = false;

  bool has_owner() const { return owner_uid != 0 || owner_key != 0; }
};

// Not thread-safe. Its memory use is bounded.
class Inventory {
 public:
  // `encryption` outlives the inventory.
  explicit Inventory(const kubernetes::EncryptionKeys& encryption) : encryption_(&encryption) {}

  // Applies a put or a deletion, and returns the key's new facts. `time` is nullopt for the records
  // of a snapshot.
  KeyFacts Apply(const mvcc::Record& change, std::optional<WallTime> time);
  // Call it after Apply has seen all records of a snapshot.
  void MarkComplete() { is_complete_ = true; }
  // Replaces the contents with `other`, which is complete up to `revision`, but keeps the facts
  // about keys that were written later.
  void Adopt(Inventory other, std::int64_t revision);

  KeyFacts Find(std::string_view key) const;
  // Returns nullopt if the key is not a Kubernetes object's. The values seen under its resource's
  // prefix decide that. Until there are any, the key must be under a known --etcd-prefix.
  std::optional<kubernetes::ObjectKey> Parse(std::string_view key) const;
  // Counts the live objects of the key's resource. Returns nullopt if some may be unknown.
  std::optional<std::uint64_t> CountObjects(const kubernetes::ObjectKey& key) const;

 private:
  KeyFacts ReadObject(const mvcc::Record& change, const kubernetes::ObjectKey& key) const;
  void NoteFolder(std::uint32_t folder, bool is_object);
  void Store(std::uint64_t hash, const KeyFacts& facts);
  void ForgetOldKeys(WallTime now);

  const kubernetes::EncryptionKeys* encryption_;
  std::unordered_map<std::uint64_t, KeyFacts> facts_;
  std::unordered_map<std::uint32_t, std::uint64_t> counts_;  // by KeyFacts::prefix_hash
  std::set<std::string, std::less<>> roots_;
  std::unordered_map<std::uint32_t, bool> has_objects_;  // by KeyFacts::prefix_hash
  WallTime last_eviction_{};
  bool is_complete_ = false;
};

// A key with a shorter lifetime can be part of the cluster's normal churn.
inline constexpr Seconds kShortLife{60};
// Deleting keys this new is a cleanup, not an accident. `etcdctl check perf` writes for a minute.
inline constexpr Seconds kNewKeyAge{300};

}  // namespace warden::deletions
