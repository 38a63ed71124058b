// Wraps paragraphs, lays out tables and adds color for a terminal, without any I/O.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace warden::cli {

// The width for `-w summary` in a pipe, and for a terminal that does not report its size.
inline constexpr std::size_t kScreenColumns = 100;

using Row = std::vector<std::string>;

struct Table {
  Row header;  // is not printed if it has an empty cell
  std::vector<Row> rows;
  Row optional = {};  // these columns are left out, in this order, while the table is too wide
};

// Breaks a line at single blanks, and indents the rest below its text. The result has no line break
// at its end. Words and quoted names are never broken, even if they are wider than `columns`.
//
// A command continues after a backslash, so that it can be pasted. A command is the text between
// backticks, or an indented line that starts with "etcd-warden " or "sudo ".
std::string Wrap(std::string_view line, std::size_t columns);

// Wraps `label` + `command`, for a shell command that Wrap would not recognize. If `columns` is 0,
// it only joins them.
std::string WrapCommand(std::string_view label, std::string_view command, std::size_t columns);

// Formats a table without borders. No cell is truncated: sentences wrap, and a column that still
// does not fit moves below its row. Empty columns are omitted, and a table without rows yields an
// empty string.
std::string FormatColumns(Table table, std::size_t columns);

// Joins the lines of paragraphs that were broken for a wider terminal.
std::string JoinParagraphs(std::string_view text);

// Adds ANSI colors to the words that mark failures and warnings.
std::string Highlight(const std::string& line);

}  // namespace warden::cli
