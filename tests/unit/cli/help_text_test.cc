// The names and the layout that --help shows, whichever version of CLI11 the program is built with.
#include "exporter/cli/help_text.h"

#include <gtest/gtest.h>
#include <CLI/CLI.hpp>

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/examples.h"
#include "tests/unit/support/transcript.h"

namespace warden::cli {
namespace {

void VisitCommands(const CLI::App& app, const std::function<void(const CLI::App&)>& visit) {
  visit(app);
  for (const CLI::App* each : app.get_subcommands([](const CLI::App*) { return true; })) {
    VisitCommands(*each, visit);
  }
}

// CLI11 2.1 takes what later versions refuse, so this compares the names itself.
TEST(HelpText, NoPositionalHasTheNameOfAFlagOfItsCommand) {
  Program program;
  std::size_t positionals = 0;
  VisitCommands(program.app(), [&](const CLI::App& command) {
    std::set<std::string> flags;
    for (const CLI::Option* option : command.get_options()) {
      flags.insert(option->get_lnames().begin(), option->get_lnames().end());
      flags.insert(option->get_snames().begin(), option->get_snames().end());
    }
    for (const CLI::Option* option : command.get_options()) {
      if (option->nonpositional()) continue;
      ++positionals;
      EXPECT_EQ(flags.count(option->get_name(true)), 0U)
          << command.get_name() << " has the positional argument " << option->get_name(true)
          << " and a flag of that name: declare the argument in capital letters";
    }
  });
  EXPECT_GT(positionals, 15U);
}

TEST(HelpText, ShowsAPositionalInSmallLettersBesideTheFlagOfThatName) {
  Program program;
  const CLI::App* const run = program.app().get_subcommand("restore")->get_subcommand("run");
  const std::string help = run->help();
  EXPECT_NE(help.find("[OPTIONS] [snapshot]\n"), std::string::npos) << help;
  EXPECT_NE(help.find("\n  snapshot SNAPSHOT|BACKUP-ID\n"), std::string::npos) << help;
  EXPECT_NE(help.find("\n  --snapshot FILE "), std::string::npos) << help;
}

TEST(HelpText, KeepsLinesAndColumns) {
  CLI::App root("Looks after it\n\nAn example:\n  tool watch --every 5s", "tool");
  root.formatter(std::make_shared<HelpText>());
  CLI::App* watch = root.add_subcommand("watch", "Watch it");
  root.add_subcommand("secret", "Not shown")->group("");
  std::string place;
  std::string period = "5s";
  std::vector<std::string> names;
  bool loud = false;
  watch->add_option("place", place, "Where it is")->required()->type_name("DIR");
  watch->add_option("names", names, "What it is")->type_name("NAME");
  watch->add_option("-e,--every", period, "How often")->capture_default_str()->envname("EVERY");
  watch->add_option("--user", place, "Who asks");
  watch->add_flag("--loud", loud, "Print all that is seen");
  watch->add_flag("--hidden", loud, "Not shown")->group("");
  watch->footer("Runs until stopped.");

  testing::Transcribe(root.help());
  testing::Transcribe(watch->help());
}

TEST(HelpText, OfTheProgramFitsOneScreenAndListsRealCommands) {
  Program program;
  const std::string help = program.app().help();
  EXPECT_LT(Split(help, '\n').size(), 24U);
  for (const std::string_view line : Split(help, '\n')) {
    EXPECT_LE(line.size(), 80U);
    if (!line.starts_with("  ")) continue;
    EXPECT_NO_THROW(program.app().get_subcommand(std::string(Split(Trim(line), ' ')[0]))) << line;
  }
}

TEST(HelpText, EveryCommandHasExamplesThatParse) {
  Program program;
  VisitCommands(program.app(), [](const CLI::App& command) {
    if (command.get_group().empty() || command.get_require_subcommand_min() > 0) return;
    const std::string examples = ExamplesOf(command);
    ASSERT_FALSE(examples.empty()) << FullCommandName(command);
    EXPECT_LT(command.help().find(examples), command.help().find("\nOptions:"));
    for (std::string_view line : Split(Trim(examples), '\n')) {
      line = line.substr(0, line.find_first_of("|)"));
      line.remove_prefix(line.find("etcd-warden ") + sizeof("etcd-warden"));
      EXPECT_NO_THROW(Program().app().parse(std::string(line))) << line;
    }
  });
}

}  // namespace
}  // namespace warden::cli
