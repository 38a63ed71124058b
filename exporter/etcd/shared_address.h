// Several members can advertise one client URL, such as a Kubernetes Service or localhost.
#pragma once

#include <algorithm>

#include "exporter/etcd/membership.h"
#include "exporter/etcd/view.h"

namespace warden::etcd {

// Whether the endpoint returned an authentication error that more than one member could have sent.
// Such an error carries no member ID, so it does not show that any particular member is up.
inline bool IsAmbiguousRefusal(const EndpointView& endpoint, const MemberList& members) {
  const auto advertises = [&](const Member& member) { return Advertises(member, endpoint); };
  return !IdentityOf(endpoint) && IsAnswered(endpoint.status) &&
         std::ranges::count_if(members, advertises) > 1;
}

}  // namespace warden::etcd
