#include "exporter/cli/output/screen.h"

#include <algorithm>
#include <numeric>

#include "exporter/base/text.h"
#include "exporter/base/visible.h"

namespace warden::cli {
namespace {

constexpr std::size_t kGap = 2;
constexpr std::size_t kSentenceColumnsMin = 24;

bool IsOneOf(std::string_view word, std::string_view words) {
  return std::ranges::count(Split(words, ' '), word) > 0;
}

// Returns the indent for continuation lines, which align after a label, a list number or an arrow.
std::size_t FindIndent(std::string_view line, std::size_t columns) {
  const std::size_t begin = line.find_first_not_of(' ');
  // Spaces inside a path, a quoted name or a command are not the gap after a label.
  const std::size_t label_end = std::min(columns / 2, line.find_first_of("/'\"`"));
  const std::size_t gap = line.substr(0, label_end).rfind("  ");
  std::size_t indent = gap == std::string_view::npos ? begin : line.find_first_not_of(' ', gap);
  const std::string_view word = line.substr(indent, line.find(' ', indent) - indent);
  const bool is_number =
      word.size() <= 3 && word.find_first_not_of("0123456789") != 0 && word.ends_with('.');
  if (is_number || word == "->" || word == "hint:") indent += word.size() + 1;
  return indent > columns / 2 || indent >= line.size() ? 0 : indent;
}

// The last position of the quoted text or shell escape that starts at `at`; otherwise `at` itself.
std::size_t SkipQuoted(std::string_view text, std::size_t at) {
  const char quote = text[at];
  if (quote == '\\') return std::min(at + 1, text.size() - 1);
  if (quote != '\'' && quote != '"' && quote != '`') return at;
  for (std::size_t i = at + 1; i < text.size(); ++i) {
    if (text[i] == quote) return i;
    if (quote == '`' || (quote == '"' && text[i] == '\\')) i = SkipQuoted(text, i);
  }
  return at;
}

std::size_t ShellWordLength(std::string_view text) {
  std::size_t end = 0;
  for (; end < text.size() && text[end] != ' '; ++end) {
    if (text[end] != '`') end = SkipQuoted(text, end);
  }
  return end;
}

// The length of the time from Absolute() that the text starts with, or 0.
std::size_t TimeLength(std::string_view text) {
  constexpr std::string_view kZone = " UTC";
  constexpr std::size_t kLengthMax = 27;
  const std::size_t zone = text.substr(0, kLengthMax).find(kZone);
  if (zone == std::string_view::npos) return 0;
  return ParseTime(std::string(text.substr(0, zone)) + "Z").ok() ? zone + kZone.size() : 0;
}

// The length of the first word, quoted name or command in backticks. It also spans repeated blanks,
// because a line break would hide their number, and a time, which must be copied with its zone.
std::size_t UnitLength(std::string_view text) {
  for (std::size_t i = TimeLength(text); i < text.size(); ++i) {
    const std::string_view before = i == 0 ? " " : text.substr(i - 1, 1);
    if (text[i] == ' ' && before != " " && text.substr(i + 1, 1) != " ") return i;
    const bool is_apostrophe = text[i] == '\'' && HasOnly(before, "`)");
    if (!is_apostrophe) i = SkipQuoted(text, i);
  }
  return text.size();
}

class LineBreaker {
 public:
  LineBreaker(std::string_view head, std::size_t columns)
      : text_(head), indent_(Width(head)), columns_(columns), used_(indent_) {}

  // Only a command can be split across lines. Any other unit stays whole.
  void Add(std::string_view unit, bool is_command) {
    const std::size_t width = Width(unit);
    if (!is_line_empty_ && used_ + 1 + width <= columns_) {
      Append(unit);
      return;
    }
    const bool is_one_word = !is_command || ShellWordLength(unit) == unit.size();
    if (!is_line_empty_ || (is_one_word && used_ + width > columns_ && width <= columns_)) {
      BreakLine(is_one_word ? width : 0);
    }
    if (is_one_word || used_ + width <= columns_) {
      Append(unit);
    } else {
      AddLongCommand(unit);
    }
  }

