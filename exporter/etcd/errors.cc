#include "exporter/etcd/errors.h"

#include <algorithm>
#include <array>

#include "exporter/base/text.h"

namespace warden::etcd {
namespace {

struct Rule {
  std::string_view text;
  Reason reason;
};

constexpr std::string_view kUnknownToken = "invalid auth token";
constexpr std::string_view kLeaderChanged = "leader changed";

// Texts of etcd 3.4 to 3.7, whatever their prefix ("etcdserver: ", "auth: ") and code.
constexpr std::array<Rule, 11> kEtcdTexts = {{
    {"rpc not supported for learner", Reason::kLearner},
    {"user name is empty", Reason::kUnauthenticated},
    {kUnknownToken, Reason::kUnauthenticated},
    {"revision of auth store is old", Reason::kUnauthenticated},
    {"authentication failed", Reason::kUnauthenticated},
    {"permission denied", Reason::kPermissionDenied},
    // The common name of a client certificate that no user bears; the second is that of 3.6+.
    {"auth: user not found", Reason::kPermissionDenied},
    {"user name not found", Reason::kPermissionDenied},
    {"no leader", Reason::kNoLeader},
    {kLeaderChanged, Reason::kOther},
    {"too many requests", Reason::kOverload},
}};

struct Plain {
  Reason reason = Reason::kOther;
  std::string_view cause;
  std::string_view remedy;
};

constexpr Plain kNoAnswer = {
    Reason::kTimeout, "timed out waiting for etcd",
    "check that etcd is not overloaded, and that no firewall drops the packets"};
constexpr Plain kBrokeOff = {Reason::kConnect, "the server closed the connection",
                             "check whether etcd is restarting; if it uses TLS, use https://"};
constexpr Plain kBrokeOffWithTls = {
    Reason::kTls, "the server closed the connection",
    "check whether it requires a client certificate, or does not use TLS"};
constexpr Plain kNoDescriptors = {Reason::kConnect, "etcd-warden has too many open files",
                                  "raise its limit, such as LimitNOFILE"};
constexpr Plain kTooLarge = {Reason::kOther, "the response exceeds 16 MiB",
                             "check that the server is etcd"};

constexpr std::string_view kCheckNetwork =
    "check the address, and the network and the firewalls between this host and the server";
constexpr std::string_view kCheckTls =
    "compare the CA, the client certificate and the names in the server's certificate";

// The first text that is a part of libgrpc's message decides. The texts are short, because the
// words around them differ between the versions of libgrpc.
struct Transport {
  std::string_view text;
  Plain plain;
};
constexpr Transport kTransport[] = {
    {"oo many open files", kNoDescriptors},
    {"wrong version number",
     {Reason::kTls, "the server does not use TLS",
      "use http:// for the endpoint, or turn on TLS in etcd"}},
    {"Hostname",
     {Reason::kTls, "the server's certificate does not match the endpoint's host name", kCheckTls}},
    {"Peer name",
     {Reason::kTls, "the server's certificate does not match the endpoint's host name", kCheckTls}},
    {"ertificate", {Reason::kTls, "the server's certificate is not accepted", kCheckTls}},
    {"verification check failed",
     {Reason::kTls, "the server's certificate is not accepted", kCheckTls}},
    {"Cannot check peer", {Reason::kTls, "the server's certificate is not accepted", kCheckTls}},
    {"handshake failed", {Reason::kTls, "the TLS handshake failed", kCheckTls}},
    {"TSI_", {Reason::kTls, "the TLS handshake failed", kCheckTls}},
    {"onnection refused",
     {Reason::kConnect, "connection refused",
      "if etcd is down, check its log and disk space; otherwise check --listen-client-urls"}},
    {"o route to host", {Reason::kConnect, "there is no route to the server", kCheckNetwork}},
    {"unreachable", {Reason::kConnect, "the network is unreachable", kCheckNetwork}},
    {"http1.x server",
     {Reason::kConnect, "the server is not etcd", "correct the port of the endpoint"}},
    {"No such file",
     {Reason::kConnect, "the socket does not exist",
      "check that etcd is running, and the path of the socket"}},
    // The server did not accept the connection, or accepted it and sent no data.
    {"imed out", {Reason::kConnect, kNoAnswer.cause, kNoAnswer.remedy}},
    {"imeout", {Reason::kConnect, kNoAnswer.cause, kNoAnswer.remedy}},
    {"Handshake read failed", {Reason::kConnect, kNoAnswer.cause, kNoAnswer.remedy}},
    {"shutdown", {Reason::kConnect, kNoAnswer.cause, kNoAnswer.remedy}},
    {"FD Shutdown", {Reason::kConnect, kNoAnswer.cause, kNoAnswer.remedy}},
};

bool Has(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// A connection that opened and broke off: with a server that insists on client certificates the
// alert arrives after the TLS 1.3 handshake, and plain text on a TLS port looks just like it.
bool SaysBrokeOff(std::string_view text) {
  return Has(text, "Endpoint read failed") || Has(text, "Socket closed") ||
         Has(text, "Connection reset");
}

// libgrpc gave the call up, before it had all of the answer or after.
bool SaysTooLarge(std::string_view text) {
  return Has(text, "Buffers full") || Has(text, "message larger than max");
}

std::optional<Plain> ExplainTransport(std::string_view text, bool tls) {
  for (const Transport& each : kTransport) {
    if (Has(text, each.text)) return each.plain;
  }
  if (SaysBrokeOff(text)) return tls ? kBrokeOffWithTls : kBrokeOff;
  return std::nullopt;
}

// The server gets the deadline of a call, too. If the server's timer ends first, etcd passes on the
// error of Go's library with the code UNKNOWN.
bool SaysServerTimedOut(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::UNKNOWN &&
         status.error_message() == "context deadline exceeded";
}

// In words, if the text comes from libgrpc and not from etcd.
std::optional<Plain> ExplainLibrary(const grpc::Status& status, bool tls) {
  const std::string& text = status.error_message();
  switch (status.error_code()) {
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      return kNoAnswer;
    case grpc::StatusCode::CANCELLED:
      return Plain{Reason::kCanceled, "cancelled", ""};
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
      return SaysTooLarge(text) ? std::optional(kTooLarge) : std::nullopt;
    case grpc::StatusCode::UNAVAILABLE:
      return Has(text, "etcdserver: ") ? std::nullopt : ExplainTransport(text, tls);
    default:
      return std::nullopt;
  }
}

Reason ReasonOf(const grpc::Status& status) {
  const std::string& text = status.error_message();
  for (const Rule& rule : kEtcdTexts) {
    if (Has(text, rule.text)) return rule.reason;
  }
  switch (status.error_code()) {
    case grpc::StatusCode::UNAUTHENTICATED:
      return Reason::kUnauthenticated;
    case grpc::StatusCode::PERMISSION_DENIED:
      return Reason::kPermissionDenied;
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
      return Reason::kOverload;
    case grpc::StatusCode::UNIMPLEMENTED:
      return Reason::kUnimplemented;
    case grpc::StatusCode::UNAVAILABLE:
      return Has(text, "request timed out") ? Reason::kTimeout : Reason::kConnect;
    default:
      return Reason::kOther;
  }
}

// The address that libgrpc tried last, of "...; last error: UNKNOWN: ipv4:127.0.0.1:2379: ...".
std::string AddressIn(std::string_view text) {
  for (const std::string_view kind : {"ipv4:", "ipv6:"}) {
    const std::size_t at = text.find(kind);
    if (at == std::string_view::npos) continue;
    const std::string_view rest = text.substr(at + kind.size());
    std::string address(rest.substr(0, rest.find(": ")));
    for (const auto& [coded, plain] : {std::pair("%5B", "["), std::pair("%5D", "]")}) {
      if (const std::size_t where = address.find(coded); where != std::string::npos) {
        address.replace(where, 3, plain);
      }
    }
    return address;
  }
  return "";
}

}  // namespace

RpcError Classify(const grpc::Status& status, const config::Endpoint& endpoint) {
  const std::string text = ToSingleLine(status.error_message());
  if (SaysServerTimedOut(status)) {
    RpcError late = NoAnswerInTime();
    late.detail = text;
    return late;
  }
  const auto code = static_cast<Code>(status.error_code());
  const bool is_etcds = std::ranges::any_of(
      kEtcdTexts, [&](const Rule& rule) { return Has(status.error_message(), rule.text); });
  const auto plain = is_etcds ? std::nullopt : ExplainLibrary(status, endpoint.tls);
  if (!plain) return {.reason = ReasonOf(status), .code = code, .message = text};
  RpcError error{.reason = plain->reason,
                 .code = code,
                 .message = std::string(plain->cause),
                 .remedy = std::string(plain->remedy),
                 .detail = text};
  const std::string address = AddressIn(text);
  if (!address.empty() && !Has(endpoint.target, address)) error.message += " (" + address + ")";
  return error;
}

RpcError ClassifyLookup(const Status& failure) {
  const bool is_missing = failure.code() == Code::kNotFound;
  return {.reason = Reason::kDns,
          .code = Code::kUnavailable,
          .message = is_missing ? "the host name does not exist" : "the DNS lookup failed",
          .remedy = is_missing ? "if it is a container or pod, check that it is running; otherwise "
                                 "check the name and DNS"
                               : "check the DNS settings of this host",
          .detail = failure.message()};
}

RpcError NoAnswerInTime() {
  return {.reason = kNoAnswer.reason,
          .code = Code::kDeadlineExceeded,
          .message = std::string(kNoAnswer.cause),
          .remedy = std::string(kNoAnswer.remedy)};
}

std::string Detailed(const RpcError& error) {
  return error.message + (error.detail.empty() ? "" : " (" + error.detail + ")");
}

std::string_view RemedyFor(TlsFault fault) {
  switch (fault) {
    case TlsFault::kExpired:
      return "renew the certificate: see the runbook for EtcdCertificateExpiringSoon";
    case TlsFault::kNotYetValid:
      return "synchronize the clocks of both hosts with NTP";
    case TlsFault::kUnknownAuthority:
      return "set tls.ca_file or --cacert to a file with the CA that signs the certificates of the "
             "members; with kubeadm this is /etc/kubernetes/pki/etcd/ca.crt";
    case TlsFault::kOtherName:
      return "set tls.server_name to a name that the certificate has, or issue a certificate with "
             "the name that the endpoint has in the configuration";
    case TlsFault::kWrongUse:
      return "issue a new certificate for the member, with the extended key usages serverAuth and "
             "clientAuth";
    case TlsFault::kClientCertificate:
      return "use a client certificate with the extended key usage clientAuth that is signed by a "
             "CA in etcd's --trusted-ca-file: set tls.cert_file and tls.key_file, or --cert and "
             "--key";
    case TlsFault::kOther:
      break;
  }
  return kCheckTls;
}

bool SaysNoRoute(const RpcError& error) {
  return Has(error.detail, "o route to host");
}

bool SaysNoDescriptors(const RpcError& error) {
  return error.message.starts_with(kNoDescriptors.cause);
}

bool BrokeOff(const RpcError& error) {
  return SaysBrokeOff(error.detail);
}

bool OpenedInSilence(const RpcError& error) {
  return Has(error.detail, "Handshake read failed") || Has(error.detail, "SETTINGS frame");
}

void Reasons::Add(const std::string& url, const RpcError& error) {
  Add(url, error.message);
  if (error.remedy.empty() || std::ranges::count(remedies_, error.remedy) > 0) return;
  remedies_.push_back(error.remedy);
}

void Reasons::Add(const std::string& url, const std::string& cause) {
  causes_.push_back(url + ": " + cause);
}

Status Reasons::ToStatus() const {
  return {Code::kUnavailable, Join(causes_, "; "), Join(remedies_, "; ")};
}

bool SaysAuthIsOff(const Status& status) {
  return Has(status.message(), "authentication is not enabled");
}

bool IsRefusal(const RpcError& error) {
  return error.reason == Reason::kUnauthenticated || error.reason == Reason::kPermissionDenied;
}

bool SaysNoAnswer(const RpcError& error) {
  return error.reason == Reason::kTimeout || error.message.starts_with(kNoAnswer.cause);
}

bool SaysNoSpace(const RpcError& error) {
  return Has(error.message, "database space exceeded");
}

bool SaysCompacted(const RpcError& error) {
  return Has(error.message, "has been compacted");
}

bool SaysFuture(const RpcError& error) {
  return Has(error.message, "is a future revision");
}

bool SaysLeaderChanged(const RpcError& error) {
  return Has(error.message, kLeaderChanged);
}

bool SaysTokenIsUnknown(const RpcError& error) {
  return Has(error.message, kUnknownToken);
}

}  // namespace warden::etcd
