#include "exporter/manual/pages.h"

#include <algorithm>
#include <filesystem>

#include "exporter/base/text.h"
#include "exporter/manual/topics.h"

namespace warden::manual {
namespace {

const Page* PageAt(const std::filesystem::path& path) {
  const std::string file = path.lexically_normal().string();
  const std::string readme = (path / "README.md").lexically_normal().string();
  const auto found = std::ranges::find_if(
      Pages(), [&](const Page& page) { return page.path == file || page.path == readme; });
  return found == Pages().end() ? nullptr : &*found;
}

}  // namespace

std::string_view Page::file() const {
  if (path.ends_with(".md")) return text;
  constexpr std::string_view kFence = "```yaml\n";
  const std::size_t begin = text.find(kFence) + kFence.size();
  return text.substr(begin, text.rfind("```") - begin);
}

const Page* FindPage(std::string_view topic) {
  const std::string wanted = ResolveTopic(topic).topic;
  const auto found = std::ranges::find_if(
      Pages(), [&](const Page& page) { return ToLower(page.topic) == wanted; });
  return found == Pages().end() ? nullptr : &*found;
}

void ResolveLinks(Block& document, const Page& page, std::string_view before) {
  for (Span& run : document.runs) {
    if (run.link.empty() || run.link.starts_with('#') ||
        run.link.find("://") != std::string::npos) {
      continue;
    }
    const std::size_t hash = std::min(run.link.find('#'), run.link.size());
    const Page* target =
        PageAt(std::filesystem::path(page.path).parent_path() / run.link.substr(0, hash));
    run.link = target == nullptr
                   ? std::string()
                   : std::string(before) + std::string(target->topic) + run.link.substr(hash);
  }
  for (Block& child : document.children) ResolveLinks(child, page, before);
}

}  // namespace warden::manual
