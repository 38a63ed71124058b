#include "exporter/machine/unit_syntax.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {
namespace {

bool IsBlank(char c) {
  return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

bool EndsWithEscape(std::string_view line) {
  const std::size_t before = line.find_last_not_of('\\');
  return (line.size() - (before == std::string_view::npos ? 0 : before + 1)) % 2 == 1;
}

// `unescape` receives the character after a backslash and the open quote, and returns the
// replacement. The second result is false if a quote is unterminated.
template <typename Unescape>
std::pair<std::vector<std::string>, bool> SplitQuoted(std::string_view text, Unescape unescape) {
  std::vector<std::string> words;
  std::string word;
  bool has_word = false;
  char quote = '\0';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool is_between = quote == '\0' && IsBlank(c);
    if (c == '\\' && i + 1 < text.size()) {
      word += unescape(text[++i], quote);
    } else if (c == quote || (quote == '\0' && (c == '"' || c == '\''))) {
      quote = quote == '\0' ? c : '\0';
    } else if (!is_between) {
      word += c;
    } else if (has_word) {
      words.push_back(std::exchange(word, ""));
    }
    has_word = !is_between;
  }
  if (has_word) words.push_back(word);
  return {words, quote == '\0'};
}

// Consumes a quoted part of a value. `text` begins after the opening quote.
std::string TakeQuoted(std::string_view& text, char quote) {
  std::string value;
  while (!text.empty()) {
    char c = text.front();
    text.remove_prefix(1);
    if (c == quote) break;
    if (c == '\\' && quote == '"' && !text.empty()) {
      c = text.front();
      text.remove_prefix(1);
      if (c == '\n') continue;
      if (std::string_view("\"\\`$").find(c) == std::string_view::npos) value += '\\';
    }
    value += c;
  }
  return value;
}

// Consumes one value of an environment file. Quotes are special only at the start of the value.
std::string TakeValue(std::string_view& text) {
  std::string value;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    if (!text.starts_with('"') && !text.starts_with('\'')) break;
    const char quote = text.front();
    text.remove_prefix(1);
    value += TakeQuoted(text, quote);
  }
  std::size_t kept = value.size();  // trailing whitespace is dropped
  while (!text.empty() && text.front() != '\n' && text.front() != '\r') {
    const bool is_escaped = text.front() == '\\' && text.size() > 1;
    const char c = text[is_escaped ? 1 : 0];
    text.remove_prefix(is_escaped ? 2 : 1);
    if (c != '\n') value += c;
    if (is_escaped || !IsBlank(c)) kept = value.size();
  }
  return value.substr(0, kept);
}

}  // namespace

std::vector<std::pair<std::string, std::string>> ReadSection(std::string_view text,
                                                             std::string_view section) {
  std::vector<std::pair<std::string, std::string>> settings;
  std::vector<std::string_view> lines = Split(text, '\n');
  lines.emplace_back();  // ends a continued last line
  bool is_inside = false;
  std::string whole;
  for (std::string_view line : lines) {
    if (Trim(line).starts_with('#') || Trim(line).starts_with(';')) continue;
    if (line.ends_with('\r')) line.remove_suffix(1);
    whole += line;
    if (EndsWithEscape(whole)) {
      whole.back() = ' ';
      continue;
    }
    const std::string joined = std::exchange(whole, "");
    const std::string_view setting = Trim(joined);
    if (setting.starts_with('[')) is_inside = setting == section;
    const std::size_t equals = setting.find('=');
    if (!is_inside || equals == std::string_view::npos) continue;
    settings.emplace_back(Trim(setting.substr(0, equals)), Trim(setting.substr(equals + 1)));
  }
  return settings;
}

Result<std::vector<std::string>> SplitUnitWords(std::string_view text) {
  constexpr std::string_view kEscapes = "abfnrtvs\\\"'";
  constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v \\\"'";
  bool is_numeric = false;
  auto [words, is_closed] = SplitQuoted(text, [&](char c, char /*quote*/) {
    is_numeric = is_numeric || std::string_view("xuU0123").find(c) != std::string_view::npos;
    const std::size_t known = kEscapes.find(c);
    return known == std::string_view::npos ? std::string{'\\', c} : std::string{kMeanings[known]};
  });
  if (is_numeric) return NotUnderstood("a value has a numeric escape");
  if (!is_closed) return NotUnderstood("unterminated quote");
  return std::move(words);
}

std::vector<std::string> SplitWords(std::string_view text) {
  const auto unescape = [](char c, char quote) {
    return quote == '\'' ? std::string{'\\', c} : std::string{c};
  };
  return SplitQuoted(text, unescape).first;
}

Specifiers MakeSpecifiers(std::string_view unit, std::string_view host,
                          std::string_view machine_id) {
  const std::string stem(unit.substr(0, unit.rfind('.')));
  const std::size_t at = std::min(stem.find('@'), stem.size());
  const std::string prefix = stem.substr(0, at);
  Specifiers specifiers = {{'%', "%"},
                           {'n', std::string(unit)},
                           {'N', stem},
                           {'p', prefix},
                           {'j', prefix.substr(prefix.rfind('-') + 1)},
                           {'i', stem.substr(std::min(at + 1, stem.size()))},
                           {'H', std::string(host)},
                           {'l', std::string(host.substr(0, host.find('.')))},
                           {'C', "/var/cache"},
                           {'E', "/etc"},
                           {'L', "/var/log"},
                           {'S', "/var/lib"},
                           {'t', "/run"}};
  if (!machine_id.empty()) specifiers['m'] = machine_id;
  for (const auto& [escaped, plain] : {std::pair{'i', 'I'}, std::pair{'p', 'P'}}) {
    std::string value = specifiers[escaped];
    std::ranges::replace(value, '-', '/');
    if (value.find('\\') == std::string::npos) specifiers[plain] = value;
  }
  return specifiers;
}

Result<std::string> ReplaceSpecifiers(std::string_view text, const Specifiers& specifiers) {
  std::string replaced;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%' || i + 1 == text.size()) {
      replaced += text[i];
      continue;
    }
    const auto found = specifiers.find(text[++i]);
    if (found == specifiers.end()) {
      return NotUnderstood(std::string("only a running systemd knows the specifier %") + text[i]);
    }
    replaced += found->second;
  }
  return replaced;
}

void ReadEnvironmentFile(std::string_view text, ProgramFlags& variables) {
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    if (text.empty()) return;
    const bool is_comment = text.starts_with('#') || text.starts_with(';');
    const std::size_t end = std::min(text.find_first_of(is_comment ? "\n" : "=\n"), text.size());
    const std::string name(Trim(text.substr(0, end)));
    text.remove_prefix(end);
    if (!text.starts_with('=')) continue;
    text.remove_prefix(1);
    std::string value = TakeValue(text);
    if (IsVariableName(name)) variables[name] = std::move(value);
  }
}

bool IsVariableName(std::string_view name) {
  return !name.empty() && HasOnly(name, "_") && (name.front() < '0' || name.front() > '9');
}

bool Assign(std::string_view word, ProgramFlags& variables) {
  const std::size_t equals = word.find('=');
  if (equals == std::string_view::npos || !IsVariableName(word.substr(0, equals))) return false;
  variables[std::string(word.substr(0, equals))] = word.substr(equals + 1);
  return true;
}

}  // namespace warden::machine
