#include "exporter/app/page_routes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "exporter/app/actions.h"
#include "exporter/base/json.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/page/assets.h"
#include "exporter/page/json.h"
#include "exporter/page/page.h"

namespace warden::app {
namespace {

constexpr std::string_view kHtml = "text/html; charset=utf-8";
constexpr std::size_t kQueryBytesMax = 128;
constexpr std::size_t kPinReasonBytesMax = 300;

http::Response HtmlResponse(int code, std::string body) {
  return {.code = code,
          .content_type = std::string(kHtml),
          .body = std::move(body),
          // Not "no-referrer": a browser would then hide the Origin of our own forms too.
          .defaults = {{"Content-Security-Policy", std::string(page::kContentSecurityPolicy)},
                       {"Referrer-Policy", "same-origin"}}};
}

http::Response Busy() {
  http::Response response =
      RefusalPage(503, "Too many concurrent requests; try again shortly.", "");
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

std::string QueryText(const http::Request& request, std::string_view name) {
  return ToSingleLine(http::QueryValue(request, name), kQueryBytesMax);
}

// Told from what is so now, not from what the address says.
std::string MessageAbout(const Runtime& runtime, const http::Request& request) {
  const std::string done = http::QueryValue(request, "done");
  if (done == page::kTake) {
    const auto job = runtime.FindJob(http::QueryValue(request, "job"));
    if (!job) return "";
    std::string text = "The backup was requested. Job " + job->id + ": " +
                       std::string(backup::JobStateName(job->state)) + ".";
    if (!job->error.empty()) text += " " + ToSingleLine(job->error, kPinReasonBytesMax);
    return text;
  }
  const std::string id = http::QueryValue(request, "backup");
  if ((done != page::kPin && done != page::kUnpin) || !backup::IsId(id)) return "";
  const auto cluster = runtime.FindCluster(http::QueryValue(request, "cluster"));
  if (!cluster || !cluster->worker) return "";
  const auto manifest = backup::ReadManifest(runtime.env().files, cluster->worker->directory(), id)
                            .IgnoreError("the page then confirms nothing");
  if (!manifest) return "";
  const bool pinned = manifest->pinned(runtime.env().clock.Now());
  return "Backup " + id + (pinned ? " is pinned." : " is no longer pinned.");
}

page::Reader MakeReader(const Runtime& runtime, const http::Request& request,
                        const PageState& state) {
  page::Reader reader{.cluster = QueryText(request, "cluster"),
                      .state = QueryText(request, "state"),
                      .user = request.user,
                      .message = MessageAbout(runtime, request),
                      .now = runtime.env().clock.Now(),
                      .backup = QueryText(request, "backup")};
  reader.page_number = ParseNumber<std::size_t>(QueryText(request, "page")).value_or(1);
  // Any authority that the machine trusts can have issued the certificate of a user who may not
  // act.
  reader.may_see_keys = !request.user.empty() && request.user_may_act;
  reader.may_act = MayAct(*runtime.config(), request).ok();
  if (reader.may_act) {
    reader.take_token = state.guard.Token(reader.user, page::kTake);
    reader.pin_token = state.guard.Token(reader.user, page::kPin);
    reader.unpin_token = state.guard.Token(reader.user, page::kUnpin);
  }
  return reader;
}

}  // namespace

http::Response RefusalPage(int code, std::string_view why, std::string_view base) {
  http::Response response = HtmlResponse(code, page::RenderMessage("Request failed", why, base));
  response.refusal = why;
  return response;
}

http::Response AnswerPage(Runtime& runtime, const http::Request& request, page::View view,
                          PageState& state) {
  // The overview also takes a part of a name, as a filter.
  const std::string wanted = http::QueryValue(request, "cluster");
  if (view != page::View::kOverview && !wanted.empty() && runtime.FindCluster(wanted) == nullptr) {
    return HtmlResponse(404, page::RenderMessage("Cluster not found",
                                                 "The configuration has no such cluster.", ""));
  }
  const PageLooks::Look look = state.looks.Get(runtime);
  if (!look) return Busy();
  page::Reader reader = MakeReader(runtime, request, state);
  reader.view = view;
  return HtmlResponse(200, page::Render(*look, reader));
}

http::Response AnswerStatus(Runtime& runtime, const http::Request& request, PageState& state) {
  const std::string wanted = http::QueryValue(request, "cluster");
  if (!wanted.empty() && runtime.FindCluster(wanted) == nullptr) {
    return http::ErrorResponse(404, "the configuration has no such cluster");
  }
  const PageLooks::Look look = state.looks.Get(runtime);
  if (!look) {
    http::Response busy =
        http::ErrorResponse(503, "too many concurrent requests; try again shortly");
    busy.headers.emplace_back("Retry-After", "1");
    return busy;
  }
  page::Model model = *look;
  if (!wanted.empty()) {
    std::erase_if(model.clusters, [&](const page::Cluster& each) { return each.name != wanted; });
  }
  return http::JsonResponse(page::ToJson(model));
}

http::Response AnswerAsset(std::string_view name) {
  const page::Asset* asset = page::FindAsset(name);
  if (asset == nullptr) return http::ErrorResponse(404, "no such file");
  return {.code = 200,
          .content_type = std::string(asset->content_type),
          .body = std::string(asset->body),
          .headers = {{"Cache-Control", "public, max-age=31536000, immutable"}}};
}

std::vector<http::Route> PageRoutes(Host& host, const PublicAddress& address) {
  auto state = std::make_shared<PageState>();
  state->address = address;
  const std::string folder = address.prefix + "/" + std::string(page::kAssetFolder);
  const std::string actions = address.prefix + std::string(kActionsPath);
  std::vector<http::Route> routes = {
      {.method = "GET",
       .path = address.prefix + std::string(kStatusPath),
       .handler =
           [&host, state](const http::Request& request) {
             return AnswerStatus(*host.runtime(), request, *state);
           }},
      {.method = "GET",
       .path = folder,
       .handler =
           [skipped = folder.size()](const http::Request& request) {
             return AnswerAsset(std::string_view(request.path).substr(skipped));
           }},
      {.method = "POST",
       .path = actions,
       .handler =
           [&host, state, skipped = actions.size()](const http::Request& request) {
             return Act(*host.runtime(), request, std::string_view(request.path).substr(skipped),
                        *state);
           },
       .guard =
           [&host, state](const http::Request& request) {
             return RefuseAction(*host.runtime(), request, *state);
           },
       .body_bytes_max = kActionBytesMax}};
  for (const page::ViewInfo& each : page::kViews) {
    routes.push_back({.method = "GET",
                      .path = address.prefix + "/" + std::string(each.path),
                      .handler =
                          [&host, state, view = each.view](const http::Request& request) {
                            return AnswerPage(*host.runtime(), request, view, *state);
                          },
                      .exact = true});
  }
  return routes;
}

}  // namespace warden::app
