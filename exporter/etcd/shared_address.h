// Several members can advertise one client URL, such as a Kubernetes Service or localhost.
#pragma once

#include <algorithm>

#include "exporter/etcd/membership.h"
#include "exporter/etcd/view.h"

namespace warden::etcd {

// Whether the endpoint responded at an address that several members advertise. The response comes
// from one of them, and says nothing about the others.
inline bool RespondsAtSharedAddress(const EndpointView& endpoint, const MemberList& members) {
  const auto advertises = [&](const Member& member) { return Advertises(member, endpoint); };
  return IsAnswered(endpoint.status) && std::ranges::count_if(members, advertises) > 1;
}

// Whether the endpoint returned an authentication error that more than one member could have sent.
// Such an error carries no member ID, so it does not show that any particular member is up.
inline bool IsAmbiguousRefusal(const EndpointView& endpoint, const MemberList& members) {
  return !IdentityOf(endpoint) && RespondsAtSharedAddress(endpoint, members);
}

}  // namespace warden::etcd
