// How results look: a table for people, JSON for programs.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/base/result.h"
#include "exporter/cli/output/console.h"
#include "exporter/cli/output/screen.h"

namespace warden::cli {

enum class Format { kTable, kJson, kSimple, kFields };

// For commands whose text scripts may read. These commands ignore ETCDCTL_WRITE_OUT.
inline constexpr const char* kTextFormats = "text|json";

// The flags -w, --write-out and --verbose.
class FormatFlag {
 public:
  // The first of `formats` is the default.
  void Declare(CLI::App& app, const std::string& formats = "table|json");
  Format format() const;

 private:
  std::string text_;
  std::string formats_;
};

// Chooses between the layouts for a screen and for pipes, by the terminal and by the flags that
// `command` has parsed. nullptr: no command was chosen.
void ChooseLayout(Console& console, const CLI::App* command);

// The table as etcdctl draws its own, with a line under the header; control characters in cells are
// shown as text.
std::string FormatTable(const Row& header, const std::vector<Row>& rows);

// Prints the table in the layout of the console.
void PrintTable(Console& console, Table table);

// Prints `json`, an array of plain objects, or the table.
void Print(Console& console, Format format, const Row& header, const std::vector<Row>& rows,
           const Json& json);
void Print(Console& console, Format format, const Table& table, const Json& json);

// Prints `json`, or the line.
void PrintLine(Console& console, Format format, const std::string& line, const Json& json);

// Prints the text of --help, wrapped at words to fit the screen or 100 columns.
void PrintHelp(Console& console, const std::string& help);

// "etcd-warden: text" on the error stream.
void Note(Console& console, const std::string& text);

// On a screen, quotes a key or a path that has blanks, so that no line ends inside it.
std::string FormatName(const Console& console, const std::string& name);

// The cause, and a "hint:" line with the remedy. Flag validators return this text to CLI11.
std::string FormatError(const Status& status, const CommandPrinter& printer = FormatInvocation);

// "etcd-warden: cause" and the remedy on the error stream; returns `exit_code`.
int Fail(Console& console, int exit_code, const Status& status);
// The same; kInvalidArgument is about the flags, and so a wrong usage.
int FailOnFlags(Console& console, const Status& status);
// kSuccess, or as FailOnFlags.
int ExitCode(Console& console, const Status& status);

}  // namespace warden::cli
