#include "exporter/machine/certificate_mismatches.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/preflight.h"

namespace warden::machine {
namespace {

constexpr const char* kPeerCertFlag = "peer-cert-file";
constexpr const char* kPeerCaFlag = "peer-trusted-ca-file";
constexpr ErrorReason kUntrustedCertificate{"untrusted_certificate"};

Certificates ParseSetupFile(const EtcdSetup& setup, const std::string& flag) {
  const auto pem = setup.certificates.find(flag);
  if (pem == setup.certificates.end()) return {};
  return ParseCertificates(pem->second, flag)
      .IgnoreError("the key errors or etcd's log report an invalid file")
      .value_or(Certificates());
}

// "/etc/etcd/ca.crt (ETCD_PEER_TRUSTED_CA_FILE in /etc/default/etcd)"
std::string DescribeSetupFile(const EtcdSetup& setup, const std::string& flag) {
  const Setting setting = setup.Get(flag);
  return fmt::format("{} ({})", setting.value, setting.Place());
}

// Installers give every CA the same name, so the issue date is needed to distinguish them.
std::string DescribeAuthorities(const Certificates& trusted) {
  if (trusted.size() > 1) return Count(trusted.size(), "certificate");
  const Result<Validity> validity = ValidityOf(trusted.front().get());
  return "CN=" + ToSingleLine(CommonNameOf(trusted.front()), 64) +
         (validity.ok() ? ", issued " + Absolute(validity->not_before) : "");
}

Mismatch CertificateMismatch(const ComparedMember& member, Status problem) {
  return {.problem = std::move(problem), .effect = EffectOn(member), .check = kCertificateCheck};
}

void AddOwnCertificateErrors(const ComparedMember& member, WallTime now, Mismatches& found) {
  const EtcdSetup& setup = member.setup;
  for (const Status& error : setup.key_errors) {
    found.push_back(CertificateMismatch(member, error));
    found.back().prevents_new_cluster = true;
  }
  for (const std::string flag : {kPeerCertFlag, "cert-file"}) {
    const bool is_peer = flag == kPeerCertFlag;
    const Certificates chain = ParseSetupFile(setup, flag);
    if (chain.empty() || (is_peer && !member.has_peers)) continue;
    CertificateUse use{.file = DescribeSetupFile(setup, flag)};
    if (is_peer) {
      // A rebuild gives the member the URL in its settings, if that has changed.
      use.peer_urls =
          member.works ? member.peer_urls : setup.GetList("initial-advertise-peer-urls");
      use.is_client = setup.certificates.contains(kPeerCaFlag) &&
                      setup.Get("peer-client-cert-file").value.empty();
    }
    const Status usable = CheckOwnCertificate(
        chain, is_peer ? ParseSetupFile(setup, kPeerCaFlag) : Certificates(), use, now);
    // The comparison of all members says better which CA is the odd one.
    const bool is_explained = usable.Is(kUntrustedCertificate) && !found.empty();
    if (usable.ok() || is_explained) continue;
    found.push_back(CertificateMismatch(member, usable));
    // One message is enough for a file that serves both purposes.
    if (setup.Get(kPeerCertFlag).value == setup.Get("cert-file").value) return;
  }
}

// The peer certificate of `presenter` is not signed by a CA that `verifier` trusts.
struct Distrust {
  std::size_t presenter = 0;
  std::size_t verifier = 0;
};

class TrustComparison {
 public:
  TrustComparison(const std::vector<ComparedMember>& members, WallTime now) : members_(members) {
    for (const ComparedMember& each : members) {
      chains_.push_back(ParseSetupFile(each.setup, kPeerCertFlag));
      trusted_.push_back(ParseSetupFile(each.setup, kPeerCaFlag));
    }
    for (std::size_t i = 0; i < members.size(); ++i) {
      for (std::size_t j = 0; j < members.size(); ++j) {
        if (i == j || !members[i].has_peers || !members[j].has_peers) continue;
        if (chains_[i].empty() || trusted_[j].empty()) continue;
        const auto chain = FollowChain(chains_[i].front(), chains_[i], trusted_[j], now);
        if (chain && chain->fault == ChainFault::kUnknownAuthority) distrusts_.push_back({i, j});
      }
    }
  }

