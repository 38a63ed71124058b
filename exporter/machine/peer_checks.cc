#include "exporter/machine/peer_checks.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "exporter/base/socket.h"
#include "exporter/base/text.h"
#include "exporter/machine/certificate_mismatches.h"
#include "exporter/machine/listens.h"

namespace warden::machine {
namespace {

constexpr Seconds kPeerCheckTimeout{3};

Result<std::vector<IpAddress>> ResolveUrl(const std::string& url, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const HostAndPort address, ParseHostAndPort(url));
  if (const Result<IpAddress> literal = ParseIpAddress(address.host); literal.ok()) {
    return std::vector{*literal};
  }
  return env.resolver.Resolve(address.host, env.clock.Steady() + kPeerCheckTimeout);
}

bool ResolvesToOtherHost(const std::string& url, const Env& env) {
  const auto addresses = ResolveUrl(url, env);
  return addresses.ok() && std::ranges::all_of(*addresses, IsForeignAddress);
}

Finding AddressFinding(Severity severity, std::string found, Remedy advice = {}) {
  return {.severity = severity,
          .subject = kAddressCheck,
          .found = std::move(found),
          .advice = std::move(advice)};
}

std::optional<Finding> FindListenProblem(const InstalledEtcd& etcd, const Env& env) {
  std::vector<std::string> listens = etcd.settings.GetList("listen-peer-urls");
  if (listens.empty()) listens = {"http://localhost:2380"};
  if (std::ranges::all_of(listens, IsLoopbackUrl) &&
      std::ranges::none_of(etcd.peer_urls, IsLoopbackUrl)) {
    return AddressFinding(Severity::kError, "etcd listens for peers only at " + Join(listens, ", "),
                          "set --listen-peer-urls to an address that they can reach");
  }
  for (const std::string& url : listens) {
    if (etcd.is_in_container || !ResolvesToOtherHost(url, env)) continue;
    return AddressFinding(
        Severity::kError, "etcd cannot listen at " + url + ", which is not an address of this host",
        Remedy("correct the addresses in the settings, and update the peer URL with ",
               {"member update", {"NAME", "--peer-urls", "URL"}}));
  }
  return std::nullopt;
}

Result<Certificates> ReadCertificates(Files& files, const Files::Path& path) {
  constexpr std::size_t kBytesMax = std::size_t{1} << 20;
  WARDEN_ASSIGN_OR_RETURN(const std::string text, files.ReadAll(path, kBytesMax));
  return ParseCertificates(text, path.string());
}

Status CheckPeerChain(const Result<Certificates>& chain, const InstalledEtcd& etcd,
                      const Env& env) {
  const std::string file = etcd.peer_cert_file.string();
  if (!chain.ok()) {
    return chain.error()
        .WithContext("the certificate " + file + " cannot be read")
        .WithRemedy(FailureOf(EndCause::kCertificateUnusable).advice);
  }
  const Certificates trusted = ReadCertificates(env.files, etcd.peer_ca_file)
                                   .IgnoreError("the issuer is then not checked")
                                   .value_or(Certificates());
  const bool is_client = !trusted.empty() && etcd.settings.Get("peer-client-cert-file").empty();
  return CheckOwnCertificate(*chain, trusted, {file, etcd.peer_urls, is_client}, env.clock.Now());
}

}  // namespace

bool IsLoopbackUrl(const std::string& url) {
  const Result<HostAndPort> address = ParseHostAndPort(url);
  return address.ok() &&
         (address->host == "localhost" || address->host == "::1" ||
          (address->host.starts_with("127.") && ParseIpAddress(address->host).ok()));
}

std::string FindPeerUrlProblem(const std::string& url, const std::vector<std::string>& other) {
  const Result<HostAndPort> address = ParseHostAndPort(url);
  if (url.starts_with("unix")) return "";
  if (!address.ok() || (!url.starts_with("http://") && !url.starts_with("https://"))) {
    return "is not a peer URL such as https://10.0.0.14:2380";
  }
  if (address->host == "0.0.0.0" || address->host == "::") return "is a wildcard address";
  const bool is_alone = !other.empty() && std::ranges::none_of(other, IsLoopbackUrl);
  return IsLoopbackUrl(url) && is_alone ? "is a loopback address, which other hosts cannot reach"
                                        : "";
}

