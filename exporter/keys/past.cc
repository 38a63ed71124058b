#include "exporter/keys/past.h"

#include <utility>

namespace warden::keys {
namespace {

mvcc::RecordSource Concatenate(const mvcc::KeySpace& first, const mvcc::KeySpace* second) {
  return [&first, second](const mvcc::KeySpace::Visitor& visitor, const std::stop_token& stop) {
    std::uint64_t next = 0;
    bool continues = true;
    const auto renumber = [&](mvcc::Entry entry) {
      entry.number = next++;
      continues = visitor(entry);
      return continues;
    };
    const Status read = first.ForEach(renumber, stop);
    return read.ok() && continues && second != nullptr ? second->ForEach(renumber, stop) : read;
  };
}

}  // namespace

Result<Past> Past::At(const mvcc::KeySpace& key_space, std::int64_t revision,
                      const std::stop_token& stop, const mvcc::KeySpace* changes) {
  mvcc::RecordSource records = Concatenate(key_space, changes);
  WARDEN_ASSIGN_OR_RETURN(mvcc::VisibleRecords visible, mvcc::FindVisible(records, revision, stop));
  return Past(std::move(records), revision, std::move(visible));
}

Status Past::ForEach(const Visitor& visitor, const std::stop_token& stop) const {
  Status visited;
  std::uint64_t number = 0;
  const Status read = records_(
      [&](const mvcc::Entry& entry) {
        if (entry.record.revision.main > revision_) return false;
        number = entry.number;
        const bool is_replaced = later_ != nullptr && later_->contains(entry.record.key);
        if (visible_.Contains(entry.number) && !is_replaced) visited = visitor(entry);
        return visited.ok();
      },
      stop);
  WARDEN_RETURN_IF_ERROR(visited.ok() ? read : visited);
  if (later_ == nullptr) return {};
  for (const auto& each : *later_) {
    WARDEN_RETURN_IF_ERROR(visitor({.number = ++number, .record = each.second.View(), .raw = {}}));
  }
  return {};
}

}  // namespace warden::keys
