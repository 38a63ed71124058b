#include "exporter/manual/excerpt.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/manual/markdown.h"
#include "exporter/manual/pages.h"
#include "exporter/manual/terms.h"

namespace warden::manual {
namespace {

constexpr std::size_t kExcerptWords = 36;
constexpr std::size_t kWordsBeforeMatch = 10;
constexpr std::size_t kExcerptQueryBytesMax = 2048;

struct Passage {
  std::vector<std::string> words;
  std::vector<bool> is_match;
  std::set<std::string> terms;  // the query terms that it contains
  bool is_code = false;
};

Passage MatchPassage(std::string text, const std::string& query_terms) {
  std::ranges::replace(text, '\n', ' ');
  Passage passage;
  for (const std::string_view word : Split(text, ' ')) {
    if (word.empty()) continue;
    bool is_match = false;
    const std::string terms = ToTerms(word);
    for (const std::string_view term : Split(terms, ' ')) {
      if (term.empty() || query_terms.find(" " + std::string(term) + " ") == std::string::npos)
        continue;
      passage.terms.emplace(term);
      is_match = true;
    }
    passage.words.emplace_back(word);
    passage.is_match.push_back(is_match);
  }
  return passage;
}

// A passage is a paragraph, a code block or a table row.
void CollectPassages(const Block& block, const std::string& query_terms,
                     std::vector<Passage>& passages) {
  std::string text = PlainText(block.runs);
  for (const Block& child : block.children) {
    const bool is_table_head = block.kind == Block::Kind::kTable && &child == block.children.data();
    if (child.kind == Block::Kind::kCell) {
      text += (text.empty() ? "" : " · ") + PlainText(child.runs);
    } else if (!is_table_head) {
      CollectPassages(child, query_terms, passages);
    }
  }
  if (Trim(text).empty()) return;
  passages.push_back(MatchPassage(text, query_terms));
  passages.back().is_code = block.kind == Block::Kind::kCode;
}

// An empty anchor stands for the text above the page's first section.
std::vector<Passage> ListPassages(const Block& document, std::string_view anchor,
                                  const std::string& query_terms) {
  std::vector<Passage> passages;
  bool is_inside = anchor.empty();
  for (const Block& block : document.children) {
    if (block.kind != Block::Kind::kHeading) {
      if (is_inside) CollectPassages(block, query_terms, passages);
    } else if (!passages.empty()) {
      break;
    } else if (block.id == anchor) {
      is_inside = true;
    }
  }
  return passages;
}

page::Html RenderPassage(const Passage& passage) {
  const std::size_t size = passage.words.size();
  const auto match = static_cast<std::size_t>(
      std::find(passage.is_match.begin(), passage.is_match.end(), true) - passage.is_match.begin());
  const bool is_match_early = match == size || match + kWordsBeforeMatch < kExcerptWords;
  const std::size_t begin = is_match_early ? 0 : match - kWordsBeforeMatch;
  const std::size_t end = std::min(size, begin + kExcerptWords);
  page::Html html = begin > 0 ? "… " : "";
  for (std::size_t i = begin; i < end; ++i) {
    if (i > begin) html += " ";
    html +=
        passage.is_match[i] ? page::Tag("mark", passage.words[i]) : page::Html(passage.words[i]);
  }
  if (end < size) html += " …";
  return page::Tag("p", html);
}

}  // namespace

page::Html RenderExcerpt(std::string_view link, std::string_view query) {
  const std::size_t hash = link.find('#');
  const Page* found = FindPage(link.substr(0, hash));
  if (found == nullptr) return {};
  const std::vector<Passage> passages =
      ListPassages(ParseMarkdown(found->text), hash == link.npos ? "" : link.substr(hash + 1),
                   ToTerms(query.substr(0, kExcerptQueryBytesMax)));
  if (passages.empty()) return {};
  // Code loses its line breaks here, so any matching prose is better. The first of equals wins.
  return RenderPassage(*std::ranges::max_element(passages, {}, [](const Passage& each) {
    return std::tuple(!each.terms.empty(), !each.is_code, each.terms.size());
  }));
}

}  // namespace warden::manual
