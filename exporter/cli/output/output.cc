#include "exporter/cli/output/output.h"

#include <fmt/core.h>

#include <algorithm>
#include <ostream>

#include "exporter/base/environment.h"
#include "exporter/base/files.h"
#include "exporter/base/host.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/terminal.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/cli/output/screen_buffer.h"

namespace warden::cli {
namespace {

constexpr std::size_t kColumnsMin = 40;

std::string Line(const std::vector<std::size_t>& widths) {
  std::string line = "+";
  for (const std::size_t width : widths) line += std::string(width + 2, '-') + "+";
  return line + "\n";
}

std::string Cells(const Row& row, const std::vector<std::size_t>& widths) {
  std::string line = "|";
  for (std::size_t i = 0; i < widths.size(); ++i) {
    line += " " + row[i] + std::string(widths[i] - Width(row[i]), ' ') + " |";
  }
  return line + "\n";
}

// Like etcdctl, "-w=json" is "-w json".
std::string WithoutEqualsSign(const std::string& text) {
  return text.starts_with('=') ? text.substr(1) : text;
}

bool HasFormat(const std::string& formats, std::string_view name) {
  return std::ranges::count(Split(formats, '|'), name) > 0;
}

// The format that the flag or the variable of etcdctl names; empty: none.
std::string FindNamedFormat(const CLI::Option* flag) {
  if (flag == nullptr) return "";
  if (flag->count() > 0) return flag->results().back();
  const std::string formats = flag->get_type_name();
  const std::string variable = GetVariable("ETCDCTL_WRITE_OUT");
  return !formats.ends_with(kTextFormats) && HasFormat(formats, variable) ? variable : "";
}

}  // namespace

void FormatFlag::Declare(CLI::App& app, const std::string& formats) {
  formats_ = formats;
  text_ = Split(formats, '|').front();
  CLI::Option* option = app.add_option_function<std::string>(
      "-w,--write-out", [this](const std::string& text) { text_ = text; }, "Output format");
  if (text_ == "yaml") {  // a document looks the same on a terminal
    option->type_name(formats)->default_str(text_);
  } else {
    option->type_name(HasFormat(formats, "summary") ? formats : "summary|" + formats)
        ->description("Output format; default: summary on a terminal, otherwise " + text_);
  }
  option
      ->check([formats](const std::string& text) {
        // Every command accepts the names that etcdctl has for text.
        const bool known =
            HasFormat(formats, text) || text == "table" || text == "simple" || text == "summary";
        std::vector<std::string> names;
        for (const std::string_view name : Split(formats, '|')) names.emplace_back(name);
        if (known) return std::string();
        return FormatError({Code::kInvalidArgument,
                            fmt::format("\"{}\" is not an output format", text),
                            "use " + Join(names, " or ")});
      })
      ->transform(WithoutEqualsSign);
  app.add_flag("--verbose")->description("Show more detail on a terminal");
  const std::string variable = GetVariable("ETCDCTL_WRITE_OUT");
  if (formats == kTextFormats || !HasFormat(formats, variable)) return;
  text_ = variable;
}

Format FormatFlag::format() const {
  if (!HasFormat(formats_, text_)) return Format::kTable;
  if (text_ == "json") return Format::kJson;
  if (text_ == "simple") return Format::kSimple;
  return text_ == "fields" ? Format::kFields : Format::kTable;
}

void ChooseLayout(Console& console, const CLI::App* command) {
  const auto flag = [&](const char* name) {
    return command == nullptr ? nullptr : command->get_option_no_throw(name);
  };
  console.is_verbose = flag("--verbose") != nullptr && flag("--verbose")->count() > 0;
  const std::string format = FindNamedFormat(flag("--write-out"));
  if (!format.empty() && format != "summary") return;
  const std::size_t terminal = TerminalColumns();
  const std::size_t columns = terminal == 0 ? kScreenColumns : std::max(terminal, kColumnsMin);
  const bool has_color = GetVariable("NO_COLOR").empty() && GetVariable("TERM") != "dumb";
  const bool is_terminal = console.out_screen != nullptr && OutputGoesToTerminal();
  if (is_terminal || format == "summary") console.columns = is_terminal ? columns : kScreenColumns;
  if (console.is_screen() && console.out_screen != nullptr) {
    console.out_screen->Enable(console.columns, has_color && is_terminal);
  }
  if (console.err_screen != nullptr && ErrorsGoToTerminal()) {
    console.err_screen->Enable(columns, has_color);
    console.err << std::nounitbuf;  // a line is laid out when it is complete
  }
}

std::string FormatTable(const Row& header, const std::vector<Row>& rows) {
  std::vector<Row> clean = rows;
  std::vector<std::size_t> widths;
  for (const std::string& name : header) widths.push_back(Width(name));
  for (Row& row : clean) {
    row.resize(header.size());
    for (std::size_t i = 0; i < row.size(); ++i) {
      row[i] = Visible(row[i]);
      widths[i] = std::max(widths[i], Width(row[i]));
    }
  }
  std::string table = Line(widths) + Cells(header, widths) + Line(widths);
  for (const Row& row : clean) table += Cells(row, widths);
  return table + Line(widths);
}

void PrintTable(Console& console, Table table) {
  if (console.is_verbose) table.optional.clear();
  console.out << (console.is_screen() ? FormatColumns(table, console.columns)
                                      : FormatTable(table.header, table.rows));
}

void Print(Console& console, Format format, const Row& header, const std::vector<Row>& rows,
           const Json& json) {
  Print(console, format, {header, rows}, json);
}

void Print(Console& console, Format format, const Table& table, const Json& json) {
  if (format == Format::kJson) {
    console.out << DumpJson(json, 2) << "\n";
  } else {
    PrintTable(console, table);
  }
}

void PrintLine(Console& console, Format format, const std::string& line, const Json& json) {
  console.out << (format == Format::kJson ? DumpJson(json, 2) : line) << "\n";
}

void PrintHelp(Console& console, const std::string& help) {
  const std::size_t columns =
      console.is_screen() ? std::min(console.columns, kScreenColumns) : kScreenColumns;
  const std::string joined = JoinParagraphs(help);
  std::vector<std::string> lines;
  for (const std::string_view line : Split(joined, '\n')) lines.push_back(Wrap(line, columns));
  console.out << Join(lines, "\n");
}

void Note(Console& console, const std::string& text) {
  console.err << "etcd-warden: " << text << "\n";
}

std::string FormatName(const Console& console, const std::string& name) {
  const bool can_be_wrapped = name.find(' ') != std::string::npos && !name.starts_with('"');
  return console.is_screen() && can_be_wrapped ? ShellWord(name) : name;
}

std::string FormatError(const Status& status, const CommandPrinter& printer) {
  if (status.remedy().empty()) return status.cause();
  return fmt::format("{}\nhint: {}", status.cause(), status.remedy().Format(printer));
}

int Fail(Console& console, int exit_code, const Status& status) {
  if (!status.Is(kAccessDenied) || IsRoot()) {
    Note(console, FormatError(status, console.printer));
    return exit_code;
  }
  // sudo is nearly always the answer, so it comes before the error's own hint.
  Note(console, FormatError(status.WithRemedy("run the command with sudo"), console.printer));
  if (!status.remedy().empty())
    console.err << "hint: " << status.remedy().Format(console.printer) << "\n";
  return exit_code;
}

int FailOnFlags(Console& console, const Status& status) {
  return Fail(console, status.code() == Code::kInvalidArgument ? kUsage : kFailed, status);
}

int ExitCode(Console& console, const Status& status) {
  return status.ok() ? kSuccess : FailOnFlags(console, status);
}

}  // namespace warden::cli
