#include "exporter/cli/man_page.h"

#include <ostream>
#include <string_view>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/examples.h"
#include "exporter/cli/help_text.h"

namespace warden::cli {
namespace {

// A backslash begins an escape, a bare hyphen may be typeset as a longer sign, and a full stop or
// an apostrophe at the start of a line begins a request.
std::string Escaped(std::string_view text) {
  std::string escaped;
  bool line_start = true;
  for (const char c : text) {
    if (line_start && (c == '.' || c == '\'')) escaped += "\\&";
    line_start = c == '\n';
    if (c == '\\') {
      escaped += "\\e";
    } else if (c == '-') {
      escaped += "\\-";
    } else {
      escaped += c;
    }
  }
  return escaped;
}

std::string Bold(std::string_view text) {
  return "\\fB" + Escaped(text) + "\\fR";
}

std::string Italic(std::string_view text) {
  return "\\fI" + Escaped(text) + "\\fR";
}

bool IsFlag(const CLI::Option& option) {
  return option.get_items_expected_max() == 0;
}

// "-w, --write-out table|json".
std::string Heading(const CLI::Option& option) {
  if (option.get_positional() && !option.nonpositional()) return Italic(PositionalName(option));
  std::string heading;
  for (const std::string& name : ListShownNames(option)) {
    heading += (heading.empty() ? "" : ", ") + Bold(name);
  }
  return IsFlag(option) ? heading : heading + " " + Italic(option.get_type_name());
}

void AddOption(std::string& page, const CLI::Option& option) {
  page += ".TP\n" + Heading(option) + "\n" + Escaped(option.get_description());
  std::vector<std::string> notes;
  if (option.get_required()) notes.emplace_back("required");
  if (!option.get_default_str().empty()) {
    notes.push_back("default: " + Escaped(option.get_default_str()));
  }
  if (!option.get_envname().empty()) notes.push_back("environment: " + Bold(option.get_envname()));
  if (!notes.empty()) page += " (" + Join(notes, "; ") + ")";
  page += "\n";
}

// Paragraphs as they come; what is indented stands as it is written.
void AddFooter(std::string& page, std::string_view footer) {
  bool verbatim = false;
  page += ".PP\n";
  for (const std::string_view line : Split(Trim(footer), '\n')) {
    const bool example = line.starts_with("  ");
    if (example != verbatim) page += example ? ".RS 4\n.nf\n" : ".fi\n.RE\n";
    verbatim = example;
    page += Escaped(example ? line.substr(2) : line) + "\n";
  }
  if (verbatim) page += ".fi\n.RE\n";
}

void AddCommand(std::string& page, const std::string& name, const CLI::App& app) {
  page += ".SS " + Escaped(name) + "\n" + Escaped(app.get_description()) + ".\n";
  std::string usage = Bold(name) + " [" + Italic("OPTIONS") + "]";
  std::vector<const CLI::Option*> positionals;
  std::vector<const CLI::Option*> options;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty() || option == app.get_help_ptr()) continue;
    (option->get_positional() ? positionals : options).push_back(option);
  }
  for (const CLI::Option* each : positionals) {
    const std::string word = Italic(PositionalName(*each));
    usage += each->get_required() ? " " + word : " [" + word + "]";
    if (each->get_items_expected_max() > 1) usage += "...";
  }
  page += ".PP\n" + usage + "\n";
  const std::string examples = ExamplesOf(app);
  if (!examples.empty()) AddFooter(page, "Examples:\n" + examples);
  for (const CLI::Option* each : positionals) AddOption(page, *each);
  for (const CLI::Option* each : options) AddOption(page, *each);
  if (!app.get_footer().empty()) AddFooter(page, app.get_footer());
}

void AddCommands(std::string& page, const std::string& prefix, const CLI::App& app) {
  for (const CLI::App* each : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (each->get_group().empty()) continue;
    const std::string name = prefix + each->get_name();
    const bool is_group = !each->get_subcommands([](const CLI::App*) { return true; }).empty();
    if (is_group) {
      AddCommands(page, name + " ", *each);
    } else {
      AddCommand(page, name, *each);
    }
  }
}

}  // namespace

std::string FormatManCommands(const CLI::App& root) {
  std::string page = ".SH COMMANDS\n";
  AddCommands(page, "", root);
  return page;
}

Run DeclareManCommands(CLI::App& app) {
  app.group("");  // for whoever builds a package
  return [&app](Console& console) {
    const CLI::App* root = &app;
    while (root->get_parent() != nullptr) root = root->get_parent();
    console.verbatim() << FormatManCommands(*root);
    return kSuccess;
  };
}

}  // namespace warden::cli
