// The word of one voter about a snapshot.
#pragma once

#include <cstdint>
#include <string_view>

namespace warden::snapshot {

enum class Vote : std::uint8_t { kSame, kOther, kNone };

// Reads the vote from the description of an attested snapshot, which names each voter that has not
// agreed. A daemon keeps only this description of each backup in memory.
Vote FindVote(std::string_view description, std::uint64_t member_id);

}  // namespace warden::snapshot
