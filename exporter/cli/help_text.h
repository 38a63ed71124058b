// The text of --help. CLI11's own layout differs from version to version, and newer versions break
// the examples in it into paragraphs.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <utility>
#include <vector>

namespace warden::cli {

// The name of a positional argument as texts show it: in small letters. Newer versions of CLI11
// refuse a positional argument that has the name of a flag of the same command, so such an argument
// is declared in capital letters.
std::string PositionalName(const CLI::Option& positional);

// Returns names such as "-w" and "--write-out". Further long names are accepted but never shown.
std::vector<std::string> ListShownNames(const CLI::Option& option);

class HelpText final : public CLI::FormatterBase {
 public:
  // `root_help` replaces the help of the program itself, unless it is empty.
  explicit HelpText(std::string root_help = {}) : root_help_(std::move(root_help)) {}
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override;

 private:
  std::string root_help_;
};

}  // namespace warden::cli
