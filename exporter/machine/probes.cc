#include "exporter/machine/probes.h"

#include <string_view>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/base/x509_chain.h"
#include "exporter/config/endpoint.h"
#include "exporter/etcd/cluster.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/systemd.h"

namespace warden::machine {
namespace {

constexpr Seconds kConnectMax{2};
constexpr Seconds kHealthMax{5};
constexpr Seconds kClusterMax{3};
constexpr Seconds kCrictlMax{10};

class MachineProbes final : public NodeProbes {
 public:
  MachineProbes(const config::TlsConfig& tls, const std::string& crictl, const Clock& clock)
      : tls_(tls), crictl_(crictl), clock_(clock), resolver_(clock) {}

  Result<TcpAnswer> Ask(const std::string& address, const std::stop_token& stop) override {
    return AskAddress(resolver_, address, Until(kConnectMax, stop));
  }

  Result<std::optional<std::vector<std::string>>> Containers(const std::string& name,
                                                             const std::stop_token& stop) override {
    const auto program = crictl_.empty() ? std::nullopt : FindProgram(crictl_);
    if (!program) return std::optional<std::vector<std::string>>();
    // The name is a pattern: "etcd" would be "etcd-warden", too. Other pods may have a container of
    // just that name; those of the control plane are in kube-system.
    const std::vector<std::string> argv = {
        program->string(), "ps",      "--name",
        "^" + name + "$",  "--label", "io.kubernetes.pod.namespace=kube-system",
        "--quiet"};
    WARDEN_ASSIGN_OR_RETURN(const std::string output, ReadOutput(argv, kCrictlMax, stop));
    std::vector<std::string> ids;
    for (const std::string_view line : Split(output, '\n')) {
      if (!Trim(line).empty()) ids.emplace_back(Trim(line));
    }
    return std::optional(std::move(ids));
  }

  bool SeesSandbox(const std::string& name, const std::stop_token& stop) override {
    const auto program = crictl_.empty() ? std::nullopt : FindProgram(crictl_);
    if (!program) return false;
    const auto ids = ReadOutput({program->string(), "pods", "--quiet", "--state=ready",
                                 "--label=tier=control-plane", "--label=component=" + name},
                                kCrictlMax, stop)
                         .IgnoreError("Containers reports a crictl that fails");
    return ids && !Trim(*ids).empty();
  }

  Status CanCheckHealth(const std::string& client_url) override {
    WARDEN_ASSIGN_OR_RETURN(const config::Endpoint endpoint, config::ParseEndpoint(client_url));
    if (!endpoint.tls) return {};
    WARDEN_RETURN_IF_ERROR(config::CheckTls(tls_));
    if (tls_.cert_file.empty()) return {};
    WARDEN_ASSIGN_OR_RETURN(const WallTime end, NotAfterInFile(tls_.cert_file));
    if (end > clock_.Now()) return {};
    return {Code::kInvalidArgument,
            tls_.cert_file.string() + ": the certificate expired at " + FormatTime(end) +
                ", so etcd would refuse it",
            "renew the certificate, or give another one"};
  }

  Status CheckHealth(const std::string& client_url, const std::stop_token& stop) override {
    WARDEN_ASSIGN_OR_RETURN(const auto cluster, Dial(client_url));
    for (const etcd::EndpointHealth& health : cluster->CheckHealth(Until(kHealthMax, stop))) {
      if (health.error) return etcd::ToStatus(*health.error);
    }
    return {};
  }

  Result<std::uint64_t> ClusterAt(const std::string& client_url,
                                  const std::stop_token& stop) override {
    WARDEN_ASSIGN_OR_RETURN(const auto cluster, Dial(client_url));
    const auto observation = cluster->Observe(Until(kClusterMax, stop));
    const etcd::EndpointView& endpoint = observation->Wait().endpoints.front();
    if (endpoint.status.error) return etcd::ToStatus(*endpoint.status.error);
    return endpoint.status.value->cluster_id;
  }

  void Wait(Milliseconds pause, const std::stop_token& stop) override { Pause(pause, stop); }

 private:
  Deadline Until(Nanoseconds most, const std::stop_token& stop) const {
    return {.at = clock_.Steady() + std::chrono::duration_cast<SteadyTime::duration>(most),
            .stop = stop};
  }

  // Each time anew: while no call waits, nobody reads what the server says in a handshake, so that
  // a connection that failed once may fail for ever. A call over a new one waits for it.
  Result<std::unique_ptr<etcd::Cluster>> Dial(const std::string& client_url) const {
    WARDEN_ASSIGN_OR_RETURN(config::Endpoint endpoint, config::ParseEndpoint(client_url));
    etcd::ClusterOptions options;
    if (endpoint.tls) options.tls = tls_;
    options.endpoints.push_back(std::move(endpoint));
    return etcd::MakeCluster(options, clock_);
  }

  const config::TlsConfig tls_;
  const std::string crictl_;
  const Clock& clock_;
  SystemResolver resolver_;
};

}  // namespace

bool MayPass(const Status& failure) {
  return failure.code() != Code::kInvalidArgument && failure.code() != Code::kUnimplemented &&
         failure.code() != Code::kCancelled;
}

std::unique_ptr<NodeProbes> MakeNodeProbes(const config::TlsConfig& tls, const std::string& crictl,
                                           const Clock& clock) {
  return std::make_unique<MachineProbes>(tls, crictl, clock);
}

}  // namespace warden::machine
