// What the forms of the status page do: take, pin and unpin a backup. Only for users who logged in,
// and only from the page itself.
#pragma once

#include <optional>
#include <string_view>

#include "exporter/app/page_routes.h"

namespace warden::app {

inline constexpr std::string_view kActionsPath = "/actions/";
inline constexpr std::size_t kActionBytesMax = 8UL * 1024;

// Whether the request's user may take, pin and unpin backups; the failure says why not, and what to
// do about it.
Status MayAct(const config::Config& config, const http::Request& request);

// The guard of every action: 403 if the user may not act or another site's page sent the request;
// 415 if the body is not a form.
std::optional<http::Response> RefuseAction(Runtime& runtime, const http::Request& request,
                                           const PageState& state);

// POST with fields `cluster` and `token`, for `pin` and `unpin` also `backup`, and for `pin`
// `reason` and `for` (a duration; empty: until it is unpinned). 303 back to the page, which tells
// what has become of it; else a page with the reason: 400, 403 for a token that is not this
// process', 404, 503 if it could not be stored.
http::Response Act(Runtime& runtime, const http::Request& request, std::string_view action,
                   PageState& state);

}  // namespace warden::app
