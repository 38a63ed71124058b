// A living cluster in memory, whose keys can be read and changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/etcd/edits.h"

namespace warden::testing {

// Several threads may call Read and Apply at once. Use the other members before or after a
// restore, or in `before_apply`.
class FakeEdits final : public etcd::Edits {
 public:
  static constexpr std::uint64_t kClusterId = 7;

  // By another client.
  void Put(const std::string& key, std::string value, std::int64_t lease = 0) {
    ++revision;
    PutNow(key, std::move(value), lease);
  }
  void Delete(const std::string& key) {
    ++revision;
    entries.erase(key);
  }
  std::optional<std::string> ValueOf(const std::string& key) const {
    const auto found = entries.find(key);
    return found == entries.end() ? std::nullopt : std::optional(found->second.value);
  }

  Result<etcd::KeyPage> Read(const etcd::KeyRange& range, const Deadline& /*deadline*/) override {
    const std::scoped_lock lock(mutex_);
    WARDEN_RETURN_IF_ERROR(read_status);
    if (range.from == refused) return Status(Code::kPermissionDenied, "permission denied");
    etcd::KeyPage page{
        .entries = {}, .has_more = false, .cluster_id = kClusterId, .revision = revision};
    const bool has_end = range.end != std::string(1, '\0');
    for (auto entry = entries.lower_bound(range.from); entry != entries.end(); ++entry) {
      if (range.end.empty() ? entry->first != range.from : has_end && entry->first >= range.end) {
        break;
      }
      if (range.limit > 0 && std::ssize(page.entries) == range.limit) {
        page.has_more = true;
        break;
      }
      page.entries.push_back(entry->second);
    }
    if (page.entries.size() > keys_in_answer) return Status(Code::kOutOfRange, "too large");
    return page;
  }

  Result<etcd::EditAnswer> Apply(std::span<const etcd::Edit> edits,
                                 const Deadline& /*deadline*/) override {
    const std::scoped_lock lock(mutex_);
    if (before_apply) before_apply(edits);
    if (applies_left == 0) return Status(Code::kUnavailable, "no answer in time");
    if (applies_left > 0) --applies_left;
    for (const etcd::Edit& edit : edits) {
      if (is_full && edit.value) return Status(Code::kResourceExhausted, "database space exceeded");
      if (edit.lease != 0 && !leases.contains(edit.lease)) {
        return Status(Code::kNotFound, "requested lease not found");
      }
      if (edit.value && edit.value->size() > value_bytes_max) {
        return Status(Code::kOutOfRange, "request is too large");
      }
    }
    bool done = TryApply(edits);
    const bool was_repeated = std::exchange(loses_answer, false);
    if (was_repeated) done = TryApply(edits);
    return etcd::EditAnswer{.done = done, .revision = revision, .was_repeated = was_repeated};
  }

  Result<std::set<std::int64_t>> Leases(const Deadline& /*deadline*/) override { return leases; }

  std::map<std::string, etcd::KeyEntry> entries;
  std::int64_t revision = 100;
  std::set<std::int64_t> leases;
  std::vector<std::vector<std::string>> transactions;  // the keys of each that was done
  std::function<void(std::span<const etcd::Edit>)> before_apply;
  int applies_left = -1;      // then the cluster does not answer; -1: it always does
  bool loses_answer = false;  // of the next transaction, which is then made again
  bool is_full = false;       // the alarm NOSPACE is raised
  std::size_t value_bytes_max = 1'000'000;
  std::size_t keys_in_answer = 1'000'000;
  std::string refused;  // the user must not read this key
  Status read_status;   // of every read

 private:
  void PutNow(const std::string& key, std::string value, std::int64_t lease) {
    etcd::KeyEntry& entry = entries[key];
    if (entry.version++ == 0) entry.create_revision = revision;
    entry.key = key;
    entry.value = std::move(value);
    entry.mod_revision = revision;
    entry.lease = lease;
  }
  bool TryApply(std::span<const etcd::Edit> edits) {
    for (const etcd::Edit& edit : edits) {
      const auto found = entries.find(edit.key);
      if ((found == entries.end() ? 0 : found->second.mod_revision) != edit.mod_revision) {
        return false;
      }
    }
    ++revision;
    std::vector<std::string>& keys = transactions.emplace_back();
    for (const etcd::Edit& edit : edits) {
      keys.push_back(edit.key);
      if (edit.value) {
        PutNow(edit.key, *edit.value, edit.lease);
      } else {
        entries.erase(edit.key);
      }
    }
    return true;
  }

  std::mutex mutex_;
};

}  // namespace warden::testing
