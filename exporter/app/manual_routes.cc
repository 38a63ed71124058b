#include "exporter/app/manual_routes.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/config/endpoint.h"
#include "exporter/manual/excerpt.h"
#include "exporter/manual/markdown.h"
#include "exporter/manual/navigation.h"
#include "exporter/manual/pages.h"
#include "exporter/manual/render.h"
#include "exporter/manual/search.h"
#include "exporter/manual/values.h"
#include "exporter/page/page.h"

namespace warden::app {
namespace {

using page::Html;
using page::Tag;

struct Member {
  std::string id;
  std::string name;
  std::string endpoint;
};

// Returns the members that the last scrape saw. The manual sends no request to etcd.
std::vector<Member> MembersOf(const ClusterRuntime& cluster) {
  std::vector<Member> members;
  const auto known = cluster.observer->Known();
  if (!known) return members;
  for (const etcd::Member& member : known->members) {
    members.push_back({.id = FormatId(member.id),
                       .name = member.name,
                       .endpoint = member.client_urls.empty() ? "" : member.client_urls.front()});
  }
  return members;
}

std::string Endpoints(const ClusterRuntime& cluster) {
  std::vector<std::string> urls;
  for (const config::Endpoint& endpoint : cluster.config.endpoints) urls.push_back(endpoint.url);
  return Join(urls, ",");
}

void AddMember(manual::Values& values, const Member& member) {
  values.variables["MEMBER_ID"] = member.id;
  if (!member.name.empty()) values.variables["NAME"] = member.name;
  const auto endpoint = config::ParseEndpoint(member.endpoint);
  if (!endpoint.ok()) return;
  values.variables["ENDPOINT"] = member.endpoint;
  if (const auto address = config::AddressOf(*endpoint)) values.variables["HOST"] = address->host;
}

// Returns the shell variables that the commands of the runbooks need.
std::string Environment(const ClusterRuntime& cluster) {
  const config::TlsConfig& tls = cluster.config.tls;
  std::string text = "export CLUSTER=" + manual::QuoteForShell(cluster.config.name) +
                     "\nexport ETCDCTL_ENDPOINTS=" + manual::QuoteForShell(Endpoints(cluster));
  for (const auto& [name, file] :
       {std::pair("ETCDCTL_CACERT", tls.ca_file), std::pair("ETCDCTL_CERT", tls.cert_file),
        std::pair("ETCDCTL_KEY", tls.key_file)}) {
    if (!file.empty()) {
      text.append("\nexport ")
          .append(name)
          .append("=")
          .append(manual::QuoteForShell(file.string()));
    }
  }
  return text;
}

// Says whose values are in the commands, and lets the reader choose the member.
Html Introduction(const ClusterRuntime& cluster, const std::vector<Member>& members,
                  const std::string& chosen) {
  const std::string query = "?cluster=" + page::EscapeQuery(cluster.config.name);
  Html choices;
  for (const Member& member : members) {
    const std::string label = member.name.empty() ? member.id : member.name;
    page::Attributes link = {{"href", query + "&member=" + member.id}};
    if (member.id == chosen) link.push_back({"aria-current", "true"});
    choices += Tag("li", Tag("a", link, label));
  }
  manual::Block environment{.kind = manual::Block::Kind::kCode, .language = "sh"};
  environment.runs.push_back({.text = Environment(cluster)});
  Html html = Tag(
      "p", "The commands on this page are for cluster " + Tag("strong", cluster.config.name) + ".");
  if (!choices.empty()) {
    html += Tag("p", "Select a member to fill in its name and address:") +
            Tag("ul", {{"class", "links"}}, choices);
  }
  html += Tag("p", "First set these variables in your shell:") + manual::RenderHtml(environment);
  return Tag("div", {{"class", "message"}}, html);
}

Html SearchForm(const std::string& query, const std::string& folder) {
  Html form = Tag("label", {{"for", "search"}}, "Search the manual");
  form += Tag("input",
              {{"id", "search"},
               {"name", "q"},
               {"type", "search"},
               {"value", query},
               {"placeholder", "Keyword or etcd error"}},
              {});
  form += Tag("button", {{"type", "submit"}}, "Search");
  return Tag("form",
             {{"class", "filter"}, {"method", "get"}, {"action", folder}, {"role", "search"}},
             form);
}

Html SearchPage(std::string_view title, const std::string& query, const std::string& folder) {
  Html items;
  for (const manual::SearchResult& result : manual::Search(query)) {
    items += Tag("li", Tag("a", {{"href", folder + result.link}}, result.title) +
                           manual::RenderExcerpt(result.link, query));
  }
  Html html = SearchForm(query, folder) + Tag("h1", title);
  html += items.empty() ? Tag("p", "Nothing in the manual matches.")
                        : Tag("ol", {{"class", "results"}}, items);
  return manual::RenderLayout(html, {}, "", folder);
}

http::Response Answer(int code, std::string_view title, const Html& content,
                      const std::string& base) {
  return {.code = code,
          .content_type = "text/html; charset=utf-8",
          .body = page::RenderContent(title, content, base),
          .defaults = {{"Content-Security-Policy", std::string(page::kContentSecurityPolicy)},
                       {"Referrer-Policy", "same-origin"}}};
}

http::Response AnswerManual(const Runtime& runtime, const http::Request& request,
                            std::string_view topic) {
  constexpr std::ptrdiff_t kDepthMax = 8;
  const auto depth = 1 + std::ranges::count(topic, '/');
  // Each link of the page repeats "../" for each slash.
  if (depth > kDepthMax)
    return http::ErrorResponse(404, "the manual has no such page; /docs/ lists the pages");
  std::string base;
  for (auto i = depth; i > 0; --i) base += "../";
  const std::string folder = base + std::string(kManualPath.substr(1));
  if (const std::string query = http::QueryValue(request, "q"); !query.empty()) {
    return Answer(200, "Search results", SearchPage("Search results", query, folder), base);
  }
  const manual::Page* found = manual::FindPage(topic.empty() ? manual::kContents : topic);
  if (found == nullptr) {
    return Answer(404, "Page not found", SearchPage("Page not found", std::string(topic), folder),
                  base);
  }
  manual::Block document = manual::ParseMarkdown(found->text);
  manual::ResolveLinks(document, *found, folder);
  Html introduction = SearchForm("", folder);
  if (const auto cluster = runtime.FindCluster(http::QueryValue(request, "cluster"))) {
    manual::Values values{.cluster = cluster->config.name, .environment = Environment(*cluster)};
    values.variables["CLUSTER"] = cluster->config.name;
    if (cluster->config.backup) {
      values.variables["BACKUPS"] = cluster->config.backup->directory.string();
    }
    const std::vector<Member> members = MembersOf(*cluster);
    const std::string chosen = http::QueryValue(request, "member");
    const auto member = std::ranges::find(members, chosen, &Member::id);
    if (member != members.end()) AddMember(values, *member);
    manual::FillIn(document, values);
    introduction += Introduction(*cluster, members, chosen);
  }
  return Answer(200, found->topic,
                manual::RenderLayout(introduction + manual::RenderHtml(document),
                                     manual::RenderPageContents(document), found->topic, folder),
                base);
}

}  // namespace

http::Route ManualRoute(Host& host, const PublicAddress& address) {
  const std::string path = address.prefix + std::string(kManualPath);
  return {.method = "GET",
          .path = path,
          .handler = [&host, skipped = path.size()](const http::Request& request) {
            return AnswerManual(*host.runtime(), request,
                                std::string_view(request.path).substr(skipped));
          }};
}

}  // namespace warden::app
