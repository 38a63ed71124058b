// The status page: GET / and its other views, its files, the same for programs, and its forms.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "exporter/app/host.h"
#include "exporter/app/page_look.h"
#include "exporter/app/public_address.h"
#include "exporter/http/form_guard.h"
#include "exporter/http/server.h"
#include "exporter/page/page.h"

namespace warden::app {

inline constexpr std::string_view kStatusPath = "/api/v1/status";

// What the routes share over all requests. Thread-safe.
struct PageState {
  PublicAddress address;
  PageLooks looks;
  http::FormGuard guard;
};

// 503 if too many ask at once; the page says itself how old it is. The answer has the headers that
// forbid scripts and styles from elsewhere, unless the web configuration file sets others.
http::Response AnswerPage(Runtime& runtime, const http::Request& request, page::View view,
                          PageState& state);
// GET /api/v1/status: the page's model as JSON, of all clusters or of `cluster=NAME` (404).
http::Response AnswerStatus(Runtime& runtime, const http::Request& request, PageState& state);
// GET /static/NAME, which browsers may keep: the name changes with the content.
http::Response AnswerAsset(std::string_view name);

// A page that says why something was refused; `base` leads to the status page.
http::Response RefusalPage(int code, std::string_view why, std::string_view base);

// All of them, with the prefix of their paths. `host` outlives them.
std::vector<http::Route> PageRoutes(Host& host, const PublicAddress& address);

}  // namespace warden::app
