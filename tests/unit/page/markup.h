// A strict reader of the page's HTML: what a browser would mend is a problem here.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace warden::page::testing {

struct Element {
  std::string name;
  std::map<std::string, std::string> attributes;  // values as written
  std::string text;                               // directly inside, as written
};

struct Markup {
  std::vector<Element> elements;  // in the order of their start tags
  std::vector<std::string> problems;

  std::size_t Count(std::string_view name) const {
    return static_cast<std::size_t>(std::ranges::count(elements, name, &Element::name));
  }
};

// Reads start tags, end tags and text: the page has nothing else.
class MarkupReader {
 public:
  explicit MarkupReader(std::string_view text) : text_(text) {}

  Markup Read() {
    constexpr std::string_view kDoctype = "<!doctype html>\n";
    if (!text_.starts_with(kDoctype)) Complain("no doctype");
    at_ = std::min(kDoctype.size(), text_.size());
    while (at_ < text_.size()) {
      if (text_[at_] != '<') {
        ReadText();
      } else if (text_.substr(at_).starts_with("</")) {
        ReadEnd();
      } else {
        ReadStart();
      }
    }
    for (const std::size_t open : open_) Complain("open to the end: " + Of(open).name);
    CheckReferences();
    return std::move(markup_);
  }

 private:
  Element& Of(std::size_t place) { return markup_.elements[place]; }
  void Complain(const std::string& what) {
    markup_.problems.push_back(what + " at " + std::to_string(at_) + ": " +
                               std::string(text_.substr(at_, 60)));
  }

  void ReadText() {
    const std::size_t end = std::min(text_.find('<', at_), text_.size());
    const std::string_view piece = text_.substr(at_, end - at_);
    if (piece.find('>') != std::string_view::npos) Complain("a bare >");
    if (open_.empty()) {
      if (piece != "\n") Complain("text outside the document");
    } else {
      Of(open_.back()).text += piece;
    }
    at_ = end;
  }

  void ReadEnd() {
    const std::size_t end = text_.find('>', at_);
    const std::string_view name = text_.substr(at_ + 2, end - at_ - 2);
    if (open_.empty() || Of(open_.back()).name != name) {
      Complain("an end tag that closes nothing");
    } else {
      open_.pop_back();
    }
    at_ = end == std::string_view::npos ? text_.size() : end + 1;
  }

  void ReadStart() {
    Element element;
    std::size_t end = text_.find_first_of(" >", ++at_);
    element.name = text_.substr(at_, end - at_);
    at_ = end;
    while (at_ < text_.size() && text_[at_] == ' ') ReadAttribute(element);
    if (at_ >= text_.size() || text_[at_] != '>') Complain("a malformed start tag");
    at_ = std::min(at_ + 1, text_.size());
    Check(element);
    markup_.elements.push_back(std::move(element));
    static const std::set<std::string> kEmpty = {"br", "hr", "input", "link", "meta"};
    if (!kEmpty.contains(markup_.elements.back().name)) {
      open_.push_back(markup_.elements.size() - 1);
    }
  }

  void ReadAttribute(Element& element) {
    const std::size_t end = text_.find_first_of("= >", ++at_);
    const std::string name(text_.substr(at_, end - at_));
    at_ = end;
    std::string value;
    if (at_ < text_.size() && text_[at_] == '=') {
      if (text_[at_ + 1] != '"') Complain("a value without quotes");
      const std::size_t quote = text_.find('"', at_ + 2);
      value = text_.substr(at_ + 2, quote - at_ - 2);
      at_ = quote + 1;
    }
    if (value.find_first_of("<>") != std::string::npos) Complain("< or > in a value");
    if (!element.attributes.emplace(name, value).second) Complain("an attribute twice");
  }

  // What the policy of the page forbids, and what would not work.
  void Check(const Element& element) {
    for (const auto& [name, value] : element.attributes) {
      if (name == "style" || name.starts_with("on")) Complain("attribute " + name);
      const bool link = name == "href" || name == "src" || name == "action";
      if (link && value.find(':') != std::string::npos) Complain("a link to elsewhere");
      if (link && value.starts_with("/")) Complain("a link that knows no prefix: " + value);
      if (name == "id" && !ids_.insert(value).second) Complain("the id twice: " + value);
      if (name == "for" || name.starts_with("aria-labelledby")) references_.insert(value);
      if (name == "href" && value.starts_with("#")) references_.insert(value.substr(1));
    }
    if (element.name == "style") Complain("a style element");
    if (element.name == "script" && !element.attributes.contains("src")) Complain("inline script");
  }

  void CheckReferences() {
    for (const std::string& id : references_) {
      if (!ids_.contains(id)) Complain("nothing has the id " + id);
    }
  }

  const std::string_view text_;
  std::size_t at_ = 0;
  std::vector<std::size_t> open_;
  std::set<std::string> ids_;
  std::set<std::string> references_;
  Markup markup_;
};

inline Markup ReadMarkup(std::string_view text) {
  return MarkupReader(text).Read();
}

}  // namespace warden::page::testing
