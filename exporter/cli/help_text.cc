#include "exporter/cli/help_text.h"

#include <vector>

#include "exporter/base/text.h"

namespace warden::cli {
namespace {

constexpr std::size_t kLeftColumn = 30;

// One entry of a list. An entry that is too long for the left column has its description below it.
std::string ListEntry(const std::string& entry, const std::string& description) {
  std::string row = "  " + entry;
  if (row.size() >= kLeftColumn) row += "\n" + std::string(kLeftColumn, ' ');
  if (row.size() < kLeftColumn) row.resize(kLeftColumn, ' ');
  return row + description + "\n";
}

bool IsListed(const CLI::Option* option) {
  return !option->get_group().empty();
}

// "-w,--write-out" or "file".
std::string NamesOf(const CLI::Option& option) {
  if (!option.nonpositional()) return PositionalName(option);
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  return Join(names, ",");
}

std::string DescribeOption(const CLI::Option& option) {
  std::string entry = NamesOf(option);
  if (option.get_items_expected_max() > 0) {
    if (!option.get_type_name().empty()) entry += " " + option.get_type_name();
    if (!option.get_default_str().empty()) entry += "=" + option.get_default_str();
    if (option.get_items_expected_max() > 1) entry += " ...";
    if (option.get_required()) entry += " REQUIRED";
  }
  if (!option.get_envname().empty()) entry += " (Env:" + option.get_envname() + ")";
  return ListEntry(entry, option.get_description());
}

std::string UsageOf(const CLI::Option& positional) {
  const std::string name =
      PositionalName(positional) + (positional.get_items_expected_max() > 1 ? "..." : "");
  return positional.get_required() ? " " + name : " [" + name + "]";
}

}  // namespace

std::string PositionalName(const CLI::Option& positional) {
  return ToLower(positional.get_name(true));
}

std::string HelpText::make_help(const CLI::App* app, std::string name,
                                CLI::AppFormatMode /*mode*/) const {
  std::string positionals;
  std::string options;
  std::string commands;
  std::string usage = "Usage: " + name + " [OPTIONS]";
  for (const CLI::Option* option : app->get_options(IsListed)) {
    (option->nonpositional() ? options : positionals) += DescribeOption(*option);
    if (!option->nonpositional()) usage += UsageOf(*option);
  }
  for (const CLI::App* command : app->get_subcommands([](const CLI::App*) { return true; })) {
    if (command->get_group().empty()) continue;
    commands += ListEntry(command->get_name(), command->get_description());
  }
  if (!commands.empty()) usage += " SUBCOMMAND";

  std::string text = app->get_description() + "\n" + usage + "\n";
  if (!positionals.empty()) text += "\nPositionals:\n" + positionals;
  const bool lists_all = app->get_parent() == nullptr && !all_commands_.empty();
  if (lists_all) text += all_commands_;
  text += "\nOptions:\n" + options;
  if (!commands.empty() && !lists_all) text += "\nSubcommands:\n" + commands;
  const std::string footer = app->get_footer();
  return text + "\n" + footer + (footer.empty() ? "" : "\n");
}

}  // namespace warden::cli
