#include "exporter/deletions/inventory.h"

#include <utility>

#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"
#include "exporter/mvcc/key_table.h"

namespace warden::deletions {
namespace {

constexpr std::size_t kFactsMax = 400'000;
constexpr std::size_t kRootsMax = 2'000;
constexpr std::size_t kFoldersMax = 100'000;

std::uint32_t HashOfFolder(const kubernetes::ObjectKey& key) {
  return static_cast<std::uint32_t>(mvcc::HashOf(key.folder)) | 1U;
}

// Kubernetes deletes these objects along with another one, although they have no owner reference.
void FindImplicitOwner(const kubernetes::ObjectKey& key, std::string_view value, KeyFacts& facts) {
  const auto set_owner = [&](std::string_view folder, std::string_view name_space,
                             std::string_view name) {
    const std::string path = std::string(name_space).append("/").append(name);
    if (!name.empty()) facts.owner_key = mvcc::HashOf(key.KeyOf(folder, path));
  };
  if (key.Is("endpoints")) set_owner(kubernetes::kServices, key.name_space, key.name);
  const bool is_volume = key.IsIn(kubernetes::kVolumes);
  if (!is_volume && !key.Is("ipaddresses")) return;
  const Result<kubernetes::Decoded> decoded = kubernetes::Decode(value);
  if (!decoded.ok()) return;
  const ParsedJson& owner =
      kubernetes::FieldAt(decoded->json, is_volume ? "spec.claimRef" : "spec.parentRef");
  set_owner(is_volume ? kubernetes::kClaims : kubernetes::kServices,
            kubernetes::TextAt(owner, "namespace"), kubernetes::TextAt(owner, "name"));
  const std::string uid = kubernetes::TextAt(owner, "uid");
  if (!uid.empty()) facts.owner_uid = mvcc::HashOf(uid);
}

}  // namespace

KeyFacts Inventory::Apply(const mvcc::Record& change, std::optional<WallTime> time) {
  const std::uint64_t hash = mvcc::HashOf(change.key);
  const KeyFacts before = Find(change.key);
  if (change.is_tombstone) {
    if (before.prefix_hash != 0) --counts_[before.prefix_hash];
    facts_.erase(hash);
    return {};
  }
  const auto key = kubernetes::ParseObjectKey(change.key, change.value);
  if (key && !roots_.contains(key->root) && roots_.size() < kRootsMax) roots_.emplace(key->root);
  if (kubernetes::HasUsualRoot(change.key)) {
    const auto parsed = key ? key : kubernetes::ParseKey(change.key);
    if (parsed) NoteFolder(HashOfFolder(*parsed), key.has_value());
  }
  if (key && key->is_transient()) return {};
  KeyFacts facts = key ? ReadObject(change, *key) : KeyFacts();
  if (!facts.created) facts.created = change.version <= 1 ? time : before.created;
  facts.has_lease = change.lease != 0;
  facts.revision = change.revision.main;
  if (key || facts.has_lease || facts.created || before.has_lease) Store(hash, facts);
  if (time) ForgetOldKeys(*time);
  return facts;
}

KeyFacts Inventory::ReadObject(const mvcc::Record& change, const kubernetes::ObjectKey& key) const {
  std::string buffer;
  const std::string_view value = encryption_->Open(change.key, change.value, buffer);
  // JSON is slow to read, and its uid and its owners seldom change.
  KeyFacts facts = Find(change.key);
  const bool is_known =
      value.starts_with('{') && change.version > 1 && facts.uid != 0 &&
      facts.has_owner() == kubernetes::JsonContains(value, R"("ownerReferences")");
  if (!is_known) {
    const kubernetes::Object object = kubernetes::ParseObject(value).value_or(kubernetes::Object());
    facts = {.created = object.created,
             .uid = object.uid.empty() ? 0 : mvcc::HashOf(object.uid),
             .prefix_hash = HashOfFolder(key),
             .is_encrypted = value.starts_with(kubernetes::kEncryptedMark)};
    if (facts.is_encrypted) facts.ciphertext_hash = static_cast<std::uint32_t>(mvcc::HashOf(value));
    if (object.owners.empty()) {
      FindImplicitOwner(key, value, facts);
    } else {
      facts.owner_uid = mvcc::HashOf(object.owners.front().uid);
      facts.owner_key = mvcc::HashOf(object.owners.front().KeysFor(key).front());
    }
  }
  facts.is_finished = kubernetes::IsFinished(key, value);
  facts.is_being_deleted = kubernetes::IsBeingDeleted(value);
  return facts;
}

// One object is enough to mark the folder, so a stray value cannot turn a resource into plain keys.
void Inventory::NoteFolder(std::uint32_t folder, bool is_object) {
  if (has_objects_.size() >= kFoldersMax && !has_objects_.contains(folder)) return;
  has_objects_[folder] |= is_object;
}

void Inventory::Store(std::uint64_t hash, const KeyFacts& facts) {
  if (facts_.size() >= kFactsMax && !facts_.contains(hash)) {
    is_complete_ = is_complete_ && facts.prefix_hash == 0;
    return;
  }
  KeyFacts& stored = facts_[hash];
  if (stored.prefix_hash != 0) --counts_[stored.prefix_hash];
  if (facts.prefix_hash != 0) ++counts_[facts.prefix_hash];
  stored = facts;
}

// There can be millions of plain keys, and their age matters only while they are young.
void Inventory::ForgetOldKeys(WallTime now) {
  if (now - last_eviction_ < kShortLife) return;
  last_eviction_ = now;
  std::erase_if(facts_, [&](const auto& each) {
    const KeyFacts& facts = each.second;
    return facts.prefix_hash == 0 && !facts.has_lease &&
           now - facts.created.value_or(WallTime()) > kNewKeyAge;
  });
}

void Inventory::Adopt(Inventory other, std::int64_t revision) {
  for (const auto& [hash, facts] : facts_) {
    if (facts.revision > revision) other.Store(hash, facts);
  }
  for (const auto& [folder, has_objects] : has_objects_) other.NoteFolder(folder, has_objects);
  other.roots_.merge(roots_);
  other.encryption_ = encryption_;
  *this = std::move(other);
}

KeyFacts Inventory::Find(std::string_view key) const {
  const auto found = facts_.find(mvcc::HashOf(key));
  return found == facts_.end() ? KeyFacts() : found->second;
}

std::optional<kubernetes::ObjectKey> Inventory::Parse(std::string_view key) const {
  const auto parsed = kubernetes::ParseKey(key);
  if (!parsed) return std::nullopt;
  // A deletion has no value, so the root decides until a value of the folder has been seen.
  const auto seen = has_objects_.find(HashOfFolder(*parsed));
  if (seen != has_objects_.end()) return seen->second ? parsed : std::nullopt;
  return kubernetes::HasUsualRoot(key) || roots_.contains(parsed->root) ? parsed : std::nullopt;
}

std::optional<std::uint64_t> Inventory::CountObjects(const kubernetes::ObjectKey& key) const {
  const auto found = counts_.find(HashOfFolder(key));
  return is_complete_ && found != counts_.end() ? std::optional(found->second) : std::nullopt;
}

}  // namespace warden::deletions
