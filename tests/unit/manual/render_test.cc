#include "exporter/manual/render.h"

#include <gtest/gtest.h>

#include "exporter/manual/markdown.h"

namespace warden::manual {
namespace {

std::string Html(std::string_view text) {
  return RenderHtml(ParseMarkdown(text)).markup();
}

std::string Text(std::string_view text, std::size_t columns = 40) {
  return RenderText(ParseMarkdown(text), columns);
}

TEST(ManualHtml, EscapesText) {
  EXPECT_EQ(Html("a <b> `&`"), "<p>a &lt;b&gt; <code>&amp;</code></p>");
}

TEST(ManualHtml, CommandsKeepTheirLines) {
  EXPECT_EQ(Html("```sh\nls\npwd\n```"), "<pre tabindex=\"0\"><code>ls<br>pwd</code></pre>");
}

TEST(ManualHtml, ALinkHoldsAllOfItsText) {
  EXPECT_EQ(Html("[`a` b](x)"), "<p><a href=\"x\"><code>a</code> b</a></p>");
}

TEST(ManualHtml, EveryCellNamesItsColumn) {
  EXPECT_EQ(Html("| k | v |\n|---|---|\n| 1 | 2 |"),
            "<div class=\"scroll\" tabindex=\"0\"><table><thead><tr><th scope=\"col\">k</th>"
            "<th scope=\"col\">v</th></tr></thead><tbody><tr><td data-label=\"k\"><div>1</div></td>"
            "<td data-label=\"v\"><div>2</div></td></tr></tbody></table></div>");
}

TEST(ManualText, WrapsAtBlanksAndIndentsLists) {
  EXPECT_EQ(Text("1. Stop every member of the cluster and wait.\n2. Start.\n", 24),
            "1. Stop every member of\n   the cluster and wait.\n2. Start.\n");
}

TEST(ManualText, NeverBreaksACommand) {
  const std::string command = "etcd-warden status --config.file /etc/etcd-warden/etcd-warden.yaml";
  EXPECT_EQ(Text("Run:\n```sh\n" + command + "\n```\n"), "Run:\n\n    " + command + "\n");
}

TEST(ManualText, ANarrowTableHasColumns) {
  EXPECT_EQ(Text("| key | value |\n|---|---|\n| a | 1 |\n"), "key  value\na    1\n");
}

TEST(ManualText, AWideTableBecomesEntries) {
  EXPECT_EQ(Text("| key | type | meaning |\n|---|---|---|\n"
                 "| `a` | text | The name of the cluster in every metric |\n| `b` | | x |\n",
                 30),
            "a\n    type: text\n    meaning: The name of the\n      cluster in every metric\n\n"
            "b\n    meaning: x\n");
}

TEST(ManualText, NamesTheAddressOfALinkToElsewhere) {
  EXPECT_EQ(Text("[rclone](https://rclone.org) [here](CONFIG)"),
            "rclone <https://rclone.org> here\n");
}

}  // namespace
}  // namespace warden::manual