  const std::string& text() const { return text_; }

 private:
  void Append(std::string_view word) {
    if (!is_line_empty_) text_ += ' ';
    used_ += Width(word) + (is_line_empty_ ? 0 : 1);
    text_ += word;
    is_line_empty_ = false;
  }

  // Reduces the indent if the next word would not fit otherwise.
  void BreakLine(std::size_t next_width) {
    text_.erase(text_.find_last_not_of(' ') + 1);
    used_ = std::min(indent_, columns_ - std::min(columns_, next_width));
    if (!text_.empty()) text_ += '\n';
    text_.append(used_, ' ');
    is_line_empty_ = true;
  }

  void AddLongCommand(std::string_view command) {
    constexpr std::string_view kContinuation = " \\";
    while (!command.empty()) {
      const std::string_view word = command.substr(0, ShellWordLength(command));
      const std::size_t width = Width(word) + kContinuation.size();
      if (!is_line_empty_ && used_ + 1 + width > columns_) {
        text_ += kContinuation;
        BreakLine(width);
      }
      Append(word);
      command = Trim(command.substr(word.size()));
    }
  }

  std::string text_;
  const std::size_t indent_;
  const std::size_t columns_;
  std::size_t used_;
  bool is_line_empty_ = true;
};

struct Column {
  std::size_t index = 0;  // of the column's cell in each row
  std::size_t width = 0;
  bool has_sentences = false;
  bool has_times = false;
};

std::size_t TotalWidth(const std::vector<Column>& columns) {
  const auto add = [](std::size_t sum, const Column& each) { return sum + each.width + kGap; };
  return std::accumulate(columns.begin(), columns.end(), std::size_t{0}, add) - kGap;
}

std::vector<Column> MeasureColumns(const Table& table) {
  std::vector<Column> columns;
  for (std::size_t i = 0; i < table.header.size(); ++i) {
    Column column{.index = i};
    for (const Row& row : table.rows) {
      column.width = std::max(column.width, Width(row[i]));
      column.has_sentences = column.has_sentences || std::ranges::count(row[i], ' ') > 1;
    }
    if (column.width == 0 && i > 0) continue;
    column.has_times = ParseTime(table.rows.front()[i]).ok();
    column.width = std::max(column.width, Width(table.header[i]));
    columns.push_back(column);
  }
  return columns;
}

// The last column can wrap, so if it contains sentences it needs only a minimum width.
bool Fits(const std::vector<Column>& shown, std::size_t columns) {
  const Column& last = shown.back();
  const std::size_t needed =
      last.has_sentences ? std::min(last.width, kSentenceColumnsMin) : last.width;
  return TotalWidth(shown) - last.width + needed <= columns;
}

std::string WrapAfter(std::string_view head, std::string_view text, std::size_t columns,
                      std::string_view command = "") {
  LineBreaker lines(head, columns);
  while (!text.empty()) {
    const std::string_view unit = text.substr(0, UnitLength(text));
    lines.Add(unit, unit.find('`') != std::string_view::npos);
    text = Trim(text.substr(unit.size()));
  }
  if (!command.empty()) lines.Add(command, true);
  return lines.text();
}

std::string FormatRow(const Row& row, const std::vector<Column>& shown, std::size_t columns) {
  std::string head;
  for (std::size_t i = 0; i + 1 < shown.size(); ++i) {
    const std::string& cell = row[shown[i].index];
    head += cell + std::string(shown[i].width + kGap - Width(cell), ' ');
  }
  std::string line = WrapAfter(head, row[shown.back().index], columns);
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

}  // namespace

std::string Wrap(std::string_view line, std::size_t columns) {
  if (Width(line) <= columns) return std::string(line);
  line = line.substr(0, line.find_last_not_of(' ') + 1);
  if (line.empty()) return "";
  const std::size_t begin = line.find_first_not_of(' ');
  const std::string_view text = line.substr(begin);
  if (begin > 0 && (text.starts_with("etcd-warden ") || text.starts_with("sudo "))) {
    return WrapCommand(line.substr(0, begin), text, columns);
  }
  return WrapCommand(line, "", columns);
}

std::string WrapCommand(std::string_view label, std::string_view command, std::size_t columns) {
  std::string line = std::string(label).append(command);
  if (columns == 0 || Width(line) <= columns) return line;
  const std::size_t indent = std::min(FindIndent(line, columns), label.size());
  return WrapAfter(label.substr(0, indent), Trim(label.substr(indent)), columns, command);
}

std::string FormatColumns(Table table, std::size_t columns) {
  if (table.rows.empty()) return "";
  for (Row& row : table.rows) {
    row.resize(table.header.size());
    for (std::string& cell : row) cell = Visible(cell);
  }
  std::vector<Column> shown = MeasureColumns(table);
  for (const std::string& name : table.optional) {
    if (TotalWidth(shown) <= columns) break;
    std::erase_if(shown, [&](const Column& each) { return table.header[each.index] == name; });
  }
  std::vector<std::size_t> below;
  while (shown.size() > 1 && !Fits(shown, columns)) {
    // A time is wide, but it is what tells the rows apart, so it is the last to move.
    const auto widest = std::ranges::max_element(
        shown.begin() + 1, shown.end(), {},
        [](const Column& each) { return std::pair(!each.has_times, each.width); });
    below.push_back(widest->index);
    shown.erase(widest);
  }
  std::ranges::sort(below);
  const bool has_header = std::ranges::count(table.header, "") == 0;
  std::string text = has_header ? FormatRow(table.header, shown, columns) : "";
  for (const Row& row : table.rows) {
    text += FormatRow(row, shown, columns);
    for (const std::size_t index : below) {
      if (row[index].empty()) continue;
      const std::string name = has_header ? ToLower(table.header[index]) + ": " : "";
      text += WrapAfter("  " + name, row[index], columns) + "\n";
    }
  }
  return text;
}

std::string JoinParagraphs(std::string_view text) {
  constexpr std::size_t kFullLineMin = 80;
  std::string joined;
  std::string_view before;
  for (const std::string_view line : Split(text, '\n')) {
    const bool is_full = before.size() >= kFullLineMin && !before.starts_with(' ');
    const bool continues = !line.empty() && !line.starts_with(' ') && !line.starts_with("Usage:");
    if (is_full && continues) joined.back() = ' ';
    joined += std::string(line) + "\n";
    before = line;
  }
  if (!joined.empty()) joined.pop_back();
  return joined;
}

std::string Highlight(const std::string& line) {
  constexpr std::string_view kFailures = "FAIL FAILED FAULT UNHEALTHY LOSS QUARANTINED";
  constexpr std::string_view kWarnings = "RISK UNKNOWN WARNING";
  // These words mark a finding only at the beginning of a line, or before a colon.
  constexpr std::string_view kFailureLabels = "critical error";
  constexpr std::string_view kWarningLabels = "unknown warning";
  std::string text;
  for (const std::string_view word : Split(line, ' ')) {
    const std::string_view bare = word.substr(0, word.find_first_of(":,.\n"));
    const bool is_label = Trim(text).empty() || word.ends_with(':');
    const char* color = nullptr;
    if (IsOneOf(bare, kWarnings) || (is_label && IsOneOf(bare, kWarningLabels))) color = "33";
    if (IsOneOf(bare, kFailures) || (is_label && IsOneOf(bare, kFailureLabels))) color = "31";
    if (color != nullptr) text.append("\x1b[").append(color).append("m");
    text.append(word).append(color != nullptr ? "\x1b[m " : " ");
  }
  text.pop_back();
  return text;
}

}  // namespace warden::cli
