// Passes the members' own /metrics pages on to a Prometheus that cannot reach them, for the
// clusters with `member_metrics.proxy`.
#pragma once

#include <string_view>

#include "exporter/app/public_address.h"
#include "exporter/app/runtime.h"
#include "exporter/http/server.h"

namespace warden::app {

inline constexpr std::string_view kMemberPagePath = "/metrics/member";

// GET /metrics/member?cluster=NAME&endpoint=URL. Only an endpoint of this cluster can be named, so
// a request cannot choose an address. 502 if the member does not send its page.
http::Response PassMemberPage(Runtime& runtime, const http::Request& request);

// GET /sd/members: a target at this program for each member, with the labels that the rules need.
// 503 while the members of a cluster are unknown, so that Prometheus keeps its targets.
http::Response DiscoverMemberPages(Runtime& runtime, const PublicAddress& address,
                                   const http::Request& request);

}  // namespace warden::app
