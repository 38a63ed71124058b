// A Record that owns its key and value, so it can outlive the file or message that it came from.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "exporter/mvcc/record.h"

namespace warden::mvcc {

class OwnedRecord {
 public:
  explicit OwnedRecord(const Record& record)
      : key_(record.key), value_(record.value), fields_(record) {}

  // The result refers to this object.
  Record View() const {
    Record record = fields_;
    record.key = key_;
    record.value = value_;
    return record;
  }

 private:
  std::string key_;
  std::string value_;
  Record fields_;
};

using RecordsByKey = std::map<std::string, OwnedRecord, std::less<>>;

}  // namespace warden::mvcc
