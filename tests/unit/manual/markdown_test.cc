#include "exporter/manual/markdown.h"

#include <gtest/gtest.h>

namespace warden::manual {
namespace {

using Kind = Block::Kind;

TEST(Markdown, ReadsHeadingsWithTheAnchorsOfGitHub) {
  const Block page = ParseMarkdown("# Restore `a` cluster\n## See also\n## See also\n");
  ASSERT_EQ(page.children.size(), 3U);
  EXPECT_EQ(page.children[0].kind, Kind::kHeading);
  EXPECT_EQ(page.children[0].level, 1);
  EXPECT_EQ(page.children[0].id, "restore-a-cluster");
  EXPECT_EQ(page.children[1].id, "see-also");
  EXPECT_EQ(page.children[2].id, "see-also-1");
}

TEST(Markdown, AnAnchorHasNoPunctuation) {
  EXPECT_EQ(AnchorOf("The members' own metrics"), "the-members-own-metrics");
  EXPECT_EQ(AnchorOf("Disks (etcd's own_metrics)"), "disks-etcds-own_metrics");
}

TEST(Markdown, KeepsTheLooksOfText) {
  const Block page = ParseMarkdown("Run **`status`** and\nread [the *table*](B.md#x).\n");
  ASSERT_EQ(page.children.size(), 1U);
  const std::vector<Span>& runs = page.children[0].runs;
  EXPECT_EQ(PlainText(runs), "Run status and read the table.");
  ASSERT_EQ(runs.size(), 6U);
  EXPECT_EQ(runs[1], (Span{.text = "status", .code = true, .strong = true}));
  EXPECT_EQ(runs[4], (Span{.text = "table", .emphasis = true, .link = "B.md#x"}));
  EXPECT_EQ(runs[5], (Span{.text = "."}));
}

TEST(Markdown, AListMayHoldCodeAndLists) {
  const Block page = ParseMarkdown("3. One\n   - inner\n4. Two\n   ```sh\n   ls\n   pwd\n   ```\n");
  ASSERT_EQ(page.children.size(), 1U);
  const Block& list = page.children[0];
  EXPECT_EQ(list.level, 3);
  ASSERT_EQ(list.children.size(), 2U);
  ASSERT_EQ(list.children[0].children.size(), 2U);
  EXPECT_EQ(PlainText(list.children[0].children[0].runs), "One");
  EXPECT_EQ(list.children[0].children[1].kind, Kind::kList);
  const Block& code = list.children[1].children.at(1);
  EXPECT_EQ(code.language, "sh");
  EXPECT_EQ(PlainText(code.runs), "ls\npwd\n");
}

TEST(Markdown, ATableHasRowsOfCells) {
  const Block page = ParseMarkdown("| a | b |\n|---|---|\n| `x \\| y` | |\n");
  ASSERT_EQ(page.children.size(), 1U);
  const Block& table = page.children[0];
  EXPECT_EQ(table.kind, Kind::kTable);
  ASSERT_EQ(table.children.size(), 2U);
  EXPECT_EQ(PlainText(table.children[1].children.at(0).runs), "x | y");
  EXPECT_EQ(PlainText(table.children[1].children.at(1).runs), "");
}

TEST(Markdown, HtmlStaysText) {
  const Block page = ParseMarkdown("<script>alert(1)</script> and <b>this</b>\n");
  ASSERT_EQ(page.children.size(), 1U);
  EXPECT_EQ(PlainText(page.children[0].runs), "<script>alert(1)</script> and <b>this</b>");
}

}  // namespace
}  // namespace warden::manual
