#include "exporter/keys/living.h"

#include <algorithm>
#include <map>
#include <set>

namespace warden::keys {

std::optional<std::string> LivingObjects::Read(const std::string& key) {
  if (!read_error_.empty()) return std::nullopt;
  const auto found = ReadKey(context_.edits, key, context_.Within());
  if (!found.ok()) read_error_ = found.error().message();
  if (!found.ok() || !*found) return std::nullopt;
  std::string buffer;
  return std::string(context_.encryption.Open(key, (*found)->value, buffer));
}

void LivingObjects::ForEach(std::string_view prefix,
                            const std::function<bool(const etcd::KeyEntry&)>& visitor) {
  constexpr std::int64_t kGrowth = 8;
  constexpr std::int64_t kLimitMax = 512;
  etcd::KeyRange range = etcd::RangeOfPrefix(prefix);
  range.limit = 1;  // most callers need only the first value
  while (read_error_.empty()) {
    const Result<etcd::KeyPage> page = context_.edits.Read(range, context_.Within());
    if (page.status().code() == Code::kOutOfRange && range.limit > 1) {
      range.limit /= kGrowth;
      continue;
    }
    if (!page.ok()) read_error_ = page.error().message();
    if (!page.ok() || !std::ranges::all_of(page->entries, visitor)) return;
    if (!page->has_more || page->entries.empty()) return;
    range.from = page->entries.back().key + '\0';
    range.limit = std::min(range.limit * kGrowth, kLimitMax);
  }
}

std::vector<std::string> LivingObjects::ListFolders(const std::string& root) {
  std::vector<std::string> folders;
  etcd::KeyRange range = etcd::RangeOfPrefix(root);
  range.limit = 1;
  while (read_error_.empty()) {
    const Result<etcd::KeyPage> page = context_.edits.Read(range, context_.Within());
    if (!page.ok()) read_error_ = page.error().message();
    if (!page.ok() || page->entries.empty()) break;
    const std::string& name = page->entries.front().key;
    const auto key = kubernetes::ParseKey(name);
    if (key && !key->is_transient()) folders.emplace_back(key->folder);
    range.from = key ? etcd::RangeOfPrefix(key->folder).end : name + '\0';
  }
  return folders;
}

void LivingObjects::ForEachNear(const std::vector<kubernetes::ObjectKey>& keys,
                                const ObjectVisitor& visitor) {
  std::map<std::string, std::set<std::string>> spaces;  // by root; an empty name: all
  for (const kubernetes::ObjectKey& key : keys) {
    const std::string space(key.Scope());
    for (const std::string& root : key.Roots())
      spaces[root].insert(space.empty() ? "" : space + "/");
  }
  const auto visit = [&](const etcd::KeyEntry& entry) {
    std::string buffer;
    if (const auto key = kubernetes::ParseKey(entry.key)) {
      visitor(*key, entry, context_.encryption.Open(entry.key, entry.value, buffer));
    }
    return true;
  };
  for (auto& [root, names] : spaces) {
    if (names.contains("")) names = {""};
    for (const std::string& folder : ListFolders(root)) {
      for (const std::string& name : names) ForEach(folder + name, visit);
    }
  }
}

Status LivingObjects::status() const {
  if (read_error_.empty()) return {};
  return {Code::kUnavailable, "read the keys of the cluster: " + read_error_};
}

}  // namespace warden::keys
