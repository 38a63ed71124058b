// A change log in memory, with one part for each revision.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/history/change_log.h"
#include "exporter/mvcc/owned_record.h"

namespace warden::history {

class MemoryLog final : public ChangeLog {
 public:
  // Both return the revision of the change.
  std::int64_t Put(const std::string& key, const std::string& value) {
    if (versions_[key] == 0) created_[key] = LastRevision() + 1;
    return Append({.key = key,
                   .value = value,
                   .create_revision = created_[key],
                   .version = ++versions_[key]});
  }
  std::int64_t Delete(const std::string& key) {
    versions_.erase(key);
    return Append({.is_tombstone = true, .key = key});
  }
  void Wait(Seconds time) { now_ += time; }
  void TakeBackup() { bases_.push_back(LastRevision()); }
  void Want(Revisions wanted) { wanted_ = wanted; }

  Status Visit(Revisions part, const KeyTest& keys, const ChangeVisitor& visitor) override {
    for (std::int64_t revision = part.first; revision <= part.last; ++revision) {
      const auto& [record, time] = changes_.at(static_cast<std::size_t>(revision - 1));
      if (keys(record.View().key)) visitor({.record = record.View(), .time = time});
    }
    return {};
  }
  std::int64_t BaseBefore(std::int64_t revision) override {
    std::int64_t found = 0;
    for (const std::int64_t base : bases_) found = base <= revision ? base : found;
    return found;
  }
  Status VisitBase(std::int64_t base, const KeyTest& keys, const ChangeVisitor& visitor) override {
    return Visit({1, base}, keys, [&](const Change& change) { visitor({change.record}); });
  }

 private:
  std::int64_t Append(mvcc::Record record) {
    const std::int64_t revision = LastRevision() + 1;
    record.revision = {revision};
    changes_.emplace_back(mvcc::OwnedRecord(record), now_);
    parts_.push_back({revision, revision});
    return revision;
  }

  std::vector<std::pair<mvcc::OwnedRecord, WallTime>> changes_;
  std::map<std::string, std::int64_t> versions_;
  std::map<std::string, std::int64_t> created_;
  std::vector<std::int64_t> bases_;
  WallTime now_{};
};

inline std::string ObjectOf(const std::string& uid, const std::string& more = "",
                            const std::string& metadata = "") {
  return R"({"apiVersion":"v1","metadata":{"uid":")" + uid + "\"" + metadata + "}" + more + "}";
}
inline constexpr const char* kDeleting = R"(,"deletionTimestamp":"t")";

}  // namespace warden::history
