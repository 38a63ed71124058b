#include "exporter/base/text.h"
#include "exporter/page/assets.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

struct Link {
  std::string_view path;
  std::string_view text;
};
constexpr Link kLinks[] = {
    {"metrics", "Metrics"},
    {"api/v1/status", "Status as JSON"},
    {"sd", "Service discovery: probes"},
    {"sd/native", "Service discovery: members"},
    {"config", "Configuration"},
    {"-/healthy", "Health"},
    {"-/ready", "Readiness"},
};

Html Head(const Frame& frame) {
  const auto stylesheet = [&](const Asset& asset) {
    return Tag("link", {{"rel", "stylesheet"}, {"href", frame.base + PathOf(asset)}}, {});
  };
  return Tag(
      "head",
      Tag("meta", {{"charset", "utf-8"}}, {}) +
          Tag("meta", {{"name", "viewport"}, {"content", "width=device-width, initial-scale=1"}},
              {}) +
          Tag("meta", {{"name", "color-scheme"}, {"content", "light dark"}}, {}) +
          Tag("title", frame.title + " – etcd-warden") +
          Tag("link",
              {{"rel", "icon"}, {"type", "image/svg+xml"}, {"href", frame.base + PathOf(Icon())}},
              {}) +
          stylesheet(StyleSheet()) +
          Tag("script", {{"src", frame.base + PathOf(Script())}, {"defer", "", true}}, {}));
}

// When etcd was asked. The script counts on from there, and says in `live` when that fails.
Html Freshness(const Frame& frame) {
  if (!frame.at) return {};
  return Tag("div", {{"class", "freshness"}},
             Tag("span", {{"id", "updated"}}, "Updated " + RelativeTime(*frame.at, frame.now)) +
                 Tag("a", {{"id", "reload"}, {"href", ""}}, "Reload") +
                 Tag("span", {{"id", "live"}, {"role", "status"}}, {}));
}

Html NavigationBar(const Frame& frame) {
  Html items;
  const auto add = [&](const std::string& href, std::string_view label, bool is_current) {
    Attributes link = {{"href", href}};
    if (is_current) link.push_back({"aria-current", "page"});
    items += Tag("li", Tag("a", link, label));
  };
  const std::string query = frame.cluster.empty() ? "" : "?cluster=" + EscapeQuery(frame.cluster);
  for (const ViewInfo& each : kViews) {
    const std::string path = frame.base + std::string(each.path);
    add((path.empty() ? "./" : path) + query, each.label, frame.view == each.view);
  }
  add(frame.base + "docs/", "Manual", frame.is_manual);
  return Tag("nav", {{"id", "views"}, {"aria-label", "Main"}}, Tag("ul", items));
}

Html Header(const Frame& frame) {
  const std::string home = frame.base.empty() ? "./" : frame.base;
  return Tag("header", Tag("div", Tag("a", {{"class", "brand"}, {"href", home}}, "etcd-warden") +
                                      NavigationBar(frame) + Freshness(frame)));
}

Html Footer(const Frame& frame) {
  Html items;
  for (const Link& link : kLinks) {
    items += Tag("li", Tag("a", {{"href", frame.base + std::string(link.path)}}, link.text));
  }
  Html content = Tag("nav", {{"aria-label", "Other pages"}}, Tag("ul", items));
  std::string about = frame.version.empty() ? "" : "etcd-warden " + frame.version;
  if (!frame.user.empty()) about += ", logged in as " + frame.user;
  if (!about.empty()) content += Tag("p", about);
  return Tag("footer", content);
}

}  // namespace

std::string FrameDocument(const Frame& frame, const Html& main) {
  Attributes attributes = {{"id", "main"}, {"tabindex", "-1"}};
  if (frame.at) attributes.push_back({"data-at", FormatTime(*frame.at)});
  if (frame.at) attributes.push_back({"data-now", FormatTime(frame.now)});
  const Html body = Tag("a", {{"class", "skip"}, {"href", "#main"}}, "Skip to content") +
                    TimelineSymbols() + Header(frame) + Tag("main", attributes, main) +
                    Footer(frame);
  return Document({{"lang", "en"}}, Head(frame) + Tag("body", body)).markup();
}

std::string RenderMessage(std::string_view title, std::string_view text, std::string_view base) {
  const Html main = Tag("h1", title) + Tag("p", text) +
                    Tag("p", Tag("a", {{"href", base.empty() ? "./" : std::string(base)}},
                                 "Back to the status page"));
  return FrameDocument({.title = std::string(title), .base = std::string(base)}, main);
}

std::string RenderContent(std::string_view title, const Html& content, std::string_view base) {
  return FrameDocument({.title = std::string(title), .base = std::string(base), .is_manual = true},
                       content);
}

}  // namespace warden::page
