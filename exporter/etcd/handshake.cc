#include "exporter/etcd/handshake.h"

#include <grpcpp/security/tls_certificate_verifier.h>

#include <utility>

#include "exporter/base/text.h"
#include "exporter/etcd/calls.h"
#include "exporter/etcd/errors.h"

namespace warden::etcd {
namespace {

using grpc::experimental::TlsCustomVerificationCheckRequest;

constexpr std::size_t kNamesMax = 10;
constexpr const char* kCheckTrustedCa =
    "check that its CA is in etcd's --trusted-ca-file. If that CA was renewed or added after etcd "
    "started, restart etcd to load it";

std::string ToString(const grpc::string_ref& text) {
  return {text.data(), text.size()};
}

TlsFault ToTlsFault(ChainFault fault) {
  switch (fault) {
    case ChainFault::kExpired:
      return TlsFault::kExpired;
    case ChainFault::kNotYetValid:
      return TlsFault::kNotYetValid;
    case ChainFault::kUnknownAuthority:
      return TlsFault::kUnknownAuthority;
    case ChainFault::kWrongUse:
      return TlsFault::kWrongUse;
    case ChainFault::kOther:
      break;
  }
  return TlsFault::kOther;
}

std::string DescribeChain(const Chain& chain, const Trust& trust) {
  std::string text = "the server's certificate " + chain.why;
  if (chain.fault != ChainFault::kUnknownAuthority) return text;
  return text + (trust.is_configured() ? ", which is not in " + trust.file().string()
                                       : ", which this host does not trust");
}

std::string DescribeNames(const Presented& presented) {
  if (presented.names.empty()) {
    return "the server's certificate has no names, but needs " + presented.expected;
  }
  std::vector<std::string> names = presented.names;
  const std::size_t more = names.size() - std::min(names.size(), kNamesMax);
  names.resize(names.size() - more);
  return "the server's certificate is for " + Join(names, ", ") +
         (more > 0 ? " and " + Count(more, "other") : "") + ", not for " + presented.expected;
}

// Fails if this process can see a fault in the client certificate.
Status CheckClient(const config::TlsConfig& tls, WallTime now) {
  if (tls.cert_file.empty()) return {};
  const auto own = LoadCertificates(tls.cert_file);
  if (!own.ok()) return own.error().WithContext("the client certificate cannot be read");
  const std::string why = WhyNoClient(own->front(), now);
  if (why.empty()) return {};
  const Result<Validity> validity = ValidityOf(own->front().get());
  TlsFault fault = TlsFault::kClientCertificate;
  if (validity.ok() && now >= validity->not_after) fault = TlsFault::kExpired;
  if (validity.ok() && now < validity->not_before) fault = TlsFault::kNotYetValid;
  return Status(Code::kUnauthenticated, why, std::string(RemedyFor(fault)))
      .WithContext("etcd refused the client certificate " + tls.cert_file.string());
}

// A server that accepted the handshake may still close the connection because it rejects the client
// certificate. A restart of the server looks the same.
std::string GuessClient(const config::TlsConfig& tls) {
  if (tls.cert_file.empty()) {
    return "etcd closed the connection, probably because it requires a client certificate";
  }
  const auto own = LoadCertificates(tls.cert_file);
  return "etcd closed the connection, probably because it does not trust the client certificate " +
         tls.cert_file.string() + (own.ok() ? ", signed by " + IssuerOf(own->front()) : "");
}

}  // namespace

// Called by libgrpc when a handshake is complete.
class Handshake::Look final : public grpc::experimental::ExternalCertificateVerifier {
 public:
  explicit Look(std::shared_ptr<Seen> seen) : seen_(std::move(seen)) {}

  bool Verify(TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)> /*callback*/, grpc::Status* result) override {
    Presented presented{.pem = {.leaf = ToString(request->peer_cert()),
                                .chain = ToString(request->peer_cert_full_chain())},
                        .expected = ToString(request->target_name())};
    for (const auto& names : {request->dns_names(), request->ip_names()}) {
      for (const grpc::string_ref& name : names) presented.names.push_back(ToString(name));
    }
    if (presented.names.empty() && !request->common_name().empty()) {
      presented.names.push_back(ToString(request->common_name()));
    }
    grpc::Status named;
    names_.Verify(
        request, [](const grpc::Status&) {}, &named);
    presented.is_named = named.ok();
    MutexLock lock(seen_->mutex);
    seen_->presented = std::move(presented);
    *result = grpc::Status(grpc::StatusCode::UNAUTHENTICATED, "only looked at");
    return true;
  }
  void Cancel(TlsCustomVerificationCheckRequest* /*request*/) override {}

 private:
  const std::shared_ptr<Seen> seen_;
  grpc::experimental::HostNameCertificateVerifier names_;
};

Handshake::Handshake(const Dialer& dialer, const Route& route)
    : seen_(std::make_shared<Seen>()),
      stub_(etcdserverpb::Maintenance::NewStub(dialer.DialUnverified(
          route, grpc::experimental::ExternalCertificateVerifier::Create<Look>(seen_)))) {}

void Handshake::Start(Nanoseconds patience, std::function<void()> done) {
  Prepare(context_, patience, "");
  stub_->async()->Status(&context_, &request_, &response_,
                         [done = std::move(done)](const grpc::Status&) { done(); });
}

void Handshake::Run(Nanoseconds patience) {
  Prepare(context_, patience, "");
  stub_->Status(&context_, request_, &response_);
}

Explanation Handshake::Explain(const RpcError& error, const config::TlsConfig& tls, Trust& trust,
                               WallTime now) const {
  std::optional<Presented> presented;
  {
    MutexLock lock(seen_->mutex);
    presented = seen_->presented;
  }
  Explanation explanation;
  const auto say = [&](TlsFault fault, std::string message) {
    explanation.fault = fault;
    explanation.message = std::move(message);
    explanation.remedy = RemedyFor(fault);
    return explanation;
  };
  const Status client = CheckClient(tls, now);
  if (presented) {
    const std::shared_ptr<const Certificates> trusted = trust.Get();
    const auto chain = FollowPresented(presented->pem, trusted.get(), now);
    if (chain) explanation.certificate = ToServerCertificate(*chain, trust);
    if (!tls.insecure_skip_verify) {
      if (chain && chain->fault)
        return say(ToTlsFault(*chain->fault), DescribeChain(*chain, trust));
      if (!presented->is_named) return say(TlsFault::kOtherName, DescribeNames(*presented));
    }
    if (client.ok() && BrokeOff(error)) {
      Explanation guess = say(TlsFault::kClientCertificate, GuessClient(tls));
      // CheckClient has ruled out the certificate's dates and key usage.
      if (!tls.cert_file.empty()) guess.remedy = kCheckTrustedCa;
      return guess;
    }
  }
  if (client.ok()) return explanation;
  return {TlsFault::kClientCertificate, client.cause(), explanation.certificate,
          client.remedy().Format()};
}

void Apply(const Explanation& explanation, RpcError& error) {
  if (error.reason != Reason::kTls || explanation.message.empty()) return;
  error.tls_fault = explanation.fault;
  error.message = explanation.message;
  error.remedy = explanation.remedy;
}

void Apply(const Explanation& explanation, EndpointView& endpoint) {
  if (endpoint.status.error) Apply(explanation, *endpoint.status.error);
  if (endpoint.member_list && endpoint.member_list->error) {
    Apply(explanation, *endpoint.member_list->error);
  }
  if (!endpoint.certificate) endpoint.certificate = explanation.certificate;
}

}  // namespace warden::etcd
