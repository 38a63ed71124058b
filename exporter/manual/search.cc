#include "exporter/manual/search.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "exporter/base/text.h"
#include "exporter/manual/markdown.h"
#include "exporter/manual/search_hints.h"
#include "exporter/manual/terms.h"
#include "exporter/manual/topics.h"

namespace warden::manual {
namespace {

constexpr std::size_t kQueryBytesMax = 2048;  // bounds the work of one HTTP request
constexpr std::size_t kResultsMax = 6;
constexpr int kResultsPerPageMax = 2;
constexpr std::string_view kErrorsTopic = "errors";

// Just enough stemming for "restore", "restores", "restored" and "restoring" to match.
std::string_view Stem(std::string_view word) {
  constexpr std::size_t kStemMin = 3;
  for (const std::string_view suffix : {"s", "ing", "ed", "ation", "ion", "e", "y", "i"}) {
    if (word.ends_with(suffix) && word.size() >= suffix.size() + kStemMin) {
      word.remove_suffix(suffix.size());
    }
  }
  return word;
}

// Maps the stem of an everyday word to the stem that the manual uses.
std::string_view Synonym(std::string_view stem) {
  static const std::map<std::string_view, std::string_view> synonyms = {
      {"auth", "authentic"},  {"cert", "certificat"},   {"config", "configur"},
      {"db", "databas"},      {"defrag", "defragment"}, {"fragment", "defragment"},
      {"growth", "grow"},     {"k8s", "kubernet"},      {"lost", "los"},
      {"machin", "host"},     {"nod", "member"},        {"ram", "memor"},
      {"retain", "retent"},   {"renewal", "renew"},     {"rotat", "renew"},
      {"rot", "renew"},       {"several", "multipl"},   {"ssl", "tls"},
      {"folder", "director"}, {"dir", "director"},      {"reduc", "shrink"},
      {"decreas", "shrink"},  {"broken", "fail"},       {"dead", "fail"},
      {"failur", "fail"},     {"reboot", "restart"},    {"max", "maximum"},
      {"big", "larg"},        {"hug", "larg"}};
  const auto found = synonyms.find(stem);
  return found == synonyms.end() ? stem : found->second;
}

}  // namespace

std::string ToTerms(std::string_view text) {
  constexpr std::string_view kStopWords =
      " a an and are can do does for how i in is it my of on or should the to what why with be get "
      "much need s set so t there want we when where which you your ";
  std::string lower = ToLower(text);
  std::ranges::replace_if(
      lower,
      [](char c) {
        return !HasOnly({&c, 1}, "");
      },
      ' ');
  std::string terms = " ";
  for (const std::string_view word : Split(lower, ' ')) {
    if (word.empty() || kStopWords.find(fmt::format(" {} ", word)) != std::string_view::npos)
      continue;
    if (word == "up" && terms.ends_with(" back ")) terms.pop_back();  // "back up" is "backup"
    // Numbers are the variable part of a question or a log line.
    if (word.find_first_not_of("0123456789") == std::string_view::npos) continue;
    terms.append(Synonym(Stem(word))).append(" ");
  }
  return terms;
}

namespace {

double CountMatches(std::string_view terms, std::string_view wanted) {
  double count = 0;
  for (auto at = terms.find(wanted); at != std::string_view::npos; at = terms.find(wanted, at + 1))
    ++count;
  return count;
}

// All texts except `result` are in the form of ToTerms.
struct IndexedSection {
  const Page* page = nullptr;
  SearchResult result;
  std::string page_title;
  std::string heading;
  std::string body = {};
  std::vector<std::string> error_texts = {};  // only in the error catalogue
  std::string question = {};                  // the common question that links here, if any
};

void IndexBlock(const Block& block, IndexedSection& section) {
  if (block.language == "console") return;  // sample output matches by accident
  section.body += ToTerms(PlainText(block.runs));
  // An entry has its main error text as the heading, and variants on a "Related:" line.
  if (section.page->topic == kErrorsTopic) {
    if (block.kind == Block::Kind::kHeading && block.level > 2)
      section.error_texts.push_back(section.heading);
    const bool lists_variants = PlainText(block.runs).starts_with("Related:");
    for (const Span& run : block.runs) {
      if (lists_variants && run.code) section.error_texts.push_back(ToTerms(run.text));
    }
  }
  for (const Block& child : block.children) IndexBlock(child, section);
}

// A row of the table of contents describes its target in a reader's words, so it becomes a second
// entry for that target.
void IndexContents(const Block& block, std::vector<IndexedSection>& sections) {
  if (block.kind != Block::Kind::kRow) {
    for (const Block& child : block.children) IndexContents(child, sections);
    return;
  }
  std::string link;
  std::string description;
  for (const Block& cell : block.children) {
    description += ToTerms(PlainText(cell.runs));
    for (const Span& run : cell.runs) {
      if (link.empty()) link = run.link;
    }
  }
  const auto target = std::ranges::find_if(
      sections, [&](const IndexedSection& each) { return each.result.link == link; });
  if (target == sections.end()) return;
  IndexedSection entry = *target;
  entry.body = description;
  sections.push_back(std::move(entry));
}

std::vector<IndexedSection> IndexPages(std::span<const Page> pages) {
  std::vector<IndexedSection> sections;
  for (const Page& page : pages) {
    const Block document = ParseMarkdown(page.text);
    if (document.children.empty() || page.topic == kContents) continue;
    const std::string title = PlainText(document.children.front().runs);
    const std::string title_terms = ToTerms(fmt::format("{} {}", page.topic, title));
    sections.push_back({&page, {std::string(page.topic), title}, title_terms, ToTerms(title)});
    for (const Block& block : document.children) {
      if (block.kind == Block::Kind::kHeading && block.level > 1) {
        const std::string heading = PlainText(block.runs);
        const SearchResult result{fmt::format("{}#{}", page.topic, block.id),
                                  fmt::format("{}: {}", title, heading)};
        sections.push_back({&page, result, title_terms, ToTerms(heading)});
      }
      IndexBlock(block, sections.back());
    }
  }
  const Page& contents = *FindPage(kContents);
  Block entries = ParseMarkdown(contents.text);
  ResolveLinks(entries, contents, "");
  IndexContents(entries, sections);
  for (const SearchHint& hint : SearchHints()) {
    const auto target = std::ranges::find_if(
        sections, [&](const IndexedSection& each) { return each.result.link == hint.link; });
    if (target == sections.end()) continue;
    IndexedSection entry = *target;
    entry.question = ToTerms(hint.question);
    sections.push_back(std::move(entry));
  }
  // A heading that only groups subsections answers nothing.
  std::erase_if(sections, [](const IndexedSection& each) {
    return each.body == each.heading && each.result.link != each.page->topic;
  });
  return sections;
}

// The distinct terms of a query. A term weighs more the fewer sections contain it.
using TermWeights = std::map<std::string, double>;

// Conversational words are rare in a manual, so they would outweigh the subject of a question.
// They cannot be stop words, because error messages such as "could not be read" need them.
bool IsFiller(const std::string& term) {
  static const std::string filler = ToTerms(
      "about actually already also am any anyone anything as at been best but by correct correctly "
      "could did doesn don exactly from getting good got had happen has have if into just know "
      "like make me mean our please possible practice procedure proper properly question really "
      "recommended right seem some someone something still suddenly that their them these they "
      "this those try us very was way were whether will would");
  return CountMatches(filler, term) > 0;
}

TermWeights WeighTerms(const std::string& query, const std::vector<IndexedSection>& sections) {
  TermWeights weights;
  for (const std::string_view word : Split(query, ' ')) {
    if (!word.empty()) weights[fmt::format(" {} ", word)] = 0;
  }
  for (auto& [term, weight] : weights) {
    double matching = 1;
    for (const IndexedSection& section : sections) {
      if (section.body.find(term) != std::string::npos) ++matching;
    }
    weight = std::log(1 + static_cast<double>(sections.size()) / matching);
    if (IsFiller(term)) weight /= 10;
  }
  return weights;
}

// The weight of a phrase of several words if `text` contains it, and otherwise 0.
double ScorePhrase(const std::string& phrase, const std::string& text, const TermWeights& weights) {
  if (std::ranges::count(phrase, ' ') < 3 || CountMatches(text, phrase) == 0) return 0;
  double score = 0;
  for (const auto& [term, weight] : weights) score += weight * CountMatches(phrase, term);
  return score;
}

// Listings mention everything, so they rank below the pages that explain a task.
double WeighPage(const Page& page, const TermWeights& weights) {
  std::string topic = ToTerms(page.topic);
  for (const TopicAlias& alias : TopicAliases()) {
    if (alias.topic == page.topic && !alias.section.empty()) topic += ToTerms(alias.name);
  }
  const bool is_named = std::ranges::any_of(
      weights, [&](const auto& term) { return CountMatches(topic, term.first) > 0; });
  const bool is_listing = page.topic == "cli" || page.topic == "metrics" ||
                          page.topic == "limits" || page.topic == "performance" ||
                          page.path.ends_with("README.md") || !page.path.ends_with(".md");
  if (is_listing) return is_named ? 0.9 : 0.5;
  // Platform pages repeat the general tasks, so they come first only if the query names them.
  if (page.path.starts_with("docs/platforms/")) return is_named ? 1.3 : 0.65;
  const bool is_guide = page.path.starts_with("docs/") && !page.path.starts_with("docs/reference/");
  return is_guide ? 1 : 0.8;
}

// The weight of an error text if the line contains it. IDs, paths and addresses may interrupt it,
// unless it is so short that its words could meet by chance.
double ScoreErrorText(const std::string& text, const std::string& line,
                      const TermWeights& weights) {
  const std::vector<std::string_view> words = Split(Trim(text), ' ');
  if (words.size() < 3) return ScorePhrase(text, line, weights);
  std::size_t at = 0;
  for (const std::string_view word : words) {
    at = line.find(fmt::format(" {} ", word), at);
    if (at == std::string::npos) return 0;
    at += word.size() + 1;
  }
  const bool is_interrupted = CountMatches(line, text) == 0;
  return ScorePhrase(text, text, weights) * (is_interrupted ? 0.7 : 1);
}

// How well a pasted line matches an entry of the error catalogue; 0 for any other section.
double ScoreErrorEntry(const IndexedSection& section, const std::string& line,
                       const TermWeights& weights) {
  double best = 0;
  for (const std::string& text : section.error_texts)
    best = std::max(best, ScoreErrorText(text, line, weights));
  // These accompany many errors, so any other match in the same line says more.
  static const std::string generic =
      ToTerms("context deadline exceeded, rejected connection, connection refused");
  return CountMatches(generic, section.heading) > 0 ? best / 4 : best;
}

bool LooksLikeLogLine(std::string_view text) {
  const bool has_log_syntax = text.find(": ") != text.npos || text.find("\":") != text.npos;
  return has_log_syntax && !text.ends_with('?');
}

double ScoreSection(const IndexedSection& section, const std::string& query,
                    const TermWeights& weights) {
  // As in BM25F, repeating a term adds less and less, and a long body needs more matches. Its
  // length does not weaken a match in the heading.
  constexpr double kTypicalBytes = 600;
  constexpr double kSaturation = 1.6;
  const double length = 0.5 + 0.5 * static_cast<double>(section.body.size()) / kTypicalBytes;
  double score = 0;
  double covered = 0;
  double total = 0;
  for (const auto& [term, weight] : weights) {
    const double matches =
        CountMatches(section.body, term) / length + 4 * CountMatches(section.heading, term) +
        4 * CountMatches(section.question, term) + CountMatches(section.page_title, term);
    score += weight * matches / (matches + kSaturation);
    const double share = IsFiller(term) ? 0.1 : 1;
    total += share;
    if (matches > 0) covered += share;
  }
  if (covered == 0) return 0;
  // One rare word must not outweigh a section that has all the words.
  score *= std::sqrt(covered / total);
  const double phrase = std::max({ScorePhrase(section.heading, query, weights) / 2,
                                  ScorePhrase(query, section.heading, weights),
                                  ScorePhrase(query, section.body, weights) / 10});
  // The answer to a common question is a likely target, whatever kind of page it is on.
  if (section.question == query) return (score + phrase) * 3;
  if (!section.question.empty()) return (score + phrase) * 1.1;
  // Sharing single words with an error message means little.
  if (section.page->topic == kErrorsTopic && phrase == 0) score *= 0.8;
  return (score + phrase) * WeighPage(*section.page, weights);
}

// A question without a subject, such as "what is this?", asks about etcd-warden itself.
bool AsksAboutProduct(std::string_view text) {
  const std::string lower = ToLower(text);
  const bool has_words = lower.find_first_of("abcdefghijklmnopqrstuvwxyz") != std::string::npos &&
                         Trim(lower).find(' ') != std::string_view::npos;
  if (!has_words) return false;
  static const std::string general = ToTerms("warden tool program software work use");
  const std::string terms = ToTerms(text);
  const bool has_name = CountMatches(terms, " etcd warden ") > 0;
  return std::ranges::all_of(Split(terms, ' '), [&](std::string_view word) {
    const std::string term = fmt::format(" {} ", word);
    return word.empty() || (has_name && word == "etcd") || IsFiller(term) ||
           CountMatches(general, term) > 0;
  });
}

std::vector<SearchResult> ListIntroductions(const std::vector<IndexedSection>& sections) {
  std::vector<SearchResult> results;
  for (const std::string_view link : {"evaluation", "getting-started"}) {
    const auto found = std::ranges::find_if(
        sections, [&](const IndexedSection& each) { return each.result.link == link; });
    if (found != sections.end()) results.push_back(found->result);
  }
  return results;
}

std::vector<SearchResult> RankSections(std::string_view text,
                                       const std::vector<IndexedSection>& sections) {
  const std::string query = ToTerms(text.substr(0, kQueryBytesMax));
  const TermWeights weights = WeighTerms(query, sections);
  // A matching error text outranks any number of matching words.
  std::multimap<std::pair<double, double>, const IndexedSection*, std::greater<>> ranked;
  for (const IndexedSection& section : sections) {
    const double score = ScoreSection(section, query, weights);
    if (score > 0)
      ranked.emplace(std::pair(ScoreErrorEntry(section, query, weights), score), &section);
  }
  std::vector<SearchResult> results;
  const bool is_known_error = !ranked.empty() && ranked.begin()->first.first > 0;
  if (!is_known_error && LooksLikeLogLine(text)) {
    results.push_back(
        {std::string(kErrorsTopic),
         "No exact match for this error. Browse the known errors, or try these related sections"});
  }
  std::map<const Page*, int> per_page;
  for (const auto& [scores, section] : ranked) {
    const bool is_far_behind =
        scores.first == 0 && scores.second < ranked.begin()->first.second / 5;
    if (is_far_behind || results.size() == kResultsMax) break;
    if (std::ranges::count(results, section->result.link, &SearchResult::link) > 0) continue;
    if (++per_page[section->page] <= kResultsPerPageMax) results.push_back(section->result);
  }
  return results;
}

}  // namespace

std::vector<SearchResult> Search(std::string_view query) {
  static const std::vector<IndexedSection> index = IndexPages(Pages());
  return AsksAboutProduct(query.substr(0, kQueryBytesMax)) ? ListIntroductions(index)
                                                           : RankSections(query, index);
}

}  // namespace warden::manual