  // Reports each conflict at the member that has more of them, which is the odd one out.
  void AddMismatchOf(std::size_t own, Mismatches& found) const {
    std::vector<std::size_t> rejected_by;
    std::vector<std::size_t> rejected;
    for (const Distrust& each : distrusts_) {
      if (each.presenter == own && Suspicion(own) >= Suspicion(each.verifier))
        rejected_by.push_back(each.verifier);
      // A peer that was not inspected cannot get the blame.
      if (each.verifier == own &&
          (Suspicion(own) > Suspicion(each.presenter) || !members_[each.presenter].is_inspected))
        rejected.push_back(each.presenter);
    }
    const EtcdSetup& setup = members_[own].setup;
    std::vector<std::string> parts;
    if (!rejected_by.empty()) {
      const std::size_t other = rejected_by.front();
      parts.push_back(
          fmt::format("its peer certificate {} is signed by a CA ({}) that is not trusted on {}, "
                      "where {} has a different CA ({})",
                      DescribeSetupFile(setup, kPeerCertFlag), IssuerOf(chains_[own].front()),
                      JoinNames(rejected_by), members_[other].setup.Get(kPeerCaFlag).value,
                      DescribeAuthorities(trusted_[other])));
    }
    if (!rejected.empty()) {
      parts.push_back(
          fmt::format("its CA file {} trusts one CA ({}), but the peer certificates on {} are "
                      "signed by another ({})",
                      DescribeSetupFile(setup, kPeerCaFlag), DescribeAuthorities(trusted_[own]),
                      JoinNames(rejected), IssuerOf(chains_[rejected.front()].front())));
    }
    if (parts.empty()) return;
    found.push_back(CertificateMismatch(
        members_[own], {Code::kFailedPrecondition,
                        Join(parts, "; "),
                        {"give all members the same CA and certificates signed by it, and restart "
                         "etcd where the files changed; see ",
                         {"help", {"certificates"}}}}));
    found.back().prevents_new_cluster = true;
  }

  void AddAllowedNamesOf(std::size_t own, Mismatches& found) const {
    const EtcdSetup& setup = members_[own].setup;
    const std::vector<std::string> allowed = setup.GetList("peer-cert-allowed-cn");
    if (allowed.empty() || trusted_[own].empty()) return;
    std::vector<std::size_t> rejected;
    for (std::size_t i = 0; i < members_.size(); ++i) {
      if (i == own || chains_[i].empty() || !members_[i].has_peers) continue;
      if (std::ranges::count(allowed, CommonNameOf(chains_[i].front())) == 0) rejected.push_back(i);
    }
    if (rejected.empty()) return;
    const Setting setting = setup.Get("peer-cert-allowed-cn");
    const std::string cause = fmt::format(
        "{} is {}, which rejects the peer certificates on {}, with the common name \"{}\"",
        setting.Place(), setting.value, JoinNames(rejected),
        ToSingleLine(CommonNameOf(chains_[rejected.front()].front()), 64));
    found.push_back(CertificateMismatch(
        members_[own],
        {Code::kFailedPrecondition, cause,
         "correct or remove the setting and restart etcd, or reissue the certificates"}));
    found.back().prevents_new_cluster = true;
  }

 private:
  std::tuple<std::ptrdiff_t, bool> Suspicion(std::size_t i) const {
    const auto involves = [&](const Distrust& each) {
      return each.presenter == i || each.verifier == i;
    };
    return {std::ranges::count_if(distrusts_, involves), !members_[i].works};
  }

  std::string JoinNames(const std::vector<std::size_t>& indexes) const {
    std::vector<std::string> names;
    names.reserve(indexes.size());
    for (const std::size_t i : indexes) names.push_back(members_[i].name);
    std::ranges::sort(names);
    return Join(names, ", ");
  }

  const std::vector<ComparedMember>& members_;
  std::vector<Certificates> chains_;
  std::vector<Certificates> trusted_;
  std::vector<Distrust> distrusts_;
};

}  // namespace

Status CheckOwnCertificate(const Certificates& chain, const Certificates& trusted,
                           const CertificateUse& use, WallTime now) {
  const auto refuse = [&](const std::string& why, ErrorReason reason = {}) {
    return Status(Code::kFailedPrecondition, "the certificate " + use.file + " " + why,
                  {"issue a new certificate; see ", {"help", {"certificates"}}}, reason);
  };
  const Result<Validity> validity = ValidityOf(chain.front().get());
  if (!validity.ok()) return refuse("has no readable dates");
  if (validity->not_after <= now)
    return refuse("expired on " + Absolute(validity->not_after), kCertificateExpired);
  if (validity->not_before > now) return refuse("is valid from " + Absolute(validity->not_before));
  for (const std::string& url : use.peer_urls) {
    const Result<HostAndPort> address = ParseHostAndPort(url);
    if (url.starts_with("https://") && address.ok() && !CoversHost(chain.front(), address->host))
      return refuse("is not valid for " + address->host);
  }
  const auto followed =
      trusted.empty() ? std::nullopt : FollowChain(chain.front(), chain, trusted, now);
  if (followed && followed->fault == ChainFault::kUnknownAuthority)
    return refuse(followed->why, kUntrustedCertificate);
  if (followed && followed->fault) return refuse(followed->why);
  const std::string why = use.is_client ? WhyNoClient(chain.front(), now) : "";
  return why.empty() ? Status() : refuse("is not accepted: " + why);
}

void AddCertificateMismatches(const std::vector<ComparedMember>& members, WallTime now,
                              std::vector<Mismatches>& found) {
  const TrustComparison trust(members, now);
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (!members[i].is_inspected) continue;
    trust.AddMismatchOf(i, found[i]);
    AddOwnCertificateErrors(members[i], now, found[i]);
    trust.AddAllowedNamesOf(i, found[i]);
  }
}

}  // namespace warden::machine
