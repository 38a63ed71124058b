// Lets a caller of LookAtMembers tell a failed TLS handshake from a member that does not respond.
#pragma once

#include "exporter/base/result.h"

namespace warden::upkeep {

// No endpoint responded, and the error quotes a certificate problem.
inline constexpr ErrorReason kTlsFailed{"tls_failed"};

}  // namespace warden::upkeep
