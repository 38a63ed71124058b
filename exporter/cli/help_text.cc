#include "exporter/cli/help_text.h"

#include <algorithm>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/examples.h"

namespace warden::cli {
namespace {

constexpr std::size_t kLeftColumn = 30;
// A longer list is split after the common options.
constexpr std::size_t kOptionsInOneListMax = 12;

// One entry of a list. An entry that is too long for the left column has its description below it.
std::string ListEntry(const std::string& entry, const std::string& description) {
  std::string row = "  " + entry;
  if (row.size() + 2 > kLeftColumn) row += "\n" + std::string(kLeftColumn, ' ');
  if (row.size() < kLeftColumn) row.resize(kLeftColumn, ' ');
  return row + description + "\n";
}

bool IsListed(const CLI::Option* option) {
  return !option->get_group().empty();
}

bool IsConnectionOption(const CLI::Option& option) {
  constexpr std::string_view kNames =
      "--config.file --cluster --endpoints --cacert --cert --key --user --password "
      "--insecure-skip-tls-verify --insecure-transport --command-timeout --dial-timeout "
      "--context --kubeconfig --host --ssh-config";
  return std::ranges::count(Split(kNames, ' '), option.get_name()) > 0;
}

// "-w,--write-out" or "file".
std::string NamesOf(const CLI::Option& option) {
  if (!option.nonpositional()) return PositionalName(option);
  return Join(ListShownNames(option), ",");
}

// CLI11 appends its validators to the type, as in "TEXT:{auto,other}" or "REVISION:POSITIVE".
std::string DescribeType(const CLI::Option& option) {
  std::string type = option.get_type_name();
  if (type.ends_with(":POSITIVE")) return type.substr(0, type.rfind(':'));
  const std::size_t choices = type.find(":{");
  if (choices == std::string::npos) return type;
  type = type.substr(choices + 2, type.size() - choices - 3);
  std::ranges::replace(type, ',', '|');
  return type;
}

// The options that a command's examples use are the common ones, so no second list is needed.
bool IsCommonOption(const CLI::Option& option, const std::string& examples) {
  if (option.get_required()) return true;
  return std::ranges::any_of(ListShownNames(option), [&](const std::string& name) {
    return name == "--dry-run" || name == "--yes" || name == "--write-out" ||
           examples.find(" " + name + " ") != std::string::npos ||
           examples.find(" " + name + "\n") != std::string::npos;
  });
}

std::string DescribeOption(const CLI::Option& option) {
  std::string entry = NamesOf(option);
  if (option.get_items_expected_max() > 0) {
    if (!option.get_type_name().empty()) entry += " " + DescribeType(option);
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

std::vector<std::string> ListShownNames(const CLI::Option& option) {
  std::vector<std::string> names;
  if (!option.get_snames().empty()) names.push_back("-" + option.get_snames().front());
  if (!option.get_lnames().empty()) names.push_back("--" + option.get_lnames().front());
  return names;
}

std::string HelpText::make_help(const CLI::App* app, std::string /*name*/,
                                CLI::AppFormatMode /*mode*/) const {
  if (app->get_parent() == nullptr && !root_help_.empty()) return root_help_;
  const std::string examples = ExamplesOf(*app);
  std::string positionals;
  std::string common;
  std::string others;
  std::size_t option_count = 0;
  std::string connection;
  std::string commands;
  std::string usage = "Usage: " + FullCommandName(*app) + " [OPTIONS]";
  for (const CLI::Option* option : app->get_options(IsListed)) {
    if (!option->nonpositional()) {
      positionals += DescribeOption(*option);
      usage += UsageOf(*option);
    } else if (IsConnectionOption(*option)) {
      connection += DescribeOption(*option);
    } else if (option != app->get_help_ptr()) {
      (IsCommonOption(*option, examples) ? common : others) += DescribeOption(*option);
      ++option_count;
    }
  }
  if (app->get_help_ptr() != nullptr) others += DescribeOption(*app->get_help_ptr());
  for (const CLI::App* command : app->get_subcommands([](const CLI::App*) { return true; })) {
    if (command->get_group().empty()) continue;
    commands += ListEntry(command->get_name(), command->get_description());
  }
  if (!commands.empty()) usage += " SUBCOMMAND";

  std::string text = app->get_description() + "\n" + usage + "\n";
  if (!examples.empty()) text += "\nExamples:\n" + examples;
  if (!app->get_footer().empty()) text += "\n" + app->get_footer() + "\n";
  if (!commands.empty()) text += "\nSubcommands:\n" + commands;
  if (!positionals.empty()) text += "\nArguments:\n" + positionals;
  const bool is_split = option_count > kOptionsInOneListMax && !common.empty();
  text += "\nOptions:\n" + common + (is_split ? "\nMore options:\n" : "") + others;
  if (!connection.empty()) text += "\nConnection options:\n" + connection;
  return text;
}

}  // namespace warden::cli
