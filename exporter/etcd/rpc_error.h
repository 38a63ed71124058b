// Why a call to etcd failed, for machines and for people.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/result.h"

namespace warden::etcd {

// Why a call failed: the closed set of the metric label `reason`.
enum class Reason {
  kDns,
  kConnect,
  kTls,
  kTimeout,
  kCanceled,
  kUnauthenticated,
  kPermissionDenied,
  kLearner,
  kNoLeader,
  kOverload,
  kUnimplemented,
  kOther,
};
std::string_view ReasonName(Reason reason);  // "dns", "connect", ... as the label spells it
inline constexpr int kReasonCount = static_cast<int>(Reason::kOther) + 1;

// The reasons why a TLS connection fails. They are the only values of the metric label
// `fault`.
enum class TlsFault {
  kExpired,  // the server's certificate, or that of the authority behind it
  kNotYetValid,
  kUnknownAuthority,
  kOtherName,
  kWrongUse,
  kClientCertificate,  // the server does not take ours
  kOther,
};
std::string_view TlsFaultName(TlsFault fault);  // "expired", "unknown_authority", ...

struct RpcError {
  Reason reason = Reason::kOther;
  Code code = Code::kUnknown;
  std::string message;                    // the cause in one line, for people
  TlsFault tls_fault = TlsFault::kOther;  // with Reason::kTls
  std::string remedy;                     // what to do; empty: nothing is known to help
  std::string detail;                     // the text of libgrpc, for the log; empty: `message`
  // The call was refused only because the login that it needs has timed out.
  bool is_login_timeout = false;
};
// Whether the time ran out, before or after the connection was made.
bool SaysNoAnswer(const RpcError& error);

// "cause; what to do", with the same code.
Status ToStatus(const RpcError& error);

}  // namespace warden::etcd
