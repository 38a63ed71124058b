// Records whether each voting member's hash matches a snapshot.
#pragma once

#include <cstdint>
#include <string_view>

#include "exporter/base/record.h"

namespace warden::snapshot {

enum class Vote : std::uint8_t { kSame, kOther, kNone };

// The result of comparing one member's hash with the snapshot's.
struct MemberVote {
  std::uint64_t member_id = 0;
  bool agrees = false;

  void ListFields(RecordFields& fields) {
    fields("member_id", HexId{member_id});
    fields("agrees", agrees);
  }
};

// Only for manifests written before votes were recorded. Reads the vote from the description of an
// attested snapshot, which lists each voting member that did not agree.
Vote FindVote(std::string_view description, std::uint64_t member_id);

}  // namespace warden::snapshot
