// How results look: a table for people, JSON for programs.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/base/result.h"
#include "exporter/cli/command.h"

namespace warden::cli {

enum class Format { kTable, kJson, kSimple, kFields, kSummary };

// For commands whose text scripts may read. These commands ignore ETCDCTL_WRITE_OUT.
inline constexpr const char* kTextFormats = "text|json";

// The flag -w, --write-out.
class FormatFlag {
 public:
  // The first of `formats` is the default.
  void Declare(CLI::App& app, const std::string& formats = "table|json");
  Format format() const;
  bool is_default() const { return is_default_; }

 private:
  std::string text_;
  std::string formats_;
  bool is_default_ = true;
};

using Row = std::vector<std::string>;

// The table as etcdctl draws its own, with a line under the header; control characters in cells are
// shown as text.
std::string FormatTable(const Row& header, const std::vector<Row>& rows);

// Prints `json`, an array of plain objects, or the table.
void Print(Console& console, Format format, const Row& header, const std::vector<Row>& rows,
           const Json& json);

// Prints `json`, or the line.
void PrintLine(Console& console, Format format, const std::string& line, const Json& json);

// "etcd-warden: text" on the error stream.
void Note(Console& console, const std::string& text);

// Puts the remedy of a message, which follows a semicolon, on a line of its own.
std::string SeparateRemedy(std::string message);

// "etcd-warden: cause" and the remedy on the error stream; returns `exit_code`.
int Fail(Console& console, int exit_code, const Status& status);
// The same; kInvalidArgument is about the flags, and so a wrong usage.
int FailOnFlags(Console& console, const Status& status);
// kSuccess, or as FailOnFlags.
int ExitCode(Console& console, const Status& status);

}  // namespace warden::cli
