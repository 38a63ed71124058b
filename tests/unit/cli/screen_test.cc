#include "exporter/cli/output/screen.h"

#include <gtest/gtest.h>

#include <ostream>
#include <random>
#include <sstream>

#include "exporter/base/shell_word.h"
#include "exporter/cli/output/screen_buffer.h"

namespace warden::cli {
namespace {

TEST(Wrap, ContinuesBelowTheTextOfALabelOrANumber) {
  EXPECT_EQ(Wrap("warning   the disk of etcd-1 is slow today", 30),
            "warning   the disk of etcd-1\n          is slow today");
  EXPECT_EQ(Wrap("1. Stop every program that writes to it", 30),
            "1. Stop every program that\n   writes to it");
  EXPECT_EQ(Wrap("a  short   line", 30), "a  short   line");
}

TEST(Wrap, KeepsATimeWithItsZone) {
  EXPECT_EQ(Wrap("it was made at 2026-11-23 10:15:00.042 UTC, by m1", 40),
            "it was made at\n2026-11-23 10:15:00.042 UTC, by m1");
}

TEST(Wrap, KeepsACommandOnOneLine) {
  EXPECT_EQ(WrapCommand("6. Rehearse it: ", "sudo etcd-warden recover --dry-run", 40),
            "6. Rehearse it:\n   sudo etcd-warden recover --dry-run");
  EXPECT_EQ(Wrap("to see the plan, use `etcd-warden recover --dry-run` first", 40),
            "to see the plan, use\n`etcd-warden recover --dry-run` first");
}

// Half of this command would make the change that the whole command only previews.
TEST(Wrap, ContinuesALongCommandAfterABackslash) {
  EXPECT_EQ(Wrap("  etcd-warden recover --at-time \"10 minutes ago\" --dry-run", 40),
            "  etcd-warden recover --at-time \\\n  \"10 minutes ago\" --dry-run");
  EXPECT_EQ(Wrap("see `etcd-warden recover --destination s3://b/p --dry-run`", 40),
            "see\n`etcd-warden recover --destination \\\ns3://b/p --dry-run`");
}

// Without its second half, `mv` fails, and the next step deletes the data.
TEST(WrapCommand, ContinuesAnyShellCommandAfterABackslash) {
  EXPECT_EQ(WrapCommand("On m2: ", "mv a b", 0), "On m2: mv a b");
  EXPECT_EQ(WrapCommand("NEXT   On m2: ", "test ! -e /k0s/etcd || mv /k0s/etcd /k0s.old", 40),
            "NEXT   On m2:\n       test ! -e /k0s/etcd || mv \\\n       /k0s/etcd /k0s.old");
}

TEST(Wrap, BreaksNoWordAndAddsNoBackslashToASentence) {
  const std::string path = "/" + std::string(28, 'p');
  EXPECT_EQ(Wrap("snapshot  in " + path, 30), "snapshot  in\n " + path);
  EXPECT_EQ(Wrap("in " + path + path, 30), "in\n" + path + path);
  EXPECT_EQ(Wrap("failed: ssh cannot reach it, so add --host", 30),
            "failed: ssh cannot reach it,\nso add --host");
}

TEST(FormatColumns, LeavesOutEmptyColumnsAndThenOptionalOnes) {
  const Table table{.header = {"NAME", "NOTE", "VERSION", "STATE"},
                    .rows = {{"étcd-1", "", "3.5.21", "ok"}},
                    .optional = {"VERSION"}};
  EXPECT_EQ(FormatColumns(table, 40), "NAME    VERSION  STATE\nétcd-1  3.5.21   ok\n");
  EXPECT_EQ(FormatColumns(table, 20), "NAME    STATE\nétcd-1  ok\n");
  EXPECT_EQ(FormatColumns({.header = {"NAME"}, .rows = {}}, 40), "");
}

TEST(FormatColumns, KeepsATimeInItsRow) {
  const std::string time = "2027-01-03T04:14:11.772Z";
  EXPECT_EQ(FormatColumns({{"ID", "TAKEN", "PINNED"}, {{"a1", time, "before the upgrade"}}}, 40),
            "ID  TAKEN\na1  " + time + "\n  pinned: before the upgrade\n");
}

TEST(FormatColumns, NeverTruncatesACell) {
  const std::string key = "/registry/deployments/shop/web";
  EXPECT_EQ(FormatColumns({{"REVISION", "KEY", "CHANGE"}, {{"7", key, "deleted"}}}, 40),
            "REVISION  CHANGE\n7         deleted\n  key: " + key + "\n");
  EXPECT_EQ(
      FormatColumns({{"ID", "REASON"}, {{"a1", "the newest of its day, and of its week too"}}}, 40),
      "ID  REASON\na1  the newest of its day, and of its\n    week too\n");
}

TEST(ScreenBuffer, PassesThroughUntilEnabledAndColorsOnlyFailures) {
  std::stringbuf terminal;
  ScreenBuffer buffer(terminal);
  std::ostream out(&buffer);
  out << "etcd-1 FAILED after a restart\n";
  buffer.Enable(20, true);
  out << "etcd-1 "
      << "FAILED after a restart\nno error here\n"
      << "Continue? " << std::flush;
  EXPECT_EQ(terminal.str(),
            "etcd-1 FAILED after a restart\n"
            "etcd-1 \x1b[31mFAILED\x1b[m after\na restart\nno error here\nContinue? ");
}

std::string RandomName(std::mt19937& random) {
  constexpr std::string_view kPieces[] = {" ",   "  ",  "'", "\"", "\\",        "`",
                                          "the", "run", ":", ".",  "/registry/"};
  std::string name;
  for (auto count = 1 + random() % 12; count > 0; --count)
    name += kPieces[random() % std::size(kPieces)];
  return name;
}

std::string OnTerminal(const std::string& text, std::size_t columns) {
  std::stringbuf terminal;
  ScreenBuffer buffer(terminal);
  buffer.Enable(columns, false);
  std::ostream(&buffer) << text << "\n";
  return terminal.str();
}

std::string JoinContinuedLines(std::string text) {
  for (auto at = text.find(" \\\n"); at != text.npos; at = text.find(" \\\n", at)) {
    text.replace(at, text.find_first_not_of(' ', at + 3) - at, " ");
  }
  return text;
}

TEST(Wrap, NeverChangesANameOrACommand) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const std::size_t columns = 40 + random() % 60;
    const std::string name = ShellWord(RandomName(random));
    for (const std::string& text :
         {"the member's copy of the key " + name + " is not etcd's newest",
          FormatColumns({{"REVISION", "KEY"}, {{"7", name}}}, columns),
          FormatColumns({{"REVISION", "KEY", "CHANGE"}, {{"7", name, "deleted"}}}, columns)}) {
      const std::string shown = OnTerminal(text, columns);
      ASSERT_NE(shown.find(name), shown.npos) << name << "\n" << shown;
    }

    std::string command = "etcd-warden keys restore";
    for (int i = 0; i < 4; ++i) command += " " + ShellWord(RandomName(random));
    for (const std::string& text :
         {"  " + command, "for the member's keys, run `" + command + "` now",
          WrapCommand("NEXT   On m2: ", command, columns)}) {
      const std::string shown = OnTerminal(text, columns);
      ASSERT_NE(JoinContinuedLines(shown).find(command), shown.npos) << command << "\n" << shown;
    }
  }
}

TEST(Wrap, KeepsRepeatedBlanksInAnUnquotedKey) {
  const std::string key = "/two  blanks/" + std::string(40, 'k');
  EXPECT_EQ(Wrap("  key: " + key, 40), "  key:\n" + key);
}

}  // namespace
}  // namespace warden::cli
