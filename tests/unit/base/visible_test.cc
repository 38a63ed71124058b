// Nothing that a terminal or a reader's eye would obey is left in what is shown.
#include "exporter/base/visible.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/base/json.h"

namespace warden {
namespace {

TEST(Visible, ShowsWhatCannotBeSeen) {
  struct Case {
    std::string text;
    std::string visible;
  };
  const Case cases[] = {
      {"plain", "plain"},
      {"Zo\u00eb \u20ac \U0001F422", "Zo\u00eb \u20ac \U0001F422"},
      {"a\x1b[2Jb", "a\\u001b[2Jb"},
      {std::string("a\0b", 3), "a\\u0000b"},
      {"a\x7f", "a\\u007f"},
      {"a\nb\tc", "a\\nb\\tc"},
      {"a\u009b31m", "a\\u009b31m"},
      {"a\u202egpj.exe", "a\\u202egpj.exe"},
      {"a\u2066b\u2069", "a\\u2066b\\u2069"},
      {"a\u200f\u061c\u200b\ufeff", "a\\u200f\\u061c\\u200b\\ufeff"},
      // Dashes and quotes are neighbours of the marks.
      {"\u2013 \u201c \u2026 \u2030", "\u2013 \u201c \u2026 \u2030"},
      // Paths may be no UTF-8.
      {"\xe4\xff", "\xe4\xff"},
      {"\xe2\x80", "\xe2\x80"},
  };
  for (const Case& each : cases) EXPECT_EQ(Visible(each.text), each.visible);
}

TEST(Visible, MeansTheSameInsideOfJson) {
  const std::string name = "a\u202eb\x7f\u0085";
  const std::string json = DumpJson(Json{{"name", name}}, 2);
  const auto read = ParseJson(VisibleLines(json));
  ASSERT_TRUE(read.ok());
  EXPECT_NE(VisibleLines(json), json);
  EXPECT_EQ((*read)["name"], name);
}

TEST(VisibleLines, KeepsLinesAndTabs) {
  EXPECT_EQ(VisibleLines("a\n\tb\r\n"), "a\n\tb\\u000d\n");
}

TEST(UnfinishedMark, KnowsWhatMayBeTheBeginningOfOne) {
  EXPECT_EQ(UnfinishedMark(""), 0U);
  EXPECT_EQ(UnfinishedMark("a"), 0U);
  EXPECT_EQ(UnfinishedMark("a\xe2"), 1U);
  EXPECT_EQ(UnfinishedMark("a\xe2\x80"), 2U);
  EXPECT_EQ(UnfinishedMark("a\u202e"), 0U);
}

}  // namespace
}  // namespace warden
