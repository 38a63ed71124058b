// Who is asked whether a snapshot equals what the cluster holds.
#pragma once

#include <optional>
#include <string_view>

namespace warden::config {

// A member's writes wait while it answers, so kFollowers spares the leader. kQuorum asks the leader
// only if the followers alone are no quorum.
enum class AttestPolicy { kOff, kFollowers, kQuorum, kAll };
// "off", "followers", "quorum", "all"; nullopt for anything else.
std::optional<AttestPolicy> ParseAttestPolicy(std::string_view text);

}  // namespace warden::config