Finding CheckPeerCertificate(const InstalledEtcd& etcd, const Env& env) {
  Finding finding{.subject = kCertificateCheck};
  const auto has_tls = [](const std::string& url) { return url.starts_with("https://"); };
  if (std::ranges::none_of(etcd.peer_urls, has_tls) || etcd.settings.IsOn("peer-auto-tls")) {
    finding.found = "no peer certificate file is required";
    return finding;
  }
  const Result<Certificates> chain =
      etcd.peer_cert_file.empty() ? NotUnderstood("the settings reference no file on this host")
                                  : ReadCertificates(env.files, etcd.peer_cert_file);
  const Code code = chain.status().code();
  if (code == Code::kUnknown || code == Code::kPermissionDenied) {
    finding.severity = Severity::kNotChecked;
    finding.found = chain.error().message();
    return finding;
  }
  const Status usable = CheckPeerChain(chain, etcd, env);
  finding.severity = usable.ok() ? Severity::kOk : Severity::kError;
  finding.found = usable.ok() ? "the peer certificate " + etcd.peer_cert_file.string() +
                                    " is valid for " + Join(etcd.peer_urls, ", ")
                              : usable.cause();
  finding.advice = usable.remedy();
  return finding;
}

Finding CheckPeerAddresses(const InstalledEtcd& etcd, const StartConditions& conditions,
                           const Env& env) {
  if (etcd.peer_urls.empty()) {
    return AddressFinding(Severity::kNotChecked, "the settings have no peer URL");
  }
  for (const std::string& url : etcd.peer_urls) {
    const std::string fault = FindPeerUrlProblem(url, conditions.other_peer_urls);
    if (fault.empty()) continue;
    return AddressFinding(Severity::kError, Join({"the peer URL", url, fault}, " "),
                          "set --initial-advertise-peer-urls to an address of this host");
  }
  if (std::optional<Finding> fault = FindListenProblem(etcd, env)) return *std::move(fault);
  for (const std::string& url : conditions.live_peer_urls) {
    const Deadline deadline{.at = env.clock.Steady() + kPeerCheckTimeout, .stop = env.stop};
    const Result<TcpAnswer> response = AskAddress(env.resolver, url, deadline);
    if (response.ok() ? *response == TcpAnswer::kAccepted : url.starts_with("unix")) continue;
    return AddressFinding(
        Severity::kError, "this host cannot connect to the member at " + url,
        Remedy("check the firewalls; if that member has a new address, update it with ",
               {"member update", {"NAME", "--peer-urls", "URL"}}));
  }
  for (const std::string& url : etcd.peer_urls) {
    if (url.starts_with("unix") || etcd.is_in_container) continue;
    if (ResolvesToThisHost(url, env)) continue;
    return AddressFinding(Severity::kWarning, url + " does not resolve to an address of this host",
                          "correct the peer URL, unless a proxy or NAT forwards it");
  }
  return AddressFinding(Severity::kOk,
                        "the peer URLs match this host; its firewall is not checked");
}

bool ResolvesToThisHost(const std::string& url, const Env& env) {
  const auto addresses = ResolveUrl(url, env);
  return addresses.ok() && !std::ranges::all_of(*addresses, IsForeignAddress);
}

bool ShareAnAddress(const std::vector<std::string>& one, const std::vector<std::string>& other,
                    const Env& env) {
  if (std::ranges::find_first_of(one, other) != one.end()) return true;
  const auto resolve = [&](const std::vector<std::string>& urls) {
    std::set<std::pair<IpAddress, std::uint16_t>> sockets;
    for (const std::string& url : urls) {
      const auto addresses = ResolveUrl(url, env);
      if (!addresses.ok()) continue;
      for (const IpAddress& each : *addresses) sockets.emplace(each, ParseHostAndPort(url)->port);
    }
    return sockets;
  };
  const auto sockets = resolve(one);
  return std::ranges::any_of(resolve(other),
                             [&](const auto& each) { return sockets.contains(each); });
}

}  // namespace warden::machine
