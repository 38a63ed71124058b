#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "exporter/cli/command.h"
#include "exporter/cli/complete.h"
#include "exporter/cli/help_text.h"
#include "exporter/cli/man_page.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/transcript.h"

namespace warden::cli {
namespace {

// A small tree of every kind of thing.
class SmallTree : public ::testing::Test {
 protected:
  SmallTree() {
    CLI::App* save = root_.add_subcommand("snapshot", "On snapshots");
    CLI::App* status = root_.add_subcommand("status", "Asks them all.\nAnd more");
    root_.add_subcommand("secret", "")->group("");
    save = save->add_subcommand("save", "Saves one");
    save->add_option("file", text_, "Where to")->type_name("FILE");
    save->add_option("--dir", text_, "A directory")->type_name("DIR");
    save->add_option("-w,--write-out", text_, "Format")->type_name("table|json");
    save->add_option("--profile", text_, "For what")->check(CLI::IsMember({"auto", "other"}));
    save->add_option("--bump", text_, "By how much")->type_name("N|auto|as-needed");
    save->add_option("--name", text_, "Its name")->type_name("NAME");
    save->add_flag("--dry-run", flag_, "Changes nothing");
    save->add_flag("--hidden", flag_, "Not for you")->group("");
    status->add_option("files", texts_, "Several")->type_name("FILE");
  }

  // The words, a bar, and what the shell may add from the disk.
  std::string After(const std::vector<std::string>& words) const {
    const Completion completion = Complete(root_, words);
    std::string text;
    for (const Offer& offer : completion.offers) text += offer.word + " ";
    text += "|";
    if (completion.paths == Paths::kFiles) text += " files";
    if (completion.paths == Paths::kDirectories) text += " directories";
    return text;
  }

  CLI::App root_{"", "program"};
  std::string text_;
  std::vector<std::string> texts_;
  bool flag_ = false;
};

TEST_F(SmallTree, IsCompletedWordByWord) {
  struct Case {
    std::vector<std::string> words;
    std::string wanted;
  };
  const Case cases[] = {
      {{}, "|"},
      {{""}, "snapshot status |"},
      {{"sn"}, "snapshot |"},
      {{"secret"}, "|"},
      {{"x"}, "|"},
      {{"snapshot", ""}, "save |"},
      {{"-"}, "-h --help |"},
      // Behind a command: its flags if one is begun, its arguments otherwise.
      {{"snapshot", "save", ""}, "| files"},
      {{"snapshot", "save", "--d"}, "--dir --dry-run |"},
      {{"snapshot", "save", "-w"}, "-w |"},
      {{"snapshot", "save", "--hid"}, "|"},
      {{"snapshot", "save", "a.db", ""}, "|"},
      {{"status", "a.db", "b.db", ""}, "| files"},
      // Behind an option: its values.
      {{"snapshot", "save", "--dir", ""}, "| directories"},
      {{"snapshot", "save", "-w", ""}, "table json |"},
      {{"snapshot", "save", "--write-out", "j"}, "json |"},
      {{"snapshot", "save", "--profile", ""}, "auto other |"},
      {{"snapshot", "save", "--bump", "a"}, "auto as-needed |"},
      {{"snapshot", "save", "--name", ""}, "|"},
      {{"snapshot", "save", "--write-out=t"}, "--write-out=table |"},
      {{"snapshot", "save", "--dir=/v"}, "| directories"},
      {{"snapshot", "save", "--dry-run=t"}, "|"},
      {{"snapshot", "save", "--nothing=t"}, "|"},
      // What stands before does not confuse: a value that looks like a command or a flag, a flag
      // without a value, a value behind a sign.
      {{"snapshot", "save", "--name", "save", ""}, "| files"},
      {{"snapshot", "save", "--name", "--dir", ""}, "| files"},
      {{"snapshot", "save", "--dry-run", ""}, "| files"},
      {{"snapshot", "save", "--name=x", "a.db", ""}, "|"},
      {{"snapshot", "save", "--", "--d"}, "| files"},
      {{"snapshot", "save", "-", "--d"}, "--dir --dry-run |"},
      // Nothing is known behind what is no command.
      {{"nothing", ""}, "|"},
      {{"snapshot", "nothing", "--"}, "|"},
  };
  for (const Case& each : cases) {
    EXPECT_EQ(After(each.words), each.wanted) << ::testing::PrintToString(each.words);
  }
}

TEST_F(SmallTree, IsDescribedInOneLine) {
  const Completion completion = Complete(root_, std::vector<std::string>{"st"});
  ASSERT_EQ(completion.offers.size(), 1U);
  EXPECT_EQ(completion.offers[0].description, "Asks them all.");
}

TEST_F(SmallTree, IsAManualPage) {
  CLI::App root("", "program");
  CLI::App* save = root.add_subcommand("snapshot", "")->add_subcommand("save", "Saves one");
  save->add_option("file", text_, "Where to")->required()->type_name("FILE");
  save->add_option("-w,--write-out", text_, "A \\ in it")->type_name("table|json");
  save->add_option("--user", text_, "Who")->type_name("USER")->envname("ETCDCTL_USER");
  save->add_flag("--dry-run", flag_, ".dots begin requests");
  save->footer("What it does.\n  program snapshot save x\nAnd more.");
  root.add_subcommand("secret", "")->group("");
  EXPECT_EQ(FormatManCommands(root),
            ".SH COMMANDS\n"
            ".SS snapshot save\n"
            "Saves one.\n"
            ".PP\n"
            "\\fBsnapshot save\\fR [\\fIOPTIONS\\fR] \\fIfile\\fR\n"
            ".TP\n\\fIfile\\fR\nWhere to (required)\n"
            ".TP\n\\fB\\-w\\fR, \\fB\\-\\-write\\-out\\fR \\fItable|json\\fR\nA \\e in it\n"
            ".TP\n\\fB\\-\\-user\\fR \\fIUSER\\fR\nWho (environment: \\fBETCDCTL_USER\\fR)\n"
            ".TP\n\\fB\\-\\-dry\\-run\\fR\n\\&.dots begin requests\n"
            ".PP\nWhat it does.\n"
            ".RS 4\n.nf\nprogram snapshot save x\n.fi\n.RE\n"
            "And more.\n");
}

class WholeTree : public ::testing::Test {
 protected:
  // What the program prints, and how it ends.
  static std::pair<int, std::string> Ask(std::vector<std::string> words) {
    Program program;
    std::ostringstream out;
    std::ostringstream err;
    Console console{out, err};
    std::ranges::reverse(words);  // as CLI11 wants them
    program.app().parse(words);
    const int code = program.RunChosen(console);
    return {code, out.str() + err.str()};
  }
  template <typename Visit>
  static void ForEachCommand(const CLI::App& app, std::vector<std::string> path,
                             const Visit& visit) {
    visit(app, path);
    for (const CLI::App* each : app.get_subcommands([](const CLI::App*) { return true; })) {
      if (each->get_group().empty()) continue;
      std::vector<std::string> deeper = path;
      deeper.push_back(each->get_name());
      ForEachCommand(*each, deeper, visit);
    }
  }
};

TEST_F(WholeTree, OffersEveryCommandAndEveryFlag) {
  const Program program;
  const CLI::App& root = const_cast<Program&>(program).app();
  int commands = 0;
  ForEachCommand(root, {}, [&](const CLI::App& app, std::vector<std::string> path) {
    ++commands;
    path.emplace_back("-");
    const Completion completion = Complete(root, path);
    for (const CLI::Option* option : app.get_options()) {
      if (option->get_group().empty()) continue;  // accepted only for scripts of etcdctl
      for (const std::string& name : ListShownNames(*option)) {
        EXPECT_TRUE(std::ranges::count(completion.offers, name, &Offer::word) == 1)
            << ::testing::PrintToString(path) << name;
      }
    }
    path.back() = "";
    const std::size_t children = Complete(root, path).offers.size();
    EXPECT_GE(children,
              app.get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); })
                  .size());
  });
  EXPECT_GT(commands, 30);
}

