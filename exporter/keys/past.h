// The keys as a snapshot has them at one revision, and later values of some keys.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <utility>

#include "exporter/base/result.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/mvcc/owned_record.h"
#include "exporter/mvcc/visible.h"

namespace warden::keys {

// Thread-safe.
class Past {
 public:
  // `key_space` outlives the object. A revision behind the last of the snapshot means the last.
  // `changes`, unless it is null, has the records after the snapshot, and also outlives the object.
  // Fails as mvcc::FindVisible.
  static Result<Past> At(const mvcc::KeySpace& key_space, std::int64_t revision,
                         const std::stop_token& stop, const mvcc::KeySpace* changes = nullptr);
  // These records replace those of the snapshot, and come last. They outlive the object.
  void Overlay(const mvcc::RecordsByKey& later) { later_ = &later; }

  // Every key once, in the order of the last changes, until the visitor fails. Fails as the visitor
  // or as KeySpace::ForEach.
  using Visitor = std::function<Status(const mvcc::Entry& entry)>;
  Status ForEach(const Visitor& visitor, const std::stop_token& stop) const;

 private:
  Past(mvcc::RecordSource records, std::int64_t revision, mvcc::VisibleRecords visible)
      : records_(std::move(records)), revision_(revision), visible_(std::move(visible)) {}

  mvcc::RecordSource records_;
  std::int64_t revision_;
  mvcc::VisibleRecords visible_;
  const mvcc::RecordsByKey* later_ = nullptr;
};

}  // namespace warden::keys
