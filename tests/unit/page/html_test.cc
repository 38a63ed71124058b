#include "exporter/page/html.h"

#include <gtest/gtest.h>

#include "exporter/page/sections.h"

namespace warden::page {
namespace {

TEST(Escape, LeavesNothingThatMeansSomethingToABrowser) {
  EXPECT_EQ(Escape("etcd-1"), "etcd-1");
  EXPECT_EQ(Escape("<script>alert('1' & \"2\")</script>"),
            "&lt;script&gt;alert(&#39;1&#39; &amp; &quot;2&quot;)&lt;/script&gt;");
  EXPECT_EQ(Escape("&amp;"), "&amp;amp;");
  EXPECT_EQ(Escape("a\nb\tc\x7f"
                   "d"),
            "a b c d");
  EXPECT_EQ(Escape(std::string_view("a\0b", 3)), "a b");
  EXPECT_EQ(Escape("\xff"
                   "x"),
            "\xef\xbf\xbdx");
  EXPECT_EQ(Escape("Ünïcode"), "Ünïcode");
}

TEST(Html, EscapesTextAndKeepsTags) {
  const std::string hostile = "<b>";
  EXPECT_EQ(Html(hostile).markup(), "&lt;b&gt;");
  EXPECT_EQ(Tag("p", hostile).markup(), "<p>&lt;b&gt;</p>");
  EXPECT_EQ(Tag("p", "x " + Tag("b", hostile) + hostile).markup(),
            "<p>x <b>&lt;b&gt;</b>&lt;b&gt;</p>");
  Html html;
  EXPECT_TRUE(html.empty());
  html += "1 < 2";
  html += Tag("br", {});
  EXPECT_EQ(html.markup(), "1 &lt; 2<br>");
}

TEST(Tag, EscapesTheValuesOfAttributes) {
  EXPECT_EQ(Tag("a", {{"href", "\"><script>"}, {"title", "it's"}}, "x").markup(),
            "<a href=\"&quot;&gt;&lt;script&gt;\" title=\"it&#39;s\">x</a>");
  EXPECT_EQ(Tag("input", {{"disabled", "", true}, {"value", ""}}, "never").markup(),
            "<input disabled value=\"\">");
}

TEST(Document, BeginsWithItsDoctype) {
  EXPECT_EQ(Document({{"lang", "en"}}, Tag("body", "x")).markup(),
            "<!doctype html>\n<html lang=\"en\"><body>x</body></html>\n");
}

TEST(Times, AreForMachinesToo) {
  constexpr WallTime kQuarterPastTen{Seconds(1'795'428'900)};  // 2026-11-23T10:15:00Z
  EXPECT_EQ(RelativeTime(kQuarterPastTen, kQuarterPastTen + Seconds(5)).markup(),
            "<time datetime=\"2026-11-23T10:15:00.000Z\" title=\"2026-11-23 10:15:00 UTC\">"
            "5 s ago</time>");
  EXPECT_EQ(FullTime(kQuarterPastTen, kQuarterPastTen + Seconds(5)).markup(),
            "<time datetime=\"2026-11-23T10:15:00.000Z\"><b>5 s ago</b>"
            "<span class=\"sub\">2026-11-23 10:15:00 UTC</span></time>");
}

TEST(Several, SaysHowManyMoreThereAre) {
  EXPECT_EQ(Several({}, 2), "");
  EXPECT_EQ(Several({"a"}, 2), "a");
  EXPECT_EQ(Several({"a", "b"}, 2), "a and b");
  EXPECT_EQ(Several({"a", "b", "c"}, 3), "a, b and c");
  EXPECT_EQ(Several({"a", "b", "c", "d", "e"}, 2), "a, b and 3 more");
}

}  // namespace
}  // namespace warden::page