TEST_F(WholeTree, NamesEveryValueThatIsAFile) {
  // An option that says in its help that it is a file or a certificate is completed as one.
  Program program;
  ForEachCommand(program.app(), {}, [&](const CLI::App& app, std::vector<std::string> path) {
    for (const CLI::Option* option : app.get_options()) {
      if (option->get_group().empty()) continue;
      for (const std::string& name : option->get_lnames()) {
        if (!name.ends_with(".file") && !name.ends_with("-file") && name != "cert" &&
            name != "key" && name != "cacert")
          continue;
        std::vector<std::string> words = path;
        words.insert(words.end(), {"--" + name, ""});
        EXPECT_EQ(Complete(program.app(), words).paths, Paths::kFiles)
            << ::testing::PrintToString(words);
      }
    }
  });
}

TEST_F(WholeTree, IsAskedByTheScripts) {
  using Answer = std::pair<int, std::string>;
  const Answer save = Ask({"complete-words", "--", "snapshot", "sa"});
  EXPECT_EQ(save.first, kSuccess);
  testing::Transcribe(save.second);
  EXPECT_EQ(Ask({"complete-words", "--", "snapshot", "save", ""}), (Answer{0, ":files\n"}));
  EXPECT_EQ(Ask({"complete-words", "--", "snapshot", "save", "--all"}).second.substr(0, 14),
            "--all-members\t");
  EXPECT_EQ(Ask({"complete-words", "--", "completion", "z"}), (Answer{0, "zsh\t\n:none\n"}));
  EXPECT_EQ(Ask({"complete-words"}), (Answer{0, ":none\n"}));
}

TEST_F(WholeTree, HasAScriptForEachShell) {
  for (const char* shell : {"bash", "zsh", "fish"}) {
    const auto [code, script] = Ask({"completion", shell});
    EXPECT_EQ(code, kSuccess);
    EXPECT_NE(script.find("complete-words -- "), std::string::npos) << script;
  }
  const auto [exit_code, error] = Ask({"completion", "tcsh"});
  EXPECT_EQ(exit_code, kUsage);
  EXPECT_TRUE(testing::HasParts(error, {"tcsh", "bash", "zsh", "fish"}));
}

TEST_F(WholeTree, IsInTheManualPage) {
  Program program;
  const std::string page = FormatManCommands(program.app());
  EXPECT_NE(page.find(".SS snapshot save\n"), std::string::npos);
  EXPECT_EQ(page.find("complete\\-words"), std::string::npos);
  // A line that begins with a full stop is a request.
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with('.')) continue;
    const std::string request = line.substr(0, line.find(' '));
    EXPECT_TRUE(request == ".SH" || request == ".SS" || request == ".TP" || request == ".PP" ||
                request == ".RS" || request == ".RE" || request == ".nf" || request == ".fi")
        << line;
  }
}

}  // namespace
}  // namespace warden::cli
