#include "exporter/cli/output.h"

#include <algorithm>
#include <ostream>

#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"

namespace warden::cli {
namespace {

// Code points, which is what most cells have for columns.
std::size_t Width(std::string_view text) {
  return static_cast<std::size_t>(std::count_if(text.begin(), text.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
  }));
}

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

// The words with which the remedies of this program begin.
bool BeginsRemedy(std::string_view text) {
  constexpr std::string_view kWords =
      "add allow bring change check choose compare copy correct create delete first free give grow "
      "if install keep leave let make mount move name omit raise read remove repair replace "
      "restart "
      "restore run see set start stop take to try unpack upgrade use wait write";
  return text.starts_with('`') ||
         std::ranges::count(Split(kWords, ' '), text.substr(0, text.find(' '))) > 0;
}

}  // namespace

void FormatFlag::Declare(CLI::App& app, const std::string& formats) {
  formats_ = formats;
  text_ = Split(formats, '|').front();
  CLI::Option* option = app.add_option_function<std::string>(
      "-w,--write-out",
      [this](const std::string& text) {
        text_ = text;
        is_default_ = false;
      },
      "Output format");
  option->type_name(formats)
      ->default_str(text_)
      ->check([formats](const std::string& text) {
        // Every command accepts the names that etcdctl has for text.
        const bool known = HasFormat(formats, text) || text == "table" || text == "simple";
        std::vector<std::string> names;
        for (const std::string_view name : Split(formats, '|')) names.emplace_back(name);
        return known ? std::string()
                     : "\"" + text + "\" is not an output format; use " + Join(names, " or ");
      })
      ->transform(WithoutEqualsSign);
  const std::string variable = GetVariable("ETCDCTL_WRITE_OUT");
  if (formats == kTextFormats || !HasFormat(formats, variable)) return;
  text_ = variable;
  is_default_ = false;
}

Format FormatFlag::format() const {
  if (!HasFormat(formats_, text_)) return Format::kTable;
  if (text_ == "json") return Format::kJson;
  if (text_ == "simple") return Format::kSimple;
  if (text_ == "fields") return Format::kFields;
  return text_ == "summary" ? Format::kSummary : Format::kTable;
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

void Print(Console& console, Format format, const Row& header, const std::vector<Row>& rows,
           const Json& json) {
  console.out << (format == Format::kJson ? DumpJson(json, 2) + "\n" : FormatTable(header, rows));
}

void PrintLine(Console& console, Format format, const std::string& line, const Json& json) {
  console.out << (format == Format::kJson ? DumpJson(json, 2) : line) << "\n";
}

void Note(Console& console, const std::string& text) {
  console.err << "etcd-warden: " << text << "\n";
}

std::string SeparateRemedy(std::string message) {
  // A list of errors has one line for each error.
  if (message.find('\n') != std::string::npos) return message;
  for (std::size_t at = message.find("; "); at != message.npos; at = message.find("; ", at + 1)) {
    if (BeginsRemedy(std::string_view(message).substr(at + 2)))
      return message.replace(at, 2, "\nhint: ");
  }
  return message;
}

int Fail(Console& console, int exit_code, const Status& status) {
  const std::string& message = status.message();
  const bool needs_sudo = !IsRoot() && message.find("Permission denied") != message.npos &&
                          message.find("sudo") == message.npos;
  Note(console, SeparateRemedy(message) + (needs_sudo ? "\nhint: run the command with sudo" : ""));
  return exit_code;
}

int FailOnFlags(Console& console, const Status& status) {
  return Fail(console, status.code() == Code::kInvalidArgument ? kUsage : kFailed, status);
}

int ExitCode(Console& console, const Status& status) {
  return status.ok() ? kSuccess : FailOnFlags(console, status);
}

}  // namespace warden::cli
