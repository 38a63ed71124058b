// The preflight checks for the connections between members.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/finding.h"
#include "exporter/machine/preflight.h"

namespace warden::machine {

// The peer certificate must be current, signed by the trusted CA, and valid for the peer URLs.
Finding CheckPeerCertificate(const InstalledEtcd& etcd, const Env& env);

// Other hosts must be able to use this etcd's peer URLs, and this host must reach theirs.
Finding CheckPeerAddresses(const InstalledEtcd& etcd, const StartConditions& conditions,
                           const Env& env);

// Explains why members with the `other` peer URLs could not connect to `url`, judging only by its
// form. Returns an empty string if they could. Pure.
std::string FindPeerUrlProblem(const std::string& url, const std::vector<std::string>& other);

// Whether the two lists contain URLs that resolve to the same address and port.
bool ShareAnAddress(const std::vector<std::string>& one, const std::vector<std::string>& other,
                    const Env& env);

bool IsLoopbackUrl(const std::string& url);
// False also if the name cannot be resolved.
bool ResolvesToThisHost(const std::string& url, const Env& env);

}  // namespace warden::machine
