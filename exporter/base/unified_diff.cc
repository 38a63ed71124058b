#include "exporter/base/unified_diff.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr std::size_t kContextLines = 3;
// If the differing middle parts need a larger table, they are shown as replaced.
constexpr std::size_t kDiffCellsMax = std::size_t{16} << 20;

using DiffLines = std::span<const std::string_view>;

struct DiffLine {
  char mark = ' ';
  std::string_view text;
};

std::vector<std::string_view> LinesOfText(std::string_view text) {
  if (text.empty()) return {};
  if (text.ends_with('\n')) text.remove_suffix(1);
  return Split(text, '\n');
}

void AddDiffLines(char mark, DiffLines lines, std::vector<DiffLine>& script) {
  for (const std::string_view line : lines) script.push_back({mark, line});
}

// Follows a longest common subsequence.
void AlignLines(DiffLines before, DiffLines after, std::vector<DiffLine>& script) {
  const std::size_t width = after.size() + 1;
  std::size_t i = 0;
  std::size_t j = 0;
  if ((before.size() + 1) * width <= kDiffCellsMax) {
    std::vector<std::uint16_t> common((before.size() + 1) * width);
    for (std::size_t row = before.size(); row-- > 0;) {
      for (std::size_t column = after.size(); column-- > 0;) {
        const std::size_t at = row * width + column;
        common[at] = before[row] == after[column]
                         ? static_cast<std::uint16_t>(common[at + width + 1] + 1)
                         : std::max(common[at + width], common[at + 1]);
      }
    }
    while (i < before.size() && j < after.size()) {
      const std::size_t at = i * width + j;
      if (before[i] == after[j]) {
        script.push_back({' ', before[i++]});
        ++j;
      } else if (common[at + width] >= common[at + 1]) {
        script.push_back({'-', before[i++]});
      } else {
        script.push_back({'+', after[j++]});
      }
    }
  }
  AddDiffLines('-', before.subspan(i), script);
  AddDiffLines('+', after.subspan(j), script);
}

std::vector<DiffLine> MakeEditScript(DiffLines before, DiffLines after) {
  const auto head =
      static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  std::vector<DiffLine> script;
  AddDiffLines(' ', before.first(head), script);
  before = before.subspan(head);
  after = after.subspan(head);
  const auto tail = static_cast<std::size_t>(
      std::mismatch(before.rbegin(), before.rend(), after.rbegin(), after.rend()).first -
      before.rbegin());
  AlignLines(before.first(before.size() - tail), after.first(after.size() - tail), script);
  AddDiffLines(' ', before.last(tail), script);
  return script;
}

// `lines_before` counts the lines of this side before the hunk, and then also those of the hunk.
std::string FormatHunkRange(std::span<const DiffLine> hunk, char other_mark,
                            std::size_t& lines_before) {
  const auto count = static_cast<std::size_t>(
      std::ranges::count_if(hunk, [&](const DiffLine& line) { return line.mark != other_mark; }));
  const std::size_t first = lines_before + (count > 0 ? 1 : 0);
  lines_before += count;
  return std::to_string(first) + "," + std::to_string(count);
}

}  // namespace

std::string UnifiedDiff(std::string_view before, std::string_view after) {
  const std::vector<DiffLine> script = MakeEditScript(LinesOfText(before), LinesOfText(after));
  std::string text;
  std::size_t old_lines = 0;
  std::size_t new_lines = 0;
  for (std::size_t done = 0, first = 0; first < script.size(); ++first) {
    if (script[first].mark == ' ') continue;
    std::size_t last = first;
    for (std::size_t i = first; i < script.size() && i <= last + 2 * kContextLines + 1; ++i) {
      if (script[i].mark != ' ') last = i;
    }
    const std::size_t begin = first - std::min(first, kContextLines);
    old_lines += begin - done;
    new_lines += begin - done;
    done = std::min(last + kContextLines + 1, script.size());
    const auto hunk = std::span(script).subspan(begin, done - begin);
    text += "@@ -" + FormatHunkRange(hunk, '+', old_lines);
    text += " +" + FormatHunkRange(hunk, '-', new_lines) + " @@\n";
    for (const DiffLine& line : hunk) text.append(1, line.mark).append(line.text).append("\n");
    first = last;
  }
  return text;
}

}  // namespace warden
