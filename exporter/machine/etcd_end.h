// Why an etcd has ended, by the last lines of its log. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/record.h"

namespace warden::machine {

enum class EndCause : std::uint8_t {
  kOther,
  kSetBack,  // the leader knows that the member had entries which its log lacks now
};
std::string_view EndCauseName(EndCause cause);

struct EtcdEnd {
  EndCause cause = EndCause::kOther;
  std::string message = {};  // in the words of etcd

  void ListFields(RecordFields& fields);
};

// Finds the last fatal error or panic. nullopt: there is none, or etcd was started again.
std::optional<EtcdEnd> FindEtcdEnd(const std::vector<std::string>& log);

}  // namespace warden::machine
