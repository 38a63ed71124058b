// Adapters for serializing a Result, or a map keyed by ID: `fields("peers", ById(peers))`.
#pragma once

#include "exporter/base/record.h"
#include "exporter/base/text.h"

namespace warden {

template <typename Value>
struct ById {
  explicit ById(std::map<std::uint64_t, Value>& map) : values(map) {}
  std::map<std::uint64_t, Value>& values;

  void ListFields(RecordFields& fields) {
    if (fields.from() != nullptr) {
      for (const auto& item : fields.from()->items()) {
        const Result<std::uint64_t> id = ParseId(item.key());
        if (!id.ok()) return fields.Complain(item.key());
        values.try_emplace(*id);
      }
    }
    for (auto& [id, value] : values) fields(FormatId(id), value);
  }
};

template <typename Value>
struct ValueOrError {
  explicit ValueOrError(Result<Value>& listed) : result(listed) {}
  Result<Value>& result;

  void ListFields(RecordFields& fields) {
    Status status = result.status();
    fields("status", status);
    if (fields.from() != nullptr) result = status.ok() ? Result<Value>(Value()) : status;
    if (result.ok()) fields("value", *result);
  }
};

}  // namespace warden
