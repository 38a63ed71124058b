// The part of mismatches.h that compares certificates. Pure.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/x509_chain.h"
#include "exporter/machine/mismatches.h"

namespace warden::machine {

inline constexpr ErrorReason kCertificateExpired{"certificate_expired"};

struct CertificateUse {
  std::string file;                         // for the message
  std::vector<std::string> peer_urls = {};  // empty for a server certificate
  bool is_client = false;                   // a member also presents it to its peers
};
// Checks a member's own certificate. `trusted` may be empty.
Status CheckOwnCertificate(const Certificates& chain, const Certificates& trusted,
                           const CertificateUse& use, WallTime now);

// `found` has one entry per member.
void AddCertificateMismatches(const std::vector<ComparedMember>& members, WallTime now,
                              std::vector<Mismatches>& found);

}  // namespace warden::machine
