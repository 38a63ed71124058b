// The facts about the living keys. The record of a deletion has only the key, so its age, its
// owner and its lease must be remembered. The inventory keeps no key and no value.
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

// Uids and keys are given by their hashes. 0: there is none, or it is unknown.
struct KeyFacts {
  std::optional<WallTime> created = {};
  std::uint64_t uid = 0;
  // The owner of a volume is its claim, and that of Endpoints or of an IPAddress is the Service.
  std::uint64_t owner_uid = 0;
  std::uint64_t owner_key = 0;
  std::int64_t revision = 0;  // of the last write
  std::uint32_t folder = 0;   // 0: the key is not an object of Kubernetes
  std::uint32_t sealed = 0;   // the hash of an encrypted value, which replaces its uid
  bool is_encrypted = false;
  bool has_lease = false;
  bool is_finished = false;
  bool is_being_deleted = false;

  bool has_owner() const { return owner_uid != 0 || owner_key != 0; }
};

// For one thread. Its memory is bounded.
class Inventory {
 public:
  // `encryption` outlives the inventory.
  explicit Inventory(const kubernetes::EncryptionKeys& encryption) : encryption_(&encryption) {}

  // Takes a write or a deletion, and returns the new facts. A snapshot has no times.
  KeyFacts Apply(const mvcc::Record& change, std::optional<WallTime> time);
  // Call it after Apply has seen all records of a snapshot.
  void MarkComplete() { is_complete_ = true; }
  // Takes the keys of an inventory that ends with this revision, and keeps its own later facts.
  void Adopt(Inventory other, std::int64_t revision);

  KeyFacts Find(std::string_view key) const;
  // nullopt: no API server is known to write below the root of the key, or the values in its folder
  // are not objects.
  std::optional<kubernetes::ObjectKey> Parse(std::string_view key) const;
  // The living objects of the resource; nullopt: not all are known.
  std::optional<std::uint64_t> CountObjects(const kubernetes::ObjectKey& key) const;

 private:
  KeyFacts ReadObject(const mvcc::Record& change, const kubernetes::ObjectKey& key) const;
  void NoteFolder(std::uint32_t folder, bool is_object);
  void Store(std::uint64_t hash, const KeyFacts& facts);
  void ForgetOldKeys(WallTime now);

  const kubernetes::EncryptionKeys* encryption_;
  std::unordered_map<std::uint64_t, KeyFacts> facts_;
  std::unordered_map<std::uint32_t, std::uint64_t> counts_;  // by KeyFacts::folder
  std::set<std::string, std::less<>> roots_;
  std::unordered_map<std::uint32_t, bool> has_objects_;  // by KeyFacts::folder
  WallTime forgotten_{};
  bool is_complete_ = false;
};

// A key that lives for a shorter time can be part of a habit of the cluster.
inline constexpr Seconds kShortLife{60};
// Deleting keys this new is a cleanup, not an accident. `etcdctl check perf` writes for a minute.
inline constexpr Seconds kNewKeyAge{300};

}  // namespace warden::deletions
