// Proxies the members' own /metrics endpoints for a Prometheus that cannot reach them, in clusters
// with `member_metrics.proxy`.
#pragma once

#include <string_view>

#include "exporter/app/public_address.h"
#include "exporter/app/runtime.h"
#include "exporter/http/server.h"

namespace warden::app {

inline constexpr std::string_view kMemberPagePath = "/metrics/member";

// GET /metrics/member?cluster=NAME&endpoint=URL. Accepts only endpoints of that cluster, so a
// request cannot choose an arbitrary address. Returns 502 if the member cannot be scraped.
http::Response PassMemberPage(Runtime& runtime, const http::Request& request);

// GET /sd/members: one proxied target per member, with the labels that the rules need. Returns 503
// while the members of a cluster are unknown, so that Prometheus keeps its targets.
http::Response DiscoverMemberPages(Runtime& runtime, const PublicAddress& address,
                                   const http::Request& request);

}  // namespace warden::app
